//! The accounts of payouts, the treasury and edges, and the holds on them, belong to those services.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use farthing_ledger::custody::payout_key;
use farthing_ledger::{Account, AccountId, SectionKind, Transfer, TransferFlags, TransferId};
use farthing_proto::access::{NAMESPACE as ROLES, Verb};
use farthing_proto::convert::consistency::Consistency;
use farthing_proto::error::Refused;
use farthing_proto::services::{PAYOUT_ACCOUNT_CODES, account};

use super::super::context::storage_failed;
use super::Rights;
use super::contents::written;
use super::{Access, namespaces};
use crate::storage::{self, Error, Reader};

/// A node learns of a new rail or edge at once if it took the request, and otherwise after this long.
const CACHED_FOR: Duration = Duration::from_secs(2);
/// Ledgers whose derived accounts are cached.
const LEDGERS_MAX: usize = 1_024;

type Sections<'a> = [(SectionKind, usize, &'a [u8])];
type Derived = BTreeMap<AccountId, Owner>;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Owner {
    /// Payouts and the treasury.
    Settlement,
    Edge(Arc<str>),
}

/// The service accounts, cached so that an ordinary transfer needs no read.
struct Directory {
    read_at: Instant,
    edges: Vec<Arc<str>>,
    /// Rail accounts are derived from names that a node does not know, so they are found by code.
    by_code: BTreeSet<AccountId>,

    derived: Mutex<HashMap<u32, Arc<Derived>>>,
}

impl Directory {
    fn read(reader: &Reader) -> Result<Self, Error> {
        let mut edges = Vec::new();
        for row in reader.records_with_prefix(ROLES, b"edge/")? {
            let (key, _) = row?;
            edges.push(Arc::from(String::from_utf8_lossy(
                &key.key()[b"edge/".len()..],
            )));
        }
        Ok(Self {
            read_at: Instant::now(),
            edges,
            by_code: reader
                .accounts_with_codes(PAYOUT_ACCOUNT_CODES)?
                .into_iter()
                .collect(),
            derived: Mutex::default(),
        })
    }

    fn derived(&self, ledger: u32) -> Arc<Derived> {
        let mut known = lock(&self.derived);
        if known.len() >= LEDGERS_MAX {
            known.clear();
        }
        Arc::clone(known.entry(ledger).or_insert_with(|| {
            let shared = [
                ("transit", Some("")),
                ("rail fees", Some("")),
                ("position", None),
                ("clearing", None),
            ];
            let shared =
                shared.map(|(kind, name)| (account(kind, name, ledger), Owner::Settlement));
            let of_edge = |name: &Arc<str>| {
                (
                    account("reserve", Some(name), ledger),
                    Owner::Edge(Arc::clone(name)),
                )
            };
            Arc::new(self.edges.iter().map(of_edge).chain(shared).collect())
        }))
    }

    /// The owners of any of these accounts, each given with its ledger.
    fn owners(&self, accounts: impl Iterator<Item = (u32, AccountId)>) -> BTreeSet<Owner> {
        let mut owners = BTreeSet::new();
        let mut last: Option<(u32, Arc<Derived>)> = None;
        for (ledger, id) in accounts {
            last.take_if(|(known, _)| *known != ledger);
            let (_, derived) = last.get_or_insert_with(|| (ledger, self.derived(ledger)));
            owners.extend(derived.get(&id).cloned());
            owners.extend(self.by_code.contains(&id).then_some(Owner::Settlement));
        }
        owners
    }
}

/// A node's cached list of service accounts.
#[derive(Default)]
pub(crate) struct ServiceAccounts {
    /// The list, and the value of `changes` before it was read. Locked during a refresh, so that there is only one.
    cached: tokio::sync::Mutex<Option<(Arc<Directory>, u64)>>,
    changes: AtomicU64,
}

impl ServiceAccounts {
    /// Invalidates the cache after a request that may have added a rail or an edge.
    pub(crate) fn note_applied(&self, sections: &Sections<'_>) {
        if opens_payout_account(sections) || namespaces(sections).any(|it| it == ROLES) {
            self.changes.fetch_add(1, Ordering::SeqCst);
        }
    }

    async fn directory(&self, storage: &storage::Handle) -> Result<Arc<Directory>, Refused> {
        let mut cached = self.cached.lock().await;
        let changes = self.changes.load(Ordering::SeqCst);
        if let Some((known, seen)) = &*cached
            && *seen == changes
            && known.read_at.elapsed() < CACHED_FOR
        {
            return Ok(Arc::clone(known));
        }

        let read = tokio::task::block_in_place(|| Directory::read(&storage.reader()?));
        let read = Arc::new(read.map_err(|error| storage_failed(storage, &error))?);
        *cached = Some((Arc::clone(&read), changes));
        Ok(read)
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

fn items<T>(
    sections: &Sections<'_>,
    wanted: SectionKind,
    read: fn(&[u8; 128]) -> T,
) -> impl Iterator<Item = T> {
    let sections = sections.iter().filter(move |(kind, ..)| *kind == wanted);
    sections
        .flat_map(|(_, _, bytes)| bytes.as_chunks().0)
        .map(read)
}

fn opens_payout_account(sections: &Sections<'_>) -> bool {
    items(sections, SectionKind::Accounts, Account::from_bytes)
        .any(|it| PAYOUT_ACCOUNT_CODES.contains(&it.code))
}

pub(super) fn transfers(sections: &Sections<'_>) -> impl Iterator<Item = Transfer> {
    items(sections, SectionKind::Transfers, Transfer::from_bytes)
}

pub(super) fn resolved_holds(sections: &Sections<'_>) -> Vec<TransferId> {
    let transfers = items(sections, SectionKind::Transfers, Transfer::from_bytes);
    transfers
        .filter(|it| it.flags.resolves_pending())
        .map(|it| it.pending_id)
        .collect()
}

/// An edge cannot know every service account. If a plain credit to one were refused, a payer could name it as a payee and keep
/// all its accepted payments from settling.
fn touched_accounts(
    sections: &Sections<'_>,
    holds: Vec<Transfer>,
    is_edge: bool,
) -> impl Iterator<Item = (u32, AccountId)> {
    let transfers = items(sections, SectionKind::Transfers, Transfer::from_bytes);
    let moved = transfers
        .filter(|it| !it.flags.resolves_pending())
        .chain(holds);
    let used = moved.flat_map(move |it| {
        let is_relayed =
            is_edge && it.flags.without(TransferFlags::LINKED) == TransferFlags::default();
        let credited = (!is_relayed).then_some((it.ledger, it.credit_account_id));
        std::iter::once((it.ledger, it.debit_account_id)).chain(credited)
    });
    used.chain(
        items(sections, SectionKind::Accounts, Account::from_bytes).map(|it| (it.ledger, it.id)),
    )
}

impl Access {
    /// Refuses a request that opens or uses another service's account, or posts or voids a hold on one.
    pub(crate) async fn check_reservations(
        &self,
        rights: &Rights,
        sections: &Sections<'_>,
        until: Instant,
    ) -> Result<(), Refused> {
        let holds = self.holds(&resolved_holds(sections), until).await?;
        let foreign = holds
            .iter()
            .filter_map(crate::payouts::owner)
            .find(|payout| !written(sections).any(|item| item.record_key() == payout_key(*payout)));
        let mut owners = self
            .context
            .service_accounts()
            .directory(self.context.storage())
            .await?
            .owners(touched_accounts(sections, holds, rights.may(Verb::Reserve)));
        owners.extend(opens_payout_account(sections).then_some(Owner::Settlement));
        if !owners.is_empty() {
            self.require(|rights| owners.iter().find_map(|owner| self.denial(rights, owner)))
                .await?;
        }
        foreign.map_or(Ok(()), |payout| Err(crate::payouts::in_custody(payout)))
    }

    /// The same for a requested payout, whose hold may credit the transit account but must not debit a service's.
    pub(crate) async fn check_payer(
        &self,
        rights: &Rights,
        sections: &Sections<'_>,
        until: Instant,
    ) -> Result<(), Refused> {
        let holds = items(sections, SectionKind::Transfers, Transfer::from_bytes);
        let debits: Vec<u8> = holds
            .flat_map(|hold| {
                Transfer {
                    credit_account_id: hold.debit_account_id,
                    ..hold
                }
                .to_bytes()
            })
            .collect();
        self.check_reservations(rights, &[(SectionKind::Transfers, 0, &debits)], until)
            .await
    }

    fn denial(&self, rights: &Rights, owner: &Owner) -> Option<String> {
        match owner {
            Owner::Settlement if !rights.may(Verb::Settle) => {
                Some("the accounts and holds of payouts and the treasury need `settle`".to_owned())
            }
            Owner::Edge(name) if self.principal().strip_prefix("edge/") != Some(name) => Some(
                format!("the reserve account and its holds belong to edge/{name}"),
            ),
            _ => None,
        }
    }

    /// A hold's accounts never change, so a quorum is only asked when one is missing locally.
    pub(super) async fn holds(
        &self,
        ids: &[TransferId],
        until: Instant,
    ) -> Result<Vec<Transfer>, Refused> {
        let mut holds = Vec::new();
        for consistency in [Consistency::Stale, Consistency::Linearizable] {
            if holds.len() == ids.len() {
                break;
            }
            let reader = self.context.reader(consistency, until).await?;
            let found = crate::blocking(ids.len(), || reader.pendings(ids));
            let found = found.map_err(|error| storage_failed(self.context.storage(), &error))?;
            holds = found.into_iter().flatten().map(|it| it.transfer).collect();
        }
        Ok(holds)
    }
}
