//! The labelled payments that models are trained and evaluated on.

use farthing_risk::evaluation::{self, Row, Schema, Window};
use farthing_table::Options;

const HEADER: &str = "time,customer_id,terminal_id,amount,fraud\n";

fn read(text: &str) -> Result<Vec<Row>, String> {
    evaluation::read(text.as_bytes(), &Options::default(), &Schema::default())
        .map(|dataset| dataset.rows)
        .map_err(|error| error.to_string())
}

#[test]
fn own_columns_small_amounts_and_any_order_are_read() {
    let text = "at,from,to,value,disputed,phone\n2026-03-06,a,b,0.000125,true,p1\n2026-03-04,a,b,2.5,false,\n";
    let mut schema = Schema {
        columns: ["at", "from", "to", "value", "disputed"],
        context_columns: [Some("phone"), None, None, None],
        scale: 6,
    };
    let dataset = evaluation::read(text.as_bytes(), &Options::default(), &schema).unwrap();
    let found = dataset.rows.iter().map(|row| {
        (
            row.day,
            row.payment.amount,
            row.fraud,
            row.context.is_empty(),
        )
    });
    assert_eq!(
        found.collect::<Vec<_>>(),
        [(0, 2_500_000, false, true), (2, 125, true, false)]
    );
    schema.context_columns[1] = Some("subnet");
    let error = evaluation::read(text.as_bytes(), &Options::default(), &schema).unwrap_err();
    assert!(error.to_string().contains("subnet"), "{error}");
}

#[test]
fn training_ends_a_delay_before_the_test_and_reported_payers_leave_it() {
    let lines: Vec<String> = (1..=10)
        .map(|day| format!("2026-03-{day:02},a,b,1.00,{}\n", day == 6))
        .collect();
    let rows = read(&format!("{HEADER}{}", lines.concat())).unwrap();
    let window = Window::new(&rows, 6..10, 2, 3);
    assert_eq!(window.train, 1..4);
    assert_eq!(Vec::from_iter(window.test), [6, 7]);
}

#[test]
fn dialects_give_the_same_payments() {
    for text in [
        format!("{HEADER}2026-03-04T00:00:00Z,7,7,1234.5,1\n2026-03-14T00:00:00Z,8,7,2,0\n")
            .as_str(),
        "Time;Customer ID;Terminal ID;Amount;Fraud\n04/03/2026;7;7;1.234,50;TRUE\n14/03/2026;8;7;2,00;no\n",
    ] {
        let rows = read(text).unwrap();
        let found = rows
            .iter()
            .map(|row| (row.day, row.payment.payer.0, row.payment.amount, row.fraud));
        assert_eq!(
            found.collect::<Vec<_>>(),
            [(0, 7, 123_450, true), (10, 8, 200, false)]
        );
        assert_eq!(rows[0].payment.payee.0, (1 << 64) + 7);
    }
}

#[test]
fn text_ids_identify_accounts() {
    let uuid = "a4f09deb-e1c0-466c-9000-000000001e33";
    let lines = [uuid, "ann", uuid].map(|id| format!("2026-03-04,{id},ann,1.00,yes\n"));
    let rows = read(&format!("{HEADER}{}", lines.concat())).unwrap();
    assert_eq!(rows[0].payment.payer, rows[2].payment.payer);
    assert_ne!(rows[0].payment.payer, rows[1].payment.payer);
    assert_ne!(rows[1].payment.payer, rows[1].payment.payee);
    assert!(rows.iter().all(|row| row.fraud));
}

#[test]
fn a_second_currency_is_refused() {
    let lines = ["EUR", "eur", "JPY"].map(|code| format!("{code},2026-03-04,1,1,1.00,f\n"));
    let error = read(&format!("currency,{HEADER}{}", lines.concat())).unwrap_err();
    assert!(error.contains("line 4, `currency`"), "{error}");
}

#[test]
fn unclear_values_are_refused() {
    for (line, expected) in [
        ("2026-03-04,1,1,1.00,maybe", "line 2, `fraud`: \"maybe\""),
        ("2026-03-04,1,1,1.00,", "line 2, `fraud`"),
        ("2026-03-04,4.00012E+15,1,1.00,0", "line 2, `customer_id`"),
        ("2026-03-04,1,1,-1.00,0", "is negative"),
        ("2026-03-04,1,1,1.250,0", "--decimal"),
        ("03/04/2026,1,1,1.00,0", "--time-format"),
    ] {
        let error = read(&format!("{HEADER}{line}\n")).err().unwrap();
        assert!(error.contains(expected), "{line}: {error}");
    }
}

#[test]
fn served_features_are_used_as_they_are() {
    let names: Vec<String> = evaluation::served_columns().collect();
    let row = |day: u8, value: &str| {
        format!(
            "2026-03-0{day},a,b,5,0{}\n",
            format!(",{value}").repeat(names.len())
        )
    };
    let text = format!(
        "{},{}\n{}{}",
        HEADER.trim(),
        names.join(","),
        row(6, "0.1"),
        row(4, "-1")
    );
    let dataset =
        evaluation::read(text.as_bytes(), &Options::default(), &Schema::default()).unwrap();
    let inputs = dataset.inputs(7, evaluation::Reported::Frauds);
    let values: Vec<_> = inputs
        .map(|inputs| [&inputs.values()[..], inputs.spend()].concat())
        .collect();
    assert_eq!(values, [-1.0, 0.1].map(|value| vec![value; names.len()]));
    assert!(!dataset.has_context(0..1) && dataset.has_context(0..2));
    for (from, to, message) in [
        ("0.1", "NaN", "line 2"),
        ("feature.exposure", "other", "feature.exposure"),
    ] {
        let error = read(&text.replace(from, to)).unwrap_err();
        assert!(error.contains(message), "{error}");
    }
}
