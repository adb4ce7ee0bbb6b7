//! A process: its writer, and the tasks beside it.
//!
//! `take_over` opens a second writer while the first still has requests in progress, so SlateDB must fence the first.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use slatedb::{CloseReason, Db, DbReadOps, DbReaderMode, DbSnapshot, ErrorKind, IterationOrder};
use stormglass_harness::{Error, Rng, always, invariant, setting};
use stormglass_tokio::time::sleep;
use stormglass_tokio::{spawn, sync};

use crate::builders::{Builders, PATH};
use crate::ledger::Ledger;
use crate::options::{self, is};
use crate::rows::{Rows, collect};

pub struct Node {
    pub builders: Builders,
    pub ledger: Arc<Ledger>,
    db: Mutex<Arc<Db>>,
    /// Writers are opened one at a time, so that `db` is the newest.
    opening: sync::Mutex<()>,
    is_stopping: AtomicBool,
    /// A snapshot, and what it had when it was taken.
    pub snapshot: Mutex<Option<(Arc<DbSnapshot>, Rows)>>,
    /// The same of a checkpoint.
    pub checkpoint: Mutex<Option<(DbReaderMode, Rows)>>,
}

/// Whether SlateDB passes on the store's errors. A writer then closes if one of its background tasks gets one.
fn gives_up() -> bool {
    !is("object_store_max_retries", "null") && !is("store_errors_percent", "0")
}

/// A writer may be fenced or closed at any time.
fn is_expected(error: &slatedb::Error) -> bool {
    match error.kind() {
        ErrorKind::Closed(CloseReason::Fenced | CloseReason::Clean) => true,
        ErrorKind::Unavailable | ErrorKind::Closed(_) => gives_up(),
        _ => false,
    }
}

fn check_error(name: &'static str, result: Result<(), slatedb::Error>) {
    invariant(name, || result.err().filter(|error| !is_expected(error)).map_or(Ok(()), |error| Err(error.to_string())));
}

/// Runs a compactor or a worker outside the writer, and restarts it as a supervisor would.
async fn compact(builders: Builders) {
    while !is("compactor", "embedded") && !matches!(builders.admin(PATH).read_manifest(None).await, Ok(Some(_))) {
        sleep(Duration::from_millis(50)).await;
    }
    while !is("compactor", "embedded") {
        let ended = if is("compactor", "separate") {
            builders.compactor(PATH).build().run().await
        } else {
            async { builders.worker().build().await?.run().await }.await
        };
        check_error("only a fenced compactor ends", ended);
        sleep(Duration::from_secs(1)).await;
    }
}

impl Node {
    pub async fn open(builders: Builders, ledger: Arc<Ledger>) -> Result<Arc<Self>, Error> {
        // A writer that replays its WAL may wait for a compaction.
        spawn(compact(builders.clone()));
        let db = loop {
            match builders.writer(PATH, None).await {
                Err(error) if gives_up() && is_expected(&error) => {}
                opened => break Mutex::new(Arc::new(opened?)),
            }
        };
        let node = Arc::new(Self {
            builders,
            ledger,
            db,
            opening: sync::Mutex::default(),
            is_stopping: AtomicBool::default(),
            snapshot: Mutex::default(),
            checkpoint: Mutex::default(),
        });
        spawn(node.clone().keep_ledger());
        spawn(node.clone().reopen());
        Ok(node)
    }

    pub async fn close(&self) {
        self.is_stopping.store(true, Ordering::Relaxed);
        check_error("a database closes", self.db().close_with_options(options::close()).await);
    }

    pub fn db(&self) -> Arc<Db> {
        self.db.lock().expect("a panic ends the run").clone()
    }

    pub fn draw(&self, bound: u64) -> u64 {
        self.builders.main.draw(bound)
    }

    /// A key that no other task uses.
    pub fn new_key(&self, prefix: &str) -> String {
        format!("{prefix}{}", self.builders.seed())
    }

    /// All rows of a view, which must agree with the ledger.
    pub async fn rows_of(&self, view: &(impl DbReadOps + Sync)) -> Result<Rows, Error> {
        let rows = collect(view.scan(..).await?, IterationOrder::Ascending).await?;
        self.ledger.check(&rows);
        Ok(rows)
    }

    pub async fn take_over(&self) -> Result<(), Error> {
        let _opening = self.opening.try_lock()?;
        let mut epoch = None;
        if setting("expected_epoch") {
            epoch = self.builders.admin(PATH).read_manifest(None).await?.map(|manifest| manifest.writer_epoch());
        }
        let db = Arc::new(self.builders.writer(PATH, epoch).await?);
        let old = std::mem::replace(&mut *self.db.lock()?, db.clone());
        always("a new writer has a higher epoch", db.manifest().writer_epoch() > old.manifest().writer_epoch());
        Ok(())
    }

    async fn keep_ledger(self: Arc<Self>) {
        let mut rng = Rng::from_seed(self.builders.seed());
        for _ in 0..setting::<u32>("ledger_changes") {
            sleep(Duration::from_millis(rng.below(200))).await;
            check_error("only a closed writer fails", self.ledger.advance(&self.db(), &mut rng).await);
        }
    }

    /// Replaces a writer that has given up.
    async fn reopen(self: Arc<Self>) {
        while gives_up() && !self.is_stopping.load(Ordering::Relaxed) {
            if self.db().subscribe().borrow().close_reason.is_some() {
                drop(self.take_over().await);
            }
            sleep(Duration::from_secs(1)).await;
        }
    }
}
