//! The environment variable of each flag.

use clap::Command;

/// Today's spelling of each part of a payout variable, and the released one.
const RENAMED: [(&str, &str); 4] = [
    ("FARTHING_PAYOUT_", "FARTHING_WORKFLOW_"),
    ("FARTHING_WORKFLOW_CREATE_", "FARTHING_WORKFLOW_START_"),
    (
        "FARTHING_WORKFLOW_START_REMITTANCE",
        "FARTHING_WORKFLOW_START_ABOUT",
    ),
    (
        "FARTHING_WORKFLOW_LIST_STATUS",
        "FARTHING_WORKFLOW_LIST_PHASE",
    ),
];

/// Gives each flag of a command and of its subcommands the variable `FARTHING_<SUBCOMMANDS>_<FLAG>`, unless the flag
/// names one itself. Done in one place so that no flag can be forgotten.
pub(super) fn with_environment(command: Command, prefix: &str) -> Command {
    command
        .mut_args(|arg| {
            let Some(long) = arg.get_long() else {
                return arg;
            };
            if arg.get_env().is_some() || matches!(long, "help" | "version") {
                return arg;
            }
            let variable = format!("{prefix}_{}", long.replace('-', "_").to_uppercase());
            arg.env(chosen(variable))
        })
        .mut_subcommands(|subcommand| {
            let name = subcommand.get_name().replace('-', "_").to_uppercase();
            with_environment(subcommand, &format!("{prefix}_{name}"))
        })
}

/// `workflow` keeps its released variables. `payout` was its alias, so it reads them too unless its own are set.
fn chosen(variable: String) -> String {
    let released = RENAMED
        .iter()
        .fold(variable.clone(), |name, (new, old)| name.replace(new, old));
    let is_set = |name: &str| std::env::var_os(name).is_some();
    if variable.starts_with("FARTHING_WORKFLOW_") || (is_set(&released) && !is_set(&variable)) {
        released
    } else {
        variable
    }
}
