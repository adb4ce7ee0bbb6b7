//! The log of writes sent and acknowledged in an embedded benchmark, written as they happen.
//!
//! ```text
//!   sent<TAB>7<TAB>key<TAB>value        before write 7 is made; a batch has several keys with their values
//!   acked<TAB>7<TAB>42                  when it was acknowledged, with the sequence of its last key
//! ```
//!
//! Each line is one write call, so a system call trace shows when each write was acknowledged. Keys and values are text without tabs.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};

use engine::Sequence;

/// Notes that are being written.
pub struct Notes {
    file: File,
    writes: AtomicU64,
}

impl Notes {
    /// Creates the file, or empties it.
    pub fn create(path: &Path) -> io::Result<Self> {
        Ok(Self { file: File::create(path)?, writes: AtomicU64::new(0) })
    }

    /// Records a write before it is made, and returns its number.
    pub(super) fn sent<'a>(&self, changes: impl Iterator<Item = (String, &'a [u8])>) -> u64 {
        let number = self.writes.fetch_add(1, Ordering::Relaxed);
        let mut line = format!("sent\t{number}").into_bytes();
        for (key, value) in changes {
            line.extend_from_slice(format!("\t{key}\t").as_bytes());
            line.extend_from_slice(value);
        }
        self.line(line);
        number
    }

    /// Records a write's acknowledgement.
    pub(super) fn acked(&self, number: u64, sequence: Sequence) {
        self.line(format!("acked\t{number}\t{}", sequence.0).into_bytes());
    }

    fn line(&self, mut line: Vec<u8>) {
        line.push(b'\n');
        if let Err(error) = (&self.file).write_all(&line) {
            // Missing entries would be blamed on the database, so stop.
            panic!("cannot write the --acked file: {error}");
        }
    }
}
