//! Certificates that must not get in, each shown over a real connection by a caller that checks nothing itself.
#![allow(clippy::unwrap_used)]

use crate::support;

use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use farthing_tls::{Authority, Issued, NODE_NAME, Principal, Whom};
use rcgen::{CertificateParams, ExtendedKeyUsagePurpose, Issuer, KeyPair, SanType};
use rustls::client::ResolvesClientCert;
use rustls::crypto::ring;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::sign::CertifiedKey;
use rustls::{AlertDescription, ClientConfig, RootCertStore, SignatureScheme};
use support::{CLUSTER, DAY, Listening, Realm, client, within};
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

/// Shows what it is given, whoever asks for what.
#[derive(Debug)]
struct Careless(Option<Arc<CertifiedKey>>);

impl ResolvesClientCert for Careless {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        self.0.clone()
    }

    fn has_certs(&self) -> bool {
        self.0.is_some()
    }
}

/// A chain and a key that need not belong together.
type Shown = Option<(Vec<CertificateDer<'static>>, PrivateKeyDer<'static>)>;

fn shown(issued: &Issued) -> Shown {
    shown_with(&issued.certificate, &issued.key)
}

fn shown_with(chain: &str, key: &str) -> Shown {
    let chain = CertificateDer::pem_slice_iter(chain.as_bytes());
    Some((
        chain.map(Result::unwrap).collect(),
        PrivateKeyDer::from_pem_slice(key.as_bytes()).unwrap(),
    ))
}

/// What the listener says to a caller: its first words, or the alert with which it refuses.
async fn call(
    listening: &Listening,
    root: &Issued,
    shown: Shown,
) -> Result<String, AlertDescription> {
    let mut roots = RootCertStore::empty();
    let root = CertificateDer::from_pem_slice(root.certificate.as_bytes()).unwrap();
    roots.add(root).unwrap();
    let provider = Arc::new(ring::default_provider());
    let shown = shown.map(|(chain, key)| {
        let key = provider.key_provider.load_private_key(key).unwrap();
        Arc::new(CertifiedKey::new(chain, key))
    });
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_root_certificates(roots)
        .with_client_cert_resolver(Arc::new(Careless(shown)));
    let stream = TcpStream::connect(&listening.address).await.unwrap();
    let name = ServerName::try_from(NODE_NAME).unwrap();
    let connector = TlsConnector::from(Arc::new(config));
    let mut stream = within(connector.connect(name, stream)).await.unwrap();
    let mut words = [0; 5];
    match within(stream.read_exact(&mut words)).await {
        Ok(_) => Ok(String::from_utf8(words.to_vec()).unwrap()),
        Err(error) => match error.get_ref().and_then(|it| it.downcast_ref()) {
            Some(rustls::Error::AlertReceived(alert)) => Err(*alert),
            _ => panic!("{error}"),
        },
    }
}

/// A certificate as the authority makes them for `client/a`, changed by `change`.
fn changed(issuer: &Issuer<'_, KeyPair>, change: impl FnOnce(&mut CertificateParams)) -> Shown {
    let mut params = CertificateParams::default();
    params.subject_alt_names = vec![uri(&format!("{}", identity(CLUSTER, client("a"))))];
    params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
    params.use_authority_key_identifier_extension = true;
    change(&mut params);
    let key = KeyPair::generate().unwrap();
    let certificate = params.signed_by(&key, issuer).unwrap();
    shown_with(&certificate.pem(), &key.serialize_pem())
}

fn identity(cluster_id: u128, principal: Principal) -> farthing_tls::Identity {
    farthing_tls::Identity {
        cluster_id,
        principal,
    }
}

fn uri(text: &str) -> SanType {
    SanType::URI(text.try_into().unwrap())
}

fn in_a_day() -> time::OffsetDateTime {
    (SystemTime::now() + DAY).into()
}

fn a_minute_ago() -> time::OffsetDateTime {
    (SystemTime::now() - Duration::from_secs(60)).into()
}

#[tokio::test]
async fn clients_with_bad_certificates_are_refused_and_told_why() {
    use AlertDescription as Alert;
    let (realm, peers, stranger) = (
        Realm::new(Whom::Clients),
        Realm::new(Whom::Nodes),
        Realm::new(Whom::Clients),
    );
    let mut listening = realm.listen().await;
    let good = realm.issue(&client("a"));
    let issuer = realm.authority.issuer();

    let revoked = realm.issue(&client("a"));
    let list = realm.authority.revocation_list([revoked.serial.as_str()]);
    std::fs::write(listening.folder.join("revoked.pem"), list.unwrap()).unwrap();
    listening.acceptor.look();

    let other_key = KeyPair::generate().unwrap();
    let mut tampered = shown(&good).unwrap();
    let mut bytes = tampered.0[0].to_vec();
    let at = bytes.windows(8).position(|it| it == b"client/a").unwrap();
    bytes[at + 7] = b'b';
    tampered.0[0] = bytes.into();
    let by_a_client = {
        let key = KeyPair::from_pem(&good.key).unwrap();
        let mut named = CertificateParams::default();
        named.distinguished_name = rcgen::DistinguishedName::new();
        named
            .distinguished_name
            .push(rcgen::DnType::CommonName, "client/a");
        let mut shown = changed(&Issuer::new(named, key), |_| {}).unwrap();
        shown
            .0
            .extend(shown_with(&good.certificate, &good.key).unwrap().0);
        Some(shown)
    };
    let (of_another_cluster, _) = Authority::create(7, Whom::Clients).unwrap();
    let self_signed = {
        let key = KeyPair::generate().unwrap();
        let mut params = CertificateParams::default();
        params.subject_alt_names = vec![uri(&identity(CLUSTER, client("a")).to_string())];
        let certificate = params.self_signed(&key).unwrap();
        shown_with(&certificate.pem(), &key.serialize_pem())
    };

    let cases: Vec<(&str, Shown, Alert)> = vec![
        ("none", None, Alert::CertificateRequired),
        (
            "expired",
            changed(issuer, |it| it.not_after = a_minute_ago()),
            Alert::CertificateExpired,
        ),
        (
            "not valid yet",
            changed(issuer, |it| it.not_before = in_a_day()),
            Alert::CertificateExpired,
        ),
        ("self-signed", self_signed, Alert::UnknownCA),
        (
            "of a stranger's authority",
            shown(&stranger.issue(&client("a"))),
            Alert::UnknownCA,
        ),
        (
            "of another cluster's authority",
            shown(&of_another_cluster.issue(&client("a"), &[], DAY).unwrap()),
            Alert::UnknownCA,
        ),
        (
            "a node's for its peers",
            shown(&peers.issue(&Principal::Node(1))),
            Alert::UnknownCA,
        ),
        (
            "a node's for its clients",
            shown(&realm.issue(&Principal::Node(1))),
            Alert::UnsupportedCertificate,
        ),
        (
            "the authority's own",
            shown(&realm.root),
            Alert::CertificateUnknown,
        ),
        ("issued by a client", by_a_client, Alert::CertificateUnknown),
        ("revoked", shown(&revoked), Alert::CertificateRevoked),
        (
            "without its key",
            shown_with(&good.certificate, &other_key.serialize_pem()),
            Alert::DecryptError,
        ),
        (
            "changed after it was signed",
            Some(tampered),
            Alert::DecryptError,
        ),
        (
            "without a name",
            changed(issuer, |it| it.subject_alt_names = vec![]),
            Alert::CertificateUnknown,
        ),
        (
            "with a host's name only",
            changed(issuer, |it| {
                it.subject_alt_names = vec![SanType::DnsName("a.example".try_into().unwrap())]
            }),
            Alert::CertificateUnknown,
        ),
        (
            "with another kind of name",
            changed(issuer, |it| {
                it.subject_alt_names = vec![uri("https://a.example/client/a")]
            }),
            Alert::CertificateUnknown,
        ),
        (
            "with two names",
            changed(issuer, |it| {
                it.subject_alt_names
                    .push(uri(&identity(CLUSTER, client("root")).to_string()))
            }),
            Alert::CertificateUnknown,
        ),
        (
            "with another cluster's name",
            changed(issuer, |it| {
                it.subject_alt_names = vec![uri(&identity(7, client("a")).to_string())]
            }),
            Alert::CertificateUnknown,
        ),
        (
            "with a node's name",
            changed(issuer, |it| {
                it.subject_alt_names = vec![uri(&identity(CLUSTER, Principal::Node(2)).to_string())]
            }),
            Alert::CertificateUnknown,
        ),
    ];
    for (what, bad, alert) in cases {
        let heard = call(&listening, &realm.root, bad).await;
        assert_eq!(heard, Err(alert), "{what}");
        assert!(listening.next().await.is_err(), "{what}");
        // The listener still serves, and what differs from a good certificate was the reason.
        let heard = call(&listening, &realm.root, shown(&good)).await;
        assert_eq!(heard.as_deref(), Ok("hello"), "after: {what}");
        let guest = listening.next().await.unwrap();
        assert_eq!(guest.identity(), &identity(CLUSTER, client("a")));
    }
    let heard = call(&listening, &realm.root, changed(issuer, |_| {})).await;
    assert_eq!(heard.as_deref(), Ok("hello"), "unchanged, it is good");
}

#[tokio::test]
async fn the_other_nodes_listener_refuses_clients_and_their_authority() {
    let (realm, clients) = (Realm::new(Whom::Nodes), Realm::new(Whom::Clients));
    let mut listening = realm.listen().await;
    let issuer = realm.authority.issuer();
    for (what, shown, alert) in [
        (
            "a client's",
            shown(&clients.issue(&client("a"))),
            AlertDescription::UnknownCA,
        ),
        (
            "a node's for its clients",
            shown(&clients.issue(&Principal::Node(2))),
            AlertDescription::UnsupportedCertificate,
        ),
        (
            "a client's by the peers' authority",
            changed(issuer, |_| {}),
            AlertDescription::CertificateUnknown,
        ),
        ("none", None, AlertDescription::CertificateRequired),
    ] {
        assert_eq!(
            call(&listening, &realm.root, shown).await,
            Err(alert),
            "{what}"
        );
        assert!(listening.next().await.is_err(), "{what}");
    }
    let peer = realm.issue(&Principal::Node(2));
    let heard = call(&listening, &realm.root, shown(&peer)).await;
    assert_eq!(heard.as_deref(), Ok("hello"));
    let guest = listening.next().await.unwrap();
    assert_eq!(guest.identity().principal, Principal::Node(2));
}

/// A key of 1024 bits is one that no library of ours would use, so `openssl` makes it and speaks for its owner.
#[tokio::test]
async fn a_weak_key_is_refused() {
    let realm = Realm::new(Whom::Clients);
    let mut listening = realm.listen().await;
    let dir = realm.dir.path().to_owned();
    std::fs::write(dir.join("ca.pem"), &realm.root.certificate).unwrap();
    std::fs::write(dir.join("ca.key"), &realm.root.key).unwrap();
    let name = identity(CLUSTER, client("a"));
    let extensions = format!("subjectAltName=URI:{name}\nextendedKeyUsage=clientAuth\n");
    std::fs::write(dir.join("extensions"), extensions).unwrap();
    let openssl = |arguments: &str| {
        let mut command = Command::new("openssl");
        command.args(arguments.split(' ')).current_dir(&dir);
        command.stdin(Stdio::null()).stderr(Stdio::piped());
        command.stdout(Stdio::piped());
        command
    };
    for (bits, is_strong) in [(1_024, false), (2_048, true)] {
        for arguments in [
            format!("req -new -newkey rsa:{bits} -nodes -subj /CN=a -keyout key -out request"),
            "x509 -req -in request -CA ca.pem -CAkey ca.key -CAcreateserial -days 2 -extfile extensions -out certificate".to_owned(),
        ] {
            let output = openssl(&arguments).output().unwrap();
            assert!(output.status.success(), "{output:?}");
        }
        let call = format!(
            "s_client -connect {} -servername {NODE_NAME} -CAfile ca.pem -cert certificate -key key -alpn h2 -cipher DEFAULT@SECLEVEL=0 -ign_eof",
            listening.address
        );
        let mut caller = openssl(&call).spawn().unwrap();
        let met = listening.next().await;
        assert_eq!(met.is_ok(), is_strong, "{bits} bits: {met:?}");
        caller.kill().unwrap();
        caller.wait().unwrap();
    }
}
