//! The cluster's own record, and how a recovered cluster succeeds the one that lost its quorum.
//! `member/recovery.rs` decides whether it may.

use serde::{Deserialize, Serialize};

use super::outcome::{Done, StoredChange};
use super::records::{Plan, is_default};
use super::rules::Rule;
use super::state::Metadata;
use crate::LogPosition;

/// Keyspace ids skipped when a cluster is recovered from one node's state.
const KEYSPACES_UNHEARD_OF: u32 = 1 << 10;

/// Epochs skipped in such a recovery. In a linearizable keyspace, a row from a future epoch could not be overwritten.
const EPOCHS_UNHEARD_OF: u64 = 1 << 10;

/// The cluster-wide record.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Cluster {
    pub(super) id: u64,
    /// The cluster that this one was recovered from after quorum loss.
    #[serde(default, skip_serializing_if = "is_none")]
    pub(super) follows: u64,
    /// The end of that cluster's log on the node that recovered it. From cluster version 4.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    recovered_from: Option<LogPosition>,
    /// Client results up to this log index have expired.
    #[serde(default)]
    pub(super) forgotten: u64,
    /// The highest keyspace id assigned.
    #[serde(default)]
    pub(super) keyspaces: u32,
    /// Whether the default replication factor was never set.
    #[serde(default, skip_serializing_if = "is_default")]
    pub(super) follows_nodes: bool,
}

fn is_none(cluster: &u64) -> bool {
    *cluster == 0
}

impl Cluster {
    pub(super) fn new(id: u64, follows_nodes: bool) -> Self {
        Self { id, follows_nodes, ..Self::default() }
    }
}

impl Metadata {
    /// Switches to a new cluster id and a fresh epoch, for recovery.
    pub fn follow(&mut self, id: u64, from: LogPosition) {
        let Some(before) = self.table.get::<Cluster>("cluster") else { return };
        // Rows may exist for keyspaces that this node never learned of, so their ids must not be reused.
        let keyspaces = before.keyspaces.saturating_add(KEYSPACES_UNHEARD_OF);
        let recovered_from = self.has_rule(Rule::RecoveryPoints).then_some(from);
        self.table.put("cluster".to_string(), &Cluster { id, follows: before.id, recovered_from, keyspaces, ..before });
        if let Some(plan) = self.plan().cloned() {
            self.put_plan(&Plan { epoch: plan.epoch + EPOCHS_UNHEARD_OF, ..plan });
        }
        if self.has_rule(Rule::LossTracking) {
            self.rebuild_unique_indexes();
        }
        self.refresh_caches();
    }

    pub fn recovered_from(&self) -> Option<LogPosition> {
        self.table.get::<Cluster>("cluster")?.recovered_from
    }

    /// The names of the history records after a log index, without those of restarts and comparisons, which change nothing.
    pub fn changes_after(&self, index: u64) -> Vec<String> {
        let matters = |name: &&str| {
            let done = self.table.get::<StoredChange>(name).and_then(|change| change.done);
            !matches!(done, Some(Done::Started(..) | Done::Compared))
        };
        let last_shared = format!("change/{index:016}");
        let names = self.table.scan("change/", &last_shared).map(|(name, _)| name);
        names.filter(matters).map(ToString::to_string).collect()
    }
}
