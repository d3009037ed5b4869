//! Where a client's certificate comes from.

use std::fmt;
use std::path::PathBuf;

use farthing_tls::Dialer;

use crate::Error;

#[derive(Clone)]
pub(crate) enum Identity {
    Folder(PathBuf),
    Pem {
        ca: Vec<u8>,
        certificate: Vec<u8>,
        key: Vec<u8>,
    },
}

impl Identity {
    pub(crate) fn dialer(&self) -> Result<Dialer, Error> {
        let dialer = match self {
            Self::Folder(folder) => Dialer::open(folder),
            Self::Pem {
                ca,
                certificate,
                key,
            } => Dialer::from_pem(ca, certificate, key),
        };
        dialer.map(Dialer::pinned).map_err(|error| Error::Identity {
            message: error.to_string(),
        })
    }
}

/// Shows the source, never the key.
impl fmt::Debug for Identity {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Folder(folder) => write!(formatter, "{}", folder.display()),
            Self::Pem { .. } => formatter.write_str("memory"),
        }
    }
}
