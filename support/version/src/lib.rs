//! The text of `--version`. It is a macro for use in a `main.rs`, because a build script would recompile the binary's library
//! after every commit.

use std::path::Path;
use std::process::Command;

use proc_macro::TokenStream;

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// `None` without git, or outside a checkout. An enclosing repository does not count.
fn git(arguments: &[&str]) -> Option<String> {
    let mut command = Command::new("git");
    command
        .current_dir(ROOT)
        .args(["--git-dir", ".git", "rev-parse"]);
    let output = command.args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    output.status.success().then(|| text.trim().to_owned())
}

/// Expands to a `&'static str` such as `0.3.0 (db213702)`. `FARTHING_COMMIT` supplies the commit where git cannot.
#[proc_macro]
pub fn version(_: TokenStream) -> TokenStream {
    let commit = std::env::var("FARTHING_COMMIT")
        .ok()
        .filter(|commit| !commit.is_empty())
        .or_else(|| git(&["--short=8", "HEAD"]))
        .unwrap_or_else(|| "unknown commit".to_owned());
    // Cargo compiles the caller again when a variable or file that it includes changes.
    let mut inputs = "const _: Option<&str> = option_env!(\"FARTHING_COMMIT\");".to_owned();
    for name in ["HEAD", "logs/HEAD"] {
        let path = git(&["--git-path", name]).map(|path| Path::new(ROOT).join(path));
        if let Some(path) = path.filter(|path| path.is_file()) {
            inputs += &format!("const _: &[u8] = include_bytes!({path:?});");
        }
    }
    let text = format!("{} ({commit})", env!("CARGO_PKG_VERSION"));
    format!("{{ {inputs} {text:?} }}")
        .parse()
        .expect("the expansion is valid Rust")
}
