//! Which peers are much slower than the others. No I/O.
//!
//! A node is late in a round if it takes several times as long as a majority does, so a uniformly slow cluster has no late node.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::time::Duration;

use stormglass_world::{NodeId, probe};

/// No shorter delay counts as slow.
pub(crate) const SLOW_MIN: Duration = Duration::from_millis(100);

/// A node is slow once it was late in half of this many rounds, and until it was late in none of the second number.
const ROUNDS_TO_FIND: u32 = 8;
const ROUNDS_TO_CLEAR: u32 = 24;

/// A node whose control lane is quick may only be draining a backlog. It must be late in this many rounds in a row.
const ROUNDS_TO_FIND_BUSY: u32 = 14;

/// A node that answered nothing was down, and not slow. It gets its roles back once it was on time in this many rounds.
const ROUNDS_TO_RETURN: u32 = 2;

/// A lossy link stalls now and then. A node is slow after this many separate stalls in `ROUNDS_TO_CLEAR`, if a majority had none.
const STALLS_TO_FIND: u32 = 3;

/// In which rounds each connection to a peer was late: one bit for each, the latest lowest.
#[derive(Debug, Clone, Copy, Default)]
struct Lateness {
    data: u32,
    control: u32,
    /// It replied to nothing at all, not even late.
    silent: u32,
}

fn in_last(rounds: u32, late: u32) -> u32 {
    (late & ((1 << rounds) - 1)).count_ones()
}

/// The number of separate series of set bits in the last `ROUNDS_TO_CLEAR`.
fn episodes(rounds: u32) -> u32 {
    let rounds = rounds & ((1 << ROUNDS_TO_CLEAR) - 1);
    (rounds & !(rounds >> 1)).count_ones()
}

impl Lateness {
    fn is_clear(self, rounds: u32) -> bool {
        in_last(rounds, self.data | self.control) == 0
    }

    fn is_steady(self) -> bool {
        // On a lossy link the two are late in different rounds.
        2 * in_last(ROUNDS_TO_FIND, self.data).min(in_last(ROUNDS_TO_FIND, self.control)) >= ROUNDS_TO_FIND
            || in_last(ROUNDS_TO_FIND_BUSY, self.data) == ROUNDS_TO_FIND_BUSY
    }

    /// Whether one outage, which has ended, explains all its lateness. The rounds at both ends of it may have had replies.
    fn has_returned(self) -> bool {
        let outage = self.silent << 1 | self.silent | self.silent >> 1;
        episodes(self.silent) == 1
            && in_last(ROUNDS_TO_CLEAR, self.silent) + 2 >= ROUNDS_TO_FIND / 2
            && in_last(ROUNDS_TO_CLEAR, self.control & !outage) == 0
            && in_last(ROUNDS_TO_RETURN, self.control) == 0
    }

    /// Bursts of large rows stall only the data connection.
    fn is_recurring(self) -> bool {
        episodes(self.data | self.control) >= STALLS_TO_FIND && in_last(ROUNDS_TO_CLEAR, self.control) > 0
    }
}

/// One node's comparison of its peers.
#[derive(Debug, Default)]
pub(crate) struct Survey {
    late: BTreeMap<NodeId, Lateness>,
    /// How long a majority took in the last rounds.
    majorities: VecDeque<Duration>,
    pub slow: BTreeSet<NodeId>,
}

impl Survey {
    /// The latency above which a node is late, in a round in which a majority took this long.
    pub(crate) fn limit(&self, majority: Duration) -> Duration {
        (4 * majority + SLOW_MIN).max(2 * self.majorities.iter().copied().max().unwrap_or_default())
    }

    /// Records a round. A peer without a latency has not answered. Nodes that were not asked are forgotten.
    /// `bypassing` has the latencies of probes that do not queue behind data, and `silent` the peers that have replied to nothing since
    /// the last round.
    pub(crate) fn record(
        &mut self,
        majority: Duration,
        latencies: &BTreeMap<NodeId, Option<Duration>>,
        bypassing: &BTreeMap<NodeId, Duration>,
        silent: &[NodeId],
    ) {
        let limit = self.limit(majority);
        self.majorities.push_front(majority);
        self.majorities.truncate(ROUNDS_TO_FIND as usize);
        self.late.retain(|node, _| latencies.contains_key(node));
        let is_late = |latency: Option<Duration>| latency.is_none_or(|latency| latency > limit);
        for (node, latency) in latencies {
            let late = self.late.entry(*node).or_default();
            late.data = late.data << 1 | u32::from(is_late(*latency));
            late.control = late.control << 1 | u32::from(is_late(bypassing.get(node).copied()));
            late.silent = late.silent << 1 | u32::from(silent.contains(node));
            if self.slow.contains(node) && late.has_returned() {
                probe("slow nodes: a node returns from an outage");
                *late = Lateness { silent: late.silent, ..Lateness::default() };
            }
        }
        let clear = self.late.values().filter(|late| late.is_clear(ROUNDS_TO_CLEAR)).count();
        let is_slow = |node, late: Lateness| {
            if self.slow.contains(node) {
                !late.is_clear(ROUNDS_TO_CLEAR)
            } else {
                late.is_steady() || (late.is_recurring() && 2 * clear >= self.late.len())
            }
        };
        self.slow = self.late.iter().filter(|(node, late)| is_slow(*node, **late)).map(|(node, _)| *node).collect();
    }

    /// Whether further rounds could still change anything.
    pub(crate) fn has_suspect(&self) -> bool {
        !self.slow.is_empty() || self.late.values().any(|late| !late.is_clear(ROUNDS_TO_FIND / 2))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_slow_after(survey: &mut Survey, rounds: u32, millis: [u64; 2]) -> bool {
        let [fast, slow] = millis.map(Duration::from_millis);
        for _ in 0..rounds {
            survey.record(
                fast,
                &[(NodeId(2), Some(fast)), (NodeId(3), Some(slow))].into(),
                &[(NodeId(2), fast), (NodeId(3), slow)].into(),
                &[],
            );
        }
        assert!(!survey.slow.contains(&NodeId(2)));
        survey.slow.contains(&NodeId(3))
    }

    #[test]
    fn a_node_is_slow_after_four_late_rounds_and_stays_so_for_a_while() {
        let survey = &mut Survey::default();
        let steps = [(3, [1, 400]), (1, [1, 400]), (23, [1, 1]), (1, [1, 1])];
        assert_eq!(steps.map(|(rounds, millis)| is_slow_after(survey, rounds, millis)), [false, true, true, false]);
        assert!(!survey.has_suspect());
    }

    #[test]
    fn a_node_gets_its_roles_back_soon_after_one_outage_but_not_after_two() {
        let survey = &mut Survey::default();
        let quick = Duration::from_millis(1);
        let latencies = [(NodeId(2), Some(quick)), (NodeId(3), None)].into();
        for is_repeated in [false, true] {
            for _ in 0..6 {
                survey.record(quick, &latencies, &[(NodeId(2), quick)].into(), &[NodeId(3)]);
            }
            assert!(is_slow_after(survey, ROUNDS_TO_RETURN - 1, [1, 1]));
            assert_eq!(is_slow_after(survey, 1, [1, 1]), is_repeated);
        }
    }

    #[test]
    fn a_short_backlog_does_not_make_a_node_slow() {
        let mut survey = Survey::default();
        let quick = Duration::from_millis(1);
        for round in 1..=ROUNDS_TO_FIND_BUSY {
            survey.record(
                quick,
                &[(NodeId(2), Some(quick)), (NodeId(3), None)].into(),
                &[(NodeId(3), quick)].into(),
                &[],
            );
            assert_eq!(survey.slow.contains(&NodeId(3)), round == ROUNDS_TO_FIND_BUSY);
        }
    }

    #[test]
    fn a_node_is_slow_if_its_connections_lose_frames_in_turn() {
        assert!(Lateness { data: 0b1010_1010, control: 0b0101_0101, silent: 0 }.is_steady());
        assert!(!Lateness { data: 0b1111_1111, control: 0b0001_0101, silent: 0 }.is_steady());
    }

    #[test]
    fn a_node_that_alone_stalls_now_and_then_is_slow() {
        let survey = &mut Survey::default();
        let found = [(); 3].map(|()| is_slow_after(survey, 5, [1, 1]) || is_slow_after(survey, 1, [1, 200]));
        assert_eq!(found, [false, false, true]);
    }

    #[test]
    fn a_uniformly_slow_cluster_has_no_slow_node() {
        assert!(!is_slow_after(&mut Survey::default(), 50, [300, 900]));
    }
}
