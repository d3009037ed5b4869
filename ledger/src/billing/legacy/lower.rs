//! Writes typed commands for a cluster that is still at feature level 4, so that it can roll back.

use super::{Leg, Options, Transaction};
use crate::billing::wallet::{LISTED_PAYEES, LimitEdit, SHORT_SPENDER_BYTES_MAX, WalletSetting};
use crate::billing::{self, Command, Credit, Intent, Route, Shortfall, UpdateAccount, Usage};
use crate::{AMOUNT_MAX, Transfer, TransferFlags, TransferId};

/// The command of level 4 that comes closest. `None` if level 4 cannot express it. `held` gives the amount of a hold.
pub fn lower<'a>(
    command: &Command<'a>,
    held: impl Fn(TransferId) -> u128,
) -> Option<(Command<'a>, Options)> {
    let mut options = Options::default();
    let lowered = match command {
        Command::Transaction(transaction) => {
            let mut lowered = Transaction {
                id: transaction.id,
                fingerprint: transaction.fingerprint,
                key: transaction.key,
                notes: transaction.notes.clone(),
                ..Transaction::default()
            };
            if transaction.spenders.len() > 1 || transaction.usage != Usage::default() {
                return None;
            }
            options.spender = transaction.spenders.concat();
            for (number, leg) in (0..).zip(&transaction.legs) {
                let first = u8::try_from(lowered.legs.len()).ok()?;
                if let Some((_, status)) = transaction.declined.filter(|(at, _)| *at == number) {
                    lowered.declined = Some((first, status));
                }
                add(&mut lowered.legs, &mut options, leg, &held)?;
            }
            Command::Legacy(lowered)
        }
        Command::Import(import) => {
            options.imported = true;
            Command::Legacy(Transaction {
                key: import.edge_key,
                ..Transaction::importing(import.transfer, import.notes.clone())
            })
        }
        Command::Wallet(update) => {
            match update.setting {
                WalletSetting::Limit(.., edit) if edit != LimitEdit::default() => return None,
                WalletSetting::Limit(spender, change, _) => {
                    options.spender = spender.trim_start_matches("client/").to_owned();
                    options.limit = Some(change.into());
                }
                WalletSetting::Alert(alert) => {
                    options.alert_ignores_holds = true;
                    options.alert = Some(alert.into());
                }
            }
            Command::Update(UpdateAccount {
                id: update.id,
                fingerprint: update.fingerprint,
                account: update.account.0,
                ..UpdateAccount::default()
            })
        }
        other => other.clone(),
    };
    (options.spender.len() <= SHORT_SPENDER_BYTES_MAX).then_some((lowered, options))
}

fn add(
    legs: &mut Vec<Leg>,
    options: &mut Options,
    leg: &billing::Leg,
    held: impl Fn(TransferId) -> u128,
) -> Option<()> {
    let number = u8::try_from(legs.len()).ok()?;
    let first = 1_u64.checked_shl(number.into())?;
    let mut has_shares = false;
    leg.plan(|planned| {
        has_shares |= matches!(
            planned.kind,
            billing::LegKind::Share | billing::LegKind::ShareRefund
        );
        legs.push(Leg {
            transfer: planned.transfer,
            refund_of: planned.refund_of,
        });
    });
    let last = &mut legs.last_mut().filter(|_| !has_shares)?.transfer;
    let when = |is_set: bool, bits: u64| if is_set { bits } else { 0 };
    let (mut all, mut credit) = (first, Credit::Any);
    match &leg.intent {
        Intent::Pay(pay) => {
            for _ in &pay.fallbacks {
                all |= all << 1;
            }
            credit = pay.credit;
            options.takes_rest |= all & !first;
            options.up_to |= (all & !first) >> 1;
        }
        Intent::Hold(hold) => {
            credit = hold.credit;
            options.payee_holds |= when(hold.payee_controls, first);
        }
        Intent::Settle(settle) => {
            credit = settle.credit;
            last.amount = settle.cost.min(held(settle.hold));
            let overrun = Transfer {
                amount: settle.cost - last.amount,
                flags: TransferFlags::default(),
                ..*last
            };
            if overrun.amount > 0 {
                all |= first << 1;
                legs.push(Leg {
                    transfer: overrun,
                    refund_of: None,
                });
            }
            options.settles |= all;
            options.closed_debits |= first;
        }
        Intent::Capture(capture) => {
            credit = capture.credit;
            options.closed_debits |= first;
        }
        Intent::Refund(refund) => {
            let reclaim = when(refund.remainder.is_some(), first << 1);
            last.amount = refund.amount.unwrap_or(AMOUNT_MAX);
            options.takes_rest |= reclaim;
            options.incurred |= when(refund.shortfall == Shortfall::Incurred, reclaim);
            options.unlimited |= when(refund.skips_limits, first);
            options.settles |= when(refund.is_further, first);
        }
        Intent::Grant(grant) => {
            let terms = grant.terms();
            options.grant = Some(
                (terms.payee != Some(LISTED_PAYEES) && grant.starts_at == 0)
                    .then_some(terms)?
                    .into(),
            );
        }
        Intent::Revoke(grant) => options.revoke = Some((*grant).into()),
        Intent::Expire(sweep) => options.sweep = Some((*sweep).into()),
        Intent::Freeze => {
            *last = Route::closing_hold(&leg.route);
            options.closed_debits |= first;
        }
        Intent::Close(close) => {
            options.closure_planned_at = close.planned_at;
            options.closed_debits |= first << u8::from(close.sweep_to.is_some());
        }
        Intent::Void(_) => {}
        Intent::Unfreeze => return None,
    }
    let shortfall = leg.shortfall();
    options.up_to |= when(
        matches!(shortfall, Shortfall::Collect | Shortfall::Debt),
        all,
    );
    options.debt |= when(shortfall == Shortfall::Debt, all);
    options.incurred |= when(shortfall == Shortfall::Incurred, all);
    options.cash_only |= when(credit != Credit::Any, all);
    options
        .suspense
        .extend(leg.suspense().map(|account| (number, account.0)));
    Some(())
}
