//! `farthing edge unpaid` and `farthing edge resolve`.

use std::process::ExitCode;

use clap::{ArgGroup, Args};
use farthing_client::edge::{EdgeClient, UnpaidPayment};
use farthing_client::{TransferId, parse_id};
use serde::Serialize;

use super::At;
use crate::cli::account_ref::AccountRef;
use crate::cli::values::id;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output::{Align, Printer, Report, Table};

const RESOLVED_MAX: usize = 500;

#[derive(Debug, Args)]
pub(in crate::cli) struct List {
    /// Only payments from or to this account.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT")]
    account: Option<AccountRef>,
    #[command(flatten)]
    pub(super) at: At,
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("decision").required(true)), group(ArgGroup::new("payments").required(true)))]
pub(in crate::cli) struct Resolve {
    /// Ids from `farthing edge unpaid`.
    #[arg(value_parser = id, value_name = "TRANSFER", group = "payments")]
    ids: Vec<u128>,
    /// All listed payments from or to this account. With --book, those that wait for an operator are left out.
    #[arg(long, value_parser = AccountRef::parse, value_name = "ACCOUNT", group = "payments")]
    account: Option<AccountRef>,
    /// Try to book them now. A payment with a key conflict becomes a second payment.
    #[arg(long, group = "decision")]
    book: bool,
    /// Give them up: the payer keeps the funds, and the payee gets nothing.
    #[arg(long, group = "decision")]
    cancel: bool,
    #[command(flatten)]
    pub(super) at: At,
}

async fn all(
    edge: &EdgeClient,
    account: Option<&AccountRef>,
) -> Result<Vec<UnpaidPayment>, Failure> {
    let (account, mut all) = (
        account.map(ToString::to_string),
        Vec::<UnpaidPayment>::new(),
    );
    loop {
        let after = all.last().map_or(0, |payment| payment.sequence);
        let page = edge
            .unpaid(account.as_deref(), after)
            .await
            .map_err(failure)?;
        if page.is_empty() {
            return Ok(all);
        }
        all.extend(page);
    }
}

impl List {
    pub(super) async fn run(
        &self,
        edge: &EdgeClient,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        printer.print(&Payments(all(edge, self.account.as_ref()).await?))?;
        Ok(ExitCode::SUCCESS)
    }
}

impl Resolve {
    pub(super) async fn run(
        &self,
        edge: &EdgeClient,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let mut ids: Vec<_> = self.ids.iter().copied().map(TransferId).collect();
        if self.account.is_some() {
            let listed = all(edge, self.account.as_ref())
                .await?
                .into_iter()
                .filter(|payment| {
                    payment.next != "settle" && (self.cancel || payment.next == "retry")
                });
            ids.extend(
                listed.filter_map(|payment| parse_id(&payment.transfer_id).ok().map(TransferId)),
            );
        }
        let (mut left, mut booked) = (Vec::new(), Vec::new());
        for ids in ids.chunks(RESOLVED_MAX) {
            let page = if self.book {
                edge.book_unpaid(ids).await
            } else {
                edge.cancel_unpaid(ids).await
            }
            .map_err(failure)?;
            left.extend(page.payments);
            booked.extend(page.already_booked);
        }
        if !booked.is_empty() {
            return Err(Failure::new(
                Code::ItemRefused,
                format!("already booked, and not cancelled: {}", booked.join(", ")),
            )
            .advise("refund them instead"));
        }
        if let Some(first) = left.first() {
            return Err(Failure::new(
                Code::ItemRefused,
                format!(
                    "{} of {} payments remain unpaid; the first because of {}",
                    left.len(),
                    ids.len(),
                    first.reason
                ),
            )
            .advise("the edge keeps trying; see `farthing edge unpaid`"));
        }
        printer.say(&format!(
            "payments {}: {}",
            if self.book { "booked" } else { "cancelled" },
            ids.len()
        ))?;
        Ok(ExitCode::SUCCESS)
    }
}

#[derive(Serialize)]
#[serde(transparent)]
struct Payments(Vec<UnpaidPayment>);

impl Report for Payments {
    fn table(&self) -> Table {
        let names = [
            "transfer",
            "payer",
            "payee",
            "amount",
            "key",
            "reason",
            "in suspense",
            "next",
        ];
        let mut table = Table::new(&names.map(|name| {
            (
                name,
                if name == "amount" {
                    Align::Right
                } else {
                    Align::Left
                },
            )
        }));
        for row in self.0.iter().cloned() {
            let is_held = if row.hold_id.is_empty() { "no" } else { "yes" };
            table.row(vec![
                row.transfer_id,
                row.payer,
                row.payee,
                row.amount,
                row.key,
                row.reason,
                is_held.to_owned(),
                row.next,
            ]);
        }
        table
    }
}
