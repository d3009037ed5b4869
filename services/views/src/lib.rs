//! The one view of each resource that the gateway, the command line and the console show.
//!
//! Each type is built from the SDK's message: it pads decimals, names states and marks what is absent. It knows no layout and
//! makes no calls. Start reading at [`Format`], which holds every difference between the gateway's JSON and that of the
//! command line.

#![expect(
    missing_docs,
    reason = "a doc comment here becomes a description in the gateway's OpenAPI document"
)]

mod account;
mod decimal;
mod format;
mod ledger;
mod payee;
mod payment;
mod payout;
mod report;
mod schedule;
mod stream;
mod transfer;
mod wallet;

pub use account::{Account, AccountBalance, AccountDetails, Totals};
pub use decimal::{Decimal, is_zero};
pub use format::{Format, Http, Plain, Timestamp, all, non_empty};
pub use ledger::Ledger;
pub use payee::{Payee, PostalAddress, SuspendedPayee};
pub use payment::{Decline, Payment, PaymentShare, PaymentStep};
pub use payout::{PayoutProgress, PayoutSummary, payout_amount};
pub use report::{ReportRow, StatementSummary, quantity_columns};
pub use schedule::{
    PayoutPreview, PayoutPreviewLine, PayoutRun, PayoutRunLine, PayoutRunReport, PayoutSchedule,
    RailTotal, StatusTotal,
};
pub use stream::{Stream, StreamReceipt};
pub use transfer::{Draw, GrantPart, Hold, Movement, Transfer};
pub use wallet::{CreditGrant, LowBalanceAlert, SpendingLimit, Wallet};
