//! CASPaxos metadata in the row of a linearizable register (`register`): the ballot's epoch and promise, the version of the write, the
//! versions of its recent predecessors, receipts (`receipts.rs`), and any intent (`intent.rs`) or unpublished changes (`outbox.rs`).
//!
//! ```text
//!   put "a"                    ballot 4, 7@n1      version 7@n1
//!   read that re-proposes it   ballot 5, 9@n2      version 7@n1: the same write under another ballot
//!   put "b"                    ballot 5, 12@n1     version 12@n1, after 7@n1
//! ```
//!
//! The row's stamp is that of its ballot. Ballots are ordered by epoch and promise first, so a late proposal of a replaced proposer
//! loses regardless of its stamp. An interrupted write without a request id checks `earlier` to learn whether later ones built on it.

use bytes::Bytes;
use prost::Message;
use smallvec::SmallVec;
use stormglass_world::{NodeId, transient};

use super::intent::StoredIntent;
use super::{Expires, Intent, MalformedRow, Outbox, ReadRow, Receipts, Stamp, encode_transient};

/// Limits on the predecessors that a row records: their number, and their age in hybrid time (ten seconds).
const EARLIER_MAX: usize = 8;
const EARLIER_TIME: u64 = 10_000_000 << 12;

/// The CASPaxos metadata of a row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Agreed {
    /// The epoch in which the row was proposed.
    pub epoch: u64,
    /// The version returned to the writer.
    pub version: Stamp,
    /// All preceding versions from the time `since` on, newest first.
    earlier: SmallVec<Stamp, { EARLIER_MAX + 1 }>,
    since: u64,
    /// See [`Tagged::migration`].
    pub(super) migration: u64,
    /// The time of the partition promise under which the row was proposed; 0 if it had a promise of its own. The node is the stamp's.
    pub(super) promise: u64,
    /// Encoded [`Receipts`]. Only a proposer reads them.
    pub(super) receipts: Bytes,
    /// The latest deadline of the receipts.
    pub(super) receipts_until: u64,
    pub(super) attachments: Option<Box<Attachments>>,
}

/// What remains to be done for a row. Tombstone GC never removes a row that has any.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Attachments {
    pub(super) intent: Option<Intent>,
    /// The feed that awaits the outbox, or the expiry of the value; 0 for none.
    pub(super) feed: u32,
    /// An encoded [`Outbox`].
    pub(super) outbox: Bytes,
}

/// A value with its schema version and expiry.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tagged {
    pub value: Bytes,
    /// Identifies the migration whose new structure the value has; 0 for none. Written only from cluster version 3 on.
    pub migration: u64,
    pub expires: Expires,
}

impl Tagged {
    pub fn plain(value: Bytes) -> Self {
        Self { value, migration: 0, expires: None }
    }
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct StoredAgreed {
    #[prost(uint64, tag = "1")]
    epoch: u64,
    #[prost(fixed64, tag = "2")]
    time: u64,
    #[prost(uint32, tag = "3")]
    node: u32,
    /// A packed `repeated fixed64` and a packed `repeated uint32`. As vectors, they would grow while every read decodes them.
    #[prost(bytes = "bytes", tag = "4")]
    earlier_times: Bytes,
    #[prost(bytes = "bytes", tag = "5")]
    earlier_nodes: Bytes,
    #[prost(fixed64, tag = "6")]
    since: u64,
    #[prost(uint64, tag = "7")]
    migration: u64,
    /// This and the following fields are written only from cluster version 4 on.
    #[prost(fixed64, tag = "8")]
    promise: u64,
    #[prost(bytes = "bytes", tag = "9")]
    receipts: Bytes,
    #[prost(fixed64, tag = "10")]
    receipts_until: u64,
    #[prost(message, optional, boxed, tag = "11")]
    intent: Option<Box<StoredIntent>>,
    #[prost(uint32, tag = "12")]
    feed: u32,
    #[prost(bytes = "bytes", tag = "13")]
    outbox: Bytes,
}

impl Agreed {
    /// The metadata of a new write that replaces `before`.
    pub fn after(before: Option<&ReadRow>, epoch: u64, version: Stamp) -> Self {
        let known = before.and_then(|row| row.agreed.as_deref());
        let mut since = version.time.saturating_sub(EARLIER_TIME).max(known.map_or(0, |known| known.since));
        let all = before
            .map(ReadRow::version)
            .into_iter()
            .chain(known.into_iter().flat_map(|known| known.earlier.iter().copied()));
        let mut earlier: SmallVec<Stamp, { EARLIER_MAX + 1 }> = all.take_while(|stamp| stamp.time >= since).collect();
        if earlier.len() > EARLIER_MAX {
            earlier.truncate(EARLIER_MAX);
            since = earlier[EARLIER_MAX - 1].time;
        }
        let receipts = Bytes::new();
        Self {
            epoch,
            version,
            earlier,
            since,
            migration: 0,
            promise: 0,
            receipts,
            receipts_until: 0,
            attachments: None,
        }
    }

    pub fn with_attachments(self, intent: Option<Intent>, outbox: Option<(u32, &Outbox)>) -> Self {
        let (feed, outbox) = outbox.map(|(feed, outbox)| (feed, encode_transient(outbox))).unwrap_or_default();
        Self {
            attachments: (intent.is_some() || feed != 0).then(|| Box::new(Attachments { intent, feed, outbox })),
            ..self
        }
    }

    pub fn with_migration(self, migration: u64) -> Self {
        Self { migration, ..self }
    }

    /// With the receipts that a ballot at this hybrid time must keep.
    pub fn with_receipts(self, receipts: Receipts, time: u64) -> Self {
        let (receipts, receipts_until) = receipts.store(self.version, time);
        Self { receipts, receipts_until, ..self }
    }

    /// The same write, proposed in `epoch`, and under a partition promise if there is one.
    pub fn under(self, epoch: u64, promise: Option<Stamp>) -> Self {
        Self { epoch, promise: promise.map_or(0, |promise| promise.time), ..self }
    }

    /// Whether `version` is this write or a predecessor; `None` if it is older than the recorded history.
    pub fn includes(&self, version: Stamp) -> Option<bool> {
        let is_among = self.version == version || self.earlier.contains(&version);
        (is_among || version.time > self.since).then_some(is_among)
    }

    pub(super) fn store(&self) -> StoredAgreed {
        let earlier_times = transient::build(8 * self.earlier.len(), |times| {
            self.earlier.iter().for_each(|stamp| times.extend_from_slice(&stamp.time.to_le_bytes()));
        });
        let earlier_nodes = transient::build(3 * self.earlier.len(), |nodes| {
            self.earlier.iter().for_each(|stamp| prost::encoding::encode_varint(stamp.node.0.into(), nodes));
        });
        let attachments = self.attachments.as_deref();
        StoredAgreed {
            intent: attachments.and_then(|it| it.intent.as_ref()).map(|intent| Box::new(intent.store())),
            feed: attachments.map_or(0, |it| it.feed),
            outbox: attachments.map(|it| it.outbox.clone()).unwrap_or_default(),
            epoch: self.epoch,
            time: self.version.time,
            node: u32::from(self.version.node.0),
            earlier_times,
            earlier_nodes,
            since: self.since,
            migration: self.migration,
            promise: self.promise,
            receipts: self.receipts.clone(),
            receipts_until: self.receipts_until,
        }
    }

    pub(super) fn read(stored: &StoredAgreed) -> Result<Self, MalformedRow> {
        let stamp = |time: u64, node: usize| {
            let node = u16::try_from(node).map_err(|_| MalformedRow(format!("invalid node id {node}")))?;
            Ok(Stamp { time, node: NodeId(node) })
        };
        let malformed = || MalformedRow("invalid list of earlier versions".to_string());
        let (times, []) = stored.earlier_times.as_chunks::<8>() else { return Err(malformed()) };
        let (mut earlier, mut nodes) = (SmallVec::new(), &stored.earlier_nodes[..]);
        for time in times {
            let node = prost::decode_length_delimiter(&mut nodes).map_err(|_| malformed())?;
            earlier.push(stamp(u64::from_le_bytes(*time), node)?);
        }
        let version = stamp(stored.time, stored.node as usize)?;
        let StoredAgreed { epoch, since, migration, promise, receipts_until, .. } = *stored;
        let receipts = stored.receipts.clone();
        let attachments = (stored.intent.is_some() || stored.feed != 0).then(|| {
            let intent = stored.intent.as_deref().map(Intent::read);
            Box::new(Attachments { intent, feed: stored.feed, outbox: stored.outbox.clone() })
        });
        Ok(Self { epoch, version, earlier, since, migration, promise, receipts, receipts_until, attachments })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::versioning::Row;

    fn write(before: Option<&ReadRow>, time: u64) -> ReadRow {
        let stamp = Stamp { time, node: NodeId(1) };
        ReadRow::of_agreed(Row { stamp, value: None }, Agreed::after(before, 1, stamp), None)
    }

    #[test]
    fn earlier_versions_are_stored_as_packed_lists() {
        #[derive(Clone, PartialEq, Message)]
        struct Lists {
            #[prost(fixed64, repeated, tag = "4")]
            times: Vec<u64>,
            #[prost(uint32, repeated, tag = "5")]
            nodes: Vec<u32>,
        }
        let read = |bytes: &[u8]| Agreed::read(&StoredAgreed::decode(bytes).unwrap());
        let bytes = Lists { times: vec![u64::MAX, 7], nodes: vec![65_535, 0] }.encode_to_vec();
        let agreed = read(&bytes).unwrap();
        let expected = [Stamp { time: u64::MAX, node: NodeId(65_535) }, Stamp { time: 7, node: NodeId(0) }];
        assert_eq!(agreed.earlier[..], expected);
        assert_eq!(agreed.store().encode_to_vec(), bytes);
        for nodes in [vec![], vec![65_536]] {
            assert!(read(&Lists { times: vec![7], nodes }.encode_to_vec()).is_err());
        }
    }

    #[test]
    fn a_row_says_of_recent_writes_whether_they_came_before_it() {
        let second = 1_000_000 << 12;
        let mut row = write(None, 20 * second);
        for time in 1..=5 {
            row = write(Some(&row), (20 + time) * second);
        }
        assert_eq!(ReadRow::decode(row.stored.clone()).unwrap(), row);
        let includes =
            |row: &ReadRow, time, node| row.agreed.as_ref().unwrap().includes(Stamp { time, node: NodeId(node) });
        assert_eq!(includes(&row, 21 * second, 1), Some(true));
        assert_eq!(includes(&row, 21 * second, 2), Some(false));
        assert_eq!(includes(&row, 25 * second, 1), Some(true));
        assert_eq!(includes(&row, 14 * second, 1), None, "the write is too old");
        for time in 0..8 {
            row = write(Some(&row), 26 * second + time);
        }
        assert_eq!((includes(&row, 26 * second, 1), includes(&row, 25 * second, 1)), (Some(true), Some(true)));
        assert_eq!(includes(&row, 24 * second, 1), None, "too many later writes");
    }
}
