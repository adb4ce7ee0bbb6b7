//! The background workers that belong to no one feature.
//!
//! | worker | job |
//! |---|---|
//! | `failure_detector.rs` | SWIM gossip |
//! | `slow_nodes.rs` | finds nodes that are much slower than the others |
//! | `streaming.rs` | rebuilds this node's replicas, and receives moving partitions |
//! | `placement_record.rs`, `release.rs` | persists each epoch; deletes partitions that were handed over |
//! | `disk_check.rs` | detects a stale copy of the disk at startup |
//! | `witness.rs` | exchanges and stores how far each node has acknowledged writes |
//! | `maintenance.rs` | reclaims space, scrubs tables, rebuilds corrupt blocks |
//! | `timekeeping.rs` | compares clocks after a jump, and stores the time reached |
//! | `stamp_bound.rs` | finds the highest stamp of old data |
//! | `principal_check.rs` | confirms that no revocation was missed |
//! | `dropped_keyspaces.rs` | deletes the data of dropped keyspaces |
//! | `agenda.rs` | finishes abandoned transactions, and finds unpublished changes and expired rows |
//! | `builds.rs` | builds feeds and unique indexes over existing rows |
//!
//! The workers of a data model are in its folder below `kinds/`. `feed`, `hints` and `repair` have their own.

mod agenda;
mod builds;
mod disk_check;
mod dropped_keyspaces;
mod failure_detector;
mod incarnation;
mod maintenance;
pub(crate) mod placement_record;
mod principal_check;
mod release;
mod slow_nodes;
mod stamp_bound;
mod streaming;
mod timekeeping;
mod witness;

use std::sync::Arc;

pub(crate) use self::agenda::Agenda;
pub(crate) use self::builds::{Builder, Builds};
pub(crate) use self::disk_check::{CONFIRMATION_TIMEOUT, DiskCheck};
pub(crate) use self::dropped_keyspaces::DroppedKeyspaces;
pub(crate) use self::failure_detector::{FailureDetector, GossipInbox};
pub(crate) use self::maintenance::Maintenance;
pub(crate) use self::placement_record::EpochKeeper;
pub(crate) use self::principal_check::PrincipalCheck;
pub(crate) use self::slow_nodes::SlowNodeDetector;
pub(crate) use self::stamp_bound::StampBoundScan;
pub(crate) use self::streaming::{Streaming, StreamingStatus};
pub(crate) use self::timekeeping::{ClockComparison, TimeWriter};
pub(crate) use self::witness::{MarkExchange, MarkWriter, begin_run, hand_over_marks, may_elect_with};
use crate::context::NodeContext;
use crate::hints::Hints;
use crate::repair::Repairs;
use crate::wire::Fact;
use crate::worker::Status;

/// The state that workers share with the request service.
#[derive(Clone)]
pub(crate) struct WorkerStatus {
    pub(crate) streaming: Arc<StreamingStatus>,
    pub(crate) hints: Arc<Hints>,
    pub(crate) repairs: Arc<Repairs>,
    pub(crate) maintenance: Arc<Maintenance>,
    pub(crate) builds: Arc<Builds>,
}

impl WorkerStatus {
    pub(crate) fn new(context: &Arc<NodeContext>) -> Self {
        let hints = Arc::<Hints>::default();
        let maintenance = Arc::new(Maintenance::new(context.clone(), hints.clone()));
        Self { streaming: Arc::default(), hints, repairs: Arc::default(), maintenance, builds: Arc::default() }
    }

    /// The status entries of all workers.
    pub(crate) fn facts(&self) -> Vec<Fact> {
        let all: [&dyn Status; 4] = [&*self.streaming, &*self.hints, &*self.repairs, &*self.maintenance];
        let entries = all.into_iter().flat_map(Status::entries);
        entries.filter_map(|(name, value)| Some(Fact { name: name.to_string(), value: value? })).collect()
    }
}
