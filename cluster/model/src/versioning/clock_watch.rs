//! Detects clock skew between this node and its peers from the timestamps in their responses.
//!
//! ```text
//!   request sent ──────────────▶ peer reads its wall clock ─────────────▶ response received
//!        ╰──────────────────────── round trip ────────────────────────────────╯
//!   peer's clock - local clock on receipt  =  offset, with an error of at most the round trip
//! ```
//!
//! A node whose clock differs from a majority of its peers by more than half of `max_clock_offset` stops coordinating writes, because its
//! stamps would always win (fast clock) or always lose (slow clock). Samples expire after ten seconds and when the wall clock jumps.
//! This module never sets a clock, and it assumes that the majority is right.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_world::{Instant, NodeId, WallTime};

/// How long a clock sample stays valid.
const FRESH: Duration = Duration::from_secs(10);

/// Clock offset samples of the peers.
#[derive(Debug)]
pub struct ClockWatch {
    peers: usize,
    tolerated_micros: u64,
    /// The time of each peer's last sample, and whether it proved excessive skew.
    heard: BTreeMap<NodeId, (Instant, bool)>,
    /// How far each peer's clock was ahead of ours in that sample, in microseconds.
    ahead: BTreeMap<NodeId, i64>,
    /// Wall clock minus monotonic clock at the last check; `None` before the first.
    beginning_micros: Option<u64>,
    /// The same difference for the majority's clock, as last estimated.
    most_began_micros: Option<u64>,
    /// When the wall clock last jumped.
    jumped: Option<Instant>,
}

/// The state of this node's clock relative to its peers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    /// This node and the peers that agree with it form a majority.
    InStep,
    /// A majority of the peers disagrees.
    OutOfStep,
    /// There are too few recent samples.
    Unknown,
}

impl ClockWatch {
    /// A watch over `peers` other nodes.
    pub fn new(peers: usize, max_clock_offset: Duration) -> Self {
        let tolerated_micros = u64::try_from(max_clock_offset.as_micros() / 2).unwrap_or(u64::MAX);
        let (heard, ahead) = (BTreeMap::new(), BTreeMap::new());
        Self { peers, tolerated_micros, heard, ahead, beginning_micros: None, most_began_micros: None, jumped: None }
    }

    /// Resets the samples for a new peer count. The last estimate of the majority's clock applies until new samples arrive.
    pub fn with_peers(&self, peers: usize) -> Self {
        Self { peers, heard: BTreeMap::new(), ahead: BTreeMap::new(), ..*self }
    }

    /// Discards the samples if the wall clock has jumped since the last call: the machine may have been suspended.
    pub fn note_jump(&mut self, jumped: Option<Instant>) {
        if std::mem::replace(&mut self.jumped, jumped) != jumped {
            self.heard.clear();
        }
    }

    /// Records a peer's time and ours on receipt of its reply, and returns the result of [`Self::hear`]. A reply to a request from before
    /// a jump is ignored, because the monotonic clock does not show how old it is.
    pub fn sample(&mut self, peer: NodeId, (theirs, ours): (WallTime, WallTime), asked: Instant, now: Instant) -> bool {
        if self.jumped.is_some_and(|jumped| jumped > asked) {
            return true;
        }
        self.follow(now, ours);
        self.compare(peer, theirs, ours);
        self.hear(peer, theirs, ours, now.saturating_since(asked), now)
    }

    /// Discards the samples if the local time has stepped.
    fn follow(&mut self, now: Instant, wall: WallTime) {
        let beginning = wall.micros.saturating_sub(now.as_micros());
        let before = self.beginning_micros.replace(beginning).unwrap_or(beginning);
        if before.abs_diff(beginning) > self.tolerated_micros {
            self.heard.clear();
        }
    }

    /// Records a sample: the peer's clock read `theirs` in a response received at `now`, when ours read `ours`. Returns whether the offset
    /// exceeds `max_clock_offset` even after subtracting `round_trip`.
    fn hear(&mut self, peer: NodeId, theirs: WallTime, ours: WallTime, round_trip: Duration, now: Instant) -> bool {
        let error = u64::try_from(round_trip.as_micros()).unwrap_or(u64::MAX);
        let certain = theirs.micros.abs_diff(ours.micros).saturating_sub(error);
        self.heard.insert(peer, (now, certain > self.tolerated_micros));
        certain > self.tolerated_micros.saturating_mul(2)
    }

    /// Records the signed offset of a peer, for [`Self::as_most_say`].
    fn compare(&mut self, peer: NodeId, theirs: WallTime, ours: WallTime) {
        self.ahead.insert(peer, theirs.micros.wrapping_sub(ours.micros).cast_signed());
    }

    /// Classifies the local clock, which reads `wall`, against the recent samples.
    pub fn standing(&mut self, now: Instant, wall: WallTime) -> Standing {
        self.follow(now, wall);
        let fresh = self.heard.values().filter(|(at, _)| now.saturating_since(*at) <= FRESH);
        let (mut agreeing, mut differing) = (0, 0);
        fresh.for_each(|(_, differs)| *if *differs { &mut differing } else { &mut agreeing } += 1);
        match () {
            () if 2 * differing > self.peers => Standing::OutOfStep,
            () if 2 * (agreeing + 1) > self.peers + 1 => Standing::InStep,
            () => Standing::Unknown,
        }
    }

    /// Estimates the majority's wall time, given the local reading `wall`. Without enough samples, such as just after a clock jump, it
    /// extrapolates the last estimate. Without any estimate it returns `wall`.
    pub fn as_most_say(&mut self, now: Instant, wall: WallTime) -> WallTime {
        let most = match self.standing(now, wall) {
            Standing::InStep => wall,
            Standing::OutOfStep => self.corrected(now, wall),
            Standing::Unknown => {
                let began = self.most_began_micros;
                return began.map_or(wall, |began| WallTime { micros: began.saturating_add(now.as_micros()) });
            }
        };
        self.most_began_micros = Some(most.micros.saturating_sub(now.as_micros()));
        most
    }

    /// Whether [`Self::as_most_say`] has, or has ever had, enough samples.
    pub fn has_estimate(&mut self, now: Instant, wall: WallTime) -> bool {
        self.most_began_micros.is_some() || self.standing(now, wall) != Standing::Unknown
    }

    fn corrected(&self, now: Instant, wall: WallTime) -> WallTime {
        let fresh = |peer: &NodeId| self.heard.get(peer).is_some_and(|(at, _)| now.saturating_since(*at) <= FRESH);
        let others = self.ahead.iter().filter(|(peer, _)| fresh(peer)).map(|(_, ahead)| *ahead);
        let mut ahead: Vec<i64> = others.chain([0]).collect();
        ahead.sort_unstable();
        WallTime { micros: wall.micros.saturating_add_signed(ahead[ahead.len() / 2]) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRIP: Duration = Duration::from_millis(10);

    fn wall(millis: u64) -> WallTime {
        WallTime { micros: millis * 1_000 }
    }

    fn at(millis: u64) -> Instant {
        Instant::from_micros(millis * 1_000)
    }

    #[test]
    fn a_majority_of_other_clocks_and_no_less_puts_a_node_out_of_step() {
        let mut watch = ClockWatch::new(4, Duration::from_millis(500));
        for (peer, expected) in [(1, Standing::Unknown), (2, Standing::Unknown), (3, Standing::OutOfStep)] {
            watch.hear(NodeId(peer), wall(1_000), wall(1_400), TRIP, at(0));
            assert_eq!(watch.standing(at(1), wall(1_400)), expected, "after {peer} peers");
        }
        watch.hear(NodeId(3), wall(1_000), wall(1_100), TRIP, at(2));
        assert_eq!(watch.standing(at(3), wall(1_402)), Standing::Unknown, "the clock of n3 jumped");
        watch.hear(NodeId(4), wall(1_000), wall(1_100), TRIP, at(2));
        assert_eq!(watch.standing(at(3), wall(1_402)), Standing::InStep, "n3 and n4 agree");
    }

    #[test]
    fn a_clock_that_is_out_of_step_is_corrected_by_most_others() {
        let mut watch = ClockWatch::new(4, Duration::from_millis(500));
        for (peer, theirs) in [(1, 1_000), (2, 1_010), (3, 9_000)] {
            assert_eq!(watch.as_most_say(at(0), wall(3_000)), wall(3_000), "too few peers responded");
            watch.compare(NodeId(peer), wall(theirs), wall(3_000));
            watch.hear(NodeId(peer), wall(theirs), wall(3_000), TRIP, at(0));
        }
        assert_eq!(watch.as_most_say(at(5), wall(3_005)), wall(3_005), "the peers disagree with each other");
        watch.compare(NodeId(3), wall(1_020), wall(3_000));
        assert_eq!(watch.as_most_say(at(5), wall(3_005)), wall(1_025));
    }

    #[test]
    fn after_a_jump_of_its_own_clock_a_node_knows_nothing_and_alone_it_is_always_right() {
        let mut watch = ClockWatch::new(2, Duration::from_millis(500));
        watch.hear(NodeId(2), wall(1_000), wall(1_000), TRIP, at(0));
        assert_eq!(watch.standing(at(1), wall(1_001)), Standing::InStep);
        assert_eq!(watch.as_most_say(at(1), wall(1_001)), wall(1_001));
        assert_eq!(watch.standing(at(2), wall(9_002)), Standing::Unknown);
        assert_eq!(watch.as_most_say(at(2), wall(9_002)), wall(1_002), "the correction persists");
        assert_eq!(ClockWatch::new(0, Duration::from_millis(500)).standing(at(1), wall(1)), Standing::InStep);
    }

    #[test]
    fn an_answer_tells_at_once_whether_two_clocks_are_further_apart_than_they_may_be() {
        let mut watch = ClockWatch::new(4, Duration::from_millis(500));
        assert!(!watch.hear(NodeId(1), wall(1_000), wall(1_510), TRIP, at(0)));
        assert!(watch.hear(NodeId(1), wall(1_000), wall(1_511), TRIP, at(0)));
        assert!(watch.hear(NodeId(1), wall(1_511), wall(1_000), TRIP, at(0)));
    }

    #[test]
    fn a_slow_answer_proves_nothing_and_an_old_one_neither() {
        let mut watch = ClockWatch::new(1, Duration::from_millis(500));
        watch.hear(NodeId(2), wall(1_000), wall(1_400), Duration::from_millis(200), at(0));
        assert_eq!(watch.standing(at(0), wall(1_400)), Standing::InStep, "network delay may explain the offset");
        watch.hear(NodeId(2), wall(1_000), wall(1_400), TRIP, at(0));
        assert_eq!(watch.standing(at(10_000), wall(11_400)), Standing::OutOfStep);
        assert_eq!(watch.standing(at(10_001), wall(11_401)), Standing::Unknown);
    }
}
