//! Writes `docs/reference/cli.md` from the command line's own definitions, so that the page stays current.

use std::fmt::Write as _;
use std::path::Path;

use clap::{Arg, Command};

const INTRODUCTION: &str = r"# The command line `farthing`

<!-- Generated from the help texts. Regenerate with `REWRITE_GOLDEN=1 make test ONLY=reference`. -->

This page describes every command and flag. An argument such as `<NAME>` is required, and `[NAME]` is optional. A command with required flags shows them in a usage line.
Flags that several commands share are described once, [at the end](#shared-flags). `farthing help COMMAND` prints all flags of one command.
";

const CONVENTIONS: &str = r#"
## Conventions

Results go to standard output. Progress and errors go to standard error.

Every flag has an environment variable, and the flag takes precedence. The variable's name is `FARTHING`, the command and the flag, in upper case and joined by underscores.
For example, `cluster up --nodes` reads `FARTHING_CLUSTER_UP_NODES`. A global flag's variable has no command, as in `FARTHING_ENDPOINTS`. The few exceptions are marked `Variable` below.

An error has a [stable code](errors.md#farthing-errors), a description, the likely cause and advice. With `-o json`, it is the object `{"error": {"code", "what", "reason", "advice"}}`.
"#;

/// The shell's own commands are not part of `cli::command()`.
const SHELL: &str = "
The shell takes the other commands without `farthing`. Quotes and backslashes work as in a Unix shell, and `#` begins a comment. It has two commands of its own:

- `watch <COMMAND>...`: Repeat a command until Ctrl-C. `-n, --interval <SECONDS>` sets the interval (default: `2s`), and `--times <COUNT>` stops after that many runs.
- `exit`: Exit the shell (or press Ctrl-D).
";

/// Each set of shared flags: its heading, a command that has them, and their names.
/// Another command refers to the set only for the flags that it describes in the same words.
const SHARED: &[(&str, &str, &str)] = &[
    (
        "Write flags",
        "transaction create",
        "key description metadata user-data-128 user-data-64 user-data-32",
    ),
    (
        "Payment flags",
        "transaction create",
        "spender quantity used-at share on-shortfall incurred balances",
    ),
    (
        "Filter flags",
        "account history",
        "ledger code metadata metadata-json user-data-128 user-data-64 user-data-32",
    ),
    (
        "List flags",
        "account history",
        "from to time-zone limit reversed stale min-log-index",
    ),
    (
        "Report flags",
        "report periods",
        "from to time-zone account prefix ledger code depth account-key",
    ),
    (
        "File format flags",
        "import",
        "encoding delimiter decimal group time-format skip-lines skip-footer no-header sheet",
    ),
    (
        "Payee flags",
        "payee set",
        "to to-account to-bank to-street to-building-number to-postal-code to-town to-region \
         to-country savings reference",
    ),
    (
        "Past balance flags",
        "report liabilities",
        "as-of time-zone",
    ),
    ("Stream flags", "stream open", "key"),
    ("Archive flags", "archive create", "scratch erased-through"),
    ("Routing flags", "rails route", "value within prefer at"),
    ("Edge flags", "edge pay", "edge"),
    (
        "Risk context flags",
        "edge pay",
        "device network country channel",
    ),
    (
        "Training data flags",
        "risk evaluate",
        "scale label-delay-days test-days time-column payer-column payee-column amount-column \
         fraud-column device-column network-column country-column channel-column",
    ),
    (
        "Sink flags",
        "sink run file",
        "decoded kind name-prefix from until batch-events batch-bytes linger patience progress",
    ),
    (
        "Service flags",
        "gateway",
        "state-dir worker-threads node-connections metrics metrics-public log-format",
    ),
    ("Node flags", "cluster up", "node-bin wait"),
];

/// A flag or positional argument, as the page describes it.
struct Flag {
    /// `--name`, or `None` for a positional argument.
    name: Option<String>,
    /// The heading above it in `--help`.
    heading: Option<String>,
    /// Its Markdown list item.
    item: String,
}

struct SharedSet {
    heading: &'static str,
    flags: Vec<Flag>,
}

impl SharedSet {
    fn all(root: &Command) -> Vec<Self> {
        let mut sets = Vec::new();
        for &(heading, path, names) in SHARED {
            let command = path.split(' ').fold(root, |parent, name| {
                parent.find_subcommand(name).expect(path)
            });
            let flags = names.split(' ').map(|name| {
                let mut arguments = command.get_arguments();
                let argument = arguments.find(|argument| argument.get_long() == Some(name));
                Flag::new(argument.expect(name), path)
            });
            let flags = flags.collect();
            sets.push(Self { heading, flags });
        }
        sets
    }

    fn has(&self, flag: &Flag) -> bool {
        self.flags.iter().any(|shared| shared.item == flag.item)
    }
}

impl Flag {
    /// `path` is the command without `farthing`, and is empty for a global flag.
    fn new(argument: &Arg, path: &str) -> Self {
        let short = argument.get_short().map(|short| format!("-{short}, "));
        let help = argument.get_long_help().or(argument.get_help());
        let help = help.map(ToString::to_string).unwrap_or_default();
        let help = help.trim_end_matches('.').replace("\n\n", " ");
        // Some help texts describe their default in words.
        let last_default = regex::Regex::new(r" \[default: ([^\]]*)\]$").unwrap();
        let help = last_default.replace(&help, ". Default: $1");
        let mut item = format!("- `{}{argument}`: {help}", short.unwrap_or_default());

        let takes_value = argument.get_action().takes_values();
        let defaults = argument.get_default_values().iter();
        let defaults = Vec::from_iter(defaults.map(|value| value.to_string_lossy()));
        if takes_value && !defaults.is_empty() && !argument.is_hide_default_value_set() {
            match defaults.join(",").as_str() {
                "" => item += ". Default: empty",
                default => write!(item, ". Default: `{default}`").unwrap(),
            }
        }
        for alias in argument.get_visible_aliases().unwrap_or_default() {
            write!(item, ". Alias: `--{alias}`").unwrap();
        }
        if let Some(long) = argument.get_long() {
            let words = format!("farthing {path} {long}").replace('-', " ");
            let usual = Vec::from_iter(words.split_whitespace()).join("_");
            let variable = argument.get_env().expect(long).to_string_lossy();
            if variable != usual.to_uppercase() {
                write!(item, ". Variable: `{variable}`").unwrap();
            }
        }
        if takes_value && !argument.is_hide_possible_values_set() {
            item += &possible_values(argument);
        }
        Self {
            name: argument.get_long().map(|long| format!("--{long}")),
            heading: argument.get_help_heading().map(str::to_owned),
            item: item + "\n",
        }
    }
}

/// A nested list if the values have descriptions, and otherwise a sentence.
fn possible_values(argument: &Arg) -> String {
    let mut values = argument.get_possible_values();
    values.retain(|value| !value.is_hide_set());
    if values.is_empty() {
        return String::new();
    }
    if values.iter().all(|value| value.get_help().is_none()) {
        let names = Vec::from_iter(values.iter().map(|value| value.get_name()));
        return format!(". Values: `{}`", names.join("`, `"));
    }
    let mut list = String::new();
    for value in values {
        write!(list, "\n  - `{}`", value.get_name()).unwrap();
        if let Some(help) = value.get_help() {
            write!(list, ": {help}").unwrap();
        }
    }
    list
}

/// The flags of a command, without the global ones unless it is the root. Positional arguments come first.
fn flags(command: &Command, path: &str) -> Vec<Flag> {
    let arguments = command.get_arguments().filter(|argument| {
        !argument.is_hide_set()
            && argument.is_global_set() == path.is_empty()
            && !matches!(argument.get_long(), Some("help" | "version"))
    });
    let mut flags = Vec::from_iter(arguments.map(|argument| Flag::new(argument, path)));
    flags.sort_by_key(|flag| flag.name.is_some());
    flags
}

fn link(text: &str, heading: &str) -> String {
    format!("[{text}](#{})", heading.to_lowercase().replace(' ', "-"))
}

/// The top-level commands under their headings, as `farthing --help` groups them.
fn sections(help: &str) -> Vec<(&str, Vec<&str>)> {
    let sections = help.split("\n\n").filter_map(|paragraph| {
        let (heading, rows) = paragraph.split_once(" commands:\n")?;
        // A wrapped description continues on a line that is indented further.
        let names = rows.lines().filter(|row| !row.starts_with("   "));
        let names = names.filter_map(|row| row.split_whitespace().next());
        Some((heading, names.filter(|name| *name != "help").collect()))
    });
    sections.collect()
}

fn write_command(page: &mut String, command: &Command, path: &str, shared: &[SharedSet]) {
    let level = if path.contains(' ') { "###" } else { "##" };
    let about = command.get_long_about().or(command.get_about());
    let about = about.expect(path).to_string();
    let about = about.trim_end_matches('.');
    write!(page, "\n{level} `farthing {path}`\n\n{about}.\n").unwrap();
    if let Some(after) = command.get_after_long_help().or(command.get_after_help()) {
        write!(page, "\n{after}\n").unwrap();
    }

    let usage = command.clone().render_usage().to_string();
    let usage = usage.replace("Usage:", "").replace(" [OPTIONS]", "");
    let usage = Vec::from_iter(usage.lines().map(str::trim)).join("\n");
    // Without required flags, the usage line would only repeat the list of arguments.
    if usage.contains("--") {
        write!(page, "\n```text\n{usage}\n```\n").unwrap();
    }
    write_flags(page, flags(command, path), shared);
    if path == "repl" {
        page.push_str(SHELL);
    }

    for subcommand in command.get_subcommands() {
        let name = subcommand.get_name();
        if name != "help" && !subcommand.is_hide_set() {
            write_command(page, subcommand, &format!("{path} {name}"), shared);
        }
    }
}

/// Lists a command's own flags under their headings, and then links to its shared flags.
fn write_flags(page: &mut String, flags: Vec<Flag>, shared: &[SharedSet]) {
    let is_shared = |flag: &Flag| shared.iter().any(|set| set.has(flag));
    let (common, own): (Vec<Flag>, Vec<Flag>) = flags.into_iter().partition(is_shared);

    let mut headings = vec![None];
    for flag in &own {
        if !headings.contains(&flag.heading.as_deref()) {
            headings.push(flag.heading.as_deref());
        }
    }
    for heading in headings {
        let listed = own.iter().filter(|flag| flag.heading.as_deref() == heading);
        let list: String = listed.map(|flag| flag.item.as_str()).collect();
        if let Some(heading) = heading {
            write!(page, "\n{heading}:\n").unwrap();
        }
        if !list.is_empty() {
            write!(page, "\n{list}").unwrap();
        }
    }

    let mut links = Vec::new();
    for set in shared {
        let used = common.iter().filter(|flag| set.has(flag));
        let names = Vec::from_iter(used.filter_map(|flag| flag.name.as_deref()));
        if !names.is_empty() {
            links.push(link(&format!("`{}`", names.join("`, `")), set.heading));
        }
    }
    if !links.is_empty() {
        write!(page, "\nShared flags: {}.\n", links.join(", ")).unwrap();
    }
}

fn page() -> String {
    let mut root = farthing_commands::cli::command();
    root.build();
    let help = root.render_help().to_string();
    let sections = sections(&help);
    let names = Vec::from_iter(sections.iter().flat_map(|(_, names)| names));
    // Every command but `help` is in a section.
    assert_eq!(names.len(), root.get_subcommands().count() - 1);

    let mut page = format!("{INTRODUCTION}\n| Group | Commands |\n|---|---|\n");
    for (heading, names) in &sections {
        let links = Vec::from_iter(
            names
                .iter()
                .map(|name| link(name, &format!("farthing {name}"))),
        );
        writeln!(page, "| {heading} | {} |", links.join(", ")).unwrap();
    }
    page += CONVENTIONS;
    let after_help = root.get_after_help().unwrap().to_string();
    let (_, statuses) = after_help.split_once("Exit status:").unwrap();
    write!(page, "\nExit status:{statuses}\n").unwrap();
    page += "\n## Global flags\n\nEvery command takes these flags, and `-h` or `--help`. \
             `farthing --version` or `-V` prints the version.\n\n";
    page.extend(flags(&root, "").into_iter().map(|flag| flag.item));

    let shared = SharedSet::all(&root);
    for name in names {
        let command = root.find_subcommand(name).unwrap();
        write_command(&mut page, command, name, &shared);
    }
    page += "\n## Shared flags\n\nA command takes only the shared flags that its section lists.\n";
    for set in shared {
        write!(page, "\n### {}\n\n", set.heading).unwrap();
        page.extend(set.flags.into_iter().map(|flag| flag.item));
    }
    page
}

#[test]
fn the_pages_are_what_the_program_says() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs/reference/cli.md");
    farthing_testkit::golden::check(path, page());
}
