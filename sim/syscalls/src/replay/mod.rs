//! Replays a trace into a [`History`].
//!
//! ```text
//!   start of a call   changes to files take effect, and may be on the disk from here on; close and fork take effect
//!   end of a call     a new descriptor, mapping or program image appears
//! ```
//!
//! The trace does not order calls that overlap. A call that is impossible at its start, such as the open of a file that another
//! thread is about to create, is tried again at its end. A call that cannot be modelled is an error, never skipped.

mod data;
mod names;
mod resolve;
mod step;
mod tasks;

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::rc::Rc;

pub use self::step::Place;
use self::step::Step;
use self::tasks::{Location, OpenFile, Paths, Task};
use crate::error::Error;
use crate::history::{History, ROOT, Time};
use crate::trace::Call;

/// The number of files outside the directory that a note names.
const OUTSIDE_NAMED_MAX: usize = 3;

impl History {
    /// Appends the calls of one trace, recorded with [`strace`](crate::trace::strace).
    ///
    /// # Errors
    ///
    /// Fails if a call cannot be modelled or a limit is exceeded. The history must not be used afterwards.
    pub fn replay(&mut self, calls: &[Call], place: &Place) -> Result<(), Error> {
        self.runs += 1;
        let run = self.runs;
        let mut events = Vec::new();
        for (index, call) in calls.iter().enumerate() {
            // `close` releases the descriptor even if it fails.
            let has_effect = call.returned().is_some_and(|value| value >= 0) || call.name == "close";
            if has_effect {
                let end = Time { run, line: call.ended.unwrap_or(call.begun), is_end: true };
                events.push((Time { run, line: call.begun, is_end: false }, end, index));
                events.push((end, end, index));
            } else if is_asynchronous_setup(call) {
                self.notes
                    .insert(format!("{} was made to fail, because asynchronous I/O cannot be traced.", call.name));
            }
        }
        events.sort_unstable();
        let mut replay = Replay::new(calls, place);
        for (now, end, index) in events {
            replay.event(self, &calls[index], now, end)?;
        }
        self.notes.extend(replay.outside_note());
        Ok(())
    }
}

fn is_asynchronous_setup(call: &Call) -> bool {
    matches!(call.name.as_str(), "io_setup" | "io_uring_setup")
}

struct Replay<'a> {
    place: &'a Place,
    tasks: BTreeMap<i64, Task>,
    /// The files of the opens in progress, by the line on which the call began.
    opening: BTreeMap<u32, OpenFile>,
    /// The calls to try again at their end, by the line on which they began.
    deferred: BTreeSet<u32>,
    written_outside: BTreeSet<PathBuf>,
}

impl<'a> Replay<'a> {
    fn new(calls: &[Call], place: &'a Place) -> Self {
        let cwd = if place.cwd == place.root { Location::Inside(ROOT) } else { Location::Outside(place.cwd.clone()) };
        let first =
            calls.first().map(|call| (call.thread, Task::first(call.thread, Paths { cwd, umask: place.umask })));
        Self {
            place,
            tasks: first.into_iter().collect(),
            opening: BTreeMap::new(),
            deferred: BTreeSet::new(),
            written_outside: BTreeSet::new(),
        }
    }

    /// Handles the start or the end of a call.
    fn event(&mut self, history: &mut History, call: &Call, now: Time, end: Time) -> Result<(), Error> {
        let task = self.tasks.get(&call.thread).cloned();
        let task = task.ok_or_else(|| call.unsupported("the trace does not show how this thread was created"))?;
        let returned = call.returned().and_then(|value| usize::try_from(value).ok()).unwrap_or(0);
        let (place, written_outside) = (self.place, &mut self.written_outside);
        let mut step = Step { history, place, written_outside, task, call, returned, during: now..end };
        if !now.is_end || self.deferred.remove(&call.begun) {
            match begin(&mut step, &mut self.tasks) {
                Ok(opened) => self.opening.extend(opened.map(|file| (call.begun, file))),
                Err(Error::Unsupported { .. }) if now.line < end.line => drop(self.deferred.insert(call.begun)),
                Err(error) => return Err(error),
            }
        }
        if !now.is_end {
            return Ok(());
        }
        let returned = call.returned().unwrap_or(-1);
        if let Some(file) = self.opening.remove(&call.begun) {
            step.task.set(returned, Some(Rc::new(file)), call.mentions("O_CLOEXEC"));
        }
        match call.name.as_str() {
            "dup" | "dup2" | "dup3" | "fcntl" | "ioctl" => step.task.control(call, returned)?,
            "mmap" | "mremap" => data::memory(&mut step)?,
            "execve" | "execveat" => drop(self.tasks.insert(step.task.process, step.task.after_exec())),
            _ => {}
        }
        Ok(())
    }

    fn outside_note(&self) -> Option<String> {
        let is_data = |path: &&PathBuf| {
            let is_virtual = path.starts_with("/proc") || path.starts_with("/dev") && !path.starts_with("/dev/shm");
            path.is_absolute() && !is_virtual && path.parent() != self.place.output.parent()
        };
        let files: Vec<String> =
            self.written_outside.iter().filter(is_data).map(|path| path.display().to_string()).collect();
        let more = if files.len() > OUTSIDE_NAMED_MAX { ", ..." } else { "" };
        let named = files[..files.len().min(OUTSIDE_NAMED_MAX)].join(", ");
        (!files.is_empty())
            .then(|| format!("Files outside the directory were opened for writing, and are not tested: {named}{more}"))
    }
}

/// Applies the part of a call that takes effect at its start. Returns the file that it opens.
fn begin(step: &mut Step<'_>, tasks: &mut BTreeMap<i64, Task>) -> Result<Option<OpenFile>, Error> {
    let call = step.call;
    match call.name.as_str() {
        "open" | "openat" | "openat2" | "creat" => return names::open(step).map(Some),
        "mkdir" | "mkdirat" | "symlink" | "symlinkat" | "mknod" | "mknodat" | "bind" => names::create(step)?,
        "unlink" | "unlinkat" | "rmdir" => names::remove(step)?,
        "link" | "linkat" => names::link(step)?,
        "rename" | "renameat" | "renameat2" => names::rename(step)?,
        "chmod" | "fchmod" | "fchmodat" | "fchmodat2" | "setxattr" | "lsetxattr" | "fsetxattr" => {
            names::set_attribute(step)?;
        }
        "truncate" | "ftruncate" => {
            if let Some(file) = names::subject(step)? {
                step.resize(file, call.size(1)?)?;
            }
        }
        "read" | "readv" | "preadv2" | "lseek" => data::seek(step)?,
        "write" | "writev" | "pwrite64" | "pwritev" | "pwritev2" => data::write(step)?,
        "copy_file_range" | "splice" | "sendfile" => data::copy(step)?,
        "ioctl" if call.has(1, "FICLONE") => data::clone_file(step)?,
        "ioctl" if call.has(1, "FICLONERANGE") && step.resolver().node(0)?.is_some() => {
            return Err(call.unsupported("FICLONERANGE is not supported"));
        }
        "fallocate" => data::fallocate(step)?,
        "fsync" | "fdatasync" | "sync" | "syncfs" | "sync_file_range" => data::sync(step)?,
        "munmap" | "mprotect" | "msync" => data::memory(step)?,
        "chroot" | "pivot_root" | "mount" => return Err(call.unsupported("it changes what paths refer to")),
        _ if is_asynchronous_setup(call) => return Err(call.unsupported("asynchronous I/O cannot be traced")),
        _ => update_task(step, tasks)?,
    }
    Ok(None)
}

/// Applies the calls that change only the calling thread, or create one.
fn update_task(step: &Step<'_>, tasks: &mut BTreeMap<i64, Task>) -> Result<(), Error> {
    let (call, task) = (step.call, &step.task);
    match call.name.as_str() {
        "close" => call.number(0).into_iter().for_each(|descriptor| task.set(descriptor, None, false)),
        "close_range" => {
            let task = task.unshared(false, call.has(2, "CLOSE_RANGE_UNSHARE"));
            task.close_range(call)?;
            tasks.insert(call.thread, task);
        }
        "fork" | "vfork" | "clone" | "clone3" => {
            tasks.extend(call.returned().map(|child| (child, task.child(child, call))));
        }
        "unshare" => {
            let paths = call.has(0, "CLONE_FS") || call.has(0, "CLONE_NEWNS");
            tasks.insert(call.thread, task.unshared(paths, call.has(0, "CLONE_FILES")));
        }
        "chdir" | "fchdir" => {
            let resolver = step.resolver();
            let cwd = match call.name.as_str() {
                "chdir" => resolver.argument(0, false, true)?.location.ok_or_else(|| resolver.missing())?,
                _ => resolver.descriptor(0)?,
            };
            task.paths.borrow_mut().cwd = cwd;
        }
        "umask" => task.paths.borrow_mut().umask = names::permissions(call.number(0)?),
        _ => {}
    }
    Ok(())
}
