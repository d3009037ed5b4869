//! The changes of a few accounts or of one namespace, without reading those between them.

use farthing_ledger::Order;

use super::Scope;
use super::list::EVENT;
use super::union::Union;
use crate::reader::Change;
use crate::rows::catalog::{NAMESPACES, Topic};
use crate::rows::postings::Posting;
use crate::window::ListKey;
use crate::{Error, Reader};

/// Changes in one selection. With the largest records, that is 1 MiB.
const CHANGES_MAX: usize = 256;

/// Changes in log order. A few may not match, so the caller still applies its filter.
pub struct Selection {
    pub changes: Vec<Change>,
    /// Nothing else matches up to this sequence.
    pub last: u64,
}

impl Reader {
    /// The changes from `from` to `to` that concern the accounts of all `scopes`; `None` if there are too many accounts.
    pub fn changes_within(
        &self,
        scopes: &[Scope],
        from: u64,
        to: u64,
    ) -> Result<Option<Selection>, Error> {
        let Some(accounts) = self.few_accounts(scopes)? else {
            return Ok(None);
        };
        let (mut keys, mut creations) = (Vec::new(), Vec::new());
        for account in accounts {
            keys.extend([
                ListKey::History(account.id.0),
                ListKey::Catalog(Topic::Details(account.id)),
                ListKey::Catalog(Topic::Party(account.id)),
            ]);
            creations.extend(
                self.creation(account.timestamp)?
                    .map(|(_, sequence)| Posting {
                        sequence,
                        side: EVENT,
                        offset: 0,
                    }),
            );
        }
        self.select(keys, creations, from, to).map(Some)
    }

    /// The same for the writes to a namespace; `None` if it has no list.
    pub fn writes_to(
        &self,
        namespace: u32,
        from: u64,
        to: u64,
    ) -> Result<Option<Selection>, Error> {
        NAMESPACES
            .contains(&namespace)
            .then(|| {
                self.select(
                    vec![ListKey::Catalog(Topic::Namespace(namespace))],
                    Vec::new(),
                    from,
                    to,
                )
            })
            .transpose()
    }

    fn select(
        &self,
        keys: Vec<ListKey>,
        mut postings: Vec<Posting>,
        from: u64,
        to: u64,
    ) -> Result<Selection, Error> {
        let (mut union, mut next) = (Union::new(self, keys), from);
        for _ in 0..CHANGES_MAX {
            let Some(posting) = union.seek(Order::Forward, next)? else {
                break;
            };
            next = posting.sequence + 1;
            postings.push(posting);
        }
        postings.retain(|posting| (from..=to).contains(&posting.sequence));
        postings.sort_unstable_by_key(|posting| posting.sequence);
        postings.dedup_by_key(|posting| posting.sequence);
        postings.truncate(CHANGES_MAX);
        Ok(Selection {
            last: postings
                .get(CHANGES_MAX - 1)
                .map_or(to, |posting| posting.sequence),
            changes: self.changes_at(&postings)?,
        })
    }
}
