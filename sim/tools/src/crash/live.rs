//! Runs one process lifetime in any `World`: opens the engine, executes the plan's steps, and records them in the ledger.
//!
//! ```text
//!   step ──▶ ledger: issued ──▶ Db ──▶ ledger: acknowledged, durable
//! ```
//!
//! A wrong answer ends the lifetime with a message. An engine error is returned as `Unfit::Refused`, which callers that injected no
//! fault also treat as a failure.

use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::backup;
use engine::world::{Clock, TaskHandle, Tasks, WallTime, World};
use engine::{Batch, Changes, Db, Direction, Durability, Error, Keyspace, Outcome, ScanLimits, Snapshot, all_keys};

use super::ledger::{Held, Ledger};
use super::plan::{Action, Change, Copying, End, Key, Life, Plan, SPACES, SYNC_MOST, Step};
use super::recover::Unfit;

/// The engine's directory.
pub(super) const DIRECTORY: &str = "/node";

/// The backup directory.
pub(super) const BACKUPS: &str = "/backups";

/// At the end of one in this many lifetimes, the directory is opened read-only alongside the engine.
const BESIDE_ONE_IN: usize = 8;

/// An open engine, with a handle to each of the keyspaces that are written.
#[derive(Clone)]
pub(super) struct Handles {
    of_spaces: Vec<Db>,
    /// The same keyspaces, from concurrent opens by name. Writes use these, and reads use `of_spaces`.
    written: Vec<Keyspace>,
}

impl Handles {
    /// Opens or creates every keyspace.
    pub(super) async fn of(db: Db) -> Result<Self, Error> {
        let (mut of_spaces, mut written) = (Vec::with_capacity(SPACES.len()), Vec::with_capacity(SPACES.len()));
        for name in SPACES {
            let (one, other) = match name {
                Some(name) => tokio::join!(db.keyspace(name), db.keyspace(name)),
                None => (Ok(db.clone()), Ok(db.clone())),
            };
            of_spaces.push(one?);
            written.push(other?.own_keyspace());
        }
        Ok(Self { of_spaces, written })
    }

    /// Opens the existing keyspaces, in order.
    pub(super) async fn existing(db: Db) -> Result<Self, Error> {
        let known = db.keyspaces();
        let mut handles = Self { of_spaces: vec![db.clone()], written: vec![db.own_keyspace()] };
        for name in SPACES.into_iter().flatten().filter(|name| known.iter().any(|(known, _)| known == name)) {
            let opened = db.keyspace(name).await?;
            handles.written.push(opened.own_keyspace());
            handles.of_spaces.push(opened);
        }
        Ok(handles)
    }

    /// The engine as a whole.
    pub(super) fn db(&self) -> &Db {
        &self.of_spaces[0]
    }

    /// The keyspace at this index of [`SPACES`].
    pub(super) fn keyspace(&self, space: usize) -> Keyspace {
        self.written[space]
    }

    /// What a point read finds.
    pub(super) async fn get(&self, (space, key): &Key) -> Result<Option<(Bytes, u64)>, Error> {
        let found = self.of_spaces[*space].get(key).await?;
        Ok(found.map(|entry| (entry.value, entry.sequence.0)))
    }

    /// What a point read finds at a snapshot.
    pub(super) async fn get_at(&self, (space, key): &Key, snapshot: &Snapshot) -> Result<Option<(Bytes, u64)>, Error> {
        let found = self.of_spaces[*space].get_at(key, snapshot).await?;
        Ok(found.map(|entry| (entry.value, entry.sequence.0)))
    }

    /// Everything in the engine, page by page.
    pub(super) async fn scan(&self, snapshot: &Snapshot) -> Result<Held, Error> {
        let mut held = Held::new();
        let limits = ScanLimits { entries: 5, ..ScanLimits::default() };
        for (space, db) in self.of_spaces.iter().enumerate() {
            let mut from = Bound::Unbounded;
            loop {
                let page = db.scan((from, Bound::Unbounded), limits, snapshot).await?;
                held.extend(
                    page.entries.into_iter().map(|(key, entry)| ((space, key), (entry.value, entry.sequence.0))),
                );
                match page.next {
                    Some(next) => from = Bound::Included(next),
                    None => break,
                }
            }
        }
        Ok(held)
    }

    /// Everything in the engine, from the last key to the first.
    pub(super) async fn scan_backward(&self, snapshot: &Snapshot) -> Result<Held, Error> {
        let mut held = Held::new();
        for (space, db) in self.of_spaces.iter().enumerate() {
            let mut iteration = db.iterate(all_keys(), Direction::Backward, snapshot)?;
            while let Some((key, entry)) = iteration.next().await? {
                held.insert((space, key), (entry.value, entry.sequence.0));
            }
        }
        Ok(held)
    }

    /// Appends changes to a batch, with TTLs measured from `asked`.
    pub(super) fn add(&self, batch: Batch, changes: &[Change], asked: WallTime) -> Batch {
        changes.iter().fold(batch, |batch, ((space, key), action)| {
            let batch = batch.within(self.written[*space]);
            match action {
                Action::Put(value) => batch.put(key, value),
                Action::PutUntil(value, expiry) => batch.put_until(key, value, expiry.of(asked)),
                Action::Delete => batch.delete(key),
                Action::DeleteRange(end) => batch.delete_range(key, Some(end)),
            }
        })
    }
}

/// Compares actual and expected contents. `Err` names the first key that differs.
pub(super) fn compare(found: &Held, expected: &Held) -> Result<(), String> {
    if found == expected {
        return Ok(());
    }
    let show = |value: Option<&(Bytes, u64)>| match value {
        None => "nothing".to_string(),
        Some((value, sequence)) => format!("`{}` at sequence {sequence}", value[..value.len().min(60)].escape_ascii()),
    };
    let key = found.keys().chain(expected.keys()).filter(|key| found.get(*key) != expected.get(*key)).min();
    let key = key.expect("unequal maps differ at some key");
    let (expected, found) = (show(expected.get(key)), show(found.get(key)));
    Err(format!("{}: expected {expected}, found {found}", words(key)))
}

/// Formats a key for messages.
pub(super) fn words((space, key): &Key) -> String {
    format!("{} in keyspace {space}", key.escape_ascii())
}

/// A batch that is being written.
type Writing<W> = <<W as World>::Tasks as Tasks>::Handle<Result<(), Error>>;

/// One process's view of a run.
pub(super) struct Process<W: World> {
    pub(super) world: W,
    pub(super) handles: Handles,
    pub(super) ledger: Ledger,
    pub(super) durability: Durability,
    /// Open snapshots, with their contents at creation.
    pub(super) snapshots: Vec<(Snapshot, Held)>,
    /// Change streams that are read now and then.
    pub(super) streams: Vec<Changes>,
}

/// Runs lifetime number `life` of the plan. A wrong answer takes precedence over an error of the engine.
pub(super) async fn live<W: World>(world: W, plan: Arc<Plan>, life: usize, ledger: Ledger) -> Result<(), Unfit> {
    let mut process = open(world, &plan, life, ledger).await?;
    process.live(&plan, &plan.lives[life]).await
}

async fn open<W: World>(world: W, plan: &Plan, life: usize, ledger: Ledger) -> Result<Process<W>, Error> {
    let options = plan.options_of(life);
    let durability = options.durability;
    let (db, recovery) = Db::open(world.clone(), Path::new(DIRECTORY), options).await?;
    ledger.recovered(recovery.sequence.0);
    let greeting = async {
        let (handles, asked) = (Handles::of(db.clone()).await?, world.clock().wall());
        write(&handles, &ledger, plan.lives[life].greeting.clone(), asked, durability == Durability::Always).await
    };
    let (handles, greeted) = tokio::join!(Handles::of(db.clone()), greeting);
    greeted?;
    Ok(Process { world, handles: handles?, ledger, durability, snapshots: Vec::new(), streams: Vec::new() })
}

impl<W: World> Process<W> {
    async fn live(&mut self, plan: &Plan, life: &Life) -> Result<(), Unfit> {
        let mut first_error = None;
        for step in &life.steps {
            let Err(unfit) = self.take(step).await else { continue };
            let Unfit::Refused(error) = &unfit else { return Err(unfit) };
            // The engine must still serve all acknowledged writes.
            self.read().await.map_err(|message| format!("after a failure, {message}"))?;
            self.nothing_is_taken_after(error).await?;
            if !may_go_on(error) {
                return Err(unfit);
            }
            if plan.room_returns {
                self.room_is_used().await?;
            }
            first_error.get_or_insert(unfit);
        }
        if plan.room_returns {
            // A background job may have run out of space without any caller seeing an error.
            self.room_is_used_in_the_end().await?;
        }
        self.read().await?;
        if first_error.is_none() && self.ledger.acknowledged().len().is_multiple_of(BESIDE_ONE_IN) {
            self.read_beside(&plan.options).await?;
        }
        self.follow_to_the_end().await?;
        self.snapshots.clear();
        self.streams.clear();
        match life.end {
            End::Killed => {}
            End::Closed => self.make_durable(self.handles.db().close()).await?,
            End::Replaced(after) => self.make_durable(self.be_replaced(plan, after)).await?,
        }
        first_error.map_or(Ok(()), Err)
    }

    /// Closes the engine `after` a flush starts, while a second instance retries opening the directory. Checks that the second
    /// instance finds all acknowledged writes.
    async fn be_replaced(&self, plan: &Plan, after: Duration) -> Result<(), Unfit> {
        let db = self.handles.db();
        let next = async {
            loop {
                match Db::open(self.world.clone(), Path::new(DIRECTORY), plan.options.clone()).await {
                    Err(Error::InUse { .. }) => self.sleep(Duration::from_micros(20)).await,
                    opened => return opened,
                }
            }
        };
        // Closing waits for a running flush and reports its result.
        let close = async {
            self.sleep(after).await;
            db.close().await
        };
        let (_, closed, opened) = tokio::join!(db.flush(), close, next);
        let (next, recovery) = closed.and(opened)?;
        let (log, acknowledged) = (self.ledger.log(), self.ledger.acknowledged().len());
        let (found, last) = (recovery.sequence.0, log.sequence_after(acknowledged));
        if found < last {
            return Err(format!("the engine was closed at sequence {last}, but reopened at {found}").into());
        }
        // Keep the new instance open until it has taken over, including any work left by the old one.
        self.sleep(Duration::from_millis(5)).await;
        drop(next);
        Ok(())
    }

    pub(super) async fn sleep(&self, duration: Duration) {
        let clock = self.world.clock();
        clock.sleep_until(clock.now() + duration).await;
    }

    async fn take(&mut self, step: &Step) -> Result<(), Unfit> {
        let db = self.handles.db();
        match step {
            Step::Write(batches) => end_writing(self.begin_writing(batches)).await?,
            Step::Sync => self.make_durable(db.sync()).await?,
            Step::Flush => self.make_durable(db.flush()).await?,
            Step::Compact => self.make_durable(db.compact()).await?,
            Step::Settle => self.make_durable(db.settle()).await?,
            Step::WriteFollowed(batches) => self.write_followed(batches).await?,
            Step::Claim(batches) => {
                for changes in batches {
                    self.claim(changes).await?;
                }
            }
            Step::Copy(Copying { is_backup, batches, is_merge_first, apart, removal }) => {
                let path = self.ledger.issue_copy();
                let writers = self.begin_writing(batches);
                let (merge_after, copy_after) =
                    if *is_merge_first { (Duration::ZERO, *apart) } else { (*apart, Duration::ZERO) };
                let merge = async {
                    self.sleep(merge_after).await;
                    db.compact().await
                };
                let copy = async {
                    self.sleep(copy_after).await;
                    self.make_durable(self.copy((*is_backup, *removal), &path)).await
                };
                let (copied, merged) = tokio::join!(copy, merge);
                let written = end_writing(writers).await;
                copied.and(merged).and(written)?;
            }
            Step::TakeSnapshot => {
                let snapshot = db.snapshot();
                let held = self.handles.scan(&snapshot).await?;
                self.snapshots.push((snapshot, held));
            }
            Step::Read => self.read().await?,
            Step::Follow(most) => self.follow(*most).await?,
            Step::DropSnapshots => self.snapshots.clear(),
            Step::Wait(duration) => {
                let acknowledged = self.ledger.acknowledged();
                self.sleep(*duration).await;
                if matches!(self.durability, Durability::Interval(interval) if *duration >= interval + SYNC_MOST) {
                    self.ledger.synced(&acknowledged);
                }
            }
        }
        Ok(())
    }

    /// Runs a call that guarantees durability. On success, marks all previously acknowledged writes as durable.
    async fn make_durable<E>(&self, call: impl Future<Output = Result<(), E>>) -> Result<(), E> {
        let acknowledged = self.ledger.acknowledged();
        call.await?;
        self.ledger.synced(&acknowledged);
        Ok(())
    }

    async fn copy(&self, (is_backup, removal): (bool, Option<Duration>), path: &Path) -> Result<(), Error> {
        let (db, backups) = (self.handles.db(), Path::new(BACKUPS));
        let sequence = if is_backup {
            let made = match tokio::join!(backup::backup(db, backups), self.remove_oldest(removal)) {
                // The removal won the race.
                (Err(Error::InUse { .. }), _) => backup::backup(db, backups).await?,
                (made, _) => made?,
            };
            backup::restore(self.world.disk(), backups, Some(made.backup.number), path).await?.sequence
        } else {
            db.checkpoint(path).await?
        };
        self.ledger.copied(sequence.0);
        Ok(())
    }

    /// Tries to remove the oldest backup during a concurrent backup, which must stay intact.
    async fn remove_oldest(&self, after: Option<Duration>) -> Option<()> {
        let (disk, backups) = (self.world.disk(), Path::new(BACKUPS));
        let (after, listed) = (after?, backup::list(disk, backups).await.ok()?);
        let oldest = listed.iter().map(|listed| listed.number).min()?;
        self.sleep(after).await;
        backup::remove(disk, backups, oldest).await.ok().map(drop)
    }

    /// Writes the batches concurrently, one task each.
    pub(super) fn begin_writing(&self, batches: &[Vec<Change>]) -> Vec<Writing<W>> {
        batches
            .iter()
            .map(|changes| {
                let (handles, ledger, changes) = (self.handles.clone(), self.ledger.clone(), changes.clone());
                let (is_durable, clock) = (self.durability == Durability::Always, self.world.clock().clone());
                self.world.tasks().spawn("writer", async move {
                    let asked = clock.wall();
                    write(&handles, &ledger, changes, asked, is_durable).await
                })
            })
            .collect()
    }
}

/// Whether the error was not applied and leaves the engine usable, such as running out of space for an SSTable.
fn may_go_on(error: &Error) -> bool {
    error.outcome() == Outcome::NotApplied && !matches!(error, Error::Poisoned { .. } | Error::Closed)
}

/// Joins all writers and returns the first error.
pub(super) async fn end_writing(writers: Vec<impl TaskHandle<Result<(), Error>>>) -> Result<(), Error> {
    let mut written = Ok(());
    for writer in writers {
        let ended = writer.join().await.expect("writers are never cancelled");
        written = written.and(ended);
    }
    written
}

/// Writes a batch and records the outcome in the ledger.
pub(super) async fn write(
    handles: &Handles,
    ledger: &Ledger,
    changes: Vec<Change>,
    asked: WallTime,
    is_durable: bool,
) -> Result<(), Error> {
    let batch = handles.add(Batch::new(), &changes, asked);
    write_batch(handles, ledger, batch, (changes, asked), is_durable).await
}

/// Like `write`, for a prebuilt batch that may have conditions.
pub(super) async fn write_batch(
    handles: &Handles,
    ledger: &Ledger,
    batch: Batch,
    (changes, asked): (Vec<Change>, WallTime),
    is_durable: bool,
) -> Result<(), Error> {
    let number = ledger.issue(changes, asked);
    let written = handles.db().write(batch).await;
    match &written {
        Ok(sequence) => ledger.acknowledge(number, sequence.0, is_durable),
        Err(error) if error.outcome() == Outcome::NotApplied => ledger.refuse(number),
        Err(_) => {}
    }
    written.map(drop)
}
