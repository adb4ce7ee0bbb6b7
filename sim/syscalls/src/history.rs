//! What a workload did to a directory: its changes, syncs and output, each with the time at which it began and ended.
//!
//! ```text
//!   nodes        files, directories and symbolic links, like inodes, with their initial contents
//!   operations   update directory entries │ write bytes │ set a length │ set a mode        in call order
//!   syncs        of one node or of everything
//! ```
//!
//! A history also tracks the state that processes see. It does not know what is durable: that depends on the disk model.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::content::Content;
use crate::error::Error;
use crate::limits;
use crate::owners::Owner;
use crate::tree::{Entry, LinkTarget, Tree};

/// An index into the nodes of a history.
pub(crate) type NodeId = usize;

/// An index into the operations of a history.
pub(crate) type OperationId = usize;

/// The directory under test.
pub(crate) const ROOT: NodeId = 0;

/// A position in a sequence of traces. As a crash point, it is the moment just before that position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub struct Time {
    /// The trace, from 1.
    pub run: u32,
    /// The line of the trace, from 1; `u32::MAX` after the last.
    pub line: u32,
    /// Orders the end of a call after its beginning on the same line.
    pub(crate) is_end: bool,
}

impl Time {
    /// Before every trace.
    pub(crate) const BEFORE: Self = Self { run: 0, line: 0, is_end: false };
    pub(crate) const NEVER: Self = Self { run: u32::MAX, line: u32::MAX, is_end: true };

    pub(crate) fn end_of(run: u32) -> Self {
        Self { run, line: u32::MAX, is_end: false }
    }
}

/// The type of a node, with its initial contents.
#[derive(Debug, Clone)]
pub(crate) enum Kind {
    File(Content),
    Directory,
    Symlink(LinkTarget),
    /// A socket, FIFO or device. It has a name, but is left out of trees.
    Special,
}

#[derive(Debug, Clone)]
pub(crate) struct Node {
    pub(crate) kind: Kind,
    initial_mode: u32,
    pub(crate) owner: Option<Owner>,
    /// The current length of a file.
    pub(crate) length: usize,
    /// The directory and name that the node was last given.
    pub(crate) name: Option<(NodeId, OsString)>,
    /// The operations that change its bytes, length or mode.
    operations: Vec<OperationId>,
}

/// A change to one directory entry.
#[derive(Debug, Clone)]
pub(crate) struct Update {
    pub(crate) directory: NodeId,
    pub(crate) name: OsString,
    pub(crate) before: Option<NodeId>,
    pub(crate) after: Option<NodeId>,
}

#[derive(Debug, Clone)]
pub(crate) enum Change {
    /// An atomic update of one entry, or of two for a rename: source, then destination. `verb` is a noun such as "unlink".
    Entries {
        verb: &'static str,
        updates: Vec<Update>,
    },
    Write {
        file: NodeId,
        offset: usize,
        bytes: Arc<Vec<u8>>,
        old_length: usize,
    },
    Resize {
        file: NodeId,
        length: usize,
        old_length: usize,
    },
    Mode {
        node: NodeId,
        mode: u32,
    },
}

impl Change {
    /// The file whose bytes or length change.
    pub(crate) fn file(&self) -> Option<NodeId> {
        match self {
            Self::Write { file, .. } | Self::Resize { file, .. } => Some(*file),
            Self::Entries { .. } | Self::Mode { .. } => None,
        }
    }

    /// The bytes that are written.
    pub(crate) fn range(&self) -> Option<Range<usize>> {
        if let Self::Write { offset, bytes, .. } = self { Some(*offset..offset + bytes.len()) } else { None }
    }

    pub(crate) fn changes_length(&self) -> bool {
        match self {
            Self::Write { offset, bytes, old_length, .. } => offset + bytes.len() > *old_length,
            Self::Resize { .. } => true,
            Self::Entries { .. } | Self::Mode { .. } => false,
        }
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Operation {
    pub(crate) change: Change,
    /// The affected paths at the time of the call.
    pub(crate) paths: Vec<PathBuf>,
    pub(crate) during: Range<Time>,
    /// Whether the call itself waits for the disk, as with `O_DSYNC`.
    pub(crate) is_synchronous: bool,
}

/// What a sync covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Scope {
    /// `fdatasync`: a file's bytes and length, or a directory's entries.
    Data(NodeId),
    /// `fsync`: the mode too.
    Node(NodeId),
    Everything,
}

#[derive(Debug, Clone)]
pub(crate) struct SyncCall {
    pub(crate) scope: Scope,
    pub(crate) call: String,
    pub(crate) path: Option<PathBuf>,
    pub(crate) during: Range<Time>,
}

/// Directory entries, by directory and name.
pub(crate) type Entries = BTreeMap<NodeId, BTreeMap<OsString, NodeId>>;

/// The recorded changes to a directory.
#[derive(Debug, Clone)]
pub struct History {
    pub(crate) nodes: Vec<Node>,
    pub(crate) initial_entries: Entries,
    entries: Entries,
    pub(crate) operations: Vec<Operation>,
    pub(crate) syncs: Vec<SyncCall>,
    /// The writes to the output file, with the times at which they began.
    pub(crate) outputs: Vec<(Time, Vec<u8>)>,
    /// Files with a shared writable mapping. Stores to them are not recorded.
    pub(crate) mapped: BTreeSet<NodeId>,
    /// What else the workload did that is not modelled.
    pub(crate) notes: BTreeSet<String>,
    pub(crate) runs: u32,
    written_total: usize,
}

impl History {
    /// A history that starts from `tree`, all of which is durable.
    pub fn new(tree: &Tree) -> Self {
        let mut history = Self {
            nodes: Vec::new(),
            initial_entries: Entries::new(),
            entries: Entries::new(),
            operations: Vec::new(),
            syncs: Vec::new(),
            outputs: Vec::new(),
            mapped: BTreeSet::new(),
            notes: BTreeSet::new(),
            runs: 0,
            written_total: 0,
        };
        let mut ids = BTreeMap::from([(Path::new(""), history.add_node(Kind::Directory, tree.mode))]);
        for (path, entry) in &tree.entries {
            let node = match entry {
                Entry::Directory { mode } => history.add_node(Kind::Directory, *mode),
                Entry::File { mode, bytes } => history.add_node(Kind::File(bytes.clone()), *mode),
                Entry::Symlink(target) => history.add_node(Kind::Symlink(target.clone()), 0),
                Entry::HardLink(first) => ids[first.as_path()],
            };
            ids.insert(path, node);
            let (parent, name) = path.parent().zip(path.file_name()).expect("a path in a tree ends in a name");
            history.entries.entry(ids[parent]).or_default().insert(name.into(), node);
            history.nodes[node].name = Some((ids[parent], name.into()));
        }
        tree.owners.iter().for_each(|(path, owner)| history.nodes[ids[path.as_path()]].owner = Some(*owner));
        history.initial_entries.clone_from(&history.entries);
        history
    }

    /// The history that remains if the process is killed at `point`: nothing is lost, and unsynced changes stay unsynced.
    pub fn killed_at(&self, point: Time) -> Self {
        let mut history =
            Self { entries: self.initial_entries.clone(), runs: point.run, ..Self::new(&Tree::default()) };
        history.initial_entries.clone_from(&self.initial_entries);
        history.nodes.clear();
        for node in &self.nodes {
            let id = history.add_node(node.kind.clone(), node.initial_mode);
            history.nodes[id].name.clone_from(&node.name);
            history.nodes[id].owner = node.owner;
        }
        for (directory, entries) in &self.initial_entries {
            for (name, node) in entries {
                history.nodes[*node].name = Some((*directory, name.clone()));
            }
        }
        self.issued(point).iter().for_each(|operation| history.apply(operation.clone()));
        history.syncs.extend(self.syncs.iter().filter(|sync| sync.during.end < point).cloned());
        history
    }

    /// The number of traces replayed so far.
    pub fn runs(&self) -> u32 {
        self.runs
    }

    /// The writes to the output file, with the times at which they began.
    pub fn outputs(&self) -> impl Iterator<Item = (Time, &[u8])> {
        self.outputs.iter().map(|(time, bytes)| (*time, bytes.as_slice()))
    }

    /// The directory as processes see it at the end of the history.
    pub fn tree(&self) -> Tree {
        self.build(&self.entries, |node| self.content(node), |node| self.mode(node, |_| true))
    }

    /// The operations that began before `point`.
    pub(crate) fn issued(&self, point: Time) -> &[Operation] {
        &self.operations[..self.operations.partition_point(|operation| operation.during.start < point)]
    }

    pub(crate) fn add_node(&mut self, kind: Kind, mode: u32) -> NodeId {
        let length = if let Kind::File(bytes) = &kind { bytes.len() } else { 0 };
        self.nodes.push(Node { kind, initial_mode: mode, owner: None, length, name: None, operations: Vec::new() });
        self.nodes.len() - 1
    }

    /// Appends a change, unless it exceeds a limit.
    pub(crate) fn push(&mut self, change: Change, during: Range<Time>, is_synchronous: bool) -> Result<(), Error> {
        if self.operations.len() >= limits::OPERATIONS {
            return Err(Error::TooLarge { what: "the workload", limit: limits::OPERATIONS, unit: "file operations" });
        }
        let paths = match &change {
            Change::Entries { updates, .. } => {
                updates.iter().map(|update| self.path(update.directory).join(&update.name)).collect()
            }
            Change::Write { file: node, .. } | Change::Resize { file: node, .. } | Change::Mode { node, .. } => {
                vec![self.path(*node)]
            }
        };
        let file = change.file();
        self.apply(Operation { change, paths, during, is_synchronous });
        limits::length(file.map_or(0, |file| self.nodes[file].length))?;
        limits::data("the data written", self.written_total)
    }

    fn apply(&mut self, operation: Operation) {
        let id = self.operations.len();
        match &operation.change {
            Change::Entries { updates, .. } => {
                update_entries(&mut self.entries, updates);
                for update in updates {
                    if let Some(node) = update.after {
                        self.nodes[node].name = Some((update.directory, update.name.clone()));
                    }
                }
            }
            Change::Write { file, offset, bytes, old_length } => {
                self.written_total += bytes.len();
                self.set_length(*file, (offset + bytes.len()).max(*old_length), id);
            }
            Change::Resize { file, length, .. } => self.set_length(*file, *length, id),
            Change::Mode { node, .. } => self.nodes[*node].operations.push(id),
        }
        self.operations.push(operation);
    }

    fn set_length(&mut self, file: NodeId, length: usize, operation: OperationId) {
        let node = &mut self.nodes[file];
        node.length = length;
        node.operations.push(operation);
    }

    /// The node that a name currently refers to.
    pub(crate) fn lookup(&self, directory: NodeId, name: &OsStr) -> Option<NodeId> {
        self.entries.get(&directory)?.get(name).copied()
    }

    /// The node that a relative path currently refers to. Symbolic links are not followed.
    pub(crate) fn resolve(&self, path: &Path) -> Option<NodeId> {
        path.iter().try_fold(ROOT, |directory, name| self.lookup(directory, name))
    }

    pub(crate) fn is_directory(&self, node: NodeId) -> bool {
        matches!(self.nodes[node].kind, Kind::Directory)
    }

    /// The path that a node was last given; empty for the root.
    pub(crate) fn path(&self, node: NodeId) -> PathBuf {
        if node != ROOT && self.nodes[node].name.is_none() {
            return "(unnamed file)".into();
        }
        let names =
            std::iter::successors(self.nodes[node].name.as_ref(), |(parent, _)| self.nodes[*parent].name.as_ref());
        // The bound ends a cycle, which only an inconsistent trace can create.
        let names: Vec<&OsString> = names.take(self.nodes.len()).map(|(_, name)| name).collect();
        names.into_iter().rev().collect()
    }

    /// The changes to a node's bytes, length and mode.
    pub(crate) fn changes(&self, node: NodeId) -> impl DoubleEndedIterator<Item = (OperationId, &Change)> {
        self.nodes[node].operations.iter().map(|id| (*id, &self.operations[*id].change))
    }

    pub(crate) fn initial_content(&self, file: NodeId) -> Content {
        if let Kind::File(bytes) = &self.nodes[file].kind { bytes.clone() } else { Content::default() }
    }

    /// The current bytes of a file.
    pub(crate) fn content(&self, file: NodeId) -> Content {
        let mut content = self.initial_content(file);
        self.changes(file).for_each(|(_, change)| apply_data(&mut content, change));
        content
    }

    /// A range of the current bytes of a file; `None` if the file is shorter.
    pub(crate) fn read(&self, file: NodeId, range: Range<usize>) -> Option<Vec<u8>> {
        let Kind::File(initial) = &self.nodes[file].kind else { return None };
        let mut found = (range.end <= self.nodes[file].length).then(|| initial.read(range.clone()))?;
        for (_, change) in self.changes(file) {
            match change {
                Change::Write { offset, bytes, .. } => {
                    let start = range.start.max(*offset);
                    let end = range.end.min(offset + bytes.len());
                    if start < end {
                        found[start - range.start..end - range.start]
                            .copy_from_slice(&bytes[start - offset..end - offset]);
                    }
                }
                Change::Resize { length, .. } => found[length.saturating_sub(range.start).min(range.len())..].fill(0),
                Change::Entries { .. } | Change::Mode { .. } => {}
            }
        }
        Some(found)
    }

    /// The mode of a node after the selected operations.
    pub(crate) fn mode(&self, node: NodeId, is_applied: impl Fn(OperationId) -> bool) -> u32 {
        let latest = self.changes(node).rev().find_map(|(id, change)| match change {
            Change::Mode { mode, .. } if is_applied(id) => Some(*mode),
            _ => None,
        });
        latest.unwrap_or(self.nodes[node].initial_mode)
    }

    /// Builds the tree of everything that `entries` connects to the root.
    pub(crate) fn build(
        &self,
        entries: &Entries,
        content: impl Fn(NodeId) -> Content,
        mode: impl Fn(NodeId) -> u32,
    ) -> Tree {
        let (mut tree, mut first_names) = (Tree { mode: mode(ROOT), ..Tree::default() }, BTreeMap::new());
        // Depth first in name order, which is path order: the first name of a file is its smallest.
        let mut stack = vec![(PathBuf::new(), ROOT)];
        while let Some((path, node)) = stack.pop() {
            let entry = match (&self.nodes[node].kind, first_names.get(&node)) {
                (Kind::Symlink(target), _) => Entry::Symlink(target.clone()),
                (Kind::File(_), Some(first)) => Entry::HardLink(PathBuf::clone(first)),
                (Kind::File(_), None) => Entry::File { mode: mode(node), bytes: content(node) },
                (Kind::Directory, None) => {
                    let children = entries.get(&node).into_iter().flatten().rev();
                    stack.extend(children.map(|(name, child)| (path.join(name), *child)));
                    Entry::Directory { mode: mode(node) }
                }
                (Kind::Directory, Some(_)) | (Kind::Special, _) => continue,
            };
            first_names.entry(node).or_insert_with(|| path.clone());
            tree.owners.extend(self.nodes[node].owner.map(|owner| (path.clone(), owner)));
            if node != ROOT {
                tree.entries.insert(path, entry);
            }
        }
        tree
    }
}

pub(crate) fn update_entries(entries: &mut Entries, updates: &[Update]) {
    for update in updates {
        let directory = entries.entry(update.directory).or_default();
        match update.after {
            Some(node) => directory.insert(update.name.clone(), node),
            None => directory.remove(&update.name),
        };
    }
}

/// Applies a write or a resize in full.
pub(crate) fn apply_data(content: &mut Content, change: &Change) {
    match change {
        Change::Write { offset, bytes, .. } => content.write(*offset, bytes),
        Change::Resize { length, .. } => content.resize(*length),
        Change::Entries { .. } | Change::Mode { .. } => {}
    }
}
