//! `farthing events tail --decoded`.

use farthing_client::Client;
use farthing_client::billing::{DecodedEvent, PollDecodedEventsRequest};
use serde_json::Value;

use super::tail::{read_failure, write};
use crate::cli::values::moment_text;
use crate::connect::may_pass;
use crate::failure::{Code, Failure};
use crate::output::{self, Format, Printer};

/// Prints events until the request ends or standard output is closed.
pub(super) async fn follow(
    client: &Client,
    request: PollDecodedEventsRequest,
    printer: Printer,
) -> Result<(), Failure> {
    let mut events = client.billing().follow_decoded(request);
    loop {
        let line = match events.next().await {
            Ok(Some(event)) if printer.format() == Format::Json => {
                output::printable_json(event.json)
            }
            Ok(Some(event)) => output::printable(&text(&event)?),
            Ok(None) => return Ok(()),
            Err(error) if may_pass(&error) => {
                output::tell(format!("no node is serving events, retrying: {error}"));
                continue;
            }
            Err(error) => return Err(read_failure(error)),
        };
        if !write(&(line + "\n"))? {
            return Ok(());
        }
    }
}

/// The legs, the balances and the fields of the event's object. It needs no knowledge of kinds, so new ones are shown too.
fn text(event: &DecodedEvent) -> Result<String, Failure> {
    let json: Value = serde_json::from_str(&event.json)
        .map_err(|error| Failure::new(Code::Internal, "cannot read an event").because(error))?;
    let list = |name: &str| json[name].as_array().into_iter().flatten();
    let mut parts = vec![format!(
        "{:>10}  {}  {:<19}",
        event.sequence,
        moment_text(event.timestamp),
        event.kind
    )];
    parts.extend(list("legs").map(|leg| {
        let words = [
            first_of(leg, &["kind"]),
            first_of(leg, &["amount"]),
            leg["currency"].as_str().unwrap_or("units"),
            first_of(
                leg,
                &[
                    "debit_account_name",
                    "debit_account_label",
                    "debit_account_id",
                ],
            ),
            "->",
            first_of(
                leg,
                &[
                    "credit_account_name",
                    "credit_account_label",
                    "credit_account_id",
                ],
            ),
        ];
        let grants = leg["grants"].as_array().into_iter().flatten().map(|part| {
            format!(
                ", {} of grant {}",
                first_of(part, &["amount"]),
                first_of(part, &["grant_id"])
            )
        });
        let spenders = match leg["spenders"].as_array() {
            Some(labels) => labels,
            None => std::slice::from_ref(&leg["spender"]),
        };
        let spenders = spenders
            .iter()
            .filter_map(Value::as_str)
            .map(|label| format!(", spender {label}"));
        let label = leg["label"].as_str().map(|label| format!(" ({label})"));
        words.join(" ")
            + &label
                .into_iter()
                .chain(grants)
                .chain(spenders)
                .collect::<String>()
    }));
    parts.extend(list("balances").map(|after| {
        format!(
            "[{} {}]",
            first_of(after, &["name", "account_id"]),
            first_of(after, &["balance"])
        )
    }));
    // The subject of a wallet's or payee's event is its account.
    let object = json
        .get("wallet")
        .or(json.get("payee"))
        .unwrap_or(&json[event.subject.split('/').next().unwrap_or_default()]);
    for (name, value) in object.as_object().into_iter().flatten() {
        let value = value.to_string();
        if !["null", "false", "\"\"", "{}", "[]"].contains(&value.as_str()) {
            parts.push(format!("{name}={value}"));
        }
    }
    Ok(parts.join("  "))
}

fn first_of<'a>(object: &'a Value, fields: &[&str]) -> &'a str {
    fields
        .iter()
        .find_map(|field| object[field].as_str())
        .unwrap_or_default()
}
