//! A plain map of everything that an engine has been told to write. It exists only in simulations, where every read is compared with it.
//!
//! ```text
//!   commit    record the batch ─▶ append ─▶ sync ─▶ promise its sequence
//!   restart   the map outlives the process: what was promised must be recovered, and what was not recovered is removed
//! ```
//!
//! An engine that opens data which it has not seen written, such as a copy, knows only the keys that it writes from then on.

mod checks;
mod races;

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use xxhash_rust::xxh3::xxh3_64;

pub use self::checks::check_recovery;
pub(super) use self::checks::{ScanCheck, Shadowed};
pub(super) use self::races::delay_of;
pub use self::races::{Delayer, Races};
use super::Db;
use super::handle::Handle;
use super::keyspace::{Keyspace, internal_key};
use crate::Sequence;
use crate::format::operation::OperationRef;
use crate::limits::KEYSPACE_BYTES;

/// Of a larger value, only the hash is kept.
const VALUE_BYTES_KEPT: usize = 8 << 10;

/// When a key has this many versions, the older half is forgotten.
const VERSIONS_MAX: usize = 128;

/// Is shown each write to a key of the default keyspace: the key, its previous value if that is known, and its new one.
pub type WriteWatcher = Box<dyn Fn(&[u8], Option<&Bytes>, Option<&[u8]>) + Send + Sync>;

/// The writes of all engines that have run in one directory. Its public methods take keys of the default keyspace, and return `None`
/// if the answer is not known.
#[derive(Default)]
pub struct Shadow(Mutex<Content>);

#[derive(Default)]
struct Content {
    keys: BTreeMap<Bytes, Versions>,
    /// Whether the directory holds writes that were not recorded.
    is_partial: bool,
    recorded: Sequence,
    /// The last sequence that the engine has reported as durable.
    promised: Sequence,
    /// Counts the opens, so that an engine which has been replaced is no longer compared.
    generation: u64,
    watcher: Option<WriteWatcher>,
}

#[derive(Default)]
struct Versions {
    oldest_first: Vec<Version>,
    is_pruned: bool,
}

struct Version {
    sequence: Sequence,
    /// `None` for a deletion.
    value: Option<Value>,
}

struct Value {
    hash: u64,
    bytes: Option<Bytes>,
    may_expire: bool,
}

/// What a key holds at some sequence.
#[derive(Clone, Copy)]
enum Known<'a> {
    Unknown,
    Absent,
    Present(Sequence, &'a Value),
}

impl<'a> Known<'a> {
    fn of(version: &'a Version) -> Self {
        version.value.as_ref().map_or(Self::Absent, |value| Self::Present(version.sequence, value))
    }

    fn bytes(self) -> Option<Option<Bytes>> {
        match self {
            Self::Unknown => None,
            Self::Absent => Some(None),
            Self::Present(_, value) => value.bytes.clone().map(Some),
        }
    }
}

impl Content {
    fn known(&self, key: &[u8], at: Sequence) -> Known<'_> {
        self.known_among(self.keys.get(key), at)
    }

    fn known_among<'a>(&self, versions: Option<&'a Versions>, at: Sequence) -> Known<'a> {
        match versions.and_then(|versions| versions.oldest_first.iter().rfind(|version| version.sequence <= at)) {
            Some(version) => Known::of(version),
            None if self.is_partial || versions.is_some_and(|versions| versions.is_pruned) => Known::Unknown,
            None => Known::Absent,
        }
    }

    fn within(&self, range: (Bound<&[u8]>, Bound<&[u8]>)) -> impl Iterator<Item = (&Bytes, &Versions)> {
        let is_empty = match range {
            (Bound::Included(start) | Bound::Excluded(start), Bound::Excluded(end)) => start >= end,
            _ => false,
        };
        (!is_empty).then(|| self.keys.range::<[u8], _>(range)).into_iter().flatten()
    }

    /// Forgets the writes after `last`, whose sequences are about to be used again.
    fn truncate(&mut self, last: Sequence) {
        if self.recorded > last {
            let all = self.keys.values_mut();
            all.for_each(|versions| versions.oldest_first.retain(|version| version.sequence <= last));
        }
        self.recorded = last;
    }

    fn record(&mut self, operation: &OperationRef<'_>) {
        self.recorded = self.recorded.plus(1);
        let (key, bytes, may_expire) = match *operation {
            OperationRef::Put { key, value, expires_micros } => (key, Some(value), expires_micros != 0),
            OperationRef::Delete { key } => (key, None, false),
            OperationRef::DeleteRange { start, end } => {
                let covered = self.within((Bound::Included(start), Bound::Excluded(end)));
                let covered: Vec<Bytes> = covered.map(|(key, _)| key.clone()).collect();
                return covered.iter().for_each(|key| self.push(key, None));
            }
        };
        if let Some(watcher) = self.watcher.as_ref().filter(|_| key.starts_with(&[0; KEYSPACE_BYTES])) {
            let before = self.known(key, self.recorded).bytes().flatten();
            watcher(&key[KEYSPACE_BYTES..], before.as_ref(), bytes);
        }
        let kept = |bytes: &[u8]| (bytes.len() <= VALUE_BYTES_KEPT).then(|| Bytes::copy_from_slice(bytes));
        self.push(key, bytes.map(|bytes| Value { hash: xxh3_64(bytes), bytes: kept(bytes), may_expire }));
    }

    fn push(&mut self, key: &[u8], value: Option<Value>) {
        let versions = self.keys.entry(Bytes::copy_from_slice(key)).or_default();
        if versions.oldest_first.len() == VERSIONS_MAX {
            versions.oldest_first.drain(..VERSIONS_MAX / 2);
            versions.is_pruned = true;
        }
        versions.oldest_first.push(Version { sequence: self.recorded, value });
    }
}

impl Shadow {
    fn lock(&self) -> MutexGuard<'_, Content> {
        self.0.lock()
    }

    /// Shows `watcher` every write until the directory is opened again. It is called before the write is durable, and must not call
    /// this shadow.
    pub fn watch(&self, watcher: WriteWatcher) {
        self.lock().watcher = Some(watcher);
    }

    /// Whether the directory holds writes that were not recorded.
    pub fn is_partial(&self) -> bool {
        self.lock().is_partial
    }

    /// The last sequence that the engine has reported as durable.
    pub fn promised(&self) -> Sequence {
        self.lock().promised
    }

    /// A key's value at a sequence.
    pub fn value(&self, key: &[u8], at: Sequence) -> Option<Option<Bytes>> {
        self.lock().known(&internal_key(Keyspace::DEFAULT, key), at).bytes()
    }

    /// Every value that a key has had from `first` on, each with whether it was written by `durable` and so survives a power loss.
    pub fn values_since(&self, key: &[u8], first: Sequence, durable: Sequence) -> Option<Vec<(Option<Bytes>, bool)>> {
        let content = self.lock();
        let versions = content.keys.get(&internal_key(Keyspace::DEFAULT, key));
        let all = versions.map_or(&[][..], |versions| &versions.oldest_first);
        let (earlier, later) = all.split_at(all.partition_point(|version| version.sequence <= first));
        let is_durable = earlier.last().is_none_or(|version| version.sequence <= durable);
        let oldest = content.known_among(versions, first).bytes().map(|value| (value, is_durable));
        let later = later.iter().map(|version| Some((Known::of(version).bytes()?, version.sequence <= durable)));
        std::iter::once(oldest).chain(later).collect()
    }

    /// The sequence of the first write that gave a key a value which is `wanted`, if it came after `after`.
    pub fn first_write(&self, key: &[u8], after: Sequence, wanted: impl Fn(&Bytes) -> bool) -> Option<Sequence> {
        let content = self.lock();
        let versions = &content.keys.get(&internal_key(Keyspace::DEFAULT, key))?.oldest_first;
        let is_wanted =
            |version: &&Version| version.value.as_ref().and_then(|value| value.bytes.as_ref()).is_some_and(&wanted);
        versions.iter().find(is_wanted).map(|version| version.sequence).filter(|sequence| *sequence > after)
    }

    /// The keys and values at a sequence, from `start` up to `end`, or to the last key if that is empty.
    pub fn entries(&self, start: &[u8], end: &[u8], at: Sequence) -> Option<Vec<(Bytes, Bytes)>> {
        let content = self.lock();
        let start = internal_key(Keyspace::DEFAULT, start);
        let end = if end.is_empty() { Keyspace::DEFAULT.end() } else { internal_key(Keyspace::DEFAULT, end) };
        let mut entries = Vec::new();
        for (key, versions) in content.within((Bound::Included(&start), Bound::Excluded(&end))) {
            let value = content.known_among(Some(versions), at).bytes()?;
            entries.extend(value.map(|value| (key.slice(KEYSPACE_BYTES..), value)));
        }
        (!content.is_partial).then_some(entries)
    }
}

impl Db {
    /// Its shadow, and the sequence that reads see now; `None` in production.
    #[inline]
    pub fn shadow(&self) -> Option<(&Arc<Shadow>, Sequence)> {
        self.handle.shadow()
    }
}

impl Handle {
    #[inline]
    fn shadow(&self) -> Option<(&Arc<Shadow>, Sequence)> {
        Some((&self.core.shadowed.as_ref()?.shadow, self.core.published()))
    }
}

impl fmt::Debug for Shadow {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Shadow")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shadow_of(operations: &[OperationRef<'_>]) -> Shadow {
        let shadow = Shadow::default();
        operations.iter().for_each(|operation| shadow.lock().record(operation));
        shadow
    }

    fn put(value: &[u8]) -> OperationRef<'_> {
        OperationRef::Put { key: b"\0\0k", value, expires_micros: 0 }
    }

    #[test]
    fn a_range_deletion_hides_a_value_from_its_sequence_on() {
        let shadow = shadow_of(&[put(b"a"), OperationRef::DeleteRange { start: b"\0\0a", end: b"\0\0z" }]);
        let values = [0, 1, 2].map(|at| shadow.value(b"k", Sequence(at)));
        assert_eq!(values, [Some(None), Some(Some(Bytes::from("a"))), Some(None)]);
    }

    #[test]
    fn values_since_a_sequence_say_which_are_durable() {
        let values = shadow_of(&[put(b"a"), put(b"b"), put(b"c")]).values_since(b"k", Sequence(2), Sequence(2));
        assert_eq!(values, Some(vec![(Some(Bytes::from("b")), true), (Some(Bytes::from("c")), false)]));
    }

    #[test]
    fn a_forgotten_version_is_unknown_and_not_absent() {
        let shadow = shadow_of(&vec![put(b"a"); VERSIONS_MAX + 1]);
        assert_eq!(shadow.value(b"k", Sequence(1)), None);
    }
}
