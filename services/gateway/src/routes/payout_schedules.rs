//! Payout schedules, their previews and their runs.

use std::sync::Arc;

use farthing_rails::workflow::schedule::{ReportLine, Schedules, Terms};
use farthing_rails::workflow::{Clock, Payment, currency_of};
use farthing_views::{
    PayoutPreview, PayoutPreviewLine, PayoutRun, PayoutRunLine, PayoutRunReport, PayoutSchedule,
};
use futures::{StreamExt as _, TryStreamExt as _};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::books::TimeZone;
use super::range::zone;
use crate::input::{Json, Paging, Path, Query};
use crate::ledger_ref::LedgerRef;
use crate::output::{Page, page, page_of};
use crate::problem::Problem;
use crate::scalars::{Amount, Number, Text};
use crate::sessions::Session;

type Name = Text<1, 40>;
/// A run's id, or a schedule's name for its newest run.
type RunName = Text<1, 64>;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct ScheduleTerms {
    /// The prefix of the wallets' names, such as `providers:`.
    prefix: Text<1, 255>,
    ledger: LedgerRef,
    /// `day`, `week` or `month`; a month by default.
    period: Option<Text<1, 16>>,
    time_zone: Option<TimeZone>,
    /// A wallet with less free cash is paid in a later period; 1 by default.
    minimum: Option<Amount>,
    /// Who bears the bank's fee: `company` (the default) or `payee`.
    fees: Option<Text<1, 16>>,
    /// How long a changed payee waits for its first payout; three days by default.
    payee_wait_s: Option<Number<0, 2_592_000>>,
    /// What the payee reads, followed by the period; `Payout` by default.
    remittance: Option<Text<0, 120>>,
    /// Code of the payouts' transfers; 1 by default.
    code: Option<Number<1, 59_999>>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct SchedulePreview {
    #[serde(flatten)]
    summary: PayoutPreview,
    /// The totals cover every wallet, whichever page this is.
    wallets: Page<PayoutPreviewLine>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct RunSearch {
    schedule: Option<Name>,
    status: Option<RunStatus>,
}

#[derive(Clone, Copy, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
enum RunStatus {
    Running,
    Waiting,
    Finished,
    Failed,
}

fn parsed<T: std::str::FromStr<Err = &'static str>>(
    field: &str,
    text: Option<Text<1, 16>>,
    default: T,
) -> Result<T, Problem> {
    text.map_or(Ok(default), |text| text.0.parse())
        .map_err(|problem| Problem::invalid(format!("{field}: {problem}")))
}

fn now() -> u64 {
    Clock::of_cluster().now()
}

pub(super) async fn set_payout_schedule(
    session: Arc<Session>,
    (Path(name), Json(new)): (Path<Name>, Json<ScheduleTerms>),
) -> Result<Json<PayoutSchedule>, Problem> {
    let ledger = new.ledger.resolve(&session.billing).await?;
    let (currency, _) = currency_of(&session.client, ledger).await?;
    let default = Terms::new(ledger, currency, new.prefix.0);
    let terms = Terms {
        every: parsed("period", new.period, default.every)?,
        zone: zone(new.time_zone)?,
        minimum: match new.minimum {
            Some(amount) => Payment::parse_amount(&amount.0, currency)
                .map_err(|error| Problem::invalid(format!("minimum: {}", error.problem)))?,
            None => default.minimum,
        },
        fees: parsed("fees", new.fees, default.fees)?,
        payee_wait_s: new.payee_wait_s.map_or(default.payee_wait_s, |it| it.0),
        remittance: new.remittance.map_or(default.remittance, |text| text.0),
        code: new.code.map_or(default.code, |code| code.0 as u16),
        ..default
    };
    let schedule = Schedules::new(&session.client).set(&name.0, terms).await?;
    Ok(Json(PayoutSchedule::new(schedule, now())))
}

pub(super) async fn get_payout_schedule(
    session: Arc<Session>,
    Path(name): Path<Name>,
) -> Result<Json<PayoutSchedule>, Problem> {
    let schedule = Schedules::new(&session.client).get(&name.0).await?;
    Ok(Json(PayoutSchedule::new(schedule, now())))
}

pub(super) async fn list_payout_schedules(
    session: Arc<Session>,
    paging: Paging,
) -> Result<Json<Page<PayoutSchedule>>, Problem> {
    let all = Schedules::new(&session.client).list().await?.into_iter();
    let all = all.map(|schedule| PayoutSchedule::new(schedule, now()));
    page_of(all.collect(), paging)
}

pub(super) async fn delete_payout_schedule(
    session: Arc<Session>,
    Path(name): Path<Name>,
) -> Result<Json<PayoutSchedule>, Problem> {
    let schedule = Schedules::new(&session.client).delete(&name.0).await?;
    Ok(Json(PayoutSchedule::new(schedule, now())))
}

pub(super) async fn preview_payout_schedule(
    session: Arc<Session>,
    (Path(name), paging): (Path<Name>, Paging),
) -> Result<Json<SchedulePreview>, Problem> {
    let preview = Schedules::new(&session.client).preview(&name.0).await?;
    let (lines, currency) = (preview.lines.iter(), preview.schedule.currency);
    let lines = lines.map(|line| PayoutPreviewLine::new(line, currency.as_str()));
    Ok(Json(SchedulePreview {
        summary: (&preview).into(),
        wallets: page_of(lines.collect(), paging)?.0,
    }))
}

pub(super) async fn trigger_payout_schedule(
    session: Arc<Session>,
    Path(name): Path<Name>,
) -> Result<Json<PayoutRun>, Problem> {
    let run = Schedules::new(&session.client).trigger(&name.0).await?;
    Ok(Json(run.into()))
}

pub(super) async fn list_payout_runs(
    session: Arc<Session>,
    (paging, Query(search)): (Paging, Query<RunSearch>),
) -> Result<Json<Page<PayoutRun>>, Problem> {
    let status = search.status.map(|status| match status {
        RunStatus::Running => "running",
        RunStatus::Waiting => "waiting",
        RunStatus::Finished => "finished",
        RunStatus::Failed => "failed",
    });
    let schedule = search.schedule.map(|name| name.0);
    let mut runs = Schedules::new(&session.client).runs().await?;
    runs.retain(|run| run.is_of(schedule.as_deref(), status));
    page_of(runs, paging)
}

pub(super) async fn get_payout_run(
    session: Arc<Session>,
    Path(name): Path<RunName>,
) -> Result<Json<PayoutRunReport>, Problem> {
    let schedules = Schedules::new(&session.client);
    let run = schedules.find_run(&name.0).await?;
    let totals = schedules.totals(&run).await?;
    Ok(Json(PayoutRunReport::new(run, &totals)))
}

pub(super) async fn list_payout_run_wallets(
    session: Arc<Session>,
    (Path(name), paging): (Path<RunName>, Paging),
) -> Result<Json<Page<PayoutRunLine>>, Problem> {
    let (size, after) = paging.after(|cursor| cursor.parse::<u64>().ok())?;
    let schedules = Schedules::new(&session.client);
    let run = schedules.find_run(&name.0).await?;
    let lines = schedules.report(&run, after.unwrap_or(0)).take(size);
    let lines: Vec<ReportLine> = lines.try_collect().await?;
    let next = lines.get(size - 1).map(|last| last.position.to_string());
    let lines = lines.into_iter();
    let lines = lines.map(|line| PayoutRunLine::new(line, &run.currency));
    Ok(page(lines.collect(), next.unwrap_or_default()))
}
