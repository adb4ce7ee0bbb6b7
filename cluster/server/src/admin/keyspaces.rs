//! Describes, creates, alters and truncates keyspaces.
//! The empty name is the default keyspace, which has no metadata record.

use std::collections::BTreeMap;

use stormglass_node::Feature;
use stormglass_node::metadata::{Command, Keyspace, Kind, Plan, WriteOrder};
use stormglass_node::outcome::ErrorCode;

use super::{Admin, AlterStep, Description, KeyspaceOptions};
use crate::Error;

impl Admin {
    /// All named keyspaces.
    pub async fn keyspaces(&mut self) -> Result<BTreeMap<String, Description>, Error> {
        let named: BTreeMap<String, Keyspace> = self.records("keyspace/").await?;
        let mut kinds: BTreeMap<String, Kind> = self.records("kind/").await?;
        let mut models: BTreeMap<String, String> = self.records("model/").await?;
        let described = named.into_iter().map(|(name, settings)| {
            let kind = kinds.remove(&name).unwrap_or_default();
            let model = models.remove(&name);
            (name, Description { settings, kind, model })
        });
        Ok(described.collect())
    }

    /// A named keyspace, as the metadata leader has it.
    pub async fn keyspace(&mut self, name: &str) -> Result<Description, Error> {
        self.read_keyspace(name, false).await
    }

    /// The keyspace, if it passes `check`. The node's own copy needs no leader but may be outdated, so only the leader's can fail.
    pub async fn checked_keyspace(
        &mut self,
        name: &str,
        check: impl Fn(&Description) -> Result<(), Error>,
    ) -> Result<Description, Error> {
        let found = match name {
            "" => Description::default(),
            name => match self.read_keyspace(name, true).await {
                Ok(local) if check(&local).is_ok() => local,
                _ => self.keyspace(name).await?,
            },
        };
        check(&found).map(|()| found)
    }

    async fn read_keyspace(&mut self, name: &str, stale: bool) -> Result<Description, Error> {
        let Some(settings) = self.read_record(&format!("keyspace/{name}"), stale).await? else {
            return Err(Error::Refused(ErrorCode::KeyspaceNotFound, format!("keyspace `{name}` does not exist")));
        };
        let kind: Option<Kind> = self.read_record(&format!("kind/{name}"), stale).await?;
        let model = if kind.is_none() { self.read_record(&format!("model/{name}"), stale).await? } else { None };
        Ok(Description { settings, kind: kind.unwrap_or_default(), model })
    }

    /// Creates a keyspace and returns the Raft log index.
    pub async fn create(&mut self, name: &str, options: &KeyspaceOptions) -> Result<u64, Error> {
        let plan: Option<Plan> = self.record("placement").await?;
        let command = options.create(name, plan.map_or(Keyspace::default().replication, |plan| plan.replication))?;
        self.require_order(options).await?;
        self.release_name(name).await?;
        self.commit(command).await
    }

    /// An older leader would ignore the choice.
    async fn require_order(&mut self, options: &KeyspaceOptions) -> Result<(), Error> {
        if options.order == Some(WriteOrder::Clock) { self.require(Feature::WriteOrders).await } else { Ok(()) }
    }

    /// Frees the name of a dropped keyspace, if it is one.
    pub async fn release_name(&mut self, name: &str) -> Result<(), Error> {
        // Records with a further slash keep the ids of earlier keyspaces, and are no names.
        let dropped = if name.contains('/') { None } else { self.record(&format!("removed/{name}")).await? };
        let Some(id) = dropped else { return Ok(()) };
        self.wait_for_all_nodes("the name of a dropped keyspace can be used again only while all nodes are up").await?;
        match self.commit(Command::ReleaseName { keyspace: name.to_string(), id }).await {
            // Another request has released it.
            Err(error) if error.code() == ErrorCode::KeyspaceNotFound => Ok(()),
            released => released.map(drop),
        }
    }

    /// The steps that give a keyspace these options. The caller runs them, because one may take as long as copying the keyspace.
    pub async fn plan_alter(&mut self, name: &str, options: &KeyspaceOptions) -> Result<Vec<AlterStep>, Error> {
        let before = self.keyspace(name).await?;
        self.require_order(options).await?;
        options.alter(name, &before)
    }

    /// Whether the replication factor that the change `entry` set is in effect. Fails if it will not take effect by itself.
    pub async fn has_replication(&mut self, name: &str, replication: usize, entry: u64) -> Result<bool, Error> {
        if !self.has_applied(entry).await? {
            return Ok(false);
        }
        let metadata = self.client.admin().topology(true).await?;
        let now = match name {
            "" => metadata.plan().map(|plan| plan.replication),
            name => metadata.keyspaces().get(name).map(|keyspace| keyspace.replication),
        };
        if now == Some(replication) {
            return Ok(true);
        }
        if metadata.replication_changes().get(name).is_none_or(|(_, target)| *target != replication) {
            let reason = "the keyspace was dropped or its replication factor was changed concurrently";
            return Err(Error::Refused(ErrorCode::Conflict, reason.to_string()));
        }
        if metadata.balance().is_paused && metadata.placement().is_some_and(|placement| !placement.is_moving()) {
            let reason = "the change is queued, but data movement is paused: run `stormglass cluster rebalance`";
            return Err(Error::Refused(ErrorCode::InvalidState, reason.to_string()));
        }
        Ok(false)
    }

    /// Deletes all keys of a keyspace and returns the Raft log index.
    pub async fn truncate(&mut self, name: &str) -> Result<u64, Error> {
        self.wait_for_all_nodes("nothing was truncated").await?;
        let entry = self.commit(Command::Truncate { keyspace: name.to_string() }).await?;
        let consequence = "the keyspace was truncated, but writes through that node are lost until it has caught up";
        self.wait_for_all_nodes(consequence).await.map_err(|error| Error::Incomplete(error.to_string()))?;
        Ok(entry)
    }
}
