//! The intent that a transaction puts on a key. The row keeps its value and version until the intent is resolved.
//!
//! ```text
//!   value 5, version 7@n1, intent of 3f09: write 4 as 9@n2 ─┬─ committed ─▶ value 4, version 9@n2
//!                                                           ╰─ aborted ───▶ value 5, version 7@n1
//! ```

use std::fmt;
use std::num::NonZeroU64;

use bytes::Bytes;
use prost::Message;
use stormglass_world::NodeId;

use super::{Stamp, Tagged};

/// Identifies one attempt of a transaction. It is shown as 32 hexadecimal digits.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Message)]
pub struct TransactionId {
    /// The partition of its record (16 bits), and a number that is drawn at each start of its coordinator.
    #[prost(fixed64, tag = "1")]
    high: u64,
    /// Its coordinator (16 bits), and a counter.
    #[prost(fixed64, tag = "2")]
    low: u64,
}

const LOW_BITS: u64 = (1 << 48) - 1;

impl TransactionId {
    pub fn new(partition: u16, coordinator: NodeId, origin: u64, number: u64) -> Self {
        Self {
            high: u64::from(partition) << 48 | origin & LOW_BITS,
            low: u64::from(coordinator.0) << 48 | number & LOW_BITS,
        }
    }

    pub fn partition(self) -> u16 {
        (self.high >> 48) as u16
    }

    pub fn coordinator(self) -> NodeId {
        NodeId((self.low >> 48) as u16)
    }

    pub fn to_bytes(self) -> [u8; 16] {
        (u128::from(self.high) << 64 | u128::from(self.low)).to_be_bytes()
    }

    pub fn from_bytes(bytes: [u8; 16]) -> Self {
        let both = u128::from_be_bytes(bytes);
        Self { high: (both >> 64) as u64, low: both as u64 }
    }
}

impl fmt::Display for TransactionId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:016x}{:016x}", self.high, self.low)
    }
}

/// The transaction that holds a key.
#[derive(Clone, Copy, PartialEq, Eq, Message)]
pub struct Holder {
    #[prost(message, required, tag = "1")]
    pub transaction: TransactionId,
    /// The hybrid time of its first attempt. An older transaction may abort a younger one.
    #[prost(fixed64, tag = "2")]
    pub since: u64,
}

impl Holder {
    pub fn is_older_than(&self, other: &Self) -> bool {
        (self.since, self.transaction) < (other.since, other.transaction)
    }
}

/// See the module.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Intent {
    pub holder: Holder,
    /// The version and value after a commit. `None` if the transaction only reads the key.
    pub write: Option<(Stamp, Option<Tagged>)>,
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct StoredIntent {
    #[prost(message, required, tag = "1")]
    holder: Holder,
    #[prost(fixed64, optional, tag = "2")]
    version_time: Option<u64>,
    #[prost(uint32, tag = "3")]
    version_node: u32,
    #[prost(bytes = "bytes", optional, tag = "4")]
    value: Option<Bytes>,
    #[prost(uint64, tag = "5")]
    migration: u64,
    #[prost(uint64, tag = "6")]
    expires_micros: u64,
}

impl Intent {
    /// The value that a commit would write.
    pub fn value(&self) -> Option<&Tagged> {
        self.write.as_ref()?.1.as_ref()
    }

    pub(super) fn store(&self) -> StoredIntent {
        let version = self.write.as_ref().map(|(version, _)| *version);
        StoredIntent {
            holder: self.holder,
            version_time: version.map(|version| version.time),
            version_node: version.map_or(0, |version| version.node.0.into()),
            value: self.value().map(|value| value.value.clone()),
            migration: self.value().map_or(0, |value| value.migration),
            expires_micros: self.value().and_then(|value| value.expires).map_or(0, NonZeroU64::get),
        }
    }

    pub(super) fn read(stored: &StoredIntent) -> Self {
        let expires = NonZeroU64::new(stored.expires_micros);
        let value = stored.value.clone().map(|value| Tagged { value, migration: stored.migration, expires });
        let version = stored.version_time.map(|time| Stamp { time, node: NodeId(stored.version_node as u16) });
        Self { holder: stored.holder, write: version.map(|version| (version, value)) }
    }
}
