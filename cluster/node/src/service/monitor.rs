//! Handles status requests: a node's status entries, its hot keys, index progress and, on request, whether it can write.
//!
//! ```text
//!   NodeStatus { probe 0 }    entries, immediately, even under overload
//!   NodeStatus { probe 1s }   entries, then can_write: yes | no, and why not: engine, disk, clock, replicas, cluster
//!                             and ready: yes | no, and why not: a fault of its own, or no keyspace with enough replicas
//! ```

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use stormglass_world::{Clock, Disk, Space, World};

use super::statistics::RequestStatistics;
use super::{Admission, WorkerStatus};
use crate::access::Need;
use crate::api::{IndexStatus, MigrationReport, MigrationReportRequest, NodeStatus, Rpc};
use crate::backup::Backups;
use crate::context::{Call, Handler, NodeContext, Outcome};
use crate::coordinator::Obstacles;
use crate::kinds::documents::{Migrations, index_status};
use crate::limits::{MAX_TIMEOUT_MICROS, MAX_VALUE_BYTES};
use crate::metadata::{GroupStatus, Keyspaces};
use crate::outcome::Error;
use crate::replica::{HUNG_AFTER, disk_fault};
use crate::status;
use crate::vitals::Vitals;
use crate::wire::{ClientHot, Fact, HotState};

/// How long a health check waits for the disk to report its free space.
const SPACE_TIMEOUT: Duration = Duration::from_millis(250);

/// The result of a health check.
pub(crate) struct Health {
    obstacles: Obstacles,
    /// Why the node's own replicas do not serve.
    out_of_service: Option<String>,
    space: Option<Space>,
}

impl Health {
    /// The reasons why the node cannot write to every keyspace; empty if it can.
    pub(super) fn obstacles(&self) -> Vec<String> {
        let Obstacles { own, of_default_keyspace, of_named_keyspaces, .. } = &self.obstacles;
        own.iter().chain(of_default_keyspace).chain(of_named_keyspaces).cloned().collect()
    }

    /// Why the node is not ready. One partition that it can write to is enough: a partition that lacks a quorum lacks it on all nodes,
    /// and a load balancer would then take the healthy ones offline too.
    pub(crate) fn not_ready(&self) -> Option<String> {
        self.reasons(self.obstacles.is_cut_off)
    }

    /// Why the node does not serve, or cannot write to all of the default keyspace. It may then miss writes.
    pub(super) fn not_in_quorums(&self) -> Option<String> {
        self.reasons(true)
    }

    fn reasons(&self, with_quorums: bool) -> Option<String> {
        let Obstacles { own, of_default_keyspace, .. } = &self.obstacles;
        let reasons = self.out_of_service.iter().chain(own).chain(of_default_keyspace.iter().filter(|_| with_quorums));
        Some(reasons.map(String::as_str).collect::<Vec<_>>().join("; ")).filter(|reasons| !reasons.is_empty())
    }
}

/// A read-only view of the node's components.
pub(crate) struct Monitor {
    pub(super) context: Arc<NodeContext>,
    pub(super) admission: Arc<Admission>,
    pub(super) workers: WorkerStatus,
    pub(super) backups: Arc<Backups>,
    pub(super) migrations: Arc<Migrations>,
    pub(crate) statistics: Arc<RequestStatistics>,
    /// How often this process has reopened its data.
    pub(crate) reopenings: AtomicU64,
    pub(crate) build: std::sync::OnceLock<&'static str>,
}

impl Handler<NodeStatus> for Monitor {
    async fn handle(&self, _: Call, NodeStatus { probe_micros }: NodeStatus) -> Result<Outcome<Vec<Fact>>, Error> {
        if probe_micros == 0 {
            return Ok(Outcome::of(Ok(self.facts())));
        }
        let timeout = Duration::from_micros(probe_micros.min(MAX_TIMEOUT_MICROS));
        let health = self.health(&self.context.keyspaces(), timeout).await;
        let obstacles = health.obstacles();
        let not_ready = health.not_ready();
        let mut facts = self.facts();
        let mut add = |name: &str, value: &str| facts.push(Fact { name: name.to_string(), value: value.to_string() });
        add("can_write", if obstacles.is_empty() { "yes" } else { "no" });
        if !obstacles.is_empty() {
            add("cannot_write_reason", &obstacles.join("; "));
        }
        add("disk_state", self.disk_state(health.space));
        add("ready", if not_ready.is_none() { "yes" } else { "no" });
        not_ready.iter().for_each(|reason| add("not_ready_reason", reason));
        Ok(Outcome::of(Ok(facts)))
    }
}

impl Handler<IndexStatus> for Monitor {
    async fn handle(
        &self,
        _: Call,
        IndexStatus { keyspace }: IndexStatus,
    ) -> Result<Outcome<<IndexStatus as Rpc>::Reply>, Error> {
        let migration = self.migrations.status(&self.context.keyspaces(), &keyspace);
        Ok(Outcome::of(Ok((index_status(&self.context, &keyspace), migration))))
    }
}

impl Handler<MigrationReportRequest> for Monitor {
    async fn handle(&self, call: Call, request: MigrationReportRequest) -> Result<Outcome<MigrationReport>, Error> {
        let mut report = self.migrations.report(&self.context.keyspaces(), &request.keyspace);
        if !call.caller.may(Need::Read(&request.keyspace)) {
            report.examples.clear();
        }
        Ok(Outcome::of(Ok(report)))
    }
}

impl Handler<ClientHot> for Monitor {
    async fn handle(&self, call: Call, _: ClientHot) -> Result<Outcome<HotState>, Error> {
        let mut state = self.statistics.hot_state(&self.context);
        for count in &mut state.most {
            count.key.iter_mut().for_each(|key| call.caller.redact_key(&count.keyspace, key));
        }
        Ok(Outcome::of(Ok(state)))
    }
}

impl Monitor {
    fn facts(&self) -> Vec<Fact> {
        let context = &self.context;
        let coordinator = self.context.coordinator();
        let placement = coordinator.placement();
        let db = coordinator.replica().db();
        let mut facts = status::facts(&context.config, placement, db, self.disk_fault(), &context.metrics);
        facts.extend(self.workers.facts());
        facts.extend(self.out_of_service().map(|value| Fact { name: "out_of_service".to_string(), value }));
        let ignored = coordinator.replica().time().ignored_micros(context.world.clock());
        let jump =
            || Fact { name: "clock_jump".to_string(), value: format!("{:+.1} s, ignored", ignored as f64 / 1e6) };
        facts.extend((ignored != 0).then(jump));
        let slow: Vec<_> = context.flow.slow_nodes.all().iter().copied().collect();
        if !slow.is_empty() {
            facts.push(Fact { name: "slow_nodes".to_string(), value: crate::coordinator::join(&slow) });
        }
        let reopenings = self.reopenings.load(Ordering::Relaxed);
        facts.extend((reopenings > 0).then(|| Fact { name: "reopenings".to_string(), value: reopenings.to_string() }));
        if placement.epoch() == 0 {
            let listed: Vec<_> = context.config.nodes.keys().map(ToString::to_string).collect();
            facts.push(Fact { name: "configured_nodes".to_string(), value: listed.join(" ") });
        }
        facts.push(Fact { name: "build".to_string(), value: self.build().to_string() });
        facts
    }

    fn build(&self) -> &'static str {
        self.build.get().copied().unwrap_or(env!("CARGO_PKG_VERSION"))
    }

    /// Describes a hung or failing disk under either of the node's engines.
    pub(crate) fn disk_fault(&self) -> Option<String> {
        disk_fault(&self.context.db()).or_else(|| disk_fault(self.context.group.db()))
    }

    /// The kind of the disk's fault, for programs.
    fn disk_state(&self, space: Option<Space>) -> &'static str {
        let db = self.context.db();
        let mut engines = [&db, self.context.group.db()].into_iter();
        let is_out_of_space = matches!(db.check_writable(), Err(engine::Error::OutOfSpace { .. }));
        match () {
            () if engines.any(|db| db.stalled_for() >= HUNG_AFTER) => "hung",
            () if db.statistics().poisoned.is_some() || self.disk_fault().is_some() => "read_only",
            () if is_out_of_space || space.is_some_and(|space| is_full(space.available_bytes)) => "full",
            () => "healthy",
        }
    }

    /// Checks the node itself, the default keyspace and `keyspaces`. `timeout` is for the other replicas.
    pub(crate) async fn health(&self, keyspaces: &Keyspaces, timeout: Duration) -> Health {
        let space = self.space().await;
        let obstacles = self.obstacles(keyspaces, space, timeout).await;
        Health { obstacles, out_of_service: self.out_of_service(), space }
    }

    /// Why this member's replicas do not serve.
    fn out_of_service(&self) -> Option<String> {
        if let Some(reason) = self.context.group.out_of_service() {
            return Some(reason.to_string());
        }
        let coordinator = self.context.coordinator();
        let out_of_service = match self.workers.streaming.progress() {
            Some(progress) if coordinator.replica().is_rebuilding() => {
                Some(format!("the node is rebuilding: {progress}"))
            }
            _ => coordinator.replica().check_in_service().err().map(|refusal| refusal.message),
        };
        let awaits_vote = awaits_vote(&self.context.group.view().status);
        let out_of_service =
            out_of_service.or_else(|| awaits_vote.then(|| "the node is not a metadata voter yet".to_string()));
        let unconfirmed = || "the node cannot check credentials until it reaches the metadata leader".to_string();
        let out_of_service = out_of_service.or_else(|| self.context.confirmed_principals().is_none().then(unconfirmed));
        out_of_service.filter(|_| coordinator.placement().epoch() > 0)
    }

    async fn obstacles(&self, keyspaces: &Keyspaces, space: Option<Space>, timeout: Duration) -> Obstacles {
        let only = |failure: Error| Obstacles { own: vec![failure.message.to_string()], ..Obstacles::default() };
        // Take a request slot as a write would: without one, writes are rejected.
        let _slot = match self.admission.check_running().and_then(|()| self.admission.client_slot(0)) {
            Ok(slot) => slot,
            Err(failure) => return only(failure),
        };
        let mut coordinator = self.context.coordinator();
        if coordinator.placement().epoch() == 0 {
            return only(self.context.no_cluster());
        }
        if let Err(failure) = self.context.check_not_diverged() {
            return only(failure);
        }
        let stopped = self.context.group.view().status.stopped.clone();
        // The coordinator reports the disk of the rows.
        let of_metadata = self.disk_fault().filter(|_| coordinator.replica().takes_writes().is_ok());
        let full = space.map(|space| space.available_bytes).filter(|bytes| is_full(*bytes)).map(|available| {
            let data = self.context.config.data.display();
            format!(
                "the disk is full: {available} bytes are left for {data}, less than the maximum value size; free some space"
            )
        });
        let clock = self.context.world.clock();
        let deadline = clock.now() + timeout;
        // Like a write, the check starts again in each newer epoch that a replica reports.
        let mut obstacles = loop {
            let obstacles = coordinator.obstacles(keyspaces, deadline.saturating_since(clock.now())).await;
            match self.context.follow(&coordinator, obstacles.newer_epoch, deadline).await {
                Some(next) => coordinator = next,
                None => break obstacles,
            }
        };
        obstacles.own.splice(..0, [stopped, of_metadata, full].into_iter().flatten());
        obstacles
    }

    /// `None` if the disk does not report its space in time. A hung disk is not asked, since each call would block another thread.
    async fn space(&self) -> Option<Space> {
        if self.disk_fault().is_some() {
            return None;
        }
        tokio::select! {
            biased;
            space = self.context.world.disk().space(&self.context.config.data) => space.ok(),
            () = self.context.sleep(SPACE_TIMEOUT) => None,
        }
    }

    /// Whether the disk has room for a write. One that does not report its space is assumed to.
    pub(crate) async fn has_room(&self) -> bool {
        self.space().await.is_none_or(|space| !is_full(space.available_bytes))
    }

    pub(crate) async fn vitals(&self, timeout: Duration) -> Vitals {
        let health = self.health(&self.context.keyspaces(), timeout).await;
        let coordinator = self.context.coordinator();
        let group = &self.context.group;
        let replica = coordinator.replica();
        let wall = self.context.world.clock().wall();
        let age = |micros: u64| Duration::from_micros(wall.micros.saturating_sub(micros));
        let engines = [replica.db(), group.db()];
        let status = &group.view().status;
        let stock = self.backups.stock();
        let backlogs = *self.context.flow.backlogs.lock();
        let now_micros = coordinator.time_of_most().micros;
        Vitals {
            transactions_open: backlogs.transactions.rows,
            transaction_age: backlogs.transactions.age(now_micros),
            rows_unpublished: backlogs.changes.rows,
            feed_lag: backlogs.changes.age(now_micros),
            build: self.build(),
            is_ready: health.not_ready().is_none(),
            partitions_without_quorum: health.obstacles.partitions_without_quorum,
            has_metadata_leader: status.leader.is_some() && status.stopped.is_none(),
            cluster_version: group.view().cluster_version,
            accepts_writes: replica.takes_writes().is_ok()
                && replica.db().statistics().out_of_space.is_none()
                && self.disk_fault().is_none()
                && status.stopped.is_none(),
            disk_stalled_for: engines.into_iter().map(|db| db.stalled_for()).max().unwrap_or_default(),
            disk_space: health.space,
            reopenings: self.reopenings.load(Ordering::Relaxed),
            blocks_corrupt: replica.db().quarantined().len(),
            blocks_healed: self.workers.maintenance.blocks_healed(),
            is_rebuilding: replica.is_rebuilding(),
            repair_age: self.workers.repairs.verified_until_micros().map(age).unwrap_or_default(),
            clock_jump_micros: replica.time().ignored_micros(self.context.world.clock()),
            requests_denied: self.context.access.denials.load(Ordering::Relaxed),
            requests_of_outdated_clients: self.statistics.of_outdated_clients.load(Ordering::Relaxed),
            requests_anonymous: self.context.access.anonymous.load(Ordering::Relaxed),
            backups: stock.map(|stock| stock.complete),
            backup_age: stock.and_then(|stock| stock.newest_micros).map(age),
        }
    }
}

/// The number of voters is even only while the group is short of one, and then it cannot lose another until a learner is promoted.
fn awaits_vote(status: &GroupStatus) -> bool {
    status.learners.contains(&status.node) && status.voters.len().is_multiple_of(2)
}

fn is_full(available_bytes: u64) -> bool {
    available_bytes < MAX_VALUE_BYTES as u64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_is_full_when_the_largest_value_does_not_fit() {
        assert!(is_full(0) && is_full(MAX_VALUE_BYTES as u64 - 1));
        assert!(!is_full(MAX_VALUE_BYTES as u64));
    }
}
