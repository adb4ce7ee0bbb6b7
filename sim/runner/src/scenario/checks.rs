//! The checks that a scenario can list under `expect`, one per verdict line.
//!
//! Most compare one number with a bound, as in `stale_reads: ">= 1"`. Such a check is one row of the table below, which determines how
//! it is parsed, validated and written. `run::checks` measures the number.

use std::fmt;

use stormglass_harness::load::LoadCheck;

use super::comparison::{Comparison, Selection, Unit};
use crate::history::OperationKind::{self, Delete, Read, Write};
use crate::yaml::{WHOLE_PPM, units};

/// Generates [`Metric`] from its table.
macro_rules! metrics {
    ($($(#[$about:meta])* $Name:ident = $declaration:expr,)*) => {
        /// A number that a run measures.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum Metric {
            $($(#[$about])* $Name,)*
        }

        impl Metric {
            /// All metrics, in reporting order.
            pub(crate) const ALL: &[Self] = &[$(Self::$Name),*];

            pub(crate) fn declaration(self) -> Declaration {
                match self {
                    $(Self::$Name => $declaration,)*
                }
            }
        }
    };
}

metrics! {
    /// Acknowledged writes and deletes that were lost at any time, even if their keys were written again.
    LostWrites = anomalies("lost_writes", &[Write]),
    /// Another name for `lost_writes`.
    EverLostWrites = anomalies("ever_lost_writes", &[Write]),
    /// The last acknowledged writes and deletes of keys that are missing after healing.
    LostFinalWrites = anomalies("lost_final_writes", &[Write]),
    /// Reads that returned a value older than a write acknowledged before they began.
    StaleReads = anomalies("stale_reads", &[Read, Write]),
    /// Deleted values that reappeared, in a read or in the final state.
    Resurrections = anomalies("resurrections", &[Write, Delete]),
    /// Reads of a session that returned something older than the same session had read.
    MonotonicReads = anomalies("monotonic_reads", &[Read, Write]),
    /// Reads of a session that returned something older than the same session had written.
    ReadYourWrites = anomalies("read_your_writes", &[Read, Write]),
    /// Reads of a session that had seen a write, and returned something older than its writer had written before.
    MonotonicWrites = anomalies("monotonic_writes", &[Read, Write]),
    /// Reads of a session that had seen a write, and returned something older than its writer had read before.
    WritesFollowReads = anomalies("writes_follow_reads", &[Read, Write]),
    /// The share of writes stalled because flushes or compactions were behind.
    WritesHeldBack = of_nodes("writes_held_back", Unit::Share, &[Write]),
    /// Peak memory of any node: memtables, cached blocks and rows of in-flight requests.
    Memory = of_nodes("memory", Unit::Size, &[]),
    /// Keys whose replicas still differ after healing and anti-entropy repair.
    Unhealed = of_nodes("unhealed", Unit::Count, &[]),
    /// Rows that anti-entropy repair had to send because nothing else, such as hinted handoff, had delivered them.
    MissingRows = of_nodes("missing_rows", Unit::Count, &[]),
}

/// How a scenario names and bounds a metric.
pub(crate) struct Declaration {
    /// Its key under `expect`, and the name of its verdict line.
    pub(crate) key: &'static str,
    pub(crate) unit: Unit,
    /// The kinds of operation without which it would examine nothing.
    pub(crate) needs: &'static [OperationKind],
    /// Whether it counts anomalies in the history. Otherwise it is measured inside the nodes.
    pub(crate) counts_anomalies: bool,
}

/// A count of anomalies in the history. A linearizable run has none.
const fn anomalies(key: &'static str, needs: &'static [OperationKind]) -> Declaration {
    Declaration { key, unit: Unit::Count, needs, counts_anomalies: true }
}

/// A measurement that only the simulator can take.
const fn of_nodes(key: &'static str, unit: Unit, needs: &'static [OperationKind]) -> Declaration {
    Declaration { key, unit, needs, counts_anomalies: false }
}

/// One line of the verdict.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Check {
    /// A metric satisfies a comparison.
    Bound(Metric, Comparison),
    /// Whether each key's history is linearizable as a register.
    Linearizable(bool),
    /// All replicas of every key hold equal rows after healing.
    Converged,
    /// The share of selected operations that succeeded.
    Availability { of: Selection, is: Comparison },
    /// A percentile of the latency of the selected operations that succeeded, or of all. 990,000 is p99.
    Latency { of: Selection, percentile_ppm: u32, includes_failed: bool, is: Comparison },
    /// Requests succeed once enough nodes have worked for this long.
    RecoversWithin { micros: u64 },
    /// A comparison with a twin run, or a bound on the heap.
    Load(LoadCheck),
}

impl Check {
    /// The keys under `expect`, in reporting order.
    pub fn keys() -> Vec<&'static str> {
        let metrics = |counts_anomalies| {
            let declarations = Metric::ALL.iter().map(|metric| metric.declaration());
            declarations
                .filter(move |declared| declared.counts_anomalies == counts_anomalies)
                .map(|declared| declared.key)
        };
        let others = ["linearizable", "converged", "availability", "latency"];
        metrics(true).chain(others).chain(metrics(false)).chain(["recovers_within"]).chain(LoadCheck::KEYS).collect()
    }

    /// Its key under `expect`.
    pub(super) fn key(&self) -> &'static str {
        match self {
            Self::Bound(metric, _) => metric.declaration().key,
            Self::Linearizable(_) => "linearizable",
            Self::Converged => "converged",
            Self::Availability { .. } => "availability",
            Self::Latency { .. } => "latency",
            Self::RecoversWithin { .. } => "recovers_within",
            Self::Load(check) => check.key(),
        }
    }

    pub(super) fn of_load(&self) -> Option<LoadCheck> {
        if let Self::Load(check) = self { Some(*check) } else { None }
    }

    /// Its position in reporting order.
    pub(super) fn rank(&self) -> Option<usize> {
        Self::keys().iter().position(|key| *key == self.key())
    }

    /// Whether it looks inside the nodes, which is impossible with real processes.
    pub fn needs_simulator(&self) -> bool {
        match self {
            Self::Bound(metric, _) => !metric.declaration().counts_anomalies,
            Self::RecoversWithin { .. } | Self::Load(_) => true,
            Self::Linearizable(_) | Self::Converged | Self::Availability { .. } | Self::Latency { .. } => false,
        }
    }

    /// Whether a run without anomalies fails it.
    pub fn demands_anomalies(&self) -> bool {
        match self {
            Self::Bound(metric, is) => metric.declaration().counts_anomalies && is.demands_some(),
            Self::Linearizable(is) => !is,
            _ => false,
        }
    }
}

impl fmt::Display for Check {
    /// Formats in scenario file terms: `stale_reads: >= 1`, `availability through n1 during 6s..14s: <= 0%`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.key())?;
        match self {
            Self::Bound(_, is) => write!(formatter, ": {is}"),
            Self::Linearizable(is) => write!(formatter, ": {is}"),
            Self::Load(check) => write!(formatter, ": {check}"),
            Self::Converged => write!(formatter, ": true"),
            Self::Availability { of, is } => write!(formatter, "{of}: {is}"),
            Self::Latency { of, percentile_ppm: WHOLE_PPM, is, .. } => write!(formatter, " max{of}: {is}"),
            Self::Latency { of, percentile_ppm, is, .. } => {
                write!(formatter, " p{}{of}: {is}", units::decimal_text(u64::from(*percentile_ppm), 10_000))
            }
            Self::RecoversWithin { micros } => write!(formatter, ": {}", units::time_text(*micros)),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use cluster::world::NodeId;

    use super::super::{Scenario, Window};
    use super::*;

    #[test]
    fn a_check_names_the_operations_that_it_selects() {
        let window = Window { from_micros: 6_000_000, until_micros: 14_000_000 };
        let of = Selection { kind: Some(Read), during: Some(window), through: vec![NodeId(1), NodeId(2)] };
        let is = Comparison::parse("<= 30ms", Unit::Time).expect("a comparison");
        let latency = Check::Latency { of, percentile_ppm: 999_000, includes_failed: true, is };
        assert_eq!(latency.to_string(), "latency p99.9 of reads through n1 or n2 during 6s..14s: <= 30ms");
    }

    #[test]
    fn every_metric_has_its_own_key_and_round_trips_through_yaml_and_the_released_plan() {
        assert_eq!(BTreeSet::from_iter(Check::keys()).len(), Check::keys().len());
        for metric in Metric::ALL {
            let Declaration { key, unit, .. } = metric.declaration();
            let is = Comparison { operator: super::super::Operator::AtMost, bound: 10_000, unit };
            let text = format!(
                "name: a\nabout: b\nworkload: {{ mix: {{ read: 1, write: 1, delete: 1 }} }}\n\
                 expect: {{ {key}: '{is}', converged: true }}"
            );
            let scenario = Scenario::parse("x.yaml", &text).unwrap_or_else(|error| panic!("{error}"));
            assert!(scenario.expect.contains(&Check::Bound(*metric, is)) && scenario.is_valid(), "{key}");
        }
    }
}
