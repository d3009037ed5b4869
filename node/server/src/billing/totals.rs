//! Trial balances and totals. The page token carries the point of the report, so that no node keeps state between pages.

use std::collections::BTreeMap;

use farthing_ledger::{Account, AccountId, Balances};
use farthing_proto::access::Verb;
use farthing_proto::convert::id::{format_id, parse_id};
use farthing_proto::convert::total::Total;
use farthing_proto::error::{Reason, Refused};
use farthing_proto::v1::{self, Grouping};

use super::super::queries::Asked;
use super::super::queries::token::{Kind, Question};
use super::input::{self, invalid};
use super::{Call, Failure, Views, labels};
use crate::storage::query::{Chains, Mark, Point, Scope};
use crate::storage::{Error, Reader};

pub(super) fn list(
    call: &Call,
    views: &mut Views<'_>,
    mut request: v1::ListTotalsRequest,
) -> Result<v1::TotalsPage, Failure> {
    let (reader, code) = (views.reader, input::code(request.code)?);
    let clock = reader.applied().clock;
    Grouping::try_from(request.group_by).map_err(|error| invalid("group_by", error))?;
    let mut page = v1::PageRequest {
        reversed: false,
        ..request.page.take().unwrap_or_default()
    };
    request.consistency = None;
    // The token starts with the time of the first page and that of its newest account, 16 digits each.
    let (began, newest) = match page.token.is_empty() {
        true => (clock.timestamp, clock.account_timestamp),
        false => {
            let times = page
                .token
                .get(..32)
                .and_then(|it| u128::from_str_radix(it, 16).ok())
                .filter(|_| page.token.len() > 32);
            let times = times.ok_or_else(|| invalid("page.token", "invalid page token"))?;
            page.token.drain(..32);
            ((times >> 64) as u64, times as u64)
        }
    };
    let (order, order_mark) = order(call, &request.name_prefix, request.ledger)?;
    let asked = Asked::new(
        Question::new(Kind::ListTotals, &request, false, order_mark),
        &page,
        &call.rights,
        call.until,
    )?;
    let last = input::timestamp("as_of", request.as_of)?.checked_sub(1);
    call.context.require_history_through(reader, last)?;
    let time = last
        .map(|last| reader.end_of_transaction(last, Chains::Whole))
        .transpose()?;
    let point = match asked.paging.after {
        Some(mark) => Point {
            sequence: mark.sequence,
            time,
        },
        None => reader.point(time)?,
    };
    if began > clock.timestamp || point.sequence > clock.sequence {
        return Err(Refused::new(
            Reason::IndexNotReached,
            "this node is behind the first page of the report",
        )
        .into());
    }

    let mut groups: BTreeMap<(u32, String), Sum> = BTreeMap::new();
    let matches = |account: &Account| {
        Ok([0, account.ledger].contains(&request.ledger)
            && [0, account.code].contains(&code)
            && account.timestamp <= newest
            && views.sees(account.ledger, account.id))
    };
    let next = reader.each_account(
        &order,
        &call.rights.scopes(Verb::Read, request.ledger),
        &asked.paging,
        matches,
        |account| {
            if let Some(group) = group(reader, &request, &account, began)? {
                let balances = reader.balances_at_point(&account, point)?;
                // Imported history can precede the creation of its account.
                if time.is_none_or(|time| account.timestamp <= time)
                    || balances != Balances::default()
                {
                    groups
                        .entry((account.ledger, group))
                        .or_default()
                        .add(balances);
                }
            }
            Ok(groups.len() < asked.paging.limit)
        },
    )?;
    call.access.charge(groups.len());
    let mut rows = Vec::new();
    for ((ledger, group), sum) in groups {
        let scale = views.scale(ledger)?;
        let totals = v1::BalanceAmounts {
            debits_pending: sum.debits_pending.format(scale),
            debits_posted: sum.debits_posted.format(scale),
            credits_pending: sum.credits_pending.format(scale),
            credits_posted: sum.credits_posted.format(scale),
        };
        let label = match (request.group_by(), parse_id(&group)) {
            (Grouping::Code, _) => labels::of_code(group.parse().unwrap_or(0)).to_owned(),
            (Grouping::Account, Ok(id)) => views.labels.account(ledger, AccountId(id), true)?,
            _ => String::new(),
        };
        rows.push(v1::TotalsRow {
            label,
            ledger,
            group,
            account_count: sum.account_count,
            totals: Some(totals),
            balance: sum
                .credits_posted
                .format_difference(sum.debits_posted, scale),
            currency: views.currency(ledger)?,
            scale: scale.into(),
        });
    }
    let token = |mark| {
        format!(
            "{began:016x}{newest:016x}{}",
            asked.token(Some(Mark {
                sequence: point.sequence,
                ..mark
            }))
        )
    };
    Ok(v1::TotalsPage {
        rows,
        next_page_token: next.map(token).unwrap_or_default(),
        sequence: point.sequence,
    })
}

/// The account's group by the name it had when the report `began`; `None` if that name lacks the prefix.
fn group(
    reader: &Reader,
    request: &v1::ListTotalsRequest,
    account: &Account,
    began: u64,
) -> Result<Option<String>, Error> {
    let uses_names = !request.name_prefix.is_empty()
        || matches!(request.group_by(), Grouping::Name | Grouping::Account);
    let name = if uses_names {
        reader.name_at(account.id, began)?
    } else {
        String::new()
    };
    Ok(
        farthing_proto::access::has_prefix(&name, &request.name_prefix).then(|| {
            match request.group_by() {
                Grouping::Ledger => String::new(),
                Grouping::Code => account.code.to_string(),
                Grouping::Name => first_parts(&name, request.name_depth),
                Grouping::Account if name.is_empty() => format_id(account.id.0),
                Grouping::Account => name,
            }
        }),
    )
}

/// The first `depth` parts of a name, and at least one.
pub(super) fn first_parts(name: &str, depth: u32) -> String {
    let parts = name.split(':').take(depth.max(1) as usize);
    parts.collect::<Vec<_>>().join(":")
}

/// The accounts to visit, and a number that binds the page token to their order.
pub(super) fn order(call: &Call, name_prefix: &str, ledger: u32) -> Result<(Scope, u64), Failure> {
    let tenant = call.rights.scope(Verb::Read);
    if !name_prefix.is_empty() {
        input::name_prefix("name_prefix", name_prefix)?;
        return Ok((Scope::names_within(tenant.as_ref(), name_prefix), 0));
    }
    Ok(match tenant.filter(|tenant| tenant.parts().len() == 1) {
        Some(tenant) if !tenant.ids.is_empty() => (tenant, 0),
        Some(tenant) if !tenant.prefixes.is_empty() => (tenant, 1),
        _ if ledger != 0 => (Scope::of_ledger(ledger), 2),
        Some(tenant) => (tenant, 2),
        None => (
            Scope {
                ids: vec![(0, u128::MAX)],
                ..Scope::default()
            },
            0,
        ),
    })
}

#[derive(Default)]
struct Sum {
    account_count: u64,
    debits_pending: Total,
    debits_posted: Total,
    credits_pending: Total,
    credits_posted: Total,
}

impl Sum {
    fn add(&mut self, balances: Balances) {
        self.account_count += 1;
        self.debits_pending += balances.debits_pending.into();
        self.debits_posted += balances.debits_posted.into();
        self.credits_pending += balances.credits_pending.into();
        self.credits_posted += balances.credits_posted.into();
    }
}
