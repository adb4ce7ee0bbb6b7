//! An O(n log n) fast path for registers in which every value is written once (Gibbons and Korach 1997).
//!
//! A value's write and all its reads are contiguous in every linearization. From the first of their completions to the last of their
//! invocations, the register certainly held the value: this is a forward zone. If the last invocation comes first, the calls all
//! overlap, and the register need hold the value at only one point of the overlap: this is a backward zone.
//!
//! ```text
//!   write 1 ├───┤       read 1 ├──┤              forward    [completion of write 1 ──── invocation of read 1]
//!        write 2 ├─────────┤                     backward   [invocation of write 2 ──── its completion]
//!
//!   linearizable  ⇔  no read comes before its write, no two forward zones overlap, none contains a backward one
//! ```
//!
//! An unknown write that was read took effect before the first of those reads completed. One that was never read is omitted.

use crate::journal::{Call, Ending, Function, Journal, NEVER, Value};

/// A value, its write and its reads.
#[derive(Debug, Clone, Copy)]
struct Cluster {
    value: Value,
    written: u32,
    /// The event index of the first completion plus one, so that the initial value (0) precedes every event.
    first_completed: u64,
    last_invoked: u64,
    is_certain: bool,
}

/// Whether a register's calls are linearizable; `None` if a value or absence was written more than once, or there are calls other
/// than reads and writes. `same` canonicalizes values, because some models treat two values as equal.
pub(super) fn judge(journal: &Journal, calls: &[Call], same: impl Fn(Value) -> Value) -> Option<bool> {
    let begins_with = same(journal.initial.value());
    let mut clusters = Clusters::of(calls, begins_with, &same)?;
    let says =
        |call: &&Call| call.function == Function::Read && call.ending == Ending::Ok && !journal.says_nothing(call);
    for read in calls.iter().filter(says) {
        let Some(cluster) = clusters.find(same(read.second)) else { return Some(false) };
        if read.completed < cluster.written {
            return Some(false);
        }
        cluster.first_completed = cluster.first_completed.min(u64::from(read.completed) + 1);
        cluster.last_invoked = cluster.last_invoked.max(u64::from(read.invoked) + 1);
        cluster.is_certain = true;
    }
    Some(clusters.fit_together())
}

/// Clusters by value, in an open-addressing hash table. Each slot holds an index into `all` plus one.
struct Clusters {
    slots: Vec<u32>,
    all: Vec<Cluster>,
}

impl Clusters {
    /// Creates one cluster per write; `None` if the zone check does not apply.
    fn of(calls: &[Call], begins_with: Value, same: impl Fn(Value) -> Value) -> Option<Self> {
        let begin = Cluster { value: begins_with, written: 0, first_completed: 0, last_invoked: 0, is_certain: true };
        let writes = calls.iter().filter(|call| call.function != Function::Read).count();
        let mut clusters =
            Self { slots: vec![0; (2 * writes + 2).next_power_of_two()], all: Vec::with_capacity(writes + 1) };
        clusters.add(begin);
        for call in calls.iter().filter(|call| call.function != Function::Read) {
            if call.function != Function::Write {
                return None;
            }
            if call.ending == Ending::Fail {
                continue;
            }
            let is_certain = call.ending == Ending::Ok;
            let first_completed = if is_certain { u64::from(call.completed) + 1 } else { u64::from(NEVER) + 1 };
            let (value, written) = (same(call.argument), call.invoked);
            let cluster = Cluster { value, written, first_completed, last_invoked: u64::from(written) + 1, is_certain };
            if !clusters.add(cluster) {
                return None;
            }
        }
        Some(clusters)
    }

    /// The slot that holds the value, or the free slot for it.
    fn slot(&self, value: Value) -> usize {
        let mask = self.slots.len() - 1;
        let mut at = (u64::from(value.0).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32) as usize & mask;
        while self.slots[at] != 0 && self.all[self.slots[at] as usize - 1].value != value {
            at = (at + 1) & mask;
        }
        at
    }

    fn add(&mut self, cluster: Cluster) -> bool {
        let at = self.slot(cluster.value);
        if self.slots[at] != 0 {
            return false;
        }
        self.all.push(cluster);
        self.slots[at] = self.all.len() as u32;
        true
    }

    fn find(&mut self, value: Value) -> Option<&mut Cluster> {
        let place = self.slots[self.slot(value)].checked_sub(1)?;
        self.all.get_mut(place as usize)
    }

    /// Whether no two forward zones overlap and none contains a backward zone.
    fn fit_together(&self) -> bool {
        let certain = || self.all.iter().filter(|cluster| cluster.is_certain);
        let zones = |forward: bool| {
            certain()
                .map(|cluster| (cluster.first_completed, cluster.last_invoked))
                .filter(move |(completed, invoked)| (completed < invoked) == forward)
        };
        let mut forward: Vec<(u64, u64)> = zones(true).collect();
        forward.sort_unstable();
        if forward.windows(2).any(|pair| pair[1].0 < pair[0].1) {
            return false;
        }
        zones(false).all(|(completed, invoked)| {
            let before = forward.partition_point(|zone| zone.0 < invoked);
            before.checked_sub(1).is_none_or(|last| forward[last].1 < completed)
        })
    }
}
