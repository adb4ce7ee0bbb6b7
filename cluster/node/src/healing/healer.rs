//! Rebuilds the key ranges of quarantined blocks.
//!
//! ```text
//!   quarantined in epoch 7 ─▶ fence: epoch 8 ─▶ rows from all other serving replicas, the rest derived ─▶ `replica/rebuild.rs`
//! ```
//!
//! The fence is the same as for a new disk. A write that this replica acknowledged in epoch 7 is either on a source when that is read
//! in epoch 8, or never reaches its quorum. CASPaxos promises from epoch 7 no longer apply.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::QuarantinedBlock;
use stormglass_group::Group;
use stormglass_world::{Clock, Tasks, World, probe};

use super::{Content, region, sources};
use crate::context::NodeContext;
use crate::coordinator::Coordinator;
use crate::hints::Hints;
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::metadata::{Answer, Command, Conflict, Keyspaces, Plan, Request, is_internal};
use crate::outcome::{Error, ErrorCode};
use crate::replica::rebuild::{Candidates, Replacement};
use crate::replica::{
    IndexWork, PREFIX_BYTES, Replica, SYSTEM_KEYSPACE, catalogue_key, engine_key, forget_entries_of_keyspace,
    generation, system_key,
};
use crate::ring::{DATA_KEYSPACE, PartitionId};
use crate::startup::ownership;
use crate::wire::ReplicaFill;
use crate::workers::recheck::Recheck;
use crate::world::NodeId;

/// For a request to the metadata group, or for a page. Doubled for each further attempt at a page.
const TIMEOUT: Duration = Duration::from_secs(2);
const PAGE_ATTEMPTS: u32 = 3;
const PAUSE: Duration = Duration::from_millis(100);

const GIVE_UP: &str = "restore a backup or run `stormglass scrub --accept-loss`";

/// Greater than every engine key of a node.
const LAST_KEY: &[u8] = &[u8::MAX; PREFIX_BYTES];

/// The blocks that are being rebuilt, and the newest epoch in which one of them may have served.
#[derive(Debug, Default)]
pub(crate) struct Healer {
    known: BTreeSet<(PathBuf, u64)>,
    served_in: u64,
    fences: u64,
    /// Whether all marked indexes have been swept. Marks outlast a restart.
    is_swept: bool,
}

/// One pass over all quarantined ranges.
struct Pass<'a> {
    context: &'a Arc<NodeContext>,
    group: &'a Group,
    hints: &'a Hints,
    keyspaces: Arc<Keyspaces>,
    accepts_loss: bool,
    /// Nodes that are not contacted again in this pass.
    unreachable: BTreeSet<NodeId>,
    /// The keyspaces whose loss this pass has reported.
    reported: BTreeSet<u32>,
}

impl Healer {
    /// Rebuilds what it can, and returns the first obstacle. No scrub may run meanwhile: its findings would not be fenced.
    pub(crate) async fn heal(
        &mut self,
        context: &Arc<NodeContext>,
        hints: &Hints,
        blocks: &[QuarantinedBlock],
        accepts_loss: bool,
    ) -> Result<(), String> {
        let group = &context.group;
        let known: BTreeSet<_> = blocks.iter().map(|block| (block.file.clone(), block.offset)).collect();
        if !known.is_subset(&self.known) {
            self.served_in = context.coordinator().placement().epoch();
        }
        self.known = known;
        let damaged = blocks.iter().filter(|block| block.is_confirmed || accepts_loss);
        let mut ranges: Vec<_> = damaged.flat_map(|block| block.ranges.clone()).collect();
        if ranges.is_empty() && blocks.iter().any(|block| !block.ranges.is_empty()) {
            probe("healing: a block whose reads differ is kept");
            return Err(format!("its reads differ, so the stored data may be intact; if that lasts, {GIVE_UP}"));
        } else if ranges.is_empty() {
            return Ok(());
        }
        let mut recheck = Recheck::new(blocks.len(), context.world.clock().now());
        let Some(fenced) = recheck.during(context, self.fence(context, group)).await else { return Ok(()) };
        fenced?;
        context.coordinator().replica().enter().await.map_err(|refusal| refusal.message)?;
        self.is_swept = false;
        // In key order: rows need the system records, and index entries need the rows.
        ranges.sort();
        let mut pass = Pass {
            context,
            group,
            hints,
            keyspaces: group.keyspaces(),
            accepts_loss,
            unreachable: BTreeSet::new(),
            reported: BTreeSet::new(),
        };
        let layout = pass.layout();
        let partitions = context.coordinator().placement().partitions();
        let mut result = Ok(());
        for (mut start, end) in ranges {
            let end = end.unwrap_or(Bytes::from_static(LAST_KEY));
            while start < end {
                let (found, next) = region(&start, &layout, partitions);
                let next = next.filter(|next| *next < end).unwrap_or(end.clone());
                let rebuilt = pass.rebuild(found, start..next.clone(), &mut recheck).await;
                recheck.run_if_due(context).await;
                if recheck.has_released() {
                    probe("healing: a released block ends a pass");
                    return result;
                }
                result = result.and(rebuilt);
                start = next;
            }
        }
        result
    }

    /// Deletes the index entries that were unreadable when their rows were rebuilt. After a failure, the next call tries again.
    pub(crate) async fn sweep_indexes(&mut self, context: &NodeContext) {
        let group = &context.group;
        if self.is_swept || group.view().status.epoch == 0 {
            return;
        }
        let mut is_swept = true;
        for keyspace in indexed_keyspaces(&group.keyspaces()) {
            is_swept &= match context.coordinator_for(keyspace) {
                Some(coordinator) => coordinator.replica().sweep_entries().await == Ok(true),
                None => false,
            };
        }
        self.is_swept = is_swept;
    }

    /// Ensures that this node has applied an epoch after `served_in` that concerns all keyspaces.
    async fn fence(&mut self, context: &NodeContext, group: &Group) -> Result<(), String> {
        let clock = context.world.clock();
        let placement = group.placement();
        let after_epoch = placement.epoch();
        if placement.cluster_wide_epoch() <= self.served_in {
            self.fences += 1;
            let client = context.world.rng(&format!("healing fence {}", self.fences)).next_u64();
            let read = Request::Read { prefix: "placement".to_string(), after: String::new(), stale: false };
            if let Ok(Answer::Documents { mut documents, .. }) = group.execute(read, (client, 0), TIMEOUT).await
                && let Some(Ok(Plan { nodes, replication, epoch, .. })) =
                    documents.remove("placement").map(serde_json::from_value)
                && epoch == after_epoch
            {
                probe("healing: a new epoch is requested as a fence");
                // Refused if another change came first. If that is no fence, the next pass asks again.
                let place = Request::Change(Command::Place { after_epoch, nodes, replication });
                let _ = group.execute(place, (client, 1), TIMEOUT).await;
            }
        }
        let deadline = clock.now() + TIMEOUT;
        while group.view().status.epoch.min(group.placement().cluster_wide_epoch()) <= self.served_in {
            if clock.now() >= deadline {
                return Err("waiting for the metadata group to start a new epoch".to_string());
            }
            clock.sleep_until(clock.now() + PAUSE).await;
        }
        Ok(())
    }
}

fn indexed_keyspaces(keyspaces: &Keyspaces) -> impl Iterator<Item = u32> {
    let names = keyspaces.names().filter(|name| keyspaces.can_have_indexes(name));
    names.filter_map(|name| Some(keyspaces.get(name)?.id))
}

impl Pass<'_> {
    fn layout(&self) -> BTreeMap<u32, Content> {
        let rows = self.keyspaces.numbers().map(|(id, _)| id).chain([DATA_KEYSPACE]).map(|id| (id, Content::Rows(id)));
        // Any named keyspace may have an agenda.
        let entries = self.keyspaces.numbers().map(|(id, _)| (Replica::index_prefix(id), Content::IndexEntries(id)));
        rows.chain(entries).chain([(SYSTEM_KEYSPACE, Content::System)]).collect()
    }

    fn coordinator(&self, keyspace: u32) -> Result<Arc<Coordinator>, String> {
        self.context.coordinator_for(keyspace).ok_or_else(|| format!("keyspace {keyspace} is unavailable"))
    }

    async fn rebuild(
        &mut self,
        region: Option<(Content, PartitionId)>,
        mut range: Range<Bytes>,
        recheck: &mut Recheck,
    ) -> Result<(), String> {
        let mut candidates = Candidates::new();
        match region {
            Some((Content::System, _)) => return self.rebuild_system(range).await,
            Some((Content::Rows(keyspace), partition)) => {
                let coordinator = self.coordinator(keyspace)?;
                coordinator.replica().mark_unreadable_entries(partition).await.map_err(|refusal| refusal.message)?;
                let entries = coordinator.replica().entries_of_rows(partition, &range).await;
                let entries = entries.map_err(|error| error.to_string())?;
                while !range.is_empty() {
                    range.start = self
                        .rebuild_page((keyspace, partition), range.clone(), &entries, recheck)
                        .await
                        .map_err(|reason| {
                            let name = self.keyspaces.name_of(keyspace).map(|name| format!(" of keyspace `{name}`"));
                            format!("cannot rebuild partition {partition}{}: {reason}", name.unwrap_or_default())
                        })?;
                }
                return Ok(());
            }
            Some((Content::IndexEntries(keyspace), partition)) => {
                probe("healing: index entries are derived again");
                let derived = self.coordinator(keyspace)?.replica().derive_entries(partition, &range).await;
                let derived = derived.map_err(|refusal| refusal.message)?;
                candidates.extend(derived.into_iter().map(|key| (key, vec![Bytes::new()])));
            }
            None => {}
        }
        let coordinator = self.context.coordinator();
        coordinator
            .replica()
            .replace_range(range, &candidates, Replacement::Derived)
            .await
            .map_err(|refusal| refusal.message)
    }

    /// Rebuilds as many rows as one page of every source covers, and returns the key after them.
    async fn rebuild_page(
        &mut self,
        (keyspace, partition): (u32, PartitionId),
        mut range: Range<Bytes>,
        index_entries: &Candidates,
        recheck: &mut Recheck,
    ) -> Result<Bytes, String> {
        let coordinator = self.coordinator(keyspace)?;
        let node = self.context.config.node;
        // A block of a small table spans partitions that this node does not hold.
        let (nodes, suffice) = match coordinator.placement().is_retained_by(partition, node) {
            true => sources(&coordinator.placement().configuration(partition), node),
            false => (Vec::new(), true),
        };
        if !suffice && !self.accepts_loss {
            probe("healing: too few replicas hold a range");
            return Err(format!("too few other replicas hold it; {GIVE_UP}"));
        }
        let from = range.start.slice(PREFIX_BYTES.min(range.start.len())..);
        let request = ReplicaRequest::Fill(ReplicaFill { partition: u32::from(partition.0), from });
        let mut candidates = Candidates::new();
        let mut watermark = 0;
        let mut may_lose_rows = !suffice;
        for node in nodes {
            let page = recheck.during(self.context, self.read_page(&coordinator, node, &request)).await;
            let page = match page.ok_or("a quarantined block was released")? {
                Ok(page) => page,
                Err(_) if self.accepts_loss => {
                    may_lose_rows = true;
                    continue;
                }
                Err(failure) if failure.code == ErrorCode::CorruptData => {
                    return Err(format!("it is corrupt on {node} too; if that lasts, {GIVE_UP}"));
                }
                Err(failure) => {
                    probe("healing: a source fails to send a page");
                    return Err(format!("{node}: {}", failure.message));
                }
            };
            if page.newer_epoch > 0 {
                return Err("the placement has changed".to_string());
            }
            if !page.complete_until.is_empty() {
                range.end = range.end.min(engine_key(keyspace, partition, &page.complete_until));
            }
            watermark = watermark.max(page.compared.map_or(0, |compared| compared.closed));
            watermark = watermark.max(coordinator.replica().watermarks().of((keyspace, partition)).closed);
            for row in page.rows {
                candidates.entry(engine_key(keyspace, partition, &row.key)).or_default().push(row.row);
            }
        }
        if may_lose_rows {
            self.report_loss(keyspace).await?;
        }
        let replica = coordinator.replica();
        let end = range.end.clone();
        for (row, _) in index_entries.range(range.clone()) {
            candidates.entry(row.clone()).or_default();
        }
        let record = self.keyspaces.name_of(keyspace).and_then(|name| self.keyspaces.get(name));
        let keeps_siblings = record.is_some_and(|record| record.conflict == Conflict::Siblings);
        let replacement = Replacement::Rows { partition, watermark, keeps_siblings, index_entries };
        replica.replace_range(range, &candidates, replacement).await.map_err(|refusal| refusal.message)?;
        Ok(end)
    }

    /// Feeds and unique indexes must learn of a loss before the range serves again.
    async fn report_loss(&mut self, id: u32) -> Result<(), String> {
        let catalog = self.group.keyspaces();
        let matters = catalog.tracking(id).is_some() || catalog.name_of(id).is_some_and(is_internal);
        if matters && !self.reported.contains(&id) {
            let report = Request::Change(Command::ReportLoss { id });
            let reported = self.group.execute(report, self.context.transactions.new_caller(), TIMEOUT).await;
            reported.map_err(|error| format!("the loss cannot be recorded: {}", error.message))?;
            self.reported.insert(id);
        }
        Ok(())
    }

    /// A page, or a reply that names a newer epoch.
    async fn read_page(
        &mut self,
        coordinator: &Coordinator,
        node: NodeId,
        request: &ReplicaRequest,
    ) -> Result<ReplicaReply, Error> {
        let clock = self.context.world.clock();
        let mut refusal = None;
        let attempts = if self.unreachable.contains(&node) { 0 } else { PAGE_ATTEMPTS };
        for attempt in 0..attempts {
            match coordinator.ask_one(node, request, TIMEOUT * (1 << attempt)).await {
                Some(reply) if reply.refused.is_none() || reply.newer_epoch > 0 => return Ok(reply),
                reply => refusal = reply.and_then(|reply| reply.refused),
            }
            // Retry now only if the source would otherwise be skipped; else the next pass is soon enough.
            if refusal.is_some() && !self.accepts_loss {
                break;
            }
            clock.sleep_until(clock.now() + PAUSE).await;
        }
        self.unreachable.extend(refusal.is_none().then_some(node));
        Err(refusal.unwrap_or_else(|| Error::not_applied(ErrorCode::Timeout, "no response")))
    }

    /// Every system record that safety depends on must be a candidate here, except the placement, which the fence has rewritten.
    /// The others (hints, progress, repair history) are dropped.
    async fn rebuild_system(&self, range: Range<Bytes>) -> Result<(), String> {
        probe("healing: system records are rebuilt");
        let coordinator = self.context.coordinator();
        let replica = coordinator.replica();
        let placement = coordinator.placement();
        // Greater than any count from before the fence.
        let generation = Bytes::copy_from_slice(&(placement.epoch() << 32).to_be_bytes());
        let mut records = replica.watermarks().records();
        records.extend(placement.all().map(|partition| (generation::key(partition), generation.clone())));
        records.push((system_key(b"owner"), ownership::of_group(self.context.config.node).into()));
        let mut candidates: Candidates = records.into_iter().map(|(key, value)| (key, vec![value])).collect();
        let catalogues = indexed_keyspaces(&self.keyspaces).map(|keyspace| (catalogue_key(keyspace), keyspace));
        let catalogues: BTreeMap<_, _> = catalogues.filter(|(key, _)| range.contains(key)).collect();
        candidates.extend(catalogues.keys().map(|key| (key.clone(), Vec::new())));
        let reset_indexes = |key: &Bytes, batch| match catalogues.get(key) {
            Some(keyspace) => forget_entries_of_keyspace(*keyspace, batch),
            None => batch,
        };
        let replaced = replica.replace_range(range, &candidates, Replacement::DerivedWith(&reset_indexes)).await;
        self.hints.note_loss();
        for (key, keyspace) in catalogues {
            if matches!(replica.db().get(&key).await, Ok(None)) {
                let build = build_indexes(self.context.clone(), self.group.clone(), keyspace);
                drop(self.context.world.tasks().spawn("rebuilding indexes", build));
            }
        }
        replaced.map_err(|refusal| refusal.message)
    }
}

/// Builds the indexes of a keyspace whose catalogue was lost. The regular builder wakes only when keyspaces change.
async fn build_indexes(context: Arc<NodeContext>, group: Group, keyspace: u32) {
    let keyspaces = group.keyspaces();
    let clock = context.world.clock();
    let Some(name) = keyspaces.name_of(keyspace) else { return };
    let wanted: Vec<_> = keyspaces.indexes(name).iter().map(|(_, index)| (index.id, index.on.definition())).collect();
    while Arc::ptr_eq(&keyspaces, &group.keyspaces())
        && let Some(coordinator) = context.coordinator_for(keyspace)
    {
        let began = clock.now();
        let pause = match coordinator.replica().keep_indexes(&wanted).await {
            Ok(IndexWork::Done) => return,
            Ok(IndexWork::More) => clock.now().saturating_since(began),
            Err(_) => PAUSE,
        };
        clock.sleep_until(clock.now() + pause).await;
    }
}
