//! Internal keyspaces: one for transaction records and idempotency keys, one for each change feed, and one for each unique index.
//!
//! ```text
//!   internal/transactions            {"id":..,"replication":3,..}     the keyspace `/transactions`, created on first use and never dropped
//!   internal/feed/orders             the same                         feed/orders            {"store":..,"epoch":9,"retention_micros":..}
//!   internal/unique/users/by-email   the same                         unique/users/by-email  {"store":..,"is_built":false}
//! ```
//!
//! They are replicated, repaired, moved and backed up like any other. No client can name one, because their names begin with a slash.
//! Each follows the replication factor of its keyspace; `record_factor.rs` chooses that of the first.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use stormglass_model::documents::IndexDefinition;
use stormglass_model::internal_keys;

use super::kinds::Index;
use super::outcome::{Done, Refused};
use super::records::{Conflict, Keyspace};
use super::rules::Rule;
use super::state::Metadata;
use super::table::Table;
use crate::ring::with_partitioner;

/// The name of the keyspace of transaction records and idempotency keys.
pub const TRANSACTIONS: &str = "/transactions";

/// The name of the data model of all internal keyspaces.
pub const INTERNAL_MODEL: &str = "/internal";

pub fn is_internal(name: &str) -> bool {
    name.starts_with('/')
}

/// The record of a keyspace that has a change feed, or has had one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Feed {
    /// The id of its internal keyspace; `None` after it was disabled.
    pub store: Option<u32>,
    /// Writes of earlier epochs are not in it.
    pub epoch: u64,
    pub retention_micros: u64,
    /// Whether the rows from before the feed have been prepared for it.
    pub is_built: bool,
    /// Above this size the oldest changes go before their retention has passed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub max_bytes: Option<u64>,
    /// The number of the last migration that has changed direction.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reversed_migration: Option<u32>,
}

impl Feed {
    /// The least, the default and the greatest retention.
    pub const RETENTION_MIN: Duration = Duration::from_secs(1);
    /// See [`Self::RETENTION_MIN`].
    pub const RETENTION_DEFAULT: Duration = Duration::from_secs(86_400);
    /// See [`Self::RETENTION_MIN`].
    pub const RETENTION_MAX: Duration = Duration::from_secs(365 * 86_400);

    /// Changes whenever the sequence numbers begin again, as after a truncation; `None` if the feed is disabled.
    pub fn id(&self) -> Option<u32> {
        self.store
    }

    /// How long changes are kept at least; `None` if the feed is disabled.
    pub fn retention(&self) -> Option<Duration> {
        self.store.map(|_| Duration::from_micros(self.retention_micros))
    }
}

/// The record of a unique index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Uniqueness {
    /// The id of the internal keyspace with its claims.
    pub store: u32,
    /// Rises when claims may have been lost, and the build begins again.
    #[serde(default)]
    pub round: u32,
    /// Whether the documents from before it have their claims, and no duplicates.
    pub is_built: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UniqueIndex {
    pub name: String,
    pub on: IndexDefinition,
    pub state: Uniqueness,
}

impl UniqueIndex {
    /// The key of the claim that a document needs, if any.
    pub fn claim(&self, document: &[u8]) -> Option<Bytes> {
        self.on.unique_value(document).map(|value| internal_keys::claim(&value))
    }
}

/// What must follow the writes of a keyspace.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tracking {
    pub feed: Option<Feed>,
    pub unique: Vec<UniqueIndex>,
}

impl Tracking {
    /// For each keyspace that has any, by id.
    pub fn of_all(table: &Table) -> BTreeMap<u32, Self> {
        let mut all = BTreeMap::<u32, Self>::new();
        let id_of = |name: &str| table.get::<Keyspace>(&format!("keyspace/{name}")).map(|keyspace| keyspace.id);
        for (document, _) in table.scan("feed/", "") {
            if let Some(id) = id_of(&document["feed/".len()..]) {
                all.entry(id).or_default().feed = table.get(document);
            }
        }
        for (document, _) in table.scan("unique/", "") {
            if let Some((keyspace, name)) = document["unique/".len()..].split_once('/')
                && let Some(index) = table.get::<Index>(&format!("index/{keyspace}/{name}"))
                && let Some((id, state)) = id_of(keyspace).zip(table.get(document))
            {
                let unique = UniqueIndex { name: name.to_string(), on: index.on.definition(), state };
                all.entry(id).or_default().unique.push(unique);
            }
        }
        all
    }

    /// The feed that the writes of an epoch go to.
    pub fn feed_in(&self, epoch: u64) -> Option<u32> {
        self.feed.filter(|feed| epoch >= feed.epoch)?.store
    }
}

/// The document with the settings of a keyspace.
pub(super) fn document_of(name: &str) -> String {
    if is_internal(name) { format!("internal{name}") } else { format!("keyspace/{name}") }
}

impl Metadata {
    fn create_internal(&mut self, name: &str, replication: usize) -> Result<u32, Refused> {
        self.check_fits_step(replication)?;
        let id = with_partitioner(self.new_keyspace_id()?);
        let keyspace = Keyspace { id, replication, conflict: Conflict::Linearizable, ..Keyspace::default() };
        self.table.put(document_of(name), &keyspace);
        Ok(id)
    }

    fn drop_internal(&mut self, name: &str) {
        let Some(Keyspace { id, .. }) = self.table.get(&document_of(name)) else { return };
        // It fails only if no step is in progress.
        let _ = self.stop_resizing(id);
        self.table.remove(&document_of(name));
        self.table.put(format!("removed/{name}/{id}"), &id);
        self.forget_handover_of(id);
    }

    /// Replaces an internal keyspace with an empty one, and returns its id.
    pub(super) fn replace_internal(&mut self, name: &str, replication: usize) -> Option<u32> {
        self.drop_internal(name);
        let id = with_partitioner(self.new_keyspace_id().ok()?);
        let settings = Keyspace { id, replication, conflict: Conflict::Linearizable, ..Keyspace::default() };
        self.table.put(document_of(name), &settings);
        Some(id)
    }

    /// Begins an epoch in which no node proposes before it has applied this entry, and returns it.
    pub(super) fn fence_tracking(&mut self) -> u64 {
        let epoch = self.plan().map_or(0, |plan| plan.epoch) + 1;
        self.update_handover(|handover| handover.tracking_epoch = Some(epoch));
        self.next_epoch();
        epoch
    }

    fn linearizable(&self, name: &str) -> Result<Keyspace, Refused> {
        let keyspace = self.existing(name)?;
        (keyspace.conflict == Conflict::Linearizable).then_some(keyspace).ok_or(Refused::NotLinearizable(name.into()))
    }

    pub(super) fn enable_transactions(&mut self) -> Result<Done, Refused> {
        if self.keyspaces().get(TRANSACTIONS).is_none() {
            let mut replication = self.record_factor(|_, now| now);
            if self.has_rule(Rule::TolerantRecords) {
                // A new member may own no partition yet. `follow_replication` then raises the factor.
                replication = self.highest_fitting_step(replication);
            }
            self.create_internal(TRANSACTIONS, replication)?;
            // The nodes of a backup are in one epoch, and so agree on whether there are records to hold.
            self.scope_next_epoch(None);
            self.next_epoch();
        }
        Ok(Done::GateOpen("transactions".to_string()))
    }

    /// Enables a feed, changes its retention, or with `None` disables it.
    pub(super) fn set_feed(&mut self, keyspace: &str, retention_micros: Option<u64>) -> Result<Done, Refused> {
        let Keyspace { id, replication, .. } = self.linearizable(keyspace)?;
        let (document, name) = (format!("feed/{keyspace}"), format!("/feed/{keyspace}"));
        match (self.table.get::<Feed>(&document).filter(|feed| feed.store.is_some()), retention_micros) {
            (None, None) => {}
            (None, Some(retention_micros)) => {
                let store = Some(self.create_internal(&name, replication)?);
                self.scope_next_epoch(Some(id));
                let epoch = self.fence_tracking();
                self.table.put(document, &Feed { store, epoch, retention_micros, ..Feed::default() });
            }
            (Some(feed), Some(retention_micros)) => self.table.put(document, &Feed { retention_micros, ..feed }),
            (Some(_), None) => {
                // The record stays, because rows still have outboxes that must be emptied.
                self.table.put(document, &Feed::default());
                self.drop_internal(&name);
            }
        }
        Ok(Done::KeyspaceChanged(keyspace.to_string()))
    }

    /// Gives a feed with all its changes to a keyspace that has no rows.
    pub(super) fn move_feed(&mut self, from: &str, to: &str) {
        let Some(feed) = self.keyspaces().feed(from) else { return };
        let Some(store) = self.table.get::<Keyspace>(&format!("internal/feed/{from}")) else { return };
        self.table.remove(&format!("feed/{from}"));
        self.table.remove(&format!("internal/feed/{from}"));
        self.table.put(format!("feed/{to}"), &Feed { is_built: true, ..feed });
        self.table.put(format!("internal/feed/{to}"), &store);
        self.refresh_caches();
    }

    pub(super) fn limit_feed(&mut self, keyspace: &str, max_bytes: Option<u64>) -> Result<Done, Refused> {
        self.linearizable(keyspace)?;
        let feed = self.keyspaces().feed(keyspace).filter(|feed| feed.store.is_some());
        let feed = feed.ok_or_else(|| Refused::NoSuchKeyspace(format!("/feed/{keyspace}")))?;
        self.table.put(format!("feed/{keyspace}"), &Feed { max_bytes, ..feed });
        Ok(Done::KeyspaceChanged(keyspace.to_string()))
    }

    pub(super) fn make_unique(&mut self, keyspace: &str, name: &str) -> Result<Done, Refused> {
        let Keyspace { id, replication, .. } = self.linearizable(keyspace)?;
        let index = self.table.get::<Index>(&format!("index/{keyspace}/{name}"));
        let index = index.ok_or_else(|| Refused::NoSuchIndex(keyspace.to_string(), name.to_string()))?;
        let document = format!("unique/{keyspace}/{name}");
        let count = self.keyspaces().tracking(id).map_or(0, |tracking| tracking.unique.len());
        if self.keyspaces().table(keyspace).is_some() {
            return Err(Refused::NotDocuments(keyspace.to_string()));
        } else if index.on.each {
            return Err(Refused::BadPath(index.on.path));
        } else if !self.table.has(&document) && count >= stormglass_model::limits::MAX_UNIQUE_INDEXES {
            return Err(Refused::TooManyIndexes(count));
        } else if !self.table.has(&document) {
            let store = self.create_internal(&format!("/{document}"), replication)?;
            self.table.put(document, &Uniqueness { store, round: 0, is_built: false });
            self.scope_next_epoch(Some(id));
            self.fence_tracking();
        }
        Ok(Done::KeyspaceChanged(keyspace.to_string()))
    }

    /// Marks the feed or the unique index with this internal keyspace as built.
    pub(super) fn finish_build(&mut self, store: u32, round: u32) -> Result<Done, Refused> {
        let unknown = || Refused::NoSuchKeyspace(store.to_string());
        let name = self.keyspaces().name_of(store).ok_or_else(unknown)?.to_string();
        let (document, owner) = name.strip_prefix('/').zip(owner_of(&name)).ok_or_else(unknown)?;
        match document.starts_with("feed/").then(|| self.table.get::<Feed>(document)).flatten() {
            Some(feed) => self.table.put(document.to_string(), &Feed { is_built: true, ..feed }),
            None if self.table.get::<Uniqueness>(document).is_some_and(|it| it.round != round) => return Err(unknown()),
            None => self.table.put(document.to_string(), &Uniqueness { store, round, is_built: true }),
        }
        Ok(Done::KeyspaceChanged(owner.to_string()))
    }

    /// Removes the claims of an index, if it is unique.
    pub(super) fn forget_uniqueness(&mut self, keyspace: &str, name: &str) {
        let document = format!("unique/{keyspace}/{name}");
        if self.table.has(&document) {
            self.table.remove(&document);
            self.drop_internal(&format!("/{document}"));
        }
    }

    /// Removes the feed and the claims of a dropped keyspace.
    pub(super) fn forget_tracking(&mut self, keyspace: &str) {
        for name in self.internal_of(keyspace) {
            self.table.remove(&name[1..]);
            self.drop_internal(&name);
        }
        if self.table.has(&format!("feed/{keyspace}")) {
            self.table.remove(&format!("feed/{keyspace}"));
        }
    }

    /// Gives a truncated keyspace an empty feed and no claims. It has no rows from before them, so they are built.
    pub(super) fn renew_tracking(&mut self, keyspace: &str, replication: usize) {
        for name in self.internal_of(keyspace) {
            let Some(id) = self.replace_internal(&name, replication) else { continue };
            let document = name[1..].to_string();
            match document.starts_with("feed/").then(|| self.table.get::<Feed>(&document)).flatten() {
                Some(feed) => self.table.put(document, &Feed { store: Some(id), is_built: true, ..feed }),
                None => self.table.put(document, &Uniqueness { store: id, round: 0, is_built: true }),
            }
        }
    }

    fn internal_of(&self, keyspace: &str) -> Vec<String> {
        self.keyspaces().internal_names().filter(|name| owner_of(name) == Some(keyspace)).map(str::to_string).collect()
    }

    /// Gives each internal keyspace the replication factor that its owner has, or is to get.
    pub(super) fn follow_replication(&mut self) {
        let catalog = self.keyspaces().clone();
        for (name, own) in catalog.internal_names().filter_map(|name| Some((name, catalog.get(name)?))) {
            let targets = self.targets();
            let eventual = |id, now| targets.get(&id).copied().unwrap_or(now);
            let owner = owner_of(name).and_then(|owner| catalog.get(owner));
            let wanted = owner.map_or_else(|| self.record_factor(eventual), |it| eventual(it.id, it.replication));
            if wanted != eventual(own.id, own.replication) {
                // It fails only if no step is in progress.
                let _ = self.stop_resizing(own.id);
                self.set_target(own.id, Some(wanted).filter(|wanted| *wanted != own.replication));
                self.refresh_caches();
            }
        }
    }
}

/// The keyspace whose feed or claims an internal keyspace holds.
pub(super) fn owner_of(name: &str) -> Option<&str> {
    name.split('/').nth(2)
}

#[cfg(test)]
mod tests {
    use stormglass_world::NodeId;

    use super::*;
    use crate::machine::records::{Founding, Member};
    use crate::{Command, Kind, Proposal, SPEAK_VERSION};

    fn apply(metadata: &mut Metadata, command: Command) -> bool {
        let index = metadata.documents("client/", "").count() as u64 + 1;
        let proposal = Proposal { client: index, sequence: 1, since: index, at_micros: 0, command };
        metadata.apply_entry(index, &proposal).is_ok()
    }

    /// With a keyspace `users` that has a feed and a unique index.
    fn cluster() -> Metadata {
        let member = |node: u16| {
            (NodeId(node), Member { address: format!("h:{node}"), disk: 1, speaks: SPEAK_VERSION, ..Member::default() })
        };
        let founding = Founding {
            cluster: 1,
            members: (1..=3).map(member).collect(),
            replication: 3,
            partitions: 4,
            follows_nodes: false,
        };
        let mut metadata = Metadata::found(&founding).unwrap();
        let (users, name) = (|| "users".to_string(), || "by-email".to_string());
        let keyspace = Keyspace { replication: 1, conflict: Conflict::Linearizable, ..Keyspace::default() };
        let on = IndexDefinition::new(&["email"], false, false).unwrap();
        for command in [
            Command::CreateKeyspaceOfKind { name: users(), keyspace, kind: Kind::Document },
            Command::EnableTransactions,
            Command::SetFeed { keyspace: users(), retention_micros: Some(5) },
            Command::CreateIndex { keyspace: users(), name: name(), on },
            Command::MakeUnique { keyspace: users(), name: name() },
        ] {
            assert!(apply(&mut metadata, command));
        }
        metadata
    }

    #[test]
    fn internal_keyspaces_are_hidden_and_follow_the_replication_factor() {
        let mut metadata = cluster();
        assert_eq!(Vec::from_iter(metadata.keyspaces().names()), ["users"]);
        assert!(!apply(&mut metadata, Command::DropKeyspace { name: TRANSACTIONS.to_string() }));
        assert!(apply(&mut metadata, Command::SetReplication { keyspace: "users".to_string(), replication: 3 }));
        assert_eq!(Vec::from_iter(metadata.targets().into_values()), [3; 3]);
        assert_eq!(Metadata::decode(&metadata.encode()).unwrap().keyspaces(), metadata.keyspaces());
    }

    #[test]
    fn a_feed_or_an_index_voids_only_the_votes_of_its_own_keyspace() {
        let mut metadata = cluster();
        let users = metadata.keyspaces().get("users").unwrap().id;
        let records = metadata.keyspaces().get(TRANSACTIONS).unwrap().id;
        let epochs = |metadata: &Metadata| {
            [users, records].map(|id| metadata.placement().unwrap().of_keyspace(id, 1).unwrap().ballot_epoch_of(b"key"))
        };
        assert_eq!(epochs(&metadata), [4, 1]);
        assert!(apply(&mut metadata, Command::AcceptLoss { node: NodeId(2) }));
        assert_eq!(epochs(&metadata), [metadata.plan().unwrap().epoch; 2]);
    }

    #[test]
    fn an_accepted_loss_begins_the_build_of_a_unique_index_again() {
        let mut metadata = cluster();
        let state = |metadata: &Metadata| metadata.keyspaces().uniqueness("users", "by-email").unwrap();
        let store = state(&metadata).store;
        assert!(apply(&mut metadata, Command::FinishBuild { store, round: 0 }) && state(&metadata).is_built);
        assert!(apply(&mut metadata, Command::AcceptLoss { node: NodeId(2) }));
        assert!(!apply(&mut metadata, Command::FinishBuild { store, round: 0 }) && !state(&metadata).is_built);
        assert!(apply(&mut metadata, Command::FinishBuild { store, round: 1 }) && state(&metadata).is_built);
        assert!(apply(&mut metadata, Command::ReportLoss { id: store }) && !state(&metadata).is_built);
        assert!(apply(&mut metadata, Command::FinishBuild { store, round: 2 }));
        metadata.follow(2, Default::default());
        assert!(!state(&metadata).is_built);
    }

    #[test]
    fn an_accepted_loss_restarts_a_feed_once_and_only_if_it_may_have_lost_a_write() {
        let mut metadata = cluster();
        let keyspace = Keyspace { replication: 3, conflict: Conflict::Linearizable, ..Keyspace::default() };
        assert!(apply(&mut metadata, Command::CreateKeyspace { name: "orders".into(), keyspace }));
        assert!(apply(&mut metadata, Command::SetFeed { keyspace: "orders".into(), retention_micros: Some(5) }));
        let ids = |metadata: &Metadata| ["users", "orders"].map(|name| metadata.keyspaces().feed(name).unwrap().id());
        for (node, restarts) in [(2, [true, false]), (2, [false, false]), (3, [true, true])] {
            let before = ids(&metadata);
            assert!(apply(&mut metadata, Command::AcceptLoss { node: NodeId(node) }));
            assert_eq!([0, 1].map(|feed| ids(&metadata)[feed] != before[feed]), restarts);
        }
    }

    #[test]
    fn records_have_three_replicas_until_the_cluster_shrinks() {
        let mut metadata = cluster();
        assert_eq!(metadata.keyspaces().get(TRANSACTIONS).unwrap().replication, 3);
        assert!(apply(&mut metadata, Command::SetReplication { keyspace: String::new(), replication: 1 }));
        assert!(apply(&mut metadata, Command::DrainNode { node: NodeId(3) }));
        assert_eq!(metadata.replication_changes()[TRANSACTIONS], (3, 1));
    }

    #[test]
    fn a_truncation_renews_feed_and_claims_and_a_drop_leaves_only_the_records() {
        let mut metadata = cluster();
        let ids = |metadata: &Metadata| Vec::from_iter(metadata.keyspaces().numbers().map(|(id, _)| id));
        let (before, records) = (ids(&metadata), metadata.keyspaces().get(TRANSACTIONS).unwrap().id);
        assert!(apply(&mut metadata, Command::Truncate { keyspace: "users".to_string() }));
        assert!(before.iter().all(|id| metadata.keyspaces().is_removed(*id) != (*id == records)));
        let tracking = metadata.keyspaces().tracking(metadata.keyspaces().get("users").unwrap().id).unwrap();
        assert!(tracking.feed.unwrap().is_built && tracking.unique[0].state.is_built && ids(&metadata).len() == 4);
        assert!(apply(&mut metadata, Command::DropKeyspace { name: "users".to_string() }));
        assert_eq!(ids(&metadata), [records]);
        assert_eq!(metadata.documents("feed/", "").chain(metadata.documents("unique/", "")).count(), 0);
    }
}
