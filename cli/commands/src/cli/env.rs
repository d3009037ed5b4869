//! `farthing cluster env`: the connection settings of a local cluster.

use clap::ArgMatches;
use clap::parser::ValueSource;
use serde::Serialize;

use super::globals::Globals;
use crate::failure::Failure;
use crate::local::{Description, Layout};
use crate::output::{Report, Table};

const ENDPOINTS: &str = "FARTHING_ENDPOINTS";
const IDENTITY: &str = "FARTHING_IDENTITY";

#[derive(Debug, Serialize)]
pub(super) struct Environment {
    endpoints: Vec<String>,
    /// An absolute path; `None` for a cluster without TLS.
    identity: Option<String>,
}

impl Environment {
    pub(super) fn read(layout: &Layout) -> Result<Self, Failure> {
        let endpoints = layout.existing()?.endpoints();
        let identity = layout.operator().map(|folder| {
            std::path::absolute(&folder).map_err(|error| Failure::io("resolve", &folder, &error))
        });
        Ok(Self {
            endpoints,
            identity: identity.transpose()?.map(|path| path.display().to_string()),
        })
    }
}

impl Report for Environment {
    fn table(&self) -> Table {
        Table::pairs([
            ("endpoints", self.endpoints.join(",")),
            ("identity", self.identity.clone().unwrap_or_default()),
        ])
    }

    fn prose(&self) -> Option<String> {
        let endpoints = export(ENDPOINTS, &self.endpoints.join(","));
        let identity = match &self.identity {
            Some(path) => export(IDENTITY, path),
            // An identity left over from another cluster would turn TLS on.
            None => format!("unset {IDENTITY}"),
        };
        Some(format!("{endpoints}\n{identity}\n"))
    }
}

fn export(name: &str, value: &str) -> String {
    format!("export {name}='{}'", value.replace('\'', r"'\''"))
}

/// The cluster in `--dir`, if the endpoints come from the environment and point at it. One shared address is enough,
/// because the membership may have changed since the export.
pub(super) fn exported_cluster(globals: &Globals) -> Option<Description> {
    if std::env::var(ENDPOINTS).ok()? != globals.endpoints.join(",") {
        return None;
    }
    let cluster = globals.layout().existing().ok()?;
    let is_shared = cluster
        .endpoints()
        .iter()
        .any(|address| globals.endpoints.contains(address));
    is_shared.then_some(cluster)
}

/// Lets a `--dir` on the command line win over the exported settings of another cluster. A command for a restore or an archive would
/// otherwise reach the live cluster. A directory that supplies the certificates for the exported endpoints is left to do that.
pub(super) fn prefer_given_dir(globals: &mut Globals, matches: &ArgMatches) {
    let is_exported = |flag| matches.value_source(flag) == Some(ValueSource::EnvVariable);
    if matches.value_source("dir") != Some(ValueSource::CommandLine) || !is_exported("endpoints") {
        return;
    }
    let layout = globals.layout();
    let absolute = |path: &std::path::Path| std::fs::canonicalize(path).ok();
    let has_other_identity = match &globals.identity {
        Some(identity) => {
            let inside = absolute(identity).zip(absolute(layout.dir()));
            is_exported("identity") && !inside.is_some_and(|(path, dir)| path.starts_with(dir))
        }
        None => layout.operator().is_none(),
    };
    let is_local = layout.existing().is_ok_and(|it| !it.nodes.is_empty());
    if is_local && has_other_identity && exported_cluster(globals).is_none() {
        globals.endpoints.clear();
        globals.identity = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_shell_quoted() {
        assert_eq!(export("A", "it's $x"), r"export A='it'\''s $x'");
    }
}
