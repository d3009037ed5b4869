//! Workers write the payout record as release 0.3.0 did, and nodes read the same values from it.

use farthing_client::services::payout::{PHASES, Record, payer};
use farthing_ledger::{AccountId, Transfer, TransferFlags, TransferId};
use farthing_rails::workflow::{Workflow, books};

const PART: &str = "00000000-0000-0000-0000-000000000015";
const ATTEMPT: &str = concat!(
    r#""rail":"sepa","order":"00000000-0000-0000-0000-000000000016","reserve":"00000000-0000-0000-0000-000000000017","#,
    r#""fee":3,"at":1001,"valid_until":1002,"ask_at":1003,"accepted":true,"asked":2"#,
);

/// A record with every optional field, each with a value of its own.
fn record(phase: &str) -> String {
    let fields = match phase {
        "ready" => r#","at":1001,"rail":"ach""#.to_owned(),
        "sent" => format!(",{ATTEMPT}"),
        "review" => String::new(),
        "paid" => format!(r#","attempt":{{{ATTEMPT}}},"at":1004,"watch_until":1005"#),
        "divided" => format!(r#","parts":["{PART}"]"#),
        _ => r#","at":1004"#.to_owned(),
    };
    [
        r#"{"id":"00000000-0000-0000-0000-000000000005","payment":{"account":"00000000-0000-0000-0000-000000000009","#,
        r#""ledger":978,"code":7,"currency":"EUR","amount":1257,"debtor":{"name":"Shop","account":"NL91","bank":"ABNANL2A"},"#,
        r#""creditor":{"name":"Zoë","account":"DE89","bank":""},"remittance":"Invoice 7","deadline_s":60,"rail":"instant"},"#,
        r#""unit":100,"hold":"00000000-0000-0000-0000-000000000006","since":1000,"slot":3,"#,
        &format!(r#""phase":{{"is":"{phase}"{fields}}},"attempts":4,"patience":1,"shares":2,"avoid":[["ach",2000]],"#),
        r#""history":[{"at":1000,"rail":"ach","class":"unknown_outcome","then":"switch"}]}"#,
    ]
    .concat()
}

#[test]
fn workers_keep_the_stored_bytes() {
    for phase in PHASES {
        let full = record(phase);
        let minimal = full
            .replace(r#","rail":"instant""#, "")
            .replace(r#""patience":1,"shares":2,"avoid":[["ach",2000]],"#, "");
        for text in [full, minimal] {
            let workflow = Workflow::from_bytes(text.as_bytes()).unwrap();
            assert_eq!(workflow.phase.name(), phase);
            assert_eq!(String::from_utf8(workflow.to_bytes()).unwrap(), text);
        }
    }
}

#[test]
fn nodes_read_what_workers_write() {
    let hold = Transfer {
        id: TransferId(6),
        debit_account_id: AccountId(9),
        credit_account_id: books::transit_account(978),
        amount: 125_700,
        user_data_128: 5,
        ledger: 978,
        code: 7,
        flags: TransferFlags::PENDING,
        ..Transfer::default()
    };
    let mut funded = Vec::new();
    for phase in PHASES {
        let workflow = Workflow::from_bytes(record(phase).as_bytes()).unwrap();
        let bytes = workflow.to_bytes();
        let read = Record::parse(&bytes).unwrap();
        funded.extend(read.needs_hold().then_some(phase));
        assert_eq!([read.hold_transfer(), books::hold(&workflow)], [hold; 2]);
        assert_eq!(payer(&bytes), Some(AccountId(9)));
        assert_eq!(
            serde_json::to_value(read.payment).unwrap(),
            serde_json::to_value(workflow.payment).unwrap()
        );
        assert_eq!(read.phase.is, phase);
        assert_eq!(
            read.phase.attempt.map(|attempt| attempt.rail).as_deref(),
            (phase == "paid").then_some("sepa")
        );
        assert_eq!(
            read.phase.parts,
            (phase == "divided").then_some(PART).as_slice()
        );
        assert_eq!(read.history[0].class, "unknown_outcome");
    }
    assert_eq!(funded, ["ready", "sent", "review"]);
}

#[test]
fn nodes_read_every_record_that_workers_accept() {
    // The text to replace, its replacement, and whether workers and nodes then read the record.
    for (old, new, worker, node) in [
        (r#""attempts":4,"#, "", true, true),
        (r#""remittance":"Invoice 7","#, "", true, true),
        (r#""history""#, r#""newer""#, true, true),
        (r#""review""#, r#""newer""#, false, true),
        (r#""unknown_outcome""#, r#""newer""#, false, true),
        (r#""EUR""#, r#""euro""#, false, true),
        (r#""code":7"#, r#""code":7,"newer":1"#, false, false),
        (r#""unit":100,"#, "", false, false),
        (r#""unit":100"#, r#""unit":100,"unit":1"#, false, false),
        ("1257", "-1257", false, false),
    ] {
        assert!(record("review").contains(old));
        let bytes = record("review").replace(old, new).into_bytes();
        assert_eq!(Workflow::from_bytes(&bytes).is_some(), worker, "{old}");
        assert_eq!(Record::parse(&bytes).is_some(), node, "{old}");
        assert_eq!(payer(&bytes), Some(AccountId(9)), "{old}");
    }
}
