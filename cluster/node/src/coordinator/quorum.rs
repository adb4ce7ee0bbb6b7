//! Quorum tracking: which replicas' responses count for an operation, either the whole replica set or its part in one data centre.
//!
//! ```text
//!   replicas      n1 eu   n2 eu   n3 eu   n4 us   n5 us   n6 us         coordinator: n1
//!   quorum        any four of them
//!   local_quorum  two of n1 n2 n3; a write also goes to the others, but the coordinator does not wait for them
//! ```
//!
//! While the replica set changes, a local quorum needs a majority of both the current and the next members in the data centre. If all
//! next members are elsewhere, it needs a majority of those.

use std::borrow::Cow;

use super::{Level, majority};
use crate::outcome::{Cause, Error, ErrorCode};
use crate::replica_set::Configuration;
use crate::ring::{PartitionId, Placement};
use crate::world::NodeId;

/// The replicas that count toward an operation's quorum.
#[derive(Debug)]
pub(super) struct Counted {
    all: Configuration,
    /// The replicas in the local data centre; `None` if all replicas count.
    near: Option<Configuration>,
}

impl From<Configuration> for Counted {
    fn from(all: Configuration) -> Self {
        Self { all, near: None }
    }
}

impl Counted {
    /// The replicas of a partition that count at `level` when `node` coordinates.
    pub(super) fn of(placement: &Placement, partition: PartitionId, level: Level, node: NodeId) -> Result<Self, Error> {
        let all = placement.configuration(partition).with_next_quorum(|size| level.required(size).unwrap_or(size));
        if level != Level::LocalQuorum || all.is_all_local(|other| placement.is_near(other, node)) {
            return Ok(all.into());
        }
        let near = all.among(|other| placement.is_near(other, node)).ok_or_else(|| no_replica(placement, node))?;
        Ok(Self { all, near: Some(near) })
    }

    /// The configuration in which a quorum is required.
    pub(super) fn quorum(&self) -> &Configuration {
        self.near.as_ref().unwrap_or(&self.all)
    }

    /// Whether the responses of these nodes form a read quorum.
    pub(super) fn is_read(&self, answered: impl Fn(NodeId) -> bool, required: usize) -> bool {
        let quorum = self.quorum();
        let answered = quorum.by_nodes(answered);
        quorum.is_covered(&answered, required) && quorum.is_current(&answered, required)
    }

    /// Whether a read may return a version that these nodes hold. Below a majority level, one holder is enough.
    pub(super) fn is_held(&self, holds: impl Fn(NodeId) -> bool, required: usize) -> bool {
        let quorum = self.quorum();
        let by_disks = quorum.by_nodes(holds);
        if required >= majority(quorum.size()) {
            quorum.is_held(by_disks, required)
        } else {
            quorum.is_read(by_disks, 1)
        }
    }

    /// Whether these nodes together have every write that was acknowledged or read at a majority, in either set of a move.
    pub(super) fn sees_all_writes(&self, answered: impl Fn(NodeId) -> bool, required: usize) -> bool {
        self.is_read(&answered, required) && self.is_held(&answered, required)
    }

    /// The error message for an operation that has enough serving replicas but is blocked by a partition transfer.
    pub(super) fn transfer_obstacle(&self) -> String {
        let pending: Vec<NodeId> = self.quorum().pending_sources().into_iter().collect();
        if pending.is_empty() {
            return "the partition is moving, and too few of its new replicas respond; try again".to_string();
        }
        let pending = super::write::join(&pending);
        format!(
            "this consistency level requires {pending} to hand the partition over first; see `stormglass cluster \
             status`, or use another level"
        )
    }

    /// Whether a node serves its keys, rather than still being rebuilt.
    pub(super) fn serves(&self, node: NodeId) -> bool {
        self.all.disk_of(node).is_some_and(|disk| self.all.serves(disk))
    }

    /// Whether a node's response can count toward the quorum.
    pub(super) fn counts(&self, node: NodeId) -> bool {
        self.near.as_ref().is_none_or(|near| near.disk_of(node).is_some())
    }
}

/// The replicas that count at `level`, and how many of them must respond.
pub(crate) fn wanted<'r>(
    placement: &Placement,
    replicas: &'r [NodeId],
    level: Level,
    node: NodeId,
) -> Result<(Cow<'r, [NodeId]>, usize), Error> {
    if level != Level::LocalQuorum {
        let invalid = |error| Error::invalid(ErrorCode::InvalidConsistencyLevel, error);
        return Ok((replicas.into(), level.required(replicas.len()).map_err(invalid)?));
    }
    let near: Vec<NodeId> = replicas.iter().copied().filter(|other| placement.is_near(*other, node)).collect();
    if near.is_empty() {
        return Err(no_replica(placement, node));
    }
    let required = majority(near.len());
    Ok((near.into(), required))
}

fn no_replica(placement: &Placement, node: NodeId) -> Error {
    let centre = match placement.data_centre_of(node) {
        "" => "among the nodes without a zone".to_string(),
        centre => format!("in data centre {centre}"),
    };
    let reason = format!(
        "no replica is {centre}, where {node} is; use a node in a data centre that has a replica, or use quorum"
    );
    Error::not_applied(ErrorCode::Unavailable, reason).with_cause(Cause::NoLocalReplica)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;
    use crate::coordinator::ConsistencyReport;
    use crate::coordinator::fail_fast::{Wanted, in_vain};
    use crate::coordinator::read::{ReadOperation, ReadStep};
    use crate::versioning::{ReadRow, Row, Stamp};

    fn placement(replication: usize) -> Placement {
        let nodes: Vec<NodeId> = (1..=6).map(NodeId).collect();
        let zone = |node: &NodeId| (*node, if node.0 <= 3 { "eu" } else { "us" }.to_string());
        let zones: BTreeMap<NodeId, String> = nodes.iter().map(zone).collect();
        Placement::new(1, &nodes, replication, 8).unwrap().in_zones(zones).unwrap()
    }

    #[test]
    fn a_majority_of_the_data_centre_is_a_local_quorum_and_the_others_count_for_nothing() {
        let counted = Counted::of(&placement(6), PartitionId(0), Level::LocalQuorum, NodeId(1)).unwrap();
        let quorum = counted.quorum();
        let written = |nodes: &'static [u16]| quorum.is_written(quorum.by_nodes(|node| nodes.contains(&node.0)), 2);
        assert!(written(&[1, 3]) && !written(&[1, 4, 5, 6]));
        assert!(counted.serves(NodeId(4)) && !counted.counts(NodeId(4)) && counted.counts(NodeId(2)));
        let all = Counted::of(&placement(6), PartitionId(0), Level::Quorum, NodeId(1)).unwrap();
        assert_eq!((all.quorum().size(), all.counts(NodeId(4))), (6, true));
    }

    #[test]
    fn a_data_centre_without_a_replica_refuses_and_says_so() {
        let placement = placement(1);
        let held = placement.replicas(PartitionId(0))[0];
        let elsewhere = NodeId(if held.0 <= 3 { 4 } else { 1 });
        let refused = Counted::of(&placement, PartitionId(0), Level::LocalQuorum, elsewhere).unwrap_err();
        assert!(
            !refused.is_unknown() && refused.message.contains("no replica is in data centre"),
            "{}",
            refused.message
        );
        assert_eq!(wanted(&placement, &[held], Level::LocalQuorum, held).unwrap(), (vec![held].into(), 1));
        assert!(wanted(&placement, &[held], Level::LocalQuorum, elsewhere).is_err());
    }

    fn held(time: u64) -> ReadRow {
        let row = Row { stamp: Stamp { time, node: NodeId(1) }, value: None };
        ReadRow::decode(row.encode()).unwrap()
    }

    #[test]
    fn a_read_of_a_data_centre_waits_for_it_alone_and_writes_back_nowhere_else() {
        let placement = placement(6);
        let nodes: Vec<NodeId> = (1..=6).map(NodeId).collect();
        let counted = Counted::of(&placement, PartitionId(0), Level::LocalQuorum, NodeId(1)).unwrap();
        let report = ConsistencyReport::new(NodeId(1), Level::LocalQuorum, 2, &nodes);
        let mut read = ReadOperation::new(report, counted);
        assert_eq!(read.on_answer(NodeId(4), Ok(Some(held(9))), 1), None);
        assert_eq!(read.on_answer(NodeId(5), Ok(Some(held(5))), 1), None);
        assert_eq!(read.on_answer(NodeId(1), Ok(Some(held(5))), 1), None);
        // A newer version from another data centre is used, but is written back locally before it is returned.
        let step = read.on_answer(NodeId(2), Ok(Some(held(5))), 1);
        assert_eq!(step, Some(ReadStep::WriteBack { row: held(9), to: [1, 2, 3].map(NodeId).to_vec() }));
        assert_eq!(read.on_stored(NodeId(1)), None);
        assert_eq!(read.on_stored(NodeId(3)), Some(ReadStep::Answer(Some(held(9)))));
        assert_eq!(read.repair_of(NodeId(5)), None);
    }

    #[test]
    fn nodes_that_are_down_in_another_data_centre_do_not_fail_a_local_quorum() {
        let nodes: Vec<NodeId> = (1..=6).map(NodeId).collect();
        let refused = |gone: &[u16]| {
            let counted = Counted::of(&placement(6), PartitionId(0), Level::LocalQuorum, NodeId(1)).unwrap();
            let mut report = ConsistencyReport::new(NodeId(1), Level::LocalQuorum, 2, &nodes);
            in_vain(&mut report, &counted, Wanted::Write, &gone.iter().copied().map(NodeId).collect())
        };
        assert_eq!(refused(&[3, 4, 5, 6]), None);
        assert!(refused(&[2, 3]).unwrap().message.starts_with("2 of 3 replicas are required, but n2, n3 cannot"));
    }
}
