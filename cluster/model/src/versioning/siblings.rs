//! Siblings: concurrent values of a key, which last-write-wins would discard.
//!
//! ```text
//!   cart  {milk}                                   seen  n1:5           context of a reader: n1:5
//!   A writes {milk, tea}, context n1:5, via n1           n1:7
//!   B writes {milk, rum}, context n1:5, via n2           n1:5 n2:6
//!   merged            {milk, tea}  {milk, rum}     seen  n1:7 n2:6      a reader gets both and replaces them with {milk, tea, rum}
//! ```
//!
//! These are dotted version vector sets (Preguiça et al. 2010). Each value has a *dot*: the replica that first stored it and a time that
//! increases on that replica. `seen` is the version vector: a dot that it covers but that has no value was replaced. A replica creates a
//! dot atomically with the read-modify-write of its own row, so its later dots cover its earlier ones. A replica that may have lost
//! writes (a new disk, or a restart without synced writes) becomes a new actor.

use std::collections::BTreeMap;

use bytes::Bytes;
use prost::Message;
use stormglass_world::NodeId;

use super::{MalformedRow, Stamp};

/// Maximum size of one sibling. A row with one sibling per replica must fit in a message.
pub const VALUE_BYTES_MAX: usize = 1 << 20;

/// Limits on the total size and the number of the siblings that a new write leaves in place.
const KEPT_BYTES_MAX: usize = 1 << 20;
const KEPT_MAX: usize = 100;

/// The identity under which a replica creates dots.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Actor {
    pub node: NodeId,
    /// The disk id.
    pub disk: u64,
    /// Changes whenever it may have forgotten its own dots: at each start without synced writes or without proof (`witness/runs.rs`),
    /// and when it deletes the partition.
    pub life: u64,
}

/// A version vector: the latest time observed from each actor.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct VersionVector(BTreeMap<Actor, u64>);

/// All values of a key.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Siblings {
    seen: VersionVector,
    values: BTreeMap<(Actor, u64), Bytes>,
}

/// The key has too many siblings.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "the key already has {0} siblings (concurrent versions), which reach the limit of their number or size; read it, then write \
     with the returned context"
)]
pub struct TooMany(usize);

#[derive(Clone, PartialEq, Message)]
pub(super) struct StoredSiblings {
    #[prost(message, repeated, tag = "1")]
    seen: Vec<StoredDot>,
    #[prost(message, repeated, tag = "2")]
    values: Vec<StoredDot>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredDot {
    #[prost(uint32, tag = "1")]
    node: u32,
    #[prost(uint64, tag = "2")]
    disk: u64,
    #[prost(uint64, tag = "3")]
    life: u64,
    #[prost(fixed64, tag = "4")]
    time: u64,
    #[prost(bytes = "bytes", tag = "5")]
    value: Bytes,
}

impl StoredDot {
    fn new((actor, time): (Actor, u64), value: Bytes) -> Self {
        Self { node: u32::from(actor.node.0), disk: actor.disk, life: actor.life, time, value }
    }

    fn dot(&self) -> Result<(Actor, u64), MalformedRow> {
        let node = u16::try_from(self.node).map_err(|_| MalformedRow(format!("invalid node id {}", self.node)))?;
        Ok((Actor { node: NodeId(node), disk: self.disk, life: self.life }, self.time))
    }
}

impl VersionVector {
    fn covers(&self, (actor, time): (Actor, u64)) -> bool {
        self.0.get(&actor).is_some_and(|seen| *seen >= time)
    }

    fn extend(&mut self, other: &Self) {
        for (actor, time) in &other.0 {
            let seen = self.0.entry(*actor).or_default();
            *seen = (*seen).max(*time);
        }
    }

    /// Encodes the version vector, which is the body of a causal context.
    pub fn encode(&self) -> Bytes {
        let seen = self.0.iter().map(|(actor, time)| StoredDot::new((*actor, *time), Bytes::new())).collect();
        Bytes::from(StoredSiblings { seen, values: Vec::new() }.encode_to_vec())
    }

    pub fn decode(context: Bytes) -> Result<Self, MalformedRow> {
        let stored = StoredSiblings::decode(context).map_err(|error| MalformedRow(error.to_string()))?;
        Ok(Siblings::read(stored)?.seen)
    }
}

impl Siblings {
    /// Applies a client's write, unless it is a retry. `time` is the coordinator's hybrid time, and `promised` the GC watermark.
    pub fn apply(
        &mut self,
        knowing: &VersionVector,
        value: Option<Bytes>,
        (actor, time): (Actor, u64),
        promised: u64,
    ) -> Result<(), TooMany> {
        // Only the coordinator's own time identifies a retry: all writes from a slow clock are raised to the same watermark.
        if value.as_ref().is_some_and(|value| self.has_applied(knowing, value, (actor, time))) {
            return Ok(());
        }
        // Other replicas would mistake a dot below the GC watermark for one that was deleted long ago.
        let time = time.max(promised);
        self.update(knowing, value, (actor, time))
    }

    /// What the row of a replica shows about an update that was sent to it; `None` if later writes hide that.
    pub fn shows_update(
        &self,
        knowing: &VersionVector,
        value: Option<&Bytes>,
        (node, time): (NodeId, u64),
    ) -> Option<bool> {
        // An update raises its actor's entry to its own time at least.
        let mut actors = self.seen.0.iter().filter(|(actor, last)| actor.node == node && **last >= time).peekable();
        if actors.peek().is_none() {
            return Some(false);
        }
        let is_applied = match value {
            Some(value) => actors.any(|(actor, _)| self.has_applied(knowing, value, (*actor, time))),
            None => self.has_replaced(knowing),
        };
        is_applied.then_some(true)
    }

    /// Whether this very update has been applied: its value has this dot, and its context has nothing left to replace.
    fn has_applied(&self, knowing: &VersionVector, value: &Bytes, dot: (Actor, u64)) -> bool {
        self.values.get(&dot) == Some(value) && self.has_replaced(knowing)
    }

    fn has_replaced(&self, knowing: &VersionVector) -> bool {
        knowing.0.iter().all(|(actor, time)| self.seen.covers((*actor, *time)))
            && !self.values.keys().any(|dot| knowing.covers(*dot))
    }

    /// Replaces the siblings covered by `knowing` with `value`, or deletes them if it is `None`.
    pub fn update(
        &mut self,
        knowing: &VersionVector,
        value: Option<Bytes>,
        (actor, time): (Actor, u64),
    ) -> Result<(), TooMany> {
        self.values.retain(|dot, _| !knowing.covers(*dot));
        let bytes: usize = self.values.values().map(Bytes::len).sum();
        if value.is_some() && (self.values.len() >= KEPT_MAX || bytes > KEPT_BYTES_MAX) {
            return Err(TooMany(self.values.len()));
        }
        self.seen.extend(knowing);
        let last = self.seen.0.entry(actor).or_default();
        *last = time.max(*last + 1);
        let dot = (actor, *last);
        self.values.extend(value.map(|value| (dot, value)));
        Ok(())
    }

    /// Merges two sibling sets. Values of `other` older than the GC watermark `closed` are ignored: they are already here or were replaced.
    pub fn merge(&self, other: &Self, closed: u64) -> Self {
        let mut merged = self.clone();
        merged.values.retain(|dot, _| other.values.contains_key(dot) || !other.seen.covers(*dot));
        let new = other.values.iter().filter(|(dot, _)| !self.seen.covers(**dot) && dot.1 >= closed);
        merged.values.extend(new.map(|(dot, value)| (*dot, value.clone())));
        merged.seen.extend(&other.seen);
        merged
    }

    /// Without the values below `closed` that `complete` lacks, which is the row of a replica with that watermark: they were deleted,
    /// and the tombstone was purged.
    pub fn without_purged(&self, complete: Option<&Self>, closed: u64) -> Self {
        let mut kept = self.clone();
        kept.values.retain(|dot, _| dot.1 >= closed || complete.is_some_and(|row| row.values.contains_key(dot)));
        kept
    }

    /// Whether some value was written in this span of hybrid time.
    pub fn has_value_within(&self, times: std::ops::Range<u64>) -> bool {
        self.values.keys().any(|(_, time)| times.contains(time))
    }

    pub fn seen(&self) -> &VersionVector {
        &self.seen
    }

    /// The values, the newest first.
    pub fn values(&self) -> Vec<Bytes> {
        let mut values: Vec<(&(Actor, u64), &Bytes)> = self.values.iter().collect();
        values.sort_unstable_by_key(|((actor, time), _)| std::cmp::Reverse((*time, *actor)));
        values.into_iter().map(|(_, value)| value.clone()).collect()
    }

    /// The stamp of the latest write.
    pub fn stamp(&self) -> Stamp {
        let last = self.seen.0.iter().map(|(actor, time)| Stamp { time: *time, node: actor.node }).max();
        last.unwrap_or(Stamp { time: 0, node: NodeId(0) })
    }

    pub(super) fn store(&self) -> StoredSiblings {
        let seen = self.seen.0.iter().map(|(actor, time)| StoredDot::new((*actor, *time), Bytes::new()));
        let values = self.values.iter().map(|(dot, value)| StoredDot::new(*dot, value.clone()));
        StoredSiblings { seen: seen.collect(), values: values.collect() }
    }

    pub(super) fn read(stored: StoredSiblings) -> Result<Self, MalformedRow> {
        let seen = stored.seen.iter().map(StoredDot::dot).collect::<Result<_, _>>()?;
        let values = stored.values.into_iter().map(|value| Ok((value.dot()?, value.value)));
        Ok(Self { seen: VersionVector(seen), values: values.collect::<Result<_, MalformedRow>>()? })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    fn actor(node: u16) -> Actor {
        Actor { node: NodeId(node), disk: 1, life: 0 }
    }

    fn texts(siblings: &Siblings) -> Vec<String> {
        siblings.values().iter().map(|value| String::from_utf8_lossy(value).into_owned()).collect()
    }

    fn put(siblings: &mut Siblings, knowing: &VersionVector, value: &str, node: u16, time: u64) {
        siblings.apply(knowing, Some(Bytes::from(value.to_string())), (actor(node), time), 0).unwrap();
    }

    #[test]
    fn concurrent_writes_stay_siblings_until_a_context_covers_both() {
        let mut first = Siblings::default();
        put(&mut first, &VersionVector::default(), "milk", 1, 5);
        let mut one = first.clone();
        let mut other = first.clone();
        let knowing = first.seen().clone();
        put(&mut one, &knowing, "milk tea", 1, 7);
        put(&mut other, &knowing, "milk rum", 2, 6);
        let mut both = one.merge(&other, 0);
        assert_eq!(texts(&both), ["milk tea", "milk rum"]);
        let knowing = both.seen().clone();
        put(&mut both, &knowing, "milk tea rum", 3, 9);
        assert_eq!(texts(&both.merge(&one, 0).merge(&other, 0).merge(&first, 0)), ["milk tea rum"]);
    }

    #[test]
    fn a_row_shows_an_update_until_it_is_replaced() {
        let (mut row, nothing, milk) = (Siblings::default(), VersionVector::default(), Bytes::from("milk"));
        let shows_milk = |row: &Siblings| row.shows_update(&nothing, Some(&milk), (NodeId(1), 5));
        put(&mut row, &nothing, "tea", 1, 4);
        put(&mut row, &nothing, "milk", 2, 5);
        assert_eq!(shows_milk(&row), Some(false));
        put(&mut row, &nothing, "milk", 1, 5);
        assert_eq!(shows_milk(&row), Some(true));
        let knowing = row.seen().clone();
        assert_eq!(row.shows_update(&knowing, None, (NodeId(1), 6)), Some(false));
        row.apply(&knowing, None, (actor(1), 6), 0).unwrap();
        assert_eq!(row.shows_update(&knowing, None, (NodeId(1), 6)), Some(true));
        assert_eq!(shows_milk(&row), None, "a repeat would bring it back");
    }

    #[test]
    fn a_retried_write_adds_no_sibling() {
        let mut row = Siblings::default();
        put(&mut row, &VersionVector::default(), "milk", 1, 5);
        put(&mut row, &VersionVector::default(), "milk", 1, 5);
        assert_eq!(texts(&row), ["milk"]);
        put(&mut row, &VersionVector::default(), "milk", 1, 6);
        assert_eq!(texts(&row), ["milk", "milk"]);
    }

    #[test]
    fn equal_writes_that_are_raised_to_the_watermark_are_no_retries() {
        let mut row = Siblings::default();
        for time in [5, 6] {
            row.apply(&VersionVector::default(), Some("milk".into()), (actor(1), time), 50).unwrap();
        }
        assert_eq!(texts(&row), ["milk", "milk"]);
        assert!(!row.has_value_within(0..50));
    }

    #[test]
    fn a_retry_has_the_same_value_dot_and_context() {
        let mut row = Siblings::default();
        let milk = Bytes::from("milk");
        let nothing = VersionVector::default();
        put(&mut row, &nothing, "milk", 1, 5);
        put(&mut row, &nothing, "tea", 2, 9);
        assert!(row.has_applied(&nothing, &milk, (actor(1), 5)));
        assert!(!row.has_applied(&nothing, &milk, (actor(1), 6)));
        for other in [actor(2), actor(3)] {
            assert!(!row.has_applied(&VersionVector([(other, 9)].into()), &milk, (actor(1), 5)));
        }
        let knowing = row.seen().clone();
        put(&mut row, &knowing, "milk", 1, 5);
        assert_eq!(texts(&row), ["milk"]);
    }

    #[test]
    fn a_deletion_takes_only_what_its_client_knew() {
        let mut row = Siblings::default();
        put(&mut row, &VersionVector::default(), "a", 1, 5);
        let knowing = row.seen().clone();
        put(&mut row, &VersionVector::default(), "b", 1, 6);
        row.update(&knowing, None, (actor(1), 7)).unwrap();
        assert_eq!(texts(&row), ["b"]);
    }

    #[test]
    fn a_value_whose_deletion_has_left_the_disk_does_not_come_back() {
        let mut old = Siblings::default();
        let mut new = Siblings::default();
        put(&mut old, &VersionVector::default(), "old", 1, 5);
        put(&mut new, &VersionVector::default(), "new", 2, 100);
        assert_eq!(texts(&new.merge(&old, 50)), ["new"]);
        assert_eq!(texts(&new.merge(&old, 0)), ["new", "old"]);
    }

    #[test]
    fn a_write_is_rejected_at_the_sibling_limit() {
        let mut row = Siblings::default();
        for time in 0..100 {
            put(&mut row, &VersionVector::default(), "x", 1, time + 1);
        }
        let more = row.clone().update(&VersionVector::default(), Some(Bytes::new()), (actor(1), 500));
        assert_eq!(more, Err(TooMany(100)));
        let knowing = row.seen().clone();
        put(&mut row, &knowing, "all", 1, 501);
        assert_eq!(texts(&row), ["all"]);
    }

    /// Clients read and write at three replicas, which occasionally exchange rows.
    #[derive(Debug, Clone)]
    enum Step {
        Write { at: usize, knowing: Option<usize>, deletes: bool },
        Tell { from: usize, to: usize },
    }

    fn step() -> impl Strategy<Value = Step> {
        prop_oneof![
            (0..3_usize, proptest::option::of(0..3_usize), proptest::bool::weighted(0.2))
                .prop_map(|(at, knowing, deletes)| Step::Write { at, knowing, deletes }),
            (0..3_usize, 0..3_usize).prop_map(|(from, to)| Step::Tell { from, to }),
        ]
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

        /// The model tracks the transitive causal history of each value.
        #[test]
        fn exactly_those_values_are_left_that_no_other_writer_knew(steps in proptest::collection::vec(step(), 0..40)) {
            let mut replicas = [const { Siblings { seen: VersionVector(BTreeMap::new()), values: BTreeMap::new() } }; 3];
            let mut known: [BTreeSet<u64>; 3] = Default::default();
            let mut replaced = BTreeSet::new();
            let mut written = BTreeSet::new();
            for (number, step) in (1_u64..).zip(steps) {
                match step {
                    Step::Write { at, knowing, deletes } => {
                        let seen = knowing.map(|from| replicas[from].seen().clone()).unwrap_or_default();
                        if let Some(from) = knowing {
                            replaced.extend(known[from].iter().copied());
                            let more = known[from].clone();
                            known[at].extend(more);
                        }
                        let value = (!deletes).then(|| Bytes::from(number.to_string()));
                        replicas[at].update(&seen, value, (actor(at as u16 + 1), number)).unwrap();
                        if !deletes {
                            written.insert(number);
                            known[at].insert(number);
                        }
                    }
                    Step::Tell { from, to } => {
                        let merged = replicas[to].merge(&replicas[from], 0);
                        prop_assert_eq!(&merged, &replicas[from].merge(&replicas[to], 0));
                        prop_assert_eq!(&merged, &merged.merge(&replicas[from], 0));
                        replicas[to] = merged;
                        let more = known[from].clone();
                        known[to].extend(more);
                    }
                }
            }
            let all = replicas[0].merge(&replicas[1], 0).merge(&replicas[2], 0);
            let left: BTreeSet<u64> = texts(&all).iter().map(|value| value.parse().unwrap()).collect();
            prop_assert_eq!(left, written.difference(&replaced).copied().collect::<BTreeSet<u64>>());
            prop_assert_eq!(&Siblings::read(all.store()).unwrap(), &all);
        }
    }
}
