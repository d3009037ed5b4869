//! Totals of the accounts that the caller may read, at one point in the log.

use std::sync::Arc;

use farthing_client::billing::{Grouping, ListTotalsRequest};
use farthing_views::ReportRow;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::range::AsOf;
use crate::input::{Json, Paging, Query};
use crate::ledger_ref::LedgerFilter;
use crate::output::{Page, page};
use crate::problem::Problem;
use crate::scalars::{Code, Name, Number};
use crate::sessions::Session;

/// Groups are merged in memory and returned in one response.
const GROUPS_MAX: usize = 10_000;

#[derive(Clone, Copy, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
#[schemars(inline)]
enum GroupBy {
    Ledger,
    Code,
    Name,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct TotalsQuery {
    /// By ledger by default. A report has at most 10,000 groups.
    group_by: Option<GroupBy>,
    /// How many colon-separated parts of the name form a group; 1 by default.
    name_depth: Option<Number<1, 255>>,
    #[schemars(with = "crate::ledger_ref::LedgerRef")]
    ledger: Option<LedgerFilter>,
    code: Option<Code>,
    name_prefix: Option<Name>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct TrialBalanceQuery {
    #[schemars(with = "crate::ledger_ref::LedgerRef")]
    ledger: Option<LedgerFilter>,
    code: Option<Code>,
    name_prefix: Option<Name>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Report {
    data: Vec<ReportRow>,
    /// The last event that the report can include.
    sequence: u64,
}

pub(super) async fn get_totals(
    session: Arc<Session>,
    (as_of, Query(query)): (AsOf, Query<TotalsQuery>),
) -> Result<Json<Report>, Problem> {
    let grouping = match query.group_by {
        Some(GroupBy::Ledger) | None => Grouping::Ledger,
        Some(GroupBy::Code) => Grouping::Code,
        Some(GroupBy::Name) => Grouping::Name,
    };
    let request = ListTotalsRequest {
        group_by: grouping.into(),
        name_depth: query.name_depth.unwrap_or_default().0,
        ledger: LedgerFilter::resolve(query.ledger, &session.billing).await?,
        code: query.code.unwrap_or_default().0,
        name_prefix: query.name_prefix.unwrap_or_default().0,
        as_of: as_of.timestamp()?,
        ..Default::default()
    };
    let found = match session.billing.totals_up_to(request, GROUPS_MAX).await {
        Err(farthing_client::Error::TooLarge { .. }) => {
            return Err(Problem::invalid(format!(
                "more than {GROUPS_MAX} groups: narrow the report, or page through the trial balance"
            )));
        }
        found => found?,
    };
    Ok(Json(Report {
        data: found.rows.into_iter().map(ReportRow::from).collect(),
        sequence: found.sequence,
    }))
}

pub(super) async fn get_trial_balance(
    session: Arc<Session>,
    (paging, as_of, Query(query)): (Paging, AsOf, Query<TrialBalanceQuery>),
) -> Result<Json<Page<ReportRow>>, Problem> {
    let request = ListTotalsRequest {
        group_by: Grouping::Account.into(),
        ledger: LedgerFilter::resolve(query.ledger, &session.billing).await?,
        code: query.code.unwrap_or_default().0,
        name_prefix: query.name_prefix.unwrap_or_default().0,
        as_of: as_of.timestamp()?,
        page: Some(paging.request(None)),
        ..Default::default()
    };
    let found = session.billing.page(request).await?;
    Ok(page(found.rows, found.next_page_token))
}
