//! Words for the accounts of Farthing's own services, which have no names. A label has a space, so no name can equal it.

use farthing_client::edge::reserve_account;
use farthing_client::{Account, AccountId};
use farthing_ledger::billing::STREAM_CODE;
use farthing_rails::workflow::books::{self, FEES_CODE, OWED_CODE, RAIL_CODE, TRANSIT_CODE};
use farthing_rails::workflow::files::suspense;
use farthing_treasury::fx::position_account;
use farthing_treasury::queue::clearing_account;

use super::banks::Banks;
use super::shared::Shared;
use super::text;

/// What the accounts with this code are for.
pub(super) const fn of_code(code: u16) -> Option<&'static str> {
    Some(match code {
        TRANSIT_CODE => "Money in transit and unmatched deposits",
        FEES_CODE => "Rail fees",
        RAIL_CODE => "Funds in bank accounts",
        OWED_CODE => "Owed to banks",
        STREAM_CODE => "Stream escrow",
        _ => return None,
    })
}

/// Ids are hashes, so only known bank accounts and the edges that the console was given can be named.
pub(super) fn of_account(shared: &Shared, banks: &Banks, account: &Account) -> Option<String> {
    let Account {
        id, ledger, code, ..
    } = *account;
    let short_id = text::short_id(id.0);
    let find = |account_of: fn(&str, u32) -> AccountId| {
        banks.names().find(|name| account_of(name, ledger) == id)
    };
    let bank = |account_of| match find(account_of) {
        Some(name) if banks.account_of(name) != name => {
            format!("the former account of rail {name}")
        }
        name => format!("bank account {}", name.unwrap_or(&short_id)),
    };
    Some(match code {
        TRANSIT_CODE if id == books::transit_account(ledger) => "Payouts in transit".to_owned(),
        TRANSIT_CODE if find(books::incoming_account).is_some() => {
            format!("In transit to {}", bank(books::incoming_account))
        }
        TRANSIT_CODE if find(suspense::account).is_some() => {
            format!("Unmatched deposits in {}", bank(suspense::account))
        }
        TRANSIT_CODE => format!("Unmatched deposits or incoming moves {short_id}"),
        FEES_CODE => "Rail fees".to_owned(),
        RAIL_CODE => format!("Funds in {}", bank(books::rail_account)),
        OWED_CODE => format!("Owed on {}", bank(books::owed_account)),
        STREAM_CODE => format!("Escrow of stream {short_id}"),
        _ if id == position_account(ledger) => "Treasury currency position".to_owned(),
        _ if id == clearing_account(ledger) => "Treasury clearing".to_owned(),
        _ => {
            let edges = shared.newest_edges().borrow().clone();
            let mut names = edges
                .iter()
                .filter_map(|look| Some(&look.status.as_ref()?.name));
            format!(
                "Reserve of edge {}",
                names.find(|name| reserve_account(name, ledger) == id.0)?
            )
        }
    })
}
