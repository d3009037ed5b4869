//! `farthing bench`: throughput and latency.

use std::process::ExitCode;
use std::time::Duration;

use clap::Args;

use super::globals::Globals;
use super::values::duration;
use crate::bench::{
    self, AccountDistribution, BenchOptions, IdOrder, Mix, Shape, TRANSFERS_MAX, Traffic,
};
use crate::connect;
use crate::failure::{Code, Failure};
use crate::local::Asker;
use crate::output::Printer;

/// Measures throughput and latency with transfers between accounts of its own, then checks that the accounts hold
/// exactly what was sent. Ctrl-C ends it early, with a report.
#[derive(Debug, Args)]
pub(super) struct BenchArgs {
    /// Load profile over time.
    #[arg(long, value_enum, default_value_t, value_name = "SHAPE")]
    shape: Shape,
    /// Operations to send.
    #[arg(long, value_enum, default_value_t, value_name = "MIX")]
    mix: Mix,
    /// How accounts are chosen.
    #[arg(long, value_enum, default_value_t, value_name = "DISTRIBUTION")]
    account_distribution: AccountDistribution,
    /// Payment streams to open first. They stay open after the run.
    #[arg(long, default_value_t = 0, value_name = "COUNT")]
    open_streams: u32,
    /// Number of accounts.
    #[arg(long, default_value_t = BenchOptions::default().account_count, value_name = "COUNT")]
    account_count: u64,
    /// Number of hot accounts.
    #[arg(long, default_value_t = 0, value_name = "COUNT")]
    account_count_hot: u64,
    /// Share of transfers that debit a hot account, when there are hot accounts.
    #[arg(long, default_value_t = 100, value_name = "PERCENT")]
    transfer_hot_percent: u8,
    /// Transfers to measure [default: 1000000].
    #[arg(long, value_name = "COUNT")]
    transfer_count: Option<u64>,
    /// Stop after this time, such as 10min. Without --transfer-count, the number of transfers is unlimited.
    #[arg(long, value_parser = duration, value_name = "TIME")]
    duration: Option<Duration>,
    /// Warm-up transfers, not measured.
    #[arg(long, default_value_t = 0, value_name = "COUNT")]
    warmup: u64,
    /// Transfers per request, 1 to 8189. With --mix keyed or prepaid, the default and maximum is 4094. With --mix metered, the
    /// default is 1000 and the maximum 2047.
    #[arg(
        default_value_if("mix", "keyed", "4094"),
        default_value_if("mix", "prepaid", "4094"),
        default_value_if("mix", "metered", "1000")
    )]
    #[arg(long, default_value_t = BenchOptions::default().transfer_batch_size, value_name = "COUNT")]
    transfer_batch_size: u64,
    /// Make the transfers pending.
    #[arg(long)]
    transfer_pending: bool,
    /// Give every transfer unique, indexed user data (128, 64 and 32 bits).
    #[arg(long)]
    user_data: bool,
    /// Measure linearizable account lookups instead. The transfer count and size flags then apply to lookups.
    #[arg(long)]
    lookups: bool,
    /// Order of transfer ids. With --mix wallet, the default is random. The keys of --mix metered are always random.
    #[arg(
        default_value_if("mix", "wallet", "random"),
        default_value_if("mix", "metered", "random")
    )]
    #[arg(long, value_enum, default_value_t, value_name = "ORDER")]
    id_order: IdOrder,
    /// Share of ids that are random regardless of --id-order.
    #[arg(long, default_value_t = 0, value_name = "PERCENT")]
    random_id_percent: u8,
    /// Number of clients, each with its own connections.
    #[arg(long, default_value_t = 1, value_name = "COUNT")]
    clients: u64,
    /// Connections per client.
    #[arg(long, default_value_t = 1, value_name = "COUNT")]
    connections: u64,
    /// Maximum in-flight requests per client, up to 64 [default: 1, or 64 with --rate].
    #[arg(long, value_name = "COUNT")]
    in_flight: Option<u64>,
    /// Measure single transfers from this many callers, which share the clients and send one at a time.
    #[arg(long, default_value_t = 0, value_name = "COUNT")]
    callers: u64,
    /// Transfers per second (open loop). Latency counts from the scheduled send time.
    #[arg(long, value_name = "COUNT")]
    rate: Option<u64>,
    /// Background queries per second, each a linearizable read of an account's newest 100 transfers.
    #[arg(long, default_value_t = 0, value_name = "COUNT")]
    queries: u64,
    /// Background subscribers that follow all events at full speed.
    #[arg(long, default_value_t = 0, value_name = "COUNT")]
    subscribers: u64,
    /// Random seed for accounts and amounts.
    #[arg(long, default_value_t = 1, value_name = "NUMBER")]
    seed: u64,
}

impl BenchArgs {
    pub(super) async fn run(
        self,
        globals: &Globals,
        printer: Printer,
    ) -> Result<ExitCode, Failure> {
        let way = globals.way()?;
        let duration_s = self.duration.map(|time| time.as_secs().max(1));
        let duration_s = duration_s.or_else(|| match self.transfer_count {
            Some(_) => None,
            None => self.shape.duration_default_s(),
        });
        let options = BenchOptions {
            shape: self.shape,
            account_count: self.account_count,
            account_count_hot: self.account_count_hot,
            transfer_hot_percent: self.transfer_hot_percent,
            transfer_count: self.transfer_count.unwrap_or(match duration_s {
                Some(_) => TRANSFERS_MAX,
                None => BenchOptions::default().transfer_count,
            }),
            duration_s,
            warmup: self.warmup,
            transfer_batch_size: self.transfer_batch_size,
            transfer_pending: self.transfer_pending,
            user_data: self.user_data,
            lookups: self.lookups,
            id_order: self.id_order,
            random_id_percent: self.random_id_percent,
            clients: self.clients,
            connections: self.connections,
            in_flight: self.in_flight,
            callers: self.callers,
            rate: self.rate,
            queries: self.queries,
            subscribers: self.subscribers,
            seed: self.seed,
        };
        globals.check_history().await?;
        let asker = Asker::new(&way)?;
        // Processes of this machine also tell what they use.
        let description = match globals.endpoints.is_empty() {
            true => Some(globals.layout().existing()?),
            false => None,
        };
        let report = bench::run(
            &options,
            Traffic::new(self.mix, self.account_distribution).with_open_streams(self.open_streams),
            async |connections| connect::connect_with(&way, globals.deadline, connections).await,
            async || match &description {
                Some(description) => asker.local(&globals.layout(), description).await,
                None => asker.remote(&way.endpoints).await,
            },
            async {
                // Where there is no such signal, nothing ends the run before its time.
                if tokio::signal::ctrl_c().await.is_err() {
                    std::future::pending::<()>().await;
                }
            },
        )
        .await?;
        printer.print(&report)?;
        let report = report.bench;
        if report.balances_ok && report.refused.is_empty() {
            return Ok(ExitCode::SUCCESS);
        }
        Err(Failure::new(
            Code::CheckFailed,
            "balances do not match the amounts sent, or transfers were refused",
        )
        .because(format!(
            "sent {}, debited {}, credited {}",
            report.amount_expected, report.amount_debited, report.amount_credited
        )))
    }
}
