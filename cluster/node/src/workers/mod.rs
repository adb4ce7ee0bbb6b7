//! Background jobs: their trait in `worker.rs`, and the workers that belong to no one feature.
//!
//! | worker | job |
//! |---|---|
//! | `failure_detector.rs` | SWIM gossip |
//! | `slow_nodes.rs` | finds nodes that are much slower than the others |
//! | `streaming.rs` | rebuilds this node's replicas, and receives moving partitions |
//! | `placement_record.rs`, `release.rs` | persists each epoch; deletes partitions that were handed over |
//! | `disk_check.rs` | detects a stale copy of the disk at startup |
//! | `witness.rs` | exchanges and stores how far each node has acknowledged writes |
//! | `timekeeping.rs` | compares clocks after a jump, and stores the time reached |
//! | `stamp_bound.rs` | finds the highest stamp of old data |
//! | `principal_check.rs` | confirms that no revocation was missed |
//! | `dropped_keyspaces.rs` | deletes the data of dropped keyspaces |
//! | `agenda.rs` | finishes abandoned transactions, and finds unpublished changes and expired rows |
//! | `builds.rs` | builds feeds and unique indexes over existing rows |
//!
//! The workers of a data model are in its folder below `kinds/`. `feed`, `healing`, `hints` and `repair` have their own.

mod agenda;
mod builds;
mod disk_check;
mod dropped_keyspaces;
mod failure_detector;
mod incarnation;
pub(crate) mod placement_record;
mod principal_check;
pub(crate) mod recheck;
mod release;
mod slow_nodes;
mod stamp_bound;
mod streaming;
mod timekeeping;
mod witness;
mod worker;

pub(crate) use self::agenda::Agenda;
pub(crate) use self::builds::{Builder, Builds};
pub(crate) use self::disk_check::{CONFIRMATION_TIMEOUT, DiskCheck};
pub(crate) use self::dropped_keyspaces::DroppedKeyspaces;
pub(crate) use self::failure_detector::{FailureDetector, GossipInbox};
pub(crate) use self::placement_record::EpochKeeper;
pub(crate) use self::principal_check::PrincipalCheck;
pub(crate) use self::slow_nodes::SlowNodeDetector;
pub(crate) use self::stamp_bound::StampBoundScan;
pub(crate) use self::streaming::{Streaming, StreamingStatus};
pub(crate) use self::timekeeping::{ClockComparison, TimeWriter};
pub(crate) use self::witness::{MarkExchange, MarkWriter, begin_run, hand_over_marks, may_elect_with};
pub(crate) use self::worker::{Next, Status, Worker, report_failure, spawn, unless_zero};
