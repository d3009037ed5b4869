//! Authorities, folders of credentials and a listener that greets whoever it lets in.
#![allow(dead_code, unreachable_pub, clippy::unwrap_used)]

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use farthing_tls::{Acceptor, Authority, Guest, Identity, Issued, Principal, Whom};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio::sync::mpsc;

pub const CLUSTER: u128 = 0x0192_f3a4_b5c6_7def_8123_4567_89ab_cdef;
pub const DAY: Duration = Duration::from_secs(24 * 3_600);
/// Longest time that anything here may take.
pub const PATIENCE: Duration = Duration::from_secs(10);

pub fn node(id: u64) -> Identity {
    Identity {
        cluster_id: CLUSTER,
        principal: Principal::Node(id),
    }
}

pub fn client(name: &str) -> Principal {
    Principal::Client(name.to_owned())
}

/// One authority, and a place for folders.
pub struct Realm {
    pub dir: TempDir,
    pub whom: Whom,
    pub authority: Authority,
    pub root: Issued,
}

impl Realm {
    pub fn new(whom: Whom) -> Self {
        let (authority, root) = Authority::create(CLUSTER, whom).unwrap();
        Self {
            dir: tempfile::tempdir().unwrap(),
            whom,
            authority,
            root,
        }
    }

    pub fn issue(&self, principal: &Principal) -> Issued {
        self.authority.issue(principal, &[], DAY).unwrap()
    }

    /// A folder of somebody who trusts this authority.
    pub fn folder(&self, name: &str, issued: &Issued) -> PathBuf {
        let folder = self.dir.path().join(name);
        std::fs::create_dir_all(&folder).unwrap();
        std::fs::write(folder.join("ca.pem"), &self.root.certificate).unwrap();
        write(&folder, issued);
        folder
    }

    /// The listener of node 1.
    pub async fn listen(&self) -> Listening {
        let own = self.issue(&Principal::Node(1));
        let folder = self.folder("listener", &own);
        Listening::start(folder, self.whom).await
    }
}

pub fn write(folder: &Path, issued: &Issued) {
    std::fs::write(folder.join("key.pem"), &issued.key).unwrap();
    std::fs::write(folder.join("certificate.pem"), &issued.certificate).unwrap();
}

/// What happened to one connection.
pub type Met = Result<Arc<Guest>, String>;

/// A listener that says `hello` to whom it lets in, and ends the connection when that one must leave.
pub struct Listening {
    pub acceptor: Acceptor,
    pub folder: PathBuf,
    pub address: String,
    pub met: mpsc::Receiver<Met>,
}

impl Listening {
    async fn start(folder: PathBuf, whom: Whom) -> Self {
        let acceptor = Acceptor::open(&folder, node(1), whom).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let (tell, met) = mpsc::channel(64);
        let accepting = acceptor.clone();
        tokio::spawn(async move {
            loop {
                let (stream, _) = listener.accept().await.unwrap();
                let (accepting, tell) = (accepting.clone(), tell.clone());
                tokio::spawn(async move {
                    let accepted = accepting.accept(stream).await;
                    let admitted = accepted.and_then(|stream| {
                        let guest = accepting.admit(&stream)?;
                        Ok((stream, guest))
                    });
                    let (mut stream, guest) = match admitted {
                        Ok(admitted) => admitted,
                        Err(error) => return tell.send(Err(error.to_string())).await.unwrap(),
                    };
                    stream.write_all(b"hello").await.unwrap();
                    stream.flush().await.unwrap();
                    tell.send(Ok(Arc::clone(&guest))).await.unwrap();
                    let left = std::future::poll_fn(|context| {
                        if guest.must_leave(context) {
                            std::task::Poll::Ready(())
                        } else {
                            std::task::Poll::Pending
                        }
                    });
                    let mut byte = [0];
                    tokio::select! {
                        () = left => {}
                        _ = stream.read(&mut byte) => {}
                    }
                });
            }
        });
        Self {
            acceptor,
            folder,
            address,
            met,
        }
    }

    /// What came of the next connection.
    pub async fn next(&mut self) -> Met {
        within(self.met.recv()).await.unwrap()
    }
}

pub async fn within<T>(future: impl Future<Output = T>) -> T {
    tokio::time::timeout(PATIENCE, future).await.unwrap()
}
