//! The rules of wallets. Every debit of one passes [`debit::admit`], and the end of every hold [`holds::release`], whichever
//! API caused it. Accounts without a wallet row reach neither.

pub(super) mod debit;
pub(super) mod grants;
pub(super) mod holds;
pub(super) mod legs;
mod limits;
mod reads;
pub(super) mod settings;

pub use reads::WalletReads;
pub(super) use reads::announce;

use super::billing::{put, record};
use super::{Broken, Overlay, View};
use crate::billing::Row;
use crate::billing::wallet::{Draw, Notice, Wallet};
use crate::{Account, EventBody, TransferId};

/// Rows are checked when they are prefetched, so one that does not decode does not exist.
fn read<V: View, T>(
    overlay: &mut Overlay<'_, V>,
    row: Row<'_>,
    decode: fn(&[u8]) -> Option<T>,
) -> Option<T> {
    decode(&overlay.record(&row.key())?.value)
}

fn draw<V: View>(overlay: &mut Overlay<'_, V>, id: TransferId) -> Option<Draw> {
    read(overlay, Row::Draw(id), |bytes| Draw::from_bytes(bytes))
}

fn load<V: View>(overlay: &mut Overlay<'_, V>, slot: usize) -> Wallet {
    let account = *overlay.account(slot);
    let stored = account.has_wallet().then(|| {
        read(overlay, Row::Wallet(account.id), |bytes| {
            Wallet::from_bytes(bytes)
        })
    });
    stored.flatten().unwrap_or_else(|| Wallet {
        debt_allowed: account.overdrawn(),
        ..Wallet::default()
    })
}

/// Writes the row, and marks the account as having one.
fn store<V: View>(overlay: &mut Overlay<'_, V>, slot: usize, wallet: &Wallet, now: u64) {
    let account = *overlay.account(slot);
    if account.reserved != wallet.marks() {
        overlay.set_account(
            slot,
            Account {
                reserved: wallet.marks(),
                ..account
            },
        );
    }
    if wallet.alert.is_some() {
        overlay.touch(slot);
    }
    put(overlay, Row::Wallet(account.id), wallet.to_bytes(), now);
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
    let Some(touched) = overlay.take_touched() else {
        return Ok(());
    };
    for slot in touched {
        if overlay.account(slot).has_alert() {
            settings::check_alert(overlay, slot)?;
        }
    }
    // Storing an alert touches its wallet again.
    overlay.take_touched();
    Ok(())
}
