//! What each call needs. One without a line here is refused, whoever makes it.

use farthing_proto::access::Verb;

/// What a caller must have for a call.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Needs {
    /// A good certificate.
    Nothing,
    /// The right to do this to something. To what, the call itself asks: see [`super::Access`].
    One(Verb),
    /// The right to do this to everything.
    Anywhere(Verb),
    /// `transfer` or `refund`, for something.
    Payments,
    /// What its messages ask for, each by itself.
    WhatItHolds,
}

/// Every call of the clients' listener, by its path.
const RULES: &[(&str, Needs)] = &[
    // Everybody has to find the leader, and to know what an amount is worth.
    ("/farthing.v1.Admin/Status", Needs::Nothing),
    ("/farthing.v1.Ledgers/LookupLedgers", Needs::Nothing),
    ("/grpc.health.v1.Health/Check", Needs::Nothing),
    ("/grpc.health.v1.Health/Watch", Needs::Nothing),
    (
        "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
        Needs::Nothing,
    ),
    (
        "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
        Needs::Nothing,
    ),
    ("/farthing.v1.Packed/Submit", Needs::WhatItHolds),
    ("/farthing.v1.Packed/SubmitStream", Needs::WhatItHolds),
    ("/farthing.v1.Packed/Lookup", Needs::One(Verb::Read)),
    // The SDK opens it before it knows what it will be asked for; each message is checked.
    ("/farthing.v1.Packed/LookupStream", Needs::WhatItHolds),
    (
        "/farthing.v1.Ledgers/CreateLedgers",
        Needs::One(Verb::RegisterLedgers),
    ),
    (
        "/farthing.v1.Transfers/CreateTransfers",
        Needs::One(Verb::Transfer),
    ),
    ("/farthing.v1.Queries/BalanceAt", Needs::One(Verb::Read)),
    ("/farthing.v1.Queries/SumTransfers", Needs::One(Verb::Read)),
    (
        "/farthing.v1.Billing/OpenAccounts",
        Needs::One(Verb::OpenAccounts),
    ),
    (
        "/farthing.v1.Billing/UpdateAccounts",
        Needs::One(Verb::OpenAccounts),
    ),
    ("/farthing.v1.Billing/CreateTransactions", Needs::Payments),
    (
        "/farthing.v1.Billing/CreateTransactionsStream",
        Needs::WhatItHolds,
    ),
    ("/farthing.v1.Billing/GetTransactions", Needs::Payments),
    ("/farthing.v1.Billing/PollEvents", Needs::One(Verb::Follow)),
    ("/farthing.v1.Billing/GetAccounts", Needs::One(Verb::Read)),
    ("/farthing.v1.Billing/GetTransfers", Needs::One(Verb::Read)),
    ("/farthing.v1.Billing/ListAccounts", Needs::One(Verb::Read)),
    ("/farthing.v1.Billing/ListTransfers", Needs::One(Verb::Read)),
    ("/farthing.v1.Billing/ListHolds", Needs::One(Verb::Read)),
    ("/farthing.v1.Billing/ListTotals", Needs::One(Verb::Read)),
    ("/farthing.v1.Billing/Identify", Needs::Nothing),
    (
        "/farthing.v1.Streams/ChangeStreams",
        Needs::One(Verb::Transfer),
    ),
    ("/farthing.v1.Streams/GetStreams", Needs::One(Verb::Read)),
    (
        "/farthing.v1.Lifecycle/ChangeAccountState",
        Needs::One(Verb::OpenAccounts),
    ),
    ("/farthing.v1.Lifecycle/RefundTransaction", Needs::Payments),
    (
        "/farthing.v1.Lifecycle/ListStatement",
        Needs::One(Verb::Read),
    ),
    ("/farthing.v1.Lifecycle/ListStreams", Needs::One(Verb::Read)),
    ("/farthing.v1.Lifecycle/ListPayouts", Needs::WhatItHolds),
    ("/farthing.v1.Wallets/ChangeWallets", Needs::WhatItHolds),
    ("/farthing.v1.Wallets/GetWallet", Needs::One(Verb::Read)),
    ("/farthing.v1.Books/ListPeriods", Needs::One(Verb::Read)),
    ("/farthing.v1.Books/ListLiabilities", Needs::One(Verb::Read)),
    ("/farthing.v1.Books/ListUsage", Needs::One(Verb::Read)),
    ("/farthing.v1.Books/ListJournal", Needs::One(Verb::Read)),
    (
        "/farthing.v1.Books/FindTransactions",
        Needs::One(Verb::Read),
    ),
    ("/farthing.v1.Books/FindPayments", Needs::One(Verb::Read)),
    ("/farthing.v1.Books/ListDeclines", Needs::One(Verb::Read)),
    ("/farthing.v1.Books/FindPayout", Needs::WhatItHolds),
    ("/farthing.v1.Relay/RelayTransactions", Needs::WhatItHolds),
    ("/farthing.v1.Relay/GetKeySpace", Needs::One(Verb::Reserve)),
    (
        "/farthing.v1.Imports/ImportTransfers",
        Needs::One(Verb::Transfer),
    ),
    (
        "/farthing.v1.Imports/FindDeclined",
        Needs::One(Verb::Transfer),
    ),
    ("/farthing.v1.ImportChecks/CheckImport", Needs::WhatItHolds),
    // Which records: by their namespaces.
    ("/farthing.v1.Records/WriteRecords", Needs::WhatItHolds),
    ("/farthing.v1.Records/LookupRecords", Needs::WhatItHolds),
    ("/farthing.v1.Records/ListRecords", Needs::WhatItHolds),
    (
        "/farthing.v1.DecodedEvents/PollDecodedEvents",
        Needs::One(Verb::Follow),
    ),
    ("/farthing.v1.Events/Subscribe", Needs::One(Verb::Follow)),
    (
        "/farthing.v1.Events/GetCheckpoint",
        Needs::One(Verb::Follow),
    ),
    // A proof holds the event that it proves.
    (
        "/farthing.v1.Events/ProveInclusion",
        Needs::Anywhere(Verb::Follow),
    ),
    (
        "/farthing.v1.Events/ProveConsistency",
        Needs::One(Verb::Follow),
    ),
    ("/farthing.v1.Events/GetPeaks", Needs::One(Verb::Follow)),
    ("/farthing.v1.Admin/Digest", Needs::One(Verb::Operate)),
    (
        "/farthing.v1.Admin/TransferLeader",
        Needs::One(Verb::Operate),
    ),
    ("/farthing.v1.Admin/Verify", Needs::One(Verb::Operate)),
    ("/farthing.v1.Admin/Snapshot", Needs::One(Verb::Operate)),
    ("/farthing.v1.Admin/Compact", Needs::One(Verb::Operate)),
    ("/farthing.v1.Admin/AllotNodeId", Needs::One(Verb::Operate)),
    ("/farthing.v1.Admin/AddLearner", Needs::One(Verb::Operate)),
    ("/farthing.v1.Admin/ChangeVoters", Needs::One(Verb::Operate)),
    (
        "/farthing.v1.Admin/RaiseFeatureLevel",
        Needs::One(Verb::Operate),
    ),
    ("/farthing.v1.Members/SetAddress", Needs::One(Verb::Operate)),
    // It affects the streams and holds of every ledger.
    (
        "/farthing.v1.Time/AcceptTime",
        Needs::Anywhere(Verb::Operate),
    ),
    // Everything there is, roles included.
    ("/farthing.v1.Backups/Take", Needs::Anywhere(Verb::Backup)),
    ("/farthing.v1.Admin/Archive", Needs::Anywhere(Verb::Backup)),
    ("/farthing.v1.Archives/GetArchives", Needs::WhatItHolds),
    // A backup's permission must not suffice to delete recent history.
    (
        "/farthing.v1.Archives/SetRetention",
        Needs::One(Verb::Govern),
    ),
    (
        "/farthing.v1.Archives/SealHistory",
        Needs::Anywhere(Verb::Backup),
    ),
    (
        "/farthing.v1.Archives/PruneHistory",
        Needs::Anywhere(Verb::Backup),
    ),
];

/// The name of a call, for people; empty when there is no rule for it.
pub(super) fn name(path: &str) -> &'static str {
    let rule = RULES.iter().find(|(known, _)| *known == path);
    rule.map_or("", |(known, _)| known.trim_start_matches('/'))
}

/// Whether a call is a question about the ledger, answered at once.
pub(super) fn asks(name: &str) -> bool {
    let rule = RULES
        .iter()
        .find(|(path, _)| path.trim_start_matches('/') == name);
    rule.is_some_and(|(_, needs)| *needs == Needs::One(Verb::Read))
}

/// What a call needs; `None`: there is no rule, so nobody may make it.
pub(super) fn of(path: &str) -> Option<Needs> {
    let rule = RULES.iter().find(|(known, _)| *known == path);
    rule.map(|(_, needs)| *needs)
}

/// What a call needs, in words, for the reference.
pub fn needed(path: &str) -> String {
    match of(path) {
        None => "nobody may".into(),
        Some(Needs::Nothing) => "a certificate".into(),
        Some(Needs::WhatItHolds) => "permission for each item".into(),
        Some(Needs::Payments) => "`transfer` or `refund`".into(),
        Some(Needs::One(verb)) => format!("`{verb}`"),
        Some(Needs::Anywhere(verb)) => format!("`{verb}` without limits"),
    }
}

/// All that have a rule.
#[cfg(test)]
pub(super) fn paths() -> impl Iterator<Item = &'static str> {
    RULES.iter().map(|(path, _)| *path)
}
