//! The treasury: pools against their bands, what was moved and what it cost, and what would be moved next.

use axum::Extension;
use farthing_treasury::operate::{Entry, Seen, Standing, View};
use farthing_treasury::plan::Pool;
use maud::{Markup, html};

use super::layout::live_document;
use super::{Console, Failed};
use crate::shared::Shared;
use crate::text::{count, minor, moment};
use crate::treasury::{Glance, Unseen};

/// Pools that are shown.
const POOLS_MAX: usize = 200;
/// Of more than so many, which nobody sees at once, those out of their bands come first.
const POOLS_IN_ORDER: usize = 20;
/// Moves that are shown.
const MOVES_MAX: usize = 20;
/// Width of a bar, in its own units.
const BAR: f64 = 200.0;

/// The page.
pub(super) async fn page(Extension(shared): Console) -> Result<Markup, Failed> {
    Ok(live_document("Treasury", &contents(&shared).await?))
}

async fn contents(shared: &Shared) -> Result<Markup, Failed> {
    match shared.treasury().await {
        Ok(glance) => Ok(seen(&glance)),
        Err(Unseen::Client(error)) => Err(error.into()),
        Err(Unseen::Wrong(why)) => Ok(html! { p.banner.bad role="alert" { (why) } }),
        Err(Unseen::NoRules) => Ok(html! {
            p { "This cluster's treasury has no rules yet: " code { "farthing treasury rules FILE" } " sets them." }
        }),
    }
}

fn seen(glance: &Glance) -> Markup {
    let round = &glance.round;
    let (view, problem) = (&round.view, &round.decision.problem);
    let pools = view.rules.pools.iter().zip(&view.seen).zip(&problem.pools);
    let mut pools: Vec<_> = pools
        .map(|((rule, seen), pool)| (rule.digits, *seen, pool))
        .collect();
    if pools.len() > POOLS_IN_ORDER {
        pools.sort_by_key(|(_, _, pool)| outside(pool) == 0);
    }
    let out = pools.iter().filter(|(_, _, pool)| outside(pool) != 0);
    let out = out.count() as u64;
    html! {
        @if let Some(why) = &view.stopped {
            p.banner.bad role="alert" {
                strong { "All moves are stopped: " (why) }
                code { "farthing treasury resume" } " resumes them."
            }
        }
        @for way in &round.closed { p.banner.bad role="alert" { (way.to_string()) } }
        dl.figures {
            div.alarm[out > 0] { dt { "Pools out of band" } dd { (count(out)) " of " (count(pools.len() as u64)) } }
            div { dt { "Moves in flight" } dd { (count(view.journal.moving().count() as u64)) } }
            @for (currency, spent, budget) in costs(view, glance.at) {
                div.alarm[spent >= budget && spent > 0] {
                    dt { "Spent on moves in 24 hours" }
                    dd { (minor(spent, digits(view, &currency), &currency)) " of " (minor(budget, digits(view, &currency), &currency)) }
                }
            }
        }
        h2 { "Pools" }
        div.wide tabindex="0" { table {
            thead { tr {
                th scope="col" { "Pool" }
                th scope="col" { "Balance in its band" }
                @for name in ["Balance", "In flight", "Expected outflow", "Lowest", "Target", "Highest"] {
                    th.number scope="col" { (name) }
                }
            } }
            tbody #pools { @for (digits, seen, pool) in pools.iter().take(POOLS_MAX) { (row(*digits, seen, pool)) } }
        } }
        @if pools.len() > POOLS_MAX { p { "And " (count((pools.len() - POOLS_MAX) as u64)) " more." } }
        h2 { "Recent moves" }
        (moves(view))
        h2 { "Current plan" }
        ul #plan { @for line in round.explain().lines() { li { (line) } } }
    }
}

/// How far a pool is out of its band, with what is on its way: negative when it lacks money, in minor units.
fn outside(pool: &Pool) -> i64 {
    let have = pool.balance.saturating_add(pool.in_flight);
    have.saturating_sub(have.clamp(pool.lowest, pool.highest.max(pool.lowest)))
}

/// What moves have cost in each currency, and what they may cost, in minor units.
fn costs(view: &View, now: u64) -> Vec<(String, i64, i64)> {
    let mut spent = view.journal.spent(now);
    for currency in view.rules.limits.cost_per_day.keys() {
        spent.entry(currency.clone()).or_default();
    }
    let small = |amount: u64| i64::try_from(amount).unwrap_or(i64::MAX);
    let costs = spent.into_iter().map(|(currency, spent)| {
        let budget = view.rules.limits.cost_per_day.get(&currency).copied();
        (currency, small(spent), small(budget.unwrap_or(0)))
    });
    costs.collect()
}

fn digits(view: &View, currency: &str) -> u8 {
    let mut pools = view.rules.pools.iter();
    pools
        .find(|pool| pool.currency == currency)
        .map_or(2, |pool| pool.digits)
}

fn row(digits: u8, seen: &Seen, pool: &Pool) -> Markup {
    let money = |amount: i64| minor(amount, digits, &pool.currency);
    let out = outside(pool);
    let state = match out {
        0 => "within its band".to_owned(),
        ..0 => format!("{} under its lowest balance", money(-out)),
        _ => format!("{} over its highest balance", money(out)),
    };
    html! { tr {
        td { (pool.id) }
        td { (bar(pool, &state)) @if out != 0 { div.alarm { (state) } } }
        td.number { (money(seen.balance)) }
        td.number { (money(seen.in_flight)) }
        td.number { (money(i64::try_from(seen.leaves).unwrap_or(i64::MAX))) }
        td.number { (money(pool.lowest)) }
        td.number { (money(pool.target)) }
        td.number { (money(pool.highest)) }
    } }
}

/// The band as a field, the balance as a bar, what is in flight as a thin one behind it, the target as a line. For the eye: the figures stand
/// beside it.
fn bar(pool: &Pool, state: &str) -> Markup {
    let have = pool.balance.saturating_add(pool.in_flight);
    let least = pool.lowest.min(pool.balance).min(have).min(0) as f64;
    let most = pool.highest.max(pool.balance).max(have) as f64 * 1.08;
    let scale = BAR / (most - least).max(1.0);
    let at = |amount: i64| ((amount as f64 - least) * scale).clamp(0.0, BAR);
    let between = |one: i64, other: i64| {
        let (from, to) = (at(one.min(other)), at(one.max(other)));
        (format!("{from:.1}"), format!("{:.1}", to - from))
    };
    let band = between(pool.lowest, pool.highest);
    let balance = between(0, pool.balance);
    let coming = between(pool.balance, have);
    let target = format!("{:.1}", at(pool.target));
    html! {
        svg.bar.out[outside(pool) != 0] viewBox=(format!("0 0 {BAR} 16")) role="img" aria-label=(state) {
            rect.band x=(band.0) y="0" width=(band.1) height="16" {}
            rect.balance x=(balance.0) y="4" width=(balance.1) height="8" {}
            rect.coming x=(coming.0) y="7" width=(coming.1) height="2" {}
            line x1=(target) x2=(target) y1="0" y2="16" {}
        }
    }
}

fn moves(view: &View) -> Markup {
    let moves = &view.journal.moves;
    html! {
        @if moves.is_empty() { p { "No moves yet." } }
        @else { div.wide tabindex="0" { table {
            thead { tr {
                @for name in ["Time", "From", "To", "Rail"] { th scope="col" { (name) } }
                @for name in ["Amount", "Cost"] { th.number scope="col" { (name) } }
                th scope="col" { "Status" }
            } }
            tbody #moves { @for entry in moves.iter().rev().take(MOVES_MAX) { (moved(view, entry)) } }
        } } }
    }
}

fn moved(view: &View, entry: &Entry) -> Markup {
    let digits = digits(view, &entry.currency);
    let money = |amount: u64| {
        let amount = i64::try_from(amount).unwrap_or(i64::MAX);
        minor(amount, digits, &entry.currency)
    };
    let standing = match entry.standing {
        Standing::Decided => "starting",
        Standing::Waiting => "waiting for its rail",
        Standing::Moving => "in flight",
        Standing::Done => "arrived",
        Standing::Failed => "failed",
        Standing::Returned => "returned",
    };
    html! { tr {
        td { (moment(entry.at)) }
        td { (entry.what.from) }
        td { (entry.what.to) }
        td { (entry.what.rail) }
        // A payment or a transfer, which have the move's id.
        td.number { a href=(format!("/payments/{}", entry.id)) { (money(entry.what.amount)) } }
        td.number { (money(entry.what.cost)) }
        td.alarm[matches!(entry.standing, Standing::Failed | Standing::Returned)] { (standing) }
    } }
}
