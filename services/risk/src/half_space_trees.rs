//! How unlike the whole population a payment is, without any labels.

use crate::math::mix;

/// A split leaves at least this share of the range on each side, so that no half-space is too narrow to be met.
const PADDING: f32 = 0.15;
/// Below this share of a window a node is as good as empty, and its children say nothing more (the paper's 0.1).
const SIZE_LIMIT: f64 = 0.1;

/// One cut of the space: values below the threshold go left.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Split {
    /// Which value of a point.
    pub feature: u8,
    /// From 0 to 1.
    pub threshold: f32,
}

/// A node: its cut, unless it is a leaf, and how many points it met, in the window that is judged by and in the one that is being
/// filled.
#[derive(Clone, Copy, PartialEq, Debug)]
struct Node {
    split: Split,
    reference: u32,
    /// Kept in leaves only; [`HalfSpaceTrees::latest`] derives the rest.
    latest: u32,
}

/// Half-space trees (Tan, Ting and Liu 2011): random cuts of the unit cube, and how many of the latest points fell on
/// each side. A point in thinly populated parts is novel. Constant time and memory; equal seeds and points give equal
/// scores.
#[derive(Clone, PartialEq, Debug)]
pub struct HalfSpaceTrees {
    height: u32,
    window: u32,
    /// Nodes with fewer points say nothing about those below them.
    populated_min: u32,
    /// Points in the window that is being filled.
    filled: u32,
    /// Whether a window was ever full.
    ready: bool,
    /// Per tree 2^(height + 1) - 1, leaves included; the children of `n` are at `2n + 1` and `2n + 2`.
    nodes: Vec<Node>,
}

impl HalfSpaceTrees {
    /// Trees of random cuts for points of `features` values from 0 to 1. `height` is from 1 to 15, `window` the number of points
    /// that a judgement rests on.
    ///
    /// # Panics
    /// When a number is out of its range.
    pub fn new(features: u8, trees: usize, height: u32, window: u32, seed: u64) -> Self {
        assert!(features > 0, "a point has at least one value");
        assert!((1..=15).contains(&height), "a height is from 1 to 15");
        let mut splits = Vec::with_capacity(trees << height);
        for tree in 0..trees {
            let mut ranges = vec![(0.0, 1.0); usize::from(features)];
            let first = splits.len();
            splits.resize(first + (1 << height) - 1, NO_SPLIT);
            let random = mix(tree as u128, seed);
            cut(&mut splits[first..], 0, &mut ranges, random);
        }
        Self::from_splits(height, window, &splits)
    }

    /// Trees of given cuts: those of each tree in the order of its levels, `2^height - 1` of them.
    ///
    /// # Panics
    /// When these are not whole trees, or `window` is 0.
    pub fn from_splits(height: u32, window: u32, splits: &[Split]) -> Self {
        let per_tree = (1 << height) - 1;
        assert!(window > 0, "a window has at least one point");
        assert_eq!(splits.len() % per_tree, 0, "only whole trees");
        let node = |split| Node {
            split,
            reference: 0,
            latest: 0,
        };
        let mut nodes = Vec::with_capacity(2 * splits.len() + splits.len() / per_tree);
        for tree in splits.chunks_exact(per_tree) {
            nodes.extend(tree.iter().copied().map(node));
            nodes.resize(nodes.len() + per_tree + 1, node(NO_SPLIT));
        }
        Self {
            height,
            window,
            populated_min: (SIZE_LIMIT * f64::from(window)).ceil() as u32,
            filled: 0,
            ready: false,
            nodes,
        }
    }

    /// Points in the window being filled, whether one was ever full, and the masses: what changes as points are learned.
    pub(crate) fn state(&self) -> (u32, bool, impl Iterator<Item = [u32; 2]>) {
        let nodes = self.nodes.iter().zip(self.latest());
        let masses = nodes.map(|(node, latest)| [node.reference, latest]);
        (self.filled, self.ready, masses)
    }

    /// Sets what [`HalfSpaceTrees::state`] gave; false when no points make such a state.
    pub(crate) fn restore<E>(
        &mut self,
        filled: u32,
        ready: bool,
        mut next: impl FnMut() -> Result<[u32; 2], E>,
    ) -> Result<bool, E> {
        let mut possible = filled < self.window;
        let per_tree = self.nodes_per_tree();
        for (at, node) in self.nodes.iter_mut().enumerate() {
            let [reference, latest] = next()?;
            possible &= reference <= self.window && latest <= filled;
            let is_leaf = at % per_tree >= per_tree / 2;
            (node.reference, node.latest) = (reference, if is_leaf { latest } else { 0 });
        }
        (self.filled, self.ready) = (filled, ready);
        // Inner nodes are sums of leaves, and must be possible too.
        Ok(possible && self.state().2.all(|[_, latest]| latest <= filled))
    }

    /// The mass of each node in the window being filled.
    fn latest(&self) -> Vec<u32> {
        let mut masses: Vec<u32> = self.nodes.iter().map(|node| node.latest).collect();
        for tree in masses.chunks_exact_mut(self.nodes_per_tree()) {
            for at in (0..tree.len() / 2).rev() {
                tree[at] = tree[2 * at + 1] + tree[2 * at + 2];
            }
        }
        masses
    }

    fn nodes_per_tree(&self) -> usize {
        (2 << self.height) - 1
    }

    /// From 0, where all are, to 1, where nobody is; 0 before the first window is full.
    ///
    /// # Panics
    /// When the point has fewer values than the trees were made for.
    pub fn score(&self, point: &[f32]) -> f32 {
        if !self.ready {
            return 0.0;
        }
        let groups = self.nodes.chunks_exact(LANES * self.nodes_per_tree());
        let others = groups.remainder().chunks_exact(self.nodes_per_tree());
        let sum = groups
            .map(|trees| self.sum::<LANES>(trees, point))
            .sum::<u64>()
            + others.map(|tree| self.sum::<1>(tree, point)).sum::<u64>();
        let most = self.nodes.len() as u64 * u64::from(self.window);
        (1.0 - sum as f64 / most as f64) as f32
    }

    /// The masses on the point's way through so many trees, each doubled with every level, as far as they count.
    fn sum<const TREES: usize>(&self, trees: &[Node], point: &[f32]) -> u64 {
        let per_tree = self.nodes_per_tree();
        let (mut at, mut counts, mut sum) = ([0; TREES], [u32::MAX; TREES], 0);
        for depth in 0..=self.height {
            let mut level = 0;
            for tree in 0..TREES {
                let node = trees[tree * per_tree + at[tree]];
                level += u64::from(node.reference & counts[tree]);
                // All bits, or none from the first node on that is hardly populated.
                counts[tree] &= u32::from(node.reference < self.populated_min).wrapping_sub(1);
                at[tree] = child(node.split, at[tree], point);
            }
            sum += level << depth;
        }
        sum
    }

    /// Takes a point in.
    ///
    /// # Panics
    /// When the point has fewer values than the trees were made for.
    pub fn learn(&mut self, point: &[f32]) {
        let (height, per_tree) = (self.height, self.nodes_per_tree());
        let mut groups = self.nodes.chunks_exact_mut(LANES * per_tree);
        for trees in &mut groups {
            count::<LANES>(trees, height, point);
        }
        for tree in groups.into_remainder().chunks_exact_mut(per_tree) {
            count::<1>(tree, height, point);
        }
        self.filled += 1;
        if self.filled == self.window {
            for (latest, node) in self.latest().into_iter().zip(&mut self.nodes) {
                (node.reference, node.latest) = (latest, 0);
            }
            self.filled = 0;
            self.ready = true;
        }
    }
}

/// Trees that are walked together: the processor waits for four nodes at once instead of for one after another, and keeps
/// its places in registers.
const LANES: usize = 4;

/// Counts the point in its leaf of so many trees.
fn count<const TREES: usize>(trees: &mut [Node], height: u32, point: &[f32]) {
    let per_tree = (2 << height) - 1;
    let mut at = [0; TREES];
    for _ in 0..height {
        for (tree, at) in at.iter_mut().enumerate() {
            *at = child(trees[tree * per_tree + *at].split, *at, point);
        }
    }
    for (tree, leaf) in at.into_iter().enumerate() {
        trees[tree * per_tree + leaf].latest += 1;
    }
}

/// What leaves have for a cut. Where it leads is not looked at.
const NO_SPLIT: Split = Split {
    feature: 0,
    threshold: 0.0,
};

fn child(split: Split, at: usize, point: &[f32]) -> usize {
    let right = point[usize::from(split.feature)] >= split.threshold;
    (at << 1) + 1 + usize::from(right)
}

/// Cuts the box of node `at`, and then its halves.
fn cut(splits: &mut [Split], at: usize, ranges: &mut [(f32, f32)], random: u64) {
    if at >= splits.len() {
        return;
    }
    // Longer sides are cut more often.
    let all: f32 = ranges.iter().map(|(low, high)| high - low).sum();
    let mut chosen = unit(random) * all;
    let mut feature = 0;
    for (index, (low, high)) in ranges.iter().enumerate() {
        feature = index;
        chosen -= high - low;
        if chosen < 0.0 {
            break;
        }
    }
    let (low, high) = ranges[feature];
    let share = PADDING + (1.0 - 2.0 * PADDING) * unit(mix(1, random));
    let threshold = low + share * (high - low);
    splits[at] = Split {
        feature: feature as u8,
        threshold,
    };
    for (side, range) in [(1, (low, threshold)), (2, (threshold, high))] {
        ranges[feature] = range;
        cut(splits, 2 * at + side, ranges, mix(1 + side as u128, random));
    }
    ranges[feature] = (low, high);
}

/// From 0 to 1, 1 excluded.
fn unit(bits: u64) -> f32 {
    (bits >> 40) as f32 / (1_u32 << 24) as f32
}
