//! Opens the storage engines of a node, and wires its components together.
//! The futures are boxed, so that the crate that awaits one does not compile it again.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use engine::{Db, Recovery};
use parking_lot::Mutex;
use stormglass_group::upgrade::fixed_ring;
use stormglass_group::{ConfiguredNodes, Group};
use stormglass_world::any::BoxFuture;
use stormglass_world::{AnyClusterWorld, Clock, World, probe};

use super::Parts;
use super::inbox::Inbox;
use crate::config::NodeConfig;
use crate::context::NodeContext;
use crate::coordinator::{Coordinator, forget_series, reserve_series};
use crate::flow::Admission;
use crate::kinds;
use crate::kinds::documents::Migrations;
use crate::metadata::{Founding, Ties};
use crate::metrics::Metrics;
use crate::replica::{Epochs, GcWatermarks, LoadError, NodeTime, Recovered, Replica, StoredBound};
use crate::ring::Placement;
use crate::service::{ReplicaService, Service, WorkerStatus};
use crate::startup::ownership::{self, Before, claim};
use crate::startup::{StartError, file_copy};
use crate::workers::{CONFIRMATION_TIMEOUT, begin_run, placement_record};
use crate::world::NodeId;

impl Parts {
    pub(super) fn start_unlisted(
        world: AnyClusterWorld,
        config: NodeConfig,
        founding: Option<&Founding>,
        pinned: u64,
    ) -> BoxFuture<'_, Result<Self, StartError>> {
        Box::pin(async move {
            let opened = open_engine(&world, &config).await?;
            claim(&opened.db, &config.data, &ownership::of_group(config.node)).await?;
            Self::join(world, config, opened, founding, pinned).await
        })
    }

    pub(super) fn start_listed(
        world: AnyClusterWorld,
        config: NodeConfig,
        zones: BTreeMap<NodeId, String>,
        cluster_version: u32,
        pinned: u64,
    ) -> BoxFuture<'static, Result<Self, StartError>> {
        Box::pin(async move {
            let placement = config.placement()?;
            let opened = open_engine(&world, &config).await?;
            let before = ownership::claim_by_file(&opened.db, &config, &placement).await?;
            let nodes: Vec<NodeId> = config.nodes.keys().copied().collect();
            let founding = (before == Before::OfFixedMembers)
                .then(|| fixed_ring::founding(&nodes, config.replication, config.partitions));
            let node = Self::join(world, config, opened, founding.as_ref(), pinned).await?;
            let config = &node.context.config;
            let group = &node.context.group;
            if founding.is_some() {
                ownership::join_group(&node.context.db(), config.node).await?;
            }
            if group.view().status.cluster == 0 {
                group.bootstrap_from(ConfiguredNodes {
                    addresses: config.nodes.clone(),
                    zones,
                    replication: config.replication,
                    follows_nodes: config.follows_nodes,
                    partitions: config.partitions,
                    cluster_version,
                });
            }
            Ok(node)
        })
    }

    async fn join(
        world: AnyClusterWorld,
        config: NodeConfig,
        opened: Opened,
        founding: Option<&Founding>,
        pinned: u64,
    ) -> Result<Self, StartError> {
        let db = opened.db.clone();
        let stored = placement_record::load(&db).await?;
        let founding = founding.filter(|_| stored.is_none());
        let is_copy = file_copy::is_copy(world.disk(), &db, &config.data, opened.has_copied_log).await;
        let group = Group::start(world.clone(), config.node, &config.data, founding).await?;
        // A restored directory and a new disk id have rules of their own.
        let is_file_copy = is_copy && !group.is_restored() && group.starts() > 1;
        group.hold_back_as_stale(is_file_copy);
        if is_copy {
            forget_series(&db).await;
        }
        if is_copy && !is_file_copy {
            file_copy::accept(world.disk(), &db, &config.data).await;
        }
        group.read_addresses(config.nodes.clone());
        if group.is_restored() {
            placement_record::forget(&db).await?;
        }
        let stored = stored.filter(|_| !group.is_restored());
        let cluster = group.view().status.cluster;
        if let Err(error) = ownership::check_pinned(&db, &config, pinned, (cluster, group.follows_at_start())).await {
            group.close().await?;
            return Err(error);
        }
        group.tie(Ties { rows: stored.as_ref().map_or(0, Placement::cluster), pinned });
        let stored = stored.filter(|stored| stored.cluster() == cluster);
        let stored_epoch = stored.as_ref().map_or(0, Placement::epoch);
        stored.into_iter().for_each(|stored| group.adopt_placement(stored));
        let placement = group.placement();
        let epochs = Epochs::new(placement.epoch(), stored_epoch).of_lineage(group.lineage().clone());
        // A disk cannot be a stale copy on its first start.
        if group.starts() > 1 {
            epochs.wait_for_group(world.clock().now() + CONFIRMATION_TIMEOUT);
        }
        let disk = group.view().status.disk;
        let node = Self { is_file_copy, ..Self::assemble(world, config, opened, placement, epochs, group).await? };
        if is_file_copy {
            probe("startup: the data directory is a copy of files");
            Metrics::add(&node.context.metrics.file_copies, 1);
            tracing::warn!(
                "the data directory is a copy of files; the node serves once the other voters, if it has any, have said \
                 whether it lacks writes. If most voters are lost, run `stormglass cluster recover`, if possible on a node \
                 that has kept its own files"
            );
        }
        begin_run(&node.context, disk, &node.recovery).await;
        Ok(node)
    }

    async fn assemble(
        world: AnyClusterWorld,
        config: NodeConfig,
        Opened { db, recovery, .. }: Opened,
        placement: Arc<Placement>,
        epochs: Epochs,
        group: Group,
    ) -> Result<Self, StartError> {
        let recovered = recover(&world, &db, &config, epochs).await?;
        let series = reserve_series(&world, &db).await;
        let metrics = Arc::new(Metrics::default());
        let disk = group.view().status.disk;
        let own = (config.node, disk);
        let offset = (config.max_clock_offset, config.durability == engine::Durability::Always);
        let replica = Replica::new(world.clone(), db, own, placement.clone(), recovered, offset, metrics.clone());
        let coordinator =
            Coordinator::new(world, config.node, placement, replica, config.max_clock_offset, series, metrics);
        let context = NodeContext::new(config, group, coordinator, kinds::model_of);
        let admission = Arc::new(Admission::new(context.flow.budgets.requests.clone(), context.world.buggify()));
        let workers = WorkerStatus::new(&context);
        let migrations = Arc::<Migrations>::default();
        let service = Arc::new(Service::new(context.clone(), admission.clone(), &workers, migrations.clone()));
        let inbox = Inbox {
            context: context.clone(),
            service: service.clone(),
            replicas: Arc::new(ReplicaService::new(context.clone(), admission.clone(), workers.repairs.clone())),
            gossip: Arc::default(),
            client_requests: Mutex::default(),
            forwarded: Mutex::default(),
        };
        let clients = AtomicU64::new(0);
        Ok(Self { context, admission, service, inbox, workers, migrations, clients, recovery, is_file_copy: false })
    }
}

/// The engine of the rows.
struct Opened {
    db: Db,
    recovery: Recovery,
    has_copied_log: bool,
}

async fn open_engine(world: &AnyClusterWorld, config: &NodeConfig) -> Result<Opened, engine::Error> {
    let has_copied_log = file_copy::has_copied_log(world.disk(), &config.data).await;
    let (db, recovery) = Db::open(world.clone(), &config.data, config.engine_options()).await?;
    Ok(Opened { db, recovery, has_copied_log })
}

async fn recover(
    world: &AnyClusterWorld,
    db: &Db,
    config: &NodeConfig,
    epochs: Epochs,
) -> Result<Recovered, StartError> {
    let watermarks = GcWatermarks::load(db, world.clock().now()).await;
    let watermarks = watermarks.map_err(|error| match error {
        LoadError::Engine(error) => StartError::Engine(error),
        LoadError::Malformed(_) => StartError::PlacementRecord { reason: error.to_string() },
    })?;
    let time = NodeTime::load(world, db, config.max_clock_offset).await;
    Ok(Recovered { epochs, watermarks, time, stamps: StoredBound::load(db).await })
}
