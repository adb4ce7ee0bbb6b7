//! Builds the directory that remains after a power loss, given the lost operations.
//!
//! ```text
//!   losses ─▶ damage: also what depends on them ─▶ tree: the issued operations, in order, less the damage
//! ```
//!
//! A sector and a file length only ever hold a value that they once had in memory. So once a write to a sector is lost, later
//! writes to that sector are lost too, and the same holds for changes to a length. Bytes that no lost write covers never change.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::model::{Loss, Losses, sectors, within_sector};
use super::order::Constraints;
use crate::content::Content;
use crate::history::{Change, History, NodeId, OperationId, Time, apply_data, update_entries};
use crate::tree::Tree;

/// What is missing of an operation. For anything but a write, that is all of it.
#[derive(Debug, Default)]
pub(super) struct Damage {
    /// The file ranges that the write leaves unchanged.
    holes: Vec<Range<usize>>,
    garbage: Option<Range<usize>>,
    /// The file's length on the disk, if it has stopped following the length in memory.
    length: Option<usize>,
}

/// The parts of a file that no longer follow its contents in memory.
#[derive(Default)]
struct Stale {
    sectors: BTreeSet<usize>,
    length: Option<usize>,
}

/// The damage to each operation that is affected by `losses`.
pub(super) fn damage(
    history: &History,
    constraints: &[Constraints],
    point: Time,
    losses: &Losses,
) -> BTreeMap<OperationId, Damage> {
    let mut damaged = BTreeMap::new();
    let mut files: BTreeMap<NodeId, Stale> = BTreeMap::new();
    let first = losses.0.keys().next().copied().unwrap_or(usize::MAX);
    for (id, operation) in history.issued(point).iter().enumerate().skip(first) {
        let is_orphaned = constraints[id].requires.iter().any(|required| damaged.contains_key(required));
        let loss = if is_orphaned { Some(&Loss::Whole) } else { losses.0.get(&id) };
        let damage = match &operation.change {
            Change::Write { file, offset, bytes, old_length } => {
                files.entry(*file).or_default().write(*offset..offset + bytes.len(), *old_length, loss)
            }
            Change::Resize { file, old_length, .. } => {
                let stale = files.entry(*file).or_default();
                stale.length = stale.length.or(loss.map(|_| *old_length));
                stale.length.map(|_| Damage::default())
            }
            Change::Entries { .. } | Change::Mode { .. } => loss.map(|_| Damage::default()),
        };
        if let Some(damage) = damage {
            assert!(constraints[id].durable_at >= point, "a crash state never loses a durable operation");
            damaged.insert(id, damage);
        }
    }
    damaged
}

impl Stale {
    fn write(&mut self, range: Range<usize>, old_length: usize, loss: Option<&Loss>) -> Option<Damage> {
        let stale = self.sectors.range(sectors(&range));
        let mut damage =
            Damage { holes: stale.map(|sector| within_sector(&range, *sector)).collect(), ..Damage::default() };
        let reached = match loss {
            Some(Loss::Whole) => Some((range.start, old_length)),
            Some(Loss::Tail { from }) => Some((*from, old_length.max(*from))),
            Some(Loss::Sectors(ranges)) => {
                damage.holes.extend(ranges.iter().cloned());
                None
            }
            Some(Loss::Garbage(garbage)) => {
                damage.garbage = Some(garbage.clone());
                None
            }
            None => None,
        };
        if let Some((from, length)) = reached {
            damage.holes.push(from..range.end);
            self.length = self.length.or((range.end > old_length).then_some(length));
        }
        self.sectors.extend(damage.holes.iter().chain(&damage.garbage).flat_map(sectors));
        damage.length = self.length;
        let is_clipped = self.length.is_some_and(|length| range.end > length);
        (is_clipped || !damage.holes.is_empty() || damage.garbage.is_some()).then_some(damage)
    }
}

pub(super) fn tree(history: &History, point: Time, damaged: &BTreeMap<OperationId, Damage>) -> Tree {
    let issued = history.issued(point);
    let is_kept = |id: OperationId| id < issued.len() && !damaged.contains_key(&id);
    let mut entries = history.initial_entries.clone();
    for (id, operation) in issued.iter().enumerate() {
        if let Change::Entries { updates, .. } = &operation.change
            && is_kept(id)
        {
            update_entries(&mut entries, updates);
        }
    }
    let content = |file| {
        let mut content = history.initial_content(file);
        for (id, change) in history.changes(file).take_while(|(id, _)| *id < issued.len()) {
            match (damaged.get(&id), change) {
                (None, _) => apply_data(&mut content, change),
                (Some(damage), Change::Write { offset, bytes, .. }) => {
                    write_damaged(&mut content, *offset, bytes, damage);
                }
                (Some(_), _) => {}
            }
        }
        content
    };
    history.build(&entries, content, |node| history.mode(node, is_kept))
}

fn write_damaged(content: &mut Content, offset: usize, bytes: &[u8], damage: &Damage) {
    let length = damage.length.unwrap_or(content.len().max(offset + bytes.len()));
    content.resize(length);
    let clipped = |range: &Range<usize>| range.start.min(length)..range.end.min(length);
    let written = clipped(&(offset..offset + bytes.len()));
    let old: Vec<_> = damage.holes.iter().map(clipped).map(|hole| (hole.start, content.read(hole))).collect();
    content.write(written.start, &bytes[..written.len()]);
    if let Some(garbage) = damage.garbage.as_ref().map(clipped) {
        let random = |position: usize| xxh3_64_with_seed(&position.to_le_bytes(), offset as u64) as u8;
        content.write(garbage.start, &Vec::from_iter(garbage.clone().map(random)));
    }
    old.into_iter().for_each(|(start, old)| content.write(start, &old));
}
