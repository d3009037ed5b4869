//! `farthing bank proof`, `exceptions` and `resolve`.

use std::process::ExitCode;

use clap::{ArgGroup, Subcommand};
use farthing_client::Client;
use farthing_rails::cash::proof::{self, Amount, Difference, Proof, Resolution};
use farthing_rails::workflow::Clock;
use serde::Serialize;

use super::refused;
use crate::cli::account_ref::AccountRef;
use crate::cli::values::id;
use crate::failure::Failure;
use crate::output::{Align, Printer, Report, Table};

#[derive(Debug, Subcommand)]
pub(in crate::cli) enum ProofCommand {
    /// Explain a bank account's closing balance. Exits 1 if there is a remainder, an exception, an overdue move or no recent statement.
    Proof {
        /// The bank account, or one of its rails.
        #[arg(value_name = "NAME")]
        rail: String,
        /// Turn the remainder into an exception, if the bank cannot deliver a missing statement.
        #[arg(long)]
        accept_remainder: bool,
    },
    /// List the differences between the banks and the ledger that need an operator.
    Exceptions,
    /// Resolve an exception.
    #[command(group = ArgGroup::new("resolution").required(true))]
    Resolve {
        /// Exception id, as listed by `exceptions`.
        #[arg(value_parser = id, value_name = "ID")]
        id: u128,
        /// Credit a positive amount to this account, or debit a negative one from it, despite limits and freezes.
        #[arg(long, group = "resolution", value_parser = AccountRef::parse, value_name = "ACCOUNT")]
        account: Option<AccountRef>,
        /// With --account: record as debt what its cash does not cover. Needs `record_debt`.
        #[arg(long, conflicts_with_all = ["fee", "matches", "paid"])]
        incurred: bool,
        /// Book it as a bank charge.
        #[arg(long, group = "resolution")]
        fee: bool,
        /// It is the same money as these items of the proof.
        #[arg(long = "match", group = "resolution", value_parser = id, value_name = "ID", value_delimiter = ',')]
        matches: Vec<u128>,
        /// The bank confirms that it paid the payout that it had rejected.
        #[arg(long, group = "resolution")]
        paid: bool,
    },
}

impl ProofCommand {
    pub(super) async fn run(self, client: &Client, printer: Printer) -> Result<ExitCode, Failure> {
        let now = Clock::of_cluster().now();
        match self {
            Self::Proof {
                rail,
                accept_remainder,
            } => {
                if accept_remainder {
                    proof::accept_remainder(client, &rail, now)
                        .await
                        .map_err(refused)?;
                }
                let proof = proof::of(client, &rail, now).await.map_err(refused)?;
                let passes = proof.passes();
                printer.print(&Explained(proof))?;
                return Ok(ExitCode::from(u8::from(!passes)));
            }
            Self::Exceptions => {
                let proofs = proof::all(client, now).await.map_err(refused)?;
                printer.print(&Exceptions(
                    proofs
                        .into_iter()
                        .flat_map(|proof| proof.exceptions)
                        .collect(),
                ))?;
            }
            Self::Resolve {
                id,
                account,
                incurred,
                fee,
                matches,
                paid,
            } => {
                let resolution = match account {
                    Some(account) if incurred => {
                        Resolution::Incurred(account.resolve(client).await?)
                    }
                    Some(account) => Resolution::Account(account.resolve(client).await?),
                    None if fee => Resolution::Fee,
                    None if paid => Resolution::Paid,
                    None => Resolution::Match(matches),
                };
                let resolved = proof::resolve(client, id, &resolution, now)
                    .await
                    .map_err(refused)?;
                printer.say("resolved")?;
                printer.print(&Exceptions(vec![resolved]))?;
            }
        }
        Ok(ExitCode::SUCCESS)
    }
}

fn table(first: &'static str) -> Table {
    let columns = [
        first,
        "amount",
        "currency",
        "date",
        "reason",
        "reference",
        "id",
        "payout",
        "account",
        "remittance",
    ];
    Table::new(&columns.map(|name| {
        (
            name,
            if name == "amount" {
                Align::Right
            } else {
                Align::Left
            },
        )
    }))
}

fn row(first: &str, item: &Difference) -> Vec<String> {
    let item = item.clone();
    let [date, payout, account] =
        [item.date, item.payout, item.account].map(Option::unwrap_or_default);
    vec![
        first.to_owned(),
        item.amount.to_string(),
        item.currency.to_string(),
        date,
        item.reason,
        item.reference,
        item.id,
        payout,
        account,
        item.remittance,
    ]
}

#[derive(Serialize)]
#[serde(transparent)]
struct Explained(Proof);

impl Report for Explained {
    fn table(&self) -> Table {
        let (proof, mut table) = (&self.0, table("line"));
        let total = |name: &str, amount: Amount, date: Option<String>| {
            let mut row = vec![
                name.to_owned(),
                amount.to_string(),
                proof.currency.to_string(),
                date.unwrap_or_default(),
            ];
            row.resize(10, String::new());
            row
        };
        table.row(total("our balance", proof.our_balance, None));
        for (name, items) in [
            ("in transit", &proof.in_transit),
            ("exception", &proof.exceptions),
        ] {
            for item in items {
                table.row(row(name, item));
            }
        }
        if let Some((remainder, balance)) = proof.remainder.zip(proof.bank_balance) {
            table.row(total("remainder", remainder, None));
            table.row(total("bank balance", balance, proof.statement_date.clone()));
        }
        for item in &proof.moves {
            table.row(row("incoming move", item));
        }
        table
    }

    fn notes(&self) -> Vec<String> {
        let missing = self.0.bank_balance.is_none().then(|| {
            "The proof needs a camt.053, MT940 or final BAI2 statement with a closing balance."
                .to_owned()
        });
        let moves = (!self.0.moves.is_empty()).then(|| {
            "Incoming moves are listed for information, and are not part of the sum.".to_owned()
        });
        missing
            .into_iter()
            .chain(moves)
            .chain(self.0.alert.iter().map(|alert| format!("Alert: {alert}.")))
            .collect()
    }
}

#[derive(Serialize)]
#[serde(transparent)]
struct Exceptions(Vec<Difference>);

impl Exceptions {
    /// CSV and JSON call the bank account `rail`.
    fn with_heading(&self, heading: &'static str) -> Table {
        let mut table = table(heading);
        for item in &self.0 {
            table.row(row(&item.rail, item));
        }
        table
    }
}

impl Report for Exceptions {
    fn table(&self) -> Table {
        self.with_heading("rail")
    }

    fn display_table(&self) -> Table {
        self.with_heading("bank account")
    }

    fn prose(&self) -> Option<String> {
        self.0.is_empty().then(|| "No exceptions.\n".to_owned())
    }
}
