//! Which grants paid for a transfer, and who spent it. Only those who may read the wallet see either.

use farthing_ledger::billing::wallet::{Draw, DrawKind, Part};
use farthing_ledger::{Transfer, TransferId};
use farthing_proto::convert::id::format_id;
use farthing_proto::v1;

use super::super::Views;
use super::view::fixed;
use crate::storage::{Error, unless_archived};

#[derive(Default)]
pub(in crate::billing) struct WalletDetails {
    pub(in crate::billing) draw: Draw,
    pub(in crate::billing) spenders: Vec<String>,
    shows_grants: bool,
}

impl WalletDetails {
    pub(in crate::billing) fn of(
        views: &mut Views<'_>,
        transfer: &Transfer,
        refund_of: Option<u128>,
    ) -> Result<Self, Error> {
        if !views.has_draws()? {
            return Ok(Self::default());
        }
        let draw = views.draw(transfer)?;
        let mut spenders = Vec::new();
        if let Some(original) = refund_of
            && let Some(charge) =
                unless_archived(views.reader.applied_transfer(original))?.flatten()
        {
            spenders = Self::of(views, &charge, None)?.spenders;
        }
        if spenders.is_empty() {
            spenders = own_spenders(views, transfer, &draw)?;
        }
        let wallet = match draw.kind {
            DrawKind::Granted | DrawKind::Restored | DrawKind::Unspent => {
                transfer.credit_account_id
            }
            _ => transfer.debit_account_id,
        };
        Ok(Self {
            spenders,
            shows_grants: !draw.parts.is_empty() && views.sees(transfer.ledger, wallet),
            draw,
        })
    }

    /// The first of its labels that starts with `prefix`, or empty.
    pub(in crate::billing) fn spender(&self, prefix: &str) -> String {
        let found = self.spenders.iter().find(|label| label.starts_with(prefix));
        found.cloned().unwrap_or_default()
    }

    pub(in crate::billing) fn grants(&self) -> &[Part] {
        if self.shows_grants {
            &self.draw.parts
        } else {
            &[]
        }
    }

    /// `None` if the transfer moved only cash, and in full.
    pub(in crate::billing) fn to_wire(&self, scale: u8) -> Option<v1::Draw> {
        let draw = &self.draw;
        let amounts = [
            draw.credit(),
            draw.shortfall.unwrap_or(0),
            draw.debt.unwrap_or(0),
        ];
        (amounts != [0; 3]).then(|| {
            let [credit_amount, shortfall, debt] = amounts.map(|amount| fixed(amount, scale));
            let grants = self.grants().iter().map(|part| v1::GrantPart {
                grant_id: format_id(part.grant),
                amount: fixed(part.amount, scale),
            });
            v1::Draw {
                credit_amount,
                shortfall,
                debt,
                grants: grants.collect(),
            }
        })
    }
}

fn own_spenders(views: &Views<'_>, transfer: &Transfer, draw: &Draw) -> Result<Vec<String>, Error> {
    let mut labels = draw.spenders.clone();
    // A void has no row, and neither has a capture from an account that is no wallet.
    if *draw == Draw::default() && transfer.pending_id != TransferId::ZERO {
        labels = views
            .reader
            .draw(transfer.pending_id)?
            .unwrap_or_default()
            .spenders;
    }
    labels.retain(|_| views.sees(transfer.ledger, transfer.debit_account_id));
    Ok(labels)
}
