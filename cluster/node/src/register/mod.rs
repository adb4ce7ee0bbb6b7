//! Linearizable registers: each key supports compare-and-set, regardless of clock skew (CASPaxos, Rystsov 2018).
//!
//! ```text
//!   proposer                                            acceptors: the key's replicas
//!   prepare  ballot 4, 9@n1 ───────────────────────────▶ persist a promise to accept nothing lower ─▶ return their rows
//!   newest row of a majority ─▶ does the condition hold? the new value
//!   accept   ballot 4, 9@n1 with the new row ──────────▶ stored, unless a higher ballot was promised since
//! ```
//!
//! A ballot is an epoch, a promise and the stamp of the proposed row. Promises and votes count only within their epoch: a proposer in a newer epoch
//! has heard from a majority that rejects older ones. Only the epochs that concern the key's keyspace and partition count (`Placement::ballot_epoch`).
//!
//! A promise is for one key, and then equals the stamp, or for a whole partition. A node with a majority's promise for a partition has
//! prepared every key in it, and needs only the accept phase (`leadership.rs`). An acceptor honours the higher of its two promises.
//!
//! Hinted handoff, repair and streaming copy these rows like any others, even below a promise, so replicas converge. Such a row is not a
//! vote while an outstanding proposer has seen a different one. A value is chosen when a majority votes for it under one ballot of the
//! current epoch. A read returns a chosen value immediately; otherwise it re-proposes the newest row.
//!
//! The modules:
//!
//! ```text
//!   batch        folds the waiting requests of a key into one ballot, through the register's `state`
//!   proposer     counts votes, and remembers what a request has proposed; `leadership` is a partition's promise
//!   acceptor     what a replica may promise and accept
//!   update       a request as a function of the register
//!   vote_latency the timeouts that follow from the time that recent votes took
//! ```
//!
//! This package does no I/O, and is not a stable API. In the node, `replica/acceptor.rs` persists promises and rows, and
//! `coordinator/caspaxos/proposal.rs` exchanges the messages.

mod acceptor;
mod batch;
#[cfg(test)]
mod explore;
#[cfg(test)]
mod explore_receipts;
mod leadership;
mod proposer;
mod state;
#[cfg(test)]
mod tests;
mod update;
mod vote_latency;

use stormglass_model::versioning::{ReadRow, Stamp};

pub(crate) use acceptor::{Acceptor, Promise, Refused};
pub(crate) use batch::{BATCH_MAX, Decision, decide, is_observation};
pub(crate) use leadership::Leadership;
pub(crate) use proposer::{Ended, Proposer, Standing, Tally, Vote, Wanted};
pub(crate) use state::Newest;
pub(crate) use stormglass_protocol::api::{Condition, Requirement};
pub(crate) use stormglass_protocol::api::{Current, Resolution, Upkeep};
pub(crate) use update::{Effect, Rejection, Update, Written};
pub(crate) use vote_latency::VoteLatency;

/// A CASPaxos ballot, ordered by epoch, promise and stamp.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Ballot {
    pub epoch: u64,
    /// Never above `stamp`, and of the same node.
    pub promise: Stamp,
    pub stamp: Stamp,
}

impl Ballot {
    /// A ballot that is its own promise.
    pub(crate) fn new(epoch: u64, stamp: Stamp) -> Self {
        Self { epoch, promise: stamp, stamp }
    }

    /// The ballot under which a row was accepted.
    pub(crate) fn of(row: &ReadRow) -> Self {
        let (epoch, promise, stamp) = row.rank();
        Self { epoch, promise, stamp }
    }

    /// The partition promise that it relies on, if any.
    pub(crate) fn partition_promise(self) -> Option<Stamp> {
        (self.promise != self.stamp).then_some(self.promise)
    }
}
