//! Invariants 14 to 16: credit, cash and spending limits. Like the other billing invariants, they take one pass in constant memory.

use farthing_ledger::billing::Refunds;
use farthing_ledger::billing::wallet::{
    Draw, DrawKind, GrantState, Lapse, Limit, Part, PostedCredit, SpenderLimits, Wallet,
    WalletExtension,
};
use farthing_ledger::{AccountFlags, AccountId, Rows, Transfer, TransferFlags, TransferId};

use super::Violation;
use super::billing::{hash, stored_hash};

/// Each sum is zero in the end.
#[derive(Debug, Default)]
pub(super) struct WalletAudit {
    /// By grant: granted and refunded, less spent, held, left, queued and returned.
    pub(super) credit: u128,
    /// By wallet: lapsed less queued, and spenders counted less stored.
    rows: u128,
    /// By grant: what the refund totals imply, less what refunds gave back.
    pub(super) refunds: u128,
    pub(super) first: Option<Violation>,
}

fn weight(part: &Part) -> u128 {
    stored_hash(part.grant, part.expires_at).wrapping_mul(part.amount)
}

impl WalletAudit {
    fn expect(&mut self, holds: bool, invariant: u8, found: impl FnOnce() -> String) {
        if !holds {
            self.first.get_or_insert_with(|| Violation {
                invariant,
                found: found(),
            });
        }
    }

    /// Takes any billing row, by its tag and the rest of its key.
    pub(super) fn record<R: Rows>(
        &mut self,
        tag: u8,
        key: &[u8],
        value: &[u8],
        rows: &R,
    ) -> Result<(), R::Error> {
        let id = key.first_chunk().map_or(0, |id| u128::from_be_bytes(*id));
        match tag {
            b'w' => {
                let (wallet, extension) = Wallet::split(value).unwrap_or_default();
                // Both a hold and a charge list it.
                for part in &extension.displaced {
                    self.credit = self.credit.wrapping_add(weight(part));
                }
                self.wallet(AccountId(id), &wallet, &extension, rows)?;
            }
            b'c' => {
                let GrantState { parked, sale, .. } =
                    GrantState::from_bytes(value).unwrap_or_default();
                self.refunds = self
                    .refunds
                    .wrapping_sub(weight(&sale.unwrap_or_default().repaid));
                self.expect(parked.is_none_or(|grant| grant.is_spent()), 14, || {
                    format!("grant {} has credit outside its wallet", TransferId(id))
                });
            }
            b'u' => self.draw(
                &Draw::from_bytes(value).unwrap_or_default(),
                &rows.find_transfer(TransferId(id))?.unwrap_or_default(),
            ),
            b'r' => {
                if let Some(total) = Refunds::from_bytes(value).and_then(|row| row.total)
                    && let Some(draw) = rows.find_draw(TransferId(id))?
                    && draw.kind != DrawKind::Granted
                {
                    let mut kept = rows
                        .find_transfer(TransferId(id))?
                        .map_or(0, |original| original.amount.saturating_sub(total));
                    for part in draw.parts {
                        self.refunds = self.refunds.wrapping_add(weight(&Part {
                            amount: part.amount.saturating_sub(kept),
                            ..part
                        }));
                        kept = kept.saturating_sub(part.amount);
                    }
                }
            }
            b'p' => {
                let limits = SpenderLimits::from_bytes(value).unwrap_or_default().limits;
                self.rows = self
                    .rows
                    .wrapping_sub(hash((id, "spenders")) * u128::from(!limits.is_empty()));
                self.limits(AccountId(id), &limits);
            }
            b'x' => {
                let entry = Lapse::from_bytes(value)
                    .filter(|entry| !entry.is_done)
                    .unwrap_or_default();
                self.credit = self.credit.wrapping_sub(weight(&entry.part));
                self.rows = self
                    .rows
                    .wrapping_sub(hash(entry.account).wrapping_mul(entry.part.amount));
            }
            _ => {}
        }
        Ok(())
    }

    fn wallet<R: Rows>(
        &mut self,
        id: AccountId,
        wallet: &Wallet,
        extension: &WalletExtension,
        rows: &R,
    ) -> Result<(), R::Error> {
        let account = rows.find_account(id)?.unwrap_or_default();
        let is_prepaid = account
            .flags
            .contains(AccountFlags::DEBITS_MUST_NOT_EXCEED_CREDITS);
        self.expect(account.reserved == wallet.marks(&account), 14, || {
            format!("account {id} is not marked as its wallet row requires")
        });
        if let Some(ended_held) = extension.ended_held
            && let Some(newest) = rows.find_posted_credit(id)?
        {
            let agrees = newest.after(account.debits_posted)
                == PostedCredit::of(&account, wallet, extension);
            self.expect(agrees && ended_held <= account.debits_pending, 14, || {
                format!("the history of the credit of account {id} differs from its wallet")
            });
        }
        let is_covered = !is_prepaid || wallet.debt(&account) <= wallet.debt_allowed;
        self.expect(is_covered, 15, || {
            format!("the balance of account {id} does not cover its credit and holds")
        });
        for grant in &wallet.grants {
            self.credit = self
                .credit
                .wrapping_sub(weight(&grant.part(grant.remaining)));
        }
        let spenders = hash((id.0, "spenders")) * u128::from(wallet.spender_count);
        self.rows = self
            .rows
            .wrapping_add(hash(id.0).wrapping_mul(wallet.lapsed))
            .wrapping_add(spenders);
        self.limits(id, &wallet.limits);
        Ok(())
    }

    pub(super) fn draw(&mut self, draw: &Draw, transfer: &Transfer) {
        let fits = match draw.kind {
            DrawKind::Granted => draw.credit() == transfer.amount,
            DrawKind::Returned if draw.settlement.is_none() => {
                draw.credit().checked_sub(draw.shortfall.unwrap_or(0)) == Some(transfer.amount)
            }
            _ => draw.credit() <= transfer.amount,
        };
        self.expect(fits, 14, || {
            format!(
                "the credit of transfer {} does not fit its amount",
                transfer.id
            )
        });
        let takes = matches!(
            draw.kind,
            DrawKind::Spent | DrawKind::Held | DrawKind::Released
        ) && !transfer
            .flags
            .contains(TransferFlags::POST_PENDING_TRANSFER)
            && !draw.was_reserved;
        for part in &draw.parts {
            self.expect(!takes || transfer.timestamp < part.expires_at, 14, || {
                format!("transfer {} spent expired credit", transfer.id)
            });
            self.credit = match draw.kind {
                DrawKind::Granted | DrawKind::Restored | DrawKind::Unspent => {
                    self.credit.wrapping_add(weight(part))
                }
                DrawKind::Spent | DrawKind::Held | DrawKind::Exempt | DrawKind::Returned => {
                    self.credit.wrapping_sub(weight(part))
                }
                DrawKind::Released => self.credit,
            };
            if draw.kind == DrawKind::Restored {
                self.refunds = self.refunds.wrapping_sub(weight(part));
            }
        }
    }

    fn limits(&mut self, id: AccountId, limits: &[Limit]) {
        for limit in limits {
            let holds = limit.spent <= limit.amount || Some(limit.spent) <= limit.tolerated;
            self.expect(holds, 16, || {
                format!(
                    "account {id} has exceeded a limit per {}",
                    limit.period.name()
                )
            });
        }
    }

    pub(super) fn finish(mut self) -> Result<(), Violation> {
        self.expect(self.credit == 0, 14, || {
            "the credit granted differs from what was spent, held, left and returned".to_owned()
        });
        self.expect(self.refunds == 0, 14, || {
            "a refund gave credit back as cash".to_owned()
        });
        self.expect(self.rows == 0, 14, || {
            "a wallet differs from its queued credit or its spenders".to_owned()
        });
        self.first.map_or(Ok(()), Err)
    }
}
