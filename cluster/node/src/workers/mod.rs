//! Background work. Each [`Worker`] owns its state and runs in a task of its own until the node stops.
//!
//! | worker | job |
//! |---|---|
//! | `failure_detector.rs` | SWIM gossip |
//! | `hinted_handoff.rs` | stores and replays hints |
//! | `anti_entropy.rs` | Merkle tree repair and tombstone GC |
//! | `streaming.rs` | rebuilds this node's replicas, and receives moving partitions |
//! | `placement_record.rs`, `release.rs` | persists each epoch; deletes partitions that were handed over |
//! | `disk_check.rs` | detects a stale copy of the disk at startup |
//! | `witness.rs` | exchanges and stores how far each node has acknowledged writes |
//! | `maintenance.rs`, `healing.rs` | reclaims space, scrubs tables, rebuilds corrupt blocks |
//! | `timekeeping.rs` | compares clocks after a jump, and stores the time reached |
//! | `principal_check.rs` | confirms that no revocation was missed |
//! | `dropped_keyspaces.rs` | deletes the data of dropped keyspaces |
//! | `agenda.rs` | finishes abandoned transactions, and finds unpublished changes and expired rows |
//! | `publisher.rs` | appends changes to feeds |
//! | `builds.rs` | builds feeds and unique indexes over existing rows |
//!
//! The workers of a data model are in its folder below `kinds/`.

mod agenda;
mod anti_entropy;
mod builds;
mod disk_check;
mod dropped_keyspaces;
mod failure_detector;
mod healing;
mod hinted_handoff;
mod incarnation;
mod maintenance;
pub(crate) mod placement_record;
mod principal_check;
mod publisher;
mod recheck;
mod release;
mod streaming;
mod timekeeping;
mod witness;

use std::sync::Arc;
use std::time::Duration;

use stormglass_world::{AnyClusterWorld, Clock, Tasks, World};

pub(crate) use self::agenda::Agenda;
pub(crate) use self::anti_entropy::{AntiEntropy, Repairs};
pub(crate) use self::builds::{Builder, Builds};
pub(crate) use self::disk_check::{CONFIRMATION_TIMEOUT, DiskCheck};
pub(crate) use self::dropped_keyspaces::DroppedKeyspaces;
pub(crate) use self::failure_detector::{FailureDetector, GossipInbox};
pub(crate) use self::hinted_handoff::{HintReplay, HintWriter};
pub(crate) use self::maintenance::Maintenance;
pub(crate) use self::placement_record::EpochKeeper;
pub(crate) use self::principal_check::PrincipalCheck;
pub(crate) use self::publisher::Publisher;
pub(crate) use self::streaming::{Streaming, StreamingStatus};
pub(crate) use self::timekeeping::{ClockComparison, TimeWriter};
pub(crate) use self::witness::{MarkExchange, MarkWriter, begin_run};
use crate::context::NodeContext;
use crate::hints::Hints;
use crate::wire::Fact;

/// When a worker's next step runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Next {
    /// At once. The step itself must have waited for something, or it would starve other tasks.
    Continue,
    Sleep(Duration),
    Stop,
}

/// A background job.
pub(crate) trait Worker: Send + 'static {
    /// The name of its task.
    const NAME: &str;

    /// Runs once before the first step, for example to load saved progress.
    fn start(&mut self) -> impl Future<Output = Next> + Send {
        async { Next::Continue }
    }

    /// Does one unit of work.
    fn step(&mut self) -> impl Future<Output = Next> + Send;
}

/// Runs a worker in a new task.
pub(crate) fn spawn<K: Worker>(world: &AnyClusterWorld, mut worker: K) {
    let own = world.clone();
    drop(world.tasks().spawn(K::NAME, async move {
        let mut next = worker.start().await;
        loop {
            match next {
                Next::Continue => {}
                Next::Sleep(time) => own.clock().sleep_until(own.clock().now() + time).await,
                Next::Stop => return,
            }
            next = worker.step().await;
        }
    }));
}

/// The part of a worker's state that appears in `stormglass status`.
trait Status {
    /// Entries by name. One without a value is left out.
    fn entries(&self) -> Vec<(&'static str, Option<String>)>;
}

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

/// A count as a status value; `None` for 0.
fn unless_zero(count: u64) -> Option<String> {
    (count > 0).then(|| count.to_string())
}
