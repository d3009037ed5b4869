use farthing_client::billing::{Leg, Money, NewAccount, Transaction};
use farthing_client::{Client, Ledger};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let client = Client::builder()
        .endpoint(std::env::var("FARTHING_ENDPOINTS")?)
        .identity(std::env::var("FARTHING_IDENTITY")?)
        .connect()
        .await?;
    client.create_ledgers(&[Ledger::new(840, "USD", 6)]).await?;
    let billing = client.billing();
    let usd = billing.ledger_of("USD").await?;
    for name in ["bank", "revenue"] {
        billing.open_account(NewAccount::named(name, usd)).await?;
    }
    let wallet = NewAccount::named("users:42", usd).prepaid();
    billing.open_account(wallet).await?;

    let money = |text: &str| text.parse::<Money>();
    let book = |key: &str, leg: Leg| billing.transact(Transaction::new(key).leg(leg));
    book("top-up/1", Leg::transfer("bank", "users:42", money("5")?)).await?;
    let hold = Leg::hold("users:42", "revenue", money("0.01")?);
    book("hold/1", hold.timeout_s(300)).await?;
    book("settle/1", Leg::settle_by_key("hold/1", money("0.0042")?)).await?;
    let refund = Leg::refund_by_key("settle/1").amount(money("0.001")?);
    book("refund/1", refund).await?;

    let wallet = billing.wallet("users:42").await?.ok_or("no wallet")?;
    assert_eq!(wallet.cash, "4.996800");
    let found = billing.payments_by_key("hold/1", None).await?;
    assert_eq!(found.payments[0].status, "partly_refunded");

    let too_much = book("hold/2", Leg::hold("users:42", "revenue", money("100")?)).await;
    assert_eq!(too_much.unwrap_err().declined(), Some("exceeds_credits"));
    Ok(())
}
