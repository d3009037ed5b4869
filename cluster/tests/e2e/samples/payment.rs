use farthing_client::billing::{Leg, Money, NewAccount, Transaction};
use farthing_client::{Client, Ledger};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let client = Client::builder()
        .endpoint(std::env::var("FARTHING_ENDPOINTS")?)
        .identity(std::env::var("FARTHING_IDENTITY")?)
        .connect()
        .await?;
    Ok(charge(&client).await?)
}

async fn charge(client: &Client) -> Result<(), farthing_client::Error> {
    client.create_ledgers(&[Ledger::new(840, "USD", 2)]).await?;
    let billing = client.billing();
    for name in ["users:42", "revenue"] {
        billing.open_account(NewAccount::named(name, 840)).await?;
    }

    let leg = Leg::transfer("users:42", "revenue", "12.50".parse::<Money>()?);
    let invoice = Transaction::new("invoice-7").leg(leg);
    billing.transact(invoice.clone()).await?;
    // The key makes a repeat safe: it returns the first result.
    assert!(billing.transact(invoice).await?.replayed);

    let revenue = billing.account("revenue").await?;
    assert_eq!(revenue.map(|view| view.balance).as_deref(), Some("12.5"));
    Ok(())
}
