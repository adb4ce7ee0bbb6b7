//! History checkers, one invariant per file.
//!
//! | invariant | file | based on | input |
//! |---|---|---|---|
//! | each key is a linearizable register | `linearizable/` | Herlihy & Wing 1990 | history |
//! | each object of any database conforms to its model | `order/`, `models/` | Herlihy & Wing 1990; Wing & Gong 1993; Gibbons & Korach 1997; Henzinger et al. 2013; Lowe 2017; Porcupine | journal |
//! | each object conforms to a user's own model | `custom.rs` | Wing & Gong 1993 | intervals, a step function |
//! | no acknowledged write is lost | `lost_writes.rs` | Jepsen's set and register tests | history, final values |
//! | no item added to a set is missing | `carts.rs` | Jepsen's set test; Dynamo's cart | history, final values |
//! | items removed from a set stay removed | `removals.rs` | Dynamo's cart (DeCandia et al. 2007) | the same, and what writers had read |
//! | reads return exactly the latest versions of a column | `cells.rs` | Bigtable (Chang et al. 2006) | history, final values |
//! | no stale reads | `stale_reads.rs` | Golab et al. 2011 (delta-atomicity) | history |
//! | reads return only written values | `stale_reads.rs` | Adya 1999 (G1a, thin air) | history |
//! | deleted values stay deleted | `resurrection.rs` | Cassandra's zombies; LevelDB 178 | history, final values |
//! | monotonic reads | `sessions.rs` | Terry et al. 1994 | history |
//! | read your writes | `sessions.rs` | Terry et al. 1994 | history |
//! | values that a session overwrote never return, despite clock skew | `replaced.rs` | Terry et al. 1994 | history, final values |
//! | monotonic writes, writes follow reads | `causality.rs` | Terry et al. 1994 | history |
//! | snapshot isolation, (strict) serializability | `cycles/` | Adya 1999; Cerone & Gotsman 2016; Elle 2020 | transactional history |
//! | replicas converge | `convergence.rs` | Dynamo (DeCandia et al. 2007) | rows of each replica after healing |
//! | availability (a measurement) | `availability.rs` | | history, phases |
//! | latency (a measurement) | `latency.rs` | | history, phases |
//!
//! Final values are read after all faults have healed.
//!
//! The checkers order operations by true time only: *a is older than b* means that a completed strictly before b was invoked.
//! Operations that overlap, or touch in the same microsecond, are concurrent and may take effect in either order.
//! No checker reads the database's own timestamps, because the oracle must be independent of the system under test.
//!
//! Each check counts what it examined. If it examined nothing, it proved nothing, and its verdict is `vacuous`.
//!
//! ```text
//!   History ──▶ Index (per key, integers) ──▶ linearizable, stale_reads, sessions, lost_writes ──▶ Findings
//! ```

pub mod availability;
pub mod carts;
pub mod causality;
pub mod cells;
pub mod convergence;
pub mod custom;
pub mod cycles;
pub mod describe;
mod index;
pub mod latency;
pub mod linearizable;
pub mod lost_writes;
pub mod models;
pub mod order;
pub mod removals;
pub mod replaced;
pub mod resurrection;
pub mod sessions;
pub mod stale_reads;
#[cfg(test)]
mod tests;
mod timeline;

pub use index::Index;

use std::fmt;

use serde::Serialize;

/// The type of an anomaly.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum AnomalyKind {
    /// No order of the key's operations explains what clients saw.
    NotLinearizable,
    /// An acknowledged write or delete was lost.
    LostWrite,
    /// The key's final value was never written to it.
    PhantomFinalValue,
    /// A read returned a value that was superseded before the read began.
    StaleRead,
    /// A deleted value reappeared.
    Resurrection,
    /// A read returned a value that was never written.
    PhantomRead,
    /// A session read something older than it had read before.
    NonMonotonicRead,
    /// A session read something older than its own acknowledged write.
    MissedOwnWrite,
    /// A session observed a write, then a value older than an earlier write by the same writer.
    NonMonotonicWrite,
    /// A session observed a write, then a value older than one that the writer had read before writing.
    WriteBeforeItsRead,
    /// Replicas hold different rows.
    DivergedReplicas,
    /// A node's files are corrupt, although no corruption was injected.
    UnsoundFiles,
    /// An operation failed early while enough replicas could still respond.
    RefusedEarly,
    /// A final read failed, or final reads disagree with each other or with the replicas.
    DisagreeingReads,
}

impl fmt::Display for AnomalyKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::NotLinearizable => "not linearizable",
            Self::LostWrite => "lost write",
            Self::PhantomFinalValue => "phantom final value",
            Self::StaleRead => "stale read",
            Self::Resurrection => "resurrection",
            Self::PhantomRead => "phantom read",
            Self::NonMonotonicRead => "non-monotonic read",
            Self::MissedOwnWrite => "missed own write",
            Self::NonMonotonicWrite => "non-monotonic write",
            Self::WriteBeforeItsRead => "write before its read",
            Self::DivergedReplicas => "diverged replicas",
            Self::UnsoundFiles => "unsound files",
            Self::RefusedEarly => "refused too early",
            Self::DisagreeingReads => "disagreeing reads",
        })
    }
}

/// One violation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Anomaly {
    /// The type of violation.
    pub kind: AnomalyKind,
    /// The affected key.
    pub key: String,
    /// The offending operation, followed by those that prove the violation. Empty if no operation in the history is at fault.
    pub operations: Vec<u32>,
    /// True time at which it happened, in microseconds since the run began.
    pub at_micros: u64,
    /// For stale reads: how long before the read began the newer write had been acknowledged, in microseconds.
    pub behind_micros: Option<u64>,
    /// A one-sentence, human-readable description.
    pub explanation: String,
}

impl Anomaly {
    fn new(kind: AnomalyKind, key: &str, operations: Vec<u32>, at_micros: u64, explanation: String) -> Self {
        Self { kind, key: key.to_string(), operations, at_micros, behind_micros: None, explanation }
    }
}

/// What a check found.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize)]
pub struct Findings {
    /// How many operations, pairs or keys could have shown a violation. 0 means that the check proved nothing.
    pub examined: u64,
    /// The violations, ordered by time, then by their first operation.
    pub anomalies: Vec<Anomaly>,
}

impl Findings {
    pub fn sorted(mut self) -> Self {
        self.anomalies.sort_by(|one, other| {
            (one.at_micros, &one.operations, &one.key).cmp(&(other.at_micros, &other.operations, &other.key))
        });
        self
    }
}

/// A named part of a run: `from_micros` inclusive, `until_micros` exclusive, true time. An operation belongs to the phase
/// in which it was invoked. Phases may overlap.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Phase {
    /// The name shown in reports.
    pub name: String,
    /// Its first microsecond.
    pub from_micros: u64,
    /// The first microsecond after it.
    pub until_micros: u64,
}

impl Phase {
    /// Whether `micros` lies in the phase.
    pub fn contains(&self, micros: u64) -> bool {
        (self.from_micros..self.until_micros).contains(&micros)
    }
}
