//! The largest accounts of a file.

use farthing_client::Client;
use farthing_ledger::AccountId;

use super::check::Checked;
use super::report::TopAccount;
use super::spool::BATCH_ITEMS;
use crate::connect::patiently;
use crate::failure::Failure;
use crate::output;

/// The accounts with the largest posted credits among those the file names, as the ledger has them.
///
/// # Errors
/// As for [`super::run`].
pub(super) async fn largest(
    client: &Client,
    checked: &Checked,
) -> Result<Vec<TopAccount>, Failure> {
    let Checked {
        options,
        settings,
        scan,
        directory,
        ..
    } = checked;
    if options.top == 0 {
        return Ok(Vec::new());
    }
    if scan.accounts_forgotten {
        output::tell("import: too many accounts to rank them all");
    }
    let mut found = Vec::new();
    for names in scan.credits.chunks(BATCH_ITEMS) {
        let ids: Vec<AccountId> = names
            .iter()
            .map(|name| directory.target(settings, name.id))
            .collect();
        let accounts = patiently(options.patience, |_| {}, || client.lookup_accounts(&ids)).await?;
        for (name, account) in names.iter().zip(accounts) {
            if let Some(account) = account {
                found.push((account.credits_posted, &name.text, account.id.0));
            }
        }
        // Largest first; equal ones by name, so that every run lists the same.
        found.sort_unstable_by(|a, b| (b.0, a.1).cmp(&(a.0, b.1)));
        found.truncate(options.top);
    }
    let plan = &options.plan;
    Ok(found
        .into_iter()
        .map(|(credits_posted, name, id)| TopAccount {
            name: if settings.named_accounts {
                format!("{}{name}", settings.credit_prefix)
            } else {
                format!("{} {name}", plan.credit_kind)
            },
            id: output::uuid(id),
            credits_posted: output::scaled(&credits_posted.to_string(), plan.scale),
        })
        .collect())
}
