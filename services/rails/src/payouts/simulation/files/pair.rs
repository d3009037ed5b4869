//! A site with a second rail, on another bank account or on the same.

use super::*;
use crate::cash::accounts::consolidate;
use crate::cash::bank_accounts::{self, Position};

pub(super) const SECOND: &str = "second";
pub(super) const OTHER_ACCOUNT: &str = "DE02120300000000202051";

pub(super) struct Pair {
    pub(super) site: Site,
    /// The second rail's bank, if its account is not the site's.
    pub(super) other: FileBank,
    registry: Registry,
    second: Arc<FileRail>,
}

impl Pair {
    pub(super) async fn new(
        site: Site,
        number: &str,
        bank_account: &str,
        more: &str,
    ) -> Result<Self, String> {
        let inbox = if number == ACCOUNT { "in" } else { "other" };
        let mut registry = Registry::load(&format!(
            "[[rail]]\nname = '{SECOND}'\nadapter = 'sepa'\nonly_if_named = true\ncurrencies.EUR.amount_max = 900000\n\
             settings.bank_account = '{bank_account}'\nsettings.outbox = 'out'\nsettings.staging = 'staging'\nsettings.inbox = '{inbox}'\n{more}"
        )).unwrap();
        let (world, rail) = (&site.world, &registry.rails[0]);
        world
            .ledger
            .apply(RequestBuilder::new(b"").accounts(&books::accounts(bank_account, LEDGER, true)));
        let mut files = rail.settings.clone();
        files.remove("bank_account");
        let debtor = Party {
            name: "Example BV".into(),
            account: number.into(),
            bank: String::new(),
        };
        let second = FileRail::over(
            world.ledger.clone(),
            world.clock.clone(),
            rail,
            file_format(false, debtor),
            files.try_into().unwrap(),
            site.directories.clone(),
        );
        let second = Arc::new(second.await.map_err(|error| error.to_string())?);
        registry.rails.extend(site.registry.rails.clone());
        let other =
            FileBank::new(1, false, site.bank.day, FUNDS).with_account(OTHER_ACCOUNT, "EUR");
        Ok(Self {
            site,
            other,
            registry,
            second,
        })
    }

    pub(super) fn fund(&self, name: &str, cents: i64) {
        let transfer = self
            .site
            .transfer(books::rail_account(name, LEDGER), EQUITY, cents);
        assert!(self.site.apply(Transfer {
            code: 60_010,
            ..transfer
        }));
    }

    fn rails(&self) -> BTreeMap<&str, Arc<FileRail>> {
        [
            (RAIL, self.site.rail.clone()),
            (SECOND, self.second.clone()),
        ]
        .into()
    }

    pub(super) async fn carry(&self) {
        for entry in self.site.world.due() {
            carrier(&self.site.world, &self.registry, &self.rails())
                .carry(entry)
                .await
                .unwrap();
        }
    }

    /// Delivers both banks' reports, and polls twice.
    pub(super) async fn work(&mut self) {
        self.site.bank.notify();
        self.other.notify();
        for report in self.site.bank.reports() {
            self.site.deliver(report);
        }
        for report in self.other.reports() {
            self.site.delivered += 1;
            lock(&self.site.directories)
                .files
                .insert(format!("other/{:04}", self.site.delivered), report.into());
        }
        let world = &self.site.world;
        let rails = self.rails();
        for _ in 0..2 {
            sleep(Duration::from_secs(901)).await;
            consolidate(&*world.ledger).await.unwrap();
            for rail in rails.values() {
                rail.read_reports(&world.progress).await.unwrap();
            }
            self.carry().await;
            for rail in rails.values() {
                rail.send_files().await.unwrap();
            }
        }
    }

    pub(super) async fn orders(&mut self) -> Vec<Order> {
        self.work().await;
        self.site
            .take(&["out"])
            .iter()
            .flat_map(|file| formats::read(file).1)
            .collect()
    }

    pub(super) async fn end_day(&mut self) {
        self.site.bank.close_day();
        self.other.close_day();
        self.site.catch_up().await;
        self.work().await;
    }

    pub(super) async fn position(&self, name: &str) -> Position {
        let world = &self.site.world;
        bank_accounts::position_in(&*world.ledger, name, LEDGER, world.clock.now())
            .await
            .unwrap()
    }

    pub(super) fn fees(&self) -> i128 {
        -self.site.balance(books::fees_account(LEDGER).0)
    }

    /// After the day's statements, both proofs have no item and the site's account has this much beyond its first funds.
    pub(super) async fn assert_clean(&mut self, gained: i64) {
        self.end_day().await;
        let world = &self.site.world;
        for name in [RAIL, SECOND] {
            let proof = proof::of_in(&*world.ledger, name, world.clock.now())
                .await
                .unwrap();
            assert_eq!(
                proof.in_transit.len() + proof.exceptions.len() + proof.moves.len(),
                0,
                "{proof:#?}"
            );
            assert_eq!(
                (proof.bank_balance, proof.alert),
                (Some(proof.our_balance), None)
            );
        }
        let right = i128::from(FUNDS + gained);
        assert_eq!(
            self.position(RAIL).await,
            Position {
                balance: right,
                confirmed: Some(right),
                ..Position::default()
            }
        );
        assert_eq!((self.site.at_bank(), self.site.in_suspense()), (right, 0));
    }
}
