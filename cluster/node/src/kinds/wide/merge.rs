//! Merges the replicas' pages of cells into one page for the client, and finds the cells that must be read again or repaired.
//! These are pure functions; `read.rs` performs the I/O.

use std::collections::BTreeMap;

use bytes::Bytes;
use engine::world::Limit;

use crate::cells::{Address, Picked, Picker, Resume, Scopes};
use crate::coordinator::{ReadOperation, Through, wanted};
use crate::message::ReplicaReply;
use crate::outcome::{Error, ErrorCode};
use crate::versioning::{Row, Stamp};
use crate::wire::CellsCost;
use crate::world::NodeId;

/// Maximum cells read-repaired per response. The rest is left to anti-entropy repair.
const BEHIND_MOST: Limit<usize> = Limit::new("cells repaired by a read", 100, 1);

/// One node's answer, decoded.
#[derive(Debug, Clone, Default)]
pub(super) struct NodePage {
    /// Each row with its original bytes, which read repair forwards unchanged.
    pub(super) rows: BTreeMap<Bytes, (Row, Bytes)>,
    pub(super) complete_until: Option<Bytes>,
    pub(super) cost: CellsCost,
}

/// The merged responses.
pub(super) struct Answers {
    pub(super) cells: Vec<Merged>,
    pub(super) next: Option<Resume>,
    /// Whether this is a short read: a replica stopped at its version limit before cells that are needed.
    pub(super) is_short: bool,
    /// Rows that a quorum holds but some replicas lack.
    pub(super) behind: Vec<Behind>,
}

/// A row and the replicas that lack it.
pub(super) struct Behind {
    pub(super) key: Bytes,
    pub(super) row: Bytes,
    pub(super) nodes: Vec<NodeId>,
}

/// What is known of a cell after merging.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Merged {
    /// Enough replicas hold it.
    Agreed(Bytes, Bytes),
    /// The replicas disagree on a requested cell, whose newest version this is.
    Differs(Bytes, Stamp),
    /// A tombstone that hides other cells, and that too few replicas hold at this version or a newer one.
    Hides(Bytes, Stamp),
}

impl Merged {
    /// Takes a cell as it was merged, without its value. Only the tombstone of a row, family or column is still read again, because
    /// the cells that it hides do not count towards a version limit.
    pub(super) fn assume_held(self) -> Option<Self> {
        match self {
            Self::Differs(key, _) => Some(Self::Agreed(key, Bytes::new())),
            Self::Hides(key, _) if Address::of_key(&key).is_ok() => None,
            other => Some(other),
        }
    }
}

pub(super) fn decode_page(reply: ReplicaReply) -> Result<NodePage, Error> {
    if let Some(refused) = reply.refused {
        return Err(refused);
    }
    let mut rows = BTreeMap::new();
    for row in reply.rows {
        let read = Row::decode(row.row.clone())
            .map_err(|error| Error::not_applied(ErrorCode::CorruptData, error.to_string()))?;
        rows.insert(row.key, (read, row.row));
    }
    let complete_until = (!reply.complete_until.is_empty()).then_some(reply.complete_until);
    Ok(NodePage { rows, complete_until, cost: reply.cells_cost.map(|cost| *cost).unwrap_or_default() })
}

impl Through<'_> {
    /// The newest row of a key, whether enough replicas hold it, and the responding replicas that lack it.
    fn newest<'r>(
        self,
        key: &Bytes,
        pages: &'r BTreeMap<NodeId, NodePage>,
    ) -> Option<(&'r (Row, Bytes), bool, Vec<NodeId>)> {
        let partition = self.placement.partition_of(key);
        let is_moving = self.placement.next_replicas(partition) != self.placement.replicas(partition);
        let replicas = self.placement.replicas(partition);
        let (replicas, required) = wanted(self.placement, replicas, self.level, self.node).ok()?;
        let held = || replicas.iter().filter_map(|node| Some((*node, pages.get(node)?.rows.get(key))));
        let newest = held().filter_map(|(_, row)| row).max_by_key(|(row, _)| row.stamp)?;
        let holds = |row: Option<&(Row, Bytes)>| row.is_some_and(|(row, _)| row.stamp == newest.0.stamp);
        let lack: Vec<NodeId> = held().filter(|(_, row)| !holds(*row)).map(|(node, _)| node).collect();
        let is_held = if is_moving {
            self.is_held(partition, |node| holds(pages.get(&node).and_then(|page| page.rows.get(key))))
        } else {
            held().count() - lack.len() >= ReadOperation::holders_required(replicas.len(), required)
        };
        Some((newest, is_held, lack))
    }
}

/// For each column, the key at which each node stopped because it reached the version limit.
pub(super) type Stops = BTreeMap<Vec<u8>, BTreeMap<NodeId, Bytes>>;

pub(super) fn stops<'s>(pages: &BTreeMap<NodeId, NodePage>, picker: impl Fn() -> Picker<'s>) -> Stops {
    let mut stops = Stops::new();
    for (node, page) in pages {
        let mut picker = picker();
        for (key, (row, _)) in &page.rows {
            picker.pick(key, row.stamp, row.value.is_none());
            if picker.is_full() {
                stops.entry(picker.column().to_vec()).or_default().entry(*node).or_insert_with(|| key.clone());
            }
        }
    }
    stops
}

/// Merges the replicas' pages into the client's page.
pub(super) fn merge(
    through: Through<'_>,
    pages: &BTreeMap<NodeId, NodePage>,
    stops: &Stops,
    mut picker: Picker<'_>,
    limit: usize,
) -> Answers {
    let end = pages.values().filter_map(|page| page.complete_until.clone()).min();
    let mut keys: Vec<&Bytes> = pages.values().flat_map(|page| page.rows.keys()).collect();
    keys.sort_unstable();
    keys.dedup();
    let resume = |picker: &Picker<'_>, key: &Bytes| {
        let (newer, taken) = picker.counted_before(key);
        Resume { key: key.clone(), newer, taken }
    };
    let mut cells = Vec::new();
    let mut behind = Vec::new();
    let mut taken = 0;
    let mut is_short = false;
    let (mut column, mut was_full): (&[u8], bool) = (&[], false);
    let first_stop = |column: &[u8]| stops.get(column).and_then(|stops| stops.values().min());
    let ends_short = |column: &[u8], was_full: bool| {
        let stop = first_stop(column).filter(|_| !was_full);
        stop.is_some_and(|stop| end.as_ref().is_none_or(|end| stop < end))
    };
    for key in keys {
        if end.as_ref().is_some_and(|end| key >= end) {
            break;
        }
        if taken == limit {
            is_short |= key[..Scopes::of(key).column] != *column && ends_short(column, was_full);
            return Answers { cells, next: Some(resume(&picker, key)), is_short, behind };
        }
        let Some(((newest, stored), is_held, mut lack)) = through.newest(key, pages) else { continue };
        let this = &key[..Scopes::of(key).column];
        if this != column {
            is_short |= ends_short(column, was_full);
            (column, was_full) = (this, false);
        }
        is_short |= !was_full && first_stop(column).is_some_and(|stop| key > stop);
        let picked = picker.pick(key, newest.stamp, newest.value.is_none());
        was_full = picker.is_full();
        // A replica that stopped before this key may still have it.
        let stopped_before = |node: &NodeId| stops.get(column)?.get(node).map(|stop| stop < key);
        lack.retain(|node| stopped_before(node) != Some(true));
        if picked != Picked::Passed && is_held && !lack.is_empty() && behind.len() < BEHIND_MOST.get() {
            behind.push(Behind { key: key.clone(), row: stored.clone(), nodes: lack });
        }
        match (picked, &newest.value) {
            (Picked::Passed, _) => {}
            (Picked::Taken, Some(value)) => {
                taken += 1;
                let agreed = || Merged::Agreed(key.clone(), value.clone());
                cells.push(if is_held { agreed() } else { Merged::Differs(key.clone(), newest.stamp) });
            }
            _ if is_held => {}
            _ => cells.push(Merged::Hides(key.clone(), newest.stamp)),
        }
    }
    is_short |= ends_short(column, was_full);
    let next = end.as_ref().map(|end| resume(&picker, end));
    Answers { cells, next, is_short, behind }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cells::{Family, Layout, Retention, Rows, Selection};

    #[test]
    fn a_replica_stops_in_each_of_two_adjacent_columns_that_keep_one_version() {
        let families = [("f".to_string(), Family { versions: Some(1), age_micros: None })].into();
        let retention = Retention { layout: Layout { families, splits: Vec::new() }, history: Vec::new() };
        let cell = |qualifier: &'static str| {
            let address =
                Address { row: "r".into(), family: "f".to_string(), qualifier: qualifier.into(), timestamp: 1 };
            (address.key(), (Row { stamp: Stamp { time: 1, node: NodeId(1) }, value: None }, Bytes::new()))
        };
        let pages = [(NodeId(1), NodePage { rows: ["a", "b"].map(cell).into(), ..NodePage::default() })].into();
        let selection = Selection::of(&Rows::One("r".into()), &[]);
        assert_eq!(stops(&pages, || Picker::new(&selection, &retention, 2, false)).len(), 2);
    }
}
