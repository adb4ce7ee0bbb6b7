//! Online document migrations. Readers see the new schema version immediately, while a backfill rewrites the stored documents.
//!
//! ```text
//!   read    {"town": "Oslo"} ─▶ migration 3 is active ─▶ {"address": {"city": "Oslo"}}         whichever version is stored
//!   write   either version ─▶ the new one is stored
//!   pass    the metadata leader scans all documents and converts each old one in a proposal of its own
//! ```
//!
//! Another proposer may complete a write that began before the migration, storing an old document where the scan has already passed.
//! So the migration ends only after a pass that started late enough and rewrote nothing.
//!
//! A reader of the change feed may have copied a row that was converted only for that read. After a change of direction, the first pass
//! therefore rewrites every document that the migration affects.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::Mutex;
use stormglass_group::Group;
use stormglass_world::{Clock, Instant, Limit, World, probe};

use super::SchemaVersions;
use crate::api::{MigrationReport, Unconverted};
use crate::context::{Access, NodeContext, Route};
use crate::coordinator::caspaxos::propose;
use crate::coordinator::modes::scan;
use crate::coordinator::{Level, Listed, Listing, Versioned};
use crate::data_model::{Definition, Rules};
use crate::interceptor::WorkerKind;
use crate::limits::MAX_TIMEOUT_MICROS;
use crate::metadata::Keyspaces;
use crate::outcome::Error;
use crate::register::{Effect, Update, Wanted, Written};
use crate::rpc::together;
use crate::wire::MigrationState;
use crate::workers::{Next, Worker, report_failure};

/// Documents per scan page.
const PAGE: usize = 200;

/// Documents rewritten concurrently. Each rewrite mostly waits for disk I/O.
const AT_ONCE: Limit<usize> = Limit::new("documents converted concurrently", 32, 1);

/// The timeout for reading a page or rewriting a document.
const TIMEOUT: Duration = Duration::from_secs(5);

/// How long requests from before a migration may still store documents: the maximum request timeout.
const SETTLED: Duration = Duration::from_micros(MAX_TIMEOUT_MICROS);

/// The minimum pause between pages, which take almost no time when the data is in memory.
const PAUSE_MIN: Duration = Duration::from_millis(2);

/// The polling interval, and the retry delay after a failure.
const PAUSE: Duration = Duration::from_secs(1);

/// Unconverted documents that are reported by key.
const EXAMPLES_MAX: usize = 100;

/// The progress of active migrations, by keyspace.
#[derive(Debug, Default)]
pub(crate) struct Migrations(Mutex<BTreeMap<String, Progress>>);

#[derive(Debug, Clone)]
struct Progress {
    /// The Raft log index of the migration's last change. Progress resets when it changes.
    id: u64,
    known_since: Instant,
    pass_began: Instant,
    /// The scan cursor.
    from: Bytes,
    /// Documents scanned in this pass, and documents rewritten in all passes.
    seen: u64,
    rewritten: u64,
    rewritten_before: u64,
    passes: u64,
    is_done: bool,
    /// What this pass could not convert so far, and what the last complete one could not.
    left: Left,
    left_before: Left,
}

#[derive(Debug, Clone, Default)]
struct Left {
    count: u64,
    examples: Vec<Unconverted>,
}

impl Left {
    fn note(&mut self, key: &[u8], reason: String) {
        self.count += 1;
        if self.examples.len() < EXAMPLES_MAX {
            self.examples.push(Unconverted::new(key.to_vec(), reason));
        }
    }
}

impl Progress {
    fn new(id: u64, now: Instant) -> Self {
        let seen = 0;
        let rewritten = 0;
        let rewritten_before = 0;
        let passes = 0;
        let (from, left, left_before) = Default::default();
        Self {
            id,
            known_since: now,
            pass_began: now,
            from,
            seen,
            rewritten,
            rewritten_before,
            passes,
            is_done: false,
            left,
            left_before,
        }
    }

    /// Advances past a page. The pass ends if there is no `next` page.
    fn advance(&mut self, next: Option<Bytes>, now: Instant) {
        if let Some(next) = next {
            // A slice would hold a replica's whole reply for as long as the migration is paused.
            self.from = Bytes::copy_from_slice(&next);
            return;
        }
        self.passes += 1;
        self.left_before = std::mem::take(&mut self.left);
        self.is_done = self.rewritten == self.rewritten_before && self.pass_began >= self.known_since + SETTLED;
        if !self.is_done {
            probe("backfill: another pass begins");
            (self.from, self.seen, self.rewritten_before, self.pass_began) = (Bytes::new(), 0, self.rewritten, now);
        }
    }
}

impl Migrations {
    /// This node's progress on a keyspace's active migration.
    pub(crate) fn status(&self, keyspaces: &Keyspaces, name: &str) -> Option<MigrationState> {
        let migration = keyspaces.migration(name)?;
        let all = self.0.lock();
        let progress = all.get(name).filter(|progress| progress.id == migration.id);
        Some(MigrationState {
            number: migration.number,
            is_undone: migration.is_undone,
            is_paused: migration.is_paused,
            is_rewriting: progress.is_some(),
            seen: progress.map_or(0, |progress| progress.seen),
            rewritten: progress.map_or(0, |progress| progress.rewritten),
            is_done: progress.is_some_and(|progress| progress.is_done),
            passes: progress.map_or(0, |progress| progress.passes),
        })
    }

    /// A keyspace's schema versions, and what this node's backfill has left unconverted.
    pub(crate) fn report(&self, catalog: &Keyspaces, name: &str) -> MigrationReport {
        let versions = SchemaVersions::of(Definition { name, catalog });
        let open = catalog.migration(name);
        let all = self.0.lock();
        let progress = all.get(name).filter(|progress| open.is_some_and(|open| progress.id == open.id));
        let Left { count, examples } = progress.map(|progress| progress.left_before.clone()).unwrap_or_default();
        let mut report = MigrationReport::default();
        report.schema_version = versions.number(versions.target);
        report.other_schema_version = open.map(|_| versions.number(versions.target.other()));
        report.unconverted = count;
        report.examples = examples;
        report
    }
}

/// Runs backfills while this node is the metadata leader. It sleeps as long as it works, leaving half of the disk time to clients.
pub(crate) struct Backfill {
    pub(crate) context: Arc<NodeContext>,
    pub(crate) group: Group,
    pub(crate) migrations: Arc<Migrations>,
}

impl Worker for Backfill {
    const KIND: WorkerKind = WorkerKind::Backfill;

    async fn step(&mut self) -> Next {
        let clock = self.context.world.clock();
        let keyspaces = self.group.keyspaces();
        let began = clock.now();
        let open: Vec<&str> = keyspaces.names().filter(|name| keyspaces.migration(name).is_some()).collect();
        if open.is_empty() {
            self.group.keyspaces_changed(&keyspaces).await;
            return Next::Continue;
        }
        let mut pause = PAUSE;
        if self.group.view().status.role == "leader" {
            for name in open {
                match Box::pin(self.reshape_page(name, &keyspaces)).await {
                    Ok(true) => pause = clock.now().saturating_since(began).max(PAUSE_MIN),
                    Ok(false) => {}
                    Err(error) => report_failure(&self.context, "migrating documents", &error.code),
                }
            }
        }
        Next::Sleep(pause)
    }
}

impl Backfill {
    /// Scans a page and rewrites its old documents. Returns whether to continue at once.
    async fn reshape_page(&self, name: &str, keyspaces: &Keyspaces) -> Result<bool, Error> {
        let Some(migration) = keyspaces.migration(name).filter(|migration| !migration.is_paused) else {
            return Ok(false);
        };
        let now = self.context.world.clock().now();
        let mut progress = {
            let mut all = self.migrations.0.lock();
            let known = all.entry(name.to_string()).or_insert_with(|| Progress::new(migration.id, now));
            if known.id != migration.id {
                *known = Progress::new(migration.id, now);
            }
            known.clone()
        };
        if progress.is_done {
            return Ok(false);
        }
        let resolve = || {
            let keyspace = name.to_string();
            let level = Level::OF_KEYSPACE;
            self.context.resolve(Route {
                caller: (0, 0),
                keyspace,
                keyspace_id: None,
                level,
                timeout: TIMEOUT,
                access: Access::Write,
            })
        };
        let from = progress.from.clone();
        let is_small = self.context.world.buggify().fires_one_in(2, "a migration looks at a few documents at a time");
        let limit = if is_small { 2 } else { PAGE };
        let listing = Listing { from, limit, is_agreed: true, ..Listing::default() };
        let Listed { rows, next, .. } = scan(&self.context, &resolve().await?, &listing).await.completed.result?;
        progress.seen += rows.len() as u64;
        let versions = SchemaVersions::of(Definition { name, catalog: keyspaces });
        let feed = keyspaces.feed(name).filter(|feed| feed.id().is_some() && progress.passes == 0);
        let republishes =
            feed.is_some_and(|feed| migration.is_undone || feed.reversed_migration == Some(migration.number));
        let mut old = Vec::new();
        for (key, Versioned { value: document, .. }) in rows {
            match versions.migrate(&document) {
                Ok(None) if !(republishes && versions.other_form(&document).is_some()) => {}
                Ok(_) => old.push(key),
                Err(reason) => progress.left.note(&key, reason),
            }
        }
        let rewrite = async |key: Bytes| {
            let wanted = |rules| Ok(Wanted::Change(conversion(&rules, republishes)));
            propose(&self.context, &resolve().await?, key, wanted).await.completed.result
        };
        for keys in old.chunks(AT_ONCE.get()) {
            probe("backfill: documents are converted");
            let results = together(keys.iter().map(|key| Box::pin(rewrite(key.clone()))).collect()).await;
            for (key, result) in keys.iter().zip(results) {
                // The others may have crowded it out, and would do so again if the whole page were repeated.
                if result.is_err() {
                    Box::pin(rewrite(key.clone())).await?;
                }
                progress.rewritten += 1;
            }
        }
        // After a pass that rewrote nothing, only time is missing.
        let is_busy = next.is_some() || progress.rewritten > progress.rewritten_before;
        progress.advance(next, self.context.world.clock().now());
        let mut all = self.migrations.0.lock();
        all.insert(name.to_string(), progress);
        Ok(is_busy)
    }
}

/// Converts whatever is stored when the proposal is made: a client may have written since the scan.
fn conversion(rules: &Rules, republishes: bool) -> Update {
    let versions = SchemaVersions::of(rules.definition().expect("a document keyspace has a name"));
    Update::new(move |current| match current.value.as_ref().map(|stored| versions.migrate(stored)) {
        Some(Ok(value @ Some(_))) => Effect::Write(Written { value, warnings: Vec::new() }),
        Some(Ok(None)) if republishes => Effect::Write(Written { value: current.value.clone(), warnings: Vec::new() }),
        _ => Effect::Differs,
    })
}
