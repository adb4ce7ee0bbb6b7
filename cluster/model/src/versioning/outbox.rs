//! The changes of a key that its feed does not have yet. They are kept in the key's row, so a change is chosen with its write.
//!
//! ```text
//!   row "c"   outbox: 7@n1 replaced nothing, 9@n1 replaced "a", 12@n2 replaced "b"
//! ```
//!
//! An entry stores only the value that it replaced. The value that it wrote is the one that the next entry replaced, or the row's.

use std::num::NonZeroU64;

use bytes::Bytes;
use prost::Message;
use stormglass_world::{Limit, NodeId};

use super::{Stamp, Tagged, TransactionId};

/// A key takes no further write while its outbox has this many changes, or this many bytes.
const CHANGES_MAX: Limit<usize> = Limit::new("changes in an outbox", 1_024, 2);
const BYTES_MAX: usize = 1 << 20;

/// One committed change, in an outbox, in a feed or on the wire.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct StoredChange {
    /// Empty in an outbox.
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    #[prost(fixed64, tag = "2")]
    version_time: u64,
    #[prost(uint32, tag = "3")]
    version_node: u32,
    #[prost(bytes = "bytes", optional, tag = "4")]
    pub old: Option<Bytes>,
    /// Unset in an outbox.
    #[prost(bytes = "bytes", optional, tag = "5")]
    pub new: Option<Bytes>,
    /// The expiry of the new value, or in an outbox of the old one; 0 for never.
    #[prost(uint64, tag = "6")]
    pub expires_micros: u64,
    #[prost(message, optional, tag = "7")]
    pub transaction: Option<TransactionId>,
    /// Whether it deletes a value whose TTL has passed.
    #[prost(bool, tag = "8")]
    pub is_expiry: bool,
    /// How many keys of this keyspace its transaction has changed; 0 if that is unknown.
    #[prost(uint32, tag = "9")]
    pub transaction_changes: u32,
}

impl StoredChange {
    pub fn version(&self) -> Stamp {
        Stamp { time: self.version_time, node: NodeId(self.version_node as u16) }
    }
}

/// What made a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cause {
    Write,
    Transaction { id: TransactionId, changes: u32 },
    Expiry,
}

/// See the module.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Outbox {
    /// Oldest first.
    #[prost(message, repeated, tag = "1")]
    entries: Vec<StoredChange>,
}

fn expires_micros(value: Option<&Tagged>) -> u64 {
    value.and_then(|value| value.expires).map_or(0, NonZeroU64::get)
}

impl Outbox {
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    pub fn is_full(&self) -> bool {
        let bytes = || self.entries.iter().map(|entry| entry.old.as_ref().map_or(0, Bytes::len)).sum::<usize>();
        self.entries.len() >= CHANGES_MAX.get() || bytes() >= BYTES_MAX
    }

    /// Records that `version` has replaced `old`.
    pub fn push(&mut self, version: Stamp, old: Option<&Tagged>, cause: Cause) {
        self.entries.push(StoredChange {
            version_time: version.time,
            version_node: version.node.0.into(),
            old: old.map(|old| old.value.clone()),
            expires_micros: expires_micros(old),
            transaction: if let Cause::Transaction { id, .. } = cause { Some(id) } else { None },
            transaction_changes: if let Cause::Transaction { changes, .. } = cause { changes } else { 0 },
            is_expiry: cause == Cause::Expiry,
            ..StoredChange::default()
        });
    }

    /// Removes the changes up to a version. Returns whether there were any.
    pub fn trim(&mut self, published: Stamp) -> bool {
        let count = self.entries.partition_point(|entry| entry.version() <= published);
        self.entries.drain(..count);
        count > 0
    }

    /// The changes with their new values, but without their key. `value` is the row's.
    pub fn changes(&self, value: Option<&Tagged>) -> Vec<StoredChange> {
        let later = self.entries.iter().skip(1).map(|next| (next.old.clone(), next.expires_micros));
        let written = later.chain([(value.map(|value| value.value.clone()), expires_micros(value))]);
        let complete =
            |(entry, (new, expires_micros)): (&StoredChange, _)| StoredChange { new, expires_micros, ..entry.clone() };
        self.entries.iter().zip(written).map(complete).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_gets_its_new_value_from_its_successor() {
        let version = |time| Stamp { time, node: NodeId(1) };
        let value = |text: &'static str| Tagged { expires: NonZeroU64::new(5), ..Tagged::plain(text.into()) };
        let mut outbox = Outbox::default();
        outbox.push(version(1), None, Cause::Write);
        outbox.push(version(2), Some(&value("a")), Cause::Expiry);
        outbox.push(version(3), None, Cause::Write);
        let new_values = |outbox: &Outbox| {
            Vec::from_iter(outbox.changes(Some(&value("b"))).into_iter().map(|it| (it.new, it.expires_micros)))
        };
        assert_eq!(new_values(&outbox), [(Some("a".into()), 5), (None, 0), (Some("b".into()), 5)]);
        assert!(outbox.trim(version(2)) && !outbox.trim(version(2)));
        assert_eq!(new_values(&outbox), [(Some("b".into()), 5)]);
    }
}
