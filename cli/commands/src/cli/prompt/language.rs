//! What can be said at a prompt: the everyday commands with the same parsers as from a shell, and the prompt's own.

use std::time::Duration;

use clap::{Args, Command, FromArgMatches, Subcommand, ValueEnum};

use super::super::globals::Globals;
use super::super::values::duration;
use super::super::{Everyday, with_environment};

/// A command at a prompt.
#[derive(Debug, Subcommand)]
pub(super) enum Said {
    #[command(flatten)]
    Everyday(Everyday),
    /// Repeat a command until Ctrl-C.
    Watch(Watch),
    /// Exit the shell (or press Ctrl-D).
    #[command(alias = "quit")]
    Exit,
}

/// Runs a command again and again until Ctrl-C. One that fails is told and run again.
#[derive(Debug, Args)]
pub(super) struct Watch {
    /// Interval between runs.
    #[arg(short = 'n', long, default_value = "2s", value_parser = duration, value_name = "SECONDS")]
    pub(super) interval: Duration,
    /// Stop after this many runs.
    #[arg(long, value_name = "COUNT")]
    pub(super) times: Option<u64>,
    /// The command to repeat.
    #[arg(required = true, trailing_var_arg = true, allow_hyphen_values = true)]
    pub(super) command: Vec<String>,
}

/// The language of one prompt.
#[derive(Clone, Debug)]
pub(super) struct Language {
    /// What holds for every line that says nothing else.
    pub(super) globals: Globals,
}

impl Language {
    /// The tree of commands. Options that every command has stand at what the prompt was begun with.
    pub(super) fn command(&self) -> Command {
        let root = Command::new("")
            .bin_name("")
            .no_binary_name(true)
            .subcommand_required(true)
            .max_term_width(100)
            .help_template("{subcommands}{after-help}")
            .after_help(
                "\n\
                 Every command takes -o table|json|csv|csv-raw and --deadline TIME. See `help COMMAND` for details.\n\
                 Tab completes, Ctrl-C cancels a line or a command.",
            );
        let root = Said::augment_subcommands(root);
        let root = with_environment(root, "FARTHING");
        // The environment was consulted for these when the prompt began.
        let globals = &self.globals;
        let output = globals.output.to_possible_value();
        let output = output.map(|value| value.get_name().to_owned());
        let endpoints = globals.endpoints.clone();
        Globals::augment_args(root)
            .mut_arg("output", |arg| {
                arg.default_value(output.unwrap_or_default())
            })
            .mut_arg("dir", |arg| {
                arg.default_value(globals.dir.clone().into_os_string())
            })
            .mut_arg("deadline", |arg| {
                arg.default_value(format!("{}us", globals.deadline.as_micros()))
            })
            .mut_arg("endpoints", |arg| {
                if endpoints.is_empty() {
                    arg
                } else {
                    arg.default_values(endpoints)
                }
            })
            .mut_args(|arg| {
                let told = arg.is_global_set();
                arg.hide_default_value(told)
            })
    }

    /// What the words of a line say, and what holds for it.
    ///
    /// # Errors
    /// clap's, help among them.
    pub(super) fn parse(&self, words: &[String]) -> Result<(Globals, Said), clap::Error> {
        let matches = self.command().try_get_matches_from(words)?;
        let mut settings = Globals::from_arg_matches(&matches)?;
        settings.identity = settings.identity.or_else(|| self.globals.identity.clone());
        settings.api_key_file = settings
            .api_key_file
            .or_else(|| self.globals.api_key_file.clone());
        settings.kept = self.globals.kept.clone();
        Ok((settings, Said::from_arg_matches(&matches)?))
    }
}

/// The tree of commands of a prompt that was begun without options.
#[cfg(test)]
pub(super) fn built() -> Command {
    let alone = Globals::augment_args(Command::new("farthing"));
    let matches = alone.get_matches_from(["farthing"]);
    let globals = Globals::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let mut command = Language { globals }.command();
    command.build();
    command
}

#[cfg(test)]
mod tests {
    #[test]
    fn the_language_is_well_formed() {
        super::built().debug_assert();
    }
}
