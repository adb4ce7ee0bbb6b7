//! Point reads: searches the sources from newest to oldest until one contains the key.
//!
//! ```text
//!   memtable ─▶ frozen, newest first ─▶ level 0, newest run first ─▶ level 1 ─▶ ...
//!      └ a range tombstone newer than the version in the same source? the key is deleted
//!      └ key within the table's range? ─▶ filter positive? ─▶ read the block
//! ```
//!
//! A key's versions in newer sources are always newer than those in older sources, so the first match is final, whether it is a
//! value, a tombstone or a range tombstone. A read first tries a synchronous path, and continues asynchronously after a cache miss.

use std::sync::Arc;

use bytes::Bytes;

use super::core::{Core, View};
use super::group::KeyState;
use super::iterate;
use super::keyspace::InternalKey;
use crate::cost::ReadCost;
use crate::error::Error;
use crate::format::Sequence;
use crate::format::entry::{Version, key_hash};
use crate::memtable::Memtable;
use crate::table::Miss;
use crate::version::OpenTable;
use crate::world::{Clock, WallTime, World};

/// A key to look up and the latest visible sequence.
#[derive(Debug, Clone, Copy)]
pub(super) struct Lookup<'a> {
    /// The internal key.
    pub(super) key: &'a [u8],
    hash: u64,
    at: Sequence,
    /// Copies a value out of a memtable.
    pub(super) copy: fn(&[u8]) -> Bytes,
}

impl<'a> Lookup<'a> {
    pub(super) fn new(key: &'a [u8], at: Sequence) -> Self {
        Self::hashed(key, key_hash(key), at)
    }

    /// Like `new`, with a precomputed hash.
    pub(super) fn hashed(key: &'a [u8], hash: u64, at: Sequence) -> Self {
        Self { key, hash, at, copy: Bytes::copy_from_slice }
    }

    /// A lookup that may return a value empty.
    fn without_value(key: &'a [u8], at: Sequence) -> Self {
        Self { copy: |_| Bytes::new(), ..Self::new(key, at) }
    }

    /// In a simulation, compares the result with what was written.
    #[inline]
    pub(super) fn check(self, core: &Core, found: Option<&(Bytes, Sequence)>) {
        core.shadowed.iter().for_each(|shadowed| shadowed.check_get(self.key, self.at, found));
    }
}

/// A read that stopped at a cache miss. It can be resumed only in the same view.
pub(super) struct Paused<'a> {
    /// The number of newer runs, which do not contain the key.
    runs_passed: usize,
    miss: Miss<'a>,
}

/// The key hash used by memtables and filters.
pub(super) fn hash_of(internal: &InternalKey) -> u64 {
    key_hash(internal.as_slice())
}

/// The newest version of a key, including tombstones; `None` if no source contains it.
pub(super) async fn newest(view: &View, lookup: Lookup<'_>, cost: &mut ReadCost) -> Result<Option<Version>, Error> {
    match try_newest(view, lookup, cost) {
        Ok(found) => found,
        Err(paused) => resume(view, lookup, paused, cost).await,
    }
}

/// Like `newest`, as a plain loop. The simulator uses it for some preconditions, which must see the same versions as reads.
async fn newest_waiting(view: &View, lookup: Lookup<'_>, cost: &mut ReadCost) -> Result<Option<Version>, Error> {
    if let Some(found) = newest_in_memory(view, lookup, cost) {
        return Ok(Some(found));
    }
    for table in candidates(view, lookup.key) {
        let found = get_in_table(table, lookup, cost).await?;
        if let Some(found) = first(covering_in_table(table, lookup), found) {
            return Ok(Some(found));
        }
    }
    Ok(None)
}

/// The synchronous part of `newest`. It pauses if a block must be read from disk.
pub(super) fn try_newest<'a>(
    view: &View,
    lookup: Lookup<'a>,
    cost: &mut ReadCost,
) -> Result<Result<Option<Version>, Error>, Paused<'a>> {
    match newest_in_memory(view, lookup, cost) {
        Some(found) => Ok(Ok(Some(found))),
        None => try_runs(view, lookup, 0, cost),
    }
}

/// The asynchronous part of `newest`.
pub(super) async fn resume<'a>(
    view: &View,
    lookup: Lookup<'a>,
    mut paused: Paused<'a>,
    cost: &mut ReadCost,
) -> Result<Option<Version>, Error> {
    loop {
        let table = view.shape.newest_first().nth(paused.runs_passed).and_then(|(_, run)| run.find(lookup.key));
        let table = table.expect("a read resumes in the view in which it paused");
        let found = table.table.resume(paused.miss, cost).await?;
        if let Some(found) = first(covering_in_table(table, lookup), found) {
            return Ok(Some(found));
        }
        match try_runs(view, lookup, paused.runs_passed + 1, cost) {
            Ok(found) => return found,
            Err(again) => paused = again,
        }
    }
}

/// Searches all runs but the newest `skipped`, without I/O.
fn try_runs<'a>(
    view: &View,
    lookup: Lookup<'a>,
    skipped: usize,
    cost: &mut ReadCost,
) -> Result<Result<Option<Version>, Error>, Paused<'a>> {
    for (runs_passed, (_, run)) in view.shape.newest_first().enumerate().skip(skipped) {
        let Some(table) = run.find(lookup.key) else { continue };
        let found = table.table.try_get(lookup.key, lookup.hash, lookup.at, cost);
        let found = found.map_err(|miss| Paused { runs_passed, miss })?;
        match found.map(|found| first(covering_in_table(table, lookup), found)) {
            Ok(None) => {}
            decided => return Ok(decided),
        }
    }
    Ok(Ok(None))
}

fn newest_in_memory(view: &View, lookup: Lookup<'_>, cost: &mut ReadCost) -> Option<Version> {
    let memtables = std::iter::once(&view.memtable).chain(view.frozen.iter().map(|frozen| &frozen.memtable));
    memtables.into_iter().find_map(|memtable| {
        cost.memtables += 1;
        newest_in_memtable(memtable, lookup)
    })
}

/// The newest version of the key in one memtable, including range tombstones.
pub(super) fn newest_in_memtable(memtable: &Memtable, lookup: Lookup<'_>) -> Option<Version> {
    let Lookup { key, hash, at, copy } = lookup;
    let covering = memtable.covering(key, at);
    first(covering, memtable.get(key, hash, at, copy))
}

/// The newest version of the key in one table, ignoring range tombstones.
pub(super) async fn get_in_table(
    table: &OpenTable,
    lookup: Lookup<'_>,
    cost: &mut ReadCost,
) -> Result<Option<Version>, Error> {
    table.table.get(lookup.key, lookup.hash, lookup.at, cost).await
}

/// The range tombstone of a table that covers the key.
pub(super) fn covering_in_table(table: &OpenTable, lookup: Lookup<'_>) -> Option<Sequence> {
    table.table.covering(lookup.key, lookup.at)
}

/// The tables whose key range holds `key`, from the newest to the oldest.
fn candidates<'a>(view: &'a View, key: &'a [u8]) -> impl Iterator<Item = &'a Arc<OpenTable>> + Send {
    view.shape.newest_first().filter_map(move |(_, run)| run.find(key))
}

/// The newer of a range tombstone and a version of one source.
pub(super) fn first(covering: Option<Sequence>, found: Option<Version>) -> Option<Version> {
    match (covering, found) {
        (Some(covering), Some(found)) if found.sequence > covering => Some(found),
        (Some(sequence), _) => Some(Version { sequence, value: None, expires_micros: 0 }),
        (None, found) => found,
    }
}

/// The value of a version that is neither a tombstone nor expired.
pub(super) fn value_of(version: Version, wall: impl FnOnce() -> WallTime) -> Option<(Bytes, Sequence)> {
    let Version { sequence, value, expires_micros } = version;
    let value = value?;
    (expires_micros == 0 || expires_micros > wall().micros).then_some((value, sequence))
}

/// The committed state of a key, for precondition checks.
pub(super) async fn key_state(core: &Core, key: &[u8]) -> Result<KeyState, Error> {
    let (view, published) = core.read_view();
    let view = Arc::clone(&view);
    let lookup = Lookup::without_value(key, published);
    let mut cost = ReadCost::default();
    let found = match core.world.buggify().fires("a precondition does not try to read without waiting") {
        true => newest_waiting(&view, lookup, &mut cost).await?,
        false => newest(&view, lookup, &mut cost).await?,
    };
    Ok(found.map(|version| state_of(core, version)).unwrap_or_default())
}

/// The same from the active memtable alone; `None` if that has no write of the key.
pub(super) fn key_state_in(core: &Core, memtable: &Memtable, key: &[u8]) -> Option<KeyState> {
    newest_in_memtable(memtable, Lookup::without_value(key, core.published())).map(|version| state_of(core, version))
}

fn state_of(core: &Core, version: Version) -> KeyState {
    let changed = Some(version.sequence);
    KeyState { value: value_of(version, || core.world.clock().wall()).map(|(_, sequence)| sequence), changed }
}

/// Returns a change to `start..end` after `since`, if any, and the latest sequence that the search covered.
pub(super) async fn change_since(
    core: &Core,
    start: &Bytes,
    end: &Bytes,
    since: Sequence,
) -> Result<(Option<Sequence>, Sequence), Error> {
    let (view, published) = core.read_view();
    if start >= end {
        return Ok((None, published));
    }
    let view = Arc::clone(&view);
    Ok((iterate::change_since(&view, (start, end), since, published).await?, published))
}
