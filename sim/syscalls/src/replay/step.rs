//! The context in which one call is replayed: where the program ran, the calling thread, and the history so far.
//! The functions in `names` and `data` append to the history through it.

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::PathBuf;

use super::resolve::Resolver;
use super::tasks::Task;
use crate::error::Error;
use crate::history::{Change, History, Kind, NodeId, Scope, SyncCall, Time};
use crate::trace::Call;
use crate::tree::PERMISSIONS;

/// Where a traced program ran. All paths are canonical.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Place {
    /// The directory under test.
    pub root: PathBuf,
    /// The file to which the program writes its acknowledgements. It is outside `root`.
    pub output: PathBuf,
    /// The initial working directory.
    pub cwd: PathBuf,
    /// The initial umask.
    pub umask: u32,
}

impl Place {
    /// The place of a child of this process that starts in `root`.
    pub fn new(root: PathBuf, output: PathBuf) -> Self {
        // The `umask` call cannot read the value without changing it for all threads.
        let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
        let umask = status.lines().find_map(|line| u32::from_str_radix(line.strip_prefix("Umask:")?.trim(), 8).ok());
        Self { cwd: root.clone(), root, output, umask: umask.unwrap_or(0o022) & PERMISSIONS }
    }
}

pub(super) struct Step<'a> {
    pub(super) history: &'a mut History,
    pub(super) place: &'a Place,
    /// The files outside the directory that were opened for writing.
    pub(super) written_outside: &'a mut BTreeSet<PathBuf>,
    pub(super) task: Task,
    pub(super) call: &'a Call,
    /// The call's return value, which is not negative.
    pub(super) returned: usize,
    pub(super) during: Range<Time>,
}

impl Step<'_> {
    pub(super) fn resolver(&self) -> Resolver<'_> {
        Resolver { history: self.history, root: &self.place.root, task: &self.task, call: self.call }
    }

    pub(super) fn push(&mut self, change: Change, is_synchronous: bool) -> Result<(), Error> {
        self.history.push(change, self.during.clone(), is_synchronous)
    }

    pub(super) fn is_file(&self, node: NodeId) -> bool {
        matches!(self.history.nodes[node].kind, Kind::File(_))
    }

    pub(super) fn resize(&mut self, file: NodeId, length: usize) -> Result<(), Error> {
        let old_length = self.history.nodes[file].length;
        if length == old_length || !self.is_file(file) {
            return Ok(());
        }
        self.push(Change::Resize { file, length, old_length }, false)
    }

    pub(super) fn sync(&mut self, scope: Scope) {
        let path = match scope {
            Scope::Data(node) | Scope::Node(node) => Some(self.history.path(node)),
            Scope::Everything => None,
        };
        self.history.syncs.push(SyncCall { scope, call: self.call.name.clone(), path, during: self.during.clone() });
    }
}
