//! Worker processes against an OpenSSH server. `FARTHING_TEST_PAYOUTS=10000` runs the full size.

use std::collections::BTreeSet;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

use farthing_rails::cash::suspense;
use farthing_testkit::bank_files::{Sshd, achcli};
use farthing_testkit::{Process, Random};
use futures::future::join_all;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};

use super::teller::Teller;
use super::*;

fn settings(site: &Site, server: &Sshd, port: u16, key: &str, pinned: &str) -> String {
    let pinned = fs::read_to_string(site.cluster.path().join(pinned)).unwrap();
    format!(
        "settings.sftp = {{ address = '127.0.0.1:{port}', user = '{}', key = {:?}, host_keys = ['{}'] }}\n",
        server.user,
        site.cluster.path().join(key),
        pinned.trim()
    )
}

/// Forwards connections, and cuts the first and then every eighth large write in half. Only uploads have such writes.
async fn cut_uploads(listener: TcpListener, port: u16, cuts: Arc<AtomicUsize>) {
    let writes = Arc::new(AtomicUsize::new(0));
    loop {
        let (mut near, _) = listener.accept().await.unwrap();
        let mut far = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
        let (writes, cuts) = (Arc::clone(&writes), Arc::clone(&cuts));
        tokio::spawn(async move {
            let _ = (near.set_nodelay(true), far.set_nodelay(true));
            let ((mut from_near, mut to_near), (mut from_far, mut to_far)) =
                (near.split(), far.split());
            let upload = async {
                let mut buffer = vec![0; 1 << 16];
                while let Ok(size @ 1..) = from_near.read(&mut buffer).await {
                    let is_cut = size > 3_500 && writes.fetch_add(1, Relaxed).is_multiple_of(8);
                    cuts.fetch_add(usize::from(is_cut), Relaxed);
                    if to_far
                        .write_all(&buffer[..if is_cut { size / 2 } else { size }])
                        .await
                        .is_err()
                        || is_cut
                    {
                        break;
                    }
                }
            };
            tokio::select! {
                () = upload => {}
                _ = tokio::io::copy(&mut from_far, &mut to_near) => {}
            }
        });
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_banks_books_equal_ours_despite_kills_cut_uploads_and_repeated_reports() {
    let count: u64 = std::env::var("FARTHING_TEST_PAYOUTS").map_or(200, |it| it.parse().unwrap());
    let validator = achcli();
    let site = Site::start().await;
    let server = Sshd::start(site.cluster.path());
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut more = settings(
        &site,
        &server,
        listener.local_addr().unwrap().port(),
        "client",
        "host.pub",
    );
    more += &format!(
        "settings.files.entries_max = {}",
        (count / 8).clamp(25, 250)
    );
    let cuts = Arc::new(AtomicUsize::new(0));
    tokio::spawn(cut_uploads(listener, server.port, Arc::clone(&cuts)));
    let rails = site.cluster.path().join("rails.toml");
    fs::write(
        &rails,
        [SEPA, ACH].map(|lane| site.rails(lane, &more)).concat(),
    )
    .unwrap();

    let amounts: Vec<u64> = (1..=count / 2).collect();
    let mut payouts = [Vec::new(), Vec::new()];
    for (lane, started) in [SEPA, ACH].into_iter().zip(&mut payouts) {
        for amounts in amounts.chunks(50) {
            started.extend(join_all(amounts.iter().map(|it| site.pay(lane, *it))).await);
        }
    }
    let worker = || {
        Process(
            site.cluster
                .command_of(&["payout", "run", "--rails"])
                .arg(&rails)
                .spawn()
                .unwrap(),
        )
    };
    let mut workers = [worker(), worker()];
    let mut tellers = [SEPA, ACH].map(Teller::new);
    let (mut random, mut kills, mut progressed) = (Random::new(1), 0, Instant::now());
    let mut released = BTreeSet::new();
    while tellers
        .iter()
        .any(|it| it.outcomes.len() < amounts.len() || !it.unsent.is_empty())
    {
        for teller in &mut tellers {
            teller.step(&site, &mut random);
        }
        // The operator's part, after a kill just before a rename. A worker may resolve the file first.
        for it in quarantine::list(&site.client).await.unwrap() {
            assert!(it.reason.contains("delivery was interrupted"), "{it:?}");
            if quarantine::release(&site.client, &it.rail, &it.file)
                .await
                .is_ok()
            {
                released.insert(it.file);
            }
        }
        // Kills follow progress, so that a slow machine still finishes.
        if tellers[0].files + tellers[1].files > 2 * kills {
            workers[kills % 2] = worker();
            (kills, progressed) = (kills + 1, Instant::now());
        }
        assert!(progressed.elapsed() < TIMEOUT, "no file arrives");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    for (teller, started) in tellers.iter().zip(&payouts) {
        for (id, amount) in started.iter().zip(&amounts) {
            site.until(*id, teller.outcomes[amount]).await;
        }
    }
    drop(workers);

    for teller in &tellers {
        let lane = teller.lane;
        // Reads the remaining copies, and shows that nothing is left to send.
        let rail = site.open(&site.rails(lane, "")).await;
        assert_eq!(read(&rail).await + read(&rail).await, 0);
        rail.send_files().await.unwrap();
        assert!(site.collect(lane).is_empty());
        assert_eq!(
            (site.at_bank(lane).await, site.wallet(lane).await),
            (teller.balance, teller.balance)
        );
        assert!(teller.files < amounts.len(), "files hold several payouts");
        println!(
            "{}: {} payouts in {} files; both books moved by {} cents",
            lane.0,
            amounts.len(),
            teller.files,
            teller.balance
        );
    }
    assert!(site.quarantined().await.is_empty());
    assert!(suspense::list(&site.client).await.unwrap().is_empty());
    println!("{kills} workers killed, {} uploads cut", cuts.load(Relaxed));
    println!("{} interrupted deliveries released", released.len());
    assert!(kills > 0 && cuts.load(Relaxed) > 0);

    let verdict = crate::python::script("validate.py", &[&site.dir(SEPA, "taken")]);
    assert!(
        verdict.contains(&format!("valid pain.001.001.09 {}\n", tellers[0].files)),
        "{verdict}"
    );
    for entry in fs::read_dir(site.dir(ACH, "taken")).unwrap() {
        let path = entry.unwrap().path();
        let validate = || {
            Command::new(&validator)
                .arg("-validate-file")
                .arg(&path)
                .output()
                .unwrap()
        };
        support::succeeded(validate());
        let wrong_total = fs::read_to_string(&path).unwrap().replacen(
            "12345678         0",
            "12345678         1",
            1,
        );
        fs::write(&path, wrong_total).unwrap();
        assert!(!validate().status.success(), "the validator checks nothing");
    }
}

#[tokio::test]
async fn nothing_is_uploaded_without_the_pinned_host_key_and_our_own_key() {
    let site = Site::start().await;
    let server = Sshd::start(site.cluster.path());
    let rails = |key: &str, pinned: &str| {
        site.rails(SEPA, &settings(&site, &server, server.port, key, pinned))
    };
    let rail = site.work(&rails("client", "host.pub")).await;
    site.queue(SEPA, 100).await;
    let error = site
        .open(&rails("client", "client.pub"))
        .await
        .send_files()
        .await
        .unwrap_err();
    assert!(error.to_string().contains("is not in host_keys"), "{error}");
    assert!(
        site.open(&rails("host", "host.pub"))
            .await
            .send_files()
            .await
            .is_err()
    );
    assert_eq!(fs::read_dir(site.dir(SEPA, "staging")).unwrap().count(), 0);
    assert_eq!(site.send(SEPA, &rail).await.1.len(), 1);
}
