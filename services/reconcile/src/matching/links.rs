//! Which entries name which transfers, and which contradict them.

use std::cmp::Ordering;
use std::collections::BTreeSet;

use super::components::Components;
use super::groups::{Doubt, Rule, Verdict};
use super::options::Field;
use super::references::Source;
use super::scheme::{Scheme, codes_in_words};
use super::work::Work;
use crate::direction::Direction;
use crate::reference::numbers;
use crate::statement::Entry;

/// A reference on the ledger's side.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Value<'a> {
    Number(u128),
    Text(&'a str),
}

impl Value<'_> {
    fn compare_ignoring_case(self, other: Self) -> Ordering {
        let lower = |byte: u8| byte.to_ascii_lowercase();
        match (self, other) {
            (Value::Text(left), Value::Text(right)) => {
                left.bytes().map(lower).cmp(right.bytes().map(lower))
            }
            _ => self.cmp(&other),
        }
    }
}

/// The links through one source. A name is the position of a distinct value.
pub(super) struct Index {
    pub(super) source: Source,
    /// Name and entry, sorted.
    entries: Vec<(u32, u32)>,
    /// Name and transfer, sorted.
    transfers: Vec<(u32, u32)>,
    /// Transfer and name, sorted.
    names: Vec<(u32, u32)>,
    /// By entry: whether it has a reference in this source's scheme.
    claims: Vec<bool>,
}

/// An [`Index`] while the statement is read.
struct Draft<'a> {
    index: Index,
    values: Vec<Value<'a>>,
    schemes: BTreeSet<(Direction, Scheme)>,
}

impl<'a> Draft<'a> {
    fn new(work: &Work<'a>, source: Source) -> Self {
        let mut all = Vec::new();
        for rank in work.open_ledger() {
            match source {
                Source::Field(field) => all.extend(
                    Some(work.value(rank, field))
                        .filter(|number| *number != 0)
                        .map(|number| (Value::Number(number), rank)),
                ),
                _ => all.extend(
                    work.references
                        .of(work.ledger(rank).id)
                        .filter(|(of, _)| *of == source)
                        .map(|(_, text)| (Value::Text(text), rank)),
                ),
            }
        }
        all.sort_unstable_by(|left, right| {
            left.0
                .compare_ignoring_case(right.0)
                .then_with(|| left.cmp(right))
        });
        let (mut values, mut transfers, mut schemes) = (Vec::new(), Vec::new(), BTreeSet::new());
        for (value, rank) in all {
            if values.last() != Some(&value) {
                values.push(value);
            }
            transfers.push((values.len() as u32 - 1, rank));
            let scheme = match value {
                Value::Number(number) => Some(Scheme::of_number(number)),
                Value::Text(text) => Scheme::of(text),
            };
            // Ids and UUIDs are often generated and never sent to the bank. They count once the statement quotes one.
            if source != Source::Field(Field::Id)
                && let Some(scheme) = scheme
                && scheme != Scheme::Opaque
            {
                schemes.insert((work.ledger_movement(rank).0, scheme));
            }
        }
        let mut names: Vec<_> = transfers
            .iter()
            .map(|(name, rank)| (*rank, *name))
            .collect();
        names.sort_unstable();
        let index = Index {
            source,
            entries: Vec::new(),
            transfers,
            names,
            claims: vec![false; work.statement.len()],
        };
        Self {
            index,
            values,
            schemes,
        }
    }

    /// Banks change the case of references, so another case is accepted if it identifies one value.
    fn find(&self, value: Value<'_>) -> Option<usize> {
        let begin = self
            .values
            .partition_point(|known| known.compare_ignoring_case(value).is_lt());
        let alike = || {
            self.values[begin..]
                .iter()
                .take_while(|known| known.compare_ignoring_case(value).is_eq())
        };
        let exact = alike().position(|known| *known == value);
        Some(begin + exact.or_else(|| (alike().count() == 1).then_some(0))?)
    }

    /// Links an entry to the transfers with this value; false if there are none.
    fn link(&mut self, entry: Entry<'_>, text: &str, value: Value<'_>) -> bool {
        let Some(name) = self.find(value) else {
            return false;
        };
        self.index.entries.push((name as u32, entry.index() as u32));
        self.index.claims[entry.index()] = true;
        let schemes = Scheme::of(text)
            .into_iter()
            .flat_map(Scheme::with_neighbours);
        self.schemes
            .extend(schemes.map(|scheme| (entry.direction(), scheme)));
        true
    }

    const fn has_texts(&self) -> bool {
        !matches!(self.index.source, Source::Field(_))
    }
}

fn words(entry: Entry<'_>) -> impl Iterator<Item = &str> {
    entry
        .references()
        .map(|reference| reference.text)
        .chain([entry.description()])
        .flat_map(codes_in_words)
}

/// The second halves of the sorted pairs that start with `first`.
fn seconds(pairs: &[(u32, u32)], first: u32) -> impl Iterator<Item = u32> {
    let begin = pairs.partition_point(|pair| pair.0 < first);
    pairs[begin..]
        .iter()
        .take_while(move |pair| pair.0 == first)
        .map(|pair| pair.1)
}

impl Index {
    /// Calls `take` with the open entries and transfers of each name that both sides have.
    pub(super) fn join(&self, work: &Work<'_>, mut take: impl FnMut(&[u32], &[u32])) {
        let (mut statement, mut ledger) = (Vec::new(), Vec::new());
        for same in self.entries.chunk_by(|left, right| left.0 == right.0) {
            statement.clear();
            statement.extend(
                same.iter()
                    .map(|pair| pair.1)
                    .filter(|index| work.is_statement_open(*index)),
            );
            if statement.is_empty() {
                continue;
            }
            ledger.clear();
            ledger.extend(
                seconds(&self.transfers, same[0].0).filter(|rank| work.is_ledger_open(*rank)),
            );
            if !ledger.is_empty() {
                take(&statement, &ledger);
            }
        }
    }

    pub(super) fn components(&self, work: &Work<'_>) -> Components {
        let mut components = Components::new(work.statement.len(), work.ledger_len());
        self.join(work, |statement, ledger| {
            for index in statement {
                components.join(*index, ledger[0]);
            }
            for rank in &ledger[1..] {
                components.join(statement[0], *rank);
            }
        });
        components
    }

    /// Whether an entry and a transfer share a reference; `None` unless both have one of this source.
    fn agree(&self, index: u32, rank: u32) -> Option<bool> {
        if !self.claims[index as usize] {
            return None;
        }
        seconds(&self.names, rank)
            .map(|name| self.entries.binary_search(&(name, index)).is_ok())
            .max()
    }
}

/// The indexes of the sources in use, most specific first.
pub(super) struct Links(pub(super) Vec<Index>);

impl Links {
    pub(super) fn of(work: &Work<'_>, derive: &dyn Fn(&str) -> Option<u128>) -> Self {
        let mut drafts: Vec<_> = Source::ALL.into_iter()
.filter(|source| !matches!(source, Source::Field(field) if !work.options.fields.contains(field)))
.map(|source| Draft::new(work, source)).filter(|draft| !draft.values.is_empty()).collect();
        let has_texts = drafts.iter().any(Draft::has_texts);
        let mut unknown = Vec::new();
        for entry in work.statement.entries() {
            let mut names_any = false;
            for text in entry.references().map(|reference| reference.text) {
                let mut is_known = false;
                for value in numbers(text)
                    .chain(derive(text))
                    .map(Value::Number)
                    .chain([Value::Text(text)])
                {
                    for draft in drafts
                        .iter_mut()
                        .filter(|draft| draft.has_texts() == matches!(value, Value::Text(_)))
                    {
                        is_known |= draft.link(entry, text, value);
                    }
                }
                names_any |= is_known;
                if !is_known {
                    unknown.push((entry, text));
                }
            }
            // Free text is the last resort: a refund's description may mention the key of the payment.
            if has_texts && !names_any {
                for word in words(entry) {
                    let mut is_known = false;
                    for draft in &mut drafts {
                        is_known |= draft.link(entry, word, Value::Text(word));
                    }
                    if !is_known {
                        unknown.push((entry, word));
                    }
                }
            }
        }
        for (entry, text) in unknown {
            let Some(scheme) = Scheme::of(text) else {
                continue;
            };
            let scheme = (entry.direction(), scheme);
            for draft in &mut drafts {
                draft.index.claims[entry.index()] |= draft.schemes.contains(&scheme);
            }
        }
        let finish = |Draft { mut index, .. }| {
            index.entries.sort_unstable();
            index.entries.dedup();
            index
        };
        Self(drafts.into_iter().map(finish).collect())
    }

    /// Settles a match, unless references contradict it. The most specific source that both sides have decides.
    /// Every rule goes through here.
    pub(super) fn settle(
        &self,
        work: &mut Work<'_>,
        rule: Rule,
        statement: &[u32],
        ledger: &[u32],
    ) {
        let mut verdict = Verdict::Matched(rule);
        // In a many-to-many group each entry names only some of the transfers.
        if statement.len() == 1 || ledger.len() == 1 {
            for index in statement {
                let entry = work.statement.entry(*index as usize);
                let has_reference =
                    || entry.references().next().is_some() || words(entry).next().is_some();
                for rank in ledger {
                    match self.0.iter().find_map(|links| links.agree(*index, *rank)) {
                        Some(false) => {
                            work.contradicted.extend(statement);
                            return;
                        }
                        None if work.references.is_hidden(work.ledger(*rank).id)
                            && has_reference() =>
                        {
                            verdict = Verdict::Ambiguous(Doubt::LikelyChance)
                        }
                        _ => {}
                    }
                }
            }
        }
        work.unverified += usize::from(verdict != Verdict::Matched(rule));
        work.settle(verdict, statement, ledger);
    }
}
