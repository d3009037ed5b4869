//! One node: where it is, and what can be done to its process.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rustix::process::Signal;

use super::process::{Exit, NodeProcess};
use crate::disk::Disk;

/// One node: where it is, and its process while there is one.
#[derive(Debug)]
pub struct Node {
    /// Its place in the cluster, from 1: whoever takes it over has another id as a member.
    pub id: u64,
    /// Where it serves clients, without anything in between: for the harness's own questions.
    pub direct: SocketAddr,
    /// Where clients reach it.
    pub through: SocketAddr,
    /// Where the other nodes reach it.
    pub peer_through: SocketAddr,
    /// Its data.
    pub dir: PathBuf,
    /// Its words.
    pub log: PathBuf,
    /// Where it reads its clock's error, if it does.
    pub clock: Option<PathBuf>,
    pub(super) arguments: Vec<String>,
    pub(super) state: Mutex<State>,
    /// What its data lies on, if that can be broken. Last: a process must be gone before its disk is.
    pub disk: Option<Disk>,
}

/// What changes about a node while it is used.
#[derive(Debug, Default)]
pub(super) struct State {
    /// Its id as a member, when that is not its place.
    member: Option<u64>,
    pub(super) process: Option<NodeProcess>,
    /// Another program than the others run.
    pub(super) program: Option<PathBuf>,
    /// Flags for the next start, beside its own.
    more: Vec<String>,
    /// The nemesis has ended it or let it end: that it is not there says nothing.
    pub(super) excuse: Excuse,
}

/// Why a node's process may end by itself; a new process has no excuse.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Excuse {
    /// A fault is at work.
    is_wanted: bool,
    /// One that is over may be felt until then, whatever later ones do.
    felt_until: Option<Instant>,
    /// What was expected when it was first seen to end. By that it is judged: until it is gone an excuse may run out, or
    /// a later fault bring one.
    at_its_end: Option<Expected>,
}

impl Excuse {
    fn expected(self, now: Instant) -> Expected {
        let is_felt = self.felt_until.is_some_and(|end| now < end);
        if self.at_its_end == Some(Expected::ToRun) {
            Expected::ToRun
        } else if self.is_wanted {
            Expected::ToEnd
        } else if is_felt || self.at_its_end.is_some() {
            Expected::MayEnd
        } else {
            Expected::ToRun
        }
    }
}

/// What was expected of a node that ended by itself.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Expected {
    /// To run.
    ToRun,
    /// To end: whoever breaks it starts it again.
    ToEnd,
    /// It may still end of a fault that is over; nobody waits for it.
    MayEnd,
}

impl Node {
    /// Its id as a member.
    #[must_use]
    pub fn member(&self) -> u64 {
        self.state().member.unwrap_or(self.id)
    }

    /// From its next start on it is another member, which joins.
    pub fn joins_as(&self, member: u64) {
        self.state().member = Some(member);
    }

    /// Where clients and the other nodes reach it, as members are listed.
    #[must_use]
    pub fn addresses(&self) -> (String, String) {
        (self.through.to_string(), self.peer_through.to_string())
    }

    /// What the harness has done to its files is not undone by a loss of power.
    pub fn settle(&self) {
        if let Some(disk) = &self.disk {
            disk.store().sync_everything();
        }
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Its command line, as it is now.
    pub(super) fn arguments(&self, state: &State) -> Vec<String> {
        let mut arguments = match state.member {
            None => self.arguments.clone(),
            Some(member) => joining(&self.arguments, member),
        };
        arguments.extend(state.more.iter().cloned());
        arguments
    }

    /// Flags for its next starts, beside its own; empty again: none.
    pub fn set_flags(&self, more: Vec<String>) {
        self.state().more = more;
    }

    /// The program of its next starts; `None`: the one that all run.
    pub fn set_program(&self, program: Option<PathBuf>) {
        self.state().program = program;
    }

    /// True when it has flags beside its own.
    #[must_use]
    pub fn has_flags(&self) -> bool {
        !self.state().more.is_empty()
    }

    /// `kill -9`, if it runs.
    pub fn kill(&self) {
        let process = self.state().process.take();
        if let Some(process) = process {
            process.kill();
        }
    }

    /// That it ends by itself is what the nemesis wants.
    pub fn excuse(&self) {
        self.state().excuse.is_wanted = true;
    }

    /// The fault is over and has not touched it: it must not end by itself, unless of an earlier one.
    pub fn expect(&self) {
        self.state().excuse.is_wanted = false;
    }

    /// From then on it must not end by itself: what the nemesis did may take that long to be felt.
    pub fn expect_after(&self, time: Duration) {
        let excuse = &mut self.state().excuse;
        excuse.is_wanted = false;
        excuse.felt_until = Some(Instant::now() + time);
    }

    /// Sends a signal, if it runs.
    pub fn signal(&self, signal: Signal) {
        if let Some(process) = &self.state().process {
            process.signal(signal);
        }
    }

    /// Its process, if it runs.
    #[must_use]
    pub fn pid(&self) -> Option<u32> {
        self.state().process.as_ref().map(NodeProcess::pid)
    }

    /// How it ended by itself, once, and what was expected of it when it began to; to be asked often.
    pub fn ended(&self) -> Option<(Exit, Expected)> {
        let mut state = self.state();
        if state.excuse.at_its_end.is_none() && state.process.as_ref()?.is_ending() {
            state.excuse.at_its_end = Some(state.excuse.expected(Instant::now()));
        }
        let exit = state.process.as_mut()?.ended()?;
        state.process = None;
        Some((exit, state.excuse.expected(Instant::now())))
    }

    /// Its directory of data.
    #[must_use]
    pub fn dir(&self) -> &Path {
        &self.dir
    }
}

/// The same node as one that takes its place under another id: the leader tells it who the others are.
fn joining(founder: &[String], member: u64) -> Vec<String> {
    let mut arguments = Vec::new();
    let mut given = founder.iter();
    while let Some(name) = given.next() {
        match name.as_str() {
            "--member" => {
                given.next();
            }
            "--node-id" => {
                given.next();
                arguments.extend([name.clone(), member.to_string()]);
            }
            _ => arguments.push(name.clone()),
        }
    }
    arguments.push("--join".to_owned());
    arguments
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node() -> Node {
        let nowhere = SocketAddr::from(([127, 0, 0, 1], 0));
        Node {
            id: 1,
            direct: nowhere,
            through: nowhere,
            peer_through: nowhere,
            dir: PathBuf::new(),
            log: PathBuf::new(),
            clock: None,
            arguments: Vec::new(),
            state: Mutex::default(),
            disk: None,
        }
    }

    /// The judgement of a process whose last thread outlives its first, by what happens before and between the two.
    #[cfg(target_os = "linux")]
    fn judged(before: impl Fn(&Node), between: impl Fn(&Node)) -> Expected {
        let script = "import ctypes, threading, time
threading.Thread(target=time.sleep, args=[60]).start()
ctypes.CDLL(None).pthread_exit(0)";
        let dir = tempfile::tempdir().unwrap();
        let arguments = ["-c", script].map(str::to_owned);
        let log = dir.path().join("log");
        let output = crate::hosts::Output::Log;
        let process = NodeProcess::start(Path::new("python3"), &arguments, &log, output).unwrap();
        let looks = || (0..3_000).map(|_| std::thread::sleep(Duration::from_millis(10)));
        assert!(looks().any(|()| process.is_ending()), "it never began to");
        let node = node();
        node.state().process = Some(process);
        before(&node);
        assert_eq!(node.ended(), None, "a thread of it lives");
        between(&node);
        node.signal(Signal::KILL);
        looks().find_map(|()| node.ended()).expect("it ends").1
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_process_that_is_slow_to_go_is_judged_by_when_it_began_to() {
        let runs_out = |node: &Node| node.expect_after(Duration::ZERO);
        assert_eq!(judged(Node::excuse, runs_out), Expected::MayEnd);
        assert_eq!(judged(Node::excuse, |_| ()), Expected::ToEnd);
        assert_eq!(judged(|_| (), Node::excuse), Expected::ToRun);
    }

    #[test]
    fn a_fault_that_is_not_felt_leaves_the_excuse_of_one_that_was() {
        let node = node();
        let hour = Duration::from_secs(3_600);
        let expected = |after| node.state().excuse.expected(Instant::now() + after);
        node.excuse();
        node.expect();
        assert_eq!(expected(Duration::ZERO), Expected::ToRun);

        node.expect_after(hour);
        node.excuse();
        assert_eq!(expected(hour), Expected::ToEnd);
        node.expect();
        assert_eq!(expected(Duration::ZERO), Expected::MayEnd);
        assert_eq!(expected(hour), Expected::ToRun);
    }

    #[test]
    fn whoever_takes_a_place_joins_under_its_own_id() {
        let given = [
            "--dir",
            "d",
            "--node-id",
            "2",
            "--member",
            "1=a,b",
            "--member",
            "2=c,d",
        ];
        let given = given.map(str::to_owned);
        assert_eq!(
            joining(&given, 7),
            ["--dir", "d", "--node-id", "7", "--join"]
        );
    }
}
