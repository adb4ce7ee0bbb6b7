//! Resolves a request's keyspace to a coordinator, a data model and a consistency level.
//!
//! ```text
//!   client   "users" ──▶ number 2, 3 replicas ──▶ the keyspace's coordinator       known locally, or read from the metadata group
//!   replica  (2, 3) ───────────────────────────▶ the keyspace's replica           rejected if keyspace 2 was dropped
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use stormglass_world::{Clock, Instant, World};

use super::NodeContext;
pub(crate) use crate::api::Access;
use crate::cells::Former;
use crate::coordinator::Coordinator;
use crate::data_model::{DataModel, Provisional, Rules};
use crate::metadata::{Conflict, Keyspaces, Kind, WriteOrder, is_internal, partitioner_of};
use crate::outcome::{Error, ErrorCode, Level};
use crate::ring::{DATA_KEYSPACE, Placement, has_partitioner};

/// The polling interval while waiting for metadata.
const POLL: Duration = Duration::from_millis(5);

/// How long a request waits for this node to learn of an internal keyspace. It may instead have been dropped, with its feed or index.
const CREATION_WAIT_MAX: Duration = Duration::from_secs(5);

/// Creates the data model of a kind, or of a registered name. Returns `None` for a name that this build lacks.
pub(crate) type ModelFactory = fn(&Kind, Option<&str>, &[Former]) -> Option<Arc<dyn DataModel>>;

/// The routing parameters of a client request.
#[derive(Clone)]
pub(crate) struct Route {
    /// The client id and request id, for a lookup in the metadata group.
    pub(crate) caller: (u64, u64),
    /// Empty for the default keyspace.
    pub(crate) keyspace: String,
    /// The id that the keyspace had on the sending node.
    pub(crate) keyspace_id: Option<u32>,
    /// In wire format.
    pub(crate) level: u32,
    pub(crate) timeout: Duration,
    pub(crate) access: Access,
}

/// A request resolved to its keyspace's coordinator and settings.
#[derive(Clone)]
pub(crate) struct Target {
    pub(crate) coordinator: Arc<Coordinator>,
    pub(crate) level: Level,
    pub(crate) conflict: Conflict,
    pub(crate) order: WriteOrder,
    /// Empty for the default keyspace.
    pub(crate) keyspace: Arc<str>,
    /// The remaining timeout.
    pub(crate) timeout: Duration,
    /// The time already spent waiting, such as for the keyspace lookup.
    pub(crate) waited: Duration,
    /// `None` for the default keyspace.
    model: Option<Arc<dyn DataModel>>,
}

impl Target {
    /// Charges a wait to the request's timeout.
    pub(crate) fn spend(&mut self, time: Duration) {
        (self.timeout, self.waited) = (self.timeout.saturating_sub(time), self.waited + time);
    }

    /// This target in the current epoch, with the time that is left.
    pub(crate) fn until(&self, context: &NodeContext, deadline: Instant) -> Self {
        let mut later = self.clone();
        later.spend(self.timeout.saturating_sub(deadline.saturating_since(context.world.clock().now())));
        // The replicas of a keyspace that is gone refuse.
        later.coordinator = context.successor(self.coordinator.placement()).unwrap_or(later.coordinator);
        later
    }

    /// How values are validated and converted now.
    pub(crate) fn rules(&self, context: &NodeContext) -> Rules {
        let rules = |model| Rules::new(model, self.keyspace.clone(), context.keyspaces());
        self.model.clone().map(rules).unwrap_or_default()
    }

    /// Like [`Target::rules`], but first waits for the schema version of the current epoch.
    pub(crate) async fn current_rules(&self, context: &NodeContext, deadline: Instant) -> Result<Rules, Error> {
        if self.model.as_ref().is_some_and(|model| model.has_schema_versions()) {
            context.wait_for_metadata(deadline).await?;
        }
        let keyspace = self.coordinator.placement().keyspace();
        if !context.knows_tracking(keyspace) {
            Box::pin(context.wait_until(deadline, || context.knows_tracking(keyspace))).await?;
        }
        Ok(self.rules(context))
    }
}

/// The coordinators of named keyspaces, created on demand in each epoch.
pub(super) struct Coordinators {
    models: ModelFactory,
    cached: Mutex<BTreeMap<u32, Cached>>,
}

struct Cached {
    coordinator: Arc<Coordinator>,
    /// The last catalog that had the definition for which it was created.
    catalog: Arc<Keyspaces>,
}

/// What a keyspace's data model is created from; `None` if the keyspace is unknown.
fn definition(catalog: &Keyspaces, keyspace: u32) -> Option<(Kind, Option<&str>, &[Former])> {
    catalog.name_of(keyspace).map(|name| (catalog.kind(name), catalog.model(name), catalog.former_limits(name)))
}

impl Coordinators {
    pub(super) fn new(models: ModelFactory) -> Self {
        Self { models, cached: Mutex::default() }
    }

    /// A keyspace's coordinator in the epoch of `base`.
    fn get(
        &self,
        base: &Coordinator,
        catalog: Arc<Keyspaces>,
        (keyspace, replication): (u32, usize),
    ) -> Result<Arc<Coordinator>, Error> {
        let epoch = base.placement().epoch();
        let mut cached = self.cached.lock();
        if let Some(found) = cached.get_mut(&keyspace).filter(|found| found.coordinator.placement().epoch() == epoch)
            && (Arc::ptr_eq(&found.catalog, &catalog)
                || definition(&found.catalog, keyspace) == definition(&catalog, keyspace))
        {
            found.catalog = catalog;
            return Ok(found.coordinator.clone());
        }
        let (model, partitioner) = match definition(&catalog, keyspace) {
            Some((kind, registered, history)) => {
                (self.model(&kind, registered, history)?, partitioner_of(&kind, registered))
            }
            None if has_partitioner(keyspace) => {
                let reason = format!("{} has not learned of the keyspace yet; try again", base.node());
                return Err(Error::not_applied(ErrorCode::Unavailable, reason));
            }
            None => (Arc::new(Provisional) as Arc<dyn DataModel>, None),
        };
        // The metadata group has validated the factor, so a mismatch means that this node is still replaying the log.
        let behind = |error| {
            Error::not_applied(
                ErrorCode::Unavailable,
                format!("{} is catching up with the metadata ({error}); try again", base.node()),
            )
        };
        let coordinator = Arc::new(base.of_keyspace((keyspace, replication), model, partitioner).map_err(behind)?);
        cached.retain(|_, other| other.coordinator.placement().epoch() == epoch);
        cached.insert(keyspace, Cached { coordinator: coordinator.clone(), catalog });
        Ok(coordinator)
    }

    fn model(&self, kind: &Kind, registered: Option<&str>, history: &[Former]) -> Result<Arc<dyn DataModel>, Error> {
        (self.models)(kind, registered, history).ok_or_else(|| {
            let reason = format!("this build does not support the keyspace kind `{}`", registered.unwrap_or_default());
            Error::not_applied(ErrorCode::UpgradeRequired, reason)
        })
    }
}

impl NodeContext {
    /// Resolves a client request, waiting within its timeout for metadata that this node lacks.
    pub(crate) async fn resolve(&self, route: Route) -> Result<Target, Error> {
        let level = match route.level {
            Level::OF_KEYSPACE => None,
            level => Some(Level::from_wire(level).map_err(invalid_level)?),
        };
        self.check_not_diverged()?;
        // Both futures are boxed to keep the future of every other request small.
        let waited = match self.coordinator().placement().epoch() {
            0 => Box::pin(self.wait_for_cluster(route.timeout)).await?,
            _ => Duration::ZERO,
        };
        let route = Route { timeout: route.timeout.saturating_sub(waited), ..route };
        if route.keyspace.is_empty() {
            let coordinator = self.coordinator();
            let level = level.unwrap_or_default();
            let conflict = Conflict::Lww;
            let keyspace = Arc::default();
            let timeout = route.timeout;
            let order = WriteOrder::default();
            return Ok(Target { coordinator, level, conflict, order, keyspace, timeout, waited, model: None });
        }
        let target = Box::pin(self.resolve_named(route, level)).await?;
        Ok(Target { waited: target.waited + waited, ..target })
    }

    async fn resolve_named(&self, route: Route, level: Option<Level>) -> Result<Target, Error> {
        let group = &self.group;
        let started = self.world.clock().now();
        if is_internal(&route.keyspace) {
            self.wait_for_internal(&route, started + route.timeout.min(CREATION_WAIT_MAX)).await?;
        }
        let (keyspace, kind) = group.keyspace(&route.keyspace, route.caller, route.timeout).await?;
        group.until_it_can_place(keyspace.id, self.world.clock(), route.timeout).await;
        // The record may have come from the leader. The local coordinator then has only a provisional model.
        let model = match group.keyspaces().name_of(keyspace.id) {
            Some(_) => self.coordinator_of(keyspace.id, keyspace.replication)?.replica().model().clone(),
            None => self.of_keyspaces.model(&kind, None, &[])?,
        };
        if model.has_schema_versions() {
            self.wait_for_metadata(started + route.timeout).await?;
        }
        let default = if route.access == Access::Write { &keyspace.write } else { &keyspace.read };
        let level = level.map_or_else(|| default.parse().map_err(invalid_level), Ok)?;
        let coordinator = self.coordinator_of(keyspace.id, keyspace.replication)?;
        let waited = self.world.clock().now().saturating_since(started);
        let conflict = keyspace.conflict;
        let timeout = route.timeout.saturating_sub(waited);
        Ok(Target {
            coordinator,
            level,
            conflict,
            order: keyspace.order,
            keyspace: route.keyspace.into(),
            timeout,
            waited,
            model: Some(model),
        })
    }

    /// Waits until this node has created an internal keyspace. Fails at once if its id shows that it has been dropped or renamed.
    async fn wait_for_internal(&self, route: &Route, deadline: Instant) -> Result<(), Error> {
        let exists = || self.keyspaces().get(&route.keyspace).is_some();
        let is_known = |id| self.keyspaces().name_of(id).is_some() || self.keyspaces().is_removed(id);
        self.wait_until(deadline, || exists() || route.keyspace_id.is_some_and(is_known)).await?;
        if exists() {
            return Ok(());
        }
        let reason = "a feed or a unique index was removed while the request was under way; try again";
        Err(Error::not_applied(ErrorCode::Unavailable, reason))
    }

    /// Waits until this node has applied the metadata of the epoch in which it serves.
    pub(crate) async fn wait_for_metadata(&self, deadline: Instant) -> Result<(), Error> {
        self.wait_until(deadline, || self.knows_epoch()).await
    }

    /// Whether this node's catalog has the feed and the unique indexes that a keyspace has in the current epoch.
    fn knows_tracking(&self, keyspace: u32) -> bool {
        let group = &self.group;
        let Some(epoch) = group.placement().handover().and_then(|handover| handover.tracking_epoch) else {
            return true;
        };
        let is_known = |catalog: Arc<Keyspaces>| catalog.name_of(keyspace).is_some() || catalog.is_removed(keyspace);
        group.view().status.epoch >= epoch && is_known(group.keyspaces())
    }

    /// Waits until this node has applied the metadata that `is_applied` looks for.
    pub(crate) async fn wait_until(&self, deadline: Instant, is_applied: impl Fn() -> bool) -> Result<(), Error> {
        while !is_applied() {
            let now = self.world.clock().now();
            if now >= deadline {
                let reason = "this node has not applied the metadata of the current epoch yet; try again";
                return Err(Error::not_applied(ErrorCode::Unavailable, reason));
            }
            self.world.clock().sleep_until(deadline.min(now + POLL)).await;
        }
        Ok(())
    }

    /// The current coordinator of the same keyspace, for work that applies the retention of cells.
    ///
    /// A node can learn of an epoch from a peer before it has applied the change of retention that started it. Until then it would
    /// leave out cells that the new limits keep, so this waits.
    pub(crate) async fn with_current_retention(
        &self,
        coordinator: &Coordinator,
        deadline: Instant,
    ) -> Result<Arc<Coordinator>, Error> {
        let placement = coordinator.placement();
        loop {
            // The epoch is read first, because another thread may advance it.
            let epoch = self.coordinator().placement().epoch();
            if coordinator.replica().layout().is_some() {
                self.wait_for_metadata(deadline).await?;
            }
            let current = self.successor(placement)?;
            if current.placement().epoch() == epoch {
                return Ok(current);
            }
        }
    }

    /// The coordinator of a placement's keyspace in the current epoch.
    pub(crate) fn successor(&self, placement: &Placement) -> Result<Arc<Coordinator>, Error> {
        match placement.keyspace() {
            DATA_KEYSPACE => Ok(self.coordinator()),
            keyspace => self.coordinator_of(keyspace, placement.replication()),
        }
    }

    /// The coordinator of a locally known keyspace, by name; the empty name is the default keyspace.
    pub(crate) fn coordinator_of_name(&self, name: &str) -> Result<Arc<Coordinator>, Error> {
        if name.is_empty() {
            return Ok(self.coordinator());
        }
        let unknown =
            || Error::invalid(ErrorCode::KeyspaceNotFound, format!("keyspace `{name}` is unknown to this node"));
        let keyspaces = self.keyspaces();
        let keyspace = keyspaces.get(name).ok_or_else(unknown)?;
        self.coordinator_of(keyspace.id, keyspace.replication)
    }

    /// The coordinator of a locally known keyspace, by id. `None` before this node has joined a cluster.
    pub(crate) fn coordinator_for(&self, keyspace: u32) -> Option<Arc<Coordinator>> {
        if keyspace == DATA_KEYSPACE {
            return Some(self.coordinator()).filter(|coordinator| coordinator.placement().epoch() > 0);
        }
        let keyspaces = self.keyspaces();
        self.coordinator_of(keyspace, keyspaces.get(keyspaces.name_of(keyspace)?)?.replication).ok()
    }

    /// The coordinator of a keyspace in the current epoch. Fails if the keyspace was dropped.
    pub(crate) fn coordinator_of(&self, keyspace: u32, replication: usize) -> Result<Arc<Coordinator>, Error> {
        let catalog = self.keyspaces();
        if keyspace <= DATA_KEYSPACE || catalog.is_removed(keyspace) {
            let reason =
                format!("the keyspace (id {keyspace}) was dropped or truncated after the coordinator looked it up");
            return Err(Error::not_applied(ErrorCode::Unavailable, reason));
        }
        self.of_keyspaces.get(&self.coordinator(), catalog, (keyspace, replication))
    }
}

fn invalid_level(error: impl ToString) -> Error {
    Error::invalid(ErrorCode::InvalidConsistencyLevel, error)
}
