use chrono::DateTime;

use super::*;
use crate::iso20022::{CreditTransfers, pain001};

const GERMAN: &str = "DE89370400440532013000";
const SWISS: &str = "CH9300762011623852957";

fn holder(account: &str) -> Party {
    Party {
        name: "Nguyễn Thị Lan".to_owned(),
        account: account.to_owned(),
        bank: String::new(),
    }
}

fn sepa() -> Profile {
    Profile {
        debtor: Some(holder("NL91ABNA0417164300")),
        ..Profile::default()
    }
}

fn order(account: &str, remittance: &str) -> Order {
    Order {
        id: 1,
        currency: "EUR".parse().unwrap(),
        amount: 100,
        debtor: holder("0"),
        creditor: holder(account),
        remittance: remittance.to_owned(),
        valid_until: u64::MAX,
    }
}

/// The order as pain.001 and as pacs.008.
fn messages(profile: &Profile, order: &Order, details: &Details) -> [String; 2] {
    let message = CreditTransfers {
        message_id: "M".to_owned(),
        created: DateTime::default(),
        settlement: None,
        transfers: vec![profile.transfer(order, details).unwrap()],
    };
    let details = std::slice::from_ref(details);
    let pain = pain001::write_as(
        profile,
        "M",
        message.created,
        NaiveDate::default(),
        &message.transfers,
        details,
    )
    .unwrap();
    let pacs = message.write_as(profile, details).unwrap();
    assert_eq!(CreditTransfers::read(&pacs).unwrap(), message);
    [pain, pacs].map(|bytes| String::from_utf8(bytes).unwrap())
}

#[test]
fn payees_that_sepa_cannot_reach_are_refused() {
    for (account, expected) in [
        ("TR330006100519786457841326", "outside SEPA"),
        (SWISS, "debtor_address"),
        ("GB29NWBK60161331926819", "debtor_address"),
    ] {
        let order = order(account, "");
        let failure = sepa().transfer(&order, Details::NONE).unwrap_err();
        assert!(failure.message.contains(expected), "{failure}");
        assert!(Profile::default().transfer(&order, Details::NONE).is_ok());
    }
}

#[test]
fn a_swiss_payment_has_both_addresses() {
    let profile = Profile {
        debtor_address: Some(Address::new("Amsterdam", "NL")),
        ..sepa()
    };
    let address = Address {
        street: "Seeweg".to_owned(),
        building_number: "1".to_owned(),
        postal_code: "8001".to_owned(),
        region: "ZH".to_owned(),
        ..Address::new("Zürich", "CH")
    };
    let ours = "<PstlAdr><TwnNm>Amsterdam</TwnNm><Ctry>NL</Ctry></PstlAdr></Dbtr>";
    let theirs = "<Cdtr><Nm>Nguyen Thi Lan</Nm><PstlAdr><StrtNm>Seeweg</StrtNm><BldgNb>1</BldgNb><PstCd>8001</PstCd>\
                  <TwnNm>Zurich</TwnNm><CtrySubDvsn>ZH</CtrySubDvsn><Ctry>CH</Ctry></PstlAdr></Cdtr>";
    for xml in messages(
        &profile,
        &order(SWISS, ""),
        &Details::new(Some(address), None),
    ) {
        assert!(xml.contains(ours) && xml.contains(theirs), "{xml}");
    }
}

#[test]
fn a_creditor_reference_is_structured() {
    let structured = "<RmtInf><Strd><CdtrRefInf><Tp><CdOrPrtry><Cd>SCOR</Cd></CdOrPrtry><Issr>ISO</Issr></Tp>\
                      <Ref>RF18539007547034</Ref></CdtrRefInf></Strd></RmtInf>";
    for (text, given, expected) in [
        ("Invoice 7", Some("rf18 539007547034"), structured),
        ("RF18 5390 0754 7034", None, structured),
        ("RF19539007547034", None, "<Ustrd>RF19539007547034</Ustrd>"),
    ] {
        let details = Details::new(None, given.map(str::to_owned));
        for xml in messages(&sepa(), &order(GERMAN, text), &details) {
            assert!(xml.contains(expected), "{xml}");
        }
    }
}

#[test]
fn only_instant_payments_execute_while_target_is_closed() {
    let instant = Profile {
        local_instrument: Some("INST".to_owned()),
        ..sepa()
    };
    for (today, expected) in [
        ("2027-01-01", "2027-01-04"),
        ("2027-01-05", "2027-01-05"),
        ("2027-01-09", "2027-01-11"),
        ("2027-03-26", "2027-03-30"),
    ] {
        let noon = DateTime::parse_from_rfc3339(&format!("{today}T12:00:00Z")).unwrap();
        let now = noon.timestamp_nanos_opt().unwrap() as u64;
        let date = |profile: &Profile| {
            profile
                .execution_date(&Calendar::default(), "EUR".parse().unwrap(), now)
                .to_string()
        };
        assert_eq!(date(&sepa()), expected);
        assert_eq!(date(&instant), today);
    }
}

#[test]
fn a_name_that_no_file_can_carry_is_refused_before_routing() {
    let euro = "EUR".parse().unwrap();
    assert_eq!(sepa().refusal(&holder(GERMAN), euro), None);
    let payee = Party {
        name: "山田".to_owned(),
        ..holder(GERMAN)
    };
    assert!(sepa().refusal(&payee, euro).unwrap().contains("name"));
}

#[test]
fn sepa_names_a_bank_only_by_its_bic() {
    let urgent = Profile {
        service_level: Some("URGP".to_owned()),
        ..sepa()
    };
    for (mut profile, bank, is_sent) in [
        (sepa(), "37040044", false),
        (sepa(), "37-04-00", false),
        (Profile::default(), "37040044", false),
        (sepa(), "COBADEFF", true),
        (urgent, "37040044", true),
    ] {
        let mut order = order(GERMAN, "");
        for party in profile.debtor.iter_mut().chain([&mut order.creditor]) {
            party.bank = bank.to_owned();
        }
        for xml in messages(&profile, &order, Details::NONE) {
            assert_eq!(xml.contains(&format!(">{bank}<")), is_sent, "{xml}");
        }
    }
}
