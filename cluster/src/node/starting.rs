//! Whether this node's disk is the one that the cluster knows, or a copy of what it was once.
//!
//! ```text
//!   n1, disk 7, started for the 5th time ─▶ the group: 4 so far ─▶ it is the one
//!                                                      5 already ─▶ a copy of the time before the 5th start: another disk from now on,
//!                                                                   which is filled, and finds most of its rows in place
//! ```
//!
//! Requests wait a moment for the answer, and are then refused until it comes: an old copy must not count in any quorum.

use std::sync::Arc;
use std::time::Duration;

use engine::world::Clock;

use super::Shared;
use super::incarnation::Incarnation;
use crate::metadata::{Answer, Command, Group, Request, Started};
use crate::outcome::FailureKind;
use crate::wire::SPEAK_VERSION;
use crate::world::ClusterWorld;

/// How long requests wait for the group to know a disk that was just started: an election takes up to two seconds.
pub(super) const UNKNOWN: Duration = Duration::from_secs(3);

/// How long the group may take to answer before it is asked again.
const PATIENCE: Duration = Duration::from_secs(1);

/// Between two questions, longer after each refusal: a node that was taken out asks for as long as it runs.
const PAUSE: Duration = Duration::from_millis(200);
const PAUSE_MAX: Duration = Duration::from_secs(10);

/// The number of a disk that has none yet.
const NO_DISK: u64 = u64::MAX;

/// A move is another client's request than the start that it comes before.
const MOVE: u64 = 1;

/// Decides which start to announce, and stores it first.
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

/// Tells the group of this start until it has heard of it.
pub(super) async fn tell_start<W: ClusterWorld>(shared: Arc<Shared<W>>, group: Group<W>) {
    let (node, mut number, mut moves) = (shared.config.node, 1, 0);
    let (client, mut pause) = (shared.world.rng("started").next_u64(), PAUSE);
    let mut start = begin(&shared, &group, client).await;
    loop {
        if start.disk != group.view().status.disk {
            start = begin(&shared, &group, client).await;
        }
        let Incarnation { disk, number: starts, token: by, .. } = start;
        // Each move is a question of its own: it may be refused while another node is still known at that address.
        moves += 1;
        let is_known_here = match group.moved().as_deref().cloned() {
            Some((address, instead_of)) => {
                let told = Request::Change(Command::MoveNode { node, address, instead_of });
                group.request(told, (client ^ MOVE, moves), PATIENCE).await.is_ok()
            }
            None => true,
        };
        // With one number as long as it is one question: an answer that was lost must not make it another start.
        let told = Request::Change(Command::DiskStarted { node, disk, starts, by, speaks: SPEAK_VERSION });
        let answer = group.request(told, (client, number), PATIENCE).await;
        let is_answered = !answer.as_ref().is_err_and(|failure| failure.kind == FailureKind::Timeout);
        // The group remembers a refusal, which may have come before it knew this disk.
        number += u64::from(is_answered);
        if answer.is_ok() {
            shared.coordinator().replica().epochs().is_known();
            // Without the record, the next start announces this one again.
            let _ = Incarnation { is_recorded: true, ..start }.store(shared.coordinator().replica().db()).await;
            // This node may have read only now where it listens.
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
            // Nothing is answered for the old disk any more, whatever its number will be.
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
