//! What the proposer of a partition knows while it has a majority's promise for it, and which row its next proposal builds on.
//!
//! ```text
//!   own replica has a row of this promise, and nothing was proposed since   ─▶ accept                       one round trip
//!   nothing was proposed under this promise, or the own replica lags        ─▶ read a majority, accept      only the second is synced
//!   the key has a higher ballot, or the last proposal is nowhere to be seen ─▶ prepare the key, accept
//! ```
//!
//! Acceptors do not fence the proposals of one promise against each other: any of them may still be chosen. So each must build on the one
//! before. The proposer's own replica is its memory, and this type lists the proposals that the replica has not confirmed.

use std::collections::BTreeMap;

use bytes::Bytes;
use stormglass_world::Limit;

use super::Ballot;
use stormglass_model::versioning::Stamp;

/// With more unconfirmed proposals than fit this size, the proposer asks for a new promise, which fences them all.
const UNCONFIRMED_BYTES_MAX: Limit<usize> = Limit::new("bytes of unconfirmed proposals in a partition", 32 << 10, 1);
const ENTRY_BYTES: usize = 64;

/// See the module.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(crate) struct Leadership {
    promised: Ballot,
    /// The stamp of each key's last proposal, until the own replica has stored it.
    unconfirmed: BTreeMap<Bytes, Stamp>,
    bytes: usize,
}

/// How to find the row that a key's next proposal builds on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Base {
    promised: Ballot,
    last_proposal: Option<Ballot>,
}

impl Leadership {
    pub(crate) fn new(promised: Ballot) -> Self {
        Self { promised, unconfirmed: BTreeMap::new(), bytes: 0 }
    }

    /// Call this before reading the own replica, which may confirm a proposal in between.
    pub(crate) fn base(&self, key: &[u8]) -> Base {
        let last_proposal = self.unconfirmed.get(key).map(|stamp| Ballot { stamp: *stamp, ..self.promised });
        Base { promised: self.promised, last_proposal }
    }

    /// Call this before the proposal is sent.
    pub(crate) fn note_proposed(&mut self, key: &[u8], stamp: Stamp) {
        if self.unconfirmed.insert(Bytes::copy_from_slice(key), stamp).is_none() {
            self.bytes += ENTRY_BYTES + key.len();
        }
    }

    /// The own replica has accepted a proposal.
    pub(crate) fn note_stored(&mut self, key: &[u8], stamp: Stamp) {
        if self.unconfirmed.get(key) == Some(&stamp) {
            self.unconfirmed.remove(key);
            self.bytes -= ENTRY_BYTES + key.len();
        }
    }

    pub(crate) fn is_full(&self) -> bool {
        self.bytes > UNCONFIRMED_BYTES_MAX.get()
    }
}

impl Base {
    /// Whether the own replica's row is the key's last proposal, so that no other replica need be read.
    pub(crate) fn is_own_row(self, own: Ballot) -> bool {
        let is_of_this_promise = (own.epoch, own.promise) == (self.promised.epoch, self.promised.promise);
        is_of_this_promise && self.last_proposal.is_none_or(|last| last == own)
    }

    /// Whether the newest row of a majority will do, when the own replica's does not.
    pub(crate) fn is_newest_row(self, newest: Option<Ballot>) -> bool {
        self.last_proposal.is_none_or(|last| newest == Some(last))
    }

    /// Whether a ballot of the key rules out this promise.
    pub(crate) fn is_preempted_by(self, ballot: Ballot) -> bool {
        (ballot.epoch, ballot.promise) > (self.promised.epoch, self.promised.promise)
    }
}
