//! The built-in roles of Farthing's own services.

use farthing_client::access::{Grant, Role, Verb};

const PAYS: &[Verb] = &[Verb::Read, Verb::Transfer, Verb::OpenAccounts, Verb::Settle];

/// The role with this name, if it is built in.
pub(super) fn built_in(name: &str) -> Option<Role> {
    let verbs: &[Verb] = match name.strip_prefix("service.")? {
        "backup" => &[Verb::Backup],
        "edge" => &[
            Verb::Read,
            Verb::Transfer,
            Verb::OpenAccounts,
            Verb::Reserve,
            Verb::Follow,
        ],
        "payouts" | "treasury" => PAYS,
        "sink" => &[Verb::Follow],
        _ => return None,
    };
    Some(Role::new(vec![Grant {
        verbs: verbs.to_vec(),
        ..Grant::default()
    }]))
}
