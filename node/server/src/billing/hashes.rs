//! Derived ids and content fingerprints. Both are stored, so they must never change.

use farthing_ledger::billing::wallet::Sweep;
use farthing_ledger::billing::{Row, dated};
use farthing_ledger::{NS_PER_S, TransferId};
use farthing_proto::keys;
pub(super) use farthing_proto::keys::{Fingerprint, short};

use crate::storage::{Error, Reader};

/// The cluster's secret.
#[derive(Clone, Copy)]
pub(crate) struct Secret {
    pub(super) value: u128,
    /// See [`dated::SETTING_FROM`]; `None` below feature level 5.
    pub(super) dated_from: Option<u64>,
    /// The cluster took keys below feature level 5. Those have permanent ids, whatever date they show.
    pub(super) has_undated_history: bool,
}

impl Secret {
    pub(super) fn read(reader: &Reader) -> Result<Option<Self>, Error> {
        let dated_from = reader.setting(dated::SETTING_FROM)?;
        // Dates count from after the raise if the setup came first, and otherwise from a day before it.
        let setup_s = reader.record(&Row::Setup.key())?;
        let setup_s = setup_s.map(|row| row.timestamp / NS_PER_S);
        Ok(reader.setup()?.map(|setup| Self {
            has_undated_history: setup_s < dated_from,
            value: setup.secret,
            dated_from,
        }))
    }

    fn derive(self, kind: u8, principal: &str, key: &str) -> u128 {
        keys::derive(self.value, kind, principal, key)
    }

    pub(super) fn transaction_id(self, principal: &str, key: &str) -> u128 {
        keys::transaction_id(self.value, self.dated_from, principal, key)
    }

    pub(super) fn permanent_id(self, principal: &str, key: &str) -> u128 {
        keys::transaction_id(self.value, None, principal, key)
    }

    /// The id under which a key was booked, if it was.
    pub(super) fn booked_id(
        self,
        reader: &Reader,
        principal: &str,
        key: &str,
    ) -> Result<u128, Error> {
        let id = self.transaction_id(principal, key);
        if self.has_undated_history && dated::id_second(id).is_some() {
            let permanent = self.permanent_id(principal, key);
            if reader.find_ids(&[TransferId(permanent)])? != [None] {
                return Ok(permanent);
            }
        }
        if !is_expired(reader, id)? {
            return Ok(id);
        }
        let late = dated::late_id(id);
        let is_used = reader.find_ids(&[TransferId(late)])? != [None];
        Ok(if is_used { late } else { id })
    }

    pub(super) fn update_id(self, principal: &str, key: &str) -> u128 {
        self.derive(b'u', principal, key)
    }

    pub(super) fn stream_change_id(self, principal: &str, key: &str) -> u128 {
        self.derive(b's', principal, key)
    }

    pub(super) fn sweep_id(self, sweep: Sweep) -> u128 {
        self.derive(
            b'x',
            "",
            &format!("{}:{}:{}", sweep.due_at, sweep.queued_at, sweep.grant),
        )
    }

    pub(super) fn conversion_id(self, hold: u128) -> u128 {
        self.derive(b'f', "", &hold.to_string())
    }

    pub(super) fn closure_account_id(self, ledger: u32) -> u128 {
        self.derive(b'c', "", &ledger.to_string())
    }

    pub(super) fn account_id(self, name: &str) -> u128 {
        self.derive(b'a', "", name)
    }
}

pub(super) fn is_expired(reader: &Reader, id: u128) -> Result<bool, Error> {
    Ok(dated::id_second(id).is_some() && reader.seal()?.expires(TransferId(id)))
}

#[cfg(test)]
mod tests {
    use farthing_ledger::billing::Notes;

    use super::*;

    const SECRET: Secret = Secret {
        value: 7,
        dated_from: Some(1_800_000_000),
        has_undated_history: false,
    };

    #[test]
    fn a_key_is_dated_only_from_the_raise_on() {
        let second = |key| dated::id_second(SECRET.transaction_id("client/shop", key));
        assert_eq!(second("dated~1800000000~a"), Some(1_800_000_000));
        assert_eq!(second("dated~1799999999~a"), None);
    }

    #[test]
    fn derived_ids_keep_their_values() {
        assert_eq!(
            SECRET.transaction_id("client/shop", "order-1"),
            0xf20b_e25a_54b3_350b_2c72_9b1b_4c22_ec40
        );
        assert_eq!(
            SECRET.update_id("client/shop", "order-1"),
            0x230b_6581_77dd_f03f_1686_5ea9_50a4_3440
        );
        assert_eq!(
            SECRET.account_id("users:1"),
            0x0587_1cdd_ebd0_d593_93f0_64ee_6f0c_bc80
        );
        assert_eq!(
            crate::storage::query::name("users:1").hash,
            0x1c9b_2167_8118_7df2_2f22_dd1d_ee51_6364
        );
    }

    #[test]
    fn fingerprints_keep_their_values() {
        let notes = Notes {
            description: "rent",
            metadata: vec![("k", "v")],
        };
        for (id, amount) in [
            ("00000000-0000-0000-0000-00000000000a", "10.05"),
            ("0000000000000000000000000000000A", "010.0500"),
        ] {
            let hash = Fingerprint::new(&notes)
                .reference("bank")
                .reference(id)
                .number(3_u8)
                .amount(Some(amount))
                .amount(None)
                .finish();
            assert_eq!(hash, 0x3805_2aa6_1623_0059_ac3b_2dbc_1dec_e2d0);
        }
    }
}
