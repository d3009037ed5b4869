//! Several nodes' clocks through corrections, restarts and downtime.
#![allow(clippy::unwrap_used)]

use super::saved::Saved;
use super::*;

const SECOND: i64 = 1_000_000_000;
const DAY_S: i64 = 86_400;

fn time_ns(seconds: i64) -> u64 {
    ((1_800_000_000 + seconds) * SECOND).unsigned_abs()
}

#[derive(Default)]
struct Node {
    clocks: Clocks,
    system_error_s: i64,
    paused_s: i64,
}

/// The running nodes of a cluster of three.
struct World {
    nodes: Vec<Node>,
    start: Instant,
    elapsed_s: i64,
}

impl World {
    fn start(count: usize) -> Self {
        let mut world = Self {
            nodes: (0..count).map(|_| Node::default()).collect(),
            start: Instant::now(),
            elapsed_s: 0,
        };
        assert_eq!(world.run(1), Ok(0));
        world
    }

    fn read(&self, node: &Node) -> (u64, Instant) {
        (
            time_ns(self.elapsed_s + node.system_error_s),
            self.start + Duration::from_secs((10 + self.elapsed_s - node.paused_s).unsigned_abs()),
        )
    }

    fn step(&mut self, error_s: i64) {
        for node in &mut self.nodes {
            node.system_error_s = error_s;
        }
    }

    /// Compares the clocks every second. Returns by how many ms the last node's proposal is ahead of real time.
    fn run(&mut self, seconds: i64) -> Result<i64, NoTime> {
        let mut last = Err(NoTime::TooFewClocks);
        for _ in 0..seconds {
            self.elapsed_s += 1;
            for (id, node) in (1..).zip(&self.nodes) {
                let (wall_ns, now) = self.read(node);
                for (peer_id, peer) in (1..).zip(&self.nodes).filter(|(peer_id, _)| *peer_id != id)
                {
                    let (peer_wall_ns, peer_now) = self.read(peer);
                    let reading = peer.clocks.lock().own.read(peer_wall_ns, peer_now);
                    node.clocks
                        .record_reading(peer_id, Duration::ZERO, reading, now);
                }
                last = node.clocks.time(id, &[(1..=3).collect()], wall_ns, now);
            }
        }
        Ok(difference_ns(last?.proposed_ns, time_ns(self.elapsed_s)) / 1_000_000)
    }
}

#[test]
fn a_correction_is_followed_at_five_percent_to_its_end() {
    for (count, step_s) in [(3, 120), (2, -120), (2, 300), (3, -300)] {
        let mut world = World::start(count);
        world.step(step_s);
        assert_eq!(world.run(100), Ok(5_000 * step_s.signum()));
        assert_eq!(world.run(20 * step_s.abs() + 1_000), Ok(1_000 * step_s));
    }
}

#[test]
fn one_wrong_clock_is_not_followed() {
    for (count, error_s) in [(3, 120), (3, -120), (2, 120), (2, -120)] {
        let mut world = World::start(count);
        world.nodes[count - 1].system_error_s = error_s;
        assert_eq!(world.run(100), Ok(0));
    }
}

#[test]
fn a_large_step_survives_replacing_every_node_and_is_accepted_only_once() {
    for step_s in [301, -301, DAY_S] {
        let mut world = World::start(3);
        world.step(step_s);
        for index in 0..3 {
            world.nodes[index].clocks = Clocks::default();
            assert_eq!(world.run(10), Ok(0));
        }
        for node in &world.nodes[..2] {
            let (wall_ns, now) = world.read(node);
            node.clocks.accept(wall_ns, now);
        }
        assert_eq!(world.run(2), Ok(1_000 * step_s));
        world.step(9 * DAY_S);
        assert_eq!(world.run(10), Ok(1_000 * step_s));
    }
}

#[test]
fn a_paused_machine_takes_the_time_of_the_one_that_kept_running() {
    for index in 0..2 {
        let mut world = World::start(2);
        world.nodes[index].paused_s = 3;
        world.nodes[index].system_error_s = -3;
        assert_eq!(world.run(5), Err(NoTime::Disagreement));
        world.step(0);
        assert_eq!(world.run(2), Ok(0));
    }
}

#[test]
fn time_that_the_ledger_has_passed_is_skipped_once_the_clocks_are_corrected() {
    let mut world = World::start(3);
    for node in &world.nodes {
        node.clocks.lock().ledger_ns = time_ns(DAY_S);
    }
    assert_eq!(world.run(8), Ok(0));
    world.step(2 * DAY_S);
    assert_eq!(world.run(5), Ok(1_000 * (DAY_S - 10)));
}

#[test]
fn downtime_counts_but_a_saved_step_does_not_even_if_it_was_undone() {
    for step_s in [120, -120, DAY_S, -DAY_S] {
        let saved = Saved {
            time_ns: time_ns(0),
            step_ns: step_s * SECOND,
        };
        assert_eq!(saved.resume(time_ns(60 + step_s)), time_ns(60));
        assert_eq!(saved.resume(time_ns(60)), time_ns(60));
        assert_eq!(saved.resume(1), time_ns(0));
    }
}

#[test]
fn the_file_has_a_fixed_layout_and_detects_corruption() {
    let dir = tempfile::tempdir().unwrap();
    let (dir, path) = (dir.path(), dir.path().join("clock.meta"));
    let content = Some(Saved {
        time_ns: 7,
        step_ns: -1,
    });
    saved::write(dir, content).unwrap();
    assert_eq!(saved::read(dir).unwrap(), content);
    let bytes = std::fs::read(&path).unwrap();
    assert_eq!(
        bytes[..20],
        [[1, 0, 0, 0], [7, 0, 0, 0], [0; 4], [255; 4], [255; 4]].concat()
    );
    for index in 0..bytes.len() {
        let mut flipped = bytes.clone();
        flipped[index] ^= 1;
        for corrupt in [&flipped[..], &bytes[..index]] {
            std::fs::write(&path, corrupt).unwrap();
            saved::read(dir).unwrap_err();
        }
    }
    saved::write(dir, None).unwrap();
    assert_eq!(saved::read(dir).unwrap(), None);
}
