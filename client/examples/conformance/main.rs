//! The Rust SDK's driver for the conformance suite. The protocol is in `client/conformance/protocol.md`.

mod billing;
mod books;
mod edge;
mod ledger;
mod load;
mod meter;
mod payouts;
mod request;
mod wallets;

use std::collections::HashMap;
use std::io::Write;
use std::time::Duration;

use farthing_client::{Client, Error, Reason, TraceParent, TransferBuilder, format_id, parse_id};
use farthing_proto::convert::amount::{format_amount, parse_amount};
use futures::future::join_all;
use serde_json::{Value, json};
use tokio::sync::Mutex;

use request::{Fallible, Request, text};

#[tokio::main]
async fn main() -> Fallible<()> {
    let mut driver = Driver::default();
    for line in std::io::stdin().lines() {
        let result = driver.handle(&line?).await;
        writeln!(std::io::stdout(), "{}", response(result))?;
    }
    Ok(())
}

#[derive(Default)]
struct Driver {
    client: Option<Client>,
    default_deadline_ms: Option<u64>,
    payments: Mutex<HashMap<u128, TransferBuilder>>,
}

impl Driver {
    async fn handle(&mut self, line: &str) -> Fallible<Value> {
        let request: Request = serde_json::from_str(line)?;
        Ok(match request.op.as_str() {
            "parse_id" => json!(format_id(parse_id(&request.text)?)),
            "parse_amount" => {
                let units = parse_amount(&request.text, request.scale)?;
                json!({"units": units.to_string(), "text": format_amount(units, request.scale)})
            }
            "connect" => {
                *self = Driver::default();
                self.default_deadline_ms = request.more["default_deadline_ms"].as_u64();
                self.client = Some(connect(&request).await?);
                json!(true)
            }
            "concurrent" => {
                let results = join_all(request.calls.iter().map(|it| self.call(it))).await;
                results.into_iter().map(response).collect()
            }
            _ => self.call(&request).await?,
        })
    }

    async fn call(&self, request: &Request) -> Fallible<Value> {
        match TraceParent::parse(&request.traceparent) {
            Some(parent) => parent.scope(Box::pin(self.dispatch(request))).await,
            None => Box::pin(self.dispatch(request)).await,
        }
    }

    async fn dispatch(&self, request: &Request) -> Fallible<Value> {
        if request.op.starts_with("payouts_") {
            return payouts::call(request).await;
        }
        let client = self.client.as_ref().ok_or(Error::Closed)?;
        let deadline_ms = request.deadline_ms.or(self.default_deadline_ms);
        let client = client.with_deadline(deadline(deadline_ms));
        match request.op.as_str() {
            "pay" => self.pay(&client, request).await,
            "pay_keyed" | "assess" | "observe" | "report" => edge::call(&client, request).await,
            "serialise" => billing::serialise(&client, request).await,
            "change_wallet" | "change_stream" | "change_account_state" | "refund_transaction" => {
                wallets::write(&client.billing(), request).await
            }
            "get_wallet" | "get_stream" | "list_streams" | "list_statement" | "list_payouts" => {
                wallets::read(&client.billing(), request).await
            }
            "list_periods" | "list_liabilities" | "list_usage" | "list_journal"
            | "export_journal" | "list_declines" => books::report(&client.billing(), request).await,
            "find_transaction" | "find_by_key" | "find_payout" | "get_payment" => {
                books::find(&client.billing(), request).await
            }
            "meter" | "flush" | "settle_call" | "void_call" => {
                meter::call(&client.billing(), request).await
            }
            "load" => load::run(&client, request).await,
            "create_ledgers" | "create_accounts" | "create_transfers" => {
                ledger::write(&client, request).await
            }
            "lookup_accounts" | "lookup_transfers" | "lookup_ledgers" | "balance_at"
            | "sum_transfers" => ledger::read(&client, request).await,
            "open_accounts" | "update_accounts" | "create_transactions" | "transact" => {
                billing::write(&client.billing(), request).await
            }
            _ => billing::read(&client.billing(), request).await,
        }
    }

    async fn pay(&self, client: &Client, request: &Request) -> Fallible<Value> {
        let transfer = ledger::transfer(&request.item)?;
        let new = client
            .transfer()
            .id(transfer.id)
            .debit(transfer.debit_account_id)
            .credit(transfer.credit_account_id)
            .amount(transfer.amount)
            .ledger(transfer.ledger)
            .code(transfer.code);
        let new = if request.resumed { new.resumed() } else { new };
        // Clones of a builder share its memory of lost responses.
        let payment = self
            .payments
            .lock()
            .await
            .entry(transfer.id.0)
            .or_insert(new)
            .clone();
        Ok(edge::paid(
            &edge::connect(client, request)?.pay(&payment).await?,
        ))
    }
}

fn deadline(deadline_ms: Option<u64>) -> Duration {
    Duration::from_millis(deadline_ms.unwrap_or(10_000))
}

async fn connect(request: &Request) -> Fallible<Client> {
    let mut builder = Client::builder()
        .endpoints(&request.endpoints)
        .deadline(deadline(request.deadline_ms));
    if let Some(identity) = &request.identity {
        builder = builder.identity(identity);
    }
    if let Some(pem) = &request.pem {
        builder = builder.identity_pem(text(pem, "ca"), text(pem, "certificate"), text(pem, "key"));
    }
    if let Some(key) = &request.api_key {
        builder = builder.api_key(key);
    }
    if let Some(id) = &request.cluster_id {
        builder = builder.cluster_id(parse_id(id)?);
    }
    if let Some(bytes) = request.queue_bytes {
        builder = builder.queue_bytes_max(bytes);
    }
    if let Some(address) = request.more["metering_edge"].as_str() {
        builder = builder.metering_edge(address);
    }
    if request.more["on_unsettled"] == true {
        builder = builder.on_unsettled(meter::handle);
    }
    Ok(builder.connect().await?)
}

/// Adds the protocol's times, which are whole seconds.
fn with_seconds(mut value: Value) -> Value {
    for name in ["resets_at", "starts_at", "used_at"] {
        if let Some(ns) = value[name].as_u64() {
            value[format!("{name}_s")] = json!(ns / 1_000_000_000);
        }
    }
    match value {
        Value::Array(items) => items.into_iter().map(with_seconds).collect(),
        Value::Object(fields) => fields
            .into_iter()
            .map(|(name, field)| (name, with_seconds(field)))
            .collect(),
        other => other,
    }
}

fn response(result: Fallible<Value>) -> Value {
    let error = match result {
        Ok(value) => return json!({"ok": with_seconds(value)}),
        Err(error) => error,
    };
    let of_sdk = error.downcast_ref::<Error>();
    let kind = match of_sdk {
        None | Some(Error::InvalidRequest { .. } | Error::TooLarge { .. } | Error::Amount(_)) => {
            "invalid"
        }
        Some(Error::Unsettled(unsettled)) => return meter::unsettled(unsettled),
        Some(Error::AlreadyMetered { payment, .. }) => {
            return json!({"error": "already_metered", "payment": with_seconds(json!(payment))});
        }
        Some(Error::UnknownOutcome { .. }) => "unknown_outcome",
        Some(Error::Archived(_)) => "archived",
        Some(Error::Identity { .. } | Error::CertificateRequired { .. }) => "identity",
        Some(Error::ClusterMismatch { .. }) => "cluster_mismatch",
        Some(Error::NotReachable { .. }) => "not_reachable",
        Some(Error::Overloaded { .. }) => "overloaded",
        Some(Error::Deadline { .. }) => "deadline",
        Some(Error::Closed) => "closed",
        Some(Error::Declined { .. }) => "declined",
        Some(_) => "refused",
    };
    let reason = of_sdk
        .and_then(Error::reason)
        .map(Reason::as_str)
        .or_else(|| of_sdk?.declined());
    let is_conflict = of_sdk.is_some_and(Error::is_key_conflict);
    let cause = of_sdk.and_then(Error::decline_cause);
    json!({"error": kind, "reason": reason, "cause": cause, "key_conflict": is_conflict, "message": error.to_string()})
}
