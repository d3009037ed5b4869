//! Decides which way a row's money moves, and refuses rows that leave it open.
//!
//! Exports disagree: a refund row may repeat the payer and payee of its payment, or have them swapped already.

use farthing_table::{Column, Error, Row, mentions_refund, short};

use super::plan::Settings;
use super::status::{Values, has_part, is_among};
use crate::failure::{Code, Failure};

/// Other parts of types whose money may go back to the payer.
const CREDIT_PARTS: &[&str] = &["void", "cancel", "storno", "gutschrift"];
/// Whole types of that kind, without separators. As a part, `credit` would also match `credit card`.
const CREDIT_TYPES: &[&str] = &["credit", "cr", "creditnote", "creditmemo"];
/// What a column such as `refunded` or `amount_refunded` holds for a payment without a refund, besides zero.
const NOT_REFUNDED: &[&str] = &["false", "f", "no", "n", "none", "null", "nan", "na"];

/// The columns that may mark refunds, and what was found in them.
#[derive(Debug, Default)]
pub(super) struct Refunds {
    types: Vec<Column>,
    /// Unused columns with a name such as `amount_refunded`.
    marks: Vec<Column>,
    undecided: Values,
    /// The first line with a value in one of `marks`, and that column's name.
    marked: Option<(u64, String)>,
    /// Whether the first refund's amount was negative.
    is_negative: Option<bool>,
}

fn alphanumeric(text: &str) -> String {
    text.replace(|letter: char| !letter.is_alphanumeric(), "")
}

impl Refunds {
    pub(super) fn new(types: Vec<Column>, mut unread: Vec<Column>) -> Self {
        unread.retain(|column| {
            has_part(&column.name, &["refund"]) && !has_part(&column.name, &["refundable"])
        });
        Self {
            types,
            marks: unread,
            ..Self::default()
        }
    }

    /// Whether the row is booked from the payee to the payer.
    pub(super) fn reverses(&self, row: Row<'_>, settings: &Settings) -> Result<bool, Error> {
        for column in &self.types {
            if is_among(row.text(column)?, &settings.refund_types) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether a refund has the sign of the earlier ones. One with the other sign may undo a refund.
    pub(super) fn has_usual_sign(&mut self, is_negative: bool) -> bool {
        *self.is_negative.get_or_insert(is_negative) == is_negative
    }

    /// Notes what suggests a refund in a row that is booked as written.
    pub(super) fn observe(&mut self, row: Row<'_>, settings: &Settings) {
        let doubtful = self
            .types
            .iter()
            .filter_map(|column| row.text(column).ok())
            .filter(|text| !is_among(text, &settings.payment_types))
            .find(|text| {
                mentions_refund(text)
                    || has_part(text, CREDIT_PARTS)
                    || is_among(&alphanumeric(text), CREDIT_TYPES)
            });
        if let Some(text) = doubtful {
            self.undecided.add(text, row.line());
        }
        let is_set = |column: &&Column| {
            let value = alphanumeric(row.text(column).unwrap_or_default());
            !value.trim_matches('0').is_empty() && !is_among(&value, NOT_REFUNDED)
        };
        if self.marked.is_none() {
            let column = self.marks.iter().find(is_set);
            self.marked = column.map(|column| (row.line(), short(&column.name)));
        }
    }

    /// Refuses the file even with `--skip-bad`: without its refunds, the payers would be overcharged.
    pub(super) fn check(&self) -> Result<(), Failure> {
        if let Some(rows) = self.undecided.summary() {
            let what = format!("rows that look like refunds: {rows}");
            return Err(Failure::new(Code::BadInput, what)
                .because("the file does not say which way their money moves, so nothing was booked")
                .advise("pass --refund-type TYPE to book them from the payee column to the payer column, or --payment-type TYPE to book them as written"));
        }
        if let Some((line, name)) = &self.marked {
            let what = format!("line {line}: `{name}` shows a refund");
            return Err(Failure::new(Code::BadInput, what)
                .because("the row would be booked as a payment in full, so nothing was booked")
                .advise(format!("if such rows are refunds, pass --type-column {name:?} with --refund-type VALUE. \
                    If they are payments that were refunded later, pass --ignore-column {name:?} and import the refunds as rows of their own")));
        }
        Ok(())
    }
}
