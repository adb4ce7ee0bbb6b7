//! What a loss of data means for change feeds and unique indexes.
//!
//! A lost write is no change, so a copy that follows the feed would keep it. The feed therefore restarts, which expires its cursors.
//! Unique indexes are built again.

use std::collections::BTreeSet;

use stormglass_world::NodeId;

use super::internal::{Feed, Uniqueness, is_internal, owner_of};
use super::outcome::{Done, Refused};
use super::rules::Rule;
use super::state::Metadata;

impl Metadata {
    pub(super) fn accept_and_record_loss(&mut self, node: NodeId) -> Result<Done, Refused> {
        let is_repeat = self.abandoned().contains(&node);
        let done = self.accept_loss(node)?;
        if !is_repeat {
            let lost = self.lost_with(node);
            self.restart_feeds(&lost);
        }
        self.rebuild_unique_indexes();
        Ok(done)
    }

    /// A node has lost its disk. If the loss of others has been accepted, its rebuild does not wait for them.
    pub(super) fn record_losses_with(&mut self, node: NodeId) {
        let lost = self.lost_with(node);
        if !lost.is_empty() {
            self.restart_feeds(&lost);
            self.rebuild_unique_indexes();
        }
    }

    pub(super) fn report_loss(&mut self, id: u32) -> Result<Done, Refused> {
        let name = self.keyspaces().name_of(id).ok_or_else(|| Refused::NoSuchKeyspace(id.to_string()))?.to_string();
        self.restart_feeds(&[id].into());
        self.rebuild_unique_indexes();
        Ok(Done::KeyspaceChanged(owner_of(&name).unwrap_or(&name).to_string()))
    }

    fn abandoned(&self) -> BTreeSet<NodeId> {
        self.handover().unwrap_or_default().abandoned
    }

    /// The keyspaces that feeds and unique indexes depend on, and in which a write quorum with this node is given up.
    fn lost_with(&mut self, node: NodeId) -> BTreeSet<u32> {
        let mut lost = BTreeSet::new();
        let abandoned = self.abandoned();
        if abandoned.is_empty() || !self.has_rule(Rule::LossTracking) {
            return lost;
        }
        self.refresh_caches();
        let Some(placement) = self.placement() else { return lost };
        let gone: BTreeSet<NodeId> = self
            .members()
            .into_keys()
            .filter(|member| abandoned.contains(member) || self.filling(*member).is_ok())
            .collect();
        let is_given_up = |replicas: &[NodeId]| {
            replicas.contains(&node)
                && replicas.iter().any(|replica| abandoned.contains(replica))
                && 2 * replicas.iter().filter(|replica| gone.contains(replica)).count() > replicas.len()
        };
        let catalog = self.keyspaces();
        for (id, replication) in catalog.numbers() {
            if (catalog.tracking(id).is_some() || catalog.name_of(id).is_some_and(is_internal))
                && let Ok(own) = placement.of_keyspace(id, replication)
                && own.all().any(|partition| is_given_up(own.replicas(partition)))
            {
                lost.insert(id);
            }
        }
        lost
    }

    /// Restarts each feed whose rows or changes are in one of these keyspaces.
    fn restart_feeds(&mut self, lost: &BTreeSet<u32>) {
        let catalog = self.keyspaces().clone();
        for (id, tracking) in catalog.tracked() {
            if let Some(feed @ Feed { store: Some(old), .. }) = tracking.feed
                && (lost.contains(&id) || lost.contains(&old))
                && let Some(name) = catalog.name_of(old)
                && let Some(settings) = catalog.get(name)
            {
                let store = self.replace_internal(name, settings.replication);
                let epoch = self.fence_tracking();
                self.table.put(name[1..].to_string(), &Feed { store, epoch, is_built: false, ..feed });
            }
        }
    }

    /// Builds every unique index again, because a lost claim would let a second document take its value.
    pub(super) fn rebuild_unique_indexes(&mut self) {
        for document in Vec::from_iter(self.table.scan("unique/", "").map(|(document, _)| document.to_string())) {
            if let Some(Uniqueness { store, round, .. }) = self.table.get(&document) {
                self.table.put(document, &Uniqueness { store, round: round + 1, is_built: false });
            }
        }
    }
}
