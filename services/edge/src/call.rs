//! The hold of a metered call, and the transactions that it can become.

use farthing_client::edge::AllowanceId;
use farthing_ledger::billing::{
    Credit, EdgeKind, EdgeTransaction, Hold, Intent, Leg, Pay, Share, Shortfall, Usage,
};
use farthing_ledger::{Transfer, TransferId};

use crate::answer::Refusal;
use crate::clock::NS_PER_S;

/// A hold at this edge. The ledger sees only how the call ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Call {
    /// What covers it.
    pub allowance: AllowanceId,
    /// The id of its key, its accounts and its estimate.
    pub transfer: Transfer,
    /// ns since 1970.
    pub held_at: u64,
    pub(crate) timeout_s: u32,
    pub(crate) fingerprint: u64,
    /// The client's hold, as an [`EdgeTransaction`].
    encoded: Vec<u8>,
}

/// What a call has cost.
#[derive(Debug, Clone, Default)]
pub struct Cost<'a> {
    /// It may exceed the estimate.
    pub amount: u128,
    /// Of what the ledger collects.
    pub shares: Vec<Share>,
    /// Without a time of use, that of the hold counts.
    pub usage: Usage<'a>,
    /// Of the client's settlement.
    pub fingerprint: u64,
}

/// The client's void of a call.
#[derive(Debug, Clone, Copy, Default)]
pub struct Void {
    /// Of its key.
    pub id: TransferId,
    /// Of its request.
    pub fingerprint: u64,
}

impl Call {
    /// `None` unless the transaction is one hold.
    #[must_use]
    pub fn new(hold: &EdgeTransaction<'_>, held_at: u64) -> Option<Self> {
        let [
            Leg {
                route,
                intent: Intent::Hold(leg),
            },
        ] = &hold.transaction.legs[..]
        else {
            return None;
        };
        Some(Self {
            allowance: AllowanceId(0),
            transfer: Transfer {
                id: TransferId(hold.transaction.id),
                ..route.transfer(leg.amount)
            },
            held_at,
            timeout_s: leg.timeout_s,
            fingerprint: hold.transaction.fingerprint as u64,
            encoded: hold.to_bytes(),
        })
    }

    /// The row on disk, and the content of a ticket.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let (allowance, held_at) = (self.allowance.0.to_le_bytes(), self.held_at.to_le_bytes());
        [&allowance[..], &held_at, &self.encoded].concat()
    }

    /// Reads [`Call::to_bytes`].
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (allowance, rest) = bytes.split_first_chunk()?;
        let (held_at, encoded) = rest.split_first_chunk()?;
        let hold = EdgeTransaction::from_bytes(encoded)?;
        Some(Self {
            allowance: AllowanceId(u128::from_le_bytes(*allowance)),
            ..Self::new(&hold, u64::from_le_bytes(*held_at))?
        })
    }

    /// ns since 1970.
    pub(crate) fn expires_at(&self) -> u64 {
        self.held_at + u64::from(self.timeout_s) * NS_PER_S
    }

    pub(crate) fn hold(&self) -> EdgeTransaction<'_> {
        EdgeTransaction::from_bytes(&self.encoded).unwrap_or_default()
    }

    pub(crate) fn encoded(&self) -> &[u8] {
        &self.encoded
    }

    /// One payment under the call's key. The ledger collects what it can of a cost that is not `covered`.
    pub(crate) fn paid(&self, cost: Cost<'_>, covered: u128) -> Vec<u8> {
        let mut paid = self.hold();
        paid.kind = EdgeKind::Call;
        paid.transaction.fingerprint = cost.fingerprint.into();
        paid.transaction.usage = cost.usage;
        if paid.transaction.usage.used_at == 0 {
            paid.transaction.usage.used_at = self.held_at;
        }
        paid.transaction.legs[0].intent = Intent::Pay(Pay {
            amount: cost.amount,
            credit: Credit::Any,
            shortfall: match cost.amount > covered {
                true => Shortfall::Collect,
                false => Shortfall::Decline,
            },
            shares: cost.shares,
            ..Pay::default()
        });
        paid.to_bytes()
    }

    /// A hold that is voided at once, or expires at once. It holds what is free, so it needs no reservation.
    pub(crate) fn unpaid(&self, void: Option<Void>) -> Vec<u8> {
        let mut unpaid = self.hold();
        unpaid.kind = EdgeKind::Unpaid;
        let legs = &mut unpaid.transaction.legs;
        legs[0].intent = Intent::Hold(Hold {
            amount: self.transfer.amount,
            credit: Credit::Any,
            collects: true,
            timeout_s: 1,
            payee_controls: false,
        });
        if let Some(void) = void {
            (unpaid.other_id, unpaid.other_fingerprint) = (void.id, void.fingerprint);
            legs.push(Leg {
                route: legs[0].route,
                intent: Intent::Void(self.transfer.id),
            });
        }
        unpaid.to_bytes()
    }
}

/// The decline of an encoded payment or hold, if the ledger stores that kind.
pub(crate) fn declined(encoded: &[u8], why: Refusal) -> Option<Vec<u8>> {
    let mut declined = EdgeTransaction::from_bytes(encoded)?;
    declined.kind = EdgeKind::Unpaid;
    declined.transaction.declined = Some((0, why.decline()?.code()));
    Some(declined.to_bytes())
}
