//! Payments by account name and idempotency key.

use std::collections::BTreeMap;

use farthing_ledger::edge::KEYED_MARK;
use farthing_ledger::{AccountId, CreateTransferStatus, Transfer, TransferId, amount};
use farthing_proto::edge::v1::{Answer, NamedPayment, PayReply, PayRequest, PaymentContext};
use sha2::{Digest as _, Sha256};

use super::pay::settled;
use super::{Decision, EdgeClient, Paid};
use crate::billing::{Money, wire};
use crate::{Error, Outcome, parse_id};

/// The transfer id of a keyed payment at an edge that keeps keys apart from those of transactions. `principal` is the caller, such as `client/shop`, and empty without TLS.
#[must_use]
pub fn keyed_id(principal: &str, payer: AccountId, key: &str) -> TransferId {
    let hash = Sha256::new_with_prefix(b"farthing edge key 1\0")
        .chain_update(payer.0.to_le_bytes())
        .chain_update(principal)
        .chain_update([0])
        .chain_update(key)
        .finalize();
    TransferId(KEYED_MARK << 96 | u128::from_le_bytes(std::array::from_fn(|at| hash[at])) >> 32)
}

/// Whether an id has the form of [`keyed_id`]. Edges never net such payments.
#[must_use]
pub fn is_keyed_id(id: TransferId) -> bool {
    id.0 >> 96 == KEYED_MARK
}

/// A payment between accounts that are given by name or id.
#[derive(Debug, Clone, PartialEq)]
#[must_use]
pub struct Payment(NamedPayment, BTreeMap<String, String>);

impl Payment {
    /// Moves an amount from `debit` to `credit`.
    pub fn new(
        debit: impl Into<String>,
        credit: impl Into<String>,
        amount: impl Into<Money>,
    ) -> Self {
        Self(
            NamedPayment {
                debit_account: debit.into(),
                credit_account: credit.into(),
                amount: amount.into().to_string(),
                ..Default::default()
            },
            BTreeMap::new(),
        )
    }

    /// Sets the code. Default: 1.
    pub fn code(mut self, code: u16) -> Self {
        self.0.code = code.into();
        self
    }

    /// Adds a searchable pair, with the limits of a transaction's metadata. A retry must have the same.
    pub fn metadata(mut self, key: impl Into<String>, value: impl Into<String>) -> Self {
        self.1.insert(key.into(), value.into());
        self
    }

    /// Sets the context for risk scoring. A retry may have another.
    pub fn context(mut self, context: PaymentContext) -> Self {
        self.0.context = Some(context);
        self
    }
}

impl From<Payment> for NamedPayment {
    fn from(payment: Payment) -> Self {
        payment.0
    }
}

/// The result of a keyed payment.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize)]
#[non_exhaustive]
pub struct Receipt {
    /// The id that the key stands for.
    #[serde(serialize_with = "id_text")]
    pub transfer_id: TransferId,
    /// Who decided, and what. [`Answer::IdTaken`] means that the key was used with other content.
    pub paid: Paid,
    /// Whether an earlier request used the key.
    pub replayed: bool,
}

fn id_text<S: serde::Serializer>(id: &TransferId, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&crate::format_id(id.0))
}

impl Receipt {
    /// Whether the key was already used with other content. That first payment may have been made: do not pay again under a new key.
    #[must_use]
    pub fn is_key_conflict(&self) -> bool {
        match &self.paid {
            Paid::Here(_) => false,
            Paid::ByTheLedger(outcome) => {
                outcome.status.name().starts_with("exists_with_different")
            }
            Paid::Refused(decision) => decision.answer == Answer::IdTaken,
        }
    }

    /// Whether the payment is made.
    #[must_use]
    pub fn is_paid(&self) -> bool {
        match &self.paid {
            Paid::Here(_) => true,
            Paid::ByTheLedger(outcome) => outcome.is_success_or_exists(),
            Paid::Refused(_) => false,
        }
    }
}

impl EdgeClient {
    /// Pays at most once per key: at the edge, or by the ledger if the edge refers it there. A repeat at the same edge gets the
    /// first result, also from another process. The key is that of a transaction, with 1 to 255 bytes.
    ///
    /// Only the edge knows what it decided, so this does not fall back while the edge is unreachable.
    ///
    /// # Errors
    /// [`Error::UnknownOutcome`]: repeat the call. After any other error, this call paid nothing.
    /// With [`Error::is_archived`], an earlier payment used the key.
    pub async fn pay_keyed(&self, key: &str, payment: &Payment) -> Result<Receipt, Error> {
        let request = PayRequest {
            key: key.to_owned(),
            payment: Some(payment.0.clone()),
            right: self.right.clone(),
            metadata: payment.1.clone(),
        };
        let reply = self.again(request, |_, request| async move {
            self.payment_calls().pay(request).await
        });
        match reply.await {
            Ok(reply) => self.conclude(key, payment, reply).await,
            Err(failure) if failure.is_archived() => Err(failure.into_error()),
            Err(failure) if failure.is_retryable() || !failure.nothing_happened() => self
                .find_booked(key, &payment.0)
                .await
                .ok_or_else(|| Error::UnknownOutcome {
                    ids: Vec::new(),
                    cause: failure.to_string(),
                }),
            Err(failure) => Err(failure.into_error()),
        }
    }

    /// Sends a payment that the edge left to the ledger, with its key and metadata.
    async fn book(
        &self,
        key: &str,
        payment: &Payment,
        transfer: Transfer,
    ) -> Result<Outcome<CreateTransferStatus>, Error> {
        let item = wire::ImportedTransfer {
            transfer: transfer.to_bytes().to_vec().into(),
            description: String::new(),
            metadata: payment.1.clone(),
        };
        let (reply, was_lost) = match self.client.billing().send_import(&[item], key).await {
            Err(Error::UnknownOutcome { cause, .. }) => {
                return Err(Error::UnknownOutcome {
                    ids: vec![transfer.id.0],
                    cause,
                });
            }
            sent => sent?,
        };
        let status = reply
            .statuses
            .first()
            .copied()
            .and_then(CreateTransferStatus::from_code)
            .ok_or(Error::Closed)?;
        let by_earlier_attempt = was_lost && status == CreateTransferStatus::Exists;
        let outcome = Outcome {
            status: if by_earlier_attempt {
                CreateTransferStatus::Created
            } else {
                status
            },
            timestamp: reply.timestamp,
            log_index: reply.log_index,
            by_earlier_attempt,
        };
        Ok(match status {
            CreateTransferStatus::ExistsWithDifferentFlags
            | CreateTransferStatus::IdAlreadyFailed => {
                settled(&self.client, &transfer, reply.log_index)
                    .await?
                    .unwrap_or(outcome)
            }
            _ => outcome,
        })
    }

    async fn conclude(
        &self,
        key: &str,
        payment: &Payment,
        reply: PayReply,
    ) -> Result<Receipt, Error> {
        let transfer = reply.transfer[..].try_into().ok().map(Transfer::from_bytes);
        let (transfer, decision) =
            transfer
                .zip(reply.decision)
                .ok_or_else(|| Error::Unreadable {
                    address: self.address.clone(),
                    message: "the decision is missing".to_owned(),
                })?;
        let decision = Decision {
            answer: decision.answer(),
            sequence: decision.sequence,
            verdict: decision.verdict,
        };
        let paid = if decision.answer == Answer::Accepted {
            Paid::Here(decision)
        } else if reply.booked_at != 0 {
            Paid::ByTheLedger(Outcome {
                status: CreateTransferStatus::Exists,
                timestamp: reply.booked_at,
                log_index: 0,
                by_earlier_attempt: false,
            })
        } else if reply.fall_back {
            match Box::pin(self.book(key, payment, transfer)).await {
                // The fallback of an earlier call may have been applied.
                Err(error)
                    if reply.replayed && !error.is_unknown_outcome() && !error.is_archived() =>
                {
                    return Err(Error::UnknownOutcome {
                        ids: vec![transfer.id.0],
                        cause: error.to_string(),
                    });
                }
                outcome => Paid::ByTheLedger(outcome?),
            }
        } else {
            Paid::Refused(decision)
        };
        Ok(Receipt {
            transfer_id: transfer.id,
            paid,
            replayed: reply.replayed || reply.booked_at != 0,
        })
    }

    /// The payment, if the ledger has it and shows it to this client. `None` proves nothing.
    async fn find_booked(&self, key: &str, payment: &NamedPayment) -> Option<Receipt> {
        let billing = self.client.billing();
        let view = billing.account(&payment.debit_account).await.ok()??;
        let account = view.account?;
        let payer = AccountId(parse_id(&account.id).ok()?);
        let transfer = Transfer {
            id: keyed_id(&billing.identify().await.ok()?, payer, key),
            debit_account_id: payer,
            credit_account_id: billing.resolve(&payment.credit_account).await.ok()??,
            amount: amount::parse(&payment.amount, view.scale.try_into().ok()?).ok()?,
            ledger: account.ledger,
            code: payment.code.max(1).try_into().ok()?,
            ..Transfer::default()
        };
        let booked = billing.transaction(key).await.ok().flatten();
        let id = booked.and_then(|found| parse_id(found.transfer_ids.first()?).ok());
        let transfer = Transfer {
            id: id.map_or(transfer.id, TransferId),
            ..transfer
        };
        let outcome = settled(&self.client, &transfer, 0).await.ok()??;
        Some(Receipt {
            transfer_id: transfer.id,
            paid: Paid::ByTheLedger(outcome),
            replayed: true,
        })
    }
}
