//! Works off this replica's agenda (`replica/indexes/agenda.rs`), and so finishes what other nodes have left undone.
//!
//! | row | the partition's proposer | any replica, once the row has not changed for some passes |
//! |---|---|---|
//! | a transaction record | | asks the coordinator; without one, decides and resolves the transaction |
//! | has an outbox | publishes it | has it proposed again, which reminds the proposer and repairs this replica |
//! | has expired | deletes it, which the feed then gets | the same |
//!
//! A chosen row is on a majority, so some live replica has it. A pass reads only the active ranges (`replica/indexes/active.rs`).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_group::Group;
use stormglass_world::{Clock, Limit, World, probe};

use super::{Next, Worker, report_failure};
use crate::context::NodeContext;
use crate::coordinator::Coordinator;
use crate::coordinator::caspaxos::Store;
use crate::coordinator::transactions::finish_abandoned;
use crate::flow::{Backlogs, SLOW_MIN};
use crate::interceptor::WorkerKind;
use crate::internal_keys;
use crate::metadata::{Keyspaces, TRANSACTIONS};
use crate::outcome::Error;
use crate::register::Upkeep;
use crate::replica::Due;
use crate::ring::PartitionId;
use crate::rpc::together;
use crate::versioning::Stamp;

const PAUSE_MILLIS: Limit<u64> = Limit::new("milliseconds between passes over the agenda", 400, 20);

/// How often all ranges are read. A range stays active if something in it is due before the next time.
const SWEEP_SECONDS: Limit<u64> = Limit::new("seconds between sweeps of all agendas", 600, 2);

/// Deleted entries slow a scan until they are compacted. The pause is this many times the time of the scans, up to a limit:
/// a scan that has met a stalled disk must not delay expiries and abandoned transactions long after the stall.
const THROTTLE: u32 = 20;
const THROTTLE_MAX: Duration = Duration::from_secs(2);

/// The rows that a pass takes from one partition, and that it works on at a time.
const ROWS_MAX: usize = 128;
const AT_ONCE: usize = 32;

/// With more transaction records than this, a pass reads every active partition.
const LISTED_RECORDS_MAX: usize = 1_024;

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
    /// The keyspaces that can have work, and the catalog that they are from.
    keyspaces: BTreeSet<u32>,
    catalog: Arc<Keyspaces>,
    /// When the next sweep is due, and the replica sets of the last one.
    sweep_micros: u64,
    swept_epoch: u64,
}

/// What one pass has found.
#[derive(Default)]
struct Pass {
    seen: BTreeMap<Row, (Stamp, u32)>,
    expired: Vec<Row>,
    /// With the number of passes.
    lingering: Vec<(u32, Row)>,
    has_more: bool,
    backlogs: Backlogs,
}

impl Agenda {
    pub(crate) fn new(context: Arc<NodeContext>, group: Group) -> Self {
        Self {
            context,
            group,
            seen: BTreeMap::new(),
            backoff: 0,
            keyspaces: BTreeSet::new(),
            catalog: Arc::default(),
            sweep_micros: 0,
            swept_epoch: 0,
        }
    }

    /// Makes the ranges of new keyspaces active, and all ranges if a sweep is due or replicas have moved.
    fn activate(&mut self, base: &Coordinator, now_micros: u64) {
        let mut added = BTreeSet::new();
        let catalog = self.group.keyspaces();
        if !Arc::ptr_eq(&catalog, &self.catalog) {
            let feeds = catalog.tracked().filter_map(|(id, tracking)| tracking.feed.map(|_| id));
            let keyspaces: BTreeSet<u32> = feeds.chain(catalog.get(TRANSACTIONS).map(|records| records.id)).collect();
            added = &keyspaces - &self.keyspaces;
            self.keyspaces = keyspaces;
            self.catalog = catalog;
        }
        let placement = base.placement();
        let next_micros = now_micros.saturating_add(SWEEP_SECONDS.get() * 1_000_000);
        // The clock may also have gone back.
        if !(now_micros + 1..=next_micros).contains(&self.sweep_micros)
            || self.swept_epoch != placement.replica_set_epoch()
        {
            self.sweep_micros = next_micros;
            self.swept_epoch = placement.replica_set_epoch();
            added.clone_from(&self.keyspaces);
        }
        let ranges = added.into_iter().flat_map(|id| placement.all().map(move |partition| (id, partition)));
        base.replica().active_ranges.add(ranges);
    }

    /// Reads the active ranges, and removes those that have become idle.
    async fn scan_active(&self, base: &Coordinator, now_micros: u64) -> Pass {
        let mut pass = Pass::default();
        let active = &base.replica().active_ranges;
        let ranges = active.begin_pass(self.context.world.clock().now());
        for of_keyspace in ranges.chunk_by(|((one, _), _), ((next, _), _)| one == next) {
            let ((keyspace, _), _) = of_keyspace[0];
            if !self.keyspaces.contains(&keyspace) {
                of_keyspace.iter().for_each(|(range, _)| active.remove(*range));
                continue;
            }
            let Some(coordinator) = self.context.coordinator_for(keyspace) else { continue };
            // Records are spread over all partitions, and few exist at a time.
            let mut occupied = None;
            if of_keyspace.len() > 1 && coordinator.replica().model().is_internal() {
                occupied = coordinator.replica().partitions_with_entries(LISTED_RECORDS_MAX).await;
            }
            for (range @ (_, partition), may_leave) in of_keyspace.iter().copied() {
                let is_held = coordinator.placement().replicas(partition).contains(&coordinator.node());
                if !is_held || (may_leave && coordinator.replica().is_idle_until(partition, self.sweep_micros).await) {
                    active.remove(range);
                } else if occupied.as_ref().is_none_or(|occupied| occupied.binary_search(&partition).is_ok()) {
                    self.scan(&coordinator, partition, now_micros, &mut pass).await;
                }
            }
        }
        pass
    }

    async fn scan(&self, coordinator: &Coordinator, partition: PartitionId, now_micros: u64, pass: &mut Pass) {
        let has_records = coordinator.replica().model().is_internal();
        let is_own = coordinator.proposes_for(partition);
        let due = coordinator.replica().due(partition, now_micros, ROWS_MAX).await.unwrap_or_default();
        pass.has_more |= is_own && due.len() == ROWS_MAX && due.iter().any(|due| due.is_expiry);
        for Due { key, stamp, version, bytes, is_expiry } in due {
            if has_records {
                pass.backlogs.transactions.add(version.wall_micros());
            } else if !is_expiry {
                pass.backlogs.changes.add(version.wall_micros());
            }
            let row = (coordinator.placement().keyspace(), key);
            let passes = self.seen.get(&row).filter(|seen| seen.0 == stamp).map_or(0, |seen| seen.1 + 1);
            if is_own && is_expiry {
                pass.expired.push(row);
                continue;
            }
            if is_own && !has_records {
                coordinator.note_unpublished(&row.1);
            }
            let patience = if has_records {
                RECORD_PASSES
            } else {
                (ROW_PASSES << self.backoff) + (bytes / BYTES_PER_PASS) as u32
            };
            if passes >= patience {
                pass.lingering.push((passes, row.clone()));
            }
            pass.seen.insert(row, (stamp, passes));
        }
    }

    async fn attend(&self, (keyspace, key): &Row) -> Result<(), Error> {
        let Some(store) = Store::numbered(&self.context, *keyspace, None).await? else { return Ok(()) };
        match internal_keys::transaction_of(key).filter(|_| &*store.target.keyspace == TRANSACTIONS) {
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
        let context = self.context.clone();
        let base = context.coordinator();
        // An entry that is due at once has the time 0.
        let now_micros = base.time_of_most().micros.max(1);
        self.activate(&base, now_micros);
        let publish = |backlogs| *context.flow.backlogs.lock() = backlogs;
        if self.keyspaces.is_empty() {
            publish(Backlogs::default());
            self.group.keyspaces_changed(&self.catalog).await;
            return Next::Continue;
        }
        let began = context.world.clock().now();
        let mut pass = self.scan_active(&base, now_micros).await;
        publish(pass.backlogs);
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
            if let Some(error) = results.into_iter().find_map(Result::err) {
                report_failure(&context, "finishing a transaction, a change or an expiry", &error.code);
                has_failed = true;
            }
        }
        if !rows.is_empty() || self.seen.is_empty() {
            let is_slow = !rows.is_empty() && context.world.clock().now().saturating_since(began) > scanning + SLOW_MIN;
            self.backoff = if is_slow { (self.backoff + 1).min(BACKOFF_MAX) } else { 0 };
        }
        let pause = Duration::from_millis(PAUSE_MILLIS.get());
        let throttled = (scanning * THROTTLE).min(THROTTLE_MAX);
        Next::Sleep(if pass.has_more && !has_failed { pause / 8 } else { pause.max(throttled) })
    }
}
