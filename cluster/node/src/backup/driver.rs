//! Drives a backup of a whole cluster. `stormglass cluster backup` and the simulator both run this.
//!
//! ```text
//!   identify the nodes ─▶ read the placement ─▶ checkpoint on all ─▶ copy on all ─▶ commit the manifest on all
//!                                ╰──── the epoch changed ────╯
//! ```
//!
//! Rows are only meaningful with the placement they were stored under, so all checkpoints must be of one epoch. Data may move during
//! the copy.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_client::requester::Requester;
use stormglass_world::any::{AnyClusterWorld, BoxFuture};
use stormglass_world::{Clock, World};

use crate::api::malformed;
use crate::backup::{BackupReply, BackupRequest, Coverage, Manifest};
use crate::metadata::Request;
use crate::metadata::{Answer, GroupStatus, Metadata};
use crate::outcome::{Error, ErrorCode};
use crate::relay::Relay;
use crate::wire::BackupState;
use crate::world::NodeId;

/// The interval between polls of the nodes.
const POLL: Duration = Duration::from_millis(50);

/// How often checkpoints are attempted while the placement keeps changing. The pause grows by `BACKOFF` each time.
const ATTEMPTS_MAX: u32 = 10;
const BACKOFF: Duration = Duration::from_millis(100);

/// Consecutive unanswered polls after which a node counts as failed.
const TIMEOUTS_MAX: u32 = 3;

/// The result of a cluster backup that was started.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct ClusterBackup {
    /// The backup succeeded if [`Manifest::defect`] is `None`.
    pub manifest: Manifest,
    /// What each node copied, or why it failed.
    pub nodes: BTreeMap<NodeId, BackupState>,
}

/// Backs up the cluster with the id `cluster`. `clients` has one client for every member that is not in `without`. `timeout` applies to
/// each request, and `progress` receives the bytes done and their total.
///
/// # Errors
///
/// Nothing was started: a node is unreachable or is not the expected member. Later failures are reported in the result.
pub async fn back_up_cluster(
    cluster: u64,
    clients: &mut BTreeMap<NodeId, Requester>,
    without: &[NodeId],
    timeout: Duration,
    mut progress: impl FnMut(u64, u64),
) -> Result<ClusterBackup, Error> {
    let requesters = clients.iter_mut().map(|(node, client)| (*node, client)).collect();
    let relay = Relay::new();
    let backup = start(cluster, requesters, without, timeout, &relay);
    relay.run(backup, |(done, total)| progress(done, total)).await
}

/// The bytes done, and their total.
type Progress = Relay<(u64, u64)>;

#[inline(never)]
fn start<'a>(
    cluster: u64,
    clients: BTreeMap<NodeId, &'a mut Requester>,
    without: &'a [NodeId],
    timeout: Duration,
    progress: &'a Progress,
) -> BoxFuture<'a, Result<ClusterBackup, Error>> {
    Box::pin(back_up(cluster, clients, without, timeout, progress))
}

async fn back_up(
    cluster: u64,
    clients: BTreeMap<NodeId, &mut Requester>,
    without: &[NodeId],
    timeout: Duration,
    progress: &Progress,
) -> Result<ClusterBackup, Error> {
    let first = clients.values().next().ok_or_else(|| Error::invalid_request("no nodes to back up"))?;
    let world = first.world().clone();
    let mut ids =
        world.rng(&format!("backup {} after request {}", crate::rpc::new_origin(&world), first.last_request()));
    let mut parts = Vec::new();
    for (node, client) in clients {
        let part = Part::identify(cluster, node, client, timeout).await;
        parts.push(part.map_err(|failure| refused(format!("{node}: {}", failure.message)))?);
    }
    let last = parts.iter().map(|part| part.state.last.max(part.state.making)).max().unwrap_or(0);
    let next = |last: u32| last.checked_add(1).ok_or_else(|| Error::invalid_request("backup numbers are exhausted"));
    let mut number = next(last)?;
    let mut driver = Driver { world, parts };

    let mut attempts = 0;
    let mut manifest = loop {
        let manifest = driver.describe(ids.next_u64(), number, without).await?;
        driver.run(&BackupRequest::Checkpoint { manifest: manifest.to_json() }, None).await;
        attempts += 1;
        let has_placement_changed = driver.has_reply(&BackupReply::PlacementChanged);
        let copies = driver.is_done();
        if copies {
            driver.run(&BackupRequest::Copy { id: manifest.id }, Some(progress)).await;
        }
        if attempts == ATTEMPTS_MAX || !(has_placement_changed || driver.has_reply(&BackupReply::HoldLapsed)) {
            break manifest;
        }
        if copies && driver.has_reply(&BackupReply::Done) {
            number = next(number)?;
        }
        driver.sleep(BACKOFF * attempts).await;
    };
    if driver.is_done() {
        driver.run(&BackupRequest::Commit { id: manifest.id }, Some(progress)).await;
    }
    manifest.is_committed = driver.is_done();
    Ok(ClusterBackup { manifest, nodes: driver.parts.into_iter().map(Part::into_result).collect() })
}

fn refused(reason: impl ToString) -> Error {
    Error::not_applied(ErrorCode::Unavailable, reason.to_string())
}

struct Driver<'a> {
    world: AnyClusterWorld,
    parts: Vec<Part<'a>>,
}

impl Driver<'_> {
    /// The manifest of a backup in the current placement.
    async fn describe(&mut self, id: u64, number: u32, without: &[NodeId]) -> Result<Manifest, Error> {
        let metadata = self.parts[0].topology().await?;
        let placement = metadata.placement().ok_or_else(|| refused("the node is not a member of a cluster"))?;
        let nodes: BTreeMap<NodeId, u64> = self.parts.iter().map(|part| (part.node, part.disk)).collect();
        let members = metadata.members();
        for (node, member) in members.iter().filter(|(node, _)| placement.members().contains(node)) {
            match nodes.get(node) {
                None if !without.contains(node) => return Err(refused(format!("{node} has just joined; try again"))),
                Some(disk) if ![0, *disk].contains(&member.disk) => {
                    return Err(refused(format!("{node} has a disk that the cluster has not accepted yet")));
                }
                _ => {}
            }
        }
        let excluded = members.into_keys().filter(|node| !nodes.contains_key(node)).collect();
        let coverage = Coverage::of_cluster(&placement, metadata.keyspaces(), &excluded).map_err(refused)?;
        let cluster = placement.cluster();
        let epoch = placement.epoch();
        let owners = placement.owners().to_vec();
        Ok(Manifest { id, number, cluster, epoch, owners, nodes, excluded, coverage, is_committed: false })
    }

    /// Polls until every node has finished the request or failed. Finished nodes are polled too, or they would time the client out.
    async fn run(&mut self, request: &BackupRequest, progress: Option<&Progress>) {
        self.parts.iter_mut().for_each(|part| part.reply = BackupReply::Working);
        loop {
            for part in &mut self.parts {
                part.poll(request).await;
            }
            if let Some(progress) = progress {
                let done = self.parts.iter().map(|part| part.state.bytes_done).sum();
                let total = self.parts.iter().map(|part| part.state.bytes_total).sum();
                progress.push((done, total));
            }
            if self.parts.iter().all(|part| part.reply != BackupReply::Working) {
                return;
            }
            self.sleep(POLL).await;
        }
    }

    fn has_reply(&self, reply: &BackupReply) -> bool {
        self.parts.iter().any(|part| part.reply == *reply)
    }

    fn is_done(&self) -> bool {
        self.parts.iter().all(|part| part.reply == BackupReply::Done)
    }

    async fn sleep(&self, time: Duration) {
        self.world.clock().sleep_until(self.world.clock().now() + time).await;
    }
}

/// One node's part in the backup.
struct Part<'a> {
    node: NodeId,
    disk: u64,
    client: &'a mut Requester,
    timeout: Duration,
    timeouts: u32,
    state: BackupState,
    reply: BackupReply,
}

impl<'a> Part<'a> {
    /// Verifies the node's identity, since another node may be listening at its address.
    async fn identify(cluster: u64, node: NodeId, client: &'a mut Requester, timeout: Duration) -> Result<Self, Error> {
        let found = group_status(client, timeout).await?;
        if (found.cluster, found.node) != (cluster, node) {
            return Err(refused(match found.cluster {
                0 if found.node == node => "the node has not joined the cluster yet; try again shortly".to_string(),
                0 => format!("its address is served by {}, which is not a member of a cluster", found.node),
                other => format!("its address is served by {} of another cluster ({other:016x})", found.node),
            }));
        }
        let state = client.backup(0, timeout).await?;
        Ok(Self { node, disk: found.disk, client, timeout, timeouts: 0, state, reply: BackupReply::Working })
    }

    /// A cluster without a metadata leader can still be backed up: every node checks the epoch against its own.
    async fn topology(&mut self) -> Result<Metadata, Error> {
        match self.client.topology(self.timeout, false).await {
            Err(_) => self.client.topology(self.timeout, true).await,
            found => found,
        }
    }

    async fn poll(&mut self, request: &BackupRequest) {
        let is_committed = self.reply == BackupReply::Done && matches!(request, BackupRequest::Commit { .. });
        if is_committed || !matches!(self.reply, BackupReply::Working | BackupReply::Done) {
            return;
        }
        let reply = self.ask(request).await;
        self.timeouts = if reply.is_ok() { 0 } else { self.timeouts + 1 };
        match reply {
            Ok(reply) => self.reply = reply,
            Err(failure) if !failure.is_unknown() => self.reply = BackupReply::Failed(failure.message),
            Err(_) if self.timeouts >= TIMEOUTS_MAX => {
                self.reply = BackupReply::Failed("the node stopped responding".into())
            }
            Err(_) => {}
        }
    }

    async fn ask(&mut self, request: &BackupRequest) -> Result<BackupReply, Error> {
        let (reply, state) = self.client.backup_step(request.clone(), self.timeout).await?;
        if matches!(request, BackupRequest::Copy { .. }) {
            self.state = state;
        }
        Ok(reply)
    }

    fn into_result(self) -> (NodeId, BackupState) {
        let failure = match self.reply {
            BackupReply::Working | BackupReply::Done => String::new(),
            BackupReply::PlacementChanged => {
                "the placement changed during the backup, or this node lags behind it; try again when data has stopped moving".into()
            }
            BackupReply::HoldLapsed => {
                "the nodes could not pause transactions together; check that all reach each other, and try again".into()
            }
            BackupReply::Failed(reason) => reason,
        };
        (self.node, BackupState { failure, ..self.state })
    }
}

async fn group_status(client: &mut Requester, timeout: Duration) -> Result<GroupStatus, Error> {
    match client.administer(Request::Status, timeout).await? {
        Answer::Status(status) => Ok(*status),
        _ => Err(malformed()),
    }
}
