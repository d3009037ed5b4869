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
use crate::billing::wallet::{Draw, Exceeded, Notice, Wallet};
use crate::{Account, EventBody, TransferId};

/// What the wallet rules know beyond the rows. It lasts for one chain or command, except for `principal`.
#[derive(Default)]
pub(super) struct Context {
    pub(super) principal: String,
    /// The transaction's label.
    spender: String,
    pub(super) terms: debit::Terms,
    carry: Option<holds::Carry>,
    /// What the last debit could not move.
    shortfall: u128,
    pub(super) exceeded: Option<Exceeded>,
    /// Slots of the wallets whose funds may have changed.
    touched: Vec<usize>,
}

impl Context {
    /// After a chain was undone.
    pub(super) fn undo(&mut self) {
        self.carry = None;
        self.touched.clear();
    }

    fn touch(&mut self, slot: usize) {
        if self.touched.last() != Some(&slot) {
            self.touched.push(slot);
        }
    }
}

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
        overlay.wallets.touch(slot);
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
    if overlay.wallets.touched.is_empty() {
        return Ok(());
    }
    for slot in std::mem::take(&mut overlay.wallets.touched) {
        if overlay.account(slot).has_alert() {
            settings::check_alert(overlay, slot)?;
        }
    }
    overlay.wallets.undo();
    Ok(())
}
