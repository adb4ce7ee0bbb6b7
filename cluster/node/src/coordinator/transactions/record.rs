//! Transactions over linearizable keys: the record that decides one, and what a request does about an intent.
//!
//! ```text
//!   create the record, pending ─▶ an intent on every key ─▶ pending to committed ─▶ reply ─▶ resolve every key ─▶ delete the record
//!                                                           any node may change it to aborted instead
//! ```
//!
//! Each step is one write of a register, and no record is created twice. A request that meets an intent asks its coordinator, which
//! knows first and may give it up for an older request (wound-wait). If the coordinator is silent, the record decides.
//!
//! This module does no I/O. `explore.rs` checks the rules.

#[cfg(test)]
mod explore;
#[cfg(test)]
mod explore_cancellations;
#[cfg(test)]
mod explore_claims;

use bytes::Bytes;
use prost::Message;

use crate::api::{ChangeCounts, PhaseReply};
pub(crate) use crate::api::{KeyOf, Phase};
use crate::register::Current;
use crate::versioning::Intent;

/// The register that decides a transaction.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Record {
    #[prost(enumeration = "Phase", tag = "1")]
    phase: i32,
    /// The keys that may have intents. Only a committed record is sure to list all claims.
    #[prost(message, repeated, tag = "2")]
    pub(crate) keys: Vec<KeyOf>,
    #[prost(btree_map = "uint32, uint32", tag = "3")]
    pub(crate) changes: ChangeCounts,
}

impl Record {
    pub(crate) fn new(phase: Phase, keys: Vec<KeyOf>) -> Self {
        Self { phase: phase.into(), keys, changes: ChangeCounts::new() }
    }

    /// A missing record has the phase `Unknown`. `None` if it is malformed.
    pub(crate) fn read(value: Option<Bytes>) -> Option<Self> {
        Self::decode(value.unwrap_or_default()).ok()
    }

    pub(crate) fn to_bytes(&self) -> Bytes {
        self.encode_to_vec().into()
    }

    pub(crate) fn state(&self) -> Phase {
        self.phase()
    }

    pub(crate) fn status(&self) -> PhaseReply {
        PhaseReply { phase: self.phase, changes: self.changes.clone() }
    }
}

/// What a reader returns that has found `intent` on `current`, and has then learned its phase. `None` if it must read again: the
/// transaction may have committed, and have been resolved and forgotten, in between.
pub(crate) fn visible(current: Current, intent: Intent, phase: Phase) -> Option<Current> {
    match (phase, intent.write) {
        (Phase::Unknown | Phase::Committing, _) => None,
        (Phase::Committed, Some((version, value))) => Some(Current { value, version: Some(version) }),
        _ => Some(current),
    }
}
