//! `farthing risk export`: the ledger's scored payments as a training file.

use std::io::{self, Write};

use chrono::{DateTime, SecondsFormat};
use clap::{Args, value_parser};
use farthing_client::format_id;
use farthing_edge::{Error, ExportedPayment, PaymentTime, ScorerOptions};
use farthing_risk::Decision;
use farthing_risk::evaluation::served_columns;

use crate::cli::globals::Globals;
use crate::cli::values::moment;
use crate::connect::failure;
use crate::failure::{Code, Failure};
use crate::output;

const COLUMNS: &str = "time,customer_id,terminal_id,amount,fraud,transfer_id,ledger,advice,device_id,network,country,channel";

#[derive(Debug, Args)]
pub(in crate::cli) struct Export {
    /// Only payments that were scored at or after this time. Earlier ones still count in the features.
    #[arg(long, value_parser = moment, value_name = "TIME")]
    since: Option<u64>,
    /// Keep one in so many payments, whatever their label. All of them count in the features.
    #[arg(long, default_value_t = 1, value_parser = value_parser!(u64).range(1..), value_name = "COUNT")]
    sample: u64,
    /// As the scorers' flag of this name.
    #[arg(long, default_value_t = 7, value_parser = value_parser!(u32).range(0..=365), value_name = "DAYS")]
    label_delay_days: u32,
    /// As the scorers' flag of this name.
    #[arg(long, default_value = "decided", value_parser = ["decided", "user-data-64"], value_name = "SOURCE")]
    payment_time: String,
}

fn unreadable(error: Error) -> Failure {
    match error {
        Error::Ledger(error) => failure(error),
        error => Failure::new(Code::Io, "cannot read the risk history").because(error),
    }
}

impl Export {
    pub(super) async fn run(self, globals: &Globals) -> Result<(), Failure> {
        let mut options = ScorerOptions::default();
        options.label_delay_days = self.label_delay_days;
        if self.payment_time == "user-data-64" {
            options.time = PaymentTime::UserData64;
        }
        let client = globals.connect().await?;
        let export = farthing_edge::Export::open(&client, &options, self.since.unwrap_or(0))
            .await
            .map_err(unreadable)?;
        let mut export = export.ok_or_else(|| {
            Failure::new(Code::NotFound, "no scorer has run on this cluster")
                .advise("collect history with `farthing-edge --risk watch`")
        })?;
        output::stream_stdout(|out| {
            writeln!(
                out,
                "{COLUMNS},{}",
                served_columns().collect::<Vec<_>>().join(",")
            )
        })?;
        let (mut count, mut frauds, mut is_open) = (0, 0, true);
        while is_open && let Some(mut payments) = export.next().await.map_err(unreadable)? {
            payments.retain(|payment| self.keeps(payment));
            count += payments.len();
            frauds += payments.iter().filter(|payment| payment.is_fraud).count();
            output::stream_stdout(|out| {
                payments
                    .iter()
                    .try_for_each(|payment| write_row(out, payment))
                    .and_then(|()| out.flush())
                    .inspect_err(|_| is_open = false)
            })?;
        }
        output::tell(format!("exported {count} payments, {frauds} of them fraud"));
        Ok(())
    }

    /// Chooses by a hash, because every nth row would follow the rhythm of the traffic.
    fn keeps(&self, payment: &ExportedPayment) -> bool {
        use std::hash::{BuildHasher as _, BuildHasherDefault, DefaultHasher};
        BuildHasherDefault::<DefaultHasher>::default()
            .hash_one(payment.transfer.id)
            .is_multiple_of(self.sample)
    }
}

fn write_row(out: &mut dyn Write, payment: &ExportedPayment) -> io::Result<()> {
    let transfer = &payment.transfer;
    let time = DateTime::from_timestamp_nanos(payment.timestamp.cast_signed())
        .to_rfc3339_opts(SecondsFormat::Nanos, true);
    let [payer, payee, id] = [
        transfer.debit_account_id.0,
        transfer.credit_account_id.0,
        transfer.id.0,
    ]
    .map(format_id);
    let advice = payment.advice.map_or("", |advice| match advice {
        Decision::Allow => "allow",
        Decision::Review => "review",
        Decision::Deny => "deny",
    });
    write!(
        out,
        "{time},{payer},{payee},{},{},{id},{},{advice}",
        transfer.amount,
        u8::from(payment.is_fraud),
        transfer.ledger
    )?;
    let context = payment.context.to_bytes();
    for hash in [
        &context[..8],
        &context[8..12],
        &context[12..16],
        &context[16..],
    ] {
        write!(out, ",")?;
        if hash.iter().any(|byte| *byte != 0) {
            hash.iter().try_for_each(|byte| write!(out, "{byte:02x}"))?;
        }
    }
    for value in payment.inputs.values().iter().chain(payment.inputs.spend()) {
        write!(out, ",{value}")?;
    }
    writeln!(out)
}
