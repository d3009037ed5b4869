//! The state of a report between its pages. A forged one changes only its sender's sums, because each page checks permissions anew.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;

use super::amount::Sum;
use super::tallies::Tallies;

const DECODED_BYTES_MAX: usize = 16 << 20;

/// The clock of the first page. Later pages leave out what is newer.
#[derive(Clone, Copy, Default, bincode::Encode, bincode::Decode)]
pub(super) struct Began {
    pub(super) time: u64,
    pub(super) account_time: u64,
    pub(super) transfer_time: u64,
}

/// Unfinished work on an account's history, or on that of a period.
#[derive(Default, bincode::Encode, bincode::Decode)]
pub(super) struct Scan {
    /// The creation time of the account; 0 for a period.
    pub(super) account: u64,
    /// Which of a usage report's sources it reads.
    pub(super) part: usize,
    /// The last sequence that stored sums stood for, or 0, once a usage report has read them.
    pub(super) summed: Option<u64>,
    /// The last sequence that it has passed.
    pub(super) sequence: Option<u64>,
    /// Replayed credit: each grant's id, expiry and amount.
    pub(super) credit: Vec<(u128, u64, u128)>,
    /// For the journal: the account's opening debt, once it is known.
    pub(super) opening_debt: Option<Sum>,
    /// The open transaction of a report by transaction: its id, timestamp and description.
    pub(super) transaction: (u128, u64, String),
    /// A usage report has finished its rows, and now looks for the quantities that did not fit them.
    pub(super) is_for_more_quantities: bool,
}

#[derive(Default, bincode::Encode, bincode::Decode)]
pub(super) struct Cursor {
    pub(super) began: Began,
    /// The range, without its end.
    pub(super) range: [u64; 2],
    /// The start of the current period.
    pub(super) start: u64,
    /// The creation time of the last account that is done.
    pub(super) account: Option<u64>,
    pub(super) scan: Scan,
    pub(super) tallies: Tallies,
    /// The net amount of all rows so far.
    pub(super) net: Sum,
    /// A time of use has moved a transaction to another period, so `net` is not a change of the balance.
    pub(super) is_shifted: bool,
    pub(super) rows_read: u64,
}

impl Cursor {
    pub(super) fn encode(&self) -> String {
        URL_SAFE_NO_PAD
            .encode(bincode::encode_to_vec(self, bincode::config::standard()).unwrap_or_default())
    }

    pub(super) fn decode(text: &str) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(text).ok()?;
        let config = bincode::config::standard().with_limit::<DECODED_BYTES_MAX>();
        let (cursor, length): (Self, _) = bincode::decode_from_slice(&bytes, config).ok()?;
        let [first, end] = cursor.range;
        let is_plausible = length == bytes.len()
            && (first..end).contains(&cursor.start)
            && end <= farthing_ledger::TIMESTAMP_MAX
            && cursor.tallies.is_plausible();
        is_plausible.then_some(cursor)
    }
}
