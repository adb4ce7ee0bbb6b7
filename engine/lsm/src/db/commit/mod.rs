//! Group commit: all queued writes are committed with one WAL append and one sync.
//!
//! ```text
//!   write ─▶ queue ─▶ committer idle? drive it: ─▶ admit ─▶ append ─▶ sync (Always) ─▶ memtable ─▶ publish ─▶ reply
//!              ▲      committer busy? await the reply                  │
//!              └── writes that arrive meanwhile form the next group ◀──┘
//! ```
//!
//! There is one committer, started by the writer that finds it idle. It runs as a task that only a crash can cancel, because a dropped
//! write would poison its file. Without syncs, the first poll on the writer's own thread usually completes it, because an append only
//! reaches the page cache. Its future is allocated for every such write, so the rare paths in it are boxed. `lone` is shorter still.
//!
//! Writes are published after the sync, so with `Always` a reader never sees a write that a power loss could undo. A failed append
//! or sync returns `CommitFailed` to its group and poisons the engine: later writes fail with the cause, nothing is retried, and
//! reads continue. Precondition failures are reported only once the group they were evaluated against is committed, and need no
//! sync of their own. If a commit panics, the committer is lost and all queued and later requests are rejected (`watch`).

mod give_way;
mod lone;
mod preconditions;

use std::collections::VecDeque;
use std::future::Future;
use std::mem;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Waker};

use smallvec::SmallVec;
use tokio::sync::oneshot;

use self::give_way::give_way;
use super::batch::Batch;
use super::core::{Core, Frozen};
use super::group::{Admission, StateBefore, admit};
use super::keyspace::user_key;
use super::options::Durability;
use super::recent::Recent;
use super::request::{self, Request, Work, WriteRequest};
use super::space::{WAL_BYTES_PER_CHECK, puts_something};
use super::watch::watched;
use super::watchdog::timed_sync;
use super::write::Submitted;
use crate::error::Error;
use crate::format::Sequence;
use crate::format::entry::{EntryRef, RangeTombstone, key_hash};
use crate::format::operation::OperationRef;
use crate::memtable::Memtable;
use crate::wal::{self, Append, Writer};
use crate::world::{Clock, DiskError, DiskErrorKind, Tasks, World, linger, probe};

/// Queue capacity charged per write, in addition to its encoded size.
const REQUEST_BYTES: usize = 256;

/// The smallest memtable size at which allocated memory is a good measure of the contents.
const COARSE_BYTES: usize = 4 * 1024 * 1024;

/// Pending requests, and the committer while it is idle.
pub(super) struct Queue {
    pub(super) requests: VecDeque<Request>,
    pub(super) committer: Option<Box<Committer>>,
    /// The committer panicked and will not return.
    is_abandoned: bool,
}

impl Queue {
    /// If `committer` is `None`, no request may be sent.
    pub(super) fn new(committer: Option<Committer>) -> Self {
        Self { requests: VecDeque::new(), committer: committer.map(Box::new), is_abandoned: false }
    }
}

/// The only writer to the WAL and the active memtable.
pub(super) struct Committer {
    writer: Writer,
    memtable: Arc<Memtable>,
    /// Every later write is in `memtable`.
    memtable_after: Sequence,
    /// An interval sync is scheduled and has not run yet.
    is_sync_due: bool,
    closed: bool,
    /// The WAL writer's counters as last added to the engine's.
    reported: wal::Counters,
    recent: Recent,
}

/// Commits a batch that has passed the size checks.
pub(super) fn write(core: &Arc<Core>, batch: Batch, encoded_bytes: usize) -> Result<Submitted<'_>, Error> {
    stormglass_world::observer::engine_call();
    if let Some(committer) = lone::claim(core, &batch) {
        return lone::write(core, committer, batch);
    }
    let weight =
        u32::try_from(encoded_bytes + REQUEST_BYTES).expect("a batch within the size limit is far below 2^32 bytes");
    let enqueue = move |permit| {
        let (reply, answer) = oneshot::channel();
        send(core, Request::Write(WriteRequest { batch, encoded_bytes, reply, _permit: Some(permit) }));
        answer
    };
    if let Ok(permit) = Arc::clone(&core.queue_room).try_acquire_many_owned(weight) {
        return Ok(Submitted::Queued(enqueue(permit), core));
    }
    Ok(Submitted::Waiting(Box::pin(async move {
        let permit = Arc::clone(&core.queue_room).acquire_many_owned(weight).await.map_err(|_| Error::Closed)?;
        Submitted::Queued(enqueue(permit), core).await
    })))
}

/// Queues a request, and drives the committer if it is idle.
pub(super) fn send(core: &Arc<Core>, request: Request) {
    let committer = {
        let mut queue = core.queue();
        if queue.is_abandoned {
            drop(queue);
            turn_away(core, request);
            return;
        }
        queue.requests.push_back(request);
        queue.committer.take()
    };
    committer.into_iter().for_each(|committer| start(core, committer));
}

/// Gives back a committer that was taken while idle, and drives it if requests have arrived since.
pub(super) fn release(core: &Arc<Core>, committer: Box<Committer>) {
    let mut queue = core.queue();
    if queue.requests.is_empty() {
        queue.committer = Some(committer);
    } else {
        drop(queue);
        start(core, committer);
    }
}

fn start(core: &Arc<Core>, committer: Box<Committer>) {
    let driven = Arc::clone(core);
    let mut driving = Box::pin(async move {
        if !watched(&driven, "commit", drive(&driven, committer)).await {
            abandon(&driven);
        }
    });
    if core.options.durability == Durability::Always {
        return core.world.tasks().spawn_io("commit", driving);
    }
    // A no-op waker is enough: the spawned task polls again.
    if driving.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending() {
        core.world.tasks().spawn("commit", driving);
    }
}

/// Drains the queue, then returns the committer to it.
async fn drive(core: &Arc<Core>, mut committer: Box<Committer>) {
    loop {
        let work = {
            let alone = core.world.buggify().fires("a commit takes one write though more may wait");
            let mut queue = core.queue();
            match request::take(&mut queue.requests, if alone { 1 } else { core.options.group_bytes_max }) {
                Some(work) => work,
                None => {
                    queue.committer = Some(committer);
                    return;
                }
            }
        };
        let timed = core.watchdog.commit.start(core.world.clock().read_again());
        match work {
            Work::Group(group) => committer.commit(core, group).await,
            Work::Other(request) => Box::pin(committer.serve(core, request)).await,
        }
        drop(timed);
        // The driving writer already has its reply. Yield so that it does not wait for other writers' syncs.
        if core.options.durability == Durability::Always && !core.queue().requests.is_empty() {
            give_way().await;
        }
    }
}

/// Rejects all queued and future requests after the committer has panicked.
fn abandon(core: &Core) {
    let waiting = {
        let mut queue = core.queue();
        queue.is_abandoned = true;
        mem::take(&mut queue.requests)
    };
    waiting.into_iter().for_each(|request| turn_away(core, request));
}

/// Fails a request that will never be served.
fn turn_away(core: &Core, request: Request) {
    let refusal = core.check_poison().err().unwrap_or(Error::CommitLost);
    match request {
        Request::Write(request) => drop(request.reply.send(Err(refusal))),
        Request::Sync(reply) | Request::Freeze(reply) => drop(reply.send(Err(refusal))),
        Request::SyncDue => {}
        Request::Close(reply) => {
            core.closed.store(true, Ordering::Release);
            drop(reply.send(Err(refusal)));
        }
    }
}

impl Committer {
    pub(super) fn new(writer: Writer, memtable: Arc<Memtable>, published: Sequence) -> Self {
        let reported = writer.counters();
        let recent = Recent::new(published);
        Self { writer, memtable, memtable_after: published, is_sync_due: false, closed: false, reported, recent }
    }

    pub(super) fn sealing(&self) -> wal::Sealing {
        self.writer.sealing()
    }

    async fn serve(&mut self, core: &Arc<Core>, request: Request) {
        match request {
            Request::Write(_) => unreachable!("writes come in groups"),
            Request::Sync(reply) => {
                let synced = self.sync(core).await;
                let _ = reply.send(synced);
            }
            Request::SyncDue => {
                self.is_sync_due = false;
                // No caller waits for this sync; the next writer sees any failure.
                let _ = self.sync(core).await;
            }
            Request::Freeze(reply) => {
                // Allowed even without space for tables: freezing needs none, and the caller learns the result of the flush.
                let frozen = match core.check_open().and_then(|()| core.check_poison()) {
                    Ok(()) => self.freeze_or_say_why(core).await,
                    Err(error) => Err(error),
                };
                let _ = reply.send(frozen);
            }
            Request::Close(reply) => {
                let closed = self.close(core).await;
                let _ = reply.send(closed);
            }
        }
    }

    /// Commits a group and replies to every request in it.
    async fn commit(&mut self, core: &Arc<Core>, mut group: Vec<WriteRequest>) {
        if let Some(cause) = core.lack_of_room().await {
            let puts = group.extract_if(.., |request| puts_something(&request.batch)).collect();
            probe("commit: a full disk refuses puts");
            refuse(&Error::OutOfSpace { cause }, puts);
            if group.is_empty() {
                return;
            }
        }
        if let Err(error) = self.make_room(core).await {
            probe("commit: a group is refused before its append");
            return refuse(&error, group);
        }
        let mut before = StateBefore::default();
        if group.iter().any(|request| !request.batch.requirements.is_empty()) {
            before = Box::pin(self.look_up(core, &mut group)).await;
        }
        let next_sequence = core.published().plus(1);
        let admissions = admit(group.iter().map(|request| &request.batch), next_sequence, &before);
        if let Some(shadowed) = &core.shadowed {
            shadowed.record(core.published(), group.iter().map(|request| &request.batch).zip(&admissions));
        }
        match self.append(core, &group, &admissions).await {
            Ok(()) => self.succeed(core, group, &admissions),
            // The append was rolled back. If releasing the reserve freed space, requeue so that delete-only batches are retried.
            Err(cause) if self.is_only_full(&cause) => match Box::pin(core.run_out_of_space(&cause)).await {
                true => {
                    probe("commit: a group is retried on the reserve");
                    group
                        .into_iter()
                        .rev()
                        .for_each(|request| core.queue().requests.push_front(Request::Write(request)));
                }
                false => {
                    probe("commit: a group finds no space for its append");
                    refuse(&Error::OutOfSpace { cause: Arc::new(cause) }, group)
                }
            },
            Err(cause) => {
                probe("commit: an append or its sync fails");
                fail(&core.poison(cause), group, &admissions)
            }
        }
    }

    /// Fails if the engine cannot accept writes, and freezes the memtable if it is full.
    async fn make_room(&mut self, core: &Arc<Core>) -> Result<(), Error> {
        if self.closed {
            return Err(Error::Closed);
        }
        core.check_poison()?;
        let early = || core.world.buggify().fires_one_in(100, "a memtable is switched before it is full");
        if !self.is_full(core.options.memtable_bytes) && !early() {
            return Ok(());
        }
        Box::pin(core.wait_for_memory()).await?;
        Box::pin(self.freeze_or_say_why(core)).await
    }

    /// Whether a write failed for lack of space and left the WAL intact.
    fn is_only_full(&self, cause: &DiskError) -> bool {
        cause.kind == DiskErrorKind::NoSpace && self.writer.is_intact()
    }

    /// Freezes the memtable, releasing the reserve if the disk is full.
    async fn freeze_or_say_why(&mut self, core: &Arc<Core>) -> Result<(), Error> {
        let mut frozen = self.freeze(core).await;
        if let Err(cause) = &frozen
            && self.is_only_full(cause)
            && core.run_out_of_space(cause).await
        {
            probe("commit: a memtable switch is retried on the reserve");
            frozen = self.freeze(core).await;
        }
        frozen.map_err(|cause| match self.is_only_full(&cause) {
            true => Error::OutOfSpace { cause: Arc::new(cause) },
            false => {
                probe("commit: a memtable switch fails");
                Error::Poisoned { cause: core.poison(cause) }
            }
        })
    }

    /// Large memtables are measured by allocated memory. Small ones use the bytes needed, since allocation is too coarse for them.
    fn is_full(&self, memtable_bytes: usize) -> bool {
        if memtable_bytes >= COARSE_BYTES {
            return self.memtable.allocated_bytes() >= memtable_bytes;
        }
        self.memtable.usage().needed_bytes() >= memtable_bytes
    }

    /// Switches to a new memtable and a new WAL segment.
    async fn freeze(&mut self, core: &Arc<Core>) -> Result<(), DiskError> {
        if self.memtable.usage().is_empty() {
            return Ok(());
        }
        let last = core.published();
        self.rotate(core).await?;
        self.report(core);
        probe("commit: a memtable is frozen");
        let full = mem::replace(&mut self.memtable, Arc::new(Memtable::new(core.options.memtable_bytes)));
        self.memtable_after = last;
        core.level0_reads.reset();
        let frozen = Arc::new(Frozen { memtable: full, log: self.writer.began(), last });
        core.install(|view| {
            view.memtable = Arc::clone(&self.memtable);
            view.frozen.insert(0, frozen);
        });
        core.pressure.froze(core.world.clock().now());
        core.pressure.update(core);
        core.flush_bell.notify_one();
        Ok(())
    }

    /// Starts a new WAL segment. Unless writes wait for syncs anyway, the old one is synced in the background.
    async fn rotate(&mut self, core: &Arc<Core>) -> Result<(), DiskError> {
        let next_sequence = core.published().plus(1);
        if core.options.durability == Durability::Always {
            return self.writer.rotate(next_sequence).await;
        }
        let rest = self.writer.rotate_early(next_sequence).await?;
        probe("wal: a segment is synced in the background");
        let working = core.working();
        let owner = Arc::clone(core);
        core.world.tasks().spawn("seal", async move {
            let _working = working;
            let sealing = async {
                linger(&owner.world, "a rotation waits before its syncs").await;
                if let Err(cause) = rest.await {
                    probe("wal: a background rotation fails");
                    owner.poison(cause);
                }
            };
            watched(&owner, "seal", sealing).await;
        });
        Ok(())
    }

    /// Appends the admitted batches and syncs as the durability level requires.
    async fn append(
        &mut self,
        core: &Arc<Core>,
        group: &[WriteRequest],
        admissions: &[Admission],
    ) -> Result<(), DiskError> {
        let appends: SmallVec<Append<'_>, 16> = group
            .iter()
            .zip(admissions)
            .filter_map(|(request, admission)| match admission {
                Admission::Admitted(first_sequence) if !request.batch.is_empty() => {
                    let count = request.batch.count();
                    let encoded = request.batch.encoded();
                    Some(Append { first_sequence: *first_sequence, count, encoded })
                }
                _ => None,
            })
            .collect();
        let is_full = self.writer.is_full() && !appends.is_empty();
        if core.world.buggify().fires("the log goes on in a new segment early") || is_full {
            probe("wal: an append starts a new segment");
            Box::pin(self.rotate(core)).await?;
        }
        self.writer.append(&appends).await?;
        linger(&core.world, "a commit waits between its append and its sync").await;
        match core.options.durability {
            Durability::Always => timed_sync(core, &mut self.writer).await,
            Durability::Interval(_) | Durability::None => {
                self.schedule_sync(core);
                Ok(())
            }
        }
    }

    /// Starts the timer of `Durability::Interval`, unless it runs or nothing needs a sync.
    fn schedule_sync(&mut self, core: &Arc<Core>) {
        if let Durability::Interval(interval) = core.options.durability
            && !self.writer.is_synced()
            && !self.is_sync_due
        {
            self.is_sync_due = true;
            sync_later(core, interval);
        }
    }

    /// Inserts and publishes logged batches, each with its first sequence. Returns the last sequence.
    fn publish<'b>(&mut self, core: &Core, admitted: impl Iterator<Item = (&'b Batch, Sequence)>) -> Sequence {
        let before = core.published();
        let mut published = before;
        let mut user_bytes = 0;
        let mut committed = 0;
        let is_watched = core.range_watchers.load(Ordering::Acquire) > 0;
        for (batch, first_sequence) in admitted {
            committed += u64::from(!batch.is_empty());
            for (index, operation) in batch.operations().enumerate() {
                published = first_sequence.plus(index as u64);
                user_bytes += insert(&self.memtable, published, &operation);
                if is_watched {
                    self.recent.note(published, &operation);
                }
            }
        }
        assert!(published >= before, "sequences are published in order");
        if !is_watched {
            self.recent.forget(published);
        }
        core.published.store(published.0, Ordering::Release);
        if core.options.durability == Durability::Always && published > before {
            self.promise(core);
        }
        core.counters.batches_committed.fetch_add(committed, Ordering::Relaxed);
        core.counters.operations_committed.fetch_add(published.0 - before.0, Ordering::Relaxed);
        core.counters.user_bytes.fetch_add(user_bytes, Ordering::Relaxed);
        self.report(core);
        published
    }

    /// Publishes the admitted batches, then replies to the whole group.
    fn succeed(&mut self, core: &Core, group: Vec<WriteRequest>, admissions: &[Admission]) {
        let admitted = group.iter().zip(admissions).filter_map(|(request, admission)| match admission {
            Admission::Admitted(first_sequence) => Some((&request.batch, *first_sequence)),
            Admission::Refused(_) => None,
        });
        self.publish(core, admitted);
        for (request, admission) in group.into_iter().zip(admissions) {
            let answer = match admission {
                Admission::Admitted(first) => Ok(Sequence(first.plus(u64::from(request.batch.count())).0 - 1)),
                Admission::Refused(key) => {
                    probe("commit: a precondition fails");
                    core.counters.batches_refused.fetch_add(1, Ordering::Relaxed);
                    Err(Error::PreconditionFailed { key: user_key(key) })
                }
            };
            let _ = request.reply.send(answer);
        }
    }

    async fn sync(&mut self, core: &Core) -> Result<(), Error> {
        if self.closed {
            return Err(Error::Closed);
        }
        if let Some(cause) = &core.trouble().poisoned {
            return Err(Error::Poisoned { cause: Arc::clone(cause) });
        }
        let synced = timed_sync(core, &mut self.writer).await;
        self.report(core);
        synced.map_err(|cause| Error::CommitFailed { cause: core.poison(cause) })?;
        self.promise(core);
        // With `Always`, a sync finds nothing to do, so there is no turn on the disk to save.
        if core.options.durability != Durability::Always {
            let covered = request::take_syncs(&mut core.queue().requests);
            for reply in covered {
                let _ = reply.send(Ok(()));
            }
        }
        Ok(())
    }

    /// Tells the shadow that everything published is durable.
    fn promise(&self, core: &Core) {
        core.shadowed.iter().for_each(|shadowed| shadowed.promise(core.published(), &self.writer.path()));
    }

    /// Seals the WAL and rejects all later requests.
    async fn close(&mut self, core: &Core) -> Result<(), Error> {
        if mem::replace(&mut self.closed, true) {
            return Err(Error::Closed);
        }
        let poisoned = core.trouble().poisoned.clone();
        let sealed = match poisoned {
            Some(cause) => Err(Error::Poisoned { cause }),
            None => {
                let mut sealed = self.writer.seal(core.published().plus(1)).await;
                if let Err(cause) = &sealed
                    && self.is_only_full(cause)
                {
                    probe("commit: the final seal finds no space");
                    // All writes are durable. Without a seal, the next open only reports an unclean shutdown.
                    core.run_out_of_space(cause).await;
                    let again = self.writer.seal(core.published().plus(1)).await;
                    sealed = again.or_else(|cause| if self.is_only_full(&cause) { Ok(()) } else { Err(cause) });
                }
                self.report(core);
                sealed.map_err(|cause| Error::CommitFailed { cause: core.poison(cause) })
            }
        };
        core.closed.store(true, Ordering::Release);
        sealed
    }

    fn report(&mut self, core: &Core) {
        let wal = self.writer.counters();
        let before = mem::replace(&mut self.reported, wal);
        // Add deltas, because removing segments also decreases these two.
        core.counters.wal_segments.fetch_add(wal.segments - before.segments, Ordering::Relaxed);
        core.counters.wal_bytes.fetch_add(wal.bytes - before.bytes, Ordering::Relaxed);
        core.counters.wal_syncs.store(wal.syncs, Ordering::Relaxed);
        core.counters.wal_appends.store(wal.appends, Ordering::Relaxed);
        core.counters.wal_bytes_written.store(wal.bytes_written, Ordering::Relaxed);
        if wal.bytes / WAL_BYTES_PER_CHECK.get() != before.bytes / WAL_BYTES_PER_CHECK.get() {
            core.space_bell.notify_one();
        }
    }
}

/// Inserts one write into a memtable and returns the size of its key and value.
pub(super) fn insert(memtable: &Memtable, sequence: Sequence, operation: &OperationRef<'_>) -> u64 {
    match *operation {
        OperationRef::Put { key, value, expires_micros } => {
            memtable.insert(EntryRef { key, sequence, value: Some(value), expires_micros }, key_hash(key));
            (key.len() + value.len()) as u64
        }
        OperationRef::Delete { key } => {
            memtable.insert(EntryRef { key, sequence, value: None, expires_micros: 0 }, key_hash(key));
            key.len() as u64
        }
        OperationRef::DeleteRange { start, end } => {
            let copy = bytes::Bytes::copy_from_slice;
            memtable.insert_range_tombstone(RangeTombstone { start: copy(start), end: copy(end), sequence });
            (start.len() + end.len()) as u64
        }
    }
}

/// Schedules a sync after `interval`, unless the engine is dropped first.
fn sync_later(core: &Arc<Core>, interval: std::time::Duration) {
    let (weak, clock) = (Arc::downgrade(core), core.world.clock().clone());
    let due = clock.now() + interval;
    core.world.tasks().spawn("sync later", async move {
        clock.sleep_until(due).await;
        if let Some(core) = weak.upgrade() {
            send(&core, Request::SyncDue);
        }
    });
}

/// Fails requests that were not written.
fn refuse(why: &Error, requests: Vec<WriteRequest>) {
    for request in requests {
        let _ = request.reply.send(Err(why.clone()));
    }
}

/// Fails a group after a WAL error. The outcome of admitted batches is unknown; the others were definitely not applied.
fn fail(cause: &Arc<DiskError>, group: Vec<WriteRequest>, admissions: &[Admission]) {
    for (request, admission) in group.into_iter().zip(admissions) {
        let cause = Arc::clone(cause);
        let answer = match admission {
            Admission::Admitted(_) if !request.batch.is_empty() => Error::CommitFailed { cause },
            _ => Error::Poisoned { cause },
        };
        let _ = request.reply.send(Err(answer));
    }
}
