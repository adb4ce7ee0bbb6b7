//! Whether a complete backup is degraded: most replicas of some partition were left out, or had lost their disks.
//!
//! Such a backup may lack writes that a quorum acknowledged, while an older one has them. So the retention, in the folder and in the
//! store, spares the newest backup that is not degraded.

use stormglass_node::backup::{Coverage, Manifest};
use stormglass_node::replica_set::majority;
use stormglass_node::ring::Placement;
use stormglass_world::NodeId;

/// A manifest does not record rebuilds, so they are taken from the current placement. Once they end, the cluster has the writes again,
/// or the operator has accepted their loss.
pub fn is_degraded(manifest: &Manifest, placement: &Placement) -> bool {
    let is_absent = |node: &NodeId| match (manifest.nodes.get(node), placement.new_disks().get(node)) {
        (Some(disk), Some(new)) => new.instead_of != 0 && new.instead_of != *disk,
        _ => manifest.excluded.contains(node),
    };
    let lacks_majority = |coverage: &Coverage| {
        let quorum = majority(coverage.replication);
        // This fails only if the cluster has shrunk since the backup.
        let is_short = placement.of_keyspace(0, coverage.replication).is_ok_and(|placement| {
            let absent = |partition| placement.replicas(partition).iter().filter(|node| is_absent(node)).count();
            placement.all().any(|partition| absent(partition) >= quorum)
        });
        is_short || coverage.write_replicas_min > quorum
    };
    manifest.coverage.iter().any(lacks_majority)
}

#[cfg(test)]
mod tests {
    use stormglass_node::replica_set::NewDisk;

    use super::*;

    /// Of three nodes. The original disks have the id 1.
    fn manifest(disks: serde_json::Value, excluded: &[&str]) -> Manifest {
        let coverage = serde_json::json!({
            "keyspaces": [""], "replication": 3, "write_replicas_min": excluded.len() + 1, "missing_partitions": [],
        });
        let manifest = serde_json::json!({
            "id": 1, "number": 1, "cluster": 1, "epoch": 1, "owners": [], "nodes": disks, "excluded": excluded,
            "coverage": [coverage], "is_committed": true,
        });
        serde_json::from_value(manifest).unwrap()
    }

    fn placement(replaced: &[u16], instead_of: u64) -> Placement {
        let disks = replaced.iter().map(|node| (NodeId(*node), NewDisk { disk: 3, instead_of })).collect();
        Placement::new(1, &[1, 2, 3].map(NodeId), 3, 4).unwrap().with_new_disks(disks)
    }

    #[test]
    fn a_backup_is_degraded_if_most_replicas_were_left_out_or_are_still_rebuilding() {
        let before = manifest(serde_json::json!({ "n1": 1, "n2": 1, "n3": 1 }), &[]);
        let after = manifest(serde_json::json!({ "n1": 1, "n2": 2, "n3": 3 }), &[]);
        assert!(!is_degraded(&before, &placement(&[2, 3], 1)));
        assert!(is_degraded(&after, &placement(&[2, 3], 1)));
        assert!(!is_degraded(&after, &placement(&[3], 1)));
        assert!(!is_degraded(&after, &placement(&[2, 3], 0)));

        let without_one = manifest(serde_json::json!({ "n2": 1, "n3": 3 }), &["n1"]);
        assert!(!is_degraded(&without_one, &placement(&[], 0)));
        assert!(is_degraded(&without_one, &placement(&[3], 1)));
        assert!(is_degraded(&manifest(serde_json::json!({ "n3": 1 }), &["n1", "n2"]), &placement(&[], 0)));
    }
}
