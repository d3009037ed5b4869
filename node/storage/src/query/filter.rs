//! The lists that hold what a filter asks for.

use farthing_ledger::{AccountFilter, TransferFilter};

use super::Scope;
use crate::rows::catalog::Topic;
use crate::rows::user_data::{Field, Of};
use crate::window::ListKey;

/// The lists of values that are wanted; there is none of zeros.
fn lists(of: Of, data: [Option<u128>; 3]) -> impl Iterator<Item = ListKey> {
    let wanted = Field::ALL.into_iter().zip(data);
    wanted.filter_map(move |(field, value)| match value {
        Some(0) | None => None,
        Some(value) => Some(ListKey::UserData(field, of, value)),
    })
}

/// The lists that hold every transfer a filter matches.
pub(super) fn of_transfers(filter: &TransferFilter) -> Vec<ListKey> {
    let data = [
        filter.user_data_128,
        filter.user_data_64.map(u128::from),
        filter.user_data_32.map(u128::from),
    ];
    let history = filter.account_id.map(|id| ListKey::History(id.0));
    history
        .into_iter()
        .chain(lists(Of::Transfers, data))
        .collect()
}

/// The lists that hold every account a filter matches.
pub(super) fn of_accounts(filter: &AccountFilter) -> Vec<ListKey> {
    let data = [
        filter.user_data_128,
        filter.user_data_64.map(u128::from),
        filter.user_data_32.map(u128::from),
    ];
    lists(Of::Accounts, data).collect()
}

/// Topics that together list every account that can match; none if a scan by time is better.
pub(super) fn topics(filter: &AccountFilter, scopes: &[Scope]) -> Vec<Topic> {
    let ledgers = scopes
        .iter()
        .find(|scope| scope.ids.is_empty() && scope.prefixes.is_empty())
        .map(|scope| &scope.ledgers);
    match (filter.code, filter.ledger) {
        _ if filter.timestamp_min != 0 || filter.timestamp_max.is_some() => Vec::new(),
        (Some(code), _) => vec![Topic::Code(code)],
        (_, Some(ledger)) => vec![Topic::Ledger(ledger)],
        _ => ledgers
            .into_iter()
            .flatten()
            .map(|ledger| Topic::Ledger(*ledger))
            .collect(),
    }
}
