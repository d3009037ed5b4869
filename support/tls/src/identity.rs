//! Whom a certificate names.

use std::fmt;
use std::str::FromStr;

use rustls::pki_types::CertificateDer;
use webpki::EndEntityCert;

/// The names are SPIFFE ids, so that what else issues and reads those can issue and read these. The trust domain is the
/// cluster's id.
const SCHEME: &str = "spiffe://";
/// Longest name of a client or an edge, in bytes: with what stands before it, it is the key of a record.
const NAME_BYTES_MAX: usize = 48;

/// Who speaks, within one cluster.
#[derive(Debug, Clone, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum Principal {
    /// A node, by its id, 1 or more.
    Node(u64),
    /// A client, by its name: 1 to 48 lower-case letters, digits, `.`, `-` and `_`, the first a letter or a digit.
    Client(String),
    /// An edge, by a name like a client's: it is a client of the cluster, and serves clients itself.
    Edge(String),
}

/// The text is no principal.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "invalid principal {0:?}: expected node/ID, client/NAME or edge/NAME, where a name has 1 to 48 lower-case letters, digits, `.`, `-` and `_` and begins with a letter or a digit"
)]
pub struct PrincipalError(String);

impl FromStr for Principal {
    type Err = PrincipalError;

    fn from_str(text: &str) -> Result<Self, PrincipalError> {
        let principal = match text.split_once('/') {
            Some(("node", id)) => id.parse().ok().filter(|id| *id > 0).map(Self::Node),
            Some(("client", name)) => is_name(name).then(|| Self::Client(name.to_owned())),
            Some(("edge", name)) => is_name(name).then(|| Self::Edge(name.to_owned())),
            _ => None,
        };
        // One text for each principal: no leading zeros, no sign.
        principal
            .filter(|principal| principal.to_string() == text)
            .ok_or_else(|| PrincipalError(text.to_owned()))
    }
}

fn is_name(name: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit();
    name.len() <= NAME_BYTES_MAX
        && name.bytes().next().is_some_and(is_plain)
        && name
            .bytes()
            .all(|byte| is_plain(byte) || matches!(byte, b'.' | b'-' | b'_'))
}

impl fmt::Display for Principal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(id) => write!(formatter, "node/{id}"),
            Self::Client(name) => write!(formatter, "client/{name}"),
            Self::Edge(name) => write!(formatter, "edge/{name}"),
        }
    }
}

/// Whom a certificate names: somebody, in one cluster.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Identity {
    /// The cluster's id.
    pub cluster_id: u128,
    /// Who it is there.
    pub principal: Principal,
}

impl fmt::Display for Identity {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let id = uuid(self.cluster_id);
        write!(formatter, "{SCHEME}{id}/{}", self.principal)
    }
}

impl Identity {
    /// Reads the name in a certificate, which is not checked otherwise.
    ///
    /// # Errors
    /// What is wrong with it, in words.
    pub fn of(certificate: &CertificateDer<'_>) -> Result<Self, String> {
        let certificate = EndEntityCert::try_from(certificate)
            .map_err(|error| format!("the certificate cannot be read: {error}"))?;
        let mut names = certificate.valid_uri_names();
        match (names.next(), names.next()) {
            (Some(name), None) => name.parse(),
            (None, _) => Err(format!(
                "the certificate has no identity: expected a subject alternative name URI such as {SCHEME}CLUSTER-ID/client/NAME"
            )),
            (Some(_), Some(_)) => Err("the certificate's identity is ambiguous: it has several URIs as subject alternative names".to_owned()),
        }
    }
}

impl FromStr for Identity {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let wrong = || {
            format!("{text:?} is not {SCHEME}CLUSTER-ID/node/ID, .../client/NAME or .../edge/NAME")
        };
        let (id, principal) = text
            .strip_prefix(SCHEME)
            .and_then(|rest| rest.split_once('/'))
            .ok_or_else(wrong)?;
        let cluster_id = u128::from_str_radix(&id.replace('-', ""), 16).map_err(|_| wrong())?;
        if uuid(cluster_id) != id {
            return Err(wrong());
        }
        let principal = principal
            .parse()
            .map_err(|error: PrincipalError| error.to_string())?;
        Ok(Self {
            cluster_id,
            principal,
        })
    }
}

/// The canonical text of an id: a lower-case UUID.
fn uuid(id: u128) -> String {
    let hex = format!("{id:032x}");
    let parts = [
        &hex[..8],
        &hex[8..12],
        &hex[12..16],
        &hex[16..20],
        &hex[20..],
    ];
    parts.join("-")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn what_is_written_is_read() {
        for principal in [
            "node/1",
            "node/18446744073709551615",
            "client/a",
            "client/billing.eu-1_x",
            "edge/berlin",
        ] {
            let text = format!("spiffe://0192f3a4-b5c6-7def-8123-456789abcdef/{principal}");
            let identity: Identity = text.parse().unwrap();
            assert_eq!(
                identity.cluster_id,
                0x0192_f3a4_b5c6_7def_8123_4567_89ab_cdef
            );
            assert_eq!(identity.principal.to_string(), principal);
            assert_eq!(identity.to_string(), text);
        }
    }

    #[test]
    fn everything_else_names_nobody() {
        let long = format!("client/{}", "a".repeat(49));
        for principal in [
            "",
            "node",
            "node/",
            "node/0",
            "node/01",
            "node/+1",
            "node/x",
            "client/",
            "client/.a",
            "client/..",
            "client/A",
            "client/a/b",
            "client/a b",
            "edge/",
            "client/\u{e4}",
            "operator/a",
            &long,
        ] {
            assert!(principal.parse::<Principal>().is_err(), "{principal}");
            let text = format!("spiffe://0192f3a4-b5c6-7def-8123-456789abcdef/{principal}");
            assert!(text.parse::<Identity>().is_err(), "{text}");
        }
        for text in [
            "https://0192f3a4-b5c6-7def-8123-456789abcdef/node/1",
            "spiffe://0192F3A4-b5c6-7def-8123-456789abcdef/node/1",
            "spiffe://0192f3a4b5c67def8123456789abcdef/node/1",
            "spiffe://+192f3a4-b5c6-7def-8123-456789abcdef/node/1",
            "spiffe://node/1",
            "spiffe://",
        ] {
            assert!(text.parse::<Identity>().is_err(), "{text}");
        }
    }
}
