//! The engine's invariants, which compare what it reads, admits and recovers with its [`Shadow`].
//!
//! A read that fails is never a violation. A value with a TTL may be present or absent, because clocks go back.

use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::MutexGuard;
use xxhash_rust::xxh3::xxh3_64;

use super::{Content, Known, Shadow};
use crate::Sequence;
use crate::compaction::Strategy;
use crate::db::batch::{Batch, Expected, Requirement};
use crate::db::group::Admission;
use crate::db::iterate::{Direction, Iteration, Plan};
use crate::db::{Entry, Options, open};
use crate::erased::{AnyWorld, BoxFuture};
use crate::table::CursorSettings;
use crate::world::{WallTime, World, invariant, observer};

const READS: &str = "the engine reads what was written";
const PRECONDITIONS: &str = "the engine admits only batches whose preconditions hold";
const RECOVERY: &str = "the engine recovers what it reported as durable";
const DURABILITY: &str = "what the engine reports as durable has been synced";

/// One engine's handle to the shadow of its directory.
#[derive(Debug, Clone)]
pub(in crate::db) struct Shadowed {
    pub(in crate::db) shadow: Arc<Shadow>,
    generation: u64,
}

impl Shadowed {
    /// For an engine that has recovered its directory up to `recovered`; `None` in production.
    pub(in crate::db) fn after_recovery(directory: &Path, options: &Options, recovered: Sequence) -> Option<Self> {
        // FIFO compaction drops live values.
        let shadow =
            observer::of_directory::<Shadow>(directory).filter(|_| !matches!(options.strategy, Strategy::Fifo(_)))?;
        let mut content = shadow.lock();
        invariant(RECOVERY, || content.check_recovered(recovered));
        if recovered > content.recorded {
            content.keys.clear();
            content.is_partial = true;
        }
        content.truncate(recovered);
        // An engine that syncs every write does not sync again before it reports a recovered one as durable.
        let syncs_always = options.durability == crate::Durability::Always;
        content.promised = if syncs_always { recovered } else { content.promised.min(recovered) };
        content.watcher = None;
        content.generation += 1;
        let generation = content.generation;
        drop(content);
        Some(Self { shadow, generation })
    }

    fn content(&self) -> Option<MutexGuard<'_, Content>> {
        Some(self.shadow.lock()).filter(|content| content.generation == self.generation)
    }

    /// Records a group before it is appended, because a crash may leave it in the log.
    pub(in crate::db) fn record<'b>(
        &self,
        published: Sequence,
        group: impl Iterator<Item = (&'b Batch, &'b Admission)>,
    ) {
        let Some(mut content) = self.content() else { return };
        content.truncate(published);
        for (batch, _) in group.filter(|(_, admission)| matches!(admission, Admission::Admitted(_))) {
            invariant(PRECONDITIONS, || batch.requirements.iter().try_for_each(|one| content.check_requirement(one)));
            batch.operations().for_each(|operation| content.record(&operation));
        }
    }

    /// The engine is about to report that all writes up to `sequence`, the last of which are in `segment`, are durable.
    pub(in crate::db) fn promise(&self, sequence: Sequence, segment: &Path) {
        let Some(mut content) = self.content().filter(|content| sequence > content.promised) else { return };
        invariant(DURABILITY, || observer::check_durable(segment));
        content.promised = sequence;
    }

    pub(in crate::db) fn check_get(&self, key: &[u8], at: Sequence, found: Option<&(Bytes, Sequence)>) {
        let found = found.map(|(value, sequence)| (&value[..], *sequence));
        invariant(READS, || self.content().map_or(Ok(()), |content| content.check_read(key, at, found)));
    }

    pub(in crate::db) fn scan(&self, plan: &Plan) -> ScanCheck {
        let Plan { start, end, direction, at, .. } = plan.clone();
        let left = (Bound::Included(start.clone()), end.clone());
        ScanCheck { shadowed: self.clone(), whole: (start, end), left, direction, at }
    }
}

impl Content {
    fn check_recovered(&self, recovered: Sequence) -> Result<(), String> {
        match recovered < self.promised {
            true => {
                Err(format!("writes up to {} were durable, but only {} are recovered", self.promised.0, recovered.0))
            }
            false => Ok(()),
        }
    }

    fn check_read(&self, key: &[u8], at: Sequence, found: Option<(&[u8], Sequence)>) -> Result<(), String> {
        let expected = match (self.known(key, at), found) {
            (Known::Unknown, _) | (Known::Absent, None) => return Ok(()),
            (Known::Present(_, value), None) if value.may_expire => return Ok(()),
            (Known::Present(written, value), Some((bytes, read)))
                if (written, value.hash) == (read, xxh3_64(bytes)) =>
            {
                return Ok(());
            }
            (Known::Present(written, _), _) => format!("the value of write {}", written.0),
            (Known::Absent, _) => match self.last_write(key, at) {
                Some(deleted) => format!("nothing, since write {} deleted it", deleted.0),
                None => "nothing".to_string(),
            },
        };
        let read = found.map_or("nothing".to_string(), |(_, sequence)| format!("a value of write {}", sequence.0));
        Err(format!("key {} at sequence {} reads {read} instead of {expected}", key.escape_ascii(), at.0))
    }

    fn last_write(&self, key: &[u8], at: Sequence) -> Option<Sequence> {
        self.keys.get(key)?.oldest_first.iter().map(|version| version.sequence).rfind(|sequence| *sequence <= at)
    }

    fn check_requirement(&self, requirement: &Requirement) -> Result<(), String> {
        let has_changed = |range, since: Sequence| {
            // A compaction may drop a deletion together with the value that it hides.
            self.within(range).any(|(_, versions)| {
                matches!(self.known_among(Some(versions), self.recorded), Known::Present(written, value) if written > since && !value.may_expire)
            })
        };
        let holds = match requirement {
            Requirement::RangeUnchanged { start, end, since, .. } => {
                !has_changed((Bound::Included(&start[..]), Bound::Excluded(&end[..])), *since)
            }
            Requirement::Key { key, expected, .. } => match (*expected, self.known(key, self.recorded)) {
                (_, Known::Unknown) => true,
                (Expected::UnchangedSince(since), _) => {
                    !has_changed((Bound::Included(key), Bound::Included(key)), since)
                }
                (expected, Known::Absent) => expected == Expected::Absent,
                (Expected::Absent, Known::Present(_, value)) => value.may_expire,
                (Expected::Present, Known::Present(..)) => true,
                (Expected::At(expected), Known::Present(written, _)) => expected == written,
            },
        };
        if holds { Ok(()) } else { Err(format!("{requirement:?} does not hold at sequence {}", self.recorded.0)) }
    }
}

/// Follows a scan, and knows which keys it has still to pass.
pub(in crate::db) struct ScanCheck {
    shadowed: Shadowed,
    whole: (Bytes, Bytes),
    left: (Bound<Bytes>, Bytes),
    direction: Direction,
    at: Sequence,
}

impl ScanCheck {
    pub(in crate::db) fn seek(&mut self, key: &Bytes) {
        let (start, end) = self.whole.clone();
        self.left = match self.direction {
            Direction::Forward => (Bound::Included(start.max(key.clone())), end),
            Direction::Backward => (Bound::Included(start), end.min(key.clone())),
        };
    }

    /// The scan yields this entry, or has ended.
    pub(in crate::db) fn step(&mut self, yielded: Option<(&[u8], &Entry)>) {
        invariant(READS, || self.check(yielded));
    }

    fn check(&mut self, yielded: Option<(&[u8], &Entry)>) -> Result<(), String> {
        let Some(content) = self.shadowed.content() else { return Ok(()) };
        let left = (self.left.0.as_ref().map(|key| &key[..]), Bound::Excluded(&self.left.1[..]));
        let passed = match (yielded, self.direction) {
            (None, _) => left,
            (Some((key, _)), _) if !std::ops::RangeBounds::<[u8]>::contains(&left, key) => {
                return Err(format!("a scan yields key {} twice or out of order", key.escape_ascii()));
            }
            (Some((key, _)), Direction::Forward) => (left.0, Bound::Excluded(key)),
            (Some((key, _)), Direction::Backward) => (Bound::Excluded(key), left.1),
        };
        for (key, versions) in content.within(passed) {
            if let Known::Present(..) = content.known_among(Some(versions), self.at) {
                content.check_read(key, self.at, None)?;
            }
        }
        let Some((key, entry)) = yielded else { return Ok(()) };
        match self.direction {
            Direction::Forward => self.left.0 = Bound::Excluded(Bytes::copy_from_slice(key)),
            Direction::Backward => self.left.1 = Bytes::copy_from_slice(key),
        }
        content.check_read(key, self.at, Some((&entry.value, entry.sequence)))
    }
}

/// Opens what a power loss has left of a directory, and compares all of it with the directory's shadow.
pub async fn check_recovery<W: World>(world: W, directory: &Path, shadow: Arc<Shadow>) -> Result<(), String> {
    compare_recovered(AnyWorld::new(world), directory, shadow).await
}

#[inline(never)]
fn compare_recovered(world: AnyWorld, directory: &Path, shadow: Arc<Shadow>) -> BoxFuture<'_, Result<(), String>> {
    Box::pin(async move {
        let options = Options { memory_bytes: 1 << 20, memtable_bytes: 1 << 16, ..Options::default() };
        let core = open::open_read_only(world, directory, options)
            .await
            .map_err(|error| format!("it does not open: {error}"))?;
        let view = core.view.load_full();
        let at = core.published();
        shadow.lock().check_recovered(at)?;
        let generation = shadow.lock().generation;
        let start = Bytes::from_static(&[0]);
        let end = Bytes::from_static(&[u8::MAX; 3]);
        let wall = WallTime { micros: 0 };
        let settings = CursorSettings::default();
        let plan = Plan { start, end, direction: Direction::Forward, at, wall, settings };
        let mut check = Shadowed { shadow, generation }.scan(&plan);
        let mut iteration = Iteration::new(&view, plan, None);
        while let Some((_, entry)) = iteration.next().await.map_err(|error| format!("it cannot be read: {error}"))? {
            check.check(Some((iteration.internal_key(), &entry)))?;
        }
        check.check(None)
    })
}
