//! Billing operations.

use farthing_client::billing::{
    AccountView, Billing, BillingEvent, EventBody, Leg, LegKind, ListAccountsRequest,
    ListHoldsRequest, ListTotalsRequest, ListTransfersRequest, OnShortfall, PageRequest,
    PollDecodedEventsRequest, PollEventsRequest, Share, Transaction, TransferFilter, TransferView,
    wire,
};
use farthing_client::{Client, Decimal, Error};
use serde::Serialize;
use serde_json::{Value, json, to_string};

use crate::request::{Fallible, Item, Request, each, money, text, time};

pub(crate) async fn write(billing: &Billing, request: &Request) -> Fallible<Value> {
    match request.op.as_str() {
        "open_accounts" => {
            let items: Vec<_> = request.items.iter().map(new_account).collect();
            results(billing.open_accounts(items).await?)
        }
        "transact" => Ok(json!(billing.transact(transaction(&request.item)?).await?)),
        "update_accounts" => {
            let items: Vec<_> = request.items.iter().map(update).collect();
            results(billing.update_accounts(items).await?)
        }
        _ => {
            let items = each(&request.items, transaction)?;
            results(billing.decide_all(items).await?)
        }
    }
}

pub(crate) async fn read(billing: &Billing, request: &Request) -> Fallible<Value> {
    let references = request.references.as_slice();
    let account = request.account.clone().unwrap_or_default();
    let (name_prefix, metadata) = (request.name_prefix.clone(), request.metadata.clone());
    let page = Some(PageRequest {
        size: request.size,
        ..Default::default()
    });
    let filter = Some(TransferFilter {
        account_id: account.clone(),
        ..Default::default()
    });
    Ok(match request.op.as_str() {
        "get_transactions" => json!(billing.transactions(references).await?),
        "identify" => json!(billing.identify().await?),
        "get_accounts" => found(&billing.accounts(references).await?, account_view),
        "get_transfers" => found(&billing.transfers(references).await?, transfer_view),
        "list_accounts" => {
            let query = ListAccountsRequest {
                name_prefix,
                metadata,
                page,
                ..Default::default()
            };
            billing.all(query).await?.iter().map(account_view).collect()
        }
        "list_transfers" => {
            let query = ListTransfersRequest {
                filter,
                metadata,
                spender: request.field("spender"),
                page,
                ..Default::default()
            };
            let rows = billing.all(query).await?;
            rows.iter().map(transfer_view).collect()
        }
        "list_holds" => {
            let query = ListHoldsRequest {
                account,
                page,
                ..Default::default()
            };
            let rows = billing.all(query).await?;
            rows.iter().map(transfer_view).collect()
        }
        "totals" => {
            let query = ListTotalsRequest {
                ledger: request.ledger.unwrap_or(0),
                name_prefix,
                page,
                ..Default::default()
            };
            let rows = billing.totals(query).await?.rows;
            rows.iter()
                .map(|it| json!({"account_count": it.account_count, "balance": it.balance}))
                .collect()
        }
        "decoded_events" => {
            let mut follower = billing.follow_decoded(PollDecodedEventsRequest {
                after_sequence: request.after,
                account,
                kinds: request.kinds.clone(),
                name_prefixes: request.name_prefixes.clone(),
                ..Default::default()
            });
            let mut events = Vec::new();
            for _ in 0..request.count {
                let event = follower.next().await?.unwrap_or_default();
                events.push(serde_json::from_str(&event.json).map_err(|error| error.to_string())?);
            }
            Value::Array(events)
        }
        "events" => {
            let mut follower = billing.follow(PollEventsRequest {
                after_sequence: request.after,
                account,
                ..Default::default()
            });
            let mut events = Vec::new();
            for _ in 0..request.count {
                events.push(event(&follower.next().await?));
            }
            Value::Array(events)
        }
        other => return Err(format!("unknown operation {other}").into()),
    })
}

fn new_account(item: &Item) -> wire::NewAccount {
    wire::NewAccount {
        name: item.name.clone(),
        ledger: item.ledger,
        overdraft_limit: item.overdraft_limit.clone(),
        metadata: item.metadata.clone(),
        ..Default::default()
    }
}

fn update(item: &Item) -> wire::AccountUpdate {
    wire::AccountUpdate {
        key: item.key.clone(),
        account: item.account.clone(),
        overdraft_limit: item.overdraft_limit.clone(),
        metadata: item.metadata.clone(),
        ..Default::default()
    }
}

fn transaction(item: &Item) -> Fallible<wire::Transaction> {
    let mut built = Transaction::new(&item.key).spenders(&item.spenders);
    for (name, count) in &item.quantities {
        built = built.quantity(name, *count);
    }
    if let Some(used_at) = &item.used_at {
        built = built.used_at(time(used_at)?);
    }
    Ok(wire::Transaction {
        legs: each(&item.legs, leg)?,
        description: item.description.clone(),
        metadata: item.metadata.clone(),
        ..built.into()
    })
}

fn leg(item: &Item) -> Fallible<wire::Leg> {
    let settle = item.settle || item.kind == "settle";
    let kind = match item.kind.as_str() {
        "settle" => Some(LegKind::Capture),
        other => LegKind::from_str_name(&format!("LEG_KIND_{}", other.to_uppercase())),
    };
    let on_shortfall = match item.on_shortfall.as_str() {
        "" | "decline" => OnShortfall::Decline,
        "collect" => OnShortfall::Collect,
        "debt" => OnShortfall::Debt,
        other => return Err(format!("unknown shortfall policy {other}").into()),
    };
    let key = &item.original_key;
    let mut built = match kind.ok_or("unknown kind of leg")? {
        LegKind::Transfer => Leg::transfer("", "", Decimal::ZERO),
        LegKind::Hold => Leg::hold("", "", Decimal::ZERO),
        LegKind::Capture if settle => Leg::settle_by_key(key, Decimal::ZERO),
        LegKind::Capture => Leg::capture_by_key(key),
        LegKind::Void => Leg::void_by_key(key),
        LegKind::Refund => Leg::refund_by_key(key),
    }
    .suspense_account(&item.suspense_account)
    .shares(each(&item.shares, share)?);
    if item.payee_bears {
        built = built.payee_bears();
    }
    if let Some(index) = item.original_index {
        built = built.original_index(index);
    }
    if item.incurred {
        built = built.incurred();
    }
    // These go to the node unchecked, because some tests send invalid values.
    Ok(wire::Leg {
        debit_account: item.debit.clone(),
        credit_account: item.credit.clone(),
        amount: item.amount.clone(),
        original_id: item.original.clone(),
        timeout_s: item.timeout_s,
        controlling_payee: item.controlling_payee.clone(),
        spender: item.spender.clone(),
        fallback_accounts: item.fallback_accounts.clone(),
        on_shortfall: on_shortfall.into(),
        cash_only: item.cash_only,
        settle,
        include_balances: item.include_balances,
        ..built.into()
    })
}

pub(crate) fn share(terms: &Value) -> Fallible<Share> {
    let account = text(terms, "account");
    Ok(match terms["percent"].as_str() {
        Some(percent) => Share::percent(account, percent),
        None => Share::amount(account, money(terms, "amount")?),
    })
}

fn results(items: Vec<Result<impl Serialize, Error>>) -> Fallible<Value> {
    items.into_iter().map(result).collect()
}

pub(crate) fn result(item: Result<impl Serialize, Error>) -> Fallible<Value> {
    Ok(match item {
        Ok(result) => json!(result),
        Err(Error::Declined {
            status,
            failed_leg,
            replayed,
            cause,
            ..
        }) => {
            json!({"status": status, "failed_leg": failed_leg, "replayed": replayed, "cause": cause})
        }
        // This concerns the call, not its item.
        Err(error) if error.reason() == Some(farthing_client::Reason::HistoryMismatch) => {
            return Err(error.into());
        }
        Err(Error::InvalidRequest { .. } | Error::Refused(_) | Error::Archived(_)) => {
            json!({"status": "refused"})
        }
        Err(error) => return Err(error.into()),
    })
}

pub(crate) async fn serialise(client: &Client, request: &Request) -> Fallible<Value> {
    let billing = client.billing();
    let result = billing.transact(transaction(&request.transaction)?).await?;
    let outcomes = client
        .create_transfers(vec![crate::ledger::transfer(&request.transfer)?])
        .await?;
    Ok(json!([
        to_string(&result)?,
        to_string(&outcomes[0])?,
        to_string(&billing.transfer(&request.transfer.id).await?)?,
        to_string(&billing.account(&request.transfer.debit).await?)?,
    ]))
}

fn found<T>(items: &[Option<T>], show: fn(&T) -> Value) -> Value {
    items.iter().map(|it| it.as_ref().map(show)).collect()
}

fn account_view(view: &AccountView) -> Value {
    let mut shown = json!(view);
    shown["id"] = shown["account"]["id"].clone();
    shown
}

pub(crate) fn transfer_view(view: &TransferView) -> Value {
    let mut shown = json!(view);
    shown["id"] = shown["transfer"]["id"].clone();
    shown["amount"] = shown["transfer"]["amount"].clone();
    shown["hold_state"] = shown["hold"]["state"].clone();
    shown
}

fn event(event: &BillingEvent) -> Value {
    let (kind, view) = match &event.body {
        Some(EventBody::TransferCreated(it)) => ("transfer_created", transfer_view(it)),
        Some(EventBody::HoldExpired(it)) => ("hold_expired", transfer_view(it)),
        Some(EventBody::AccountCreated(it)) => ("account_created", account_view(it)),
        Some(EventBody::AccountUpdated(it)) => ("account_updated", account_view(it)),
        None => ("unknown", Value::Null),
    };
    json!({"sequence": event.sequence, "kind": kind, "id": view["id"]})
}
