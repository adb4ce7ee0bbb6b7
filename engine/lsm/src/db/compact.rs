//! Background compaction. Jobs with non-conflicting claims run concurrently.
//!
//! ```text
//!   pick ─▶ claim ─▶ rewrite, move or drop ─▶ manifest edit ─▶ view ─▶ remove input files ─▶ release the claim, pick again
//! ```
//!
//! `compaction::pick`, a pure function, chooses the jobs; this module runs them. A job has no effect until its manifest edit commits:
//! a failed job removes its outputs, and a crash leaves orphans that the next open removes. Input files are unlinked as soon as the
//! edit commits; reads that still need them hold them open. The inputs of a failed job are excluded from compaction for a backoff
//! period, or until the engine is reopened if they are corrupt (`set_aside`).

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use serde::Serialize;

use super::core::{Core, View};
use super::flush::{Job as Making, Purpose, SMALL_TABLE_BYTES, open_outputs, recorded};
use super::set_aside::SetAside;
use super::watch::watched;
use crate::compaction::{
    Books, Claim, Context, Cursors, HasFacts, Input, Job, JobInput, Kind, Place, Reason, Strategy, filter_millibits,
    pick, rewrite,
};
use crate::error::Error;
use crate::format::Sequence;
use crate::merge::retain::Readers;
use crate::merge::{MergeCursor, Stripes};
use crate::shape::{Added, Edit};
use crate::table::CursorSettings;
use crate::version::{OpenTable, RunCursor, Source, VersionEdit};
use crate::world::{Clock, Disk, DiskErrorKind, Instant, Limit, Tasks, World, linger, probe};

/// For background reads. A rewrite sets the readahead itself.
pub(super) const UNCACHED: CursorSettings = CursorSettings { fill_cache: false, readahead_bytes: 0 };

/// The number of recent jobs kept for the statistics.
const RECENT_JOBS: Limit<usize> = Limit::new("compaction reports kept", 32, 1);

/// Running and requested compactions.
#[derive(Debug, Default)]
pub(super) struct Schedule {
    running: Vec<(u64, Claim)>,
    pub(super) set_aside: SetAside,
    cursors: Cursors,
    jobs_begun: u64,
    /// The number of full compactions requested.
    pub(super) full_wanted: u64,
    /// How many requests the running full compaction satisfies. Later callers may have flushed tables that it does not include.
    full_begun: u64,
    /// The job number of the running full compaction.
    full_running: Option<u64>,
    /// How many requests have completed.
    pub(super) full_done: u64,
    pub(super) full_failure: Option<Error>,
    /// Recently completed jobs, newest last.
    pub(super) recent: VecDeque<JobReport>,
}

/// A report on one completed compaction.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct JobReport {
    /// Why it was picked, as text.
    pub reason: String,
    /// Whether tables were merged, moved or dropped.
    pub kind: &'static str,
    /// The levels that it read from.
    pub levels: Vec<usize>,
    /// The level that it wrote to.
    pub output_level: usize,
    /// Bytes of the input tables.
    pub bytes_in: u64,
    /// Bytes of the output tables; 0 when nothing was rewritten.
    pub bytes_out: u64,
    /// Input entries (key versions).
    pub entries_in: u64,
    /// Input entries dropped because a newer version hides them from every reader.
    pub superseded: u64,
    /// Input entries dropped because a range tombstone hides them from every reader.
    pub range_deleted: u64,
    /// Tombstones dropped because they no longer hide anything.
    pub tombstones: u64,
    /// Input entries that had expired.
    pub expired: u64,
    /// How long it took, in microseconds.
    pub micros: u64,
}

impl JobReport {
    fn of(job: &Job, books: &Books, took: Duration) -> Self {
        Self {
            reason: job.reason.to_string(),
            kind: match job.kind {
                Kind::Merge => "merge",
                Kind::TrivialMove => "move",
                Kind::Drop => "drop",
            },
            levels: job.bytes_by_level.iter().map(|(level, _)| *level).collect(),
            output_level: job.output_level,
            bytes_in: job.input_bytes(),
            bytes_out: books.bytes_out,
            entries_in: books.entries_in,
            superseded: books.superseded,
            range_deleted: books.range_deleted,
            tombstones: books.tombstones,
            expired: books.expired,
            micros: u64::try_from(took.as_micros()).unwrap_or(u64::MAX),
        }
    }
}

impl Schedule {
    /// Registers a job that must wait for [`Self::may_start`]. No conflicting job is picked from now on.
    pub(super) fn reserve(&mut self, claim: Claim) -> u64 {
        self.jobs_begun += 1;
        self.running.push((self.jobs_begun, claim));
        self.jobs_begun
    }

    /// Whether all earlier jobs that conflict with a reserved one have ended.
    pub(super) fn may_start(&self, number: u64) -> bool {
        let mut jobs = self.running.iter().rev().skip_while(|(running, _)| *running != number);
        jobs.next().is_some_and(|(_, own)| jobs.all(|(_, earlier)| !earlier.conflicts(own)))
    }

    /// Releases a job's claim.
    pub(super) fn end(&mut self, number: u64) {
        self.running.retain(|(running, _)| *running != number);
        self.full_running = self.full_running.filter(|running| *running != number);
    }

    fn remember(&mut self, job: &Job, report: JobReport) {
        self.set_aside.forget(job);
        if self.recent.len() == RECENT_JOBS.get() {
            probe("compaction: the oldest job report is dropped");
            self.recent.pop_front();
        }
        self.recent.push_back(report);
    }
}

/// Runs compactions until the engine ends.
pub(super) async fn run(core: Arc<Core>) {
    let _working = core.working();
    watched(&core, "compact", begin_all(&core)).await;
}

async fn begin_all(core: &Arc<Core>) {
    while !core.is_stopping() {
        let bell = core.compaction_bell.notified();
        match next(core) {
            Some((number, job)) => {
                // Count the job as running before its task starts, so that `close` waits for it.
                let working = core.working();
                let shared = Arc::clone(core);
                core.world.tasks().spawn_background("compact", async move {
                    let _working = working;
                    watched(&shared, "compact", run_job(&shared, number, job)).await;
                });
            }
            None => bell.await,
        }
    }
}

/// Picks and claims the next job. Returns `None` if there is no work or the concurrency limit is reached.
fn next(core: &Arc<Core>) -> Option<(u64, Job)> {
    let mut schedule = core.schedule();
    let schedule = &mut *schedule;
    // Load the view under the schedule lock: an older view may list a table whose job has already removed it and released its claim.
    let view = core.view.load_full();
    if core.is_poisoned() {
        // No result could be committed. Wake the waiters so that they see the error.
        core.done_bell.notify_waiters();
        return None;
    }
    if core.world.buggify().fires("everything is merged though nobody asked") {
        schedule.full_wanted += 1;
    }
    let job = if schedule.full_wanted > schedule.full_done && schedule.full_running.is_none() {
        // A full compaction takes every table, so it waits for running jobs and blocks new ones until it starts.
        // After that, other jobs may run concurrently on newer tables.
        if !schedule.running.is_empty() {
            return None;
        }
        match full(&view.shape, &core.options.strategy) {
            Some(job) => {
                schedule.full_begun = schedule.full_wanted;
                schedule.full_running = Some(schedule.jobs_begun + 1);
                job
            }
            None => {
                schedule.full_done = schedule.full_wanted;
                core.done_bell.notify_waiters();
                return None;
            }
        }
    } else if schedule.running.len() - usize::from(schedule.full_running.is_some()) >= core.options.compaction_jobs {
        return None;
    } else {
        let now = core.world.clock().now();
        let context = core.context(schedule, now);
        let for_reads = || {
            let job = pick(&view.shape, &core.level0_reads.eager(&view.shape, &core.options.strategy)?, &context)?;
            probe("compaction: reads have level 0 compacted early");
            core.level0_reads.reset();
            Some(job)
        };
        let Some(job) = pick(&view.shape, &core.options.strategy, &context).or_else(for_reads) else {
            // A job that ran out of space is not always picked again, and then no success would end the report of it.
            let is_idle = schedule.running.is_empty() && view.frozen.is_empty();
            if is_idle && !schedule.set_aside.awaits_retry(now) && core.trouble().out_of_space.is_some() {
                core.set_out_of_space(None);
            }
            return None;
        };
        // FIFO compaction ignores snapshots when it picks, so defer it while any snapshot is live. It runs one job at a time,
        // because a second one could drop a newer table first and leave a gap in the data.
        let is_fifo = matches!(core.options.strategy, Strategy::Fifo(_));
        if is_fifo && (core.registry.count().0 > 0 || !schedule.running.is_empty()) {
            return None;
        }
        job
    };
    schedule.cursors.advance(&job);
    schedule.jobs_begun += 1;
    schedule.running.push((schedule.jobs_begun, job.claim()));
    Some((schedule.jobs_begun, job))
}

async fn run_job(core: &Arc<Core>, number: u64, job: Job) {
    let began = core.world.clock().now();
    let done = match job.kind {
        Kind::Merge => merge(core, &job).await,
        Kind::TrivialMove => relocate(core, &job).await.map(|()| Books::default()),
        Kind::Drop => drop_tables(core, &job).await.map(|()| Books::default()),
    };
    if let Ok(books) = &done {
        core.set_out_of_space(None);
        let took = core.world.clock().now().saturating_since(began);
        core.schedule().remember(&job, JobReport::of(&job, books, took));
    }
    let retry_at = done.as_ref().err().and_then(|error| {
        probe("compaction: a job fails");
        core.note_failure(error);
        let (view, now) = (core.view.load(), core.world.clock().now());
        core.schedule().set_aside.note(&job, error, &view.shape, now)
    });
    if job.reason == Reason::Asked {
        // Report the result to the requester at once, without waiting for a retry.
        let mut schedule = core.schedule();
        schedule.full_done = schedule.full_begun;
        schedule.full_failure = done.err();
        core.done_bell.notify_waiters();
    }
    core.schedule().end(number);
    core.pressure.update(core);
    core.done_bell.notify_waiters();
    core.compaction_bell.notify_one();
    if let Some(retry_at) = retry_at.filter(|_| !core.is_stopping()) {
        core.rest(&core.rest_bell, retry_at).await;
        core.compaction_bell.notify_one();
    }
}

/// Merges the inputs and replaces them with the outputs.
async fn merge(core: &Arc<Core>, job: &Job) -> Result<Books, Error> {
    let view = core.view.load_full();
    let inputs = inputs(&view, job);
    let tables = || inputs.iter().flatten();
    let clock = core.world.clock();
    let horizon = core.registry.horizon(clock.now());
    let readers = Readers {
        snapshots: horizon.sequences,
        is_bottom: job.drop_tombstones,
        expired_until_micros: horizon.oldest_wall.unwrap_or(clock.wall()).min(clock.wall()).micros,
    };
    let tombstones = tables().flat_map(|table| table.table.range_tombstones().iter().cloned()).collect();
    let tombstones = Stripes::new(tombstones, &readers);
    let mut plan = core.output_plan(job.output_level, job.target_table_bytes);
    plan.cut_at = job.cut_at.clone();
    if core.world.buggify().fires("a merge makes many small tables") {
        plan.table_bytes = SMALL_TABLE_BYTES;
    }
    let oldest = tables().map(|table| table.facts.created_micros).min();
    plan.created_micros = oldest.unwrap_or(plan.created_micros);
    let sources = inputs.iter().map(|run| Source::Run(RunCursor::new(run.clone(), UNCACHED))).collect();
    let cursor: MergeCursor<Source> = MergeCursor::new(sources);
    let mut making = Making::new(core, Purpose::Compaction);
    let input = Input { cursor, tombstones: &tombstones, readers: &readers, plan: &plan };
    let made = rewrite(core.world.disk(), input, &mut making).await;
    let (outputs, books) = match made {
        Ok(Some(made)) => made,
        Ok(None) => {
            making.undo().await?;
            return Err(Error::Closed);
        }
        Err(error) => {
            probe("compaction: a merge cannot write its tables");
            making.undo().await?;
            return Err(error);
        }
    };
    let entries_in = tables().map(|table| table.facts.entries).sum();
    let hash_in = tables().fold(0_u64, |sum, table| sum.wrapping_add(table.table.properties().tally.set_hash));
    let opened = match books.check(entries_in, hash_in) {
        Ok(()) => open_outputs(core, outputs).await,
        Err(error) => Err(error),
    };
    match opened {
        Ok(outputs) => {
            let added = if outputs.is_empty() { Vec::new() } else { vec![place(job, outputs)] };
            linger(&core.world, "a merge waits before the manifest names its tables").await;
            if let Err(error) = replace(core, Edit { removed: job.removed(), added }).await {
                probe("compaction: a manifest edit fails");
                making.undo_unless_named().await;
                return Err(error);
            }
        }
        Err(error) => {
            probe("compaction: an output cannot be opened");
            making.undo().await?;
            return Err(error);
        }
    }
    core.counters.compactions.add(job.input_bytes(), &books);
    drop(view);
    probe("compaction: the inputs of a merge are removed");
    remove_files(core, inputs.into_iter().flatten()).await;
    Ok(books)
}

/// Trivial move: changes the tables' level without rewriting them.
async fn relocate(core: &Arc<Core>, job: &Job) -> Result<(), Error> {
    let view = core.view.load_full();
    let tables: Vec<_> = inputs(&view, job).into_iter().flatten().collect();
    core.counters.trivial_moves.fetch_add(tables.len() as u64, Ordering::Relaxed);
    probe("compaction: tables move to another level");
    replace(core, Edit { removed: job.removed(), added: vec![place(job, tables)] }).await
}

/// Drops tables without reading them.
async fn drop_tables(core: &Arc<Core>, job: &Job) -> Result<(), Error> {
    let inputs = inputs(&core.view.load_full(), job);
    replace(core, Edit { removed: job.removed(), added: Vec::new() }).await?;
    core.counters.tables_dropped.fetch_add(job.removed().len() as u64, Ordering::Relaxed);
    probe("compaction: tables are dropped without a merge");
    remove_files(core, inputs.into_iter().flatten()).await;
    Ok(())
}

/// The input tables, grouped by sorted run.
fn inputs(view: &View, job: &Job) -> Vec<Vec<Arc<OpenTable>>> {
    let open = |number: &u64| {
        let (_, table) = view.shape.table(*number).expect("a claimed table exists until its job finishes");
        Arc::clone(table)
    };
    job.inputs.iter().map(|input| input.tables.iter().map(open).collect()).collect()
}

fn place<T>(job: &Job, tables: Vec<T>) -> Added<T> {
    Added { level: job.output_level, place: job.place, tables }
}

async fn replace(core: &Arc<Core>, tables: Edit<Arc<OpenTable>>) -> Result<(), Error> {
    replace_with(core, |_| tables).await
}

/// Commits an edit that is computed while no other edit can intervene.
pub(super) async fn replace_with(
    core: &Arc<Core>,
    tables: impl FnOnce(&View) -> Edit<Arc<OpenTable>>,
) -> Result<(), Error> {
    let mut manifest = core.manifest.lock().await;
    let tables = tables(&core.view.load());
    let edit = VersionEdit {
        tables: recorded(&tables),
        next_table: Some(core.next_table.load(Ordering::Relaxed)),
        last_sequence: Some(Sequence::ZERO),
        ..VersionEdit::default()
    };
    core.commit_edit(&mut manifest, &edit).await?;
    linger(&core.world, "readers see the tables of a merge late").await;
    core.install(|view| view.change_tables(&tables));
    Ok(())
}

/// Removes the files of unreferenced tables. A failure is harmless: the next open removes them.
pub(super) async fn remove_files(core: &Arc<Core>, tables: impl Iterator<Item = Arc<OpenTable>>) {
    // A checkpoint holds the manifest lock while it links the tables.
    let _manifest = core.manifest.lock().await;
    for table in tables {
        // No new reader can reach the table, but an existing scan or backup may not have its file open at the moment.
        let is_read = Arc::strong_count(&table) > 1;
        if !is_read || table.table.keep_open().await.is_ok() {
            let _ = core.world.disk().remove(table.table.path()).await;
        }
    }
    core.release_removed_files().await;
}

/// Runs a full compaction and waits for it.
pub(super) async fn everything(core: &Arc<Core>) -> Result<(), Error> {
    let wanted = {
        let mut schedule = core.schedule();
        schedule.full_wanted += 1;
        schedule.full_failure = None;
        schedule.full_wanted
    };
    core.compaction_bell.notify_one();
    loop {
        let done = core.done_bell.notified();
        {
            let mut schedule = core.schedule();
            if schedule.full_done >= wanted {
                return match schedule.full_failure.take() {
                    Some(Error::Disk(cause)) if cause.kind == DiskErrorKind::NoSpace => {
                        Err(Error::OutOfSpace { cause: Arc::new(cause) })
                    }
                    failure => failure.map_or(Ok(()), Err),
                };
            }
        }
        core.check_writable()?;
        done.await;
    }
}

/// Waits until no compaction is running or pending.
pub(super) async fn until_settled(core: &Arc<Core>) -> Result<(), Error> {
    loop {
        let done = core.done_bell.notified();
        core.check_writable()?;
        let is_settled = {
            let view = core.view.load_full();
            let schedule = core.schedule();
            // Tables awaiting a retry count as pending work; corrupt tables do not.
            let context = core.context(&schedule, Instant::from_nanos(u64::MAX));
            let is_idle = schedule.running.is_empty() && schedule.full_wanted == schedule.full_done;
            is_idle
                && (core.options.compaction_jobs == 0 || pick(&view.shape, &core.options.strategy, &context).is_none())
        };
        if is_settled {
            return Ok(());
        }
        core.compaction_bell.notify_one();
        done.await;
    }
}

/// The job that merges all tables into one run of the last level; `None` when there is nothing to merge.
fn full<T: HasFacts + Clone>(shape: &crate::shape::Shape<T>, strategy: &Strategy) -> Option<Job> {
    if matches!(strategy, Strategy::Fifo(_)) {
        return None;
    }
    let runs: Vec<_> = shape.newest_first().collect();
    let inputs: Vec<JobInput> = runs
        .iter()
        .map(|(level, run)| JobInput { level: *level, tables: run.iter().map(|table| table.facts().number).collect() })
        .collect();
    let smallest = runs.iter().filter_map(|(_, run)| run.smallest()).min()?.clone();
    let end = runs.iter().filter_map(|(_, run)| run.end()).max()?.clone();
    let mut bytes_by_level: Vec<(usize, u64)> = Vec::new();
    for (level, run) in &runs {
        bytes_by_level.push((*level, run.bytes()));
    }
    let output_level = (shape.depth() - 1).max(strategy.last_level());
    let place = if shape.runs(output_level).is_empty() { Place::Newest } else { Place::InPlace };
    Some(Job {
        inputs,
        output_level,
        place,
        reason: Reason::Asked,
        kind: Kind::Merge,
        target_table_bytes: strategy.table_bytes(),
        cut_at: Vec::new(),
        drop_tombstones: true,
        smallest,
        end,
        bytes_by_level,
        cursor: None,
    })
}

impl Core {
    /// The picker's inputs. Tables whose backoff ends by `retried_by` count as available.
    fn context(&self, schedule: &Schedule, retried_by: Instant) -> Context {
        let clock = self.world.clock();
        let horizon = self.registry.horizon(clock.now());
        let oldest = horizon.sequences.first().copied();
        // Data must have expired for every reader, and a snapshot evaluates expiry at its creation time.
        let now = horizon.oldest_wall.unwrap_or(clock.wall()).min(clock.wall());
        let running = schedule.running.iter().map(|(_, claim)| claim.clone());
        Context {
            now_micros: now.micros,
            oldest_snapshot: oldest.unwrap_or_else(|| self.published()),
            memtable_bytes: self.options.memtable_bytes as u64,
            running: running.chain(schedule.set_aside.claims(retried_by)).collect(),
            cursors: schedule.cursors.clone(),
        }
    }

    /// Filter bits per key for a new table in `level`, in thousandths of a bit.
    pub(super) fn filter_millibits(&self, level: usize) -> u32 {
        let average = self.options.filter_millibits_per_key;
        if average == 0 || !self.options.filter_by_level {
            return average;
        }
        let shape = &self.view.load().shape;
        let depth = shape.depth().max(level + 1);
        let keys = |level: usize| shape.runs(level).iter().map(|run| run.entries()).sum();
        let sizes: Vec<u64> = (0..depth).map(keys).collect();
        let bits = filter_millibits(&sizes, u64::from(average));
        u32::try_from(bits[level]).unwrap_or(average)
    }
}
