//! The extra callers of a seed that archives: operators that seal history, and a client that refers to it.

use farthing_ledger::archive::{
    SETTING_ARCHIVED, SETTING_RETENTION, SETTING_SEALED, SETTING_SEALED_TIME,
};
use farthing_ledger::{Setting, Transfer, TransferFlags};

use super::Caller;
use crate::oracle;

/// The most entries between a new seal and the end of the log.
const SEAL_LAG_MAX: u64 = 24;

impl Caller {
    /// Seals and archives in turn. It continues when a request is lost, and sometimes sends an earlier one again.
    pub(super) async fn archive(self) {
        let setting = |setting, value| Setting {
            setting,
            reserved: 0,
            value,
        };
        let mut sent = vec![vec![setting(SETTING_RETENTION, 1)]];
        self.submit(&|builder| builder.settings(&sent[0])).await;
        loop {
            self.pause(1_500).await;
            let Some(seal) = oracle::boundary(self.below(SEAL_LAG_MAX) as usize) else {
                continue;
            };
            let mut requests = vec![
                vec![
                    setting(SETTING_SEALED_TIME, seal.time),
                    setting(SETTING_SEALED, seal.sequence),
                ],
                vec![setting(SETTING_ARCHIVED, seal.sequence)],
            ];
            match self.below(8) {
                0 => requests.reverse(),
                1 => drop(requests.pop()),
                2 | 3 => requests.push(sent[self.below(sent.len() as u64) as usize].clone()),
                _ => {}
            }
            for settings in requests {
                self.submit(&|builder| builder.settings(&settings)).await;
                sent.push(settings);
                self.pause(300).await;
            }
        }
    }

    /// Repeats, posts, voids and refunds transfers of any age, and opens holds that outlast a seal.
    pub(super) async fn revisit(self) {
        loop {
            self.pause(60).await;
            let items = match self.below(7) {
                0 => Some(vec![Transfer {
                    flags: TransferFlags::PENDING,
                    timeout: 2 * self.below(2) as u32,
                    ..self.plain()
                }]),
                1 | 2 => self.resolution(self.id()),
                3 | 4 => self.repetition(),
                _ => {
                    let batch = self.batch(true);
                    self.submit(&|builder| batch.add_to(builder)).await;
                    continue;
                }
            };
            if let Some(items) = items {
                self.transfer(items).await;
            }
        }
    }
}
