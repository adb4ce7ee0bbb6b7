//! On the metadata leader: brings the rows from before a change feed or a unique index under it, and later deletes free claims.
//!
//! ```text
//!   scan every replica ─▶ propose each old row again ─┬─ feed: its expiry is now on the agenda
//!                                                     ╰─ unique: claim its value, or report the duplicate ─▶ a clean pass: built
//! ```
//!
//! The scan needs all replicas, because a write from before, with an unknown outcome, may be on one alone and take effect later.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use stormglass_group::Group;
use stormglass_world::{Clock, Instant, Limit, World, probe};

use super::{Next, Worker, report_failure};
use crate::api::{BuildReport, DuplicateKeys, GetReply};
use crate::context::NodeContext;
use crate::coordinator::caspaxos::Store;
use crate::coordinator::modes::scan;
use crate::coordinator::transactions::claims::Claims;
use crate::coordinator::{Listed, Listing, Versioned};
use crate::interceptor::WorkerKind;
use crate::metadata::{Command, Request};
use crate::outcome::{Error, Level};
use crate::rpc::together;

const PAGE_ROWS: Limit<usize> = Limit::new("rows in a page of a build", 200, 2);
const AT_ONCE: usize = 32;

/// The least pause after a page, and the pause after a failure or a pass that found duplicates.
const PAUSE_MIN: Duration = Duration::from_millis(2);
const RETRY_MILLIS: Limit<u64> = Limit::new("milliseconds before a build tries again", 500, 50);

/// The least pause between the sweeps of a simulation. Otherwise they are a GC grace period apart.
const SWEEP_PAUSE_MIN: Duration = Duration::from_millis(50);

/// A blocked build and a sweep rest this many times as long as they have worked.
const THROTTLE: u32 = 8;

/// Duplicates that are reported by key.
const EXAMPLES_MAX: usize = 20;

/// The progress of the builds and sweeps on this node, by the id of their internal keyspace.
#[derive(Debug, Default)]
pub(crate) struct Builds(Mutex<BTreeMap<u32, Progress>>);

#[derive(Debug, Clone, Default)]
struct Progress {
    /// Of a unique index.
    round: u32,
    from: Bytes,
    due: Instant,
    /// The time that the successful pages of the current pass have taken.
    worked: Duration,
    /// What it has found so far.
    found: BuildReport,
    report: BuildReport,
}

impl Builds {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<u32, Progress>> {
        self.0.lock()
    }

    pub(crate) fn report(&self, store: u32) -> BuildReport {
        self.lock().get(&store).map(|progress| progress.report.clone()).unwrap_or_default()
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Job {
    Feed,
    Unique,
    Sweep,
}

/// The advice of a failed scan, such as to lower its consistency level, is for clients.
fn without_advice(message: &str) -> String {
    format!("it needs all replicas: {}", message.split("; try ").next().unwrap_or_default())
}

pub(crate) struct Builder {
    pub(crate) context: Arc<NodeContext>,
    pub(crate) group: Group,
    pub(crate) builds: Arc<Builds>,
}

impl Worker for Builder {
    const KIND: WorkerKind = WorkerKind::Builder;

    async fn step(&mut self) -> Next {
        let (catalog, clock) = (self.group.keyspaces(), self.context.world.clock());
        let mut jobs = Vec::new();
        for (id, tracking) in catalog.tracked() {
            jobs.extend(tracking.feed.filter(|it| !it.is_built).and_then(|it| Some(((id, it.store?), Job::Feed, 0))));
            let job = |is_built| if is_built { Job::Sweep } else { Job::Unique };
            jobs.extend(
                tracking.unique.iter().map(|it| ((id, it.state.store), job(it.state.is_built), it.state.round)),
            );
        }
        let is_leader = self.group.view().status.role == "leader";
        self.builds.lock().retain(|store, _| is_leader && jobs.iter().any(|(of, ..)| of.1 == *store));
        if jobs.is_empty() {
            self.group.keyspaces_changed(&catalog).await;
            return Next::Continue;
        }
        let mut next = clock.now() + Duration::from_millis(RETRY_MILLIS.get());
        for (of, job, round) in jobs.into_iter().filter(|_| is_leader) {
            let progress = self.builds.lock().get(&of.1).filter(|it| it.round == round).cloned();
            let mut progress = progress.unwrap_or(Progress { round, ..Progress::default() });
            if progress.due <= clock.now() {
                Box::pin(self.advance(of, job, &mut progress)).await;
            }
            next = next.min(progress.due);
            self.builds.lock().insert(of.1, progress);
        }
        tokio::select! {
            biased;
            () = clock.sleep_until(next.max(clock.now() + PAUSE_MIN)) => {}
            () = self.group.keyspaces_changed(&catalog) => {}
        }
        Next::Continue
    }
}

impl Builder {
    /// Does one page, and decides when the next is due.
    async fn advance(&self, of: (u32, u32), job: Job, progress: &mut Progress) {
        let clock = self.context.world.clock();
        let (began, retry) = (clock.now(), Duration::from_millis(RETRY_MILLIS.get()));
        let next = self.page(of, job, progress).await;
        let took = clock.now().saturating_since(began);
        // Otherwise an outage of an hour would be followed by a rest of eight.
        progress.worked += if next.is_ok() { took } else { Duration::ZERO };
        progress.report.rows_seen = progress.found.rows_seen;
        progress.report.obstacle = next.as_ref().err().map(|error| without_advice(&error.message));
        let pause = match next {
            Err(error) => {
                report_failure(&self.context, "building a feed or a unique index", &error.code);
                retry
            }
            Ok(Some(next)) => {
                // A slice would hold a replica's whole reply.
                progress.from = Bytes::copy_from_slice(&next);
                if job == Job::Sweep { took * THROTTLE } else { took }
            }
            Ok(None) => {
                let Progress { round, found, worked, .. } = std::mem::take(progress);
                (progress.round, progress.report) = (round, found);
                match job {
                    Job::Sweep if self.context.world.buggify().fires_one_in(1, "claims are swept again soon") => {
                        worked + SWEEP_PAUSE_MIN
                    }
                    Job::Sweep => self.context.coordinator().replica().watermarks().kept().max(worked * THROTTLE),
                    _ if progress.report.duplicates > 0 => retry.max(worked * THROTTLE),
                    _ => {
                        self.finish(of.1, round).await;
                        retry
                    }
                }
            }
        };
        progress.due = clock.now() + pause;
    }

    /// If that fails, another pass follows.
    async fn finish(&self, store: u32, round: u32) {
        let request = Request::Change(Command::FinishBuild { store, round });
        let _ = self.group.execute(request, self.context.transactions.new_caller(), self.context.timeout(0)).await;
    }

    /// Returns where the next page begins.
    async fn page(&self, of: (u32, u32), job: Job, progress: &mut Progress) -> Result<Option<Bytes>, Error> {
        let context = &*self.context;
        let scanned = if job == Job::Sweep { of.1 } else { of.0 };
        let Some(Store { mut target, .. }) = Store::numbered(context, scanned, None).await? else { return Ok(None) };
        target.level = if job == Job::Sweep { Level::Quorum } else { Level::All };
        let (from, limit) = (progress.from.clone(), PAGE_ROWS.get());
        let listing = Listing { from, limit, is_agreed: true, rewrites: job != Job::Sweep, ..Listing::default() };
        let Listed { rows, next, .. } = scan(context, &target, &listing).await.completed.result?;
        let index = if job == Job::Feed { None } else { Claims::open(context, of, None).await? };
        let mut duplicates = Vec::new();
        for rows in rows.chunks(AT_ONCE) {
            let Some(index) = &index else { break };
            let visits = rows.iter().map(|(key, Versioned { value, version, .. })| async move {
                if job == Job::Sweep {
                    let read =
                        GetReply { value: Some(value.value.clone()), version: Some(*version), ..GetReply::default() };
                    return index.sweep(key.clone(), read).await.map(|()| None);
                }
                let Some(claim) = index.index.claim(&value.value) else { return Ok(None) };
                let copy = |key: &Bytes| Bytes::copy_from_slice(key);
                Ok(index.adopt(key, claim).await?.map(|first| DuplicateKeys { first: copy(&first), second: copy(key) }))
            });
            for visited in together(visits.map(Box::pin).collect()).await {
                duplicates.extend(visited?);
            }
        }
        let found = &mut progress.found;
        found.rows_seen += rows.len() as u64;
        for duplicate in duplicates {
            probe("unique: a duplicate blocks the build");
            found.duplicates += 1;
            found.examples.extend((found.examples.len() < EXAMPLES_MAX).then_some(duplicate));
        }
        Ok(next)
    }
}
