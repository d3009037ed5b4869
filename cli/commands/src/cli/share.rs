//! The `--share` flag.

use clap::Args;
use farthing_client::billing::wire::{self, share::Size};

use super::account_ref::AccountRef;

#[derive(Debug, Args)]
pub(super) struct Shares {
    /// The payee passes on a part of what is collected: ACCOUNT=70% or ACCOUNT=0.01. Repeatable, and paid in order.
    #[arg(long, value_parser = share, value_name = "ACCOUNT=SIZE")]
    share: Vec<wire::Share>,
}

impl Shares {
    pub(super) fn add_to(&self, leg: &mut wire::Leg) {
        leg.shares.clone_from(&self.share);
    }
}

/// Nodes check the number, because only they know the ledger's scale.
fn share(text: &str) -> Result<wire::Share, String> {
    let (account, size) = text
        .split_once('=')
        .ok_or("expected ACCOUNT=PERCENT% or ACCOUNT=AMOUNT")?;
    Ok(wire::Share {
        account: AccountRef::parse(account)?.to_string(),
        size: Some(match size.strip_suffix('%') {
            Some(percent) => Size::Percent(percent.to_owned()),
            None => Size::Amount(size.to_owned()),
        }),
    })
}
