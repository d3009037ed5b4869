//! Groups the commands in the top-level help, which clap cannot do itself.

use std::fmt::Write as _;

use clap::Command;

const HEADINGS: [&str; 6] = [
    "Ledger",
    "Payment",
    "Event",
    "Operations",
    "Security",
    "Other",
];

/// The heading of a command. The fallback ensures that a new command is listed.
fn heading_of(name: &str) -> &'static str {
    match name {
        "ledger" | "account" | "transfer" | "transaction" | "report" | "import" | "reconcile"
        | "id" => "Ledger",
        "credit" | "limit" | "stream" | "workflow" | "rails" | "bank" | "treasury" | "edge"
        | "risk" | "gateway" => "Payment",
        "events" | "sink" => "Event",
        "cluster" | "top" | "console" | "backup" | "archive" | "verify" | "bench" | "config"
        | "inspect" => "Operations",
        "cert" | "role" | "api-key" | "audit" => "Security",
        _ => "Other",
    }
}

/// Replaces the flat command list with one section per heading.
pub(super) fn grouped(command: Command) -> Command {
    let header = *command.get_styles().get_header();
    let literal = *command.get_styles().get_literal();
    let mut rows: Vec<(&str, String)> = command
        .get_subcommands()
        .filter(|sub| !sub.is_hide_set())
        .map(|sub| (sub.get_name(), summary(sub)))
        .collect();
    // clap adds this command later, when it builds the tree.
    rows.push(("help", "Print help for a command".to_owned()));
    let width = rows.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    let mut template = String::from("{about-with-newline}\n{usage-heading} {usage}\n");
    for heading in HEADINGS {
        // The compatibility tests discover commands under headings that end in "commands:".
        let _ = writeln!(template, "\n{header}{heading} commands:{header:#}");
        for (name, about) in rows.iter().filter(|(name, _)| heading_of(name) == heading) {
            let _ = writeln!(template, "  {literal}{name:width$}{literal:#}  {about}");
        }
    }
    let _ = writeln!(template, "\n{header}Global options:{header:#}");
    template.push_str("{options}{after-help}");
    command.help_template(template)
}

fn summary(command: &Command) -> String {
    let mut text = command
        .get_about()
        .map(ToString::to_string)
        .unwrap_or_default();
    for alias in command.get_visible_aliases() {
        let _ = write!(text, " [alias: {alias}]");
    }
    text
}
