//! Wallets, streams and lifecycle operations.

use farthing_client::billing::{
    AccountStateChange, Billing, CreditGrant, ListPayoutsRequest, ListStatementRequest,
    ListStreamsRequest, Money, PageRequest, Period, SpendingLimit, StreamChange, TransactionRefund,
    TransferFilter, WalletChange,
};
use serde_json::{Value, json};

use crate::billing::result;
use crate::request::{Fallible, Request, money, text, time};

pub(crate) async fn write(billing: &Billing, request: &Request) -> Fallible<Value> {
    let key = request.field("key");
    let account = request.account.clone().unwrap_or_default();
    match request.op.as_str() {
        "change_wallet" => result(
            billing
                .change_wallet(wallet_change(key, account, &request.more)?)
                .await,
        ),
        "change_stream" => result(
            billing
                .decide_stream(stream_change(key, &request.more)?)
                .await,
        ),
        "refund_transaction" => {
            let mut refund = match request.more["original_key"].as_str() {
                Some(original) => TransactionRefund::by_key(key, original),
                None => TransactionRefund::new(key, request.field("original_id")),
            };
            if request.more["incurred"] == true {
                refund = refund.incurred();
            }
            result(billing.refund_transaction(refund).await)
        }
        _ => {
            let change = match request.field("action").as_str() {
                "freeze" => AccountStateChange::freeze(key, account),
                "unfreeze" => AccountStateChange::unfreeze(key, account),
                "close" => AccountStateChange::close(key, account),
                "reopen" => AccountStateChange::reopen(key, account),
                other => return Err(format!("unknown action {other}").into()),
            };
            result(
                billing
                    .change_account_state(change.sweep_to(request.field("sweep_to")))
                    .await,
            )
        }
    }
}

pub(crate) async fn read(billing: &Billing, request: &Request) -> Fallible<Value> {
    let account = request.account.clone().unwrap_or_default();
    let page = Some(PageRequest {
        size: request.size,
        ..Default::default()
    });
    Ok(match request.op.as_str() {
        "get_wallet" => {
            let Some(mut wallet) = billing.wallet(&account).await? else {
                return Ok(Value::Null);
            };
            while !wallet.next_spender.is_empty() {
                let next = billing
                    .wallet_page(&account, &wallet.next_spender)
                    .await?
                    .ok_or("the wallet is gone")?;
                wallet.limits.extend(next.limits);
                wallet.next_spender = next.next_spender;
            }
            json!(wallet)
        }
        "get_stream" => json!(billing.payment_stream(&request.field("id")).await?),
        "list_streams" => {
            let query = ListStreamsRequest {
                account,
                state: request.field("state"),
                page,
                ..Default::default()
            };
            json!(billing.all(query).await?)
        }
        "list_payouts" => {
            let query = ListPayoutsRequest {
                account,
                status: request.field("status"),
                page,
                ..Default::default()
            };
            json!(billing.all(query).await?)
        }
        _ => {
            let query = ListStatementRequest {
                filter: Some(TransferFilter {
                    account_id: account,
                    ..Default::default()
                }),
                posted_only: request.more["posted_only"] == true,
                page,
                ..Default::default()
            };
            let summary = billing.page(query.clone()).await?.summary;
            let rows: Value = billing
                .all(query)
                .await?
                .into_iter()
                .map(|row| row.balance)
                .collect();
            json!({"rows": rows, "summary": summary})
        }
    })
}

fn wallet_change(key: String, account: String, change: &Value) -> Fallible<WalletChange> {
    if let Some(terms) = change.get("grant") {
        let payees: Option<Vec<String>> = serde_json::from_value(terms["payees"].clone())?;
        let mut grant = CreditGrant::new(text(terms, "from_account"), money(terms, "amount")?)
            .payee(text(terms, "payee"))
            .payees(payees.unwrap_or_default())
            .remainder_to(text(terms, "remainder_to"))
            .suspense_account(text(terms, "suspense_account"));
        if let Some(seconds) = terms["expires_in_s"].as_i64() {
            grant = grant.expires_in_s(seconds.try_into()?);
        }
        if let Some(start) = terms["starts_at"].as_str() {
            let since = time(start)?.duration_since(std::time::UNIX_EPOCH)?;
            grant = grant.starts_at(since.as_nanos().try_into()?);
        }
        if let Some(priority) = terms["priority"].as_i64() {
            grant = grant.priority(priority.try_into()?);
        }
        return Ok(WalletChange::grant(key, account, grant));
    }
    if let Some(terms) = change.get("limit") {
        let period = Period::ALL
            .into_iter()
            .find(|period| terms["period"] == period.name());
        let mut limit =
            SpendingLimit::per(period.ok_or("unknown period")?).spender(text(terms, "spender"));
        // The SDK has no zoned time, so its callers pass the offset themselves.
        if let Some(anchor) = terms["anchor"].as_str() {
            let anchor = chrono::DateTime::parse_from_rfc3339(anchor)?;
            limit = limit.anchor(
                anchor
                    .timestamp_nanos_opt()
                    .ok_or("the anchor is out of range")?
                    .try_into()?,
            );
            let minutes = anchor.offset().local_minus_utc() / 60;
            if minutes != 0 {
                limit = limit.utc_offset_minutes(minutes.try_into()?);
            }
        }
        if let Some(minutes) = terms["utc_offset_minutes"].as_i64() {
            limit = limit.utc_offset_minutes(minutes.try_into()?);
        }
        let thresholds: Option<Vec<u32>> = serde_json::from_value(terms["thresholds"].clone())?;
        let spent: Option<Money> = terms["spent"].as_str().map(str::parse).transpose()?;
        if let Some(percents) = thresholds.clone() {
            limit = limit.thresholds(percents);
        }
        if let Some(spent) = spent.clone() {
            limit = limit.spent(spent);
        }
        return Ok(match (terms.get("amount"), spent, thresholds) {
            (Some(_), ..) => WalletChange::set_limit(key, account, money(terms, "amount")?, limit),
            (None, Some(spent), _) => WalletChange::set_spent(key, account, spent, limit),
            (None, None, Some(percents)) => {
                WalletChange::set_thresholds(key, account, percents, limit)
            }
            (None, None, None) => WalletChange::remove_limit(key, account, limit),
        });
    }
    if let Some(terms) = change.get("alert") {
        let rearm_at = terms["rearm_at"].as_str().map(str::parse).transpose()?;
        return Ok(WalletChange::alert(
            key,
            account,
            money(terms, "below")?,
            rearm_at,
        ));
    }
    Ok(WalletChange::revoke(key, text(change, "revoke")))
}

fn stream_change(key: String, change: &Value) -> Fallible<StreamChange> {
    let id = text(change, "stream_id");
    let (amount, rate) = (money(change, "amount"), money(change, "rate"));
    Ok(match text(change, "action").as_str() {
        "open" => StreamChange::open(
            key,
            text(change, "payer"),
            text(change, "payee"),
            amount?,
            rate?,
        ),
        "top_up" => StreamChange::top_up(key, id, amount?),
        "set_rate" => StreamChange::set_rate(key, id, rate?),
        "pause" => StreamChange::pause(key, id),
        "resume" => StreamChange::resume(key, id),
        "settle" => StreamChange::settle(key, id),
        "close" => StreamChange::close(key, id),
        other => return Err(format!("unknown action {other}").into()),
    })
}
