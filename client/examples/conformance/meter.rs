//! The metering helper.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};

use farthing_client::billing::{Billing, CallCost, Meter, MeteredCall, Unsettled, wire};
use serde_json::{Value, json};

use crate::billing::share;
use crate::request::{Fallible, Request, each, money, time};
use crate::response;

static HANDLED: Mutex<Vec<Value>> = Mutex::new(Vec::new());

pub(crate) fn handle(unsettled: Unsettled) {
    let shown = response(Err(
        farthing_client::Error::Unsettled(Box::new(unsettled)).into()
    ));
    HANDLED
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .push(shown);
}

pub(crate) async fn call(billing: &Billing, request: &Request) -> Fallible<Value> {
    let (key, more) = (request.field("key"), &request.more);
    Ok(match request.op.as_str() {
        "meter" => match hold(billing, request).await {
            Ok(call) => {
                let mut shown = work(billing, call, more)
                    .await
                    .unwrap_or_else(|error| json!({"failure": response(Err(error))}));
                shown["ran"] = json!(true);
                shown
            }
            Err(error) => json!({"ran": false, "failure": response(Err(error))}),
        },
        "settle_call" => {
            let mut call =
                CallCost::new(key, money(more, "cost")?).shares(each(list(more, "shares"), share)?);
            call.quantities = quantities(more)?;
            call.used_at = more["used_at"].as_str().map(time).transpose()?;
            json!(billing.settle_call(call).await?)
        }
        "void_call" => {
            billing.void_call(&key).await?;
            json!(true)
        }
        _ => {
            billing.flush().await?;
            let mut handled = HANDLED.lock().unwrap_or_else(PoisonError::into_inner);
            json!({"handled": std::mem::take(&mut *handled)})
        }
    })
}

async fn hold(billing: &Billing, request: &Request) -> Fallible<MeteredCall> {
    let more = &request.more;
    let spenders: Option<Vec<String>> = serde_json::from_value(more["spenders"].clone())?;
    let estimate = money(more, "estimate")?;
    let mut meter = Meter::new(
        request.field("key"),
        &request.debit,
        &request.credit,
        estimate,
    )
    .shares(each(list(more, "shares"), share)?)
    .spenders(spenders.unwrap_or_default())
    .description(request.field("description"));
    for (key, value) in &request.metadata {
        meter = meter.metadata(key, value);
    }
    if let Some(seconds) = more["timeout_s"].as_i64() {
        meter = meter.timeout_s(seconds.try_into()?);
    }
    Ok(billing.meter(meter).await?)
}

/// Failure and cancellation both drop the call, which then ends in the background.
async fn work(billing: &Billing, mut call: MeteredCall, script: &Value) -> Fallible<Value> {
    let charged = list(script, "charges")
        .iter()
        .try_for_each(|charge| -> Fallible<()> {
            let quantities = quantities(charge)?;
            let pairs = quantities
                .iter()
                .map(|(name, count)| (name.as_str(), *count));
            Ok(call.charge(money(charge, "cost")?, &Vec::from_iter(pairs))?)
        });
    let is_background = script["background"] == true;
    let failure = match (charged, script["end"].as_str()) {
        (Err(error), _) => response(Err(error)),
        (Ok(()), Some("fail")) => json!({"error": "work"}),
        (Ok(()), Some(_)) => json!({"error": "cancelled"}),
        (Ok(()), None) if is_background => {
            call.finish_in_background().await?;
            return Ok(json!({}));
        }
        (Ok(()), None) => return Ok(json!({"result": call.finish().await?})),
    };
    drop(call);
    billing.flush().await?;
    Ok(json!({"failure": failure}))
}

fn list<'a>(object: &'a Value, name: &str) -> &'a [Value] {
    object[name].as_array().map_or(&[], Vec::as_slice)
}

fn quantities(object: &Value) -> Fallible<BTreeMap<String, u64>> {
    let given: Option<_> = serde_json::from_value(object["quantities"].clone())?;
    Ok(given.unwrap_or_default())
}

pub(crate) fn unsettled(Unsettled { call, cause, .. }: &Unsettled) -> Value {
    let shares = call.shares.iter().cloned().map(wire::Share::from);
    let shares = shares.map(|share| match share.size {
        Some(wire::share::Size::Percent(percent)) => {
            json!({"account": share.account, "percent": percent})
        }
        Some(wire::share::Size::Amount(amount)) => {
            json!({"account": share.account, "amount": amount})
        }
        None => Value::Null,
    });
    json!({
        "error": "unsettled",
        "key": call.key,
        "cost": call.cost.to_string(),
        "shares": Vec::from_iter(shares),
        "quantities": call.quantities,
        "cause": response(Err(cause.clone().into())),
    })
}
