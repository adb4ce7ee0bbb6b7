//! Records injected faults as time spans, and writes them as a scenario that `storm run` replays.
//!
//! ```text
//!   cut n1-n2 ├──────────────┤ heal                                isolate: { node: n1 }      all links of n1, at once
//!   cut n1-n3 ├──────────────┤ heal        two spans ─▶ one fault
//!   cut n2-n3        ├───────┤ heal                                partition: [[n2], [n3]]    one link of several
//! ```
//!
//! Times match the demo's, except that fault-free periods are shortened to a few seconds. Reads and writes are not replayed: the scenario
//! has its own workload, at consistency levels for which the cluster gives guarantees.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::time::Duration;

use stormglass_node::world::NodeId;

/// The longest time without a fault, also before the first and after the last one.
const CALM_MOST: Duration = Duration::from_secs(3);

/// A shorter fault would affect no request.
const FAULT_LEAST: Duration = Duration::from_millis(500);

/// An injected fault. For a link, the lower node id comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fault {
    Cut(NodeId, NodeId),
    Slow(NodeId, NodeId, Duration),
    Paused(NodeId),
    Killed(NodeId),
}

impl Fault {
    pub(super) fn is_of_network(&self) -> bool {
        matches!(self, Self::Cut(..) | Self::Slow(..))
    }
}

/// The period of a fault, relative to the start of the demo.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Span {
    from: Duration,
    until: Duration,
    fault: Fault,
    /// How many nodes there were. None joins while a link is cut.
    nodes: u16,
}

/// All faults so far.
#[derive(Debug, Default)]
pub(super) struct Record {
    nodes: u16,
    open: BTreeMap<Fault, Duration>,
    over: Vec<Span>,
}

impl Record {
    /// Notes that there is one more node.
    pub(super) fn join(&mut self) {
        self.nodes += 1;
    }

    /// Records the start of a fault, unless it is already active.
    pub(super) fn begin(&mut self, fault: Fault, now: Duration) {
        self.open.entry(fault).or_insert(now);
    }

    /// Records the end of all faults that match `is_meant`.
    pub(super) fn end(&mut self, now: Duration, is_meant: impl Fn(&Fault) -> bool) {
        let (over, open) = std::mem::take(&mut self.open).into_iter().partition(|(fault, _)| is_meant(fault));
        self.open = open;
        let over: BTreeMap<Fault, Duration> = over;
        self.over.extend(over.into_iter().map(|(fault, from)| Span { from, until: now, fault, nodes: self.nodes }));
    }

    /// The number of past and active faults.
    pub(super) fn count(&self) -> usize {
        self.open.len() + self.over.len()
    }

    /// The scenario text. All nodes exist from the start, and active faults end at `now`.
    pub(super) fn scenario(&self, now: Duration) -> String {
        let open =
            self.open.iter().map(|(fault, from)| Span { from: *from, until: now, fault: *fault, nodes: self.nodes });
        let mut spans: Vec<Span> = self.over.iter().copied().chain(open).collect();
        spans.sort_by_key(|span| (span.from, span.until, span.fault));
        let length = shorten(&mut spans);
        let mut text = format!(
            "name: what was done in the demo\nabout: >-\n  Faults injected in `stormglass demo`, with their \
             original timing; idle periods are shortened.\n  The workload is not the one of the demo. It reads \
             and writes at quorum, for which the expectations must hold.\nseed: 1\ncluster: {{ nodes: {nodes}, \
             replication: 3, partitions: 64 }}\nnetwork: {{ latency: {{ median: 1ms, p99: 10ms }} }}\nworkload:\n  \
             clients: 10\n  duration: {}\n  rate: 100/s\n  keys: {{ count: 16, distribution: uniform }}\n  mix: \
             {{ read: 50, write: 50 }}\n  consistency: {{ read: quorum, write: quorum }}\n",
            time(length),
            nodes = self.nodes
        );
        let faults = faults(&spans);
        if !faults.is_empty() {
            text.push_str("faults:\n");
        }
        for fault in faults {
            let _ = writeln!(text, "  - {{ {fault} }}");
        }
        text + "expect: { lost_writes: 0, stale_reads: 0, linearizable: true, converged: true }\n"
    }
}

/// Shortens fault-free periods and returns the total duration. `spans` must be sorted by start time.
fn shorten(spans: &mut [Span]) -> Duration {
    let mut wrong_until = Duration::ZERO;
    let mut taken_out = Duration::ZERO;
    for span in spans {
        span.until = span.until.max(span.from + FAULT_LEAST);
        taken_out += span.from.saturating_sub(wrong_until).saturating_sub(CALM_MOST);
        wrong_until = wrong_until.max(span.until);
        span.from -= taken_out;
        span.until -= taken_out;
    }
    wrong_until - taken_out + CALM_MOST
}

/// The entries under `faults`.
fn faults(spans: &[Span]) -> Vec<String> {
    // Cuts grouped by identical start and end times.
    let mut cuts: BTreeMap<(Duration, Duration, u16), Vec<(NodeId, NodeId)>> = BTreeMap::new();
    let mut written = Vec::new();
    for Span { from, until, fault, nodes } in spans {
        let lasts = format!("at: {}, for: {}", time(*from), time(*until - *from));
        match fault {
            Fault::Cut(a, b) => cuts.entry((*from, *until, *nodes)).or_default().push((*a, *b)),
            Fault::Slow(a, b, latency) => {
                let slow = |from, to| {
                    format!("{lasts}, slow_link: {{ from: [{from}], to: [{to}], latency: {} }}", time(*latency))
                };
                written.extend([(*from, slow(a, b)), (*from, slow(b, a))]);
            }
            Fault::Paused(node) => written.push((*from, format!("{lasts}, pause: {{ node: {node} }}"))),
            Fault::Killed(node) => {
                let down = time(*until - *from);
                written.push((
                    *from,
                    format!("at: {}, crash: {{ node: {node}, power: kept, down: {down} }}", time(*from)),
                ));
            }
        }
    }
    for ((from, until, nodes), mut links) in cuts {
        let lasts = format!("at: {}, for: {}", time(from), time(until - from));
        for node in (1..=nodes).map(NodeId) {
            let is_of_node = |(a, b): &(NodeId, NodeId)| *a == node || *b == node;
            if links.iter().filter(|link| is_of_node(link)).count() == usize::from(nodes) - 1 {
                links.retain(|link| !is_of_node(link));
                written.push((from, format!("{lasts}, isolate: {{ node: {node} }}")));
            }
        }
        let cut = |(a, b)| (from, format!("{lasts}, partition: [[{a}], [{b}]]"));
        written.extend(links.into_iter().map(cut));
    }
    written.sort();
    written.into_iter().map(|(_, fault)| fault).collect()
}

/// To the millisecond.
fn time(duration: Duration) -> String {
    format!("{}ms", duration.as_millis())
}

#[cfg(test)]
mod tests {
    use super::*;

    const N1: NodeId = NodeId(1);
    const N2: NodeId = NodeId(2);
    const N3: NodeId = NodeId(3);

    fn at(seconds: u64) -> Duration {
        Duration::from_secs(seconds)
    }

    /// Of a cluster of three.
    fn record() -> Record {
        Record { nodes: 3, ..Record::default() }
    }

    /// The lines under `faults`.
    fn faults_of(record: &Record, now: Duration) -> Vec<String> {
        let scenario = record.scenario(now);
        scenario.lines().filter_map(|line| line.strip_prefix("  - ")).map(str::to_string).collect()
    }

    #[test]
    fn a_node_without_any_link_is_isolated_and_a_single_link_is_a_partition_of_two() {
        let mut record = record();
        record.begin(Fault::Cut(N1, N2), at(1));
        record.begin(Fault::Cut(N1, N3), at(1));
        record.begin(Fault::Cut(N2, N3), at(2));
        record.end(at(4), Fault::is_of_network);
        let isolated = "{ at: 1000ms, for: 3000ms, isolate: { node: n1 } }";
        let cut = "{ at: 2000ms, for: 2000ms, partition: [[n2], [n3]] }";
        assert_eq!(faults_of(&record, at(9)), [isolated, cut]);
        // With a fourth node, the same two cuts leave n1 a link; those of before are what they were.
        record.join();
        record.begin(Fault::Cut(N1, N2), at(5));
        record.begin(Fault::Cut(N1, N3), at(5));
        let faults = faults_of(&record, at(6));
        assert_eq!(faults[..2], [isolated, cut]);
        assert!(faults[2].contains("[[n1], [n2]]") && faults[3].contains("[[n1], [n3]]"), "{faults:?}");
    }

    #[test]
    fn processes_that_stand_still_or_die_and_links_that_are_slow_have_their_faults() {
        let mut record = record();
        record.begin(Fault::Paused(N2), at(1));
        record.begin(Fault::Slow(N1, N2, Duration::from_millis(250)), at(2));
        record.end(at(3), |fault| *fault == Fault::Paused(N2));
        record.begin(Fault::Killed(N2), at(3));
        let expected = [
            "{ at: 1000ms, for: 2000ms, pause: { node: n2 } }",
            "{ at: 2000ms, for: 3000ms, slow_link: { from: [n1], to: [n2], latency: 250ms } }",
            "{ at: 2000ms, for: 3000ms, slow_link: { from: [n2], to: [n1], latency: 250ms } }",
            "{ at: 3000ms, crash: { node: n2, power: kept, down: 2000ms } }",
        ];
        assert_eq!(faults_of(&record, at(5)), expected);
    }

    #[test]
    fn quiet_times_are_shortened_and_faults_are_not() {
        let mut record = record();
        record.begin(Fault::Paused(N1), at(100));
        record.end(at(120), |_| true);
        record.begin(Fault::Paused(N1), at(500));
        record.end(at(500), |_| true);
        let expected =
            ["{ at: 3000ms, for: 20000ms, pause: { node: n1 } }", "{ at: 26000ms, for: 500ms, pause: { node: n1 } }"];
        assert_eq!(faults_of(&record, at(900)), expected);
        assert!(record.scenario(at(900)).contains("duration: 29500ms"));
    }

    #[test]
    fn a_fault_that_is_there_already_does_not_begin_again() {
        let mut record = record();
        record.begin(Fault::Killed(N1), at(1));
        record.begin(Fault::Killed(N1), at(2));
        assert_eq!(record.count(), 1);
        assert_eq!(faults_of(&record, at(4)), ["{ at: 1000ms, crash: { node: n1, power: kept, down: 3000ms } }"]);
    }
}
