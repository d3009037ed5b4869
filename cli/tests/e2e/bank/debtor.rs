//! The paying account that an HTTP rail sends.

use farthing_rails::order::Order;
use farthing_rails::registry::Kind;
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpListener;

use super::*;

const EXAMPLE: &str = include_str!("../../../../services/rails/rails.example.toml");
const OTHER: &str = "DE89370400440532013000";

/// The request for one order on a rail of the example.
async fn request(name: &str, has_debtor: bool, payer: &str) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let mut registry = Registry::load(EXAMPLE).unwrap();
    registry.rails.retain(|it| it.name == name);
    let settings = &mut registry.rails[0].settings;
    let endpoint = settings["endpoint"].as_table_mut().unwrap();
    endpoint.clear();
    endpoint.insert("url".to_owned(), url.into());
    endpoint.insert("timeout_ms".to_owned(), 60_000_i64.into());
    endpoint.insert("connect_timeout_ms".to_owned(), 60_000_i64.into());
    if !has_debtor {
        settings.remove("debtor");
    }
    let party = |account: &str| Party {
        name: "Example BV".to_owned(),
        account: account.to_owned(),
        bank: String::new(),
    };
    let now = 1_791_190_800_000_000_000;
    let order = Order {
        id: 1,
        currency: "EUR".parse().unwrap(),
        amount: 100,
        remittance: String::new(),
        valid_until: now + 600_000_000_000,
        debtor: party(payer),
        creditor: party(OTHER),
    };
    let adapter = settle::adapters(&registry).unwrap().remove(name).unwrap();
    let receive = async {
        let (mut stream, _) = listener.accept().await.unwrap();
        let mut bytes = Vec::new();
        while !bytes.ends_with(b"</Document>") {
            bytes.push(stream.read_u8().await.unwrap());
        }
        String::from_utf8(bytes).unwrap()
    };
    tokio::select! {
        text = receive => text,
        result = adapter.send(&order, now) => panic!("{result:?}"),
    }
}

#[tokio::test]
async fn the_example_rails_send_their_own_account_and_older_settings_the_payers() {
    for rail in Registry::load(EXAMPLE).unwrap().rails {
        if matches!(rail.adapter, Kind::Instant) {
            let text = request(&rail.name, true, "0").await;
            assert!(
                text.contains(&format!("<DbtrAcct><Id><IBAN>{IBAN}")),
                "{text}"
            );
        }
    }
    let text = request("sepa-credit", false, OTHER).await;
    assert!(
        text.contains(&format!("<DbtrAcct><Id><IBAN>{OTHER}")),
        "{text}"
    );
}
