//! Receipts in the row of a linearizable key. They let a coordinator send a write again, to any proposer, and have it applied once.
//!
//! ```text
//!   coordinator 9f3c   floor 41   until 12:00:05    41 applied as 7@n1    43 attempts before 2 are void
//!   coordinator 07aa   floor 6    until 12:00:03     6 applied as 5@n1
//! ```
//!
//! A row has one ledger for each start of a coordinator. The floor is the lowest request for this key that the coordinator still waits
//! for: lower receipts are removed, and lower requests refused. A whole ledger is removed once a ballot has passed its last deadline.
//! A key's stamps rise, so its requests are refused from then on, whatever the clocks say.

use bytes::Bytes;
use prost::Message;
use stormglass_world::{Limit, NodeId};

use super::{ReadRow, Stamp, Tagged, encode_transient};

/// A key takes no further write while its row has this many receipts.
const RECEIPTS_MAX: usize = 8_192;

/// Limits on the computed values and warnings that a row keeps, for one receipt and for all.
const RESULT_BYTES_MAX: usize = 16 << 10;
const RESULTS_BYTES_MAX: Limit<usize> = Limit::new("bytes of results in the receipts of a row", 128 << 10, 16);

/// Identifies one attempt of a write.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Message)]
pub struct RequestId {
    /// Drawn at each start of the coordinator.
    #[prost(fixed64, tag = "1")]
    pub origin: u64,
    #[prost(uint64, tag = "2")]
    pub number: u64,
    /// How many earlier attempts may have been applied, or may still be.
    #[prost(uint32, tag = "3")]
    pub attempt: u32,
    /// The lowest number for this key that the coordinator still waits for.
    #[prost(uint64, tag = "4")]
    pub floor: u64,
    /// In hybrid time. No ballot with a later stamp applies the request.
    #[prost(fixed64, tag = "5")]
    pub deadline: u64,
}

impl RequestId {
    /// A client that numbers its own write leaves this many attempts to each node that it asks.
    pub const ATTEMPTS_OF_NODE: u32 = 1 << 16;
}

/// The result of an applied write.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Applied {
    pub version: Stamp,
    /// The value that the client is told. `None` also if it was too large to keep.
    pub computed: Option<Tagged>,
    /// Whether that is the value which the write has replaced, and not the one that it computed.
    pub is_previous: bool,
    pub warnings: Vec<String>,
}

/// What a row says about an attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Status {
    /// It has not been applied, and may be.
    Open,
    Applied(Applied),
    /// It must not be applied, and the row cannot tell whether it has been.
    Void,
    /// It has not been applied, and the row has no space for its receipt.
    Full,
}

/// See the module.
#[derive(Clone, PartialEq, Message)]
pub struct Receipts {
    #[prost(message, repeated, tag = "1")]
    ledgers: Vec<Ledger>,
}

#[derive(Clone, PartialEq, Message)]
struct Ledger {
    #[prost(fixed64, tag = "1")]
    origin: u64,
    #[prost(uint64, tag = "2")]
    floor: u64,
    /// The latest deadline of the requests that were recorded.
    #[prost(fixed64, tag = "3")]
    until: u64,
    /// Ordered by number.
    #[prost(message, repeated, tag = "4")]
    receipts: Vec<Receipt>,
}

#[derive(Clone, PartialEq, Message)]
struct Receipt {
    #[prost(uint64, tag = "1")]
    number: u64,
    /// Without a version: the lowest attempt that may still be applied.
    #[prost(uint32, tag = "2")]
    attempt: u32,
    #[prost(fixed64, optional, tag = "3")]
    version_time: Option<u64>,
    #[prost(uint32, tag = "4")]
    version_node: u32,
    #[prost(bytes = "bytes", optional, tag = "5")]
    computed: Option<Bytes>,
    #[prost(uint64, tag = "6")]
    migration: u64,
    /// Whether the computed value is the row's own, which is not stored twice.
    #[prost(bool, tag = "7")]
    is_row_value: bool,
    #[prost(string, repeated, tag = "8")]
    warnings: Vec<String>,
    /// Set only from cluster version 5 on.
    #[prost(bool, tag = "9")]
    is_previous: bool,
}

impl Receipt {
    fn version(&self) -> Option<Stamp> {
        Some(Stamp { time: self.version_time?, node: NodeId(self.version_node as u16) })
    }

    fn result_bytes(&self) -> usize {
        self.computed.as_ref().map_or(0, Bytes::len) + self.warnings.iter().map(String::len).sum::<usize>()
    }
}

impl Receipts {
    /// The receipts of a row.
    pub fn of(row: Option<&ReadRow>) -> Self {
        let Some((row, agreed)) = row.and_then(|row| Some((row, row.agreed.as_ref()?))) else { return Self::default() };
        let mut all = Self::decode(agreed.receipts.clone()).unwrap_or_default();
        for receipt in all.ledgers.iter_mut().flat_map(|ledger| &mut ledger.receipts) {
            if std::mem::take(&mut receipt.is_row_value) {
                receipt.computed.clone_from(&row.row.value);
            }
        }
        all
    }

    /// The status of an attempt in a ballot with this hybrid time.
    pub fn status(&self, id: &RequestId, time: u64) -> Status {
        let ledger = self.ledgers.iter().find(|ledger| ledger.origin == id.origin);
        let receipt = ledger.and_then(|ledger| ledger.receipts.get(ledger.place_of(id.number).ok()?));
        if let Some(receipt) = receipt
            && let Some(version) = receipt.version()
        {
            let tagged = |value| Tagged { value, migration: receipt.migration, expires: None };
            let computed = receipt.computed.clone().map(tagged);
            let warnings = receipt.warnings.clone();
            return Status::Applied(Applied { version, computed, is_previous: receipt.is_previous, warnings });
        }
        let is_replaced = receipt.is_some_and(|receipt| id.attempt < receipt.attempt);
        let is_answered = ledger.is_some_and(|ledger| id.number < ledger.floor);
        if is_replaced || is_answered || id.deadline < time {
            return Status::Void;
        }
        let kept = |ledger: &Ledger| match ledger.origin == id.origin {
            true => ledger.receipts.len() - ledger.receipts.partition_point(|receipt| receipt.number < id.floor),
            false => ledger.receipts.len(),
        };
        let count: usize = self.ledgers.iter().filter(|ledger| ledger.until >= time).map(kept).sum();
        if count < RECEIPTS_MAX { Status::Open } else { Status::Full }
    }

    /// Records that an attempt was applied, or else that it voids the earlier ones.
    pub fn record(&mut self, id: &RequestId, applied: Option<Applied>) {
        let place = self.ledgers.iter().position(|ledger| ledger.origin == id.origin).unwrap_or_else(|| {
            self.ledgers.push(Ledger { origin: id.origin, ..Ledger::default() });
            self.ledgers.len() - 1
        });
        let ledger = &mut self.ledgers[place];
        ledger.floor = ledger.floor.max(id.floor);
        ledger.until = ledger.until.max(id.deadline);
        let receipt = match applied {
            None => Receipt { number: id.number, attempt: id.attempt, ..Receipt::default() },
            Some(Applied { version, computed, is_previous, warnings }) => Receipt {
                is_previous,
                number: id.number,
                version_time: Some(version.time),
                version_node: version.node.0.into(),
                migration: computed.as_ref().map_or(0, |value| value.migration),
                computed: computed.map(|value| value.value),
                warnings,
                ..Receipt::default()
            },
        };
        match ledger.place_of(id.number) {
            Ok(place) => ledger.receipts[place] = receipt,
            Err(place) => ledger.receipts.insert(place, receipt),
        }
    }

    /// Encodes what a row with this version and ballot time must keep. Also returns the latest deadline.
    pub(super) fn store(mut self, version: Stamp, time: u64) -> (Bytes, u64) {
        self.ledgers.retain(|ledger| ledger.until >= time);
        let mut bytes_left = RESULTS_BYTES_MAX.get();
        for ledger in &mut self.ledgers {
            let floor = ledger.floor;
            ledger.receipts.retain(|receipt| receipt.number >= floor);
            for receipt in &mut ledger.receipts {
                receipt.is_row_value =
                    receipt.version() == Some(version) && !receipt.is_previous && receipt.computed.take().is_some();
                match receipt.result_bytes() {
                    bytes if bytes <= RESULT_BYTES_MAX.min(bytes_left) => bytes_left -= bytes,
                    _ => (receipt.computed, receipt.warnings) = (None, Vec::new()),
                }
            }
        }
        (encode_transient(&self), self.ledgers.iter().map(|ledger| ledger.until).max().unwrap_or(0))
    }
}

impl Ledger {
    fn place_of(&self, number: u64) -> Result<usize, usize> {
        self.receipts.binary_search_by_key(&number, |receipt| receipt.number)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::versioning::{Agreed, Row};

    fn id(number: u64, floor: u64) -> RequestId {
        RequestId { origin: 7, number, attempt: 0, floor, deadline: 1_000 }
    }

    /// The row after a request has computed `value`.
    fn write(before: Option<&ReadRow>, id: &RequestId, time: u64, value: &[u8]) -> ReadRow {
        let (version, value) = (Stamp { time, node: NodeId(1) }, Bytes::copy_from_slice(value));
        let mut receipts = Receipts::of(before);
        let computed = Some(Tagged::plain(value.clone()));
        receipts.record(id, Some(Applied { version, computed, is_previous: false, warnings: Vec::new() }));
        let agreed = Agreed::after(before, 1, version).with_receipts(receipts, time);
        ReadRow::decode(ReadRow::of_agreed(Row { stamp: version, value: Some(value) }, agreed, None).stored).unwrap()
    }

    fn computed(row: &ReadRow, id: &RequestId) -> Option<usize> {
        let Status::Applied(applied) = Receipts::of(Some(row)).status(id, 0) else { panic!("not applied") };
        applied.computed.map(|value| value.value.len())
    }

    #[test]
    fn a_result_outlasts_later_writes_unless_it_is_large() {
        let large = write(None, &id(1, 1), 10, &[0; 20_000]);
        assert!(large.stored.len() < 20_100, "the row's own value is not stored twice");
        assert_eq!(computed(&large, &id(1, 1)), Some(20_000));
        let row = write(Some(&write(Some(&large), &id(2, 1), 20, b"two")), &id(3, 1), 30, b"three");
        assert_eq!([1, 2, 3].map(|number| computed(&row, &id(number, 1))), [None, Some(3), Some(5)]);
    }

    #[test]
    fn a_row_does_not_grow_with_the_writes_that_were_answered() {
        let mut row = write(None, &id(1, 1), 1, b"value");
        for number in 2..500 {
            row = write(Some(&row), &id(number, number), number, b"value");
        }
        assert!(row.stored.len() < 200, "{} bytes", row.stored.len());
        assert_eq!(Receipts::of(Some(&row)).status(&id(498, 498), 500), Status::Void);
    }

    #[test]
    fn a_full_row_takes_a_write_that_frees_space() {
        let mut receipts = Receipts::default();
        (0..RECEIPTS_MAX as u64).for_each(|number| receipts.record(&id(number, 0), None));
        let other = RequestId { origin: 8, deadline: 2_000, ..id(0, 0) };
        assert_eq!((receipts.status(&id(9_000, 0), 0), receipts.status(&other, 0)), (Status::Full, Status::Full));
        assert_eq!((receipts.status(&id(9_000, 1), 0), receipts.status(&other, 1_001)), (Status::Open, Status::Open));
    }
}
