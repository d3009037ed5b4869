//! Groups the commands in the top-level help, which clap cannot do itself.

use std::fmt::Write as _;

use clap::Command;

/// Each heading with its commands, the most used first. A command that is missing here is listed under the last.
const SECTIONS: [(&str, &[&str]); 7] = [
    (
        "Main",
        &[
            "ledger",
            "account",
            "wallet",
            "transaction",
            "hold",
            "payment",
            "payout",
            "report",
            "explain",
        ],
    ),
    (
        "Billing",
        &[
            "credit",
            "limit",
            "stream",
            "transfer",
            "import",
            "reconcile",
        ],
    ),
    ("Service", &["gateway", "events", "sink", "edge", "risk"]),
    ("Bank", &["payee", "bank", "rails", "treasury"]),
    (
        "Operations",
        &[
            "dev", "cluster", "top", "probe", "console", "backup", "archive", "verify", "bench",
            "config", "inspect",
        ],
    ),
    ("Security", &["cert", "role", "api-key", "audit"]),
    ("Other", &[]),
];

/// The section of a command, and its place there.
fn position(name: &str) -> (usize, usize) {
    let found = SECTIONS
        .iter()
        .enumerate()
        .find_map(|(section, (_, names))| {
            Some((section, names.iter().position(|listed| *listed == name)?))
        });
    found.unwrap_or((SECTIONS.len() - 1, 0))
}

/// Replaces the flat command list with one section per heading.
pub(super) fn grouped(command: Command) -> Command {
    let header = *command.get_styles().get_header();
    let literal = *command.get_styles().get_literal();
    let mut rows: Vec<(&str, String)> = command
        .get_subcommands()
        .map(|sub| {
            (
                sub.get_name(),
                sub.get_about().map(ToString::to_string).unwrap_or_default(),
            )
        })
        .collect();
    // clap adds this command later, when it builds the tree.
    rows.push(("help", "Print help for a command".to_owned()));
    rows.sort_by_key(|(name, _)| position(name));
    let width = rows.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    let mut template = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for (section, (heading, _)) in SECTIONS.iter().enumerate() {
        let _ = writeln!(template, "\n{header}{heading} commands:{header:#}");
        for (name, about) in rows.iter().filter(|(name, _)| position(name).0 == section) {
            let _ = writeln!(template, "  {literal}{name:width$}{literal:#}  {about}");
        }
    }
    let _ = writeln!(template, "\n{header}Global options:{header:#}");
    template.push_str("{options}{after-help}");
    command.help_template(template)
}
