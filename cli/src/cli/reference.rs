//! The reference page of the command line, written from the command line itself, so that it cannot be out of date.

use std::fmt::Write as _;

use clap::Command;

use crate::explain::{self, Kind};

/// Columns of the help texts on the page.
const WIDTH: usize = 100;

/// The page as Markdown.
#[must_use]
pub fn page() -> String {
    let mut page = String::from(
        "# The command line `farthing`\n\n\
         Generated from `--help`. Regenerate with `REWRITE_GOLDEN=1 make test ONLY=reference`.\n\n\
         Every flag has an environment variable, shown in its help. The flag takes precedence.\n\
         Results go to standard output (`-o table`, `json` or `csv`), progress and errors to standard error.\n\n\
         ## Failures\n\n\
         An error has a stable code, a description, the likely cause and advice.\n\
         With `-o json` it is an object `{\"error\": {\"code\", \"what\", \"reason\", \"advice\"}}`.\n\n\
         | code | exit status | meaning |\n\
         |---|---|---|\n",
    );
    for entry in explain::all() {
        if let (Kind::Failure, Some(status)) = (entry.kind, entry.number) {
            let _ = writeln!(page, "| `{}` | {status} | {} |", entry.name, entry.meaning);
        }
    }
    page.push_str("\nExit status 0 is success. Invalid flags exit with 2.\n");
    let mut command = super::command();
    command.build();
    write_command(&mut page, command, "");
    page.push_str(
        "\n# At a prompt\n\n`farthing repl` takes the commands above without `farthing`, and \
         these. Quotes and backslashes work\nas in a shell; `#` begins a comment.\n",
    );
    for command in super::prompt::own_words() {
        let _ = write!(page, "\n## `{}`\n", command.get_name());
        write_help(&mut page, command, true);
    }
    page
}

fn write_command(page: &mut String, command: Command, parents: &str) {
    if command.get_name() == "help" {
        return;
    }
    let name = format!("{parents}{}", command.get_name());
    let _ = write!(page, "\n## `{name}`\n");
    // Global options are told once, above.
    write_help(page, command.clone(), !parents.is_empty());
    for subcommand in command.get_subcommands() {
        write_command(page, subcommand.clone(), &format!("{name} "));
    }
}

fn write_help(page: &mut String, command: Command, below: bool) {
    // Whoever writes the page may have variables set.
    let mut command = command.term_width(WIDTH).mut_args(|arg| {
        let told =
            below && (arg.is_global_set() || matches!(arg.get_id().as_str(), "help" | "version"));
        arg.hide_env_values(true).hide(told)
    });
    let help = command.render_long_help().to_string();
    // There is no program's name in front of a command at a prompt.
    let help = help.replace("Usage:  ", "Usage: ");
    page.push_str("\n```text\n");
    for line in help.lines() {
        let _ = writeln!(page, "{}", line.trim_end());
    }
    page.push_str("```\n");
}
