//! The implementation of [`Db`](super::Db), whose futures are boxed, so that it is compiled once: see [`crate::erased`].
//!
//! Each method is documented on `Db`. Point reads are in `get`, and writes in `write`.

use std::fmt;
use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use tokio::sync::oneshot;

use super::core::Core;
use super::iter::Iter;
use super::iterate::{self, Iteration, Plan};
use super::request::Request;
use super::{
    Backlog, BacklogPart, Batch, Direction, Explanation, Held, IterateOptions, Keyspace, Options, ScanLimits, ScanPage,
    Snapshot, Statistics, checkpoint, commit, compact, explain, flush, open, space, statistics,
};
use crate::erased::{AnyWorld, BoxFuture, Opaque};
use crate::error::Error;
use crate::format::Sequence;
use crate::table::CursorSettings;
use crate::wal::Recovery;
use crate::world::{Clock, TaskHandle, Tasks, WallTime, World};

/// A handle to one keyspace of an open engine.
#[derive(Clone)]
pub(crate) struct Handle {
    pub(super) core: Opaque<Arc<Core>>,
    pub(super) keyspace: Keyspace,
    _alive: Arc<Alive>,
}

/// Stops the background tasks when the last handle is dropped.
struct Alive {
    core: Opaque<Arc<Core>>,
}

impl Drop for Alive {
    fn drop(&mut self) {
        self.core.stop();
    }
}

impl Handle {
    #[inline(never)]
    pub(super) fn open(
        world: AnyWorld,
        directory: &Path,
        options: Options,
    ) -> BoxFuture<'_, Result<(Self, Recovery), Error>> {
        Box::pin(async move {
            let core = open::open(world, directory, options).await?;
            core.world.tasks().spawn_background("flush", flush::run(Arc::clone(&core)));
            core.world.tasks().spawn_background("compact", compact::run(Arc::clone(&core)));
            core.world.tasks().spawn("room", space::run(Arc::clone(&core)));
            if core.world.buggify().fires_one_in(2, "what was recovered is flushed at once") {
                commit::send(&core, Request::Freeze(oneshot::channel().0));
            }
            Ok(Self::hold(core))
        })
    }

    #[inline(never)]
    pub(super) fn open_read_only(
        world: AnyWorld,
        directory: &Path,
        options: Options,
    ) -> BoxFuture<'_, Result<(Self, Recovery), Error>> {
        Box::pin(async move { open::open_read_only(world, directory, options).await.map(Self::hold) })
    }

    fn hold(core: Arc<Core>) -> (Self, Recovery) {
        let recovery = core.recovery.clone();
        let core = Opaque::new(core);
        let alive = Arc::new(Alive { core: core.clone() });
        (Self { core, keyspace: Keyspace::DEFAULT, _alive: alive }, recovery)
    }

    pub(super) fn batch(&self) -> Batch {
        Batch::new().within(self.keyspace)
    }

    pub(super) fn backlog(&self) -> Backlog {
        Backlog::of(&self.core)
    }

    pub(super) fn pressure(&self) -> [BacklogPart; 3] {
        self.core.pressure.parts(&self.core)
    }

    #[inline(never)]
    pub(super) fn explain<'a>(&'a self, key: &'a [u8]) -> BoxFuture<'a, Result<Explanation, Error>> {
        Box::pin(async move {
            self.core.check_open()?;
            explain::explain(&self.core, self.keyspace, key).await
        })
    }

    #[inline(never)]
    pub(super) fn keyspace<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Self, Error>> {
        Box::pin(async move {
            self.core.check_open()?;
            // Run in a separate task: the caller may be cancelled, and a cancelled append makes the manifest reject further edits.
            let core = Arc::clone(&self.core);
            let name = name.to_string();
            let making = self.core.world.tasks().spawn("keyspace", async move { core.keyspace(&name).await });
            let keyspace = making.join().await.unwrap_or(Err(Error::CommitLost))?;
            Ok(Self { keyspace, ..self.clone() })
        })
    }

    pub(super) fn keyspaces(&self) -> Vec<(String, Keyspace)> {
        let keyspaces = self.core.keyspaces.lock();
        keyspaces.iter().map(|(name, number)| (name.clone(), Keyspace(*number))).collect()
    }

    #[inline(never)]
    pub(super) fn checkpoint<'a>(&'a self, directory: &'a Path) -> BoxFuture<'a, Result<Sequence, Error>> {
        Box::pin(async move {
            self.flush().await?;
            checkpoint::checkpoint(&self.core, directory).await
        })
    }

    /// Flushes and pins the current tables for copying. They contain every write committed before this call.
    #[inline(never)]
    pub(crate) fn hold_tables(&self) -> BoxFuture<'_, Result<Held, Error>> {
        Box::pin(async move {
            self.flush().await?;
            checkpoint::hold(&self.core).await
        })
    }

    pub(crate) fn world(&self) -> &AnyWorld {
        &self.core.world
    }

    /// For latencies, so it is never a repeated reading.
    pub(super) fn now(&self) -> crate::world::Instant {
        self.core.world.clock().read_again()
    }

    pub(super) fn snapshot(&self) -> Snapshot {
        self.core.snapshot()
    }

    #[inline(never)]
    pub(super) fn scan<'a>(
        &'a self,
        range: (Bound<Bytes>, Bound<Bytes>),
        limits: ScanLimits,
        snapshot: &'a Snapshot,
    ) -> BoxFuture<'a, Result<ScanPage, Error>> {
        Box::pin(async move {
            let mut iteration = self.iterate(range, Direction::Forward, snapshot)?;
            let page = iterate::page(&mut iteration.inner, limits).await?;
            // The snapshot may have expired during the scan.
            snapshot.check(self.core.world.clock().now())?;
            Ok(page)
        })
    }

    pub(super) fn iterate(
        &self,
        range: (Bound<Bytes>, Bound<Bytes>),
        direction: Direction,
        snapshot: &Snapshot,
    ) -> Result<Iter, Error> {
        self.iterate_with(range, direction, snapshot, IterateOptions::default())
    }

    pub(super) fn iterate_with(
        &self,
        range: (Bound<Bytes>, Bound<Bytes>),
        direction: Direction,
        snapshot: &Snapshot,
        options: IterateOptions,
    ) -> Result<Iter, Error> {
        self.core.check_open()?;
        let settings = options.settings();
        let plan = Plan { settings, ..self.plan(range, direction, snapshot.sequence(), snapshot.wall()) };
        let view = self.core.view.load_full();
        // The snapshot may have expired, and its versions been compacted away, before the view was loaded.
        snapshot.check(self.core.world.clock().now())?;
        let inner = Iteration::new(&view, plan, self.core.shadowed.as_ref());
        Ok(Iter::new(self, inner))
    }

    fn plan(&self, range: (Bound<Bytes>, Bound<Bytes>), direction: Direction, at: Sequence, wall: WallTime) -> Plan {
        stormglass_world::observer::engine_call();
        let (start, end) = self.keyspace.range(&range);
        Plan { start, end, direction, at, wall, settings: CursorSettings::default() }
    }

    pub(super) fn statistics(&self) -> Statistics {
        statistics::statistics(&self.core)
    }

    pub(super) fn check_writable(&self) -> Result<(), Error> {
        self.check_writer()?;
        self.core.check_room()?;
        self.core.check_writable()
    }

    #[inline(never)]
    pub(super) fn sync(&self) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move { self.ask(Request::Sync).await })
    }

    #[inline(never)]
    pub(super) fn flush(&self) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            self.ask(Request::Freeze).await?;
            if let Some(newest) = self.core.view.load().frozen.first() {
                self.core.flush_awaited.fetch_max(newest.last.0, Ordering::Relaxed);
            }
            self.core.until_flushed().await
        })
    }

    /// Like [`Self::flush`], but the flush may pause for commits.
    pub(super) async fn flush_in_background(&self) -> Result<(), Error> {
        self.ask(Request::Freeze).await?;
        self.core.until_flushed().await
    }

    #[inline(never)]
    pub(super) fn settle(&self) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            self.flush().await?;
            compact::until_settled(&self.core).await
        })
    }

    #[inline(never)]
    pub(super) fn compact(&self) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            self.flush().await?;
            compact::everything(&self.core).await
        })
    }

    #[inline(never)]
    pub(super) fn close(&self) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            let sealed = match self.ask(Request::Close).await {
                Err(Error::Closed) => return Ok(()),
                Err(Error::ReadOnly) => {
                    self.core.closed.store(true, Ordering::Release);
                    return Ok(());
                }
                sealed => sealed,
            };
            self.core.stop();
            self.core.until_idle().await;
            // Release the directory lock before returning.
            drop(self.core.lock.lock().take());
            sealed
        })
    }

    pub(super) fn check_writer(&self) -> Result<(), Error> {
        self.core.check_open()?;
        if self.core.is_read_only() { Err(Error::ReadOnly) } else { Ok(()) }
    }

    async fn ask(&self, request: impl FnOnce(oneshot::Sender<Result<(), Error>>) -> Request) -> Result<(), Error> {
        self.check_writer()?;
        let (reply, answer) = oneshot::channel();
        commit::send(&self.core, request(reply));
        answer.await.unwrap_or_else(|_| Err(self.core.lost_answer()))
    }
}

impl fmt::Debug for Handle {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Db").field("statistics", &self.statistics()).finish_non_exhaustive()
    }
}
