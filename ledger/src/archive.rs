//! Which old transfers the state machine may still read.
//!
//! A [`Seal`] is replicated, so every node refuses the same operations whether or not it has deleted the rows yet. A node deletes
//! only transfers that the seal [covers](Seal::covers). Their ids stay used, unless the seal [expires](Seal::expires) them.

use std::ops::Range;

use crate::billing::dated;
use crate::billing::wallet::{Draw, DrawKind};
use crate::custody::{OWED_CODE, TRANSIT_CODE};
use crate::rows::Rows;
use crate::{NS_PER_S, Pending, PendingStatus, TransferFlags, TransferId, TransferRow};

/// The feature level that these settings need.
pub const FEATURE_LEVEL: u16 = 4;
/// The age in seconds below which history must not be sealed; 0 keeps everything. The leader enforces it.
pub const SETTING_RETENTION: u32 = 16;
/// [`Seal::time`]. It only rises.
pub const SETTING_SEALED_TIME: u32 = 17;
/// [`Seal::sequence`]. It only rises.
pub const SETTING_SEALED: u32 = 18;
/// The sequence up to which a verified archive exists, so that nodes may prune. It only rises, up to the seal.
pub const SETTING_ARCHIVED: u32 = 19;

/// The status of a transfer whose id was applied before the seal. Its content is not compared. Clients get an error instead.
pub const ARCHIVED: u32 = 2000;
/// The status of a capture, void or refund of a sealed transfer. It leaves its id or key unused. Clients get an error instead.
pub const ORIGINAL_ARCHIVED: u32 = 2001;

/// The account code of the treasury's currency positions.
const POSITION_CODE: u16 = 60_010;

pub(crate) fn is_setting(setting: u32) -> bool {
    (SETTING_RETENTION..=SETTING_ARCHIVED).contains(&setting)
}

/// Whether accounts with this code keep their whole history. They mirror bank accounts, whose returns can arrive at any time, or are
/// the treasury's currency positions, whose trades it may read after any pause.
pub fn keeps_history(code: u16) -> bool {
    (TRANSIT_CODE..=OWED_CODE).contains(&code) || code == POSITION_CODE
}

/// The lookups that [`Seal::covers`] needs beside [`Rows`].
pub trait Holds: Rows {
    /// The row of a hold.
    fn find_hold(&self, id: TransferId) -> Result<Option<Pending>, Self::Error>;
    /// Whether the post or void of a hold has a higher sequence than this.
    fn is_resolved_after(&self, hold: TransferId, sequence: u64) -> Result<bool, Self::Error>;
}

/// The end of the history that can no longer change.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
#[non_exhaustive]
pub struct Seal {
    /// The last change of a log entry; 0 if nothing is sealed.
    pub sequence: u64,
    /// ns. It is later than every transfer up to that change.
    pub time: u64,
    /// See [`dated::SETTING_FROM`]; `None` below feature level 5.
    pub dated_from: Option<u64>,
}

impl Seal {
    /// Reads it from the settings.
    ///
    /// # Errors
    /// When a lookup fails.
    pub fn read<E>(setting: impl Fn(u32) -> Result<Option<u64>, E>) -> Result<Self, E> {
        Ok(Self {
            sequence: setting(SETTING_SEALED)?.unwrap_or(0),
            time: setting(SETTING_SEALED_TIME)?.unwrap_or(0),
            dated_from: setting(dated::SETTING_FROM)?,
        })
    }

    /// The dates of the keys that are too old to be applied.
    pub fn expired_seconds(&self) -> Range<u64> {
        self.dated_from
            .map_or(0..0, |from| from..self.time / NS_PER_S)
    }

    /// Whether this is a dated id from before the seal. It counts as archived unless it is that of an uncovered transfer, so nodes
    /// need not store it.
    pub fn expires(&self, id: TransferId) -> bool {
        dated::id_second(id.0).is_some_and(|second| self.expired_seconds().contains(&second))
    }

    /// Whether a hold is open, or can have expired after the seal.
    pub fn may_outlast(&self, hold: &Pending) -> bool {
        hold.status == PendingStatus::Pending
            || (hold.status == PendingStatus::Expired
                && hold.transfer.expires_at() >= Some(self.time))
    }

    /// Whether the state machine treats this transfer as archived. Once true, it stays true.
    ///
    /// It never covers a hold that could still be resolved at the seal, a credit grant, or a transfer of an account that [keeps its
    /// history](keeps_history).
    ///
    /// # Errors
    /// When a lookup fails.
    pub fn covers<R: Holds>(&self, row: &TransferRow, rows: &R) -> Result<bool, R::Error> {
        let transfer = &row.transfer;
        if row.sequence > self.sequence {
            return Ok(false);
        }
        for id in [transfer.debit_account_id, transfer.credit_account_id] {
            if rows
                .find_account(id)?
                .is_some_and(|account| keeps_history(account.code))
            {
                return Ok(false);
            }
        }
        if !transfer.flags.contains(TransferFlags::PENDING) {
            return Ok(!rows.find_draw(transfer.id)?.as_ref().is_some_and(is_grant));
        }
        let may_outlast = rows
            .find_hold(transfer.id)?
            .is_some_and(|hold| self.may_outlast(&hold));
        Ok(!may_outlast && !rows.is_resolved_after(transfer.id, self.sequence)?)
    }
}

/// Whether this is the draw of a credit grant.
pub fn is_grant(draw: &Draw) -> bool {
    draw.kind == DrawKind::Granted
}
