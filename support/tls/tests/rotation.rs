//! Files that change while connections are open.
#![allow(clippy::unwrap_used)]

use crate::support;

use std::time::Instant;

use farthing_tls::{Acceptor, Authority, Dialer, Principal, Whom};
use support::{CLUSTER, DAY, Realm, client, node, within, write};
use tokio::io::AsyncReadExt as _;

/// The number of the certificate that the other end shows.
fn serial(stream: &tokio_rustls::client::TlsStream<tokio::net::TcpStream>) -> Vec<u8> {
    let shown = stream.get_ref().1.peer_certificates().unwrap();
    let certificate = webpki::EndEntityCert::try_from(&shown[0]).unwrap();
    certificate.serial().to_vec()
}

#[tokio::test]
async fn new_certificates_are_used_by_new_connections_and_old_ones_stay() {
    let realm = Realm::new(Whom::Clients);
    let mut listening = realm.listen().await;
    let dialer = Dialer::open(&realm.folder("a", &realm.issue(&client("a")))).unwrap();
    let mut old = dialer.connect(&listening.address).await.unwrap();
    let before = listening.next().await.unwrap();

    // Half of a pair: what was there before stays, and it is said.
    let renewed = realm.issue(&Principal::Node(1));
    std::fs::write(listening.folder.join("key.pem"), &renewed.key).unwrap();
    listening.acceptor.look();
    let alarms = listening.acceptor.alarms();
    assert!(alarms[0].contains("using the previous ones"), "{alarms:?}");
    let same = dialer.connect(&listening.address).await.unwrap();
    assert_eq!(serial(&same), serial(&old));
    listening.next().await.unwrap();

    std::fs::write(
        listening.folder.join("certificate.pem"),
        &renewed.certificate,
    )
    .unwrap();
    listening.acceptor.look();
    write(&realm.dir.path().join("a"), &realm.issue(&client("b")));
    let new = dialer.connect(&listening.address).await.unwrap();
    assert_ne!(serial(&new), serial(&old));
    let after = listening.next().await.unwrap();
    assert_eq!(before.identity().principal, client("a"));
    assert_eq!(after.identity().principal, client("b"));
    let mut words = [0; 5];
    within(old.read_exact(&mut words)).await.unwrap();
    let more = tokio::time::timeout(std::time::Duration::from_millis(300), old.read(&mut words));
    assert!(more.await.is_err(), "the old connection is open");
    assert_eq!(
        listening.acceptor.alarms(),
        [""; 0],
        "a new certificate for a day"
    );
    // Certificates are backdated by an hour, so this one is in its last quarter.
    let ending = realm.authority.issue(&Principal::Node(1), &[], DAY / 144);
    write(&listening.folder, &ending.unwrap());
    listening.acceptor.look();
    let alarms = listening.acceptor.alarms();
    assert!(
        alarms.len() == 1 && alarms[0].contains("renew it"),
        "{alarms:?}"
    );
}

#[tokio::test]
async fn an_open_connection_must_show_its_certificate_again_when_renewal_falls_due() {
    let realm = Realm::new(Whom::Clients);
    let mut listening = realm.listen().await;
    // With the hour of backdating, its last quarter begins in 6 s.
    let ending = realm
        .authority
        .issue(&client("a"), &[], std::time::Duration::from_secs(1_208));
    let dialer = Dialer::open(&realm.folder("a", &ending.unwrap())).unwrap();
    let mut old = dialer.connect(&listening.address).await.unwrap();
    listening.next().await.unwrap();
    tokio::time::sleep(std::time::Duration::from_secs(6)).await;
    // A reload checks the open connections at once.
    write(&listening.folder, &realm.issue(&Principal::Node(1)));
    listening.acceptor.look();
    let _closed = within(old.read_to_end(&mut Vec::new())).await;
    assert_eq!(listening.acceptor.alarms(), [""; 0], "it may have renewed");

    let _new = dialer.connect(&listening.address).await.unwrap();
    listening.next().await.unwrap();
    listening.acceptor.look();
    assert!(listening.acceptor.alarms()[0].contains("client/a expires"));
}

#[tokio::test]
async fn a_revoked_certificate_ends_its_open_connections_and_no_others() {
    let realm = Realm::new(Whom::Clients);
    let mut listening = realm.listen().await;
    tokio::spawn(listening.acceptor.clone().keep_looking());
    let (bad, good) = (realm.issue(&client("bad")), realm.issue(&client("good")));
    let dial = |name: &str, issued| Dialer::open(&realm.folder(name, issued)).unwrap();
    let (bad_dialer, good_dialer) = (dial("bad", &bad), dial("good", &good));
    let mut words = [0; 5];
    let mut of_bad = Vec::new();
    for _ in 0..3 {
        let mut stream = bad_dialer.connect(&listening.address).await.unwrap();
        within(stream.read_exact(&mut words)).await.unwrap();
        listening.next().await.unwrap();
        of_bad.push(stream);
    }
    let mut of_good = good_dialer.connect(&listening.address).await.unwrap();
    within(of_good.read_exact(&mut words)).await.unwrap();
    listening.next().await.unwrap();

    let list = realm.authority.revocation_list([bad.serial.as_str()]);
    std::fs::write(listening.folder.join("revoked.pem"), list.unwrap()).unwrap();
    let begun = Instant::now();
    for stream in &mut of_bad {
        let end = within(stream.read(&mut words)).await;
        assert!(matches!(end, Ok(0) | Err(_)), "{end:?}");
    }
    assert!(begun.elapsed().as_secs() < 5, "{:?}", begun.elapsed());
    let error = bad_dialer.connect(&listening.address).await.unwrap_err();
    assert!(error.to_string().contains("it was revoked"), "{error}");
    let more = tokio::time::timeout(
        std::time::Duration::from_millis(300),
        of_good.read(&mut words),
    );
    assert!(more.await.is_err(), "the other's connection is open");
}

#[tokio::test]
async fn one_authority_takes_the_place_of_another_without_a_gap() {
    let realm = Realm::new(Whom::Clients);
    let mut listening = realm.listen().await;
    let (next, next_root) = Authority::create(CLUSTER, Whom::Clients).unwrap();
    let (old, new) = (
        realm.issue(&client("old")),
        next.issue(&client("new"), &[], DAY).unwrap(),
    );
    let both = format!("{}{}", realm.root.certificate, next_root.certificate);
    // Each has a list of its own, and neither list speaks of the other's certificates.
    let lists = [&realm.authority, &next].map(|it| it.revocation_list([]).unwrap());
    std::fs::write(listening.folder.join("ca.pem"), &both).unwrap();
    std::fs::write(listening.folder.join("revoked.pem"), lists.concat()).unwrap();
    listening.acceptor.look();
    assert!(listening.acceptor.alarms().is_empty());
    for (name, issued) in [("old", &old), ("new", &new)] {
        let folder = realm.folder(name, issued);
        std::fs::write(folder.join("ca.pem"), &both).unwrap();
        let dialer = Dialer::open(&folder).unwrap();
        dialer.connect(&listening.address).await.unwrap();
        let guest = listening.next().await.unwrap();
        assert_eq!(guest.identity().principal, client(name));
    }
}

#[tokio::test]
async fn a_caller_accepts_nobody_but_nodes_of_its_cluster() {
    let (realm, stranger) = (Realm::new(Whom::Clients), Realm::new(Whom::Clients));
    let listening = stranger.listen().await;
    let own = realm.issue(&client("a"));
    let dialer = Dialer::open(&realm.folder("a", &own)).unwrap();
    let error = dialer.connect(&listening.address).await.unwrap_err();
    assert!(
        error.to_string().contains("its CA is not in ca.pem"),
        "{error}"
    );

    let plain = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = plain.local_addr().unwrap().to_string();
    tokio::spawn(async move {
        let (mut stream, _) = plain.accept().await.unwrap();
        tokio::io::AsyncWriteExt::write_all(&mut stream, b"HTTP/1.1 400 Bad Request\r\n\r\n")
            .await
            .unwrap();
        let _ = stream.read(&mut [0; 1]).await;
    });
    let error = dialer.connect(&address).await.unwrap_err();
    assert!(error.to_string().contains("does not use TLS"), "{error}");
}

#[test]
fn a_folder_that_cannot_be_used_says_why() {
    let realm = Realm::new(Whom::Clients);
    let own = realm.issue(&Principal::Node(1));
    let folder = realm.folder("listener", &own);
    let open = |id| Acceptor::open(&folder, node(id), Whom::Clients).map(drop);
    open(1).unwrap();
    let error = open(2).unwrap_err().to_string();
    assert!(
        error.contains("node/1") && error.contains("node/2"),
        "{error}"
    );
    let said = |name: &str, text: &str, words: &str| {
        let path = folder.join(name);
        let before = std::fs::read(&path).ok();
        std::fs::write(&path, text).unwrap();
        let error = open(1).unwrap_err().to_string();
        assert!(
            error.contains(name) || error.contains("listener"),
            "{error}"
        );
        assert!(error.contains(words), "{error}");
        match before {
            Some(before) => std::fs::write(&path, before).unwrap(),
            None => std::fs::remove_file(&path).unwrap(),
        }
    };
    said("ca.pem", "nothing", "no PEM certificate");
    said("certificate.pem", "", "no PEM certificate");
    said("key.pem", "x", "no PEM private key");
    said("revoked.pem", "x", "no PEM revocation list");
    said(
        "key.pem",
        &realm.issue(&client("a")).key,
        "key does not match",
    );
    let (_, other) = Authority::create(CLUSTER, Whom::Clients).unwrap();
    said("ca.pem", &other.certificate, "not signed by a CA");
    let expired = realm
        .authority
        .issue(&Principal::Node(1), &[], std::time::Duration::ZERO);
    // Certificates count whole seconds.
    std::thread::sleep(std::time::Duration::from_millis(1_100));
    said("certificate.pem", &expired.unwrap().certificate, "expired");
    std::fs::remove_file(folder.join("key.pem")).unwrap();
    let error = open(1).unwrap_err().to_string();
    assert!(error.contains("no such file"), "{error}");
}

/// Scrapers offer both, and go by what they are told.
#[tokio::test]
async fn who_offers_both_is_told_that_http1_is_spoken() {
    use rustls::pki_types::pem::PemObject as _;
    use rustls::pki_types::{CertificateDer, PrivateKeyDer};
    let realm = Realm::new(Whom::Clients);
    let folder = realm.folder("listener", &realm.issue(&Principal::Node(1)));
    let acceptor = Acceptor::open(&folder, node(1), Whom::Clients).unwrap();
    let own = realm.issue(&client("prometheus"));
    let certificate = |text: &str| CertificateDer::from_pem_slice(text.as_bytes()).unwrap();
    let mut roots = rustls::RootCertStore::empty();
    roots.add(certificate(&realm.root.certificate)).unwrap();
    let provider = std::sync::Arc::new(rustls::crypto::ring::default_provider());
    let mut config = rustls::ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .unwrap()
        .with_root_certificates(roots)
        .with_client_auth_cert(
            vec![certificate(&own.certificate)],
            PrivateKeyDer::from_pem_slice(own.key.as_bytes()).unwrap(),
        )
        .unwrap();
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
    let (near, far) = tokio::io::duplex(1 << 16);
    let connector = tokio_rustls::TlsConnector::from(std::sync::Arc::new(config));
    let name = "node.farthing.internal".try_into().unwrap();
    let http1 = acceptor.http1();
    let (served, connected) = tokio::join!(http1.accept(far), connector.connect(name, near));
    connected.unwrap();
    let served = served.unwrap();
    assert_eq!(served.get_ref().1.alpn_protocol(), Some(&b"http/1.1"[..]));
}
