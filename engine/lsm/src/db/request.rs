//! What the committer is asked to do, and how queued requests form units of work.
//!
//! Consecutive writes form a group. Queued syncs become one, behind the writes between them. Any other request is served alone, and keeps
//! its place in the order.

#![expect(clippy::large_enum_variant, reason = "nearly every request is a write, which a box would cost an allocation")]

use std::collections::VecDeque;

use tokio::sync::{OwnedSemaphorePermit, oneshot};

use super::batch::Batch;
use crate::error::Error;
use crate::format::Sequence;

/// A request to the committer.
pub(super) enum Request {
    /// Commit a batch.
    Write(WriteRequest),
    /// Make everything durable.
    Sync(oneshot::Sender<Result<(), Error>>),
    /// Several `Sync`s. It lets no further write pass.
    SharedSync(Vec<oneshot::Sender<Result<(), Error>>>),
    /// The interval of `Durability::Interval` has passed.
    SyncDue,
    /// Freeze the active memtable so that it is flushed.
    Freeze(oneshot::Sender<Result<(), Error>>),
    /// Seal the WAL and stop.
    Close(oneshot::Sender<Result<(), Error>>),
}

/// A queued batch that has passed the size checks.
pub(super) struct WriteRequest {
    pub(super) batch: Batch,
    pub(super) encoded_bytes: usize,
    pub(super) reply: oneshot::Sender<Result<Sequence, Error>>,
    /// Its share of the queue capacity, released with the reply. A lone write has none.
    pub(super) _permit: Option<OwnedSemaphorePermit>,
}

/// What the committer does next.
pub(super) enum Work {
    Group(Vec<WriteRequest>),
    Other(Request),
}

/// Takes the next unit of work: consecutive writes up to the group size limit, or one other request.
pub(super) fn take(requests: &mut VecDeque<Request>, group_bytes_max: usize) -> Option<Work> {
    if !matches!(requests.front()?, Request::Write(_)) {
        return requests.pop_front().map(Work::Other);
    }
    let mut group = Vec::with_capacity(requests.len().min(64));
    let mut bytes = 0;
    while bytes < group_bytes_max {
        match requests.pop_front() {
            Some(Request::Write(request)) => {
                bytes += request.encoded_bytes;
                group.push(request);
            }
            Some(other) => {
                requests.push_front(other);
                break;
            }
            None => break,
        }
    }
    Some(Work::Group(group))
}

/// If a sync is next, replaces those before the next freeze or close with one, at the place of the last. Otherwise each would take a
/// turn on the disk.
pub(super) fn share_syncs(requests: &mut VecDeque<Request>) {
    if !matches!(requests.front(), Some(Request::Sync(_))) {
        return;
    }
    let may_pass = |request: &&Request| matches!(request, Request::Write(_) | Request::Sync(_) | Request::SyncDue);
    let passable = requests.iter().take_while(may_pass).count();
    let last = requests.range(..passable).rposition(|request| matches!(request, Request::Sync(_)));
    let Some(last) = last.filter(|last| *last > 0) else { return };
    let mut later = requests.split_off(last + 1);
    let mut replies = Vec::new();
    for request in std::mem::take(requests) {
        match request {
            Request::Sync(reply) => replies.push(reply),
            other => requests.push_back(other),
        }
    }
    requests.push_back(Request::SharedSync(replies));
    requests.append(&mut later);
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The units of work for a queue of writes (`w`), syncs (`s`) and freezes (`f`).
    fn units(queue: &str) -> Vec<String> {
        let request = |kind| match kind {
            'w' => {
                let reply = oneshot::channel().0;
                Request::Write(WriteRequest { batch: Batch::new(), encoded_bytes: 1, reply, _permit: None })
            }
            's' => Request::Sync(oneshot::channel().0),
            _ => Request::Freeze(oneshot::channel().0),
        };
        let mut requests = queue.chars().map(request).collect();
        let name = |work| match work {
            Work::Group(group) => "w".repeat(group.len()),
            Work::Other(Request::Sync(_)) => "s".to_string(),
            Work::Other(Request::SharedSync(replies)) => "s".repeat(replies.len()),
            Work::Other(_) => "f".to_string(),
        };
        let next = || {
            share_syncs(&mut requests);
            take(&mut requests, 100)
        };
        std::iter::from_fn(next).map(name).collect()
    }

    #[test]
    fn queued_syncs_share_one_that_follows_all_their_writes() {
        assert_eq!(units("swswsw"), ["ww", "sss", "w"]);
        assert_eq!(units("sw"), ["s", "w"]);
        assert_eq!(units("swsfsws"), ["w", "ss", "f", "w", "ss"]);
    }
}
