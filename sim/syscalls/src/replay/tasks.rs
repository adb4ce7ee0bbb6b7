//! The kernel's per-thread state, shared as `clone` shares it: descriptor table, working directory and umask, and mappings.
//!
//! ```text
//!   thread ─▶ descriptor table ─▶ open file (target, offset, flags)      dup and fork share the open file
//! ```

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::ops::Range;
use std::path::PathBuf;
use std::rc::Rc;

use crate::error::Error;
use crate::history::NodeId;
use crate::trace::Call;

/// A file or directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Location {
    Inside(NodeId),
    /// Not in the directory under test; the path is absolute.
    Outside(PathBuf),
}

/// An open file description.
#[derive(Debug)]
pub(super) struct OpenFile {
    pub(super) location: Location,
    pub(super) offset: Cell<usize>,
    pub(super) appends: Cell<bool>,
    /// `O_SYNC` or `O_DSYNC`.
    pub(super) is_synchronous: bool,
}

#[derive(Debug, Clone)]
struct Descriptor {
    file: Rc<OpenFile>,
    closes_on_exec: bool,
}

/// The state that `CLONE_FS` shares.
#[derive(Debug, Clone)]
pub(super) struct Paths {
    pub(super) cwd: Location,
    pub(super) umask: u32,
}

/// A shared mapping of a file in the directory.
#[derive(Debug, Clone)]
struct Mapping {
    addresses: Range<usize>,
    file: NodeId,
}

/// A thread. Clones refer to the same state.
#[derive(Debug, Clone)]
pub(super) struct Task {
    pub(super) process: i64,
    pub(super) paths: Rc<RefCell<Paths>>,
    descriptors: Rc<RefCell<BTreeMap<i64, Descriptor>>>,
    mappings: Rc<RefCell<Vec<Mapping>>>,
}

fn shared_or_copied<T: Clone>(state: &Rc<RefCell<T>>, is_shared: bool) -> Rc<RefCell<T>> {
    if is_shared { Rc::clone(state) } else { Rc::new(RefCell::new(state.borrow().clone())) }
}

impl Task {
    pub(super) fn first(process: i64, paths: Paths) -> Self {
        Self { process, paths: Rc::new(RefCell::new(paths)), descriptors: Rc::default(), mappings: Rc::default() }
    }

    /// The thread or process `id` that a `fork`, `vfork` or `clone` creates.
    pub(super) fn child(&self, id: i64, call: &Call) -> Self {
        Self {
            process: if call.mentions("CLONE_THREAD") { self.process } else { id },
            paths: shared_or_copied(&self.paths, call.mentions("CLONE_FS")),
            descriptors: shared_or_copied(&self.descriptors, call.mentions("CLONE_FILES")),
            mappings: shared_or_copied(&self.mappings, call.mentions("CLONE_VM")),
        }
    }

    pub(super) fn unshared(&self, paths: bool, descriptors: bool) -> Self {
        Self {
            paths: shared_or_copied(&self.paths, !paths),
            descriptors: shared_or_copied(&self.descriptors, !descriptors),
            ..self.clone()
        }
    }

    pub(super) fn after_exec(&self) -> Self {
        let task = Self { mappings: Rc::default(), ..self.unshared(false, true) };
        task.descriptors.borrow_mut().retain(|_, descriptor| !descriptor.closes_on_exec);
        task
    }

    pub(super) fn file(&self, descriptor: i64) -> Option<Rc<OpenFile>> {
        self.descriptors.borrow().get(&descriptor).map(|descriptor| Rc::clone(&descriptor.file))
    }

    /// Sets a descriptor. `None` stands for a closed one, and for pipes and sockets, which are not tracked.
    pub(super) fn set(&self, descriptor: i64, file: Option<Rc<OpenFile>>, closes_on_exec: bool) {
        let mut descriptors = self.descriptors.borrow_mut();
        match file {
            Some(file) => descriptors.insert(descriptor, Descriptor { file, closes_on_exec }),
            None => descriptors.remove(&descriptor),
        };
    }

    /// Applies a successful `dup`, `dup2`, `dup3`, `fcntl` or `ioctl`.
    pub(super) fn control(&self, call: &Call, returned: i64) -> Result<(), Error> {
        let descriptor = call.number(0)?;
        let file = self.file(descriptor);
        match (call.name.as_str(), call.argument(1).unwrap_or_default()) {
            ("dup2", _) if returned == descriptor => {}
            ("dup" | "dup2" | "dup3", _) => self.set(returned, file, call.has(2, "O_CLOEXEC")),
            (_, "F_DUPFD") => self.set(returned, file, false),
            (_, "F_DUPFD_CLOEXEC") => self.set(returned, file, true),
            (_, "F_SETFD") => self.set(descriptor, file, call.has(2, "FD_CLOEXEC")),
            (_, "FIOCLEX") => self.set(descriptor, file, true),
            (_, "FIONCLEX") => self.set(descriptor, file, false),
            // Linux ignores O_SYNC and O_DSYNC here.
            (_, "F_SETFL") => file.iter().for_each(|file| file.appends.set(call.has(2, "O_APPEND"))),
            _ => {}
        }
        Ok(())
    }

    pub(super) fn close_range(&self, call: &Call) -> Result<(), Error> {
        // The upper bound is often the largest unsigned value, which strace may print as `~0U` or -1.
        let range = call.number(0)?..=call.number(1).ok().filter(|last| *last >= 0).unwrap_or(i64::MAX);
        let only_marks = call.has(2, "CLOSE_RANGE_CLOEXEC");
        self.descriptors.borrow_mut().retain(|number, descriptor| {
            descriptor.closes_on_exec |= range.contains(number);
            only_marks || !range.contains(number)
        });
        Ok(())
    }

    pub(super) fn map(&self, addresses: Range<usize>, file: NodeId) {
        self.mappings.borrow_mut().push(Mapping { addresses, file });
    }

    pub(super) fn unmap(&self, addresses: &Range<usize>) {
        let mut mappings = self.mappings.borrow_mut();
        let remains = mappings.drain(..).flat_map(|Mapping { addresses: old, file }| {
            let parts = [old.start..old.end.min(addresses.start), old.start.max(addresses.end)..old.end];
            parts.into_iter().filter(|part| !part.is_empty()).map(move |addresses| Mapping { addresses, file })
        });
        *mappings = remains.collect();
    }

    /// The files that are mapped at any of these addresses.
    pub(super) fn mapped(&self, addresses: &Range<usize>) -> Vec<NodeId> {
        let overlaps =
            |mapping: &&Mapping| mapping.addresses.start < addresses.end && addresses.start < mapping.addresses.end;
        self.mappings.borrow().iter().filter(overlaps).map(|mapping| mapping.file).collect()
    }
}

impl Location {
    pub(super) fn node(&self) -> Option<NodeId> {
        if let Self::Inside(node) = self { Some(*node) } else { None }
    }
}
