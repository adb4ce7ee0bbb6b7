//! Scenario keys that have no field in [`Plan`]: GC grace period, buggify sites, cold keyspaces, data models, and the operator.
//!
//! `Plan` and all its parts are exhaustive public types, so they cannot gain a field, and campaigns and the shrinker pass plans by value.
//! These keys therefore travel as a trailer of `Plan::about`. Only this file knows that. A scenario without them has no trailer.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::plan::Plan;

/// Separates the description from the trailer. Validation refuses a description that contains it.
pub(super) const SEPARATOR: &str = "\n\u{1e}extras: ";

/// A grace period with which tombstones are purged within a run, and which still outlasts its requests.
pub(crate) const SHORT_GC_GRACE_MICROS: u64 = 4_000_000;

/// The production GC grace period.
pub const GC_GRACE_MICROS: u64 = 3_600_000_000;

/// The keys stored in the trailer. `None` leaves a choice to the seed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct Extras {
    pub gc_grace_micros: Option<u64>,
    pub buggify_sites: Option<BTreeSet<String>>,
    pub keyspaces: Vec<ColdKeyspace>,
    pub operator: OperatorPlan,
    #[serde(default)]
    pub models: BTreeSet<DataModel>,
    /// The expectation `recovers_within`.
    #[serde(default)]
    pub recovers_within_micros: Option<u64>,
}

/// A keyspace whose shapes and requests are drawn from the seed, and whose replies are compared with a reference model.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[doc(hidden)]
pub enum DataModel {
    Keys,
    Documents,
    Cells,
}

impl DataModel {
    /// With their names in scenario files.
    pub const ALL: [(&'static str, Self); 3] =
        [("keys", Self::Keys), ("documents", Self::Documents), ("cells", Self::Cells)];

    pub fn name(self) -> &'static str {
        Self::ALL[self as usize].0
    }
}

/// A keyspace in addition to the workload's, in which each key is written once.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct ColdKeyspace {
    pub kind: KeyspaceKind,
    pub replication: u16,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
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
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct OperatorPlan {
    /// Whether the cluster is backed up every few seconds, and restored at the end.
    pub backups: Option<bool>,
    /// Whether some backups find a node of another cluster at the address of a member.
    pub foreign_node: bool,
    /// Whether `accept-loss` is run when a rebuild asks for it.
    pub accepts_loss: bool,
    /// Whether nodes probe their disks, and reopen their data after a disk failure.
    #[serde(default)]
    pub reopens: bool,
    /// Whether a snapshot of a running node is started at another address.
    #[serde(default)]
    pub clone: bool,
    /// Whether two nodes are restarted at each other's addresses.
    #[serde(default)]
    pub swaps_addresses: bool,
    /// Whether nodes enforce access control, while a principal's grants and tokens keep changing.
    #[serde(default)]
    pub access: bool,
}

impl OperatorPlan {
    /// Whether frames are routed by address instead of by identity.
    pub fn uses_addresses(self) -> bool {
        self.clone || self.swaps_addresses
    }
}

impl Plan {
    /// The text of the scenario's `about` key.
    pub fn description(&self) -> &str {
        self.about.split_once(SEPARATOR).map_or(&self.about, |(description, _)| description)
    }

    /// The replication factor of the data models' keyspaces.
    pub(crate) fn model_replication(&self) -> u16 {
        self.cluster.node_count.min(3)
    }

    #[doc(hidden)]
    pub fn extras(&self) -> Extras {
        self.about.split_once(SEPARATOR).and_then(|(_, json)| serde_json::from_str(json).ok()).unwrap_or_default()
    }

    #[doc(hidden)]
    pub fn change_extras(&mut self, change: impl FnOnce(&mut Extras)) {
        let mut extras = self.extras();
        change(&mut extras);
        self.about.truncate(self.description().len());
        if extras != Extras::default() {
            self.about.extend([SEPARATOR, &serde_json::to_string(&extras).expect("extras serialize to JSON")]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::{is_valid, parse};
    use super::*;

    fn plan(lines: &str) -> Result<Plan, String> {
        let text = format!("name: a\nabout: b\nexpect: {{ lost_writes: 0 }}\n{lines}");
        parse("x.yaml", &text).map_err(|error| error.to_string())
    }

    #[test]
    fn the_keys_are_read_and_written_and_leave_other_plans_alone() {
        let mut full = plan(
            "cluster: { metadata: true, buggify: true, gc_grace: 5s }\nbuggify_sites: [a replica answers late]\n\
             keyspaces: [{ kind: wide }, { kind: lww, replication: 1 }]\noperator: { backups: true, accepts_loss: true }\n\
             models: [cells, keys]",
        )
        .unwrap();
        let Extras { gc_grace_micros, buggify_sites, keyspaces, operator, models, .. } = full.extras();
        assert_eq!(models, [DataModel::Keys, DataModel::Cells].into());
        assert_eq!((gc_grace_micros, buggify_sites.unwrap().len()), (Some(5_000_000), 1));
        assert_eq!(keyspaces.iter().map(|keyspace| keyspace.replication).collect::<Vec<_>>(), [3, 1]);
        assert_eq!(operator, OperatorPlan { backups: Some(true), accepts_loss: true, ..OperatorPlan::default() });
        assert!(is_valid(&full) && full.description() == "b");
        full.change_extras(|extras| *extras = Extras::default());
        assert_eq!((full.about.as_str(), plan("").unwrap().about.as_str()), ("b", "b"));
    }

    #[test]
    fn keys_that_cannot_have_an_effect_are_refused() {
        for (lines, reason) in [
            ("cluster: { gc_grace: 1s }", "four times"),
            ("buggify_sites: []", "buggify: true"),
            ("cluster: { buggify: true }\nbuggify_sites: [a replica answers lat]", "a replica answers late"),
            ("keyspaces: [{ kind: lww }]", "metadata group"),
            ("cluster: { metadata: true }\nkeyspaces: [{ kind: lww, replication: 4 }]", "exceeds the node count"),
            ("cluster: { metadata: true }\nkeyspaces: [{ replication: 1 }]", "kind"),
            ("cluster: { metadata: true }\noperator: { foreign_node: true }", "backups: true"),
            ("models: [keys]", "metadata group"),
            ("operator: { clone: true }", "metadata group"),
            (
                "cluster: { metadata: true, nodes: 2, replication: 1 }\noperator: { swap_addresses: true }",
                "three nodes",
            ),
            ("operator: { accepts_loss: true }", "metadata group"),
        ] {
            let error = plan(lines).unwrap_err();
            assert!(error.contains(reason), "{lines}: {error}");
        }
    }
}
