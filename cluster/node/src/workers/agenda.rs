//! Works off this replica's agenda (`replica/indexes/agenda.rs`), and so finishes what other nodes have left undone.
//!
//! | row | the partition's proposer | any replica, once the row has not changed for some passes |
//! |---|---|---|
//! | a transaction record | | asks the coordinator; without one, decides and resolves the transaction |
//! | has an outbox | publishes it | has it proposed again, which reminds the proposer and repairs this replica |
//! | has expired | deletes it, which the feed then gets | the same |
//!
//! A chosen row is on a majority, so some live replica has it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_group::Group;
use stormglass_world::{Clock, Limit, World, probe};

use crate::context::NodeContext;
use crate::coordinator::Coordinator;
use crate::flow::SLOW_MIN;
use crate::interceptor::WorkerKind;
use crate::internal_keys;
use crate::metadata::TRANSACTIONS;
use crate::outcome::Error;
use crate::register::Upkeep;
use crate::replica::Due;
use crate::replication::Store;
use crate::replication::transactions::finish_abandoned;
use crate::rpc::together;
use crate::versioning::Stamp;
use crate::worker::{Next, Worker};

const PAUSE_MILLIS: Limit<u64> = Limit::new("milliseconds between passes over the agenda", 400, 20);

/// Deleted entries slow a scan until they are compacted. The pause is at least this many times the time of the scans.
const THROTTLE: u32 = 20;

/// The rows that a pass takes from one partition, and that it works on at a time.
const ROWS_MAX: usize = 128;
const AT_ONCE: usize = 32;

/// How many passes a replica leaves a row to others.
const RECORD_PASSES: u32 = 1;
const ROW_PASSES: u32 = 4;

/// A large row is left to them for longer, and so is every row while takeovers are slow.
const BYTES_PER_PASS: usize = 32 << 10;
const BACKOFF_MAX: u32 = 3;

/// The rows that one pass takes over from others. It keeps a backlog of the publisher from causing further load.
const TAKEN_OVER_MAX: usize = 128;

/// A keyspace id and a key.
type Row = (u32, Bytes);

pub(crate) struct Agenda {
    context: Arc<NodeContext>,
    group: Group,
    /// The rows of the last pass, and for how many passes each has had this stamp.
    seen: BTreeMap<Row, (Stamp, u32)>,
    /// How often the wait before a takeover has doubled.
    backoff: u32,
}

/// What one pass has found.
#[derive(Default)]
struct Pass {
    seen: BTreeMap<Row, (Stamp, u32)>,
    expired: Vec<Row>,
    /// With the number of passes.
    lingering: Vec<(u32, Row)>,
    has_more: bool,
}

impl Agenda {
    pub(crate) fn new(context: Arc<NodeContext>, group: Group) -> Self {
        Self { context, group, seen: BTreeMap::new(), backoff: 0 }
    }

    async fn scan(&self, coordinator: &Coordinator, pass: &mut Pass) {
        let (placement, replica) = (coordinator.placement(), coordinator.replica());
        let has_records = replica.model().is_internal();
        // An entry that is due at once has the time 0.
        let now_micros = coordinator.time_of_most().micros.max(1);
        for partition in placement.held_by(coordinator.node()) {
            let is_own = coordinator.proposes_for(partition);
            let due = replica.due(partition, now_micros, ROWS_MAX).await.unwrap_or_default();
            pass.has_more |= is_own && due.len() == ROWS_MAX && due.iter().any(|due| due.is_expiry);
            for Due { key, stamp, bytes, is_expiry } in due {
                let row = (placement.keyspace(), key);
                let passes = self.seen.get(&row).filter(|seen| seen.0 == stamp).map_or(0, |seen| seen.1 + 1);
                if is_own && is_expiry {
                    pass.expired.push(row);
                    continue;
                }
                if is_own && !has_records {
                    coordinator.note_unpublished(&row.1);
                }
                if passes
                    >= if has_records {
                        RECORD_PASSES
                    } else {
                        (ROW_PASSES << self.backoff) + (bytes / BYTES_PER_PASS) as u32
                    }
                {
                    pass.lingering.push((passes, row.clone()));
                }
                pass.seen.insert(row, (stamp, passes));
            }
        }
    }

    async fn attend(&self, (keyspace, key): &Row) -> Result<(), Error> {
        let Some(store) = Store::numbered(&self.context, *keyspace, None).await? else { return Ok(()) };
        match internal_keys::transaction_of(key).filter(|_| store.target.keyspace == TRANSACTIONS) {
            Some(id) => finish_abandoned(&self.context, id).await,
            None => {
                probe("agenda: a row is proposed again for its feed");
                store.upkeep(key.clone(), Upkeep::Rewrite).await
            }
        }
    }
}

impl Worker for Agenda {
    const KIND: WorkerKind = WorkerKind::Agenda;

    async fn step(&mut self) -> Next {
        let catalog = self.group.keyspaces();
        let feeds = catalog.tracked().filter_map(|(id, tracking)| tracking.feed.map(|_| id));
        let keyspaces: Vec<u32> =
            catalog.get(TRANSACTIONS).map(|records| records.id).into_iter().chain(feeds).collect();
        if keyspaces.is_empty() {
            self.group.keyspaces_changed(&catalog).await;
            return Next::Continue;
        }
        let context = self.context.clone();
        let (began, mut pass) = (context.world.clock().now(), Pass::default());
        for id in keyspaces {
            let Some(coordinator) = context.coordinator_for(id) else { continue };
            self.scan(&coordinator, &mut pass).await;
        }
        let scanning = context.world.clock().now().saturating_since(began);
        // The longest wait first. A row that was tried starts anew, so one that keeps failing holds up no other.
        pass.lingering.sort_by_key(|(passes, _)| std::cmp::Reverse(*passes));
        let mut rows = Vec::from_iter(pass.lingering.into_iter().take(TAKEN_OVER_MAX).map(|(_, row)| row));
        rows.iter().for_each(|row| _ = pass.seen.remove(row));
        rows.append(&mut pass.expired);
        self.seen = pass.seen;
        let mut has_failed = false;
        for rows in rows.chunks(AT_ONCE) {
            let results = together(rows.iter().map(|row| Box::pin(self.attend(row))).collect()).await;
            has_failed |= results.iter().any(Result::is_err);
        }
        if !rows.is_empty() || self.seen.is_empty() {
            let is_slow = !rows.is_empty() && context.world.clock().now().saturating_since(began) > scanning + SLOW_MIN;
            self.backoff = if is_slow { (self.backoff + 1).min(BACKOFF_MAX) } else { 0 };
        }
        let pause = Duration::from_millis(PAUSE_MILLIS.get());
        Next::Sleep(if pass.has_more && !has_failed { pause / 8 } else { pause.max(scanning * THROTTLE) })
    }
}
