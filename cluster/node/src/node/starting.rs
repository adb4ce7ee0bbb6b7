//! Detects at startup whether this node's disk is the one that the cluster knows or a stale copy of it.
//!
//! ```text
//!   n1, disk 7, incarnation 5 ─▶ the group has seen 4 ─▶ the disk is current
//!                                          already 5 ─▶ a copy from before incarnation 5: it gets a new disk id and is rebuilt,
//!                                                       with most of its rows already in place
//! ```
//!
//! Requests wait briefly for the confirmation and are then rejected until it arrives, because a stale copy must not count in any quorum.

use std::sync::Arc;
use std::time::Duration;

use engine::world::Clock;

use super::Shared;
use super::incarnation::Incarnation;
use crate::metadata::{Answer, Command, Group, Request, Started};
use crate::outcome::FailureKind;
use crate::wire::SPEAK_VERSION;
use crate::world::ClusterWorld;

/// How long requests wait for the metadata group to confirm the disk after startup. An election takes up to two seconds.
pub(super) const UNKNOWN: Duration = Duration::from_secs(3);

/// The timeout of each request to the metadata group.
const PATIENCE: Duration = Duration::from_secs(1);

/// The retry delay, which grows after each refusal: a removed node keeps retrying for as long as it runs.
const PAUSE: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// The placeholder id of a disk that has none yet.
const NO_DISK: u64 = u64::MAX;

/// Gives address changes a different client id from the startup announcement that follows them.
const MOVE: u64 = 1;

/// Chooses the incarnation to announce, and persists it first.
async fn begin<W: ClusterWorld>(shared: &Shared<W>, group: &Group<W>, token: u64) -> Incarnation {
    group.knows_epoch(1).await;
    let db = shared.coordinator().replica().db().clone();
    let opening = Incarnation { disk: group.view().status.disk, number: group.starts(), token, is_recorded: false };
    let start = opening.after(Incarnation::load(&db).await, group.placement().handover().is_none());
    while start.store(&db).await.is_err() {
        shared.sleep(PAUSE).await;
    }
    start
}

/// Announces this incarnation to the metadata group, retrying until it is recorded.
pub(super) async fn tell_start<W: ClusterWorld>(shared: Arc<Shared<W>>, group: Group<W>) {
    let (node, mut number, mut moves) = (shared.config.node, 1, 0);
    let (client, mut pause) = (shared.world.rng("started").next_u64(), PAUSE);
    let mut start = begin(&shared, &group, client).await;
    loop {
        if start.disk != group.view().status.disk {
            start = begin(&shared, &group, client).await;
        }
        let Incarnation { disk, number: starts, token: by, .. } = start;
        // Each address change is a new request: it may be refused while another node is still registered at that address.
        moves += 1;
        let is_known_here = match group.moved().as_deref().cloned() {
            Some((address, instead_of)) => {
                let told = Request::Change(Command::MoveNode { node, address, instead_of });
                group.request(told, (client ^ MOVE, moves), PATIENCE).await.is_ok()
            }
            None => true,
        };
        // Reuse the request number on retry, so that a lost reply does not count as another start.
        let told = Request::Change(Command::DiskStarted { node, disk, starts, by, speaks: SPEAK_VERSION });
        let answer = group.request(told, (client, number), PATIENCE).await;
        let is_answered = !answer.as_ref().is_err_and(|failure| failure.kind == FailureKind::Timeout);
        // The group caches refusals, which may predate its knowledge of this disk, so use a new number after any reply.
        number += u64::from(is_answered);
        if answer.is_ok() {
            shared.coordinator().replica().epochs().is_known();
            // If the write fails, the next start announces this incarnation again.
            let _ = Incarnation { is_recorded: true, ..start }.store(shared.coordinator().replica().db()).await;
            // The node may have learned its listen address only just now.
            if is_known_here && group.moved().is_none() {
                return;
            }
        }
        let name = format!("start/{node}");
        let read = Request::Read { prefix: name.clone(), after: String::new(), stale: false };
        if let Ok(Answer::Documents { mut documents, .. }) = group.request(read, (client, 0), PATIENCE).await
            && let Some(known) = documents.remove(&name).and_then(|known| serde_json::from_value::<Started>(known).ok())
            && known.is_later(disk, starts, by)
        {
            // Stop serving as the old disk before the new id is known.
            shared.coordinator().replica().becomes(NO_DISK);
            if let Some(disk) = group.begin_anew().await {
                shared.coordinator().replica().becomes(disk);
                number += 1;
            }
        }
        shared.world.clock().sleep_until(shared.world.clock().now() + pause).await;
        pause = if is_answered { (pause * 3 / 2).min(PAUSE_MAX) } else { PAUSE };
    }
}
