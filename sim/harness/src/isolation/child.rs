//! A forked process that computes some bytes, sends them to its parent, and exits without running the program's exit handlers.
//!
//! It keeps only the standard streams, because it would otherwise hold the file locks, ports and pipes of the parent's other threads.
#![allow(unsafe_code, reason = "the standard library cannot fork without starting another program")]

use std::io::{self, ErrorKind, Write as _};
use std::os::fd::{AsRawFd as _, RawFd};
use std::os::unix::net::UnixStream;
use std::os::unix::process::ExitStatusExt as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitStatus;

/// The status of a Rust program that has panicked.
const PANICKED: i32 = 101;

/// Dropping it kills the process.
pub(super) struct Child {
    id: libc::pid_t,
    has_ended: bool,
}

impl Child {
    pub(super) fn fork(work: &dyn Fn() -> Vec<u8>) -> io::Result<(Self, UnixStream)> {
        let (output, mut input) = UnixStream::pair()?;
        // A campaign writes its progress there after each run, which is when the next one starts.
        let stderr = io::stderr().lock();
        // SAFETY: the child never returns into the parent's code. libc keeps its allocator usable, and the watchdog handles other locks.
        let id = unsafe { libc::fork() };
        if id < 0 {
            return Err(io::Error::last_os_error());
        }
        drop(stderr);
        if id > 0 {
            return Ok((Self { id, has_ended: false }, output));
        }
        let result = catch_unwind(AssertUnwindSafe(|| {
            detach(input.as_raw_fd()).expect("a process can list its descriptors");
            input.write_all(&work()).expect("the parent reads the result");
        }));
        // SAFETY: it only ends the process.
        unsafe { libc::_exit(if result.is_ok() { 0 } else { PANICKED }) }
    }

    pub(super) fn id(&self) -> libc::pid_t {
        self.id
    }

    pub(super) fn wait(&mut self) -> io::Result<ExitStatus> {
        self.has_ended = true;
        let mut status = 0;
        // SAFETY: `status` is valid for writing.
        while unsafe { libc::waitpid(self.id, &mut status, 0) } < 0 {
            let error = io::Error::last_os_error();
            if error.kind() != ErrorKind::Interrupted {
                return Err(error);
            }
        }
        Ok(ExitStatus::from_raw(status))
    }
}

impl Drop for Child {
    fn drop(&mut self) {
        if !self.has_ended {
            // SAFETY: the id is still the child's, because nothing has waited for it.
            unsafe { libc::kill(self.id, libc::SIGKILL) };
            // Its status is known.
            drop(self.wait());
        }
    }
}

/// Makes this process end with its parent, leave no core file, and release every inherited descriptor but `kept`.
fn detach(kept: RawFd) -> io::Result<()> {
    // SAFETY: these calls only change settings of this process.
    unsafe {
        #[cfg(target_os = "linux")]
        libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL);
        libc::setrlimit(libc::RLIMIT_CORE, &libc::rlimit { rlim_cur: 0, rlim_max: 0 });
    }
    let null = std::fs::File::options().read(true).write(true).open("/dev/null")?;
    let entries = std::fs::read_dir(if cfg!(target_os = "linux") { "/proc/self/fd" } else { "/dev/fd" })?;
    let open: Vec<RawFd> = entries.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok()).collect();
    for descriptor in open.into_iter().filter(|descriptor| *descriptor > libc::STDERR_FILENO && *descriptor != kept) {
        // SAFETY: the descriptor stays open, so its owner can still use and close it.
        unsafe { libc::dup2(null.as_raw_fd(), descriptor) };
    }
    Ok(())
}
