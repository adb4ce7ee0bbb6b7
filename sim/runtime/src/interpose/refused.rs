//! The functions of libc that would have a real effect. In a run they fail with `EPERM`, and are reported by name.
//!
//! Real files can be read, because configurations, certificates and time zones are. That is reported too.

use std::ffi::CStr;

use libc::{c_char, c_int, c_uint, c_void};

use crate::escapes::{self, Escape};

const FILES: &str = "`std::fs` and other real files are not simulated; use `stormglass_tokio::fs` or `Host::file`";
const SOCKETS: &str =
    "`std::net`, `tokio::net` and other real sockets are not simulated; use `stormglass_tokio::net` or the `Host`";
const THREADS: &str = "threads are not simulated; spawn a task";
const PROGRAMS: &str = "`std::process` and `tokio::process` are not simulated";

type Text = *const c_char;
type Opaque = *mut c_void;

/// `text` must be null or a C string, as below.
unsafe fn read(text: Text) -> String {
    // SAFETY: see above.
    if text.is_null() { String::new() } else { unsafe { CStr::from_ptr(text) }.to_string_lossy().into_owned() }
}

unsafe fn refuse(rule: &'static str, function: &str, argument: Text) -> Option<c_int> {
    // SAFETY: the argument is the caller's, and `errno` is this thread's.
    unsafe {
        escapes::report(Escape::Refused { rule, call: &format!("{function}({})", read(argument)) });
        *libc::__errno_location() = libc::EPERM;
    }
    Some(-1)
}

unsafe fn check_open(path: Text, flags: c_int) -> Option<c_int> {
    // SAFETY: the path is the caller's.
    let name = unsafe { read(path) };
    if ["/dev/null", "/dev/stdout", "/dev/stderr"].contains(&name.as_str()) {
        return None;
    }
    if flags & (libc::O_WRONLY | libc::O_RDWR | libc::O_CREAT | libc::O_TRUNC) != 0 {
        // SAFETY: the same.
        return unsafe { refuse(FILES, "open", path) };
    }
    // The standard library reads these for the number of processors, and others for a backtrace.
    if !name.starts_with("/proc/self/") && !name.starts_with("/sys/fs/cgroup") && !std::thread::panicking() {
        escapes::report(Escape::Uncovered(&format!("the real file `{name}`, which was read")));
    }
    None
}

unsafe fn check_stream(path: Text, mode: Text) -> Option<Opaque> {
    // SAFETY: both are the caller's.
    let refused =
        unsafe { check_open(path, if read(mode).contains(['w', 'a', '+']) { libc::O_RDWR } else { libc::O_RDONLY }) };
    refused.map(|_| std::ptr::null_mut())
}

const NONE: Text = std::ptr::null();

replace! {
    fn open(path: Text, flags: c_int; mode: c_uint) -> c_int { check_open(path, flags) }
    fn open64(path: Text, flags: c_int; mode: c_uint) -> c_int { check_open(path, flags) }
    fn openat(base: c_int, path: Text, flags: c_int; mode: c_uint) -> c_int { check_open(path, flags) }
    fn openat64(base: c_int, path: Text, flags: c_int; mode: c_uint) -> c_int { check_open(path, flags) }
    fn fopen(path: Text, mode: Text) -> Opaque { check_stream(path, mode) }
    fn fopen64(path: Text, mode: Text) -> Opaque { check_stream(path, mode) }
    fn opendir(path: Text) -> Opaque { check_stream(path, NONE) }
    fn mkdir(path: Text, mode: c_uint) -> c_int { refuse(FILES, "mkdir", path) }
    fn mkdirat(base: c_int, path: Text, mode: c_uint) -> c_int { refuse(FILES, "mkdir", path) }
    fn rmdir(path: Text) -> c_int { refuse(FILES, "rmdir", path) }
    fn unlink(path: Text) -> c_int { refuse(FILES, "unlink", path) }
    fn unlinkat(base: c_int, path: Text, flags: c_int) -> c_int { refuse(FILES, "unlink", path) }
    fn rename(path: Text, new: Text) -> c_int { refuse(FILES, "rename", path) }
    fn renameat(base: c_int, path: Text, new_base: c_int, new: Text) -> c_int { refuse(FILES, "rename", path) }
    fn link(path: Text, new: Text) -> c_int { refuse(FILES, "link", new) }
    fn linkat(base: c_int, path: Text, new_base: c_int, new: Text, flags: c_int) -> c_int { refuse(FILES, "link", new) }
    fn symlink(path: Text, new: Text) -> c_int { refuse(FILES, "symlink", new) }
    fn chmod(path: Text, mode: c_uint) -> c_int { refuse(FILES, "chmod", path) }
    fn fsync(file: c_int) -> c_int { refuse(FILES, "fsync", NONE) }
    fn fdatasync(file: c_int) -> c_int { refuse(FILES, "fdatasync", NONE) }

    fn socket(domain: c_int, kind: c_int, protocol: c_int) -> c_int { refuse(SOCKETS, "socket", NONE) }
    fn getaddrinfo(host: Text, service: Text, hints: Opaque, result: Opaque) -> c_int {
        refuse(SOCKETS, "getaddrinfo", host).and(Some(libc::EAI_SYSTEM))
    }

    fn pthread_create(thread: Opaque, attributes: Opaque, start: Opaque, argument: Opaque) -> c_int {
        refuse(THREADS, "pthread_create", NONE).and(Some(libc::EPERM))
    }

    fn fork() -> c_int { refuse(PROGRAMS, "fork", NONE) }
    fn posix_spawn(id: Opaque, path: Text, actions: Opaque, attributes: Opaque, arguments: Opaque, variables: Opaque) -> c_int {
        refuse(PROGRAMS, "posix_spawn", path).and(Some(libc::EPERM))
    }
    fn posix_spawnp(id: Opaque, path: Text, actions: Opaque, attributes: Opaque, arguments: Opaque, variables: Opaque) -> c_int {
        refuse(PROGRAMS, "posix_spawn", path).and(Some(libc::EPERM))
    }
}
