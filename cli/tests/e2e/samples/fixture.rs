use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};

use farthing_client::billing::{Leg, Money, NewAccount, Transaction};
use farthing_client::{Client, Ledger};

type TestResult<T = ()> = Result<T, Box<dyn std::error::Error>>;

struct Dev(Child);

impl Drop for Dev {
    fn drop(&mut self) {
        // `wait` closes standard input, so the node stops and its data is deleted.
        let _ = self.0.wait();
    }
}

async fn start() -> TestResult<(Dev, Client)> {
    let binary = option_env!("CARGO_BIN_EXE_farthing").unwrap_or("farthing");
    let mut dev = Dev(Command::new(binary)
        .args(["-o", "json", "dev", "--end-with-stdin"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?);
    let mut line = String::new();
    BufReader::new(dev.0.stdout.take().ok_or("no output")?).read_line(&mut line)?;
    let ready: serde_json::Value = serde_json::from_str(&line)?;
    let client = Client::builder()
        .endpoint(ready["endpoints"][0].as_str().ok_or("no endpoint")?)
        .identity(ready["identity"].as_str().ok_or("no identity")?);
    Ok((dev, client.connect().await?))
}

#[tokio::test]
async fn an_empty_wallet_cannot_pay() -> TestResult {
    let (_dev, client) = start().await?;
    client.create_ledgers(&[Ledger::new(840, "USD", 2)]).await?;
    let billing = client.billing();
    let wallet = NewAccount::named("wallet", 840).prepaid();
    billing.open_account(wallet).await?;
    billing.open_account(NewAccount::named("shop", 840)).await?;

    let leg = Leg::transfer("wallet", "shop", "5.00".parse::<Money>()?);
    let result = billing.transact(Transaction::new("order-1").leg(leg)).await;
    assert_eq!(result.unwrap_err().declined(), Some("exceeds_credits"));
    Ok(())
}
