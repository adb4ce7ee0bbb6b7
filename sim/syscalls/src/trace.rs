//! Parses `strace -f -xx -y` output into calls with start and end positions.
//!
//! ```text
//!   8830  pwritev(12, [{iov_base="\x53\x47", iov_len=2}], 1, 0 <unfinished ...>     begun on line 1
//!   8828  fdatasync(9)                      = 0                                   begun and ended on line 2
//!   8830  <... pwritev resumed>)            = 2                                   ended on line 3
//! ```
//!
//! strace stops a thread at the entry and exit of each call and logs the stop before resuming it. If one thread acts on the result
//! of another thread's call, the end of that call therefore precedes the action in the trace: line order respects causality. With
//! `-xx`, every string byte is hex-escaped, so string contents cannot be mistaken for syntax.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::ffi::OsStringExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::error::Error;

/// The calls that affect files, descriptors, offsets, paths or mappings. `?` marks those that some architectures lack.
const TRACED: &str = "trace=?open,openat,?openat2,?creat,close,?close_range,?dup,?dup2,dup3,fcntl,ioctl,lseek,read,readv,\
    preadv2,write,writev,pwrite64,pwritev,pwritev2,?truncate,ftruncate,fallocate,copy_file_range,sendfile,splice,fsync,\
    fdatasync,sync,syncfs,?sync_file_range,?rename,?renameat,renameat2,?link,linkat,?symlink,symlinkat,?unlink,unlinkat,\
    ?rmdir,?mkdir,mkdirat,?mknod,mknodat,bind,?chmod,fchmod,fchmodat,?fchmodat2,setxattr,lsetxattr,fsetxattr,umask,chdir,\
    fchdir,?fork,?vfork,clone,?clone3,unshare,execve,execveat,mmap,munmap,mremap,mprotect,msync,chroot,pivot_root,mount,\
    io_setup,?io_uring_setup";

/// Reads matter only for the file offset, so their buffers are not logged.
const RAW: &str = "raw=read,readv,preadv2";

/// Asynchronous I/O is invisible to strace. Most programs fall back to ordinary calls if the kernel lacks it.
const INJECTED: &str = "inject=io_setup,?io_uring_setup:error=ENOSYS";

/// A longer buffer would exceed the trace limit anyway.
const STRING_BYTES: usize = crate::limits::TRACE_BYTES / 4;

/// An strace command that logs to `trace` what [`History::replay`](crate::History::replay) needs. Append the program and its
/// arguments.
pub fn strace(trace: &Path) -> Command {
    let mut command = Command::new("strace");
    command.args(["-f", "-xx", "-y", "-s", &STRING_BYTES.to_string(), "-e", TRACED, "-e", RAW, "-e", INJECTED, "-o"]);
    command.arg(trace);
    command
}

/// A system call.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Call {
    /// The thread that made it.
    pub thread: i64,
    /// The line on which it began, from 1.
    pub begun: u32,
    /// The line on which it ended; `None` if the thread ended first.
    pub ended: Option<u32>,
    /// Its name.
    pub name: String,
    /// The raw argument list, with hex-escaped strings.
    arguments: String,
    /// The raw text after ` = `; empty if it did not return.
    pub result: String,
}

impl Call {
    /// The return value: -1 for an error, `None` if the call did not return.
    pub fn returned(&self) -> Option<i64> {
        integer(&self.result)
    }

    /// The quoted strings in all arguments: paths and buffers.
    ///
    /// # Errors
    ///
    /// Fails if a string is truncated or not hex-escaped.
    pub fn strings(&self) -> Result<Vec<Vec<u8>>, Error> {
        self.strings_in(&self.arguments)
    }

    fn strings_in(&self, mut rest: &str) -> Result<Vec<Vec<u8>>, Error> {
        let mut found = Vec::new();
        while let Some((_, after)) = rest.split_once('"') {
            let (digits, after) = after.split_once('"').ok_or_else(|| self.unsupported("unterminated string"))?;
            if after.starts_with("...") {
                return Err(self.unsupported("strace truncated a string"));
            }
            found.push(unescaped(digits).ok_or_else(|| self.unsupported("a string is not hex-escaped"))?);
            rest = after;
        }
        Ok(found)
    }

    /// The raw text of an argument. Arguments are separated by top-level commas.
    pub fn argument(&self, index: usize) -> Option<&str> {
        let mut depth = 0_usize;
        let is_separator = |char: char| {
            match char {
                '[' | '{' | '(' => depth += 1,
                ']' | '}' | ')' => depth = depth.saturating_sub(1),
                _ => {}
            }
            char == ',' && depth == 0
        };
        self.arguments.split(is_separator).nth(index).map(str::trim)
    }

    /// An argument that is a number or a descriptor.
    pub(crate) fn number(&self, index: usize) -> Result<i64, Error> {
        let number = self.argument(index).and_then(integer);
        number.ok_or_else(|| self.unsupported(format!("argument {} is not a number", index + 1)))
    }

    /// An argument that is an offset, a length or an address.
    pub(crate) fn size(&self, index: usize) -> Result<usize, Error> {
        let size = usize::try_from(self.number(index)?);
        size.map_err(|_| self.unsupported(format!("argument {} is negative", index + 1)))
    }

    /// The bytes of all strings in an argument.
    pub(crate) fn bytes(&self, index: usize) -> Result<Vec<u8>, Error> {
        Ok(self.strings_in(self.argument(index).unwrap_or_default())?.concat())
    }

    /// An argument that is a path; empty if it is `NULL`.
    pub(crate) fn path(&self, index: usize) -> Result<PathBuf, Error> {
        Ok(OsString::from_vec(self.bytes(index)?).into())
    }

    /// Whether an argument contains a symbolic constant.
    pub(crate) fn has(&self, index: usize, flag: &str) -> bool {
        self.argument(index).is_some_and(|text| words(text).any(|word| word == flag))
    }

    /// Whether any argument contains a symbolic constant.
    pub(crate) fn mentions(&self, flag: &str) -> bool {
        words(&self.arguments).any(|word| word == flag)
    }

    pub(crate) fn unsupported(&self, reason: impl Into<String>) -> Error {
        Error::Unsupported { line: self.begun, call: self.name.clone(), reason: reason.into() }
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|char: char| !char.is_ascii_alphanumeric() && char != '_')
}

/// The leading C integer literal of `text`.
pub(crate) fn integer(text: &str) -> Option<i64> {
    let text = text.split([' ', '<', ',', ']', '}']).next()?;
    match text.strip_prefix("0x") {
        // Raw arguments are unsigned, so -1 appears as 0xffffffffffffffff.
        Some(digits) => u64::from_str_radix(digits, 16).ok().map(u64::cast_signed),
        None if text.starts_with('0') => i64::from_str_radix(text, 8).ok(),
        None => text.parse().ok(),
    }
}

/// What `strace -y` appends to a descriptor, as in `12</d/wal.log>` or `4<pipe:[7]>`.
pub fn annotation(text: &str) -> Option<PathBuf> {
    let (_, rest) = text.split_once('<')?;
    let (target, _) = rest.rsplit_once('>')?;
    Some(unescaped(target).map_or_else(|| target.into(), |bytes| OsString::from_vec(bytes).into()))
}

/// A line of a trace for people: printable ASCII is not escaped.
pub(crate) fn readable(line: &str) -> String {
    let mut parts = line.split("\\x");
    let mut text = parts.next().unwrap_or_default().to_string();
    for part in parts {
        match part.split_at_checked(2).and_then(|(digits, rest)| Some((u8::from_str_radix(digits, 16).ok()?, rest))) {
            Some((byte @ b' '..=b'~', rest)) if !b"\"\\".contains(&byte) => {
                text.extend([char::from(byte)].into_iter().chain(rest.chars()))
            }
            _ => text.extend(["\\x", part]),
        }
    }
    text
}

/// Decodes `\x41\x42` to `AB`.
fn unescaped(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: u8| char::from(byte).to_digit(16);
    let decoded = text.as_bytes().chunks(4).map(|escape| match escape {
        [b'\\', b'x', high, low] => u8::try_from(digit(*high)? * 16 + digit(*low)?).ok(),
        _ => None,
    });
    decoded.collect()
}

/// All calls of a trace, in the order in which they began. Signals and exits are left out.
///
/// # Errors
///
/// Fails on a line that is not strace output: skipping it could hide a sync.
pub fn parse(text: &str) -> Result<Vec<Call>, Error> {
    let mut calls: Vec<Call> = Vec::new();
    // For each thread, the index of its unfinished call.
    let mut unfinished: BTreeMap<i64, usize> = BTreeMap::new();
    for (text, line) in text.lines().zip(1..).filter(|(text, _)| !text.trim().is_empty()) {
        let malformed = || Error::Unsupported { line, call: "unknown".into(), reason: "not strace output".into() };
        let (thread, rest) = text.trim_start().split_once(' ').ok_or_else(malformed)?;
        let (thread, rest) = (thread.parse().map_err(|_| malformed())?, rest.trim_start());
        if let Some(caller) = rest.strip_prefix("+++ superseded by execve in pid ") {
            // A thread that calls execve returns with the id of its process.
            if let Some(index) = integer(caller).and_then(|caller| unfinished.remove(&caller)) {
                unfinished.insert(thread, index);
            }
        } else if let Some(resumed) = rest.strip_prefix("<... ") {
            let (name, tail) = resumed.split_once(" resumed>").ok_or_else(malformed)?;
            let (arguments, result) = split_result(tail);
            match unfinished.remove(&thread).map(|index| &mut calls[index]).filter(|call| call.name == name) {
                Some(call) => {
                    call.arguments.push_str(arguments);
                    (call.result, call.ended) = (result.to_string(), Some(line));
                }
                None if integer(result).is_none() => {}
                None => return Err(malformed()),
            }
        } else if !rest.starts_with("+++") && !rest.starts_with("---") {
            let call = begin(thread, line, rest).ok_or_else(malformed)?;
            if call.ended.is_none() {
                unfinished.insert(thread, calls.len());
            }
            calls.push(call);
        }
    }
    Ok(calls)
}

/// Parses the line on which a call begins.
fn begin(thread: i64, line: u32, text: &str) -> Option<Call> {
    let (name, rest) = text.split_once('(')?;
    // strace prints `???` for the call of a thread that was killed as it entered the kernel.
    if name.is_empty() || !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'?')) {
        return None;
    }
    // The marker is `<unfinished ...>`, `<detached ...>` or `<pid changed to 7 ...>`.
    let ((arguments, result), ended) = match rest.strip_suffix(" ...>") {
        Some(marked) => ((marked.rsplit_once('<')?.0.trim_end(), ""), None),
        None => (split_result(rest), Some(line)),
    };
    Some(Call { thread, begun: line, ended, name: name.into(), arguments: arguments.into(), result: result.into() })
}

/// Splits `12, 0)     = 0` into arguments and result.
fn split_result(text: &str) -> (&str, &str) {
    let Some((arguments, result)) = text.rsplit_once(" = ") else { return (text, "") };
    let arguments = arguments.trim_end();
    (arguments.strip_suffix(')').unwrap_or(arguments), result.trim())
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn calls(text: &str) -> Vec<Call> {
        parse(text).expect("the trace is well-formed")
    }

    #[test]
    fn an_interrupted_call_is_joined_with_its_result() {
        let calls = calls(
            "7  pwritev(12, [{iov_base=\"\\x61\\x2c\", iov_len=2}, {iov_base=\"\\x29\", iov_len=1}], 2, 40 <unfinished ...>\n\
             8  openat(AT_FDCWD, \"\\x2f\\x64\", O_RDWR|O_CREAT|O_EXCL, 0666) = -1 EEXIST (File exists)\n\
             7  <... pwritev resumed>)          = 3\n\
             7  --- SIGTERM {si_signo=SIGTERM} ---\n\
             7  fdatasync(12 <unfinished ...>\n\
             7  +++ killed by SIGKILL +++\n",
        );
        let shape: Vec<_> = calls.iter().map(|call| (&*call.name, call.begun, call.ended, call.returned())).collect();
        let expected =
            [("pwritev", 1, Some(3), Some(3)), ("openat", 2, Some(2), Some(-1)), ("fdatasync", 5, None, None)];
        assert_eq!(shape, expected);
        assert_eq!(calls[0].bytes(1).ok(), Some(b"a,)".to_vec()));
        assert_eq!((calls[0].number(3).ok(), calls[1].number(3).ok()), (Some(40), Some(0o666)));
        assert!(calls[1].has(2, "O_CREAT") && !calls[1].has(2, "O_RD"));
    }

    #[test]
    fn an_annotated_descriptor_has_a_number_and_a_path() {
        let calls = calls("7 openat(AT_FDCWD<\\x2f>, \"\\x64\", O_RDWR) = 11<\\x2f\\x64>(deleted)\n");
        assert_eq!((calls[0].returned(), annotation(&calls[0].result)), (Some(11), Some("/d".into())));
    }

    #[test]
    fn an_execve_in_a_thread_returns_in_the_main_thread() {
        let calls = calls(
            "8 execve(\"\\x61\", [], 0x1 <pid changed to 7 ...>\n7 +++ superseded by execve in pid 8 +++\n\
             7 <... execve resumed>) = 0\n",
        );
        assert_eq!((calls[0].thread, calls[0].returned()), (8, Some(0)));
    }

    #[test]
    fn truncated_strings_and_foreign_lines_are_errors() {
        let calls = calls("7 write(3, \"\\x61\"..., 9) = 9\n7 write(3, \"a\", 1) = 1\n");
        assert_matches!(calls[0].strings(), Err(Error::Unsupported { line: 1, .. }));
        assert_matches!(calls[1].strings(), Err(Error::Unsupported { line: 2, .. }));
        assert_matches!(parse("7 sync() = 0\nhello world\n"), Err(Error::Unsupported { line: 2, .. }));
    }
}
