//! What the membership commands say before they can lose data: the preview of `accept-loss`, and the warning of an old cluster version.
//!
//! Both read the contacted node's copy of the metadata, so they need no leader. The leader still decides whether a command is allowed.

use std::collections::BTreeSet;
use std::process::ExitCode;

use serde::Serialize;
use serde_json::json;
use stormglass_node::metadata::Metadata;
use stormglass_node::outcome::ErrorCode;
use stormglass_node::restore::describe_keyspace;
use stormglass_node::ring::Placement;
use stormglass_node::world::NodeId;
use stormglass_server::members::{Roster, status_of};

use super::arguments::AcceptLoss;
use super::{STATUS, durability};
use crate::arguments::Asked;
use crate::connection::{connect, print_entry};
use crate::error::Failed;
use crate::output::{print, say, wrapped};

/// What a keyspace had on a lost disk.
#[derive(Debug, PartialEq, Eq, Serialize)]
struct Exposure {
    keyspace: String,
    /// The partitions of which the node is a replica.
    partitions: usize,
    /// Those of them whose other replicas are all down, empty or being rebuilt, or that have none.
    partitions_without_copy: usize,
}

impl Exposure {
    fn of(keyspace: &str, placement: &Placement, node: NodeId, intact: &BTreeSet<NodeId>) -> Self {
        let has_copy = |other: &NodeId| {
            *other != node && intact.contains(other) && !placement.is_filling(*other, placement.disk(*other).number)
        };
        let without_copy = placement.held_by(node).filter(|held| !placement.replicas(*held).iter().any(has_copy));
        Self {
            keyspace: keyspace.to_string(),
            partitions: placement.held_by(node).count(),
            partitions_without_copy: without_copy.count(),
        }
    }

    fn of_all_keyspaces(metadata: &Metadata, node: NodeId, intact: &BTreeSet<NodeId>) -> Vec<Self> {
        let Some(placement) = metadata.placement() else { return Vec::new() };
        let keyspaces = metadata.keyspaces();
        let named = keyspaces.names().filter_map(|name| {
            let settings = keyspaces.get(name)?;
            Some(Self::of(name, &placement.of_keyspace(settings.id, settings.replication).ok()?, node, intact))
        });
        [Self::of("", &placement, node, intact)]
            .into_iter()
            .chain(named)
            .filter(|exposure| exposure.partitions > 0)
            .collect()
    }

    fn describe(&self) -> String {
        let keyspace = describe_keyspace(&self.keyspace);
        match self.partitions_without_copy {
            0 => format!("{keyspace}: {} partitions, each with another replica", self.partitions),
            count => format!(
                "{keyspace}: {} partitions; {count} have no other replica that is up, and may lose ALL ROWS",
                self.partitions
            ),
        }
    }
}

async fn topology(asked: &Asked) -> Result<Metadata, Failed> {
    Ok(connect(&asked.address).await?.admin().timeout(asked.timeout).topology(true).await?)
}

/// The members that respond with the disk that the metadata names.
async fn intact_members(metadata: &Metadata, asked: &Asked) -> Result<BTreeSet<NodeId>, Failed> {
    let roster = Roster::read(&connect(&asked.address).await?, asked.timeout).await?;
    let mut intact = BTreeSet::new();
    for (node, member) in metadata.members() {
        let asking = async { status_of(&roster.connect(node, STATUS).await?, STATUS).await };
        if matches!(tokio::time::timeout(2 * STATUS, asking).await, Ok(Ok(status)) if status.disk == member.disk) {
            intact.insert(node);
        }
    }
    Ok(intact)
}

pub(super) async fn accept_loss(accept: &AcceptLoss, json: bool) -> Result<ExitCode, Failed> {
    let AcceptLoss { member, dry_run, asked } = accept;
    let metadata = topology(asked).await?;
    let is_member = metadata.members().contains_key(member);
    let intact = intact_members(&metadata, asked).await?;
    let exposures = Exposure::of_all_keyspaces(&metadata, *member, &intact);
    if is_member && !json {
        let verb = if *dry_run { "would discard" } else { "about to discard" };
        say(&format!("{verb} writes held only by the old disk of {member}"));
        exposures
            .iter()
            .flat_map(|exposure| wrapped(&format!("- {}", exposure.describe())))
            .for_each(|line| say(&line));
    } else if is_member {
        say(&json!({ "node": member, "discards": exposures }).to_string());
    }
    if !dry_run {
        let entry = durability::accept_loss(*member, asked).await?;
        return Ok(print_entry(&format!("accepted the loss of the disk of {member}"), entry, json));
    }
    if !is_member {
        return Err(Failed::new(ErrorCode::NotFound, format!("{member} is not a member")));
    }
    let has_new_disk = metadata.placement().is_some_and(|it| it.is_filling(*member, it.disk(*member).number));
    if !has_new_disk && intact.contains(member) && !json {
        say(&format!("{member} is up and is not being rebuilt, so the command would be refused"));
    }
    let preview = json!({ "dry_run": true, "node": member, "is_rebuilding": has_new_disk, "discards": exposures });
    print(&if json { preview.to_string() } else { "dry run: nothing was changed".to_string() });
    Ok(ExitCode::SUCCESS)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_partitions_without_another_replica_lose_all_rows() {
        let exposure = |replication, intact: &[u16]| {
            let placement = Placement::new(1, &[NodeId(1), NodeId(2)], replication, 8).unwrap();
            let exposure = Exposure::of("", &placement, NodeId(2), &intact.iter().copied().map(NodeId).collect());
            (exposure.partitions, exposure.partitions_without_copy)
        };
        assert_eq!(exposure(1, &[1]), (4, 4));
        assert_eq!(exposure(2, &[1]), (8, 0));
        assert_eq!(exposure(2, &[]), (8, 8), "the other replica is dead too");
    }
}
