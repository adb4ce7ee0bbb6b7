//! Cluster-wide scans. Partitions are merged in either key order, the consistency level applies per key, and there is no snapshot.
//!
//! The coordinator requests a page from every node, or from the replicas of a range that lies in few partitions. Once each partition has R responding replicas, it merges the pages up to the earliest
//! page end. A key on which replicas disagree is re-read individually at the requested level, which writes the newest version back. A
//! scan therefore gives each key the same guarantee as a read.
//!
//! ```text
//!   n1  a=5  c=2      k=1 | complete until m
//!   n2  a=5  c=3  f=9     | complete until g        merged up to g: a=5, c (read again), f=9
//! ```
//!
//! An index query is the same scan in index order. Each row is positioned at its matching index entry. A re-read row is positioned by
//! its newest version, or dropped if that no longer matches.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, Instant, Limit, World, probe};

use super::allowance::Allowance;
use super::dead_rows::DeadRun;
use super::quorum::wanted;
use super::read::ReadOperation;
use super::scan_quorum::Through;
use super::{Coordinator, Level, Tried, majority};
use crate::limits::MAX_SCAN_ROWS;
use crate::message::{IndexRange, KeyRange, ReplicaReply, ReplicaRequest, ScanRequest};
use crate::order::Order;
use crate::outcome::{Cause, Error, ErrorCode, Reported};
use crate::register::Current;
use crate::replica::PAGE_BYTES;
use crate::ring::{PartitionId, Placement};
use crate::rpc::together;
use crate::versioning::{self, ReadRow, Siblings, Stamp, Tagged};
use crate::world::NodeId;

/// Keys that are read again concurrently. Every row of a moving partition is read again.
const CONCURRENT_READS: Limit<usize> = Limit::new("rows of a scan read again concurrently", 128, 1);

/// The order and filter of a scan through a secondary index.
pub(crate) trait ScanOrder: std::fmt::Debug + Send + Sync {
    /// The user key of the row at a position.
    fn key_at(&self, position: &Bytes) -> Bytes;

    /// The position of a row; `None` if it does not match.
    fn position_of(&self, key: &Bytes, value: &[u8]) -> Option<Bytes>;

    /// The index and the range of entries that replicas read.
    fn range(&self) -> IndexRange;
    /// The keys to which it is restricted.
    fn keys(&self) -> Option<&KeyRange>;
}

/// Reads the keys of a linearizable keyspace on which the replicas disagree. Their proposer must do that, or it would be preempted.
pub(crate) trait Registers: Sync {
    fn read(&self, key: Bytes, terms: (Level, Duration)) -> RegisterRead<'_>;
}

pub(crate) type RegisterRead<'a> = Pin<Box<dyn Future<Output = Result<Current, Error>> + Send + 'a>>;

/// The parameters of a scan.
#[derive(Debug, Clone, Default)]
pub(crate) struct Listing {
    pub(crate) from: Bytes,
    /// Exclusive; empty for no end.
    pub(crate) until: Bytes,
    pub(crate) limit: usize,
    /// `None` for key order. Otherwise `from` and `until` are positions in this order.
    pub(crate) by: Option<Arc<dyn ScanOrder>>,
    /// Whether the keyspace is linearizable.
    pub(crate) is_agreed: bool,
    pub(crate) order: Order,
    /// Whether a linearizable key that is read again is also proposed again, after its intent has been decided.
    pub(crate) rewrites: bool,
    /// See [`ScanRequest::skipped_from`].
    pub(crate) skipped_from: Option<Bytes>,
}

/// The newest value of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Versioned {
    pub(crate) value: Tagged,
    pub(crate) version: Stamp,
    /// How many concurrent values the key has beside this one.
    pub(crate) other_siblings: usize,
}

impl Versioned {
    /// `None` for a tombstone.
    pub(crate) fn of(row: &ReadRow) -> Option<Self> {
        let other_siblings = row.siblings.as_ref().map_or(0, |siblings| siblings.values().len().saturating_sub(1));
        Some(Self { value: row.tagged()?, version: row.version(), other_siblings })
    }
}

/// A page and its cost.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Listed {
    /// Keys and values in their order.
    pub(crate) rows: Vec<(Bytes, Versioned)>,
    /// The boundary to the next page.
    pub(crate) next: Option<Bytes>,
    /// Nodes whose pages were used, and the rows in them.
    pub(crate) nodes: usize,
    pub(crate) sent: usize,
    pub(crate) read_again: usize,
}

/// One node's page, decoded.
#[derive(Debug, Clone)]
pub(super) struct NodePage {
    pub(super) rows: BTreeMap<Bytes, ReadRow>,
    pub(super) complete_until: Option<Bytes>,
    pub(super) skipped_digest: Option<u64>,
    /// Rows that do not count as the node's vote.
    undecided: BTreeSet<Bytes>,
}

impl Listing {
    /// The user key of the row at this scan position.
    pub(super) fn key(&self, at: &Bytes) -> Bytes {
        self.by.as_ref().map_or_else(|| at.clone(), |by| by.key_at(at))
    }

    /// The scan position of a value; `None` if it does not match the query.
    fn place(&self, key: &Bytes, value: &[u8]) -> Option<Bytes> {
        self.by.as_ref().map_or_else(|| Some(key.clone()), |by| by.position_of(key, value))
    }

    /// Whether a page that ends at `next` covers this position.
    pub(crate) fn covers(&self, position: &Bytes, next: Option<&Bytes>) -> bool {
        let (from, until) = self.order.up_to((self.from.clone(), self.until.clone()), next);
        from <= *position && (until.is_empty() || *position < until)
    }

    /// The partitions that it reads.
    pub(super) fn partitions(&self, placement: &Placement) -> impl Iterator<Item = PartitionId> + Clone + use<> {
        match (&self.by, &self.skipped_from, self.order) {
            (Some(by), ..) => {
                by.keys().map_or(placement.of_range(&[], &[]), |keys| placement.of_range(&keys.from, &keys.until))
            }
            (None, Some(start), Order::Ascending) => placement.of_range(start, &self.until),
            (None, Some(start), Order::Descending) => placement.of_range(&self.from, start),
            (None, None, _) => placement.of_range(&self.from, &self.until),
        }
    }

    pub(super) fn ask(&self) -> ReplicaRequest {
        ReplicaRequest::Scan(ScanRequest {
            from: self.from.clone(),
            until: self.until.clone(),
            limit: self.limit as u32,
            is_linearizable: self.is_agreed,
            index: self.by.as_ref().map(|by| Box::new(by.range())),
            order: self.order,
            skipped_from: self.skipped_from.clone(),
        })
    }
}

/// What is known of one key after merging.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Merged {
    /// Enough replicas hold this version.
    Agreed(Bytes, Option<Versioned>),
    /// Too few replicas hold the newest version, or it is not settled. The key must be re-read.
    Differs(Bytes),
}

impl Coordinator {
    /// Reads one page.
    pub(crate) async fn scan(
        &self,
        listing: &Listing,
        (level, timeout): (Level, Duration),
        registers: &dyn Registers,
    ) -> Tried<Listed> {
        let mut newer_epoch = None;
        let result = self.scan_past_dead_rows((listing, registers), (level, timeout), &mut newer_epoch).await;
        Tried { completed: Reported::new(result, None), newer_epoch }
    }

    /// Examines up to `listing.limit` keys, and returns up to `limit` rows. It checks and extends `dead`.
    pub(super) async fn scan_in_epoch(
        &self,
        (listing, registers): (&Listing, &dyn Registers),
        (limit, dead): (usize, &mut DeadRun),
        (level, timeout): (Level, Duration),
        newer_epoch: &mut Option<u64>,
    ) -> Result<Listed, Error> {
        if limit == 0 || limit > MAX_SCAN_ROWS {
            return Err(Error::invalid_request(format!(
                "invalid page size {limit}: expected 1 to {MAX_SCAN_ROWS} rows"
            )));
        }
        let replication = self.placement.replication();
        let is_lower =
            level == Level::LocalQuorum || level.required(replication).is_ok_and(|asked| asked < majority(replication));
        // A linearizable keyspace needs at least a quorum.
        let level = if listing.is_agreed && is_lower { Level::Quorum } else { level };
        let through = Through { placement: &self.placement, level, node: self.node };
        for partition in listing.partitions(&self.placement) {
            wanted(&self.placement, self.placement.replicas(partition), level, self.node)?;
        }
        let started = self.world.clock().now();
        let replicas = (listing.partitions(&self.placement).count() * replication).min(self.placement.members().len());
        let mut allowance = self.reserve(listing.ask(), replicas, started + timeout).await?;
        let pages = self.gather(listing.partitions(&self.placement), through, &mut allowance, newer_epoch).await?;
        if listing.skipped_from.is_some() {
            dead.check(&self.placement, &pages)?;
        }
        let (merged, mut next) = merge(through, &pages, listing);
        self.extend_dead_run(dead, &merged, &pages);
        let sent = pages.values().map(|page| page.rows.len()).sum();
        let mut rows = BTreeMap::new();
        let mut differing = BTreeSet::new();
        let mut read_again = BTreeMap::new();
        for row in merged {
            if let (Merged::Agreed(at, _), Some(_)) = (&row, self.replica.db().shadow()) {
                let (replicas, _) =
                    through.wanted(self.placement.replicas(self.placement.partition_of(&listing.key(at))));
                let newest =
                    replicas.iter().filter_map(|node| pages.get(node)?.rows.get(at)).max_by_key(|row| row.rank());
                newest.into_iter().for_each(|row| self.replica.check_returned(&listing.key(at), row, level));
            }
            match row {
                // In a linearizable keyspace, only a proposal can decide that a value has expired.
                Merged::Agreed(at, Some(Versioned { value, .. }))
                    if self.has_expired(&listing.key(&at), value.expires) =>
                {
                    differing.extend(listing.is_agreed.then(|| listing.key(&at)));
                }
                Merged::Agreed(at, value) => rows.extend(value.map(|value| (at, value))),
                Merged::Differs(at) => _ = differing.insert(listing.key(&at)),
            }
        }
        for keys in Vec::from_iter(differing).chunks(CONCURRENT_READS.get()) {
            probe("scan: rows that differ are read again");
            let registers = listing.is_agreed.then_some(registers);
            let values = self.read_all_again(registers, keys, (level, started + timeout), newer_epoch).await?;
            for (key, value) in keys.iter().zip(values) {
                // A concurrently updated row may have moved in the index. Return it only at its new position.
                let at = value.as_ref().and_then(|newest| listing.place(key, &newest.value.value));
                let is_here = |at: &Bytes| listing.covers(at, next.as_ref());
                read_again.insert(key.clone(), at.filter(is_here).zip(value));
            }
        }
        rows.retain(|at, _| !read_again.contains_key(&listing.key(at)));
        let times_read_again = read_again.len();
        rows.extend(read_again.into_values().flatten());
        let mut rows = listing.order.arrange(rows);
        if let Some(cut) = fitting(&rows, limit) {
            next = Some(listing.order.boundary_before(&rows[cut].0));
            rows.truncate(cut);
        }
        let rows = rows.into_iter().map(|(at, value)| (listing.key(&at), value)).collect();
        Ok(Listed { rows, next, nodes: pages.len(), sent, read_again: times_read_again })
    }

    /// Re-reads keys on which replicas disagree, and returns their values in order.
    async fn read_all_again(
        &self,
        registers: Option<&dyn Registers>,
        keys: &[Bytes],
        (level, deadline): (Level, Instant),
        newer_epoch: &mut Option<u64>,
    ) -> Result<Vec<Option<Versioned>>, Error> {
        let terms = || (level, deadline.saturating_since(self.world.clock().now()));
        let read = |key| Box::pin(async move { self.read_again(registers, key, terms(), &mut None).await });
        let reads = together(keys.iter().map(read).collect()).await;
        if reads.iter().any(|read| read.as_ref().is_err_and(|error| error.cause == Some(Cause::Backlog))) {
            Box::pin(self.await_burst(terms().1)).await;
        }
        let mut values = Vec::with_capacity(keys.len());
        for (key, read) in keys.iter().zip(reads) {
            values.push(match read {
                Ok(value) => value,
                // Alone this time, because a busy replica may have refused the burst.
                Err(_) => {
                    probe("scan: a failed read of a row is retried");
                    self.read_again(registers, key, terms(), newer_epoch).await?
                }
            });
        }
        Ok(values)
    }

    /// Re-reads a key on which replicas disagree.
    async fn read_again(
        &self,
        registers: Option<&dyn Registers>,
        key: &Bytes,
        (level, timeout): (Level, Duration),
        newer_epoch: &mut Option<u64>,
    ) -> Result<Option<Versioned>, Error> {
        let key = key.clone();
        Ok(if let Some(registers) = registers {
            let current = registers.read(key, (level, timeout)).await?;
            current.value.zip(current.version).map(|(value, version)| Versioned { value, version, other_siblings: 0 })
        } else {
            let (read, late) = self.get(key.clone(), level, timeout, None).await;
            drop(late);
            *newer_epoch = read.newer_epoch;
            read.completed.result?.filter(|row| !self.has_expired(&key, row.expires)).as_ref().and_then(Versioned::of)
        })
    }

    /// Collects pages until every partition has a quorum.
    pub(super) async fn gather(
        &self,
        partitions: impl Iterator<Item = PartitionId> + Clone,
        through: Through<'_>,
        allowance: &mut Allowance<'_>,
        newer_epoch: &mut Option<u64>,
    ) -> Result<BTreeMap<NodeId, NodePage>, Error> {
        let mut exchange = self.exchanges.open();
        let is_asked = |node: &NodeId| through.level != Level::LocalQuorum || self.placement.is_near(*node, self.node);
        let is_whole = partitions.clone().count() == self.placement.partitions() as usize;
        let is_needed =
            |node: &NodeId| is_whole || partitions.clone().any(|it| self.placement.is_retained_by(it, *node));
        let members: Vec<NodeId> =
            self.placement.members().iter().copied().filter(is_asked).filter(is_needed).collect();
        if members.is_empty() && partitions.clone().next().is_none() {
            return Ok(BTreeMap::new());
        }
        allowance.ask(&exchange, &members);
        let deadline = self.world.clock().sleep_until(allowance.deadline);
        tokio::pin!(deadline);
        let mut heard = Heard::default();
        loop {
            let (node, reply) = tokio::select! {
                biased;
                reply = exchange.reply() => reply,
                () = &mut deadline => {
                    let silent: Vec<NodeId> =
                        members.iter().filter(|node| !heard.pages.contains_key(*node)).copied().collect();
                    let silent = super::write::join(&silent);
                    let reason = format!("timed out waiting for a page from {silent}, which some keys need for a \
                        quorum; try a lower consistency level");
                    return Err(Error::unknown(ErrorCode::Timeout, reason));
                }
            };
            if reply.newer_epoch > self.placement.epoch() {
                probe("scan: a page comes from a newer epoch");
                *newer_epoch = Some(reply.newer_epoch);
                let reason = format!("the coordinator has not received epoch {} yet; try again", reply.newer_epoch);
                return Err(Error::not_applied(ErrorCode::Unavailable, reason));
            }
            if !allowance.suffices(&reply) {
                allowance.ask_again(&exchange, node, &reply).await?;
                continue;
            }
            heard.hear(node, decode_page(reply));
            if partitions.clone().all(|partition| through.covers(partition, &heard.pages)) {
                return Ok(heard.pages);
            }
            if heard.pages.len() + heard.refused.len() == members.len() {
                probe("scan: too many replicas refuse");
                return Err(through.refusal(&heard.refused));
            }
        }
    }
}

/// The responses so far. Each node is in at most one map.
#[derive(Debug, Default)]
struct Heard {
    pages: BTreeMap<NodeId, NodePage>,
    refused: BTreeMap<NodeId, Error>,
}

impl Heard {
    /// Records a response. If the request was duplicated, a page takes precedence over a refusal in either order.
    fn hear(&mut self, node: NodeId, answer: Result<NodePage, Error>) {
        match answer {
            Ok(page) => {
                self.refused.remove(&node);
                self.pages.insert(node, page);
            }
            Err(reason) if !self.pages.contains_key(&node) => _ = self.refused.insert(node, reason),
            Err(_) => {}
        }
    }
}

/// How many rows fit a page, when not all of them do. One row always does.
fn fitting(rows: &[(Bytes, Versioned)], limit: usize) -> Option<usize> {
    let mut bytes = 0;
    rows.iter().enumerate().position(|(place, (key, Versioned { value, .. }))| {
        bytes += key.len() + value.value.len();
        place >= limit || (place > 0 && bytes > PAGE_BYTES)
    })
}

fn decode_page(reply: ReplicaReply) -> Result<NodePage, Error> {
    if let Some(refused) = reply.refused {
        return Err(refused);
    }
    let undecided = reply.undecided.iter().filter_map(|place| Some(reply.rows.get(*place as usize)?.key.clone()));
    let undecided = undecided.collect();
    let mut rows = BTreeMap::new();
    for row in reply.rows {
        rows.insert(
            row.key,
            ReadRow::decode(row.row).map_err(|error| Error::not_applied(ErrorCode::CorruptData, error.to_string()))?,
        );
    }
    let complete_until = (!reply.complete_until.is_empty()).then_some(reply.complete_until);
    Ok(NodePage { rows, complete_until, skipped_digest: reply.skipped_digest, undecided })
}

fn merge(through: Through<'_>, pages: &BTreeMap<NodeId, NodePage>, listing: &Listing) -> (Vec<Merged>, Option<Bytes>) {
    let placement = through.placement;
    let order = listing.order;
    let end =
        pages.values().filter_map(|page| page.complete_until.clone()).reduce(|one, other| order.nearer(one, other));
    let mut keys: Vec<&Bytes> = pages.values().flat_map(|page| page.rows.keys()).collect();
    keys.sort_unstable();
    keys.dedup();
    let mut merged = Vec::new();
    for key in order.arrange(keys) {
        if end.as_ref().is_some_and(|end| !order.reaches(end, key)) {
            break;
        }
        // Tombstones make a page shorter than its limit; the caller requests the next one.
        if merged.len() == listing.limit {
            return (merged, Some(order.boundary_before(key)));
        }
        let partition = placement.partition_of(&listing.key(key));
        let is_moving = placement.next_replicas(partition) != placement.replicas(partition);
        let (replicas, required) = through.wanted(placement.replicas(partition));
        let held: Vec<Option<&ReadRow>> =
            replicas.iter().filter_map(|node| pages.get(node)).map(|page| page.rows.get(key)).collect();
        let newest = held.iter().copied().flatten().max_by_key(|row| row.rank());
        let holders = held.iter().filter(|row| row.map(version) == newest.map(version)).count();
        let is_undecided = pages.values().any(|page| page.undecided.contains(key))
            || newest.and_then(ReadRow::intent).is_some_and(|intent| intent.write.is_some());
        merged.push(match newest {
            Some(row)
                if !is_moving
                    && !is_undecided
                    && has_all_siblings(row, &held)
                    && holders >= ReadOperation::holders_required(replicas.len(), required) =>
            {
                Merged::Agreed(key.clone(), Versioned::of(row))
            }
            _ => Merged::Differs(key.clone()),
        });
    }
    (merged, end)
}

/// What tells two rows of a key apart. Replicas with the same newest write may differ in its siblings.
fn version(row: &ReadRow) -> ((u64, Stamp, Stamp), Option<&Siblings>) {
    (row.rank(), row.siblings.as_deref())
}

/// Whether no replica has a write that is concurrent with those of `newest`.
fn has_all_siblings(newest: &ReadRow, held: &[Option<&ReadRow>]) -> bool {
    let is_included = |row: &&ReadRow| versioning::merge(Some(newest), row, 0) == versioning::Merged::Held;
    newest.siblings.is_none() || held.iter().flatten().all(is_included)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::versioning::Row;

    fn covers(through: Through<'_>, pages: &BTreeMap<NodeId, NodePage>) -> bool {
        through.placement.all().all(|partition| through.covers(partition, pages))
    }

    fn page(rows: &[(&str, u64)], complete_until: Option<&str>) -> NodePage {
        let rows = rows.iter().map(|(key, time)| {
            let stamp = Stamp { time: *time, node: NodeId(1) };
            let row = Row { stamp, value: Some(Bytes::from(time.to_string())) };
            (Bytes::from(key.to_string()), ReadRow::decode(row.encode()).unwrap())
        });
        let complete_until = complete_until.map(|key| Bytes::from(key.to_string()));
        NodePage { rows: rows.collect(), complete_until, skipped_digest: None, undecided: BTreeSet::new() }
    }

    fn up_to(limit: usize) -> Listing {
        Listing { limit, ..Listing::default() }
    }

    fn placement() -> Placement {
        Placement::new(1, &[NodeId(1), NodeId(2), NodeId(3)], 3, 8).unwrap()
    }

    fn through(placement: &Placement, replicas: u8) -> Through<'_> {
        Through { placement, level: Level::Number(replicas), node: NodeId(1) }
    }

    #[test]
    fn pages_are_merged_as_far_as_all_of_them_reach() {
        let pages = BTreeMap::from([
            (NodeId(1), page(&[("a", 5), ("c", 2), ("k", 1)], Some("m"))),
            (NodeId(2), page(&[("a", 5), ("c", 3), ("f", 9)], Some("g"))),
        ]);
        let (merged, next) = merge(through(&placement(), 2), &pages, &up_to(10));
        assert_eq!(
            merged,
            [
                Merged::Agreed(
                    Bytes::from("a"),
                    Some(Versioned {
                        value: Tagged::plain(Bytes::from("5")),
                        version: Stamp { time: 5, node: NodeId(1) },
                        other_siblings: 0
                    })
                ),
                Merged::Differs(Bytes::from("c")),
                Merged::Differs(Bytes::from("f")),
            ]
        );
        assert_eq!(next, Some(Bytes::from("g")));
    }

    #[test]
    fn a_delete_does_not_hide_a_sibling_that_another_replica_holds() {
        let page = |writes: &[(u16, Option<&'static str>)]| {
            let mut siblings = Siblings::default();
            for (node, value) in writes {
                let actor = versioning::Actor { node: NodeId(*node), disk: 1, life: 0 };
                siblings.update(&Default::default(), value.map(Bytes::from), (actor, u64::from(*node))).unwrap();
            }
            NodePage { rows: BTreeMap::from([(Bytes::from("a"), ReadRow::of_siblings(siblings))]), ..page(&[], None) }
        };
        let put = (1, Some("milk"));
        let later_delete = (2, None);
        for third in [vec![put], vec![put, later_delete]] {
            let pages = (1..).map(NodeId).zip([page(&[later_delete]), page(&[later_delete]), page(&third)]).collect();
            assert_eq!(merge(through(&placement(), 3), &pages, &up_to(10)).0, [Merged::Differs(Bytes::from("a"))]);
        }
    }

    #[test]
    fn a_scan_is_covered_when_every_partition_has_enough_replicas_among_the_answers() {
        let mut pages = BTreeMap::from([(NodeId(1), page(&[], None))]);
        assert!(covers(through(&placement(), 1), &pages));
        assert!(!covers(through(&placement(), 2), &pages));
        pages.insert(NodeId(3), page(&[], None));
        assert!(covers(through(&placement(), 2), &pages));
    }

    #[test]
    fn a_node_that_rejects_a_request_and_answers_its_duplicate_counts_once() {
        for refuses_first in [true, false] {
            let mut heard = Heard::default();
            let mut answers = [Err(Error::not_applied(ErrorCode::Unavailable, "disk full")), Ok(page(&[], None))];
            if !refuses_first {
                answers.reverse();
            }
            answers.into_iter().for_each(|answer| heard.hear(NodeId(2), answer));
            assert_eq!((heard.pages.len(), heard.refused.len()), (1, 0));
        }
    }

    #[test]
    fn rows_that_are_too_many_or_too_large_wait_for_the_next_page() {
        let version = Stamp { time: 1, node: NodeId(1) };
        let row = |bytes: usize| {
            (
                Bytes::from_static(b"k"),
                Versioned { value: Tagged::plain(Bytes::from(vec![0; bytes])), version, other_siblings: 0 },
            )
        };
        assert_eq!(fitting(&[row(1), row(1), row(1)], 3), None);
        assert_eq!(fitting(&[row(1), row(1), row(1)], 2), Some(2));
        assert_eq!(fitting(&[row(PAGE_BYTES), row(1)], 3), Some(1));
        assert_eq!(fitting(&[row(2 * PAGE_BYTES)], 3), None, "one row always fits");
    }

    #[test]
    fn a_full_page_says_where_the_next_begins() {
        let pages = BTreeMap::from([(NodeId(1), page(&[("a", 5), ("b", 2), ("c", 1)], None))]);
        let (merged, next) = merge(through(&placement(), 1), &pages, &up_to(2));
        assert_eq!(merged.len(), 2);
        assert_eq!(next, Some(Bytes::from("c")));
    }
}
