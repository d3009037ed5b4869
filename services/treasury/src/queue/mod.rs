//! Payments inside the ledger that wait because their payers lack funds, and their settlement together.
//!
//! Who would be refused puts its payment here instead. The queue stands in the ledger's records, so any program can settle it: it reads
//! the queue and the balances, finds what can be settled at once ([`gridlock`]), and sends it as one chain, with the
//! removal of what it settles. The chain happens whole or not at all, and nobody is overdrawn at any step of it.
//!
//! A payment enters the queue together with a transfer of nothing between its two accounts. That transfer's id lets it enter once, whatever
//! is told how often, also after it was settled; and the ledger says at once whether there can be such a payment at all, and whether who
//! adds it may debit the payer.

mod accounts;
mod queued;

use std::collections::{BTreeMap, HashMap, HashSet};

use farthing_client::places::{Place, Places};
use farthing_client::{
    Account, AccountId, Client, CreateTransferStatus, Error, Outcome, RecordFlags, RecordItem,
    Request, SectionOutcomes, Transfer, TransferFlags, TransferId, VERSION_ABSENT, ids,
};

pub use self::queued::Queued;

use self::accounts::{can_be_made, fits, participant, restrict_payers, room};
use crate::gridlock::{
    self, AMOUNT_MAX, Kind, Order, Participant, Payment, QueueError, Settings, Settlement,
};

/// The namespace of queued payments.
pub const QUEUE_NAMESPACE: u32 = 10;
/// Attempts against others who want the same place.
const TRIES: usize = 8;

/// What can go wrong.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SettleError {
    /// The queue contradicts itself.
    #[error(transparent)]
    Queue(#[from] QueueError),
    /// A payment of nothing, or of too much.
    #[error("a queued payment must be 1 to 2^100 of the ledger's smallest unit")]
    Amount,
    /// The ledger would never make this payment.
    #[error("the ledger rejects this payment: {0}")]
    Refused(CreateTransferStatus),
    /// The id belongs to something else.
    #[error("this id belongs to another payment, which may have paid: look it up first")]
    IdTaken,
    /// A million payments wait.
    #[error("the queue is full (one million payments)")]
    Full,
    /// Others add payments at the same time.
    #[error("concurrent queue update: retry with the same id")]
    Busy,
    /// Balances have changed since they were read.
    #[error("balances changed concurrently; retrying")]
    Changed,
    /// The call failed.
    #[error(transparent)]
    Client(#[from] Error),
}

/// The queue of a cluster.
#[derive(Debug)]
pub struct Queue {
    client: Client,
    places: Places,
}

/// The account that advances within a chain, and has what it had before at its end.
#[must_use]
pub fn clearing_account(ledger: u32) -> AccountId {
    farthing_client::services::account("clearing", None, ledger)
}

impl Queue {
    /// The queue of this cluster.
    #[must_use]
    pub fn new(client: &Client) -> Self {
        Queue {
            client: client.clone(),
            places: Places::new(client, QUEUE_NAMESPACE),
        }
    }

    /// Lets a payment wait, once for each id: after an error of which the outcome is unknown add it again as it is. What was settled or taken
    /// back since stays so.
    ///
    /// # Errors
    /// [`SettleError::Refused`] when the ledger would never make it, [`SettleError::Full`].
    pub async fn add(&self, payment: Queued) -> Result<(), SettleError> {
        if !(1..=AMOUNT_MAX).contains(&payment.amount) {
            return Err(SettleError::Amount);
        }
        for _ in 0..TRIES {
            let number = self.places.free().await?.ok_or(SettleError::Full)?;
            let item = RecordItem {
                operation_id: ids::new(),
                expected_version: VERSION_ABSENT,
                namespace: QUEUE_NAMESPACE,
                flags: RecordFlags::LINKED,
                reserved: 0,
                key: &Places::key(number),
                value: &payment.to_bytes(),
            };
            let request = Request::new()
                .records(&[item])
                .transfers(&[payment.entry()]);
            let response = self.client.submit(request).await?;
            if is_carried_out(&response.sections) {
                return Ok(());
            }
            let entered = response.sections.iter().find_map(|section| match section {
                SectionOutcomes::Transfers(outcomes) => outcomes.first(),
                _ => None,
            });
            match entered.map(|outcome| outcome.status) {
                // The place was taken.
                None | Some(CreateTransferStatus::LinkedEventFailed) => self.places.forget().await,
                Some(CreateTransferStatus::Created | CreateTransferStatus::Exists) => return Ok(()),
                Some(status) if status.is_of_another() => return Err(SettleError::IdTaken),
                Some(status) => return Err(SettleError::Refused(status)),
            }
        }
        Err(SettleError::Busy)
    }

    /// Takes a payment back. False when it does not wait: it is settled, was taken back, or never was added.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn take_back(&self, id: u128) -> Result<bool, SettleError> {
        let waiting = self.read().await?;
        let Some((place, _)) = waiting.into_iter().find(|(_, queued)| queued.id == id) else {
            return Ok(false);
        };
        let item = removal(place.version, RecordFlags::DELETE);
        let key = Places::key(place.number);
        let outcomes = self
            .client
            .write_records(&[RecordItem { key: &key, ..item }])
            .await?;
        // A place changes only when its payment is settled or taken back.
        Ok(outcomes.first().is_some_and(Outcome::is_success_or_exists))
    }

    /// What waits, as it was added.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn list(&self) -> Result<Vec<Queued>, Error> {
        let places = self.read().await?;
        Ok(places.into_iter().map(|(_, queued)| queued).collect())
    }

    async fn read(&self) -> Result<Vec<(Place, Queued)>, Error> {
        let mut read = Vec::new();
        for page in 0..self.places.pages().await? {
            let places = self.places.page(page).await?;
            read.extend(places.into_iter().filter_map(|place| {
                let queued = Queued::from_bytes(&place.value)?;
                Some((place, queued))
            }));
        }
        Ok(read)
    }

    /// Settles at once what can be settled of one ledger's payments. What was found is in the answer; with nothing in it there is
    /// nothing to be done until somebody has more.
    ///
    /// `order` says whether payments of one payer may overtake each other. [`Order::Kept`] is what payers expect who queue the most important
    /// payment first, and a large one holds up all behind it; [`Order::Free`] settles much more (57 instead of 42 % of the value of a
    /// day that was generated, with a sixth of the wait).
    ///
    /// # Errors
    /// [`SettleError::Changed`] when others paid meanwhile; nothing was settled then.
    pub async fn settle(&self, ledger: u32, order: Order) -> Result<Settlement, SettleError> {
        let mut waiting = self.read().await?;
        waiting.retain(|(_, queued)| queued.ledger == ledger);
        let mut accounts: Vec<AccountId> = waiting
            .iter()
            .flat_map(|(_, it)| [it.debit, it.credit])
            .collect();
        accounts.sort_unstable();
        accounts.dedup();
        let mut known = HashMap::with_capacity(accounts.len());
        for part in accounts.chunks(farthing_client::ITEMS_MAX) {
            let found = self.client.lookup_accounts(part).await?;
            known.extend(found.into_iter().flatten().map(|it| (it.id, it)));
        }
        let payers = waiting.iter().map(|(_, queued)| queued.debit).collect();
        let frozen = restrict_payers(&self.client, payers, &mut known).await?;
        waiting.retain(|(_, queued)| !frozen.contains(&queued.debit));
        let mut ids = HashSet::with_capacity(waiting.len());
        // Places say nothing of who came first.
        waiting
            .sort_unstable_by_key(|(_, it)| (std::cmp::Reverse(it.priority), it.queued_at, it.id));
        let mut rooms: HashMap<AccountId, u128> =
            known.iter().map(|(id, it)| (*id, room(it))).collect();
        waiting
            .retain(|(_, it)| can_be_made(it, &known) && ids.insert(it.id) && fits(&mut rooms, it));
        let participants: Vec<Participant> = accounts
            .iter()
            .filter_map(|id| known.get(id).map(participant))
            .collect();
        let payments: Vec<Payment> = waiting
            .iter()
            .map(|(_, it)| Payment {
                id: it.id,
                debtor: it.debit.0,
                creditor: it.credit.0,
                amount: it.amount,
                priority: it.priority,
                queued_at: it.queued_at,
            })
            .collect();
        // A payment is a transfer and the removal of its record, so a request has room for half as many.
        let settings = Settings {
            links_max: farthing_client::ITEMS_MAX / 2,
            order,
        };
        let settlement = gridlock::resolve(&participants, &payments, settings)?;
        if settlement.payments > 0 {
            self.send(ledger, &settlement, &waiting).await?;
        }
        Ok(settlement)
    }

    async fn send(
        &self,
        ledger: u32,
        settlement: &Settlement,
        waiting: &[(Place, Queued)],
    ) -> Result<(), SettleError> {
        let clearing = Account {
            id: clearing_account(ledger),
            ledger,
            code: 1,
            ..Account::default()
        };
        self.client.create_accounts(vec![clearing]).await?;
        let by_id: HashMap<u128, &(Place, Queued)> =
            waiting.iter().map(|it| (it.1.id, it)).collect();
        let account = |side: gridlock::Account| match side {
            gridlock::Account::Participant(id) => AccountId(id),
            gridlock::Account::Clearing => clearing_account(ledger),
        };
        let mut settled = BTreeMap::new();
        let mut transfers: Vec<Transfer> = Vec::with_capacity(settlement.links.len());
        for link in &settlement.links {
            let (named, code) = match link.kind {
                Kind::Payment(id) => {
                    let Some((place, queued)) = by_id.get(&id) else {
                        return Err(SettleError::Changed);
                    };
                    settled.insert(place.number, place.version);
                    (id, queued.code)
                }
                Kind::Advance | Kind::Return => (0, 1),
            };
            transfers.push(Transfer {
                id: TransferId(ids::new()),
                user_data_128: named,
                debit_account_id: account(link.debit),
                credit_account_id: account(link.credit),
                amount: link.amount,
                ledger,
                code,
                flags: TransferFlags::LINKED,
                ..Transfer::default()
            });
        }
        if let Some(last) = transfers.last_mut() {
            last.flags = TransferFlags::default();
        }
        let keys: Vec<([u8; 4], u64)> = settled
            .iter()
            .map(|(number, version)| (Places::key(*number), *version))
            .collect();
        let records: Vec<RecordItem<'_>> = keys
            .iter()
            .map(|(key, version)| RecordItem {
                key,
                ..removal(*version, RecordFlags::LINKED.with(RecordFlags::DELETE))
            })
            .collect();
        let request = Request::new().records(&records).transfers(&transfers);
        let response = self.client.submit(request).await?;
        if is_carried_out(&response.sections) {
            Ok(())
        } else {
            Err(SettleError::Changed)
        }
    }
}

/// The removal of what stands at a place, without its key.
fn removal(version: u64, flags: RecordFlags) -> RecordItem<'static> {
    RecordItem {
        operation_id: ids::new(),
        expected_version: version,
        namespace: QUEUE_NAMESPACE,
        flags,
        reserved: 0,
        key: &[],
        value: &[],
    }
}

/// Whether a chain that begins with records was carried out, now or by an earlier attempt of the same call: its first item says so.
fn is_carried_out(sections: &[SectionOutcomes]) -> bool {
    sections.first().is_some_and(|section| match section {
        SectionOutcomes::Records(outcomes) => {
            outcomes.first().is_some_and(Outcome::is_success_or_exists)
        }
        _ => false,
    })
}
