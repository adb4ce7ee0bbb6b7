//! Derives, for one file system, which operations persist in order and when each becomes durable.
//!
//! ```text
//!   both    changes to one directory entry, and to one mode, persist in order
//!           a rename never detaches a file: it follows the mkdir of its destination, and an rmdir follows what emptied it
//!           a sync covers the operations on its file or directory that ended before it began
//!   ext4    all metadata changes persist in order, and any sync commits them
//!           appends persist in order; a rename over another file follows the appends to the renamed file
//! ```
//!
//! Where real behavior is uncertain, the rules keep more. That can hide a finding, but cannot cause a false one.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;

use super::model::{FileSystem, sectors};
use crate::history::{Change, History, NodeId, OperationId, Scope, Time, Update};

/// The constraints on one operation.
#[derive(Debug, Clone)]
pub(super) struct Constraints {
    /// The earlier operations without which it cannot persist.
    pub(super) requires: Vec<OperationId>,
    /// After this time it cannot be lost.
    pub(super) durable_at: Time,
}

pub(super) fn constraints(history: &History, file_system: FileSystem) -> Vec<Constraints> {
    let (syncs, mut names, mut journal) = (Syncs::new(history), NameOrder::default(), Journal::default());
    let mut all = Vec::new();
    for (id, operation) in history.operations.iter().enumerate() {
        let (change, ended) = (&operation.change, operation.during.end);
        let mut requires = names.requires(history, id, change);
        let mut durable_at = if operation.is_synchronous { ended } else { syncs.covering(change, ended) };
        if file_system == FileSystem::Ext4 && journal.add(id, change, &mut requires) {
            durable_at = durable_at.min(syncs.first_after(None, ended));
        }
        all.push(Constraints { requires, durable_at });
    }
    propagate(history, &mut all);
    all
}

/// Makes durable what a durable operation depends on: what it requires, earlier writes to its sectors, and earlier lengths.
fn propagate(history: &History, all: &mut [Constraints]) {
    let mut by_sector: BTreeMap<(NodeId, usize), Time> = BTreeMap::new();
    let mut by_file: BTreeMap<NodeId, Time> = BTreeMap::new();
    for (id, operation) in history.operations.iter().enumerate().rev() {
        let (change, mut time) = (&operation.change, all[id].durable_at);
        if let Some(file) = change.file() {
            let touched = change.range().map_or(0..0, |range| sectors(&range));
            let later = by_sector.range((file, touched.start)..(file, touched.end)).map(|(_, time)| *time);
            time = later.fold(time, Time::min);
            let of_file = by_file.entry(file).or_insert(Time::NEVER);
            if change.changes_length() {
                time = time.min(*of_file);
            }
            *of_file = time.min(*of_file);
            if time != Time::NEVER {
                by_sector.extend(touched.map(|sector| ((file, sector), time)));
            }
        }
        let (earlier, rest) = all.split_at_mut(id);
        rest[0].durable_at = time;
        for required in &rest[0].requires {
            earlier[*required].durable_at = earlier[*required].durable_at.min(time);
        }
    }
}

/// For each scope, and for any scope (`None`): the start of each sync, and the earliest end of it or a later one.
struct Syncs(BTreeMap<Option<Scope>, Vec<(Time, Time)>>);

impl Syncs {
    fn new(history: &History) -> Self {
        let mut by_scope: BTreeMap<_, Vec<(Time, Time)>> = BTreeMap::new();
        for sync in &history.syncs {
            for scope in [Some(sync.scope), None] {
                by_scope.entry(scope).or_default().push((sync.during.start, sync.during.end));
            }
        }
        let synchronous = history.operations.iter().filter(|operation| operation.is_synchronous);
        by_scope.entry(None).or_default().extend(synchronous.map(|write| (write.during.start, write.during.end)));
        for syncs in by_scope.values_mut() {
            syncs.sort_unstable();
            let mut earliest = Time::NEVER;
            for (_, end) in syncs.iter_mut().rev() {
                earliest = earliest.min(*end);
                *end = earliest;
            }
        }
        Self(by_scope)
    }

    fn first_after(&self, scope: Option<Scope>, time: Time) -> Time {
        let syncs = self.0.get(&scope).map_or(&[][..], Vec::as_slice);
        syncs.get(syncs.partition_point(|(start, _)| *start < time)).map_or(Time::NEVER, |(_, end)| *end)
    }

    /// The end of the first sync that covers a change.
    fn covering(&self, change: &Change, ended: Time) -> Time {
        let both = |node| [Scope::Node(node), Scope::Data(node)];
        let scopes = match change {
            // A rename is atomic, so a sync of either directory covers all of it.
            Change::Entries { updates, .. } => updates.iter().flat_map(|update| both(update.directory)).collect(),
            Change::Write { file, .. } | Change::Resize { file, .. } => both(*file).to_vec(),
            Change::Mode { node, .. } => vec![Scope::Node(*node)],
        };
        let ends = scopes.into_iter().chain([Scope::Everything]).map(|scope| self.first_after(Some(scope), ended));
        ends.fold(Time::NEVER, Time::min)
    }
}

/// The order that every file system keeps among changes to names and modes.
#[derive(Default)]
struct NameOrder<'a> {
    by_entry: BTreeMap<NodeId, BTreeMap<&'a OsStr, OperationId>>,
    by_mode: BTreeMap<NodeId, OperationId>,
    /// For each directory, the operation that last named it, and its parent.
    attached: BTreeMap<NodeId, (OperationId, NodeId)>,
    directory_move: Option<OperationId>,
}

impl<'a> NameOrder<'a> {
    fn requires(&mut self, history: &History, id: OperationId, change: &'a Change) -> Vec<OperationId> {
        match change {
            Change::Entries { updates, .. } => self.of_entries(history, id, updates),
            Change::Mode { node, .. } => self.by_mode.insert(*node, id).into_iter().collect(),
            Change::Write { .. } | Change::Resize { .. } => Vec::new(),
        }
    }

    fn of_entries(&mut self, history: &History, id: OperationId, updates: &'a [Update]) -> Vec<OperationId> {
        let mut requires = Vec::new();
        let changes_parent = matches!(updates, [from, to] if from.directory != to.directory);
        for update in updates {
            let is_dropped = |node: &NodeId| updates.iter().all(|other| other.after != Some(*node));
            if let Some(emptied) = update.before.filter(is_dropped).and_then(|node| self.by_entry.remove(&node)) {
                requires.extend(emptied.into_values());
            }
            requires.extend(self.by_entry.entry(update.directory).or_default().insert(&update.name, id));
            let Some(node) = update.after else { continue };
            if changes_parent {
                let first = self.attached.get(&update.directory);
                let ancestors = std::iter::successors(first, |(_, parent)| self.attached.get(parent));
                requires.extend(ancestors.take(self.attached.len()).map(|(operation, _)| *operation));
            }
            if history.is_directory(node) {
                self.attached.insert(node, (id, update.directory));
                if changes_parent {
                    // Out of order, two moves could form a cycle.
                    requires.extend(self.directory_move.replace(id));
                }
            }
        }
        requires.retain(|required| *required != id);
        requires
    }
}

/// The additional order of ext4's journal.
#[derive(Default)]
struct Journal {
    latest: Option<OperationId>,
    by_length: BTreeMap<NodeId, OperationId>,
    by_resize: BTreeMap<NodeId, OperationId>,
    by_sector: BTreeMap<(NodeId, usize), OperationId>,
    /// Files that were truncated to zero. `auto_da_alloc` flushes them on close, so their appends count as journaled.
    replaced: BTreeSet<NodeId>,
}

impl Journal {
    /// Adds an operation's requirements. Returns whether a journal commit makes it durable.
    fn add(&mut self, id: OperationId, change: &Change, requires: &mut Vec<OperationId>) -> bool {
        match change {
            Change::Write { file, offset, bytes, .. } => {
                let touched = sectors(&(*offset..offset + bytes.len()));
                let overwritten: Vec<_> =
                    touched.filter_map(|sector| self.by_sector.insert((*file, sector), id)).collect();
                if !change.changes_length() {
                    requires.extend(self.by_resize.get(file));
                    return false;
                }
                requires.extend(overwritten.into_iter().chain(self.by_length.insert(*file, id)));
                if !self.replaced.contains(file) {
                    // Delayed allocation: the new length enters the journal at some later time.
                    requires.extend(self.latest);
                    return false;
                }
            }
            Change::Resize { file, length, .. } => {
                requires.extend(self.by_length.insert(*file, id));
                self.by_resize.insert(*file, id);
                self.replaced.extend((*length == 0).then_some(*file));
            }
            Change::Entries { updates, .. } => {
                let replacing = updates.iter().filter_map(|update| update.before.and(update.after));
                requires.extend(replacing.filter_map(|file| self.by_length.get(&file)));
            }
            Change::Mode { .. } => {}
        }
        requires.extend(self.latest.replace(id));
        true
    }
}
