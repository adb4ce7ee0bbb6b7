//! Remembers where each partition's next row is, from one page of a scan to the next.
//!
//! A page must know the next key of every partition, and the engine finds a key only by reading its value too. With large values, a page
//! of 20 rows would read one from each of 64 partitions. A gap holds for as long as the engine has no later write in it.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use engine::world::probe;
use engine::{Sequence, Snapshot};
use parking_lot::{Mutex, MutexGuard};

use super::{Replica, keys_of};
use crate::flow::refusal;
use crate::message::KeyRange;
use crate::order::Order;
use crate::outcome::Error;
use crate::ring::PartitionId;

/// As many concurrent scans of one keyspace keep their gaps.
const GAPS_OF_PARTITION_MAX: usize = 4;
/// All are forgotten beyond this size.
const BYTES_MAX: usize = 1 << 20;
const GAP_BYTES: usize = 256;

/// A range in which a partition has no row.
#[derive(Debug, Clone)]
pub(super) struct Gap {
    empty: KeyRange,
    /// The row that follows; `None` if the scan ended there.
    pub(super) next: Option<Bytes>,
    sequence: Sequence,
}

#[derive(Default)]
pub(super) struct Gaps(Mutex<Remembered>);

#[derive(Default)]
struct Remembered {
    /// By keyspace, partition and the order of the scan; the newest first.
    gaps: BTreeMap<(u32, PartitionId, Order), VecDeque<Gap>>,
    bytes: usize,
}

impl Gap {
    /// Between two rows of a scan of `range`. Without a row, it reaches that end of the range.
    pub(super) fn between(
        (last, next): (Option<&Bytes>, Option<&Bytes>),
        (range, order): (&KeyRange, Order),
        sequence: Sequence,
    ) -> Self {
        let start = last.map(|last| order.boundary_after(last)).unwrap_or_default();
        let rest = order.beyond((range.from.clone(), range.until.clone()), start);
        let (from, until) = order.up_to(rest, next.map(|next| order.boundary_before(next)).as_ref());
        Self { empty: KeyRange { from, until }, next: next.cloned(), sequence }
    }

    /// Whether a scan of `range` starts in it, and finds what it says.
    fn serves(&self, range: &KeyRange, order: Order) -> bool {
        let wanted = Self::between((None, self.next.as_ref()), (range, order), self.sequence).empty;
        let KeyRange { from, until } = &self.empty;
        let is_within =
            *from <= wanted.from && (until.is_empty() || (!wanted.until.is_empty() && wanted.until <= *until));
        is_within && self.next.as_ref().is_none_or(|next| range.contains(next))
    }

    /// Its bounds may be slices of a frame.
    fn detached(self) -> Self {
        let [from, until] = [&self.empty.from, &self.empty.until].map(|bound| Bytes::copy_from_slice(bound));
        Self { empty: KeyRange { from, until }, ..self }
    }

    fn bytes(&self) -> usize {
        GAP_BYTES + self.empty.from.len() + 2 * self.empty.until.len()
    }
}

impl Gaps {
    fn lock(&self) -> MutexGuard<'_, Remembered> {
        self.0.lock()
    }
}

impl Replica {
    /// The gap before a partition's first row in `range`, if it is known at `snapshot`.
    pub(super) async fn known_gap(
        &self,
        partition: PartitionId,
        (range, order): (&KeyRange, Order),
        snapshot: &Snapshot,
    ) -> Result<Option<Gap>, Error> {
        let keyspace = self.placement.keyspace();
        let serves = |gap: &&Gap| gap.sequence <= snapshot.sequence() && gap.serves(range, order);
        let found = self
            .scan_gaps
            .lock()
            .gaps
            .get(&(keyspace, partition, order))
            .and_then(|gaps| gaps.iter().find(serves).cloned());
        let Some(gap) = found else { return Ok(None) };
        let keys = keys_of(keyspace, partition, &gap.empty.from, &gap.empty.until);
        if self.db.has_changed(keys, gap.sequence, snapshot).await.map_err(|error| refusal::of_read(&error))? {
            return Ok(None);
        }
        probe("scan: a partition's next key is remembered");
        Ok(Some(gap))
    }

    pub(super) fn remember_gaps(&self, new: BTreeMap<PartitionId, Gap>, order: Order) {
        let mut remembered = self.scan_gaps.lock();
        if remembered.bytes > BYTES_MAX {
            *remembered = Remembered::default();
        }
        let Remembered { gaps, bytes } = &mut *remembered;
        for (partition, gap) in new {
            let known = gaps.entry((self.placement.keyspace(), partition, order)).or_default();
            if known.len() == GAPS_OF_PARTITION_MAX {
                *bytes -= known.pop_back().map_or(0, |oldest| oldest.bytes());
            }
            *bytes += gap.bytes();
            known.push_front(gap.detached());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_serves_only_the_scans_that_start_in_it() {
        let range = |from: &'static str, until: &'static str| KeyRange { from: from.into(), until: until.into() };
        let [c, m] = [Bytes::from("c"), Bytes::from("m")];
        let up = Gap::between((Some(&c), Some(&m)), (&range("", ""), Order::Ascending), Sequence(1));
        let serves = |from, until| up.serves(&range(from, until), Order::Ascending);
        assert_eq!([serves("c", ""), serves("d", ""), serves("m", "z"), serves("n", "")], [false, true, true, false]);

        let down = Gap::between((Some(&m), Some(&c)), (&range("", ""), Order::Descending), Sequence(1));
        let serves = |from, until| down.serves(&range(from, until), Order::Descending);
        assert_eq!([serves("", ""), serves("", "n"), serves("", "m"), serves("", "c")], [false, false, true, false]);

        let end = Gap::between((Some(&c), None), (&range("", "m"), Order::Ascending), Sequence(1));
        let serves = |from, until| end.serves(&range(from, until), Order::Ascending);
        assert_eq!([serves("d", "m"), serves("d", "n"), serves("d", "")], [true, false, false]);
    }
}
