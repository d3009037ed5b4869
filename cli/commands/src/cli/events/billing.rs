//! The decoded form of the records that billing writes.

use std::collections::BTreeMap;

use farthing_client::events::RecordEvent;
use farthing_ledger::billing::{BillingEvent, NAMESPACE, Notes};
use serde::Serialize;

use crate::cli::views::metadata_text;
use crate::output::{printable, uuid};

#[derive(Debug, Serialize)]
pub(super) struct BillingLine {
    #[serde(flatten)]
    subject: Subject,
    description: String,
    metadata: BTreeMap<String, String>,
}

#[derive(Debug, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
enum Subject {
    AccountUpdated {
        account_id: String,
        name: String,
        /// In minor units, because the event does not carry the ledger's scale.
        overdraft_limit_units: String,
    },
    Transaction {
        principal: String,
        key: String,
        legs: Vec<Leg>,
    },
    StreamChanged {
        stream_id: String,
        state: String,
        payer_id: String,
        payee_id: String,
        /// In billionths of a minor unit per second.
        rate_units: String,
    },
}

#[derive(Debug, Serialize)]
struct Leg {
    transfer_id: String,
    refund_of: Option<String>,
}

impl BillingLine {
    /// `None` for any other record.
    pub(super) fn read(written: &RecordEvent) -> Option<Self> {
        if written.namespace != NAMESPACE {
            return None;
        }
        let (subject, notes) = match BillingEvent::read(&written.key, &written.record.value)? {
            BillingEvent::Account(id, details) => {
                let subject = Subject::AccountUpdated {
                    account_id: uuid(id.0),
                    name: details.name.to_owned(),
                    overdraft_limit_units: details.overdraft_limit.to_string(),
                };
                (subject, details.notes)
            }
            BillingEvent::Transaction(first, details) => {
                let legs = details
                    .refunds
                    .iter()
                    .zip(first.0..=u128::MAX)
                    .map(|(original, id)| Leg {
                        transfer_id: uuid(id),
                        refund_of: original.map(uuid),
                    });
                let subject = Subject::Transaction {
                    principal: details.principal.to_owned(),
                    key: details.key.to_owned(),
                    legs: legs.collect(),
                };
                (subject, details.notes)
            }
            BillingEvent::Stream(id, stream) => {
                let subject = Subject::StreamChanged {
                    stream_id: uuid(id.0),
                    state: format!("{:?}", stream.state).to_lowercase(),
                    payer_id: uuid(stream.payer),
                    payee_id: uuid(stream.payee),
                    rate_units: stream.rate.to_string(),
                };
                (subject, Notes::default())
            }
            _ => return None,
        };
        let pairs = notes.metadata.into_iter();
        Some(Self {
            subject,
            description: notes.description.to_owned(),
            metadata: pairs
                .map(|(key, value)| (key.to_owned(), value.to_owned()))
                .collect(),
        })
    }

    pub(super) fn text(&self) -> String {
        let mut parts = match &self.subject {
            Subject::StreamChanged {
                stream_id, state, ..
            } => vec![format!("stream {stream_id}"), state.clone()],
            Subject::AccountUpdated {
                account_id,
                name,
                overdraft_limit_units,
            } => vec![
                format!("account {account_id}"),
                name.clone(),
                format!("overdraft {overdraft_limit_units} minor units"),
            ],
            Subject::Transaction {
                principal,
                key,
                legs,
            } => {
                let mut parts = vec![format!("transaction {key}"), principal.clone()];
                let originals = legs.iter().filter_map(|leg| leg.refund_of.as_ref());
                parts.extend(originals.map(|id| format!("refunds {id}")));
                parts
            }
        };
        parts.extend([self.description.clone(), metadata_text(&self.metadata)]);
        parts.retain(|part| !part.is_empty());
        printable(&parts.join("  "))
    }
}
