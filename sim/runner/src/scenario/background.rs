//! What happens beside the workload: tombstone GC, cold keyspaces, data models, components and the operator.
//! Each has its own key in a scenario file.

use super::plan::{ClusterPlan, Durability};

/// A grace period with which tombstones are purged within a run, and which still outlasts its requests.
pub(crate) const SHORT_GC_GRACE_MICROS: u64 = 4_000_000;

/// The production GC grace period.
pub const GC_GRACE_MICROS: u64 = 3_600_000_000;

/// A keyspace whose shapes and requests are drawn from the seed, and whose replies are compared with a reference model.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum DataModel {
    Keys,
    Documents,
    Cells,
    Counters,
    Transactions,
    Tables,
}

impl DataModel {
    /// Only `storm` has its workload, so only some seeds draw it.
    pub const TABLES: (&'static str, Self) = ("tables", Self::Tables);

    /// The others, with their names in scenario files.
    pub const ALL: [(&'static str, Self); 5] = [
        ("keys", Self::Keys),
        ("documents", Self::Documents),
        ("cells", Self::Cells),
        ("counters", Self::Counters),
        ("transactions", Self::Transactions),
    ];

    pub fn name(self) -> &'static str {
        Self::ALL.get(self as usize).unwrap_or(&Self::TABLES).0
    }
}

/// A part of the node that is also tested alone, beside the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Component {
    Engine,
    Raft,
}

impl Component {
    /// With their names in scenario files.
    pub const ALL: [(&'static str, Self); 2] = [("engine", Self::Engine), ("raft", Self::Raft)];

    pub fn name(self) -> &'static str {
        Self::ALL[self as usize].0
    }
}

/// A keyspace in addition to the workload's, in which each key is written once.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ColdKeyspace {
    pub kind: KeyspaceKind,
    pub replication: u16,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KeyspaceKind {
    Lww,
    Siblings,
    Linearizable,
    Document,
    Wide,
}

impl KeyspaceKind {
    /// With their names in scenario files.
    pub const ALL: [(&'static str, Self); 5] = [
        ("lww", Self::Lww),
        ("siblings", Self::Siblings),
        ("linearizable", Self::Linearizable),
        ("document", Self::Document),
        ("wide", Self::Wide),
    ];

    pub fn name(self) -> &'static str {
        Self::ALL.iter().find(|(_, kind)| *kind == self).expect("every kind has a name").0
    }
}

/// What an operator does while the workload runs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct OperatorPlan {
    /// Whether the cluster is backed up every few seconds, and restored at the end.
    pub backups: Option<bool>,
    /// Whether some backups find a node of another cluster at the address of a member.
    pub foreign_node: bool,
    /// Whether `accept-loss` is run when a rebuild asks for it.
    pub accepts_loss: bool,
    /// Whether nodes probe their disks, and reopen their data after a disk failure.
    pub reopens: bool,
    /// Whether a snapshot of a running node is started at another address.
    pub clone: bool,
    /// Whether two nodes are restarted at each other's addresses.
    pub swaps_addresses: bool,
    /// Whether nodes enforce access control, while a principal's grants and tokens keep changing.
    pub access: bool,
    /// Whether disasters follow the workload, each with mistakes and then the runbooks.
    pub disasters: bool,
    /// Whether it leaves out the moves, replacements and restarts that come with buggify, and the wait for a migration to finish.
    pub skips_chores: bool,
    /// Whether the workload's keyspace has a change feed.
    pub feed: bool,
    /// When one more node joins, and gets its share of the partitions.
    pub joins_micros: Option<u64>,
}

impl OperatorPlan {
    /// A restore needs the nodes as the workload left them, and without synced writes a rollback looks like a power loss.
    pub(crate) fn allows_disasters(self, cluster: &ClusterPlan) -> bool {
        let is_durable = cluster.durability == Durability::Always;
        cluster.node_count >= 3 && is_durable && self.backups == Some(false) && !self.access
    }

    /// Whether frames are routed by address instead of by identity.
    pub fn uses_addresses(self) -> bool {
        self.clone || self.swaps_addresses
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{accepted, refused};
    use super::*;

    #[test]
    fn the_keys_are_read_and_written() {
        let scenario = accepted(
            "cluster: { buggify: true, gc_grace: 5s }\nbuggify_sites: [a replica answers late]\n\
             keyspaces: [{ kind: wide }, { kind: lww, replication: 1 }]\noperator: { backups: true, accepts_loss: true }\n\
             models: [cells, keys]\ncomponents: [raft, engine]",
        );
        assert!(scenario.is_valid());
        assert_eq!(scenario.models, [DataModel::Keys, DataModel::Cells].into());
        assert_eq!(scenario.components, [Component::Engine, Component::Raft].into());
        assert_eq!((scenario.gc_grace_micros, scenario.buggify_sites.unwrap().len()), (Some(5_000_000), 1));
        assert_eq!(scenario.keyspaces.iter().map(|keyspace| keyspace.replication).collect::<Vec<_>>(), [3, 1]);
        assert_eq!(
            scenario.operator,
            OperatorPlan { backups: Some(true), accepts_loss: true, ..OperatorPlan::default() }
        );
    }

    #[test]
    fn keys_that_cannot_have_an_effect_are_refused() {
        for (lines, reason) in [
            ("cluster: { gc_grace: 1s }", "four times"),
            ("buggify_sites: []", "buggify: true"),
            ("cluster: { buggify: true }\nbuggify_sites: [a replica answers lat]", "a replica answers late"),
            ("keyspaces: [{ kind: lww, replication: 4 }]", "exceeds the node count"),
            ("keyspaces: [{ replication: 1 }]", "kind"),
            ("operator: { foreign_node: true }", "backups: true"),
            ("components: [paxos]", "engine"),
            ("cluster: { nodes: 2, replication: 1 }\noperator: { swap_addresses: true }", "three nodes"),
        ] {
            refused(lines, reason);
        }
    }
}
