//! Where payments are handed in, looked at and called back. It needs no worker: whoever can write to the ledger can do all of it.

use farthing_client::places::Places;
use farthing_client::{Client, CreateTransferStatus, Error, Ledger, VERSION_ABSENT, ids};
use tokio::sync::Mutex;

use super::books::{self, hold, transfers};
use super::chain::{Step, write};
use super::directory::{self, Entry, Versions, workflow_key};
use super::payment::{Payment, PaymentError, units_per_minor};
use super::state::{Phase, Workflow};
use super::steps::Money;
use crate::adapter::Now;

/// Why a payment was not started, or not changed.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum DeskError {
    /// No rail could carry it.
    #[error("{0}")]
    Payment(#[from] PaymentError),
    /// The ledger cannot say cents.
    #[error(
        "ledger {ledger} has {scale} decimals, and {currency} is paid with {digits}: use a ledger with at least as many"
    )]
    Scale {
        /// The ledger.
        ledger: u32,
        /// Its decimals.
        scale: u8,
        /// The currency.
        currency: crate::order::Currency,
        /// Its decimals outside.
        digits: u8,
    },
    /// There is no such ledger.
    #[error("there is no ledger {0}: create it first")]
    NoLedger(u32),
    /// The payer's money is of another currency.
    #[error(
        "ledger {ledger} holds {holds}, and {currency} is to be paid: pay out of an account in {currency}"
    )]
    Currency {
        /// The ledger.
        ledger: u32,
        /// What it is named after.
        holds: String,
        /// What was to be paid.
        currency: crate::order::Currency,
    },
    /// The ledger refuses to keep the money.
    #[error("the money could not be reserved: {0}")]
    Refused(CreateTransferStatus),
    /// The id belongs to something else.
    #[error("this id belongs to another payment or transfer: make a new one")]
    IdTaken,
    /// No such payment.
    #[error("there is no payment out of the ledger with this id")]
    NotFound,
    /// It cannot be done with a payment that stands there.
    #[error("this payment is {is}: {problem}")]
    Phase {
        /// Where it stands.
        is: &'static str,
        /// Why that does not go, and what does.
        problem: &'static str,
    },
    /// A million payments are on their way.
    #[error("a million payments are on their way, which is the most: run more workers")]
    Full,
    /// Somebody else changes the same payment all the time.
    #[error("others change this payment at the same time: look at it and try again")]
    Busy,
    /// The call failed.
    #[error(transparent)]
    Client(#[from] Error),
}

/// Attempts against others who want the same place or payment.
const TRIES: usize = 8;

/// Starts payments and changes their course.
#[derive(Debug)]
pub struct Desk {
    client: Client,
    places: Places,
    /// Those that were looked up; what is registered never changes.
    ledgers: Mutex<std::collections::BTreeMap<u32, Ledger>>,
}

/// A payment as it stands.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Found {
    /// What stands about it.
    pub workflow: Workflow,
    /// The version of its record.
    pub version: u64,
}

impl Desk {
    /// A desk of this cluster.
    #[must_use]
    pub fn new(client: &Client) -> Self {
        Desk {
            client: client.clone(),
            places: directory::places(client),
            ledgers: Mutex::default(),
        }
    }

    /// Units of the payer's ledger in a minor unit of the currency.
    async fn unit(&self, payment: &Payment) -> Result<u64, DeskError> {
        let (number, currency) = (payment.ledger, payment.currency);
        let mut ledgers = self.ledgers.lock().await;
        let ledger = match ledgers.get(&number) {
            Some(ledger) => *ledger,
            None => {
                let found = self.client.lookup_ledgers(&[number]).await?.pop().flatten();
                found.ok_or(DeskError::NoLedger(number))?
            }
        };
        // The payer would lose as many dollars as the payee gets euros.
        if ledger.currency() != Some(currency.as_str()) {
            return Err(DeskError::Currency {
                ledger: number,
                holds: ledger.currency().unwrap_or("no known currency").to_owned(),
                currency,
            });
        }
        if !ledgers.contains_key(&number) {
            self.open_shared_accounts(number).await?;
        }
        ledgers.insert(number, ledger);
        units_per_minor(currency, ledger.scale).ok_or(DeskError::Scale {
            ledger: number,
            scale: ledger.scale,
            currency,
            digits: currency.digits(),
        })
    }

    /// The first payment of a ledger may be there before any worker. Who may not open accounts leaves it to one.
    async fn open_shared_accounts(&self, ledger: u32) -> Result<(), DeskError> {
        let shared = books::accounts("", ledger, false).into_iter().take(2);
        match self.client.create_accounts(shared.collect()).await {
            Ok(_) | Err(Error::Refused(_)) => Ok(()),
            Err(error) => Err(error.into()),
        }
    }

    /// Creates the accounts that a rail needs on a ledger; what is there stays as it is.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn open_accounts(
        &self,
        rail: &str,
        ledger: u32,
        prefunded: bool,
    ) -> Result<(), DeskError> {
        let accounts = books::accounts(rail, ledger, prefunded);
        self.client.create_accounts(accounts).await?;
        Ok(())
    }

    /// Reserves the money and starts the payment. `id` is made by [`ids::new`] and kept: with it again, the payment is started once.
    /// True when this call has started it, false when it was there.
    ///
    /// # Errors
    /// [`DeskError`]; after [`Error::UnknownOutcome`] start it again under the same id.
    pub async fn start(&self, id: u128, payment: &Payment, now: Now) -> Result<bool, DeskError> {
        payment.check()?;
        let unit = self.unit(payment).await?;
        for _ in 0..TRIES {
            let slot = self.places.free().await?;
            let slot = slot.ok_or(DeskError::Full)?;
            let workflow = Workflow::new(id, payment.clone(), unit, slot, now);

            let money = vec![hold(&workflow)];
            match write(&self.client, &[(&workflow, Versions::NEW)], money).await? {
                Step::Applied(_) => return Ok(true),
                Step::Superseded => match self.show(id).await {
                    Ok(found) if found.workflow.payment == *payment => return Ok(false),
                    Ok(_) => return Err(DeskError::IdTaken),
                    // The place was taken, and others that seemed free may be.
                    Err(DeskError::NotFound) => self.places.forget().await,
                    Err(error) => return Err(error),
                },
                Step::Refused(_, status) if status.is_of_another() => {
                    return Err(DeskError::IdTaken);
                }
                Step::Refused(_, status) => return Err(DeskError::Refused(status)),
            }
        }
        Err(DeskError::Busy)
    }

    /// A payment as it stands.
    ///
    /// # Errors
    /// [`DeskError::NotFound`]; otherwise see [`Error`].
    pub async fn show(&self, id: u128) -> Result<Found, DeskError> {
        let key = workflow_key(id).ok_or(DeskError::NotFound)?;
        let found = self.client.lookup_records(&[key]).await?.pop().flatten();
        let record = found.ok_or(DeskError::NotFound)?;
        let workflow = read(&record.value)?;
        Ok(Found {
            workflow,
            version: record.version,
        })
    }

    /// Payments that are on their way, wait for somebody, or have failed and were not dismissed; the one that is due first comes first.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn list(&self, most: usize) -> Result<Vec<Found>, DeskError> {
        self.list_only(most, |_| true).await
    }

    /// The same, of those that are `wanted`.
    ///
    /// # Errors
    /// See [`Error`].
    pub async fn list_only(
        &self,
        most: usize,
        wanted: impl Fn(&Workflow) -> bool,
    ) -> Result<Vec<Found>, DeskError> {
        let mut entries = directory::entries(&self.places).await?;
        entries.sort_unstable_by_key(|entry| (entry.due, entry.id));
        let mut listed = Vec::new();
        // Records have up to 4 KiB, an answer at most 4 MiB.
        for part in entries.chunks(512) {
            if listed.len() >= most {
                break;
            }
            let keys = part.iter().filter_map(|entry| workflow_key(entry.id));
            let records = self
                .client
                .lookup_records(&keys.collect::<Vec<_>>())
                .await?;
            for record in records.into_iter().flatten() {
                let found = Found {
                    workflow: read(&record.value)?,
                    version: record.version,
                };
                if wanted(&found.workflow) {
                    listed.push(found);
                }
            }
        }
        listed.truncate(most);
        Ok(listed)
    }

    /// Ends a payment and gives its money back; only while no order may be with a rail.
    ///
    /// # Errors
    /// [`DeskError::Phase`] when it is too late, or just not possible at this moment.
    pub async fn cancel(&self, id: u128, now: Now) -> Result<Found, DeskError> {
        self.change(id, |workflow| {
            let is = workflow.phase.name();
            let problem = match workflow.phase {
                Phase::Sent(_) => "an order is with a rail; try again when its outcome is known",
                _ => "only one that waits can be cancelled",
            };
            workflow
                .give_up(true, now)
                .ok_or(DeskError::Phase { is, problem })
        })
        .await
    }

    /// Has a payment tried again at once that waits, is under review or has failed; with all its attempts and a new deadline.
    ///
    /// # Errors
    /// [`DeskError::Phase`] when it is under way or over; [`DeskError::Refused`] when the payer's money is gone.
    pub async fn retry(&self, id: u128, now: Now) -> Result<Found, DeskError> {
        self.change(id, |workflow| {
            let is = workflow.phase.name();
            let problem = match workflow.phase {
                Phase::Sent(_) => "an order is with a rail, which is asked about it",
                _ => "it is over; start a new payment",
            };
            workflow
                .retry(ids::new(), now)
                .ok_or(DeskError::Phase { is, problem })
        })
        .await
    }

    /// Says whether an order was paid, when its rail does not: it has accepted the order and does not know it any more, or is gone for good.
    /// What was not paid can be tried again or cancelled then.
    ///
    /// # Errors
    /// [`DeskError::Phase`] when no order is with a rail, or it may still arrive.
    pub async fn tell(&self, id: u128, is_paid: bool, now: Now) -> Result<Found, DeskError> {
        self.change(id, |workflow| {
            let is = workflow.phase.name();
            let problem = match workflow.phase {
                Phase::Sent(_) => "its order may still arrive; try again in a while",
                _ => "no order is with a rail",
            };
            workflow
                .tell(is_paid, now)
                .ok_or(DeskError::Phase { is, problem })
        })
        .await
    }

    /// Takes a payment that failed off the list. Its record stays.
    ///
    /// # Errors
    /// [`DeskError::Phase`] when it has not failed.
    pub async fn dismiss(&self, id: u128) -> Result<Found, DeskError> {
        self.change(id, |workflow| {
            let is = workflow.phase.name();
            if workflow.dismiss() {
                return Ok(Money::Stay);
            }
            let problem = "only one that failed is listed until it is dismissed";
            Err(DeskError::Phase { is, problem })
        })
        .await
    }

    async fn change(
        &self,
        id: u128,
        change: impl Fn(&mut Workflow) -> Result<Money, DeskError>,
    ) -> Result<Found, DeskError> {
        for _ in 0..TRIES {
            let Found {
                mut workflow,
                version,
            } = self.show(id).await?;
            let slot = self.place(&mut workflow).await?;
            let money = change(&mut workflow)?;
            let moved = transfers(&workflow, &money, ids::new);
            let versions = Versions {
                workflow: version,
                slot,
            };
            match write(&self.client, &[(&workflow, versions)], moved).await? {
                Step::Applied(_) => {
                    let version = version + 1;
                    return Ok(Found { workflow, version });
                }
                Step::Superseded => {}
                Step::Refused(_, status) => return Err(DeskError::Refused(status)),
            }
        }
        Err(DeskError::Busy)
    }

    /// The version of a payment's place in the directory; a new place when it has lost its own.
    async fn place(&self, workflow: &mut Workflow) -> Result<u64, DeskError> {
        let found = self.places.place(workflow.slot).await?;
        let own = found
            .as_ref()
            .and_then(Entry::read)
            .filter(|entry| entry.id == workflow.id);
        if let Some(entry) = own {
            return Ok(entry.version);
        }
        let slot = self.places.free().await?;
        workflow.slot = slot.ok_or(DeskError::Full)?;
        Ok(VERSION_ABSENT)
    }
}

fn read(value: &[u8]) -> Result<Workflow, DeskError> {
    Workflow::from_bytes(value).ok_or_else(|| {
        DeskError::Client(Error::Unreadable {
            address: "the ledger".to_owned(),
            message: "the record of a payment is that of a newer version".to_owned(),
        })
    })
}
