//! Runs the `console` blocks of the manual, each page against a fresh cluster.
//!
//! A page runs in a temporary directory that holds the files of `PAGE.in/`, and the cluster as `farthing-data`.
//! Pages show real output. Before it is compared, wildcards replace what differs between runs.
//! `TRYCMD=overwrite` writes the current output into the pages, and `FARTHING_PAGE` selects one page.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use regex::Regex;

use crate::e2e::support::{Cluster, node_environment};
use crate::manual::{Page, pages, root};

const FARTHING: &str = env!("CARGO_BIN_EXE_farthing");

/// One test for each prefix. A page belongs to the first that it matches.
const SECTIONS: [&str; 4] = ["docs/coding/", "docs/operating/", "docs/services/", ""];

/// The working directory of a page. Dropping it kills the clusters that the page started there.
struct WorkingDirectory(PathBuf);

impl Drop for WorkingDirectory {
    fn drop(&mut self) {
        for entry in fs::read_dir(&self.0).unwrap().flatten() {
            let dir = entry.path();
            if !dir.is_symlink() && dir.join("cluster.toml").exists() {
                let _ = Command::new(FARTHING)
                    .arg("--dir")
                    .arg(dir)
                    .args(["cluster", "kill", "all"])
                    .output();
            }
        }
    }
}

/// Finds the binary of a command, beside `farthing` or on `PATH`. trycmd silently skips a command that it cannot find.
fn binary(command: &str) -> (String, PathBuf) {
    let name = command.split(' ').find(|it| !it.contains('=')).unwrap();
    let mut paths = vec![Path::new(FARTHING).with_file_name(name)];
    let search = std::env::var_os("PATH").unwrap();
    paths.extend(std::env::split_paths(&search).map(|dir| dir.join(name)));
    let path = paths.into_iter().find(|it| it.is_file()).expect(name);
    (name.to_owned(), path)
}

/// Ids, times, addresses and digests.
const VOLATILE: &str = r"
    [0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12} | \b[0-9a-f]{16,}\b
    | 20\d\d-\d\d-\d\d[T\ ]\d\d:\d\d:\d\d\.\d+Z?
    | 127\.\d+\.\d+\.\d+(:\d+)?";
/// Before a block whose numbers, and so its spacing, also differ between runs.
const NUMBERS_VARY: &str = "<!-- numbers vary -->";
const NUMBERS: &str =
    r"[\d.,]*\d(\ ?(ns|µs|us|ms|s|B|[kKMG]i?B)\b)? | \s{2,} | ^\s | leader | follower";

/// The page with a wildcard for each volatile value in the output of its commands.
fn masked(text: &str) -> String {
    let volatile = Regex::new(&format!("(?x) {VOLATILE}")).unwrap();
    // trycmd matches nothing with two wildcards in a row, so one covers a whole run.
    let varying = Regex::new(&format!("(?x) (?: {VOLATILE} | {NUMBERS} )+")).unwrap();
    let (mut mask, mut numbers_vary) = (None, false);
    let mut masked = String::new();
    for line in text.lines() {
        let is_command = ["$ ", "> ", "? "]
            .iter()
            .any(|start| line.starts_with(start));
        match (line, mask) {
            (NUMBERS_VARY, _) => numbers_vary = true,
            ("```console", _) => mask = Some(if numbers_vary { &varying } else { &volatile }),
            ("```", _) => (mask, numbers_vary) = (None, false),
            (_, Some(mask)) if !is_command => {
                masked += &format!("{}\n", mask.replace_all(line, "[..]"));
                continue;
            }
            _ => {}
        }
        masked += &format!("{line}\n");
    }
    masked
}

#[test]
fn only_volatile_output_is_masked() {
    let id = "0199c82c-c000-7f3a-8a5e-1b2c3d4e5f60";
    let block =
        format!("```console\n$ farthing get {id}\n{id}  2027-01-04T12:00:00.000001Z  0.002\n```\n");
    let expected = |amount| format!("```console\n$ farthing get {id}\n{amount}\n```\n");
    assert_eq!(masked(&block), expected("[..]  [..]  0.002"));
    let varying = masked(&format!("{NUMBERS_VARY}\n{block}{block}"));
    assert!(varying.ends_with(&(expected("[..]") + &masked(&block))));
}

fn run_page(page: &Page) {
    let transcript = page.blocks("console").concat();
    let needs_peers = page.name.starts_with("docs/operating/") || transcript.contains(" cluster ");
    let nodes = if needs_peers { "3" } else { "1" };
    let cluster = Cluster::start_with(&[("FARTHING_CLUSTER_UP_NODES", nodes)]);
    let data = cluster.path().join("cluster");

    // trycmd runs PAGE.md inside PAGE.in, so a copy of both keeps new files out of the repository.
    let original = root().join(&page.name);
    let copy = cluster.path().join(original.file_name().unwrap());
    let overwrites = std::env::var("TRYCMD").is_ok_and(|mode| mode == "overwrite");
    let expected = if overwrites {
        page.text.clone()
    } else {
        masked(&page.text)
    };
    fs::write(&copy, expected).unwrap();
    fs::create_dir(copy.with_extension("in")).unwrap();
    let work = WorkingDirectory(copy.with_extension("in"));
    std::os::unix::fs::symlink(&data, work.0.join("farthing-data")).unwrap();
    if let Ok(inputs) = fs::read_dir(original.with_extension("in")) {
        for input in inputs.flatten() {
            fs::copy(input.path(), work.0.join(input.file_name())).unwrap();
        }
    }

    let commands = transcript.lines().filter_map(|it| it.strip_prefix("$ "));
    let cases = trycmd::TestCases::new();
    for (name, path) in commands.map(binary) {
        cases.register_bin(name, path.as_path());
    }
    for (name, value) in node_environment() {
        cases.env(name, value);
    }
    // A page's scripts may run `farthing` too.
    let binaries = Path::new(FARTHING).parent().unwrap().display();
    cases.env(
        "PATH",
        format!("{binaries}:{}", std::env::var("PATH").unwrap()),
    );
    cases
        .env("FARTHING_DIR", data.to_str().unwrap())
        .case(&copy)
        .run();

    let text = fs::read_to_string(&copy).unwrap();
    if overwrites && text != page.text {
        fs::write(&original, text).unwrap();
    }
}

fn run_section(section: usize) {
    let mut pages = pages();
    pages.retain(|page| {
        let first = SECTIONS.iter().position(|it| page.name.starts_with(*it));
        first == Some(section) && !page.blocks("console").is_empty()
    });
    assert!(!pages.is_empty(), "no page has a console block");
    if let Ok(only) = std::env::var("FARTHING_PAGE") {
        assert!(root().join(&only).is_file(), "there is no page {only}");
        pages.retain(|page| page.name == only);
    }
    // Every page runs even after a failure, so that one run reports them all.
    let failed: Vec<&str> = pages
        .iter()
        .filter(|page| std::panic::catch_unwind(|| run_page(page)).is_err())
        .map(|page| page.name.as_str())
        .collect();
    assert!(failed.is_empty(), "{failed:?}");
}

#[test]
fn coding_pages_run() {
    run_section(0);
}

#[test]
fn operating_pages_run() {
    run_section(1);
}

#[test]
fn service_pages_run() {
    run_section(2);
}

#[test]
fn the_readme_and_other_pages_run() {
    run_section(3);
}
