use farthing_client::billing::{Leg, Meter, Money, NewAccount, Transaction};
use farthing_client::{Client, Error};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let client = Client::builder()
        .endpoint(std::env::var("FARTHING_ENDPOINTS")?)
        .identity(std::env::var("FARTHING_IDENTITY")?)
        .connect()
        .await?;
    let billing = client.billing();
    let usd = billing.ledger_of("USD").await?;
    for name in ["bank", "revenue"] {
        billing.open_account(NewAccount::named(name, usd)).await?;
    }
    let wallet = NewAccount::named("users:42", usd).prepaid();
    billing.open_account(wallet).await?;

    let money = |text: &str| text.parse::<Money>();
    let book = |key: &str, leg: Leg| billing.transact(Transaction::new(key).leg(leg));
    book("top-up-1", Leg::transfer("bank", "users:42", money("5")?)).await?;

    let meter = Meter::new("call-1", "users:42", "revenue", money("0.01")?);
    match billing.meter(meter.metadata("model", "small")).await {
        Ok(mut call) => {
            // Run the model here.
            call.charge(money("0.0042")?, &[("input_tokens", 28_000)])?;
            call.finish().await?;
        }
        Err(Error::AlreadyMetered { .. }) => eprintln!("this call has already run"),
        Err(error) => return Err(error.into()),
    }

    let refund = Leg::refund_by_key("call-1").amount(money("0.001")?);
    book("refund-1", refund).await?;
    let wallet = billing.wallet("users:42").await?.ok_or("no wallet")?;
    assert_eq!(wallet.cash, "4.996800000");

    let too_much = Leg::transfer("users:42", "revenue", money("100")?);
    let error = book("order-1", too_much).await.unwrap_err();
    assert_eq!(error.declined(), Some("exceeds_credits"));
    billing.flush().await?;
    Ok(())
}
