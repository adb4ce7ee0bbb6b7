//! Replays the calls that take a path: opens, changes to directory entries, and changes of mode.
//!
//! Each function fails before it changes the history, so the caller can try it again at the end of the call.

use std::cell::Cell;
use std::ffi::OsString;

use super::resolve::Resolved;
use super::step::Step;
use super::tasks::{Location, OpenFile};
use crate::content::Content;
use crate::error::Error;
use crate::history::{Change, Kind, NodeId, Update};
use crate::trace::{annotation, integer};
use crate::tree::{LinkTarget, PERMISSIONS};

/// A directory and a name in it.
type Entry = (NodeId, OsString);

/// Replays `open`, `openat`, `openat2` or `creat`.
pub(super) fn open(step: &mut Step<'_>) -> Result<OpenFile, Error> {
    let (call, is_at) = (step.call, step.call.name.starts_with("openat"));
    let flags = usize::from(is_at) + 1;
    let has = |flag: &str| match call.name.as_str() {
        "creat" => matches!(flag, "O_CREAT" | "O_TRUNC" | "O_WRONLY"),
        _ => call.has(flags, flag),
    };
    let mode = || match call.name.as_str() {
        "creat" => call.number(1),
        "openat2" => Ok(call.argument(flags).and_then(|how| integer(how.split_once("mode=")?.1)).unwrap_or(0)),
        _ => call.number(flags + 1),
    };
    let shown = annotation(&call.result);
    let mut resolved = step.resolver().argument(flags - 1, is_at, !has("O_NOFOLLOW"))?;
    if let (Some(Location::Outside(_)), Some(shown)) = (&resolved.location, &shown) {
        // A symbolic link outside the directory may lead anywhere, and the kernel's own answer says where.
        resolved = match shown.starts_with(&step.place.root) {
            true => step.resolver().path(Location::Outside("/".into()), shown, false)?,
            false => Resolved { entry: None, location: Some(Location::Outside(shown.clone())) },
        };
    }
    let location = match (resolved.location, resolved.entry) {
        (Some(Location::Outside(path)), _) => {
            if has("O_WRONLY") || has("O_RDWR") {
                step.written_outside.insert(path.clone());
            }
            Location::Outside(path)
        }
        (Some(_), _) if has("O_TMPFILE") => Location::Inside(new_node(step, Kind::File(Content::default()), mode()?)),
        (Some(_), _) if has("O_CREAT") && has("O_EXCL") => return Err(exists(step)),
        (Some(Location::Inside(node)), _) => {
            if has("O_TRUNC") && !has("O_PATH") {
                step.resize(node, 0)?;
            }
            Location::Inside(node)
        }
        (None, Some(entry)) if has("O_CREAT") => {
            let node = new_node(step, Kind::File(Content::default()), mode()?);
            set_entries(step, "creation", [(entry, Some(node))])?;
            Location::Inside(node)
        }
        (None, _) => return Err(step.resolver().missing()),
    };
    let is_synchronous = has("O_SYNC") || has("O_DSYNC");
    Ok(OpenFile { location, offset: Cell::new(0), appends: Cell::new(has("O_APPEND")), is_synchronous })
}

fn new_node(step: &mut Step<'_>, kind: Kind, mode: i64) -> NodeId {
    let umask = step.task.paths.borrow().umask;
    step.history.add_node(kind, permissions(mode) & !umask)
}

pub(super) fn permissions(mode: i64) -> u32 {
    (mode & i64::from(PERMISSIONS)) as u32
}

fn exists(step: &Step<'_>) -> Error {
    step.call.unsupported("it creates a name that already exists")
}

fn set_entries(
    step: &mut Step<'_>,
    verb: &'static str,
    entries: impl IntoIterator<Item = (Entry, Option<NodeId>)>,
) -> Result<(), Error> {
    let update = |((directory, name), after): (Entry, _)| {
        let before = step.history.lookup(directory, &name);
        Update { directory, name, before, after }
    };
    let updates = entries.into_iter().map(update).collect();
    step.push(Change::Entries { verb, updates }, false)
}

/// The entry that a path argument creates; `None` if it is outside the directory.
fn vacant(step: &Step<'_>, index: usize, is_at: bool) -> Result<Option<Entry>, Error> {
    let resolved = step.resolver().argument(index, is_at, false)?;
    if matches!(resolved.location, Some(Location::Inside(_))) { Err(exists(step)) } else { Ok(resolved.entry) }
}

/// The entry and node of a path argument that must exist; `None` if it is outside the directory.
fn occupied(step: &Step<'_>, index: usize, is_at: bool) -> Result<Option<(Entry, NodeId)>, Error> {
    match step.resolver().argument(index, is_at, false)? {
        Resolved { location: Some(Location::Outside(_)), .. } => Ok(None),
        Resolved { location: Some(Location::Inside(node)), entry: Some(entry) } => Ok(Some((entry, node))),
        Resolved { location: Some(_), .. } => {
            Err(step.call.unsupported("it moves or removes the directory under test"))
        }
        Resolved { location: None, .. } => Err(step.resolver().missing()),
    }
}

/// Replays `mkdir`, `symlink`, `mknod`, their `at` forms, or `bind`.
pub(super) fn create(step: &mut Step<'_>) -> Result<(), Error> {
    let (call, is_at) = (step.call, step.call.name.ends_with("at"));
    let first = usize::from(is_at);
    let (index, verb, kind, mode) = match call.name.trim_end_matches("at") {
        "mkdir" => (first, "mkdir", Kind::Directory, call.number(first + 1)?),
        "symlink" => (first + 1, "symlink", Kind::Symlink(LinkTarget::new(&call.path(0)?, &step.place.root)), 0),
        "mknod" if call.has(first + 1, "S_IFREG") => {
            let mode = call.argument(first + 1).and_then(|mode| integer(mode.rsplit('|').next()?));
            (first, "creation", Kind::File(Content::default()), mode.unwrap_or(0))
        }
        "mknod" => (first, "creation", Kind::Special, 0),
        // An abstract socket, `sun_path=@"name"`, has no directory entry.
        _ if call.argument(1).is_some_and(|address| address.contains("sun_path=\"")) => {
            (1, "creation", Kind::Special, 0)
        }
        _ => return Ok(()),
    };
    let Some(entry) = vacant(step, index, is_at)? else { return Ok(()) };
    let node = new_node(step, kind, mode);
    set_entries(step, verb, [(entry, Some(node))])
}

/// Replays `unlink`, `unlinkat` or `rmdir`.
pub(super) fn remove(step: &mut Step<'_>) -> Result<(), Error> {
    let is_at = step.call.name == "unlinkat";
    let Some((entry, node)) = occupied(step, usize::from(is_at), is_at)? else { return Ok(()) };
    let verb = if step.history.is_directory(node) { "rmdir" } else { "unlink" };
    set_entries(step, verb, [(entry, None)])
}

fn imported(step: &Step<'_>) -> Error {
    step.call.unsupported("it brings in a file from outside the directory; create temporary files inside the directory")
}

/// Replays `link` or `linkat`.
pub(super) fn link(step: &mut Step<'_>) -> Result<(), Error> {
    let is_at = step.call.name == "linkat";
    let (from, to) = if is_at { (1, 3) } else { (0, 1) };
    let source = step.resolver().argument(from, is_at, step.call.has(4, "AT_SYMLINK_FOLLOW"))?.location;
    match (source.ok_or_else(|| step.resolver().missing())?, vacant(step, to, is_at)?) {
        (Location::Inside(node), Some(entry)) => set_entries(step, "link", [(entry, Some(node))]),
        (Location::Outside(_), Some(_)) => Err(imported(step)),
        (Location::Inside(_), None) => Err(step.call.unsupported("it creates a hard link outside the directory")),
        (Location::Outside(_), None) => Ok(()),
    }
}

/// Replays `rename`, `renameat` or `renameat2`.
pub(super) fn rename(step: &mut Step<'_>) -> Result<(), Error> {
    let is_at = step.call.name != "rename";
    let (from, to) = if is_at { (1, 3) } else { (0, 1) };
    let (source, target) = (occupied(step, from, is_at)?, step.resolver().argument(to, is_at, false)?);
    let replaced = target.location.and_then(|location| location.node());
    let exchanges = step.call.has(4, "RENAME_EXCHANGE");
    match (source, target.entry) {
        (None, None) if replaced.is_none() => Ok(()),
        (None, _) => Err(imported(step)),
        (Some(_), None) if exchanges => Err(imported(step)),
        (Some((from, _)), None) => set_entries(step, "removal", [(from, None)]),
        (Some(_), Some(_)) if step.call.has(4, "RENAME_WHITEOUT") => {
            Err(step.call.unsupported("it creates a whiteout"))
        }
        // Renaming one hard link of a file to another does nothing.
        (Some((_, node)), Some(_)) if replaced == Some(node) => Ok(()),
        (Some((from, node)), Some(to)) if exchanges => {
            set_entries(step, "exchange", [(from, replaced), (to, Some(node))])
        }
        (Some((from, node)), Some(to)) => set_entries(step, "rename", [(from, None), (to, Some(node))]),
    }
}

/// The node that a call names by a descriptor, or by a path after an optional descriptor; `None` if it is outside.
pub(super) fn subject(step: &Step<'_>) -> Result<Option<NodeId>, Error> {
    let (resolver, name) = (step.resolver(), step.call.name.as_str());
    let is_at = name.starts_with("fchmodat");
    if name.starts_with('f') && !is_at {
        return resolver.node(0);
    }
    let location = resolver.argument(usize::from(is_at), is_at, !name.starts_with('l'))?.location;
    Ok(location.ok_or_else(|| resolver.missing())?.node())
}

/// Replays a `chmod` or a `setxattr` in any of their forms.
pub(super) fn set_attribute(step: &mut Step<'_>) -> Result<(), Error> {
    let (call, Some(node)) = (step.call, subject(step)?) else { return Ok(()) };
    let mode = if call.name.contains("chmod") {
        permissions(call.number(if call.name.starts_with("fchmodat") { 2 } else { 1 })?)
    } else if let Some(mode) = mode_of_acl(&call.bytes(1)?, &call.bytes(2)?) {
        mode
    } else {
        step.history.notes.insert("The workload sets extended attributes. Crash states have none.".into());
        return Ok(());
    };
    if mode == step.history.mode(node, |_| true) { Ok(()) } else { step.push(Change::Mode { node, mode }, false) }
}

/// The mode that an access ACL of three entries stands for. `cp -p` and `sed -i` set modes in this way.
fn mode_of_acl(name: &[u8], value: &[u8]) -> Option<u32> {
    // A 4-byte version, then 8 bytes each for owner, group and others, with the permissions at offset 2.
    let is_plain = name == b"system.posix_acl_access" && value.len() == 28;
    is_plain.then(|| value[4..].chunks(8).fold(0, |mode, entry| (mode << 3) | u32::from(entry[2] & 7)))
}
