//! A node's guarded time: the wall clock, without its jumps. Timestamps, TTLs and retention use it.
//!
//! ```text
//!   wall clock   ───╱‾‾‾╲─────╱‾‾‾‾‾‾‾‾‾‾‾‾‾‾‾‾╲────────────────
//!   guarded      ───────────────────╱‾‾‾‾‾‾‾‾‾‾‾‾‾‾‾‾‾──..__      a lasting jump back is slewed, never stepped
//!                   ignored    ╰────╯ followed
//! ```
//!
//! After a jump of more than `max_clock_offset`, the guarded time continues by the monotonic clock. It is then *held*. What ends that
//! depends on the nodes whose wall clocks agree with this one, and only if they are a majority:
//!
//! - The node takes the median of their guarded times. So a resumed virtual machine or a corrected clock recovers in one round trip,
//!   and a node that starts while the time server is wrong joins the others in ignoring it. It does not go back from a time
//!   that a majority shares, because quorum writes carry that time.
//! - Once its wall clock has been steady for the hold time, the node believes it: it steps forward, or slews back. Stepping back would
//!   block writes to every key with a newer timestamp.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_world::{Instant, NodeId, WallTime};

/// How long a jump that most nodes share is ignored. It covers several polls of a time server.
pub const HOLD: Duration = Duration::from_secs(300);

/// The guarded time loses one part in this many while it slews back.
const SLEW_ONE_IN: u64 = 10;

/// How long a peer's readings stay valid.
const FRESH: Duration = Duration::from_secs(3);

/// How long the other peers may take to reply after the first.
const REPLIES_DUE: Duration = Duration::from_secs(1);

/// Both times of a node at one moment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Readings {
    pub wall: WallTime,
    pub guarded: WallTime,
}

/// A peer's readings, as offsets from the local monotonic clock.
#[derive(Debug, Clone, Copy)]
struct Sample {
    at: Instant,
    wall: i64,
    guarded: i64,
    /// Half of the round trip.
    error: u64,
}

/// See the module. Offsets are microseconds from the monotonic clock.
#[derive(Debug)]
pub struct GuardedClock {
    tolerated: u64,
    hold: Duration,
    /// The offset of the wall clock at the last reading.
    wall: i64,
    /// The offset of the guarded time, while it differs.
    held: Option<i64>,
    /// The time up to which slewing has been applied; `None` unless the clock slews.
    slewed_until: Option<Instant>,
    started: Instant,
    jumped: Option<Instant>,
    /// When the first peer replied after the last jump, or after the start.
    first_heard: Option<Instant>,
    samples: BTreeMap<NodeId, Sample>,
}

fn offset(time: WallTime, now: Instant) -> i64 {
    time.micros.wrapping_sub(now.as_micros()).cast_signed()
}

fn micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}

impl GuardedClock {
    /// `reached` is a guarded time of an earlier process. The clock does not start below it.
    pub fn new(now: Instant, wall: WallTime, reached: WallTime, (tolerated, hold): (Duration, Duration)) -> Self {
        let held = (reached > wall).then(|| offset(reached, now));
        let (tolerated, wall, samples) = (micros(tolerated), offset(wall, now), BTreeMap::new());
        Self { tolerated, hold, wall, held, slewed_until: None, started: now, jumped: None, first_heard: None, samples }
    }

    /// The guarded time when the clocks read `now` and `wall`.
    pub fn read(&mut self, now: Instant, wall: WallTime) -> WallTime {
        let before = std::mem::replace(&mut self.wall, offset(wall, now));
        if before.abs_diff(self.wall) > self.tolerated {
            (self.jumped, self.slewed_until, self.first_heard) = (Some(now), None, None);
            self.held = self.held.or(Some(before));
            self.samples.clear();
        }
        let Some(mut held) = self.held else { return wall };
        let has_arrived = match &mut self.slewed_until {
            Some(until) => {
                let lost = micros(now.saturating_since(*until)) / SLEW_ONE_IN;
                *until = *until + Duration::from_micros(lost * SLEW_ONE_IN);
                held = held.saturating_sub_unsigned(lost);
                held <= self.wall
            }
            None => held.abs_diff(self.wall) <= self.tolerated,
        };
        if has_arrived {
            (self.held, self.slewed_until) = (None, None);
            return wall;
        }
        self.held = Some(held);
        WallTime { micros: now.as_micros().saturating_add_signed(held) }
    }

    /// When the wall clock last jumped.
    pub fn jumped(&self) -> Option<Instant> {
        self.jumped
    }

    /// How far the guarded time was ahead of the wall clock at the last reading, in microseconds; `None` unless it is held.
    pub fn lead(&self) -> Option<i64> {
        self.held.map(|held| held.saturating_sub(self.wall))
    }

    /// Whether the wall clock is believed although the guarded time is still ahead of it.
    pub fn is_slewing(&self) -> bool {
        self.slewed_until.is_some()
    }

    /// Records the readings of a peer, which was asked at `asked`.
    pub fn hear(&mut self, peer: NodeId, theirs: Readings, asked: Instant, now: Instant) {
        let error = micros(now.saturating_since(asked)) / 2;
        let offset = |time| offset(time, now).saturating_add_unsigned(error);
        self.first_heard.get_or_insert(now);
        self.samples
            .insert(peer, Sample { at: now, wall: offset(theirs.wall), guarded: offset(theirs.guarded), error });
    }

    /// Whether a majority has the guarded time `own`, whatever their wall clocks say, or outstanding replies may yet show that.
    fn may_be_shared(&self, own: i64, members: usize, now: Instant) -> bool {
        let shares = |sample: &&Sample| sample.guarded.abs_diff(own) <= self.tolerated / 2 + sample.error;
        let is_early = self.first_heard.is_none_or(|first| now.saturating_since(first) < REPLIES_DUE);
        let outstanding = if is_early { members.saturating_sub(1 + self.samples.len()) } else { 0 };
        2 * (1 + self.samples.values().filter(shares).count() + outstanding) > members
    }

    /// Applies the two rules of the module, in a cluster of `members` nodes.
    pub fn reconcile(&mut self, members: usize, now: Instant) {
        let (own, wall, near) = (self.held.unwrap_or(self.wall), self.wall, self.tolerated / 2);
        self.samples.retain(|_, sample| now.saturating_since(sample.at) <= FRESH);
        let alike = self.samples.values().filter(|sample| sample.wall.abs_diff(wall) <= self.tolerated + sample.error);
        let mut times: Vec<(i64, u64)> = alike.map(|sample| (sample.guarded, sample.error)).chain([(own, 0)]).collect();
        if 2 * times.len() <= members {
            return;
        }
        times.sort_unstable();
        let middle = [times[(times.len() - 1) / 2], times[times.len() / 2]];
        let (median, error) = middle.into_iter().min_by_key(|(time, _)| time.abs_diff(wall)).expect("there are two");
        let stays = self.held.is_some() && median < own && self.may_be_shared(own, members, now);
        let agreed = if median.abs_diff(own) > near + error && !stays { median } else { own };
        let agreed = if agreed != own && agreed.abs_diff(wall) <= self.tolerated + error { wall } else { agreed };
        let is_steady = now.saturating_since(self.jumped.unwrap_or(self.started)) >= self.hold;
        self.held = Some(if is_steady { agreed.max(wall) } else { agreed }).filter(|held| *held != wall);
        self.slewed_until = self.slewed_until.or(Some(now)).filter(|_| is_steady && self.held.is_some());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: i64 = 1_000_000;
    const HOUR: i64 = 3_600;
    const BEGINS: i64 = 1_000_000;

    /// Nodes that exchange readings once a second. Errors are in seconds.
    struct Cluster {
        now: i64,
        errors: Vec<i64>,
        clocks: Vec<GuardedClock>,
    }

    impl Cluster {
        fn new(size: usize) -> Self {
            let mut cluster = Self { now: 0, errors: vec![0; size], clocks: Vec::new() };
            cluster.clocks = (0..size).map(|node| cluster.start(node, -BEGINS)).collect();
            cluster
        }

        fn at(&self, error: i64) -> (Instant, WallTime) {
            let wall = WallTime { micros: ((BEGINS + self.now + error) * SECOND) as u64 };
            (Instant::from_micros((self.now * SECOND) as u64), wall)
        }

        fn start(&self, node: usize, reached: i64) -> GuardedClock {
            let (now, wall) = self.at(self.errors[node]);
            GuardedClock::new(now, wall, self.at(reached).1, (Duration::from_millis(500), HOLD))
        }

        fn readings(&mut self, node: usize) -> Readings {
            let (now, wall) = self.at(self.errors[node]);
            Readings { wall, guarded: self.clocks[node].read(now, wall) }
        }

        /// The error of each guarded time after `seconds`.
        fn after(&mut self, seconds: i64) -> Vec<i64> {
            let size = self.clocks.len();
            for _ in 0..seconds {
                self.now += 1;
                for (node, peer) in (0..size).flat_map(|node| (0..size).map(move |peer| (node, peer))) {
                    let (_, theirs, now) = (self.readings(node), self.readings(peer), self.at(0).0);
                    if peer != node {
                        self.clocks[node].hear(NodeId(peer as u16), theirs, now, now);
                    }
                    self.clocks[node].reconcile(size, now);
                }
            }
            (0..size).map(|node| self.readings(node).guarded.micros as i64 / SECOND - BEGINS - self.now).collect()
        }
    }

    #[test]
    fn the_jump_of_a_minority_is_never_followed() {
        for error in [HOUR, -HOUR] {
            let mut cluster = Cluster::new(5);
            cluster.errors = vec![error, error, 0, 0, 0];
            assert_eq!(cluster.after(1_000), [0; 5]);
        }
    }

    #[test]
    fn a_brief_jump_of_all_is_ignored_even_by_a_node_that_restarts() {
        for (size, error) in [(3, HOUR), (3, -HOUR), (5, HOUR)] {
            let mut cluster = Cluster::new(size);
            cluster.errors.fill(error);
            assert_eq!(cluster.after(100), vec![0; size]);
            cluster.clocks[0] = cluster.start(0, -3);
            assert_eq!(cluster.after(100), vec![0; size]);
            cluster.errors.fill(0);
            assert_eq!(cluster.after(1), vec![0; size]);
            assert!(cluster.clocks.iter().all(|clock| clock.lead().is_none()));
        }
    }

    #[test]
    fn a_clock_that_is_corrected_is_followed_at_once() {
        for error in [HOUR, -HOUR] {
            let mut cluster = Cluster::new(3);
            cluster.errors[1] = error;
            cluster.clocks[1] = cluster.start(1, -BEGINS);
            assert_eq!(cluster.after(5), [0, error, 0]);
            cluster.errors[1] = 0;
            assert_eq!(cluster.after(1), [0; 3]);
        }
    }

    #[test]
    fn a_corrected_majority_keeps_its_time_whichever_peer_replies_first() {
        for (accurate, gap) in (0..3).flat_map(|accurate| [(accurate, 0), (accurate, 5)]) {
            let (mut cluster, wrong) = (Cluster::new(3), [(accurate + 1) % 3, (accurate + 2) % 3]);
            for node in wrong {
                cluster.errors[node] = HOUR;
                cluster.clocks[node] = cluster.start(node, 0);
            }
            cluster.after(5);
            for node in wrong {
                cluster.errors[node] = 0;
                cluster.after(gap);
            }
            assert_eq!(cluster.after(3), [HOUR; 3], "node {accurate} was accurate, corrections {gap} s apart");
        }
    }

    #[test]
    fn a_lasting_jump_of_all_is_followed_forward_and_slewed_back() {
        for size in 1..=4 {
            let mut cluster = Cluster::new(size);
            cluster.errors.fill(100);
            assert_eq!(cluster.after(299), vec![0; size]);
            assert_eq!(cluster.after(3), vec![100; size]);
            cluster.errors.fill(0);
            assert_eq!(cluster.after(301), vec![100; size]);
            assert_eq!(cluster.after(500), vec![50; size]);
            assert_eq!(cluster.after(510), vec![0; size]);
            assert!(cluster.clocks.iter().all(|clock| clock.lead().is_none() && !clock.is_slewing()));
        }
    }

    #[test]
    fn a_cluster_that_restarts_with_earlier_clocks_agrees_on_a_time_that_it_had_reached() {
        let mut cluster = Cluster::new(3);
        cluster.clocks = [HOUR, HOUR - 4, HOUR - 2].map(|reached| cluster.start(0, reached)).into();
        let errors = cluster.after(2);
        assert!(errors.iter().all(|error| *error == errors[0] && *error >= HOUR - 4), "{errors:?}");
    }
}
