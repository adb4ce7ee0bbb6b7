//! Row versioning: orders the writes to a key without coordination.
//!
//! Every mutation of a row carries one [`Stamp`] from a hybrid logical clock ([`HybridClock`], Kulkarni et al. 2014), made
//! by the node that coordinates it. In a last-write-wins keyspace the highest stamp wins, everywhere, always: replicas that
//! hold the same set of mutations hold the same [`Row`].
//!
//! ```text
//!   stamp    63          12 11     0          row     stamp, cells
//!            wall micros   │ counter │ + node         a value is one cell; a tombstone is a row without cells,
//!            52 bits         12 bits   16 bits        not an engine tombstone, so that its stamp can supersede a write
//! ```
//!
//! In a `siblings` keyspace, a row holds all concurrent values ([`siblings`]).
//!
//! Last-write-wins does not detect concurrent writes: one is silently lost. A write at a majority exceeds every earlier one
//! ([`StampBound`]). Below that, a later write from a slow clock loses to an earlier write from a fast one.

mod clock_watch;
mod context;
pub mod digests;
mod expiry;
mod guarded_clock;
mod hybrid_clock;
mod intent;
mod merge;
pub mod merkle_tree;
mod outbox;
mod receipts;
mod register;
mod row;
mod siblings;
mod stamp;
mod stamp_bound;

pub use clock_watch::{ClockWatch, Standing};
pub use context::{context_of_key, is_context_of_other_key};
pub use expiry::Expiry;
pub use expiry::{EncodedExpiry, Expires, has_expired};
pub use guarded_clock::{GuardedClock, HOLD, Readings};
pub use hybrid_clock::{HybridClock, TooFarAhead};
pub use intent::TransactionId;
pub use intent::{Holder, Intent};
pub use merge::{Merged, covers, merge, without_purged};
pub use outbox::{Cause, Outbox, StoredChange};
pub use receipts::{Applied, Receipts, RequestId, Status};
pub use register::{Agreed, Tagged};
pub use row::ReadRow;
pub use row::{MalformedRow, Row};
pub use siblings::{Actor, Siblings, VALUE_BYTES_MAX as SIBLING_BYTES_MAX, VersionVector};
pub use stamp::{NotAStamp, Stamp};
pub use stamp_bound::{CeilingNeed, StampBound};

/// The encoding of a message, in [transient](stormglass_world::transient) memory.
pub fn encode_transient(message: &impl prost::Message) -> bytes::Bytes {
    stormglass_world::transient::build(message.encoded_len(), |buffer| message.encode_raw(buffer))
}
