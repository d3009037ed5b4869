//! Checks of the manual that need no cluster, and the reader of its pages. `e2e::recipes` and `e2e::samples` run the rest.

use std::path::Path;

/// The repository.
pub(crate) fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap()
}

/// One Markdown file.
pub(crate) struct Page {
    /// Its path, relative to the repository.
    pub(crate) name: String,
    pub(crate) text: String,
}

impl Page {
    fn read(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            text: std::fs::read_to_string(root().join(name)).expect(name),
        }
    }

    /// The contents of the fenced blocks in one language.
    pub(crate) fn blocks(&self, language: &str) -> Vec<&str> {
        let fenced = self.text.split("```").skip(1).step_by(2);
        fenced
            .filter_map(|block| block.strip_prefix(language)?.strip_prefix('\n'))
            .collect()
    }
}

/// README.md and every page under docs/, sorted by name.
pub(crate) fn pages() -> Vec<Page> {
    let mut pages = vec![Page::read("README.md")];
    let mut folders = vec![root().join("docs")];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() {
                folders.push(path);
            } else if path.extension().is_some_and(|it| it == "md") {
                let name = path.strip_prefix(root()).unwrap();
                pages.push(Page::read(name.to_str().unwrap()));
            }
        }
    }
    pages.sort_by(|left, right| left.name.cmp(&right.name));
    pages
}

/// Splits a script into commands and those into words. Nothing is expanded, and a redirection ends a command.
fn shell_commands(script: &str) -> Vec<Vec<String>> {
    let script = script.replace("\\\n", " ") + "\n";
    let mut commands: Vec<Vec<String>> = Vec::new();
    let mut words: Vec<String> = Vec::new();
    let mut word: Option<String> = None;
    let mut letters = script.chars().peekable();
    while let Some(letter) = letters.next() {
        match letter {
            '\'' | '"' => {
                let quoted = letters.by_ref().take_while(|it| *it != letter);
                word.get_or_insert_default().extend(quoted);
            }
            '#' if word.is_none() => while letters.next_if(|it| *it != '\n').is_some() {},
            ' ' => words.extend(word.take()),
            '\n' | ';' | '|' | '&' | '<' | '>' => {
                words.extend(word.take());
                commands.push(std::mem::take(&mut words));
            }
            _ => word.get_or_insert_default().push(letter),
        }
    }
    for rest in script.split("$(").skip(1) {
        commands.extend(shell_commands(rest.split(')').next().unwrap()));
    }
    commands
}

/// The `farthing` commands of a script, without the variables or `sudo` before them.
fn farthing_commands(script: &str) -> Vec<Vec<String>> {
    let mut found = Vec::new();
    for words in shell_commands(script) {
        let mut rest = words.as_slice();
        while let Some(first) = rest.first() {
            match first.as_str() {
                "sudo" | "do" => rest = &rest[1..],
                "-u" => rest = &rest[2..],
                variable if variable.contains('=') => rest = &rest[1..],
                binary => {
                    if Path::new(binary).ends_with("farthing") {
                        found.push(rest.to_vec());
                    }
                    break;
                }
            }
        }
    }
    found
}

#[test]
fn commands_are_found_wherever_a_script_has_them() {
    let script = "A=1 farthing a \\\n 'b c' > out # it's a comment\n\
                  chown farthing x && sudo -u farthing bin/farthing d | jq\n\
                  eval \"$(farthing e)\"";
    let commands = farthing_commands(script);
    let found: Vec<String> = commands.iter().map(|words| words.join(",")).collect();
    assert_eq!(found, ["farthing,a,b c", "bin/farthing,d", "farthing,e"]);
}

#[test]
fn commands_in_sh_blocks_parse() {
    let mut checked = 0;
    let mut wrong = Vec::new();
    for page in pages() {
        for words in page.blocks("sh").into_iter().flat_map(farthing_commands) {
            checked += 1;
            // clap reports --help and --version as errors that go to standard output.
            if let Err(error) = farthing_commands::cli::command().try_get_matches_from(&words)
                && error.use_stderr()
            {
                wrong.push(format!("{}: {}\n{error}", page.name, words.join(" ")));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(checked >= 20, "only {checked} commands were found");
}

#[test]
fn standard_terms_find_their_page() {
    let index = Page::read("docs/README.md").text.to_lowercase();
    for (term, name) in [
        ("quorum", "concepts/guarantees.md"),
        ("failover", "concepts/guarantees.md"),
        ("idempotency", "coding/retries.md"),
        ("cdc", "coding/events.md"),
        ("compaction", "operating/capacity.md"),
        ("point-in-time restore", "operating/backup.md"),
        ("rbac", "operating/security.md"),
    ] {
        let text = Page::read(&format!("docs/{name}")).text.to_lowercase();
        assert!(text.contains(term), "{name} does not mention {term}");
        assert!(
            index
                .lines()
                .any(|it| it.contains(term) && it.contains(name)),
            "the index does not lead from {term} to {name}"
        );
    }
}

/// `PAGE:LINE: TEXT` for each line that matches, outside the pages that `exempt` names.
fn lines_matching(pattern: &str, exempt: &[&str]) -> String {
    let pattern = regex::Regex::new(pattern).unwrap();
    let mut found = String::new();
    for page in pages()
        .iter()
        .filter(|page| !exempt.contains(&page.name.as_str()))
    {
        for (number, line) in (1..).zip(page.text.lines()) {
            if let Some(text) = pattern.find(line) {
                found += &format!("{}:{number}: {}\n", page.name, text.as_str());
            }
        }
    }
    found
}

#[test]
fn samples_have_no_wildcards() {
    let found = lines_matching(
        r"\[\.\.\]|\[(CWD|ROOT|EXE)\]",
        &["docs/internals/testing.md"],
    );
    assert!(found.is_empty(), "{found}");
}

#[test]
fn the_manual_has_no_diary() {
    let pattern = r"(?i)\b(4567548|db213702|452279d2|c4085d3b|pre-?release|(missed|against a) target)\b|\b(at|commit) `?[0-9a-f]{0,3}[0-9][0-9a-f]{4,6}`?[ ,.)]";
    let found = lines_matching(
        pattern,
        &["docs/internals/disk.md", "docs/internals/testing.md"],
    );
    assert!(found.is_empty(), "{found}");
}
