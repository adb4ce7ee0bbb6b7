//! How a member moves to the cluster that was recovered from its own: only by an operator's command at that member.
//!
//! ```text
//!   n3, cluster 87 ── 87 follows 51 ──▶ n4, restored from a backup of 51    joins: the restore was the command
//!                                   ──▶ n5, a member of 51                  stays, until `stormglass cluster rejoin 87`
//! ```
//!
//! A member cannot tell a recovery from a restore drill that has reached it by mistake: both follow its cluster and know its disk.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value;
use stormglass_metadata::for_clients;
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_protocol::wire::LogPosition;
use stormglass_world::{Instant, NodeId};

use super::local::Local;

/// A successor that has been silent for this long is forgotten.
const SILENCE: Duration = Duration::from_secs(5);

/// The clusters that were recovered from this node's cluster and count it as a member.
#[derive(Debug, Default)]
pub(super) struct Successors {
    /// By cluster id: the node that last made contact, and when.
    heard: BTreeMap<u64, (NodeId, Instant)>,
    /// Where the log ended from which the latest of them was recovered, with its id.
    recovered_from: Option<(u64, LogPosition)>,
    /// Whether the new cluster id is still to be stored. It is written with the first snapshot, so it never meets the old log.
    pub(super) is_joining: bool,
}

impl Successors {
    pub(super) fn joining() -> Self {
        Self { is_joining: true, ..Self::default() }
    }

    /// Handles a message from a cluster that follows this node's, and advises the operator once.
    pub(super) fn hear(&mut self, cluster: u64, from: NodeId, recovered_from: Option<LogPosition>, now: Instant) {
        self.recovered_from = recovered_from.map(|end| (cluster, end)).or(self.recovered_from);
        if self.note(cluster, from, now) {
            tracing::warn!("{}", advice(cluster, from));
        }
    }

    /// Fails unless `cluster` is a successor that still runs.
    pub(super) fn check(&self, own: NodeId, cluster: u64, now: Instant) -> Result<(), Error> {
        if self.present(now).any(|(present, _)| present == cluster) {
            return Ok(());
        }
        let message = format!(
            "{own} has not heard from a cluster {cluster:016x} that was recovered from its own; check the id, and the address of {own} in \
             that cluster's `stormglass cluster status`"
        );
        Err(Error::not_applied(ErrorCode::InvalidState, message))
    }

    /// The history records of the changes that this member has and `cluster` lacks.
    pub(super) fn changes_lost(&self, local: &Local, cluster: u64) -> Result<BTreeMap<String, Value>, Error> {
        let Some((_, end)) = self.recovered_from.filter(|(of, _)| *of == cluster) else {
            let message = format!(
                "{} cannot tell which of its metadata changes cluster {cluster:016x} lacks; retry, or add --discard-changes",
                local.node
            );
            return Err(Error::not_applied(ErrorCode::InvalidState, message));
        };
        // Entries of a later term have replaced those of the other log. A restored cluster had no log, and so no term.
        let shared = if end.term == 0 { end.index } else { local.machine.log().last_within(end.index, end.term).0 };
        let metadata = local.metadata_at_end_of_log();
        let record = |name: String| Some((name.clone(), for_clients(&name, metadata.table.get(&name)?)));
        Ok(metadata.changes_after(shared).into_iter().filter_map(record).collect())
    }

    /// Returns whether this successor is new.
    fn note(&mut self, cluster: u64, from: NodeId, now: Instant) -> bool {
        self.heard.retain(|_, (_, at)| now.saturating_since(*at) < SILENCE);
        self.heard.insert(cluster, (from, now)).is_none()
    }

    fn present(&self, now: Instant) -> impl Iterator<Item = (u64, NodeId)> {
        let present = self.heard.iter().filter(move |(_, (_, at))| now.saturating_since(*at) < SILENCE);
        present.map(|(cluster, (node, _))| (*cluster, *node))
    }

    /// Why a recovery on this node would split the cluster.
    pub(super) fn forbids_recovery(&self, now: Instant) -> Option<String> {
        self.present(now).next().map(|(cluster, node)| advice(cluster, node))
    }
}

/// The refusal to rejoin, if that would discard changes.
pub(super) fn refusal(own: NodeId, cluster: u64, changes_lost: usize) -> Option<Error> {
    let message = format!(
        "{own} has metadata changes that cluster {cluster:016x} lacks ({changes_lost}); rejoining discards them, and the rows of \
         keyspaces that they created. List them with --dry-run. To keep them, see the runbook \"Lost quorum of voters\"; to give \
         them up, add --discard-changes"
    );
    (changes_lost > 0).then(|| Error::not_applied(ErrorCode::InvalidState, message))
}

fn advice(cluster: u64, node: NodeId) -> String {
    format!(
        "{node} has recovered this cluster as {cluster:016x}. To join it, run `stormglass cluster rejoin {cluster:016x}` on \
         this node; if it is a restore drill, stop it"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_successor_forbids_a_second_recovery_only_while_it_runs() {
        let mut successors = Successors::default();
        let start = Instant::from_micros(1);
        assert!(successors.note(0x87, NodeId(3), start) && !successors.note(0x87, NodeId(3), start));
        assert!(successors.forbids_recovery(start).unwrap().contains("cluster rejoin 0000000000000087"));
        assert_eq!(successors.forbids_recovery(start + SILENCE), None);
    }
}
