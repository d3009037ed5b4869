//! The rules of wallets. Every debit of one passes [`debit::admit`], and the end of every hold [`holds::release`], whichever
//! API caused it. Accounts without a wallet row reach neither.

mod capacity;
mod credit;
pub(super) mod debit;
pub(super) mod grants;
pub(super) mod holds;
pub(super) mod limits;
pub(super) mod payees;
mod posted;
pub(super) mod refunds;
pub(super) mod reserved;
mod returns;
pub(super) mod room;
pub(super) mod sales;
pub(super) mod settings;
pub(super) mod streams;
pub(super) mod suspense;
mod thresholds;

use super::billing::{put, record};
use super::{Broken, Overlay, View};
use farthing_ledger::billing::Row;
use farthing_ledger::billing::wallet::{
    Draw, GrantState, Notice, RULES_FEATURE_LEVEL, Sweep, Wallet, WalletExtension,
};
use farthing_ledger::{Account, AccountId, EventBody, TransferId};

/// A wallet's whole row.
#[derive(Default)]
struct WalletRow {
    wallet: Wallet,
    extension: WalletExtension,
    /// Its credit has changed in a way that its last [`farthing_ledger::billing::wallet::PostedCredit`] does not predict.
    is_irregular: bool,
}

impl std::ops::Deref for WalletRow {
    type Target = Wallet;

    fn deref(&self) -> &Wallet {
        &self.wallet
    }
}

impl std::ops::DerefMut for WalletRow {
    fn deref_mut(&mut self) -> &mut Wallet {
        &mut self.wallet
    }
}

pub(super) fn find<V: View>(overlay: &mut Overlay<'_, V>, id: AccountId) -> Option<usize> {
    overlay.find_account(Some(id).filter(|id| *id != AccountId::ZERO)?)
}

/// While [`Row::Swept`] is absent, readers know that there are neither draws to show nor sweeps to make.
pub(super) fn mark_used<V: View>(overlay: &mut Overlay<'_, V>, now: u64) {
    if overlay.record(&Row::Swept.key()).is_none() {
        put(overlay, Row::Swept, Sweep::default().to_bytes(), now);
    }
}

/// A view checks the rows that it reads from disk, so one that does not decode is a bug.
fn read<V: View, T>(
    overlay: &mut Overlay<'_, V>,
    row: Row<'_>,
    decode: fn(&[u8]) -> Option<T>,
) -> Option<T> {
    let value = decode(&overlay.record(&row.key())?.value);
    assert!(value.is_some(), "cannot decode {row:?}");
    value
}

pub(super) fn draw<V: View>(overlay: &mut Overlay<'_, V>, id: TransferId) -> Option<Draw> {
    read(overlay, Row::Draw(id), |bytes| Draw::from_bytes(bytes))
}

/// The draw of a transfer that the current command books.
fn written_draw<V: View>(overlay: &Overlay<'_, V>, id: TransferId) -> Option<Draw> {
    Draw::from_bytes(&overlay.written(Row::Draw(id))?.value)
}

fn grant_state<V: View>(overlay: &mut Overlay<'_, V>, id: u128) -> GrantState {
    read(overlay, Row::Grant(id), |bytes| {
        GrantState::from_bytes(bytes)
    })
    .unwrap_or_default()
}

fn edit_grant_state<V: View>(
    overlay: &mut Overlay<'_, V>,
    id: u128,
    now: u64,
    edit: impl FnOnce(&mut GrantState),
) {
    let mut state = grant_state(overlay, id);
    edit(&mut state);
    put(overlay, Row::Grant(id), state.to_bytes(), now);
}

fn load<V: View>(overlay: &mut Overlay<'_, V>, slot: usize) -> WalletRow {
    let account = *overlay.account(slot);
    let mut row = WalletRow::default();
    if account.has_wallet()
        && let Some(stored) = read(overlay, Row::Wallet(account.id), Wallet::split)
    {
        (row.wallet, row.extension) = stored;
    } else {
        row.wallet.debt_allowed = account.overdrawn();
    }
    if row.extension.ended_held.is_none() && overlay.has_level(RULES_FEATURE_LEVEL) {
        (row.extension.ended_held, row.is_irregular) = (Some(0), true);
    }
    row
}

/// Writes the row, and marks the account as having one.
fn store<V: View>(overlay: &mut Overlay<'_, V>, slot: usize, wallet: &WalletRow, now: u64) {
    let account = *overlay.account(slot);
    let marks = wallet.marks(&account);
    if account.reserved != marks {
        overlay.set_account(
            slot,
            Account {
                reserved: marks,
                ..account
            },
        );
    }
    if wallet.alert.is_some() {
        overlay.touch(slot);
    }
    if wallet.is_irregular && wallet.extension.ended_held.is_some() {
        overlay.irregular.push(slot);
    }
    put(
        overlay,
        Row::Wallet(account.id),
        wallet.encode_with(&wallet.extension),
        now,
    );
}

fn notify<V: View>(
    overlay: &mut Overlay<'_, V>,
    slot: usize,
    notice: Notice,
) -> Result<(), Broken> {
    let (key, now) = (
        Row::Notice(overlay.account(slot).id).key(),
        overlay.clock.timestamp,
    );
    overlay.add_event(
        now,
        EventBody::RecordWritten {
            key,
            record: record(notice.into_bytes(), now),
        },
    )
}

/// Ends a transfer, chain, command or pulse. Alerts are evaluated only here, so that a dip within one causes no event.
#[inline]
pub(super) fn finish<V: View>(overlay: &mut Overlay<'_, V>) -> Result<(), Broken> {
    if !overlay.over_thresholds.is_empty() {
        thresholds::report(overlay)?;
    }
    if let Some(touched) = overlay.take_touched() {
        for slot in touched {
            if overlay.account(slot).has_alert() {
                settings::check_alert(overlay, slot)?;
            }
        }
        // Storing an alert touches its wallet again.
        overlay.take_touched();
    }
    posted::finish(overlay);
    Ok(())
}
