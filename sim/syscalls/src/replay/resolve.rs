//! Resolves the paths and descriptors in a call's arguments, as the kernel did when the call ran.
//!
//! Inside the directory, names and symbolic links come from the history. Outside it, paths are resolved textually, except for the
//! links to descriptors in `/proc` and `/dev/fd`.

use std::ffi::OsString;
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;

use super::tasks::{Location, OpenFile, Task};
use crate::error::Error;
use crate::history::{History, Kind, NodeId, ROOT};
use crate::trace::{Call, annotation};

/// Linux follows at most this many symbolic links in one path.
const SYMLINKS_MAX: usize = 40;

/// The result of resolving a path.
#[derive(Debug)]
pub(super) struct Resolved {
    /// The directory and name of the last component, if it is an entry in the directory under test.
    pub(super) entry: Option<(NodeId, OsString)>,
    /// `None` if that entry does not exist.
    pub(super) location: Option<Location>,
}

/// The context in which one call's arguments are resolved.
pub(super) struct Resolver<'a> {
    pub(super) history: &'a History,
    pub(super) root: &'a Path,
    pub(super) task: &'a Task,
    pub(super) call: &'a Call,
}

impl Resolver<'_> {
    /// The open file of a descriptor argument; `None` for an untracked descriptor outside the directory.
    pub(super) fn open_file(&self, index: usize) -> Result<Option<Rc<OpenFile>>, Error> {
        let shown = self.call.argument(index).and_then(annotation);
        if shown.as_ref().is_some_and(|shown| shown.is_relative()) {
            // A pipe or a socket.
            return Ok(None);
        }
        let file = self.task.file(self.call.number(index)?);
        let is_tracked = file.as_ref().is_some_and(|file| matches!(file.location, Location::Inside(_)));
        if !is_tracked && shown.is_some_and(|shown| shown.starts_with(self.root)) {
            return Err(self.call.unsupported("the descriptor's origin is unknown; it may have come through a socket"));
        }
        Ok(file)
    }

    /// The node of a descriptor argument, if it is in the directory.
    pub(super) fn node(&self, index: usize) -> Result<Option<NodeId>, Error> {
        Ok(self.open_file(index)?.and_then(|file| file.location.node()))
    }

    /// The location of a descriptor argument, or of `AT_FDCWD`.
    pub(super) fn descriptor(&self, index: usize) -> Result<Location, Error> {
        let text = self.call.argument(index).unwrap_or_default();
        if text.starts_with("AT_FDCWD") {
            return Ok(self.task.paths.borrow().cwd.clone());
        }
        match (self.node(index)?, annotation(text)) {
            (Some(node), _) => Ok(Location::Inside(node)),
            (None, Some(shown)) => Ok(Location::Outside(shown)),
            (None, None) => {
                let file = self.open_file(index)?.ok_or_else(|| self.call.unsupported("unknown descriptor"))?;
                Ok(file.location.clone())
            }
        }
    }

    /// Resolves a path argument. If `is_at`, it is relative to the descriptor in the preceding argument.
    pub(super) fn argument(&self, index: usize, is_at: bool, follows: bool) -> Result<Resolved, Error> {
        let path = self.call.path(index)?;
        let start = match is_at && path.is_relative() {
            true => self.descriptor(index - 1)?,
            false => self.task.paths.borrow().cwd.clone(),
        };
        self.path(start, &path, follows)
    }

    /// Resolves `path` from `start`. `follows` says whether a symbolic link in the last component is followed.
    pub(super) fn path(&self, start: Location, path: &Path, follows: bool) -> Result<Resolved, Error> {
        let mut resolved = Resolved { entry: None, location: Some(start) };
        let (mut rest, mut symlinks) = (path.to_path_buf(), 0);
        loop {
            let mut components = rest.components();
            let Some(component) = components.next() else { return Ok(resolved) };
            let here = resolved.location.ok_or_else(|| self.missing())?;
            resolved = self.step(here.clone(), component);
            rest = components.as_path().to_path_buf();
            if let Some(Location::Inside(node)) = resolved.location
                && let Kind::Symlink(target) = &self.history.nodes[node].kind
                && (follows || !rest.as_os_str().is_empty())
            {
                symlinks += 1;
                if symlinks > SYMLINKS_MAX {
                    return Err(self.call.unsupported("too many levels of symbolic links"));
                }
                rest = target.below(self.root).components().chain(rest.components()).collect();
                resolved = Resolved { entry: None, location: Some(here) };
            }
        }
    }

    fn step(&self, here: Location, component: Component<'_>) -> Resolved {
        let location = match (here, component) {
            (_, Component::RootDir | Component::Prefix(_)) => self.outside("/".into()),
            (here, Component::CurDir) => here,
            (Location::Inside(directory), Component::Normal(name)) => {
                let location = self.history.lookup(directory, name).map(Location::Inside);
                return Resolved { entry: Some((directory, name.into())), location };
            }
            (Location::Inside(directory), Component::ParentDir) => match &self.history.nodes[directory].name {
                Some((parent, _)) => Location::Inside(*parent),
                None => self.outside(self.root.parent().unwrap_or(self.root).into()),
            },
            (Location::Outside(path), Component::Normal(name)) => self.outside(path.join(name)),
            (Location::Outside(path), Component::ParentDir) => self.outside(path.parent().unwrap_or(&path).into()),
        };
        Resolved { entry: None, location: Some(location) }
    }

    /// The location of an absolute path whose parent is outside the directory.
    fn outside(&self, path: PathBuf) -> Location {
        if path == self.root {
            return Location::Inside(ROOT);
        }
        self.process_link(&path).unwrap_or(Location::Outside(path))
    }

    /// Follows `/proc/self/cwd`, `/proc/self/fd/N` and their aliases.
    fn process_link(&self, path: &Path) -> Option<Location> {
        let own_ids = [self.task.process.to_string(), self.call.thread.to_string()];
        let is_own = |id: &str| matches!(id, "self" | "thread-self") || own_ids.iter().any(|own| own == id);
        let parts: Vec<&str> = path.to_str()?.split('/').collect();
        let descriptor = match parts[..] {
            ["", "proc", id, "cwd"] if is_own(id) => return Some(self.task.paths.borrow().cwd.clone()),
            ["", "proc", id, "fd", descriptor] if is_own(id) => descriptor,
            ["", "dev", "fd", descriptor] => descriptor,
            _ => return None,
        };
        Some(self.task.file(descriptor.parse().ok()?)?.location.clone())
    }

    pub(super) fn missing(&self) -> Error {
        self.call.unsupported("it succeeds on a file that no recorded call created")
    }
}
