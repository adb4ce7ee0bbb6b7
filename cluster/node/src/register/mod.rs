//! Linearizable registers: each key supports compare-and-set, regardless of clock skew (CASPaxos, Rystsov 2018).
//!
//! ```text
//!   proposer                                            acceptors: the key's replicas
//!   prepare  ballot 4, 9@n1 ───────────────────────────▶ persist a promise to accept nothing lower ─▶ return their rows
//!   newest row of a majority ─▶ does the condition hold? the new value
//!   accept   ballot 4, 9@n1 with the new row ──────────▶ stored, unless a higher ballot was promised since
//! ```
//!
//! A ballot is an epoch plus the stamp of the proposed row. Promises and votes count only within their epoch: a proposer in a newer epoch
//! has heard from a majority that rejects older ones.
//!
//! Hinted handoff, repair and streaming copy these rows like any others, even below a promise, so replicas converge. Such a row is not a
//! vote while an outstanding proposer has seen a different one. A value is chosen when a majority votes for it under one ballot of the
//! current epoch. A read returns a chosen value immediately; otherwise it re-proposes the newest row.
//!
//! This module does no I/O. `replica/acceptor.rs` persists promises and rows; `coordinator/caspaxos.rs` exchanges the messages.

mod acceptor;
mod batch;
mod condition;
mod proposer;
#[cfg(test)]
mod tests;
mod update;

use crate::versioning::{ReadRow, Stamp};

pub(crate) use acceptor::{Acceptor, Promise, Refused};
pub(crate) use batch::{BATCH_MAX, Decision, Newest, decide};
pub use condition::Condition;
pub(crate) use proposer::{Ended, Proposer, Standing, Tally, Vote, Wanted};
pub(crate) use update::{Current, Effect, Rejection, Update, Written};

/// A CASPaxos ballot, ordered by epoch and then stamp.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Ballot {
    pub(crate) epoch: u64,
    pub(crate) stamp: Stamp,
}

impl Ballot {
    /// The ballot under which a row was accepted.
    pub(crate) fn of(row: &ReadRow) -> Self {
        Self { epoch: row.epoch(), stamp: row.row.stamp }
    }
}
