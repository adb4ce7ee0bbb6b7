//! What the committer is asked to do, and how queued requests form units of work.
//!
//! Consecutive writes form a group. Any other request is served alone, and keeps its place in the order, except that one sync serves
//! all that are queued.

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
    /// Make every acknowledged write durable.
    Sync(oneshot::Sender<Result<(), Error>>),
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

/// Takes the queued syncs, once a sync has succeeded. It covered every write that was acknowledged before them, because the writes
/// between them are still waiting.
pub(super) fn take_syncs(requests: &mut VecDeque<Request>) -> Vec<oneshot::Sender<Result<(), Error>>> {
    let mut replies = Vec::new();
    for _ in 0..requests.len() {
        match requests.pop_front() {
            Some(Request::Sync(reply)) => replies.push(reply),
            Some(other) => requests.push_back(other),
            None => break,
        }
    }
    replies
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_writes_between_queued_syncs_form_one_group() {
        let write = || {
            let reply = oneshot::channel().0;
            Request::Write(WriteRequest { batch: Batch::new(), encoded_bytes: 1, reply, _permit: None })
        };
        let sync = || Request::Sync(oneshot::channel().0);
        let mut requests = [write(), sync(), write(), Request::Freeze(oneshot::channel().0), sync()].into();
        assert_eq!(take_syncs(&mut requests).len(), 2);
        assert!(matches!(take(&mut requests, 100), Some(Work::Group(group)) if group.len() == 2));
        assert!(matches!(take(&mut requests, 100), Some(Work::Other(Request::Freeze(_)))));
        assert!(requests.is_empty());
    }
}
