//! Payouts through the gateway.

use farthing_client::payouts::{NewPayout, Party, PayoutFilter, Payouts};
use futures::TryStreamExt;
use serde_json::{Value, json};

use crate::request::{Fallible, Request, money, text};

pub(crate) async fn call(request: &Request) -> Fallible<Value> {
    let (url, more) = (request.field("gateway"), &request.more);
    let api_key = request.api_key.as_deref().unwrap_or_default();
    let payouts = match more["ca"].as_str() {
        Some(path) => Payouts::with_ca(&url, api_key, std::fs::read(path)?)?,
        None => Payouts::new(&url, api_key)?,
    };
    let payouts = payouts.with_deadline(crate::deadline(request.deadline_ms));
    Ok(match request.op.as_str() {
        "payouts_create" => {
            let party =
                |role: &str| Party::new(text(&more[role], "name"), text(&more[role], "account"));
            let new = NewPayout::new(
                request.field("debit_account"),
                money(more, "amount")?,
                request.field("currency"),
                party("payer"),
                party("payee"),
            )
            .remittance(request.field("remittance"));
            json!(payouts.create(&request.field("key"), &new).await?)
        }
        "payouts_get" => json!(payouts.get(&request.field("id")).await?),
        "payouts_cancel" => json!(payouts.cancel(&request.field("id")).await?),
        "payouts_list" => {
            let mut filter = PayoutFilter::default();
            if let Some(account) = &request.account {
                filter = filter.account(account);
            }
            if let Some(status) = more["status"].as_str() {
                filter = filter.status(status);
            }
            if request.size > 0 {
                filter = filter.page_size(request.size);
            }
            json!(payouts.list(filter).try_collect::<Vec<_>>().await?)
        }
        other => return Err(format!("unknown operation {other}").into()),
    })
}
