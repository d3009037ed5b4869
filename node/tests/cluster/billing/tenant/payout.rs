//! The request that starts a payout, as an SDK sends it.

use farthing_ledger::custody::{TRANSIT_CODE, payout_key};
use farthing_ledger::{Account, RecordFlags, RecordItem, VERSION_ABSENT};
use farthing_proto::packed::{accounts_section, records_section, transfers_section};
use farthing_proto::services::{account, payout};
use serde_json::json;

use super::USD;
use crate::support::{Client, fresh_id, uuid};

/// The namespace with a slot for each open payout.
const DIRECTORY: u32 = 8;

/// Opens the account that the holds of payouts credit.
pub(super) async fn prepare(client: &Client) {
    let transit = Account {
        id: account("transit", Some(""), USD),
        ledger: USD,
        code: TRANSIT_CODE,
        ..Account::default()
    };
    client
        .submit(vec![accounts_section(&[transit])])
        .await
        .unwrap();
}

/// The id of the payout's hold, if the ledger accepts it.
pub(super) async fn request(client: &Client, payer: u128, cents: i64, slot: u32) -> Option<String> {
    let (id, party) = (
        fresh_id(),
        json!({"name": "Acme", "account": "1", "bank": ""}),
    );
    let value = json!({
        "id": uuid(id), "hold": uuid(id), "unit": 1, "since": 1, "slot": slot, "attempts": 0, "history": [],
        "phase": {"is": "ready", "at": 1},
        "safety": {"orders": 0},
        "payment": {
            "account": uuid(payer), "ledger": USD, "code": 1, "currency": "USD", "amount": cents,
            "debtor": party, "creditor": party, "remittance": "", "deadline_s": 60,
        },
    })
    .to_string();
    let hold = payout::Record::parse(value.as_bytes())
        .unwrap()
        .hold_transfer();
    let (key, slot) = (payout_key(id).unwrap(), slot.to_be_bytes());
    let listing = [&1_u64.to_le_bytes()[..], &id.to_le_bytes()].concat();
    let records = [
        (key.namespace(), key.key(), value.as_bytes()),
        (DIRECTORY, &slot[..], &listing[..]),
    ]
    .map(|(namespace, key, value)| RecordItem {
        operation_id: fresh_id(),
        expected_version: VERSION_ABSENT,
        namespace,
        flags: RecordFlags::LINKED,
        reserved: 0,
        key,
        value,
    });
    let sections = vec![records_section(&records), transfers_section(&[hold])];
    let (results, _) = super::requests::answer(client.submit(sections).await)?;
    (results[1][0].status == 0).then(|| uuid(id))
}
