//! Whether an account can pay now, and if not, why.

use farthing_client::billing::{AccountView, Billing, ListTransfersRequest, TransferFilter};
use farthing_ledger::billing::FREEZE_CODE;
use farthing_views::{Decimal, Plain, SpendingLimit, Wallet, is_zero};
use maud::{Markup, html};

use super::account::is_wallet;
use super::links::account_id;
use super::transfers::{Leg, Newest};
use super::wallet::period;
use crate::sums::units;
use crate::text::{amount, moment, scaled};

/// Spenders that the verdict names. The budgets have the rest.
const SPENDERS_MAX: usize = 3;

fn banner(tone: &str, answer: &str, why: &str) -> Markup {
    html! { p #verdict class={ "banner " (tone) } { strong { (answer) } (why.trim_end()) } }
}

fn reached(limit: &SpendingLimit<Plain>, currency: &str) -> String {
    let resets = limit
        .resets_at
        .map(|time| format!(" It resets on {}.", moment(time)));
    format!(
        "The limit of {} {} is spent or held.{}",
        amount(&limit.amount.0, currency),
        period(limit),
        resets.unwrap_or_default()
    )
}

/// The transfer that froze a frozen account. `None` if it is archived or cannot be read, because the verdict stands without it.
pub(super) async fn freeze(billing: &Billing, view: &AccountView) -> Option<Leg> {
    if view.state != "frozen" {
        return None;
    }
    let request = ListTransfersRequest {
        filter: Some(TransferFilter {
            account_id: account_id(view).to_owned(),
            code: FREEZE_CODE.into(),
            ..Default::default()
        }),
        ..Default::default()
    };
    let newest = Newest::read(billing, &request, 1, "")
        .await
        .ok()?
        .legs
        .pop();
    // Only Farthing's own transfers have a label.
    newest.filter(|leg| !leg.view.label.is_empty())
}

/// Empty for an open account that is no wallet, because nothing limits it.
pub(super) fn verdict(
    view: &AccountView,
    wallet: &Wallet<Plain>,
    freeze: Option<&Leg>,
    now: u64,
) -> Markup {
    match view.state.as_str() {
        "frozen" => {
            let mut why = String::new();
            if let Some(leg) = freeze {
                why += &format!("It was frozen on {}", moment(leg.transfer.timestamp));
                why += &match leg.view.description.as_str() {
                    "" => ". ".to_owned(),
                    reason => format!(": “{reason}”. "),
                };
            }
            why += "Money still arrives, and earlier holds still settle. Only an unfreeze ends it.";
            return banner("bad", "Cannot pay: the account is frozen", &why);
        }
        "closed" => {
            return banner(
                "bad",
                "Cannot pay: the account is closed",
                "It cannot receive money either.",
            );
        }
        _ if !is_wallet(view) => return html! {},
        _ => {}
    }
    let money = |text: &str| scaled(text, view.scale, &view.currency);
    let available = Decimal::new(&view.available, view.scale).0;
    let own_limits = wallet.limits.iter().filter(|limit| limit.spender.is_none());
    let tightest = own_limits.min_by_key(|limit| units(&limit.remaining.0).unwrap_or(i128::MAX));
    let exhausted = tightest.filter(|limit| is_zero(&limit.remaining.0));
    let exhausted = exhausted.map(|limit| reached(limit, &view.currency));

    if is_zero(&available) || available.starts_with('-') {
        let held = view
            .account
            .as_ref()
            .map_or("", |account| &account.debits_pending);
        let mut why = String::new();
        if let Some(debt) = wallet.cash.0.strip_prefix('-') {
            why += &format!("Its free cash is {} below zero. ", money(debt));
        }
        if !is_zero(held) {
            why += &format!("Open holds reserve {}. ", money(held));
        }
        let later = wallet
            .grants
            .iter()
            .filter_map(|grant| Some((grant.starts_at.filter(|start| *start > now)?, grant)));
        if let Some((start, grant)) = later.min_by_key(|(start, _)| *start) {
            why += &format!(
                "Its credit of {} starts on {}. ",
                money(&grant.remaining.0),
                moment(start)
            );
        }
        why += &format!(
            "To pay now, it needs a top-up. {}",
            exhausted.unwrap_or_default()
        );
        return banner("bad", "Cannot pay: no funds are available", &why);
    }
    if let Some(why) = exhausted {
        return banner("bad", "Cannot pay: its spending limit is reached", &why);
    }

    let (mut tone, mut most, mut why) = ("good", &available, String::new());
    if let Some(limit) = tightest.filter(|limit| units(&limit.remaining.0) < units(&available)) {
        most = &limit.remaining.0;
        why += &format!(
            "That is what remains of its limit {}. It has {} available. ",
            period(limit),
            money(&available)
        );
    }
    if !is_zero(&wallet.credit.0) && wallet.grants.iter().any(|grant| !grant.payees.is_empty()) {
        why += &format!(
            "Its credit of {} pays only the accounts that each grant names. ",
            money(&wallet.credit.0)
        );
    }
    let blocked = wallet
        .limits
        .iter()
        .filter(|limit| is_zero(&limit.remaining.0));
    for limit in blocked.take(SPENDERS_MAX) {
        tone = "pending";
        why += &format!(
            "The spender {} cannot pay. {} ",
            limit.spender.as_deref().unwrap_or_default(),
            reached(limit, &view.currency)
        );
    }
    banner(tone, &format!("Can pay up to {} now", money(most)), &why)
}
