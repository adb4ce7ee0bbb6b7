//! Replays the calls that move bytes or file offsets, the syncs, and memory mappings.
//!
//! Stores through a mapping are invisible, so a file with a shared writable mapping is only marked as such.

use std::fs::File;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::Arc;

use super::step::Step;
use super::tasks::{Location, OpenFile};
use crate::content::Content;
use crate::error::Error;
use crate::history::{Change, NodeId, Scope};
use crate::limits;
use crate::trace::{annotation, integer};

/// Mappings cover whole pages, which have at least this size.
const PAGE_BYTES: usize = 4096;

/// Replays `read`, `readv`, `preadv2` or `lseek`.
pub(super) fn seek(step: &Step<'_>) -> Result<(), Error> {
    let Some(file) = step.task.file(step.call.number(0)?) else { return Ok(()) };
    match step.call.name.as_str() {
        "lseek" => file.offset.set(step.returned),
        "preadv2" if step.call.number(3)? != -1 => {}
        _ => advance(&file, step.returned),
    }
    Ok(())
}

fn advance(file: &OpenFile, bytes: usize) {
    file.offset.set(file.offset.get().saturating_add(bytes));
}

/// Replays `write` in any of its forms.
pub(super) fn write(step: &mut Step<'_>) -> Result<(), Error> {
    let call = step.call;
    // An offset of -1 makes `pwritev2` use the file offset.
    let position = if call.name.starts_with('p') { usize::try_from(call.number(3)?).ok() } else { None };
    store(step, 0, position, |step| {
        let mut bytes = call.bytes(1)?;
        if bytes.len() < step.returned {
            return Err(call.unsupported("the trace has fewer bytes than were written"));
        }
        bytes.truncate(step.returned);
        Ok(bytes)
    })
}

/// Writes to the descriptor in argument `index`. `bytes` is called only if the target is the output or a modelled file.
fn store(
    step: &mut Step<'_>,
    index: usize,
    position: Option<usize>,
    bytes: impl FnOnce(&Step<'_>) -> Result<Vec<u8>, Error>,
) -> Result<(), Error> {
    if step.call.argument(index).and_then(annotation).is_some_and(|shown| shown == step.place.output) {
        let bytes = bytes(step)?;
        step.history.outputs.push((step.during.start, bytes));
        return Ok(());
    }
    let Some(open) = step.resolver().open_file(index)? else { return Ok(()) };
    let Some(file) = open.location.node().filter(|node| step.is_file(*node)) else { return Ok(()) };
    let bytes = bytes(step)?;
    let has = |flag| step.call.name == "pwritev2" && step.call.has(4, flag);
    // On Linux, O_APPEND overrides the position of a `pwrite`.
    let appends = open.appends.get() && !has("RWF_NOAPPEND") || has("RWF_APPEND");
    let offset = if appends { step.history.nodes[file].length } else { position.unwrap_or(open.offset.get()) };
    let is_synchronous = open.is_synchronous || has("RWF_SYNC") || has("RWF_DSYNC");
    if position.is_none() && !bytes.is_empty() {
        open.offset.set(offset.saturating_add(bytes.len()));
    }
    push_write(step, file, offset, bytes, is_synchronous)
}

fn push_write(step: &mut Step<'_>, file: NodeId, offset: usize, bytes: Vec<u8>, syncs: bool) -> Result<(), Error> {
    if bytes.is_empty() {
        return Ok(());
    }
    limits::length(offset.saturating_add(bytes.len()))?;
    let old_length = step.history.nodes[file].length;
    step.push(Change::Write { file, offset, bytes: Arc::new(bytes), old_length }, syncs)
}

/// Replays `copy_file_range`, `splice` or `sendfile`.
pub(super) fn copy(step: &mut Step<'_>) -> Result<(), Error> {
    // An offset is passed by pointer: `[4096]`, or `NULL` for the file offset.
    let pointed = |index| usize::try_from(integer(step.call.argument(index)?.strip_prefix('[')?)?).ok();
    let (from, from_position, to, to_position) = match step.call.name.as_str() {
        "sendfile" => (1, pointed(2), 0, None),
        _ => (0, pointed(1), 2, pointed(3)),
    };
    let source = step.resolver().open_file(from)?;
    if step.returned > 0 {
        store(step, to, to_position, |step| {
            let source = source.as_deref().ok_or_else(|| unknown_source(step))?;
            load(step, source, from_position.unwrap_or(source.offset.get()), step.returned)
        })?;
    }
    if let (Some(source), None) = (source, from_position) {
        advance(&source, step.returned);
    }
    Ok(())
}

/// Replays the `FICLONE` ioctl, with which `cp` copies a whole file on Btrfs and XFS.
pub(super) fn clone_file(step: &mut Step<'_>) -> Result<(), Error> {
    store(step, 0, Some(0), |step| {
        let source = step.resolver().open_file(2)?.ok_or_else(|| unknown_source(step))?;
        let length = match &source.location {
            Location::Inside(file) => step.history.nodes[*file].length,
            Location::Outside(path) => path.metadata().map_err(|_| unknown_source(step))?.len() as usize,
        };
        load(step, &source, 0, length)
    })
}

fn unknown_source(step: &Step<'_>) -> Error {
    step.call.unsupported("it copies bytes that are not in the trace, from a pipe or a file that has changed since")
}

/// The bytes that the kernel copied from `source`.
fn load(step: &Step<'_>, source: &OpenFile, offset: usize, length: usize) -> Result<Vec<u8>, Error> {
    limits::data("the data written", length)?;
    let bytes = match &source.location {
        Location::Inside(file) => step.history.read(*file, offset..offset.saturating_add(length)),
        Location::Outside(path) if step.written_outside.contains(path) || !path.is_file() => None,
        Location::Outside(path) => {
            let mut bytes = vec![0; length];
            File::open(path).and_then(|file| file.read_exact_at(&mut bytes, offset as u64)).ok().map(|()| bytes)
        }
    };
    bytes.ok_or_else(|| unknown_source(step))
}

pub(super) fn fallocate(step: &mut Step<'_>) -> Result<(), Error> {
    let (call, Some(file)) = (step.call, step.resolver().node(0)?) else { return Ok(()) };
    let (offset, length) = (call.size(2)?, step.history.nodes[file].length);
    let mut end = offset.saturating_add(call.size(3)?);
    if call.has(1, "FALLOC_FL_KEEP_SIZE") {
        end = end.min(length);
    }
    limits::length(end)?;
    let mut flags = call.argument(1).unwrap_or_default().split('|');
    match flags.find(|flag| !matches!(*flag, "0" | "FALLOC_FL_ALLOCATE_RANGE" | "FALLOC_FL_KEEP_SIZE")) {
        None => step.resize(file, end.max(length)),
        Some("FALLOC_FL_PUNCH_HOLE" | "FALLOC_FL_ZERO_RANGE") => {
            for range in data_within(&step.history.content(file), offset..end) {
                push_write(step, file, range.start, vec![0; range.len()], false)?;
            }
            step.resize(file, end.max(length))
        }
        Some(flag) => Err(call.unsupported(format!("{flag} is not supported"))),
    }
}

/// The parts of `range` that are not holes already.
fn data_within(content: &Content, range: Range<usize>) -> Vec<Range<usize>> {
    let mut parts: Vec<Range<usize>> = Vec::new();
    let clipped = content.extents().map(|extent| extent.start.max(range.start)..extent.end.min(range.end));
    for part in clipped.filter(|part| !part.is_empty()) {
        match parts.last_mut() {
            Some(last) if last.end == part.start => last.end = part.end,
            _ => parts.push(part),
        }
    }
    parts
}

/// Replays `fsync`, `fdatasync`, `sync`, `syncfs` or `sync_file_range`.
pub(super) fn sync(step: &mut Step<'_>) -> Result<(), Error> {
    // A `syncfs` of any descriptor counts: the file system may be the same where the program really runs.
    if matches!(step.call.name.as_str(), "sync" | "syncfs") {
        if step.call.name == "syncfs" && step.resolver().node(0)?.is_none() {
            let note = "A syncfs of a file outside the directory counts as a sync of it. That holds only if both are on one file system.";
            step.history.notes.insert(note.into());
        }
        step.sync(Scope::Everything);
        return Ok(());
    }
    let Some(node) = step.resolver().node(0)? else { return Ok(()) };
    match step.call.name.as_str() {
        "fsync" => step.sync(Scope::Node(node)),
        "fdatasync" => step.sync(Scope::Data(node)),
        _ => {
            let note = "sync_file_range does not count as a sync: it flushes neither metadata nor the disk's cache.";
            step.history.notes.insert(note.into());
        }
    }
    Ok(())
}

fn pages(start: usize, length: usize) -> Range<usize> {
    start..start.saturating_add(length.div_ceil(PAGE_BYTES).saturating_mul(PAGE_BYTES))
}

/// Replays `mmap`, `munmap`, `mremap`, `mprotect` or `msync`.
pub(super) fn memory(step: &mut Step<'_>) -> Result<(), Error> {
    let call = step.call;
    if call.name == "mmap" {
        let addresses = pages(step.returned, call.size(1)?);
        step.task.unmap(&addresses);
        let is_shared = call.has(3, "MAP_SHARED") || call.has(3, "MAP_SHARED_VALIDATE");
        if is_shared
            && !call.has(3, "MAP_ANONYMOUS")
            && let Some(file) = step.resolver().node(4)?
        {
            step.task.map(addresses, file);
            step.history.mapped.extend(call.has(2, "PROT_WRITE").then_some(file));
        }
        return Ok(());
    }
    // A null address is printed as `NULL`.
    let addresses = pages(call.size(0).unwrap_or(0), call.size(1)?);
    let files = step.task.mapped(&addresses);
    match call.name.as_str() {
        "munmap" => step.task.unmap(&addresses),
        "mremap" => {
            step.task.unmap(&addresses);
            let moved = pages(step.returned, call.size(2)?);
            files.into_iter().for_each(|file| step.task.map(moved.clone(), file));
        }
        "mprotect" if call.has(2, "PROT_WRITE") => step.history.mapped.extend(files),
        // The whole file counts as synced, which can hide a finding but not cause one.
        "msync" if call.has(2, "MS_SYNC") => files.into_iter().for_each(|file| step.sync(Scope::Data(file))),
        _ => {}
    }
    Ok(())
}
