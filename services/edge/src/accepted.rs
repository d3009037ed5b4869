//! A payment that was accepted, as it waits on this machine's disk for the ledger.

use farthing_ledger::billing::{
    COST_SUFFIX, EdgeKind, EdgeTransaction, Intent, Notes, Settle, Shortfall, TransactionDetails,
    dated,
};
use farthing_ledger::edge::{self, Directive, KEY_IS_HOLD, second_transaction_id};
use farthing_ledger::{CreateTransferStatus, Transfer, TransferId};
use farthing_risk::VERDICT_BYTES;

use farthing_client::edge::{AllowanceId, is_keyed_id, second_id};

/// A payment that was accepted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Accepted {
    /// Counts what this edge accepted, from 1.
    pub sequence: u64,
    /// What pays for it.
    pub allowance: AllowanceId,
    /// As it will stand in the ledger.
    pub transfer: Transfer,
    /// ns since 1970, by this machine's clock.
    pub decided_at: u64,
    /// The same for its usage, if it is a client's transaction. Its details are then an [`EdgeTransaction`].
    pub used_at: Option<u64>,
    /// What was thought of it, if anybody was asked.
    pub verdict: Option<[u8; VERDICT_BYTES]>,
    /// The id under which it is paid when its own is taken: by another payment, or by the ledger's refusal when somebody went there
    /// with it and there was nothing left but what is reserved here. [`second_id`] first, which anybody can find; whoever takes that
    /// as well, to keep a payee from his money, cannot know the next one.
    pub paid_as: Option<TransferId>,
}

impl Accepted {
    /// Bytes of a row.
    pub const BYTES: usize = 16 + Transfer::BYTES + 8 + VERDICT_BYTES + 16;

    /// The transfer as the ledger gets it.
    pub(crate) fn sent(&self) -> Transfer {
        Transfer {
            id: self.paid_as.unwrap_or(self.transfer.id),
            ..self.transfer
        }
    }

    pub(crate) fn has_key(&self) -> bool {
        self.used_at.is_some() || is_keyed_id(self.transfer.id)
    }

    fn transaction<'a>(&self, details: &'a [u8]) -> Option<EdgeTransaction<'a>> {
        self.used_at?;
        EdgeTransaction::from_bytes(details)
    }

    /// Its client, key and notes.
    pub(crate) fn described<'a>(&self, details: &'a [u8]) -> TransactionDetails<'a> {
        match self.transaction(details) {
            Some(sent) => edge::details(
                self.transfer.id,
                sent.principal,
                sent.transaction.key,
                sent.transaction.notes,
            ),
            None => TransactionDetails::from_bytes(details).unwrap_or_default(),
        }
    }

    /// The items that book it, and their directive. The last item gets its status. `unix_ns` is the time of sending.
    pub(crate) fn booking(
        &self,
        details: &[u8],
        unix_ns: u64,
    ) -> (Vec<Transfer>, Option<Directive>) {
        let (sent, cost_key) = (self.sent(), &mut String::new());
        let Some(mut booking) = self.transaction(details) else {
            return (vec![sent], self.directive(sent.id, details));
        };
        let transaction = &mut booking.transaction;
        (transaction.id, booking.sent_at) = (sent.id.0, unix_ns);
        if let (EdgeKind::Call, Intent::Pay(pay)) = (booking.kind, &transaction.legs[0].intent)
            && sent.id == booking.other_id
        {
            transaction.legs[0].intent = Intent::Settle(Settle {
                hold: self.transfer.id,
                cost: pay.amount,
                credit: pay.credit,
                shortfall: Shortfall::Collect,
                despite_freeze: true,
                shares: pay.shares.clone(),
            });
            *cost_key = format!("{}{COST_SUFFIX}", transaction.key);
            (transaction.key, transaction.spenders) = (cost_key, Vec::new());
        }
        let directive = Directive::Transaction(sent.id, booking.to_bytes());
        (booking.items(sent.amount), Some(directive))
    }

    /// What the ledger stores with the plain transfer `id`, which is this payment or its hold. Under another id, it names the receipt.
    pub(crate) fn directive(&self, id: TransferId, details: &[u8]) -> Option<Directive> {
        let details = match details {
            [] if id == self.transfer.id => return None,
            [] => edge::details(self.transfer.id, "", "", Notes::default()),
            _ => self.described(details),
        };
        Some(Directive::Details(id, details.to_bytes()))
    }

    /// The id that every edge would choose after the ledger gave this status to its own.
    fn next_id(&self, status: CreateTransferStatus, details: &[u8]) -> Option<TransferId> {
        match self.transaction(details) {
            _ if self.paid_as.is_some() => None,
            None => Some(second_id(self.transfer.id)),
            Some(sent) if status == KEY_IS_HOLD => Some(sent.other_id),
            Some(_) => Some(second_transaction_id(self.transfer.id)),
        }
    }

    /// Its id was taken: it is paid under another one, in the end under `fresh`.
    pub(crate) fn rename(
        &mut self,
        status: CreateTransferStatus,
        details: &[u8],
        fresh: TransferId,
    ) {
        let fresh = match self.used_at {
            Some(_) => TransferId(dated::first_leg(fresh.0)),
            None => fresh,
        };
        self.paid_as = Some(self.next_id(status, details).unwrap_or(fresh));
    }

    /// Whether it is paid under an id that no other payment can have.
    pub(crate) fn has_private_id(&self) -> bool {
        let own = self.transfer.id;
        self.paid_as
            .is_some_and(|id| id != second_id(own) && id != second_transaction_id(own))
    }

    /// The row; `docs/internals/disk.md` has its fields.
    #[must_use]
    pub fn to_bytes(&self) -> [u8; Self::BYTES] {
        let mut bytes = [0; Self::BYTES];
        bytes[..16].copy_from_slice(&self.allowance.0.to_le_bytes());
        let transfer = Transfer {
            timestamp: self.used_at.unwrap_or(0),
            ..self.transfer
        };
        bytes[16..144].copy_from_slice(&transfer.to_bytes());
        bytes[144..152].copy_from_slice(&self.decided_at.to_le_bytes());
        // A verdict begins with its version, which is never 0.
        bytes[152..184].copy_from_slice(&self.verdict.unwrap_or_default());
        let paid_as = self.paid_as.unwrap_or(TransferId::ZERO);
        bytes[184..].copy_from_slice(&paid_as.0.to_le_bytes());
        bytes
    }

    /// Reads [`Accepted::to_bytes`].
    #[must_use]
    pub fn from_bytes(sequence: u64, bytes: &[u8; Self::BYTES]) -> Self {
        let (allowance, rest) = split(bytes);
        let (transfer, rest) = split(rest);
        let (decided_at, rest) = split(rest);
        let (kept, rest) = split::<VERDICT_BYTES>(rest);
        let (paid_as, _) = split(rest);
        let paid_as = TransferId(u128::from_le_bytes(paid_as));
        let transfer = Transfer::from_bytes(&transfer);
        Self {
            sequence,
            allowance: AllowanceId(u128::from_le_bytes(allowance)),
            transfer: Transfer {
                timestamp: 0,
                ..transfer
            },
            used_at: Some(transfer.timestamp).filter(|time| *time != 0),
            decided_at: u64::from_le_bytes(decided_at),
            verdict: (kept[0] != 0).then_some(kept),
            paid_as: (paid_as != TransferId::ZERO).then_some(paid_as),
        }
    }
}

/// The first `N` bytes, and the others. The rows above are long enough.
fn split<const N: usize>(bytes: &[u8]) -> ([u8; N], &[u8]) {
    let mut first = [0; N];
    let (head, rest) = bytes.split_at(N);
    first.copy_from_slice(head);
    (first, rest)
}

#[cfg(test)]
mod tests {
    use farthing_ledger::{AccountId, TransferId};

    use super::*;

    #[test]
    fn rows_are_read_as_they_were_written() {
        let transfer = Transfer {
            id: TransferId(5),
            debit_account_id: AccountId(6),
            credit_account_id: AccountId(7),
            amount: 8,
            ledger: 9,
            code: 10,
            ..Transfer::default()
        };
        for verdict in [None, Some([3; VERDICT_BYTES])] {
            let accepted = Accepted {
                sequence: 4,
                allowance: AllowanceId(11),
                transfer,
                decided_at: 12,
                used_at: verdict.map(|_| 14),
                verdict,
                paid_as: verdict.map(|_| TransferId(13)),
            };
            assert_eq!(Accepted::from_bytes(4, &accepted.to_bytes()), accepted);
        }
    }
}
