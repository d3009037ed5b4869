//! Documents name files that exist: in links, and as `folder/file` in backticks. Anchors name headings that exist.

use std::path::{Path, PathBuf};

/// Documents of the repository, none of what is built or installed.
fn documents(dir: &Path, found: &mut Vec<PathBuf>) {
    let entries = std::fs::read_dir(dir).unwrap().flatten();
    for path in entries.map(|entry| entry.path()) {
        let name = path.file_name().unwrap().to_string_lossy().into_owned();
        if path.is_dir() && !name.starts_with('.') && name != "target" && name != "node_modules" {
            documents(&path, found);
        } else if name.ends_with(".md") {
            found.push(path);
        }
    }
}

/// What stands between two marks, on one line.
fn between<'a>(text: &'a str, open: &'a str, close: char) -> impl Iterator<Item = &'a str> {
    let parts = text.split(open).skip(1);
    parts.filter_map(move |part| {
        part.split_once(close)
            .map(|(inner, _)| inner)
            .filter(|inner| !inner.contains('\n'))
    })
}

/// The anchors that GitHub gives the headings of a document. A repeated heading gets `-1`, `-2` and so on.
fn anchors(text: &str) -> Vec<String> {
    let mut anchors: Vec<String> = Vec::new();
    let mut is_code = false;
    for line in text.lines() {
        is_code ^= line.trim_start().starts_with("```");
        if is_code || !line.starts_with('#') {
            continue;
        }
        let heading = line.trim_start_matches('#').trim();
        let mut base = heading.to_lowercase().replace(' ', "-");
        base.retain(|letter| letter.is_alphanumeric() || "-_".contains(letter));
        let (mut anchor, mut repeats) = (base.clone(), 0);
        while anchors.contains(&anchor) {
            repeats += 1;
            anchor = format!("{base}-{repeats}");
        }
        anchors.push(anchor);
    }
    anchors
}

/// Whether a link leads to a Markdown file that lacks the link's anchor.
fn lacks_anchor(document: &Path, link: &str) -> bool {
    let (target, anchor) = match link.split_once('#') {
        Some(("", anchor)) => (document.to_path_buf(), anchor),
        Some((file, anchor)) if file.ends_with(".md") => {
            (document.parent().unwrap().join(file), anchor)
        }
        _ => return false,
    };
    std::fs::read_to_string(target).is_ok_and(|text| !anchors(&text).iter().any(|it| it == anchor))
}

/// Files and headings that are named and do not exist.
pub(super) fn violations(root: &Path) -> Vec<String> {
    let (mut found, mut wrong) = (Vec::new(), Vec::new());
    documents(root, &mut found);
    for document in found {
        let text = std::fs::read_to_string(&document).unwrap();
        let dir = document.parent().unwrap();
        for link in between(&text, "](", ')').filter(|link| lacks_anchor(&document, link)) {
            let document = document.strip_prefix(root).unwrap().display();
            wrong.push(format!("{document} links to {link}, which is no heading"));
        }
        let mut look = |bases: &[&Path], name: &str| {
            if !bases.iter().any(|base| base.join(name).exists()) {
                let document = document.strip_prefix(root).unwrap().display();
                wrong.push(format!("{document} names {name}, which does not exist"));
            }
        };
        for link in between(&text, "](", ')') {
            let file = link.split('#').next().unwrap_or_default();
            if !file.is_empty() && !file.contains(':') && !file.contains(' ') {
                look(&[dir], file);
            }
        }
        for name in text.split('`').skip(1).step_by(2) {
            let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "/._-".contains(letter);
            let first = name.split('/').next().unwrap_or_default();
            if name.contains('/')
                && name.ends_with(".rs")
                && name.chars().all(is_plain)
                && !first.is_empty()
            {
                look(&[root, dir], name);
            }
        }
    }
    wrong
}

#[test]
fn broken_anchors_are_reported() {
    let dir = tempfile::tempdir().unwrap();
    let text = "# The `id`, twice\n## The id twice\n```sh\n# comment\n```\n\
                [a](#the-id-twice) [b](page.md#the-id-twice-1) [c](#comment) [d](page.md#gone)";
    std::fs::write(dir.path().join("page.md"), text).unwrap();
    assert_eq!(
        violations(dir.path()),
        [
            "page.md links to #comment, which is no heading",
            "page.md links to page.md#gone, which is no heading"
        ]
    );
}
