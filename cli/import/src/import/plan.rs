//! What to import and as what.

use std::path::PathBuf;
use std::time::Duration;

use farthing_ledger::{Account, AccountId, Transfer, TransferId};
use farthing_support::time::Zone;

use super::columns::Columns;
use super::derive::Deriver;
use super::spool::Payment;

/// Settings of an import. Those that shape ids and transfers must be the same in a second run for it to change
/// nothing; see [`Plan`].
#[derive(Clone, Debug)]
pub struct Options {
    /// The file: CSV or xlsx, plain, zstd or gzip. `-` is standard input.
    pub file: PathBuf,
    /// What its columns mean.
    pub plan: Plan,
    /// Leave bad rows out instead of refusing the file.
    pub skip_bad: bool,
    /// Batches under way at once, 1 to 64.
    pub in_flight: usize,
    /// How many of the largest credit accounts the report lists.
    pub top: usize,
    /// How long one batch is tried again while the cluster has no leader or is overloaded.
    pub patience: Duration,
}

/// Overrides of format detection and of the checks. The default detects and checks everything.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Settings {
    /// The format of the file.
    pub table: farthing_table::Options,
    /// The column with each row's currency; `None` looks for a usual name.
    pub currency_column: Option<String>,
    /// Take no currency from a column or a header.
    pub no_currency_column: bool,
    /// Accept ids that look mangled, and new accounts that resemble existing ones.
    pub exact_names: bool,
    /// Book new rows that look like booked transfers with other ids.
    pub allow_similar: bool,
    /// Leave changed rows out instead of refusing the file.
    pub skip_changed: bool,
    /// Treat payers and payees as account names, and open the accounts that are missing.
    pub named_accounts: bool,
    /// With `named_accounts`, the text before each payer's name.
    pub debit_prefix: String,
    /// With `named_accounts`, the text before each payee's name.
    pub credit_prefix: String,
    /// Book each row at its own time. The cluster must have no later transfer.
    pub original_times: bool,
    /// The column with each row's description; `None` looks for a usual name.
    pub description_column: Option<String>,
    /// The column that becomes the metadata `reference`; `None` looks for a usual name.
    pub reference_column: Option<String>,
    /// Further columns to keep as metadata, under the names given here.
    pub metadata_columns: Vec<String>,
    /// The column with each row's status; `None` looks for a usual name.
    pub status_column: Option<String>,
    /// The only statuses to book. If empty, the usual ones are booked, and an unknown one refuses the file.
    pub book_statuses: Vec<String>,
    /// The column with each row's type; `None` looks for the usual names.
    pub type_column: Option<String>,
    /// Types of the rows to book from the payee to the payer.
    pub refund_types: Vec<String>,
    /// Types of the rows to book as written, although they look like refunds.
    pub payment_types: Vec<String>,
    /// The user chose both account kinds. If they differ, a payer and a payee with one name are separate parties.
    pub has_chosen_kinds: bool,
    /// Columns that must not be taken for a status, type, time zone, description or reference.
    pub ignored_columns: Vec<String>,
    /// The zone of times without an offset. `None` is UTC, unless the file names a zone, which refuses it.
    pub time_zone: Option<Zone>,
    /// The amount column counts units of 10^-n of the currency. `None` is 0, unless the header names a fraction, which refuses it.
    pub implied_decimals: Option<u8>,
}

impl Settings {
    /// Whether transfers are booked with a description and metadata.
    pub(super) fn keeps_notes(&self) -> bool {
        self.named_accounts || self.original_times
    }
}

/// How rows become transfers: the same plan and the same file give the same transfers, byte for byte.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Names of the columns.
    pub columns: Columns,
    /// Ledger number of accounts and transfers.
    pub ledger: u32,
    /// Currency code the ledger is registered with.
    pub currency: String,
    /// Decimals the ledger is registered with, 0 to 38.
    pub scale: u8,
    /// Code of the transfers.
    pub code: u16,
    /// Code of the accounts that pay.
    pub debit_account_code: u16,
    /// Code of the accounts that are paid.
    pub credit_account_code: u16,
    /// Sets this import's ids apart from every other's.
    pub namespace: String,
    /// What is told to the derivation of ids of accounts that pay, `customer` for instance.
    pub debit_kind: String,
    /// The same for accounts that are paid.
    pub credit_kind: String,
}

/// Kind told to the derivation of transfer ids.
const TRANSFER_KIND: &str = "transfer";

impl Default for Plan {
    fn default() -> Self {
        let columns = Columns::default();
        Self {
            debit_kind: Columns::kind_of(&columns.debit).to_owned(),
            credit_kind: Columns::kind_of(&columns.credit).to_owned(),
            columns,
            // ISO 4217: 840 is the US dollar.
            ledger: 840,
            currency: "USD".to_owned(),
            scale: 2,
            code: 1,
            debit_account_code: 10,
            credit_account_code: 20,
            namespace: "payments".to_owned(),
        }
    }
}

impl Plan {
    /// Derives transfer ids.
    #[must_use]
    pub fn transfer_ids(&self) -> Deriver {
        Deriver::new(&self.namespace, TRANSFER_KIND)
    }

    /// Derives ids of accounts that pay.
    #[must_use]
    pub fn debit_ids(&self) -> Deriver {
        Deriver::new(&self.namespace, &self.debit_kind)
    }

    /// Derives ids of accounts that are paid.
    #[must_use]
    pub fn credit_ids(&self) -> Deriver {
        Deriver::new(&self.namespace, &self.credit_kind)
    }

    pub(super) fn account(&self, id: u128, code: u16) -> Account {
        Account {
            id: AccountId(id),
            ledger: self.ledger,
            code,
            ..Account::default()
        }
    }

    /// The id and code of a row's debit account, and of its credit account.
    pub(super) fn sides(&self, payment: &Payment) -> [(u128, u16); 2] {
        let mut codes = [self.debit_account_code, self.credit_account_code];
        if payment.is_refund {
            codes.reverse();
        }
        [(payment.debit, codes[0]), (payment.credit, codes[1])]
    }

    /// Whether a sign or code means this currency. An ISO 4217 number does if the ledger is numbered after it.
    pub(super) fn has_currency(&self, text: &str) -> bool {
        // The default ledger number may have been kept for another currency.
        farthing_table::currency_matches(text, &self.currency)
            || (text.parse() == Ok(self.ledger) && (self.ledger == 840) == (self.currency == "USD"))
    }

    /// An amount as decimal text in the ledger's unit.
    pub(super) fn decimal(&self, amount: u128) -> String {
        crate::output::scaled(&amount.to_string(), self.scale)
    }

    pub(super) fn transfer(&self, payment: &Payment) -> Transfer {
        let Payment {
            id,
            debit,
            credit,
            amount,
            time_ns,
            ..
        } = *payment;
        Transfer {
            id: TransferId(id),
            debit_account_id: AccountId(debit),
            credit_account_id: AccountId(credit),
            amount,
            user_data_64: time_ns,
            ledger: self.ledger,
            code: self.code,
            ..Transfer::default()
        }
    }
}
