//! What the console reads with its own identity: nodes, edges, backups and the rails file.
//!
//! Pages reach it through [`Shared::operations`](crate::shared::Shared::operations), which checks the viewer's permission.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

use farthing_client::Client;
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

use crate::Beside;
use crate::edges::EdgeLook;
use crate::shared::lock;
use crate::watch::Look;

/// Ten minutes of samples.
const LOOKS_MAX: usize = 600;
/// Exports in memory at once. Further ones wait.
const EXPORTS_MAX: usize = 4;

pub(super) struct Operations {
    pub(super) beside: Beside,
    pub(super) exports: Semaphore,
    looks: Mutex<VecDeque<Arc<Look>>>,
    edges: Mutex<Vec<EdgeLook>>,
}

impl Operations {
    /// Samples the nodes and edges until the tasks are dropped.
    pub(super) fn start(client: &Client, beside: Beside) -> (Arc<Self>, JoinSet<()>) {
        let operations = Arc::new(Self {
            beside,
            exports: Semaphore::new(EXPORTS_MAX),
            looks: Mutex::default(),
            edges: Mutex::default(),
        });
        let mut tasks = JoinSet::new();
        tasks.spawn(crate::watch::keep(client.clone(), Arc::clone(&operations)));
        tasks.spawn(crate::edges::keep(Arc::clone(&operations)));
        (operations, tasks)
    }

    pub(super) fn saw_edges(&self, edges: Vec<EdgeLook>) {
        *lock(&self.edges) = edges;
    }

    /// The latest sample of each edge, in their order.
    pub(super) fn newest_edges(&self) -> Vec<EdgeLook> {
        lock(&self.edges).clone()
    }

    pub(super) fn saw(&self, look: Look) {
        let mut looks = lock(&self.looks);
        if looks.len() == LOOKS_MAX {
            looks.pop_front();
        }
        looks.push_back(Arc::new(look));
    }

    /// The samples of the nodes, oldest first.
    pub(super) fn looks(&self) -> Vec<Arc<Look>> {
        lock(&self.looks).iter().map(Arc::clone).collect()
    }
}
