//! The runs of payout schedules, and what one of them did with each wallet.

use axum::Extension;
use axum::extract::Path;
use axum::response::Response;
use farthing_client::Error;
use farthing_rails::workflow::DeskError;
use farthing_rails::workflow::schedule::{ReportLine, Schedules};
use farthing_views::{PayoutRun, PayoutRunLine, PayoutRunReport};
use futures::{StreamExt as _, TryStreamExt as _};
use maud::{Markup, html};
use tokio::time::timeout;

use super::budget::{Budget, End, Rows};
use super::dates::{Dates, Unset, range_fields, ranges};
use super::failed::with_form;
use super::filter::Filter;
use super::layout::{document, entity_document};
use super::links::account_link;
use super::parts::{badge, facts, figures, head, incomplete, status_words, unless_zero};
use super::sheet::{Cell, Kind};
use super::{Console, Failed, ROWS};
use crate::shared::Shared;
use crate::text::{amount, count, moment, moment_in, words};

impl From<DeskError> for Failed {
    fn from(error: DeskError) -> Self {
        match error {
            DeskError::Client(error) => Self::Client(error),
            _ => Self::NotFound("Payout run not found."),
        }
    }
}

pub(super) fn link(run: &str) -> Markup {
    html! { a href={ "/runs/" (run) } { (run) } }
}

pub(super) async fn list(Extension(shared): Console, filter: Filter) -> Response {
    let form = html! { (ranges(&filter, shared.now(), Unset::AllTime)) (filter.form(&range_fields(&filter), &[])) };
    let results = async { Ok(summary(&shared, &Dates::of(&filter)?).await?) }.await;
    with_form(results, |results| {
        document("Payout runs", &html! { (form) (results) })
    })
}

/// The runs that started in the range, and when each schedule runs next.
pub(super) async fn summary(shared: &Shared, dates: &Dates) -> Result<Markup, Error> {
    let schedules = Schedules::new(shared.client());
    let (mut runs, schedules) = tokio::try_join!(schedules.runs(), schedules.list())?;
    runs.retain(|run| dates.contains(run.started_at));
    let end = if runs.len() > Budget::SECTION.rows {
        End::TooManyRows
    } else {
        End::Complete
    };
    let rows = runs
        .into_iter()
        .take(Budget::SECTION.rows)
        .map(|run| (run.started_at, PayoutRun::from(run)));
    let runs = Rows {
        rows: rows.collect(),
        end,
    };
    let sheet = runs
        .sheet()
        .column("Run", Kind::Text, |(_, run)| {
            Cell::shown(&run.id, link(&run.id))
        })
        .column("Status", Kind::Text, |(_, run)| {
            Cell::shown(run.status, badge(run.status))
        })
        .column("Started", Kind::Text, |(time, _)| {
            moment_in(*time, dates.zone)
        })
        .column("Currency", Kind::Unit, |(_, run)| &run.currency)
        .column("Amount", Kind::Sum, |(_, run)| &run.amount.0)
        .column("Payouts", Kind::Sum, |(_, run)| run.payouts.to_string())
        .column("Waiting wallets", Kind::OptionalSum, |(_, run)| {
            run.waiting.to_string()
        })
        .column("Failed payouts", Kind::OptionalSum, |(_, run)| {
            run.failed.to_string()
        });
    Ok(html! {
        (sheet.build().html("runs"))
        @for schedule in &schedules {
            p.note { "The schedule " (schedule.name) " runs next on " (moment_in(schedule.next_run_at(shared.now()), schedule.terms.zone)) "." }
        }
    })
}

pub(super) async fn one(
    Extension(shared): Console,
    Path(id): Path<String>,
    filter: Filter,
) -> Result<Markup, Failed> {
    let schedules = Schedules::new(shared.client());
    let run = schedules.run(&id).await?;
    let after = filter.number("page", "This link to a later page is damaged.")?;
    let lines = schedules.report(&run, after).take(ROWS as usize + 1);
    let mut lines: Vec<ReportLine> = lines.try_collect().await?;
    let has_more = lines.len() > ROWS as usize;
    lines.truncate(ROWS as usize);
    let next = lines
        .last()
        .filter(|_| has_more)
        .map(|line| line.position.to_string());
    let totals = match timeout(Budget::SECTION.time, schedules.totals(&run)).await {
        Ok(found) => totals(&PayoutRunReport::new(run.clone(), &found?)),
        Err(_) => incomplete(
            "The run has too many wallets to sum in time. farthing payout schedule report has its totals.",
        ),
    };
    let contents = html! {
        @if let Some(problem) = &run.problem { p.banner.bad role="status" { "It cannot create payouts: " (problem) } }
        (totals)
        (facts(&[("Wallets", &html! { code { (run.prefix) } }), ("Started", &moment(run.started_at))]))
        h2 { "Wallets" }
        div.wide tabindex="0" { table #wallets {
            (head(&["Wallet", "Status", "Cash", "Payout", "Fee", "Rail", "Reason"], &["Cash", "Payout", "Fee"]))
            tbody { @for line in lines { (row(&PayoutRunLine::new(line, &run.currency), &run.currency)) } }
        } }
        (filter.more(next))
    };
    Ok(entity_document(
        "Payout run",
        &id,
        run.status.name(),
        &contents,
    ))
}

fn totals(report: &PayoutRunReport) -> Markup {
    let currency = &report.run.currency;
    let by_status = Vec::from_iter(report.totals.iter().map(|total| {
        let wallets = html! { (amount(&total.amount.0, currency)) " " small { "(" (count(total.wallets)) ")" } };
        (status_words(total.status), wallets)
    }));
    let (fees, payee_fees) = (
        amount(&report.fees.0, currency),
        unless_zero(&report.payee_fees.0, currency),
    );
    let mut entries: Vec<(&str, &dyn maud::Render)> = Vec::new();
    for (status, wallets) in &by_status {
        entries.push((status, wallets));
    }
    entries.push(("Bank fees", &fees));
    entries.push(("Fees borne by payees", &payee_fees));
    figures(&entries)
}

fn row(line: &PayoutRunLine, currency: &str) -> Markup {
    html! { tr {
        td.text { (account_link(&line.account_id, &line.account_name)) }
        td { (badge(line.status)) }
        td.number { (amount(&line.cash.0, currency)) }
        td.number { @if let Some(id) = &line.payout_id { a href={ "/payouts/" (id) } { (amount(&line.amount.0, currency)) } } }
        td.number { (unless_zero(&line.fee.0, currency)) }
        td { (line.rail.as_deref().unwrap_or_default()) }
        td.text { (words(line.reason.unwrap_or_default())) @if let Some(detail) = &line.detail { " " small { (detail) } } }
    } }
}
