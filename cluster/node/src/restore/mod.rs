//! Restores keyspaces of a cluster backup into a running cluster of any size.
//!
//! ```text
//!   source   finds the parts of a backup, and opens verified copies     rows     merges the rows of all nodes
//!   plan     what is created, resumed or refused                        target   the metadata of the running cluster
//!   load     writes rows through clients                                records  decides the intents of transactions
//!
//!   plan all keyspaces ─▶ verify the backup ─▶ create them ─▶ for each: load its partitions, set its schema, unique indexes and feed
//! ```
//!
//! Rows are written as ordinary client requests and get new versions. Their old stamps, ballots and dots mean nothing in another cluster,
//! and could lie below its GC watermarks. Each row is read before it is written, so repeating any part of a restore is harmless.

mod load;
mod plan;
mod records;
mod rows;
mod source;
mod target;

use std::path::Path;
use std::time::Duration;

use engine::world::{Clock, World};
use serde::{Deserialize, Serialize};
use stormglass_world::any::{AnyWorld, BoxFuture};

use self::load::Loader;
use self::plan::{Definition, Plan, Stage};
use self::rows::{PartitionRows, Replica};
use self::target::{Retry, Target};
use crate::client::requester::Requester;
use crate::outcome::Error;
use crate::relay::Relay;
use crate::ring::PartitionId;
use crate::world::ClusterWorld;

pub use self::source::Source;

/// The minimum time between two progress records. Each is an entry in the metadata log.
const RECORD_INTERVAL: Duration = Duration::from_secs(5);

/// The number of rejected rows after which the restore of a keyspace is aborted.
const REJECTED_MAX: u64 = 100;

/// What happens to a key that has a value in both the cluster and the backup.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Existing {
    /// The cluster's value stays.
    Keep,
    /// The backup's value replaces it.
    Overwrite,
}

/// What to restore, and how.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Options {
    /// Keyspaces of the backup; none means all. The default keyspace has the empty name.
    pub keyspaces: Vec<String>,
    /// Another name for the one selected keyspace.
    pub rename: Option<String>,
    /// Another replication factor for named keyspaces.
    pub replication: Option<usize>,
    /// `None` refuses a keyspace that already has rows.
    pub existing: Option<Existing>,
    /// The timeout of one request. Failed requests are retried for six times as long.
    pub timeout: Duration,
}

impl Default for Options {
    fn default() -> Self {
        Self { keyspaces: Vec::new(), rename: None, replication: None, existing: None, timeout: Duration::from_secs(5) }
    }
}

/// The progress of one keyspace. Row counts cover this run only; in a wide keyspace they count cells.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Progress {
    /// Its name in the running cluster.
    pub keyspace: String,
    /// Its name in the backup.
    pub from: String,
    /// The number of partitions in the backup.
    pub partitions: u32,
    /// Partitions that are done, including the skipped ones.
    pub partitions_done: u32,
    /// Partitions that an earlier run has loaded.
    pub partitions_skipped: u32,
    /// Rows that were written.
    pub written: u64,
    /// Rows that already had the backup's value.
    pub unchanged: u64,
    /// Rows that had another value and kept it.
    pub kept: u64,
    /// Rows whose TTL has passed since the backup.
    pub expired: u64,
    /// Rows that the cluster does not accept. The restore is incomplete unless this is 0.
    pub rejected: u64,
}

/// What a restore reports while it runs.
#[derive(Debug, Clone, Copy)]
#[non_exhaustive]
pub enum Event<'a> {
    /// A message for the operator.
    Notice(&'a str),
    /// A batch of rows was loaded.
    Loading(&'a Progress),
    /// The work on a keyspace has ended.
    Finished(&'a Progress),
}

/// An [`Event`] on its way to the caller.
enum OwnedEvent {
    Notice(String),
    Loading(Progress),
    Finished(Progress),
}

impl OwnedEvent {
    fn of(event: Event<'_>) -> Self {
        match event {
            Event::Notice(notice) => Self::Notice(notice.to_string()),
            Event::Loading(progress) => Self::Loading(progress.clone()),
            Event::Finished(progress) => Self::Finished(progress.clone()),
        }
    }

    fn as_event(&self) -> Event<'_> {
        match self {
            Self::Notice(notice) => Event::Notice(notice),
            Self::Loading(progress) => Event::Loading(progress),
            Self::Finished(progress) => Event::Finished(progress),
        }
    }
}

/// Why a restore stopped.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RestoreError {
    /// The options do not fit the backup or the cluster. No row was written.
    #[error("{0}")]
    Refused(String),
    /// The backup may lack acknowledged writes. Nothing was changed.
    #[error("backup {number} is INCOMPLETE: {defect}")]
    Incomplete {
        /// The number of the backup.
        number: u32,
        /// What is missing.
        defect: String,
    },
    /// The backup is missing or its parts do not fit together: use another one.
    #[error("{0}")]
    Unusable(String),
    /// The backup is damaged, or a local disk failed.
    #[error(transparent)]
    Storage(#[from] engine::Error),
    /// A request kept failing: run the restore again to resume it.
    #[error(transparent)]
    Cluster(#[from] Error),
}

/// Restores `source` into the cluster of `clients`, with one request in flight per client. `scratch` is an empty directory with space
/// for a copy of the backup; the caller removes it afterwards. `release_name` is called before a keyspace is created, and must free its
/// name if a dropped keyspace had it ([`crate::metadata::Command::ReleaseName`]).
///
/// # Errors
///
/// See [`RestoreError`]. Rejected rows are not an error: check [`Progress::rejected`].
pub async fn restore<W: ClusterWorld>(
    world: &W,
    source: &Source,
    scratch: &Path,
    clients: Vec<Requester>,
    options: &Options,
    mut release_name: impl AsyncFnMut(&str) -> Result<(), Error>,
    mut report: impl FnMut(Event<'_>),
) -> Result<Vec<Progress>, RestoreError> {
    let world = AnyWorld::new(world.clone());
    let mut target = Target::new(clients, Retry { clock: world.clock(), timeout: options.timeout })?;
    let events = Relay::new();
    let opening = open(&world, source, scratch, options, &mut target, &events);
    let (mut plans, replicas) = events.run(opening, |event| report(event.as_event())).await?;
    for plan in &mut plans {
        plan.notices.iter().for_each(|notice| report(Event::Notice(notice)));
        if plan.record.stage == Stage::Creating {
            release_name(&plan.name).await?;
        }
        prepare(&mut target, plan).await?;
    }
    let loading = load_keyspaces(&world, &replicas, &mut target, plans, &events);
    events.run(loading, |event| report(event.as_event())).await
}

/// A part of a restore. It is boxed, so that it is compiled only in this crate.
type Step<'a, T> = BoxFuture<'a, Result<T, RestoreError>>;

/// Plans all keyspaces, and opens verified copies of the backup.
#[inline(never)]
fn open<'a>(
    world: &'a AnyWorld,
    source: &'a Source,
    scratch: &'a Path,
    options: &'a Options,
    target: &'a mut Target<'_>,
    events: &'a Relay<OwnedEvent>,
) -> Step<'a, (Vec<Plan>, Vec<Replica>)> {
    Box::pin(async move {
        let mut report = |event: Event<'_>| events.push(OwnedEvent::of(event));
        let backup = source.read_metadata(world, scratch, &mut report).await?;
        let mut plans = Vec::new();
        for (from, definition) in plan::select(&backup, options)? {
            let found = target.inspect(options.rename.as_ref().unwrap_or(&from)).await?;
            plans.push(Plan::new(source, from, definition, &found, options)?);
        }
        Ok((plans, source.open_rows(world, scratch, &mut report).await?))
    })
}

#[inline(never)]
fn prepare<'a>(target: &'a mut Target<'_>, plan: &'a mut Plan) -> Step<'a, ()> {
    Box::pin(target.prepare(plan))
}

#[inline(never)]
fn load_keyspaces<'a>(
    world: &'a AnyWorld,
    replicas: &'a [Replica],
    target: &'a mut Target<'_>,
    plans: Vec<Plan>,
    events: &'a Relay<OwnedEvent>,
) -> Step<'a, Vec<Progress>> {
    Box::pin(async move {
        let mut report = |event: Event<'_>| events.push(OwnedEvent::of(event));
        let mut finished = Vec::new();
        for plan in plans {
            let progress = load_keyspace(world, replicas, target, plan, &mut report).await?;
            report(Event::Finished(&progress));
            finished.push(progress);
        }
        Ok(finished)
    })
}

async fn load_keyspace(
    world: &AnyWorld,
    replicas: &[Replica],
    target: &mut Target<'_>,
    mut plan: Plan,
    report: &mut impl FnMut(Event<'_>),
) -> Result<Progress, RestoreError> {
    let Definition { partitions, .. } = plan.source;
    let first = plan.record.partitions_done;
    let mut progress = Progress {
        keyspace: plan.name.clone(),
        from: plan.record.from.clone(),
        partitions,
        partitions_done: first,
        partitions_skipped: first,
        ..Progress::default()
    };
    if plan.record.stage == Stage::Done {
        return Ok(progress);
    }
    let loader = Loader::new(&plan, target.retry());
    let selection = rows::all_cells();
    let mut recorded = world.clock().now();
    for partition in first..partitions {
        let mut rows = PartitionRows::new(replicas, &plan.source, PartitionId(partition as u16), &selection);
        while let Some(batch) = rows.next_batch().await? {
            let rejections = loader.load(target.clients(&plan.name), &batch, &mut progress).await?;
            rejections.iter().take(REJECTED_MAX as usize).for_each(|reason| report(Event::Notice(reason)));
            if progress.rejected >= REJECTED_MAX {
                return Ok(progress);
            }
            report(Event::Loading(&progress));
        }
        progress.partitions_done = partition + 1;
        // The record never passes a rejected row, so the next run tries it again.
        if progress.rejected == 0 && world.clock().now().saturating_since(recorded) >= RECORD_INTERVAL {
            plan.record.partitions_done = progress.partitions_done;
            target.record(&plan).await?;
            recorded = world.clock().now();
        }
    }
    target.require_same_keyspace(&plan).await?;
    target.set_schema(&plan).await?;
    target.set_tracking(&plan).await?;
    if progress.rejected == 0 {
        plan.record.partitions_done = partitions;
        for index in plan.source.enforced.iter().filter(|_| plan.record.creates) {
            // If the wait fails, the next run loads no row again.
            target.record(&plan).await?;
            report(Event::Notice(&format!("building the unique index `{index}` of {}", describe_keyspace(&plan.name))));
            target.await_unique(&plan.name, index).await?;
        }
        plan.record.stage = Stage::Done;
        target.record(&plan).await?;
    }
    Ok(progress)
}

/// Names a keyspace in a message.
pub fn describe_keyspace(name: &str) -> String {
    if name.is_empty() { "the default keyspace".to_string() } else { format!("keyspace `{}`", name.escape_debug()) }
}
