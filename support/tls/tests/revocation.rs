//! Several revocation lists in one file, as outside CAs produce them.
#![allow(clippy::unwrap_used)]

use std::fs;

use farthing_tls::{Dialer, Whom, serial_in};
use rcgen::{
    BasicConstraints, CertificateParams, CertificateRevocationListParams, CertifiedIssuer, IsCa,
    KeyIdMethod, KeyPair, RevokedCertParams, SanType, date_time_ymd,
};

use crate::support::{CLUSTER, Realm, client};

#[tokio::test]
async fn both_ends_read_every_list_in_any_order() {
    for (revokes_node, newer_first) in [(false, false), (false, true), (true, false), (true, true)]
    {
        let realm = Realm::new(Whom::Clients);
        let mut listening = realm.listen().await;
        let caller = realm.folder("a", &realm.issue(&client("a")));
        let (revoked, reader) = if revokes_node {
            (&listening.folder, &caller)
        } else {
            (&caller, &listening.folder)
        };
        let serial = serial_in(revoked).unwrap();
        let mut lists =
            [None, Some(serial.as_str())].map(|it| realm.authority.revocation_list(it).unwrap());
        lists.rotate_left(usize::from(newer_first));
        fs::write(reader.join("revoked.pem"), lists.concat()).unwrap();
        listening.acceptor.look();
        assert!(
            Dialer::open(&caller)
                .unwrap()
                .connect(&listening.address)
                .await
                .is_err()
        );
        let error = listening.next().await.unwrap_err();
        assert!(error.contains("Revoked"), "{error}");
    }
}

type Ca = CertifiedIssuer<'static, KeyPair>;

/// Revokes one serial number, and names the key of `named` as its signer.
fn list(signer: &Ca, named: &Ca, serial: u64) -> String {
    let then = date_time_ymd(2020, 1, 1);
    let list = CertificateRevocationListParams {
        this_update: then,
        next_update: date_time_ymd(2100, 1, 1),
        crl_number: 1.into(),
        issuing_distribution_point: None,
        revoked_certs: vec![RevokedCertParams {
            serial_number: serial.into(),
            revocation_time: then,
            reason_code: None,
            invalidity_date: None,
        }],
        key_identifier_method: KeyIdMethod::PreSpecified(
            CertificateParams::default().key_identifier(named.key()),
        ),
    };
    list.signed_by(signer).unwrap().pem().unwrap()
}

#[tokio::test]
async fn a_ca_changes_its_key_and_keeps_its_name() {
    let realm = Realm::new(Whom::Clients);
    let mut listening = realm.listen().await;
    let [old, new] = [(); 2].map(|()| {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        Ca::self_signed(params, KeyPair::generate().unwrap()).unwrap()
    });
    let trusted = [realm.root.certificate.clone(), old.pem(), new.pem()].concat();
    let both = list(&old, &old, 1) + &list(&new, &new, 2);
    let badly_signed = list(&old, &new, 2);
    let identity = farthing_tls::Identity {
        cluster_id: CLUSTER,
        principal: client("a"),
    };
    for (lists, ca, serial, is_served) in [
        (&both, &old, 1, false),
        (&both, &old, 2, true),
        (&both, &new, 1, true),
        (&both, &new, 2, false),
        (&badly_signed, &new, 1, false),
    ] {
        let (mut params, key) = (CertificateParams::default(), KeyPair::generate().unwrap());
        params.serial_number = Some(serial.into());
        params.use_authority_key_identifier_extension = true;
        params.subject_alt_names = vec![SanType::URI(identity.to_string().try_into().unwrap())];
        let caller = realm.dir.path();
        fs::write(caller.join("key.pem"), key.serialize_pem()).unwrap();
        fs::write(
            caller.join("certificate.pem"),
            params.signed_by(&key, ca).unwrap().pem(),
        )
        .unwrap();
        for folder in [caller, &listening.folder] {
            fs::write(folder.join("ca.pem"), &trusted).unwrap();
        }
        fs::write(listening.folder.join("revoked.pem"), lists).unwrap();
        listening.acceptor.look();
        let connected = Dialer::open(caller)
            .unwrap()
            .connect(&listening.address)
            .await;
        let met = listening.next().await;
        assert_eq!(
            [connected.is_ok(), met.is_ok()],
            [is_served; 2],
            "serial {serial}: {met:?}"
        );
    }
}
