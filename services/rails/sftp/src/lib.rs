//! SFTP with key authentication and a pinned host key. This is the only crate that names the SSH library.

use std::io::{self, Read as _, Write as _};
use std::net::{TcpStream, ToSocketAddrs as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use farthing_rails::files::{Listed, Transport};
use serde::Deserialize;
use ssh2::{ErrorCode, MethodType, RenameFlags, Session};

/// For connecting and for each response, not for a whole file.
const TIMEOUT_MS: u32 = 30_000;
/// Banks drop idle sessions, so an older one is not reused.
const IDLE_MAX: Duration = Duration::from_secs(90);
/// `SSH_FX_OP_UNSUPPORTED`.
const UNSUPPORTED: ErrorCode = ErrorCode::SFTP(8);

/// The `sftp` table of a rail.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Settings {
    /// `HOST:PORT`.
    address: String,
    user: String,
    key: PathBuf,
    passphrase_file: Option<PathBuf>,
    /// As in a `.pub` file. Several allow the bank to rotate its key.
    host_keys: Vec<String>,
}

struct Sftp {
    settings: Settings,
    host_keys: Vec<Vec<u8>>,
    algorithms: String,
    idle: Mutex<Option<(ssh2::Sftp, Instant)>>,
}

/// The transport for the `sftp` table of a rail. It does not connect yet.
///
/// # Errors
/// Says which setting is wrong.
pub fn open(settings: toml::Value) -> Result<Arc<dyn Transport>, String> {
    let settings = settings.try_into().map_err(|error| error.to_string())?;
    Ok(Arc::new(Sftp::new(settings)?))
}

fn host_key(text: &str) -> Option<(&str, Vec<u8>)> {
    let mut words = text.split_whitespace();
    let algorithms = match words.next()? {
        "ssh-rsa" => "rsa-sha2-512,rsa-sha2-256",
        kind if kind == "ssh-ed25519" || kind.starts_with("ecdsa-sha2-") => kind,
        _ => return None,
    };
    Some((algorithms, STANDARD.decode(words.next()?).ok()?))
}

impl Sftp {
    /// Checks the settings without connecting.
    fn new(settings: Settings) -> Result<Self, String> {
        let keys: Option<Vec<_>> = settings.host_keys.iter().map(|it| host_key(it)).collect();
        let keys = keys
            .filter(|it| !it.is_empty())
            .ok_or("host_keys: expected the bank's public key, such as \"ssh-ed25519 AAAA...\"")?;
        let (algorithms, host_keys): (Vec<_>, Vec<_>) = keys.into_iter().unzip();
        let algorithms = algorithms.join(",");
        if settings
            .address
            .rsplit_once(':')
            .is_none_or(|it| it.1.parse::<u16>().is_err())
        {
            return Err("address: expected HOST:PORT".to_owned());
        }
        for path in settings.passphrase_file.iter().chain([&settings.key]) {
            std::fs::File::open(path)
                .map_err(|error| format!("cannot read {}: {error}", path.display()))?;
        }
        Ok(Self {
            settings,
            host_keys,
            algorithms,
            idle: Mutex::default(),
        })
    }

    fn connect(&self) -> io::Result<ssh2::Sftp> {
        let settings = &self.settings;
        let mut stream = Err(io::Error::other("the host has no address"));
        for address in settings.address.to_socket_addrs()? {
            stream = TcpStream::connect_timeout(&address, Duration::from_millis(TIMEOUT_MS.into()));
            if stream.is_ok() {
                break;
            }
        }
        let stream = stream?;
        stream.set_nodelay(true)?;
        let mut session = Session::new()?;
        session.set_timeout(TIMEOUT_MS);
        session.set_tcp_stream(stream);
        // Otherwise a server with several keys may present one that is not pinned.
        session.method_pref(MethodType::HostKey, &self.algorithms)?;
        session.handshake()?;
        let presented = session.host_key().map(|it| it.0);
        if !self
            .host_keys
            .iter()
            .any(|it| Some(it.as_slice()) == presented)
        {
            return Err(io::Error::other(format!(
                "the host key of {} is not in host_keys",
                settings.address
            )));
        }
        let passphrase = settings
            .passphrase_file
            .as_ref()
            .map(std::fs::read_to_string)
            .transpose()?;
        let passphrase = passphrase
            .as_deref()
            .map(|it| it.trim_end_matches(['\r', '\n']));
        session.userauth_pubkey_file(&settings.user, None, &settings.key, passphrase)?;
        Ok(session.sftp()?)
    }

    /// Runs one operation. A session is not reused after an error.
    fn with<T>(&self, call: impl FnOnce(&ssh2::Sftp) -> io::Result<T>) -> io::Result<T> {
        let mut idle = self.idle.lock().unwrap_or_else(PoisonError::into_inner);
        let sftp = match idle.take().filter(|it| it.1.elapsed() < IDLE_MAX) {
            Some((sftp, _)) => sftp,
            None => self.connect()?,
        };
        let result = call(&sftp)?;
        *idle = Some((sftp, Instant::now()));
        Ok(result)
    }
}

impl Transport for Sftp {
    fn list(&self, directory: &str) -> io::Result<Vec<Listed>> {
        let entries = self.with(|sftp| Ok(sftp.readdir(directory)?))?;
        let files = entries
            .into_iter()
            .filter(|it| !it.1.is_dir() && !it.1.file_type().is_symlink());
        let files = files.filter_map(|(path, stat)| {
            Some(Listed {
                name: path.file_name()?.to_string_lossy().into_owned(),
                bytes: stat.size.unwrap_or(0),
                modified_s: stat.mtime.unwrap_or(0),
            })
        });
        Ok(files.collect())
    }

    fn read(&self, path: &str, bytes_max: u64) -> io::Result<Vec<u8>> {
        self.with(|sftp| {
            let mut bytes = Vec::new();
            sftp.open(path)?.take(bytes_max).read_to_end(&mut bytes)?;
            Ok(bytes)
        })
    }

    fn write(&self, path: &str, bytes: &[u8]) -> io::Result<()> {
        self.with(|sftp| {
            let mut file = sftp.create(Path::new(path))?;
            file.write_all(bytes)?;
            if let Err(error) = file.fsync()
                && error.code() != UNSUPPORTED
            {
                return Err(error.into());
            }
            file.close()?;
            // Some servers take a file away when it is closed.
            if sftp
                .stat(Path::new(path))
                .is_ok_and(|stat| stat.size != Some(bytes.len() as u64))
            {
                return Err(io::Error::other("the server stored only part of the file"));
            }
            Ok(())
        })
    }

    fn rename(&self, from: &str, to: &str) -> io::Result<()> {
        self.with(|sftp| {
            Ok(sftp.rename(Path::new(from), Path::new(to), Some(RenameFlags::ATOMIC))?)
        })
    }

    fn remove(&self, path: &str) -> io::Result<()> {
        self.with(|sftp| Ok(sftp.unlink(Path::new(path))?))
    }
}
