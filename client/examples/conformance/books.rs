//! Reports and lookups.

use farthing_client::billing::{
    Billing, Grouping, ListDeclinesRequest, ListJournalRequest, ListLiabilitiesRequest,
    ListPeriodsRequest, ListUsageRequest, PageRequest, ReportAccounts, ReportRange,
    TransactionView, UsagePage, UsageRow, quantity_sums,
};
use futures::TryStreamExt;
use serde_json::{Value, json};

use crate::billing::transfer_view;
use crate::request::{Fallible, Request, each, text};

pub(crate) async fn report(billing: &Billing, request: &Request) -> Fallible<Value> {
    let more = &request.more;
    let (accounts, range) = (accounts(&more["accounts"])?, range(&more["range"]));
    let page = Some(PageRequest {
        size: request.size,
        ..Default::default()
    });
    Ok(match request.op.as_str() {
        "list_periods" => {
            let query = ListPeriodsRequest {
                accounts,
                range,
                page,
                ..Default::default()
            };
            json!(billing.all(query).await?)
        }
        "list_liabilities" => {
            let query = ListLiabilitiesRequest {
                accounts,
                as_of: request.field("as_of"),
                time_zone: request.field("time_zone"),
                page,
                ..Default::default()
            };
            json!(billing.all(query).await?)
        }
        "list_usage" => {
            let keys: Option<_> = serde_json::from_value(more["metadata_keys"].clone())?;
            let query = ListUsageRequest {
                accounts,
                range,
                by_transaction: more["by_transaction"] == true,
                by_spender: more["by_spender"] == true,
                spender_prefix: request.field("spender_prefix"),
                by_booking_time: more["by_booking_time"] == true,
                only_paid_quantities: more["only_paid_quantities"] == true,
                metadata_keys: keys.unwrap_or_default(),
                page,
                ..Default::default()
            };
            let pages: Vec<UsagePage> = billing.pages(query).try_collect().await?;
            let last = pages.last().ok_or("the report has no page")?;
            let mut shown = json!(last);
            shown["progress"] = json!(last.progress.map(|it| it.fraction));
            let rows = Vec::from_iter(pages.iter().flat_map(|it| &it.rows));
            shown["rows"] = json!(each(&rows, |row| usage_row(row))?);
            shown
        }
        "list_declines" => {
            let query = ListDeclinesRequest {
                account: request.account.clone().unwrap_or_default(),
                range,
                page,
                ..Default::default()
            };
            json!(billing.all(query).await?)
        }
        op => {
            let query = ListJournalRequest {
                accounts,
                range,
                include_opening: more["include_opening"] == true,
                decimals: serde_json::from_value(more["decimals"].clone())?,
                format: request.field("format"),
                page,
                ..Default::default()
            };
            if op == "list_journal" {
                return Ok(json!(billing.all(query).await?));
            }
            let parts = billing.pages(query).map_ok(|page| page.text);
            json!(parts.try_collect::<String>().await?)
        }
    })
}

pub(crate) async fn find(billing: &Billing, request: &Request) -> Fallible<Value> {
    let id = request.field("id");
    let client = request.more["client"].as_str();
    Ok(match request.op.as_str() {
        "find_transaction" => json!(billing.find_transaction(&id).await?.as_ref().map(view)),
        "find_payout" => json!(billing.find_payout(&id).await?),
        "get_payment" => match request.more["key"].as_str() {
            None => json!(billing.payment(&id).await?),
            Some(key) => match &billing.payments_by_key(key, client).await?.payments[..] {
                [] => Value::Null,
                [payment] => json!(payment),
                _ => return Err("the key has several payments".into()),
            },
        },
        _ => {
            let found = billing.find_by_key(&request.field("key"), client).await?;
            let transactions: Value = found.transactions.iter().map(view).collect();
            json!({"transactions": transactions, "searched": found.searched})
        }
    })
}

fn usage_row(row: &UsageRow) -> Fallible<Value> {
    let mut shown = json!(row);
    for (name, sum) in quantity_sums(row)? {
        shown["quantities"][name] = serde_json::to_value(sum)?;
    }
    Ok(shown)
}

fn view(transaction: &TransactionView) -> Value {
    let mut shown = json!(transaction);
    shown["legs"] = transaction.legs.iter().map(transfer_view).collect();
    shown
}

fn accounts(it: &Value) -> Fallible<Option<ReportAccounts>> {
    let number = |name: &str| u32::try_from(it[name].as_u64().unwrap_or(0));
    let grouping = format!("GROUPING_{}", text(it, "group_by").to_uppercase());
    Ok(Some(ReportAccounts {
        account: text(it, "account"),
        name_prefix: text(it, "name_prefix"),
        ledger: number("ledger")?,
        code: number("code")?,
        group_by: Grouping::from_str_name(&grouping).map_or(0, i32::from),
        name_depth: number("name_depth")?,
        account_key: text(it, "account_key"),
    }))
}

fn range(it: &Value) -> Option<ReportRange> {
    it.is_object().then(|| ReportRange {
        since: text(it, "since"),
        until: text(it, "until"),
        period: text(it, "period"),
        time_zone: text(it, "time_zone"),
    })
}
