//! Refuses an agreement that depends on a period taken from the statement's entries.
//!
//! A statement that lost its first or last rows would agree with that period too.

use farthing_client::Client;
use farthing_ledger::Balances;
use farthing_reconcile::{Class, Report};

use super::{Origin, PeriodSource, Question, balance_before, transfers};
use crate::connect::failure;
use crate::failure::{Code, Failure};

/// Fails if everything agrees, but the account has unmatched transfers beyond an end of the period that was not given.
pub(crate) async fn check_coverage(
    client: &Client,
    question: &Question,
    origin: &Origin,
    report: &Report<'_>,
) -> Result<(), Failure> {
    if origin.period.source != PeriodSource::Entries || !report.agrees() {
        return Ok(());
    }
    let (account, period) = (question.account, origin.period);
    let outside = || report.items(&[Class::Outside]).flat_map(|item| item.ledger);
    let posted = |balances: Balances| [balances.debits_posted, balances.credits_posted];
    let has_earlier = question.from.is_none()
        && (outside().any(|transfer| transfer.timestamp < period.from)
            || posted(balance_before(client, account, &origin.cut).await?) != [0, 0]);
    let mut has_later = false;
    if question.to.is_none() {
        let then = transfers::balance_at(client, account, origin.cut.to).await?;
        let now = client.lookup_accounts(&[account]).await.map_err(failure)?;
        let mut now = now.into_iter().flatten();
        has_later = outside().any(|transfer| transfer.timestamp > period.to)
            || now.any(|now| {
                [now.debits_posted, now.credits_posted] != posted(then.unwrap_or_default())
            });
    }
    let side = match (has_earlier, has_later) {
        (false, false) => return Ok(()),
        (true, false) => "before its first entry",
        (false, true) => "after its last entry",
        (true, true) => "before its first entry and after its last",
    };
    let what = format!("the statement specifies no period, and the account has transfers {side}");
    Err(Failure::new(Code::BadInput, what)
        .because("its entries match, but it may lack those transfers")
        .advise("set the period that the statement covers with --month, or --from and --to"))
}
