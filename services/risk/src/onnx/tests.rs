//! Files that no converter writes, made by hand.
#![allow(clippy::unwrap_used)]

use prost::Message;

use super::proto::{Attribute, Entry, Graph, Model as File, Node, Value};
use super::{FEATURES_KEY, ModelError};
use crate::{FEATURES_V2, FEATURES_V2_WITHOUT_CONTEXT, Inputs, Model, Policy, Verdict};

/// A node of a tree: how it splits, by which threshold, and its children.
type Row = (&'static str, f32, i64, i64);

const LEAF: Row = ("LEAF", 0.0, 0, 0);

fn integers(name: &str, integers: Vec<i64>) -> Attribute {
    Attribute {
        name: name.to_owned(),
        integers,
        ..Attribute::default()
    }
}

fn floats(name: &str, floats: Vec<f32>) -> Attribute {
    Attribute {
        name: name.to_owned(),
        floats,
        ..Attribute::default()
    }
}

/// A regressor of one tree that splits by the first feature and whose leaves are worth their own numbers.
fn attributes(rows: &[Row]) -> Vec<Attribute> {
    let count = rows.len() as i64;
    let column = |value: fn(&Row) -> i64| rows.iter().map(value).collect::<Vec<_>>();
    let leaves = (0..count).filter(|at| rows[*at as usize].0 == "LEAF");
    let leaves: Vec<i64> = leaves.collect();
    let texts = rows.iter().map(|row| row.0.as_bytes().to_vec());
    vec![
        Attribute {
            name: "nodes_modes".to_owned(),
            texts: texts.collect(),
            ..Attribute::default()
        },
        integers("nodes_treeids", vec![0; rows.len()]),
        integers("nodes_nodeids", (0..count).collect()),
        integers("nodes_featureids", vec![0; rows.len()]),
        integers("nodes_truenodeids", column(|row| row.2)),
        integers("nodes_falsenodeids", column(|row| row.3)),
        floats("nodes_values", rows.iter().map(|row| row.1).collect()),
        integers("target_treeids", vec![0; leaves.len()]),
        integers("target_ids", vec![0; leaves.len()]),
        floats(
            "target_weights",
            leaves.iter().map(|at| *at as f32 / 10.0).collect(),
        ),
        integers("target_nodeids", leaves),
    ]
}

fn read(operator: &str, attributes: &[Attribute]) -> Result<Model, ModelError> {
    let value = |name: &str| {
        let name = name.to_owned();
        vec![Value { name }.encode_to_vec()]
    };
    let node = Node {
        inputs: vec!["features".to_owned()],
        outputs: vec!["probability".to_owned()],
        operator: operator.to_owned(),
        attributes: attributes.iter().map(Message::encode_to_vec).collect(),
        domain: String::new(),
    };
    let metadata = Entry {
        key: FEATURES_KEY.to_owned(),
        value: FEATURES_V2[..FEATURES_V2_WITHOUT_CONTEXT].join(","),
    };
    let file = File {
        graph: Some(Graph {
            nodes: vec![node.encode_to_vec()],
            inputs: value("features"),
            outputs: value("probability"),
        }),
        metadata: vec![metadata.encode_to_vec()],
    };
    Model::load(&file.encode_to_vec())
}

fn tree(rows: &[Row]) -> Result<Model, ModelError> {
    read("TreeEnsembleRegressor", &attributes(rows))
}

#[test]
fn a_threshold_belongs_to_one_side() {
    for (mode, at_threshold) in [("BRANCH_LEQ", 0.1), ("BRANCH_LT", 0.2)] {
        let model = tree(&[(mode, 1.0, 1, 2), LEAF, LEAF]).unwrap();
        let mut features = [0.0; FEATURES_V2.len()];
        for (value, expected) in [(0.5, 0.1), (1.0, at_threshold), (1.5, 0.2)] {
            features[0] = value;
            assert_eq!(model.probability(&features), expected, "{mode} {value}");
        }
    }
}

#[test]
fn context_does_not_change_the_verdict_of_a_model_without_it() {
    let model = tree(&[("BRANCH_LEQ", 1.0, 1, 2), LEAF, LEAF]).unwrap();
    let [unknown, unfamiliar] = [-1.0, 1.0].map(|context| {
        let mut values = [2.0; FEATURES_V2.len()];
        values[FEATURES_V2_WITHOUT_CONTEXT..].fill(context);
        let inputs = Inputs::new(values, 5);
        Verdict::of(&model, &Policy::default_for(&model), &inputs)
    });
    assert_eq!(unknown, unfamiliar);
}

#[test]
fn trees_that_are_none_are_refused() {
    let split = |left, right| ("BRANCH_LEQ", 0.0, left, right);
    let table: [(&str, &[Row]); 7] = [
        ("to itself", &[split(0, 1), LEAF]),
        ("back", &[split(1, 2), split(0, 2), LEAF]),
        ("behind the end", &[split(1, 3), LEAF, LEAF]),
        ("below zero", &[split(1, -1), LEAF, LEAF]),
        ("twice to one", &[split(1, 1), LEAF]),
        ("not to all", &[split(1, 2), LEAF, LEAF, LEAF]),
        ("an unknown way", &[("BRANCH_EQ", 0.0, 1, 2), LEAF, LEAF]),
    ];
    for (what, rows) in table {
        assert!(tree(rows).is_err(), "{what}");
    }
    // A chain of 65 branches, each with a leaf beside the next.
    let mut deep: Vec<Row> = Vec::new();
    for at in 0..65 {
        deep.extend([split(2 * at + 1, 2 * at + 2), LEAF]);
    }
    deep.push(LEAF);
    // The leaf stands behind its branch, so the next branch is the right child.
    assert_eq!(
        tree(&deep).err(),
        Some(ModelError::Inconsistent("a tree is too deep"))
    );
    assert!(tree(&[&deep[..128], &[LEAF]].concat()).is_ok());
}

#[test]
fn lists_that_contradict_each_other_are_refused() {
    let good = attributes(&[("BRANCH_LEQ", 1.0, 1, 2), LEAF, LEAF]);
    assert!(read("TreeEnsembleRegressor", &good).is_ok());
    for at in 0..good.len() {
        let mut bad = good.clone();
        let _ = bad.remove(at);
        assert!(
            read("TreeEnsembleRegressor", &bad).is_err(),
            "{}",
            good[at].name
        );
    }
    let mut branch_with_weight = good.clone();
    branch_with_weight[10].integers[0] = 0;
    assert!(read("TreeEnsembleRegressor", &branch_with_weight).is_err());
    let mut other_feature = good.clone();
    other_feature[3].integers[0] = FEATURES_V2_WITHOUT_CONTEXT as i64;
    assert!(read("TreeEnsembleRegressor", &other_feature).is_err());
    let mut infinite = good;
    infinite[9].floats[0] = f32::INFINITY;
    assert!(read("TreeEnsembleRegressor", &infinite).is_err());
}

#[test]
fn another_operator_is_named_without_its_control_characters() {
    let error = read("Conv\u{1b}[31m", &[]).err().unwrap();
    assert!(error.to_string().contains("`Conv[31m`"), "{error}");
}
