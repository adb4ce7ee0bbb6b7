//! Online document migrations. Readers see the new schema version immediately, while a backfill rewrites the stored documents.
//!
//! ```text
//!   read    {"town": "Oslo"} ─▶ migration 3 is active ─▶ {"address": {"city": "Oslo"}}         whichever version is stored
//!   write   either version ─▶ the new one is stored
//!   pass    the metadata leader scans all documents and rewrites old ones with compare-and-set
//! ```
//!
//! Another proposer may complete a write that began before the migration, storing an old document where the scan has already passed.
//! So the migration ends only after a pass that started late enough and rewrote nothing.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant};

use super::Shared;
use super::keyspaces::{Addressed, Asked};
use crate::coordinator::{Failure, Level, Listed, Listing};
use crate::documents::{Reshape, reshaped};
use crate::limits::MAX_TIMEOUT_MICROS;
use crate::metadata::{Group, Keyspaces, Kind};
use crate::register::{Condition, Wanted};
use crate::rpc::together;
use crate::wire::MigrationState;
use crate::world::{ClientId, ClusterWorld};

/// Documents per scan page.
const PAGE: usize = 200;

/// Documents rewritten concurrently. Each rewrite mostly waits for disk I/O.
const AT_ONCE: usize = 32;

/// The timeout for reading a page or rewriting a document.
const PATIENCE: Duration = Duration::from_secs(5);

/// How long requests from before a migration may still store documents: the maximum request timeout.
const SETTLED: Duration = Duration::from_micros(MAX_TIMEOUT_MICROS);

/// The minimum pause between pages, which take almost no time when the data is in memory.
const MOMENT: Duration = Duration::from_millis(2);

/// The polling interval, and the retry delay after a failure.
const PAUSE: Duration = Duration::from_secs(1);

/// The progress of active migrations, by keyspace.
#[derive(Debug, Default)]
pub(super) struct Reshaping(Mutex<BTreeMap<String, Progress>>);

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
}

impl Progress {
    fn new(id: u64, now: Instant) -> Self {
        let (seen, rewritten, rewritten_before, passes) = (0, 0, 0, 0);
        let from = Bytes::new();
        Self { id, known_since: now, pass_began: now, from, seen, rewritten, rewritten_before, passes, is_done: false }
    }

    /// Advances past a page. The pass ends if there is no `next` page.
    fn advance(&mut self, next: Option<Bytes>, now: Instant) {
        if let Some(next) = next {
            self.from = next;
            return;
        }
        self.passes += 1;
        self.is_done = self.rewritten == self.rewritten_before && self.pass_began >= self.known_since + SETTLED;
        if !self.is_done {
            (self.from, self.seen, self.rewritten_before, self.pass_began) = (Bytes::new(), 0, self.rewritten, now);
        }
    }
}

/// The schema version in which clients currently see a keyspace's documents, regardless of what is stored.
#[derive(Debug, Clone, Default)]
pub(super) struct Shape(Option<(u64, Arc<Vec<Reshape>>)>);

impl Shape {
    /// The version number; 0 if documents are served as stored.
    pub(super) fn number(&self) -> u64 {
        self.0.as_ref().map_or(0, |(number, _)| *number)
    }

    pub(super) fn of(&self, document: Bytes) -> Bytes {
        let changed = self.0.as_ref().and_then(|(_, changes)| reshaped(&document, changes));
        changed.unwrap_or(document)
    }
}

impl<W: ClusterWorld> Shared<W> {
    /// The schema version for a client request.
    pub(super) fn shape(&self, addressed: &Addressed<W>) -> Shape {
        if addressed.kind != Kind::Document {
            return Shape::default();
        }
        let keyspaces = self.group.as_ref().map(|group| group.keyspaces()).unwrap_or_default();
        let open = keyspaces.migration(&addressed.name);
        Shape(open.map(|open| (open.id, Arc::new(open.wanted()))))
    }

    /// This node's progress on a keyspace's active migration.
    pub(super) fn tell_migration(&self, name: &str) -> Option<MigrationState> {
        let keyspaces = self.group.as_ref()?.keyspaces();
        let migration = keyspaces.migration(name)?;
        let all = self.reshaping.0.lock().unwrap_or_else(PoisonError::into_inner);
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

    /// Scans a page and rewrites its old documents. Returns whether there is more to do.
    async fn reshape_page(&self, name: &str, keyspaces: &Keyspaces) -> Result<bool, Failure> {
        let Some(migration) = keyspaces.migration(name).filter(|migration| !migration.is_paused) else {
            return Ok(false);
        };
        let now = self.world.clock().now();
        let mut progress = {
            let mut all = self.reshaping.0.lock().unwrap_or_else(PoisonError::into_inner);
            let known = all.entry(name.to_string()).or_insert_with(|| Progress::new(migration.id, now));
            if known.id != migration.id {
                *known = Progress::new(migration.id, now);
            }
            known.clone()
        };
        if progress.is_done {
            return Ok(false);
        }
        let address = || {
            let (client, request, keyspace) = (ClientId(0), 0, name.to_string());
            self.address(Asked {
                client,
                request,
                keyspace,
                level: Level::OF_KEYSPACE,
                timeout: PATIENCE,
                is_write: true,
            })
        };
        let from = progress.from.clone();
        let is_small = self.world.buggify().fires_one_in(2, "a migration looks at a few documents at a time");
        let limit = if is_small { 2 } else { PAGE };
        let listing = Listing { from, until: Bytes::new(), limit, by: None, is_agreed: true };
        let Listed { rows, next, .. } = self.scan(address().await?, &listing).await.result?;
        progress.seen += rows.len() as u64;
        let changes = migration.wanted();
        let old = rows.into_iter().filter_map(|(key, document)| Some((key, reshaped(&document, &changes)?, document)));
        let mut old = old.peekable();
        while old.peek().is_some() {
            let rewriting = old.by_ref().take(AT_ONCE).map(|(key, new, document)| {
                Box::pin(async {
                    // If the condition fails, a concurrent write has already stored the new version.
                    let wanted = Wanted::Change(Some(new), Some(Condition::Value(document)));
                    let (written, late) = self.agree(address().await?, key, wanted).await;
                    drop(late);
                    written.result
                })
            });
            for written in together(rewriting.collect()).await {
                written?;
                progress.rewritten += 1;
            }
        }
        progress.advance(next, self.world.clock().now());
        let mut all = self.reshaping.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.insert(name.to_string(), progress);
        Ok(true)
    }
}

/// Runs backfills while this node is the metadata leader. It sleeps as long as it works, leaving half of the disk time to clients.
pub(super) async fn keep_shapes<W: ClusterWorld>(shared: Arc<Shared<W>>, group: Group<W>) {
    let clock = shared.world.clock();
    loop {
        let (keyspaces, began) = (group.keyspaces(), clock.now());
        let open: Vec<&str> = keyspaces.names().filter(|name| keyspaces.migration(name).is_some()).collect();
        if open.is_empty() {
            group.keyspaces_changed(&keyspaces).await;
            continue;
        }
        let mut pause = PAUSE;
        if group.view().status.role == "leader" {
            for name in open {
                if let Ok(true) = Box::pin(shared.reshape_page(name, &keyspaces)).await {
                    pause = clock.now().saturating_since(began).max(MOMENT);
                }
            }
        }
        clock.sleep_until(clock.now() + pause).await;
    }
}
