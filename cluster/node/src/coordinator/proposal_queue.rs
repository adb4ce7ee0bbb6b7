//! The per-key proposal queue. A node serializes its proposals for a key, which would otherwise preempt each other. A proposal that
//! closely follows another can reuse a promise piggybacked on its accept.
//!
//! ```text
//!   put a   prepare ─▶ accept                                     two round trips
//!   put b   prepare ─▶ accept, with a promise for 4, 12@n1        the key was just written, so another write is likely
//!   put c              accept at 4, 12@n1, with the next promise  one round trip, unless another node has preempted it
//! ```
//!
//! No ballot is used twice: each turn consumes the cached promise.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use engine::world::Instant;
use tokio::sync::OwnedMutexGuard;

use crate::register::Ballot;
use crate::versioning::{ReadRow, Stamp};

/// At `KEYS_MAX` cached keys, all idle ones are evicted. Rows above `ROW_BYTES_MAX` get no piggybacked promise.
const KEYS_MAX: usize = 1_024;
const ROW_BYTES_MAX: usize = 4 << 10;

/// The lifetime of a cached promise. It bounds the age of the next stamp, and repair excludes only rows younger than two seconds.
const SOON: Duration = Duration::from_millis(500);

/// A node's proposal queues, by keyspace and key.
#[derive(Debug, Default)]
pub(super) struct Turns(Mutex<BTreeMap<(u32, Bytes), Shared>>);

/// The lock holder may propose.
type Shared = Arc<tokio::sync::Mutex<Last>>;

/// The state left by the last proposal for a key.
#[derive(Debug, Default)]
pub(super) struct Last {
    at: Option<Instant>,
    promised: Option<(ReadRow, Stamp)>,
}

/// The right to propose.
pub(super) type Turn = OwnedMutexGuard<Last>;

impl Turns {
    pub(super) async fn wait(&self, keyspace: u32, key: Bytes) -> Turn {
        let last = {
            let mut turns = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            if turns.len() >= KEYS_MAX {
                turns.retain(|_, last| Arc::strong_count(last) > 1);
            }
            turns.entry((keyspace, key)).or_default().clone()
        };
        last.lock_owned().await
    }
}

impl Last {
    /// Takes the last accepted row and the ballot that the same majority promised, if they are still valid.
    pub(super) fn take(&mut self, epoch: u64, now: Instant) -> Option<(ReadRow, Ballot)> {
        let (row, stamp) = self.promised.take()?;
        (row.epoch() == epoch && self.is_soon(now)).then_some((row, Ballot { epoch, stamp }))
    }

    /// Whether to request a promise for the next proposal.
    pub(super) fn expects_another(&self, row: &ReadRow, now: Instant) -> bool {
        row.stored.len() <= ROW_BYTES_MAX && self.is_soon(now)
    }

    /// Records an accepted row and the promise for the next ballot, if any, requested at time `at`.
    pub(super) fn note(&mut self, row: ReadRow, next: Option<Stamp>, at: Instant) {
        *self = Self { at: Some(at), promised: next.map(|next| (row, next)) };
    }

    fn is_soon(&self, now: Instant) -> bool {
        self.at.is_some_and(|at| now.saturating_since(at) < SOON)
    }
}
