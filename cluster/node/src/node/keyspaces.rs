//! Resolves a request's keyspace to a coordinator and consistency level, and deletes the data of removed keyspaces.
//!
//! ```text
//!   client   "users" ──▶ number 2, 3 replicas ──▶ the keyspace's coordinator       known locally, or read from the metadata group
//!   replica  (2, 3) ───────────────────────────▶ the keyspace's replica           rejected if keyspace 2 was removed
//! ```

use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use engine::world::{Clock, Instant, World};
use engine::{Batch, Db, ScanLimits};

use super::Shared;
use crate::coordinator::{Coordinator, Failure, FailureKind, Level};
use crate::metadata::{Conflict, Group, Kind};
use crate::replica::{Floors, catalogue_key, engine_key, forget_entries_of_keyspace, forget_promises_of_keyspace};
use crate::ring::{DATA_KEYSPACE, PartitionId};
use crate::world::{ClientId, ClusterWorld};

/// The polling interval while waiting for metadata.
const MOMENT: Duration = Duration::from_millis(5);

/// The retry delay after a failed deletion.
const RETRY: Duration = Duration::from_secs(1);

/// The routing parameters of a client request.
pub(super) struct Asked {
    pub(super) client: ClientId,
    pub(super) request: u64,
    /// Empty for the default keyspace.
    pub(super) keyspace: String,
    pub(super) level: u32,
    pub(super) timeout: Duration,
    pub(super) is_write: bool,
}

/// A request resolved to its keyspace's coordinator and settings.
pub(super) struct Addressed<W: ClusterWorld> {
    pub(super) coordinator: Arc<Coordinator<W>>,
    pub(super) level: Level,
    pub(super) keeps_siblings: bool,
    pub(super) is_linearizable: bool,
    /// The keyspace name; empty for the default keyspace.
    pub(super) name: String,
    pub(super) kind: Kind,
    /// The remaining timeout.
    pub(super) timeout: Duration,
    /// The time already spent waiting, such as for the keyspace lookup.
    pub(super) waited: Duration,
}

impl<W: ClusterWorld> Shared<W> {
    pub(super) async fn address(&self, asked: Asked) -> Result<Addressed<W>, Failure> {
        let level = match asked.level {
            Level::OF_KEYSPACE => None,
            level => Some(Level::from_wire(level).map_err(Failure::bad_request)?),
        };
        // Both futures are boxed to keep the future of every other request small.
        let waited = match self.coordinator().placement().epoch() {
            0 => Box::pin(self.wait_for_cluster(asked.timeout)).await?,
            _ => Duration::ZERO,
        };
        let asked = Asked { timeout: asked.timeout.saturating_sub(waited), ..asked };
        if asked.keyspace.is_empty() {
            let (coordinator, level) = (self.coordinator(), level.unwrap_or_default());
            let (keeps_siblings, is_linearizable, timeout) = (false, false, asked.timeout);
            let (name, kind) = (String::new(), Kind::Kv);
            return Ok(Addressed { coordinator, level, keeps_siblings, is_linearizable, name, kind, timeout, waited });
        }
        let addressed = Box::pin(self.address_named(asked, level)).await?;
        Ok(Addressed { waited: addressed.waited + waited, ..addressed })
    }

    async fn address_named(&self, asked: Asked, level: Option<Level>) -> Result<Addressed<W>, Failure> {
        let Some(group) = &self.group else {
            return Err(Failure::bad_request("the members of this cluster are fixed: it has no keyspaces with names"));
        };
        let started = self.world.clock().now();
        let number = (asked.client.0, asked.request);
        let (keyspace, kind) = group.keyspace(&asked.keyspace, number, asked.timeout).await?;
        if kind == Kind::Document {
            self.knows_shapes(started + asked.timeout).await?;
        }
        group.until_it_can_place(keyspace.id, self.world.clock(), asked.timeout).await;
        let level = match level {
            Some(level) => level,
            None => {
                let usual = if asked.is_write { &keyspace.write } else { &keyspace.read };
                usual.parse().map_err(Failure::bad_request)?
            }
        };
        let coordinator = self.coordinator_of(keyspace.id, keyspace.replication)?;
        let waited = self.world.clock().now().saturating_since(started);
        let [keeps_siblings, is_linearizable] =
            [Conflict::Siblings, Conflict::Linearizable].map(|conflict| keyspace.conflict == conflict);
        let timeout = asked.timeout.saturating_sub(waited);
        let name = asked.keyspace;
        Ok(Addressed { coordinator, level, keeps_siblings, is_linearizable, name, kind, timeout, waited })
    }

    /// Waits until this node knows the document schema versions of the epoch in which it serves.
    async fn knows_shapes(&self, deadline: Instant) -> Result<(), Failure> {
        while !self.knows_epoch() {
            let now = self.world.clock().now();
            if now >= deadline {
                let reason = "this node has heard of a new epoch, and not yet of what changes in it: try again";
                return Err(Failure::not_applied(FailureKind::Refused, reason));
            }
            self.world.clock().sleep_until(deadline.min(now + MOMENT)).await;
        }
        Ok(())
    }

    /// The coordinator of a locally known keyspace, by name.
    pub(super) fn coordinator_of_name(&self, name: &str) -> Result<Arc<Coordinator<W>>, Failure> {
        let keyspaces = self.group.as_ref().map(|group| group.keyspaces()).unwrap_or_default();
        let unknown = || Failure::bad_request(format!("this node has heard of no keyspace `{name}`"));
        let keyspace = keyspaces.get(name).ok_or_else(unknown)?;
        self.coordinator_of(keyspace.id, keyspace.replication)
    }

    /// The coordinator of a keyspace in the current epoch. Fails if the keyspace was removed.
    pub(super) fn coordinator_of(&self, keyspace: u32, replication: usize) -> Result<Arc<Coordinator<W>>, Failure> {
        let is_removed = |group: &Group<W>| group.keyspaces().is_removed(keyspace);
        if keyspace <= DATA_KEYSPACE || self.group.as_ref().is_none_or(is_removed) {
            return Err(Failure::not_applied(
                FailureKind::Refused,
                format!("there is no keyspace {keyspace} any more"),
            ));
        }
        let layout = self.layout_of(keyspace)?;
        let present = self.coordinator();
        let epoch = present.placement().epoch();
        let mut known = self.of_keyspaces.lock().unwrap_or_else(PoisonError::into_inner);
        let is_present = |found: &&Arc<Coordinator<W>>| {
            found.placement().epoch() == epoch && found.placement().layout() == layout.as_ref()
        };
        if let Some(found) = known.get(&keyspace).filter(is_present) {
            return Ok(found.clone());
        }
        let found = present.of_keyspace((keyspace, replication), layout).map_err(Failure::bad_request)?;
        let keyspaces = self.group.as_ref().map(|group| group.keyspaces()).unwrap_or_default();
        // A keyspace that this node does not know yet may have indexes.
        let is_plain = keyspaces.name_of(keyspace).is_some_and(|name| keyspaces.kind(name) != Kind::Document);
        let found = Arc::new(if is_plain { found } else { found.with_indexes() });
        known.retain(|_, other| other.placement().epoch() == epoch);
        known.insert(keyspace, found.clone());
        Ok(found)
    }
}

/// Deletes the data of removed keyspaces, at startup and after each removal. Rows that arrive after the deletion are removed at the next
/// restart.
pub(super) async fn forget_removed<W: ClusterWorld>(shared: Arc<Shared<W>>, group: Group<W>) {
    let mut forgotten = BTreeSet::new();
    loop {
        let keyspaces = group.keyspaces();
        for keyspace in keyspaces.removed().filter(|keyspace| forgotten.insert(*keyspace)) {
            // Retry: a full disk may regain space, and a corrupt block may be rebuilt.
            while forget(shared.coordinator().replica().db(), keyspace).await.is_err() {
                shared.sleep(RETRY).await;
            }
        }
        group.keyspaces_changed(&keyspaces).await;
    }
}

async fn forget<W: World>(db: &Db<W>, keyspace: u32) -> Result<(), engine::Error> {
    let first = |keyspace| engine_key(keyspace, PartitionId(0), &[]);
    let (from, until) = (first(keyspace), first(keyspace + 1));
    let range = (Bound::Included(from.clone()), Bound::Excluded(until.clone()));
    let page = db.scan(range, ScanLimits { entries: 1, bytes: 1 }, &db.snapshot()).await?;
    if !page.entries.is_empty() || db.get(&catalogue_key(keyspace)).await?.is_some() {
        let batch = forget_promises_of_keyspace(keyspace, Batch::new().delete_range(from, Some(&until)));
        let batch = forget_entries_of_keyspace(keyspace, batch);
        db.write(Floors::forget_keyspace(keyspace, batch)).await?;
    }
    Ok(())
}
