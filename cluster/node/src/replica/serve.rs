//! Executes a coordinator's request on this replica, and encodes the reply. Local and remote coordinators both use it.
//!
//! The epoch is checked before and after the work; see `epochs.rs`.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;

use bytes::Bytes;
use engine::world::{Clock, World};
use futures_util::future::join_all;
use parking_lot::Mutex;
use smallvec::SmallVec;

use super::digests::omit_known_row;
use super::{Origin, PAGE_BYTES, Replica, ReplicaPage};
use crate::flow::refusal;
use crate::flow::replica_admission::DEFERRAL;
use crate::message::{Claim, ReplicaReply, ReplicaRequest, ScanRequest};
use crate::outcome::{Cause, Error, ErrorCode};
use crate::register::{Refused, Vote};
use crate::versioning::merkle_tree::Missing;
use crate::versioning::{Readings, Stamp};
use crate::wire::{
    ReplicaCompare, ReplicaCompared, ReplicaHeal, ReplicaHints, ReplicaMissing, ReplicaPut, ReplicaRow, ReplicaUpdate,
    ReplicaVote, ReplicaVoted,
};

/// `join_all` keeps up to this many futures in one allocation, and polls them in order.
const JOINED_MAX: usize = 30;

/// A replica's reply to a request from an older epoch.
pub(crate) fn outdated(asked: u64, own: u64) -> ReplicaReply {
    let reason = format!("the request is for epoch {asked}, but the replica is in epoch {own}");
    let refused = Error::not_applied(ErrorCode::Unavailable, reason);
    ReplicaReply { refused: Some(refused), newer_epoch: own, ..Default::default() }
}

/// Whether a request is brief and never blocks its thread, so that it needs no task of its own. A write blocks if the disk hangs.
pub(crate) fn is_point_read(request: &ReplicaRequest) -> bool {
    matches!(request, ReplicaRequest::Get(_) | ReplicaRequest::StampBound)
}

/// Serves a coordinator's request on a replica. If the epoch changes meanwhile, the reply reports the newer epoch instead.
///
/// An applied sibling update is always reported. It counts in no quorum, and a retry on another replica would give the value a second dot.
/// Rows above `reply_bytes_max` are answered with their size, unless that is 0.
pub(crate) fn serve_replica(
    replica: &Replica,
    request: ReplicaRequest,
    reply_bytes_max: usize,
) -> impl Future<Output = ReplicaReply> {
    let reply_bytes_max = if reply_bytes_max == 0 { usize::MAX } else { reply_bytes_max };
    serve(replica, request, reply_bytes_max, move |request| answer_replica(replica, request, reply_bytes_max))
}

/// The same for a request that is probably a put or a vote. Its future is larger, and allocates none for those.
pub(crate) fn serve_write(replica: &Replica, request: ReplicaRequest) -> impl Future<Output = ReplicaReply> {
    serve(replica, request, usize::MAX, move |request| async move {
        match request {
            ReplicaRequest::Put(put) => answer_put(replica, put).await,
            ReplicaRequest::Vote(vote) => answer_vote(replica, vote).await,
            ReplicaRequest::Claim(claim) => answer_claim(replica, claim).await,
            other => Box::pin(answer_replica(replica, other, usize::MAX)).await,
        }
    })
}

async fn serve<F: Future<Output = Result<ReplicaReply, Error>>>(
    replica: &Replica,
    request: ReplicaRequest,
    reply_bytes_max: usize,
    answer_with: impl Fn(ReplicaRequest) -> F,
) -> ReplicaReply {
    let own = replica.placement().epoch();
    let serving = replica.begin_check(&request);
    let mut answer = Ok(ReplicaReply::default());
    let mut has_made_dot = false;
    let is_probe = matches!(request, ReplicaRequest::Probe);
    let claim = match &request {
        ReplicaRequest::Claim(claim) if claim.known_row.is_some() => Some(claim.clone()),
        _ => None,
    };
    let fence = replica.fence_of(&request);
    if replica.newer_epoch_behind(fence).is_none() {
        let is_update = matches!(request, ReplicaRequest::Update(_));
        let is_write = request.is_write();
        let has_rows = !matches!(request, ReplicaRequest::StampBound);
        let held = match &request {
            ReplicaRequest::Put(put) => put.key.len() + put.row.len(),
            ReplicaRequest::Vote(vote) => vote.key.len() + vote.row.as_ref().map_or(0, Bytes::len),
            _ => 0,
        };
        let slot = replica.load().hold(&replica.flow().budgets.replica, held, || replica.db().stalled_for());
        answer = match (slot, replica.enter_behind(fence).await) {
            (Ok(_held), Ok(())) => answer_once_admitted(replica, request, answer_with).await,
            (Err(refusal), _) | (_, Err(refusal)) => Err(refusal),
        };
        let read = answer.as_ref().map_or(0, |reply| reply.row_bytes() / reply.rows.len().max(1));
        if has_rows {
            replica.flow().row_sizes.note(replica.placement().keyspace(), held.max(read));
        }
        if is_write && answer.is_ok() {
            replica.note_written();
        }
        has_made_dot = is_update && answer.as_ref().err().is_none_or(Error::is_unknown);
    }
    if let Some(newer) = replica.newer_epoch_behind(fence).filter(|_| !has_made_dot) {
        answer = Ok(outdated(own, newer));
    }
    let mut reply = answer.unwrap_or_else(|refusal| {
        replica.note(&refusal);
        ReplicaReply { refused: Some(refusal), ..Default::default() }
    });
    serving.iter().for_each(|serving| replica.check_reply(serving, &reply));
    if let Some(claim) = claim {
        omit_known_row(replica, &claim, &mut reply);
    }
    let reply = if reply.row_bytes() > reply_bytes_max { size_only(&reply) } else { reply };
    let Readings { wall, guarded } = replica.time().read(replica.world().clock());
    ReplicaReply { wall_micros: guarded.micros, unguarded_micros: is_probe.then_some(wall.micros), ..reply }
}

/// Replaces a reply for which its coordinator has reserved too little.
fn size_only(reply: &ReplicaReply) -> ReplicaReply {
    let bytes = reply.row_bytes();
    // The page may have ended early for lack of that memory.
    let needed = if reply.complete_until.is_empty() { bytes } else { (4 * bytes).min(PAGE_BYTES).max(bytes) };
    let refusal = Error::not_applied(ErrorCode::Overloaded, "the rows exceed the memory reserved for them")
        .with_cause(Cause::Backlog);
    ReplicaReply { refused: Some(refusal), needed_bytes: needed as u32, ..Default::default() }
}

/// Serves concurrent writes in one task and one group commit, with one reading of the clock and one allocation for their state. `reply`
/// gets those that have finished together.
///
/// Each remains an atomic batch of its own in the engine. In a shared one, a conflict on a hot key would cost all others a second sync.
pub(crate) async fn serve_batch(
    replica: &Replica,
    writes: Vec<(u64, ReplicaRequest)>,
    mut reply: impl FnMut(Vec<(u64, ReplicaReply)>),
) {
    let count = writes.len();
    let finished = &Mutex::new(Vec::new());
    let lock = || finished.lock();
    let serve = |(number, write)| async move {
        let served = serve_write(replica, write).await;
        let mut finished = lock();
        let missing = count - finished.len();
        finished.reserve_exact(missing);
        finished.push((number, served));
    };
    let mut writes = writes.into_iter();
    let mut pending = SmallVec::<_, 3>::new();
    while writes.len() > 0 {
        pending.push(join_all(writes.by_ref().take(JOINED_MAX).map(serve)));
    }
    poll_fn(|context| {
        replica.db().in_one_commit(|| pending.retain_mut(|some| Pin::new(some).poll(context).is_pending()));
        let replies = std::mem::take(&mut *lock());
        if !replies.is_empty() {
            reply(replies);
        }
        if pending.is_empty() { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
}

/// Repeats a write for as long as admission control defers it. A deferred write has changed nothing, and all its checks run again.
async fn answer_once_admitted<F: Future<Output = Result<ReplicaReply, Error>>>(
    replica: &Replica,
    request: ReplicaRequest,
    answer_with: impl Fn(ReplicaRequest) -> F,
) -> Result<ReplicaReply, Error> {
    let may_be_deferred =
        matches!(request, ReplicaRequest::Put(_) | ReplicaRequest::Update(_) | ReplicaRequest::Vote(_));
    let clock = replica.world().clock();
    let mut attempt = request;
    loop {
        let repetition = may_be_deferred.then(|| attempt.clone());
        match (answer_with(attempt).await, repetition) {
            (Err(refusal), Some(repetition)) if refusal::is_deferral(&refusal) => {
                clock.sleep_until(clock.now() + DEFERRAL).await;
                if replica.newer_epoch_behind(replica.fence_of(&repetition)).is_some() {
                    return Err(refusal);
                }
                attempt = repetition;
            }
            (answer, _) => return answer,
        }
    }
}

async fn answer_replica(
    replica: &Replica,
    request: ReplicaRequest,
    reply_bytes_max: usize,
) -> Result<ReplicaReply, Error> {
    match request {
        ReplicaRequest::Get(get) => {
            replica.get(&get.key).await.map(|row| ReplicaReply { row: row.map(|row| row.stored), ..Default::default() })
        }
        ReplicaRequest::StampBound => {
            replica.stamp_bound().map(|stamp_bound| ReplicaReply { stamp_bound, ..Default::default() })
        }
        ReplicaRequest::Put(put) => Box::pin(answer_put(replica, put)).await,
        ReplicaRequest::Update(update) => {
            let ReplicaUpdate { key, knowing, value, time } = update;
            let row = Box::pin(replica.update(&key, knowing, value, time)).await?;
            Ok(ReplicaReply { row: Some(row), ..Default::default() })
        }
        ReplicaRequest::Vote(vote) => Box::pin(answer_vote(replica, vote)).await,
        ReplicaRequest::Claim(claim) => Box::pin(answer_claim(replica, claim)).await,
        ReplicaRequest::Probe | ReplicaRequest::Inquiry(_) => {
            replica.takes_writes().and_then(|()| replica.answers_reads()).map(|()| ReplicaReply::default())
        }
        // Boxed to keep the future of every read small.
        ReplicaRequest::Scan(scan) => Box::pin(answer_scan(replica, scan, reply_bytes_max)).await,
        ReplicaRequest::Inventory { from } => Box::pin(replica.inventory(from)).await.map(page_reply),
        ReplicaRequest::Fill(fill) => {
            let (page, closed) = Box::pin(replica.page_of(fill.partition, &fill.from)).await?;
            let compared = (closed > 0).then(|| Box::new(ReplicaCompared { closed, ..Default::default() }));
            Ok(ReplicaReply { compared, ..page_reply(page) })
        }
        ReplicaRequest::Cells(ask) => Box::pin(replica.cells(*ask)).await,
        ReplicaRequest::Compare(_)
        | ReplicaRequest::Missing(_)
        | ReplicaRequest::Heal(_)
        | ReplicaRequest::Settle(_)
        | ReplicaRequest::Hints(_) => Box::pin(answer_repair(replica, request)).await,
    }
}

async fn answer_put(replica: &Replica, put: ReplicaPut) -> Result<ReplicaReply, Error> {
    let mut stamp = replica.put(&put.key, put.row, Origin::from_wire(put.origin)?).await?;
    if replica.model().has_covering_tombstones() {
        stamp = Box::pin(replica.beaten(&put.key, stamp)).await?;
    }
    Ok(ReplicaReply { version: Some(stamp.into()), ..Default::default() })
}

async fn answer_claim(replica: &Replica, Claim { key, promise, is_first, .. }: Claim) -> Result<ReplicaReply, Error> {
    let promise = promise.and_then(|promise| Stamp::try_from(promise).ok()).ok_or_else(no_ballot)?;
    Ok(replica.claim(&key, promise, is_first).await?.map_or_else(preempted, holds))
}

async fn answer_scan(replica: &Replica, scan: ScanRequest, reply_bytes_max: usize) -> Result<ReplicaReply, Error> {
    let page = match &scan.index {
        Some(range) => replica.scan_index(range, &scan, reply_bytes_max).await?,
        None => replica.scan(&scan, reply_bytes_max).await?,
    };
    Ok(ReplicaReply { skipped_digest: replica.digest_skipped(&scan).await?, ..page_reply(page) })
}

fn page_reply(page: ReplicaPage) -> ReplicaReply {
    let rows = page.rows.into_iter().map(|(key, row)| ReplicaRow { key, row }).collect();
    let complete_until = page.complete_until.unwrap_or_default();
    let undecided = page.undecided;
    ReplicaReply { rows, complete_until, undecided, ..Default::default() }
}

/// Handles a vote request on a replica.
async fn answer_vote(replica: &Replica, vote: ReplicaVote) -> Result<ReplicaReply, Error> {
    let answered = match vote {
        ReplicaVote { key, ballot: None, row: None } => Ok(holds(replica.look(&key).await?)),
        ReplicaVote { key, ballot: Some(ballot), row: None } => {
            let ballot = Stamp::try_from(ballot).map_err(|_| no_ballot())?;
            replica.promise(&key, ballot).await?.map(holds)
        }
        ReplicaVote { key, ballot, row: Some(row) } => {
            let next = ballot.map(Stamp::try_from).transpose().map_err(|_| no_ballot())?;
            replica.accept(&key, row, next).await?.map(|stamp| {
                let voted = Some(Box::default());
                ReplicaReply { version: Some(stamp.into()), voted, ..Default::default() }
            })
        }
    };
    Ok(answered.unwrap_or_else(preempted))
}

fn no_ballot() -> Error {
    refusal::unavailable("malformed ballot")
}

fn holds(vote: Vote) -> ReplicaReply {
    let voted = ReplicaVoted { is_vote: vote.is_vote, ..Default::default() };
    ReplicaReply { row: vote.row.map(|row| row.stored), voted: Some(Box::new(voted)), ..Default::default() }
}

fn preempted(Refused(ahead): Refused) -> ReplicaReply {
    let voted = ReplicaVoted { is_refused: true, ahead: Some(ahead.into()), is_vote: false };
    ReplicaReply { voted: Some(Box::new(voted)), ..Default::default() }
}

/// Handles a repair or hint request on a replica.
async fn answer_repair(replica: &Replica, request: ReplicaRequest) -> Result<ReplicaReply, Error> {
    let are_hints = matches!(request, ReplicaRequest::Hints(_));
    if are_hints {
        replica.load().admit_hints(replica.world().clock().now())?;
    }
    let (rows, compared) = match request {
        ReplicaRequest::Compare(ReplicaCompare { range: Some(range), root }) => {
            (Vec::new(), replica.compare(&range, root).await?)
        }
        ReplicaRequest::Missing(ReplicaMissing { range: Some(range), leaves, digests }) => {
            let (Missing { rows, lacks }, complete_until) = replica.missing(&range, &leaves, &digests).await?;
            let rows = rows.into_iter().map(|(key, row)| ReplicaRow { key, row }).collect();
            (rows, ReplicaCompared { lacks, complete_until, ..Default::default() })
        }
        ReplicaRequest::Heal(ReplicaHeal { rows }) | ReplicaRequest::Hints(ReplicaHints { rows, .. }) => {
            let rows = rows.into_iter().filter(|row| !are_hints || !replica.is_below_promise(&row.key, &row.row));
            let rows: Vec<(Bytes, Bytes)> = rows.map(|row| (row.key, row.row)).collect();
            let stored = replica.take_in(&rows).await? as u32;
            // The sender may delete its own copy after this reply.
            replica.sync_relaxed_writes().await?;
            (Vec::new(), ReplicaCompared { stored, ..Default::default() })
        }
        ReplicaRequest::Settle(step) => {
            replica.settle(&step).await?;
            (Vec::new(), ReplicaCompared::default())
        }
        _ => return Err(refusal::unavailable("malformed repair request")),
    };
    Ok(ReplicaReply { rows, compared: Some(Box::new(compared)), ..Default::default() })
}
