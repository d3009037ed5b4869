//! Accounts met in a file: the id of each name.

use std::collections::HashMap;

use foldhash::fast::RandomState;

use super::derive::Deriver;

/// Names remembered at most, on each side. Beyond that the memory is emptied: an account met again is sent again,
/// which changes nothing, and its derived id is the same.
pub(super) const NAMES_MAX: usize = 2_000_000;

/// An account as the file names it.
#[derive(Debug)]
pub(super) struct Name {
    pub(super) text: Box<str>,
    pub(super) id: u128,
    /// The first line that names it.
    pub(super) line: u64,
}

/// The accounts of one side.
#[derive(Debug)]
pub(super) struct Accounts {
    deriver: Deriver,
    ids: HashMap<Box<str>, (u128, u64), RandomState>,
    names_max: usize,
    /// True once names were forgotten, so a list of all of them is not complete.
    pub(super) forgot: bool,
}

impl Accounts {
    pub(super) fn new(deriver: Deriver) -> Self {
        Self::bounded(deriver, NAMES_MAX)
    }

    fn bounded(deriver: Deriver, names_max: usize) -> Self {
        Self {
            deriver,
            ids: HashMap::default(),
            names_max,
            forgot: false,
        }
    }

    /// The id of a name.
    pub(super) fn id(&mut self, name: &str, line: u64) -> u128 {
        if let Some((id, _)) = self.ids.get(name) {
            return *id;
        }
        if self.ids.len() >= self.names_max {
            self.ids.clear();
            self.forgot = true;
        }
        let id = self.deriver.id(name);
        self.ids.insert(name.into(), (id, line));
        id
    }

    /// The accounts in order of appearance.
    pub(super) fn into_names(self) -> Vec<Name> {
        let mut names: Vec<_> = self
            .ids
            .into_iter()
            .map(|(text, (id, line))| Name { text, id, line })
            .collect();
        names.sort_unstable_by_key(|name| name.line);
        names
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_keeps_its_id_when_forgotten() {
        let mut accounts = Accounts::bounded(Deriver::new("n", "k"), 2);
        let first = accounts.id("a", 2);
        assert_ne!(accounts.id("b", 3), first);
        assert!(!accounts.forgot);
        accounts.id("c", 4);
        assert!(accounts.forgot);
        assert_eq!(accounts.id("a", 5), first);
    }
}
