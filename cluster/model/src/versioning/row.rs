//! A row: the stamped value that a replica stores under a key.
//!
//! Rows are protobuf messages, so that later data models (documents, wide columns) add cells and fields without a new
//! format. A plain value is a single cell with an empty name; a tombstone has a stamp and no cells.

use std::num::NonZeroU64;

use bytes::Bytes;
use prost::Message;
use prost::encoding::{DecodeContext, decode_key, decode_varint};
use stormglass_world::NodeId;

use super::register::{Agreed, Attachments, StoredAgreed, Tagged};
use super::siblings::{Siblings, StoredSiblings};
use super::{Expires, Intent, Outbox, Stamp, encode_transient};

/// A key's state at one version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Row {
    /// The mutation's version.
    pub stamp: Stamp,
    /// The value; `None` for a tombstone.
    pub value: Option<Bytes>,
}

/// Stored or received bytes that do not decode as a row.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("malformed row: {0}")]
pub struct MalformedRow(pub String);

#[derive(Clone, PartialEq, Message)]
struct StoredRow {
    #[prost(fixed64, tag = "1")]
    time: u64,
    #[prost(uint32, tag = "2")]
    node: u32,
    /// A repeated field, of which no row has more than one yet.
    #[prost(message, optional, tag = "3")]
    cell: Option<StoredCell>,
    /// Replaces `cell` in keyspaces that keep siblings.
    #[prost(message, optional, tag = "4")]
    siblings: Option<StoredSiblings>,
    /// Set in linearizable keyspaces.
    #[prost(message, optional, tag = "5")]
    agreed: Option<StoredAgreed>,
    /// 0 for never. Written only from cluster version 3 on.
    #[prost(uint64, tag = "6")]
    expires_micros: u64,
}

#[derive(Clone, PartialEq, Message)]
struct StoredCell {
    #[prost(bytes = "bytes", tag = "1")]
    name: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    value: Bytes,
}

// The protobuf keys in a plain row: a field's tag, and its wire type.
const TIME_KEY: u8 = (1 << 3) | 1;
const NODE_KEY: u8 = 2 << 3;
const CELL_KEY: u8 = (3 << 3) | 2;
const VALUE_KEY: u8 = (2 << 3) | 2;

/// The content of a length-delimited field with this key, if `bytes` hold that field and nothing else.
fn only_field(bytes: &[u8], key: u8) -> Option<&[u8]> {
    let mut content = bytes.strip_prefix(&[key])?;
    let length = decode_varint(&mut content).ok()?;
    (length == content.len() as u64).then_some(content)
}

impl StoredRow {
    fn parse(mut bytes: Bytes) -> Result<Self, MalformedRow> {
        let malformed = |error: prost::DecodeError| MalformedRow(error.to_string());
        let mut row = Self::default();
        let mut cells = 0;
        while !bytes.is_empty() {
            let (tag, wire_type) = decode_key(&mut bytes).map_err(malformed)?;
            cells += usize::from(tag == u32::from(CELL_KEY >> 3));
            row.merge_field(tag, wire_type, &mut bytes, DecodeContext::default()).map_err(malformed)?;
        }
        if cells > 1 && row.siblings.is_none() {
            return Err(MalformedRow(format!("expected one cell, found {cells}")));
        }
        Ok(row)
    }
}

impl Row {
    /// The bytes that the engine stores and messages carry.
    pub fn encode(&self) -> Bytes {
        self.store(None).encode_to_vec().into()
    }

    /// The result is [transient](stormglass_world::transient).
    pub fn encode_expiring(&self, expires: Expires) -> Bytes {
        encode_transient(&self.store(expires))
    }

    fn store(&self, expires: Expires) -> StoredRow {
        let cell = self.value.clone().map(|value| StoredCell { name: Bytes::new(), value });
        let (time, node) = (self.stamp.time, u32::from(self.stamp.node.0));
        StoredRow { time, node, cell, siblings: None, agreed: None, expires_micros: expires.map_or(0, NonZeroU64::get) }
    }

    /// Decodes the output of [`Row::encode`] without copying the value. If there are siblings, returns the newest.
    pub fn decode(bytes: Bytes) -> Result<Self, MalformedRow> {
        Self::read(StoredRow::parse(bytes)?).map(|(row, _)| row)
    }

    /// Decodes a stamp and a value without building a [`StoredRow`], because a request decodes its row several times.
    /// `None` for any other bytes, which the general decoder judges.
    fn decode_plain(stored: &Bytes) -> Option<Self> {
        let (time, rest) = stored.strip_prefix(&[TIME_KEY])?.split_first_chunk()?;
        let mut rest = rest.strip_prefix(&[NODE_KEY])?;
        let node = NodeId(u16::try_from(decode_varint(&mut rest).ok()?).ok()?);
        let value = only_field(only_field(rest, CELL_KEY)?, VALUE_KEY)?;
        Some(Self { stamp: Stamp { time: u64::from_le_bytes(*time), node }, value: Some(stored.slice_ref(value)) })
    }

    fn read(stored: StoredRow) -> Result<(Self, Option<Box<Siblings>>), MalformedRow> {
        if let Some(siblings) = stored.siblings {
            let siblings = Siblings::read(siblings)?;
            let row = Self { stamp: siblings.stamp(), value: siblings.values().into_iter().next() };
            return Ok((row, Some(Box::new(siblings))));
        }
        let node = u16::try_from(stored.node).map_err(|_| MalformedRow(format!("invalid node id {}", stored.node)))?;
        let value = match stored.cell {
            Some(cell) if !cell.name.is_empty() => return Err(MalformedRow(format!("unknown cell {:?}", cell.name))),
            cell => cell.map(|cell| cell.value),
        };
        Ok((Self { stamp: Stamp { time: stored.time, node: NodeId(node) }, value }, None))
    }
}

/// A decoded row with its original bytes. Replicas forward those bytes unchanged, because re-encoding would strip fields added by
/// newer versions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReadRow {
    pub row: Row,
    pub stored: Bytes,
    /// Set in keyspaces that keep siblings.
    pub siblings: Option<Box<Siblings>>,
    /// Set in linearizable keyspaces.
    pub agreed: Option<Box<Agreed>>,
    pub expires: Expires,
}

impl ReadRow {
    pub fn decode(stored: Bytes) -> Result<Self, MalformedRow> {
        match Row::decode_plain(&stored) {
            Some(row) => Ok(Self { row, stored, siblings: None, agreed: None, expires: None }),
            None => Self::decode_general(stored),
        }
    }

    fn decode_general(stored: Bytes) -> Result<Self, MalformedRow> {
        let read = StoredRow::parse(stored.clone())?;
        let agreed = read.agreed.as_ref().map(Agreed::read).transpose()?.map(Box::new);
        let expires = NonZeroU64::new(read.expires_micros);
        let (row, siblings) = Row::read(read)?;
        Ok(Self { row, stored, siblings, agreed, expires })
    }

    /// This row, for a cache. Its value may be a slice of a much larger request, which would stay in memory with it.
    pub fn detached(self) -> Self {
        Self::decode(Bytes::copy_from_slice(&self.stored)).unwrap_or(self)
    }

    /// A row whose stamp is that of a ballot.
    pub fn of_agreed(row: Row, agreed: Agreed, expires: Expires) -> Self {
        let stored = encode_transient(&StoredRow { agreed: Some(agreed.store()), ..row.store(expires) });
        Self { stored, row, siblings: None, agreed: Some(Box::new(agreed)), expires }
    }

    /// The hybrid time from which the row is only a tombstone: the latest of its stamp, its expiry and the deadlines of its receipts.
    /// `None` if it never is, or if a transaction or a feed still needs it.
    pub fn deleted_at(&self) -> Option<u64> {
        if self.attachments().is_some() {
            return None;
        }
        let expires = self.expires.map(|micros| Stamp::time_of_wall(micros.get()));
        let receipts_until = self.agreed.as_ref().map_or(0, |agreed| agreed.receipts_until);
        self.row
            .value
            .as_ref()
            .map_or(Some(0), |_| expires)
            .map(|time| time.max(self.row.stamp.time).max(receipts_until))
    }

    fn attachments(&self) -> Option<&Attachments> {
        self.agreed.as_ref()?.attachments.as_deref()
    }

    pub fn intent(&self) -> Option<&Intent> {
        self.attachments()?.intent.as_ref()
    }

    /// The changes that this feed lacks. Those for an earlier feed of the keyspace are ignored.
    pub fn outbox(&self, feed: u32) -> Outbox {
        let stored = self.attachments().filter(|attachments| attachments.feed == feed);
        stored.and_then(|stored| Outbox::decode(stored.outbox.clone()).ok()).unwrap_or_default()
    }

    /// When a feed needs the row, in microseconds since 1970: 0 if it has changes, and otherwise at its expiry.
    pub fn due_for_feed(&self) -> Option<u64> {
        let attachments = self.attachments().filter(|attachments| attachments.feed != 0)?;
        if attachments.outbox.is_empty() { self.expires.map(NonZeroU64::get) } else { Some(0) }
    }

    /// The value, and the one that its intent would write. Indexes hold both.
    pub fn images(&self) -> impl Iterator<Item = &Bytes> {
        self.row.value.iter().chain(self.intent().and_then(Intent::value).map(|staged| &staged.value))
    }

    /// The promise under which the row was proposed: that of its partition, or else its own stamp.
    pub fn promise(&self) -> Stamp {
        let time = self.agreed.as_ref().map(|agreed| agreed.promise).filter(|time| *time > 0);
        time.map_or(self.row.stamp, |time| Stamp { time, ..self.row.stamp })
    }

    /// What orders the rows of a key without siblings.
    pub fn rank(&self) -> (u64, Stamp, Stamp) {
        (self.epoch(), self.promise(), self.row.stamp)
    }

    /// The epoch of the row's ballot; 0 outside linearizable keyspaces.
    pub fn epoch(&self) -> u64 {
        self.agreed.as_ref().map_or(0, |agreed| agreed.epoch)
    }

    /// The value and its schema version; `None` for a tombstone.
    pub fn tagged(&self) -> Option<Tagged> {
        let migration = self.agreed.as_ref().map_or(0, |agreed| agreed.migration);
        self.row.value.clone().map(|value| Tagged { value, migration, expires: self.expires })
    }

    /// The version visible to clients.
    pub fn version(&self) -> Stamp {
        self.agreed.as_ref().map_or(self.row.stamp, |agreed| agreed.version)
    }

    pub fn of_siblings(siblings: Siblings) -> Self {
        let row = Row { stamp: siblings.stamp(), value: siblings.values().into_iter().next() };
        let (time, node) = (row.stamp.time, u32::from(row.stamp.node.0));
        let stored = StoredRow { time, node, siblings: Some(siblings.store()), ..StoredRow::default() };
        let stored = Bytes::from(stored.encode_to_vec());
        Self { row, stored, siblings: Some(Box::new(siblings)), agreed: None, expires: None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stamp() -> Stamp {
        Stamp { time: 0x0123_4567_89ab_cdef, node: NodeId(3) }
    }

    #[test]
    fn an_empty_value_is_not_a_deletion() {
        for value in [None, Some(Bytes::new()), Some(Bytes::from_static(b"value"))] {
            let row = Row { stamp: stamp(), value };
            assert_eq!(Row::decode(row.encode()).unwrap(), row);
        }
    }

    #[test]
    fn the_bytes_of_a_row_never_change_because_they_are_on_disk() {
        let row = Row { stamp: stamp(), value: Some(Bytes::from_static(b"v")) };
        assert_eq!(
            format!("{:02x?}", &row.encode()[..]),
            "[09, ef, cd, ab, 89, 67, 45, 23, 01, 10, 03, 1a, 03, 12, 01, 76]"
        );
    }

    #[test]
    fn a_row_counts_as_deleted_from_its_expiry_but_not_before_it_was_written() {
        let deleted_at = |value, expires| {
            let row = Row { stamp: Stamp { time: Stamp::time_of_wall(50), ..stamp() }, value };
            ReadRow::decode(row.encode_expiring(NonZeroU64::new(expires))).unwrap().deleted_at()
        };
        let (value, at) = (Some(Bytes::new()), |micros| Some(Stamp::time_of_wall(micros)));
        assert_eq!([0, 40, 60].map(|expires| deleted_at(value.clone(), expires)), [None, at(50), at(60)]);
        assert_eq!(deleted_at(None, 0), at(50));
    }

    #[test]
    fn garbage_is_refused() {
        assert!(Row::decode(Bytes::from_static(b"\xff\xff\xff")).is_err());
        assert!(Row::decode(Bytes::from_static(&[0x10, 0xff, 0xff, 0xff, 0x0f])).is_err());
    }

    #[test]
    fn the_plain_decoder_agrees_with_the_general_one() {
        let agrees = |bytes: Bytes| assert_eq!(ReadRow::decode(bytes.clone()), ReadRow::decode_general(bytes));
        for (node, length) in [(1, 1), (128, 126), (u16::MAX, 200)] {
            let row = Row { stamp: Stamp { time: 7 << 40, node: NodeId(node) }, value: Some(vec![9; length].into()) };
            let stored = row.encode();
            agrees(row.encode_expiring(NonZeroU64::new(5)));
            assert_eq!(Row::decode_plain(&stored), Some(row));
            for place in 0..stored.len().min(24) {
                agrees(stored.slice(..place));
                for byte in 0..=u8::MAX {
                    let mut changed = stored.to_vec();
                    changed[place] = byte;
                    agrees(changed.into());
                }
            }
        }
    }
}
