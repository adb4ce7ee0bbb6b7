//! Files of JSON lines that grow by appending, so that an interrupted run keeps its results.
//! A last line that was cut short is ignored, and removed by the next append.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::failed_at;
use crate::Failed;

/// The entries of those files that exist, in order.
pub(super) fn read<T: DeserializeOwned>(paths: &[&Path]) -> Result<Vec<T>, Failed> {
    let mut entries = Vec::new();
    for path in paths.iter().filter(|path| path.exists()) {
        let bytes = fs::read(path).map_err(failed_at(path))?;
        for (line, number) in bytes.split_inclusive(|byte| *byte == b'\n').zip(1..) {
            match serde_json::from_slice(line) {
                Ok(entry) => entries.push(entry),
                Err(_) if !line.ends_with(b"\n") => {}
                Err(error) => {
                    let remedy = "remove the line, or use another --out";
                    return Err(Failed::usage(format!("{}:{number}: {error}: {remedy}", path.display())));
                }
            }
        }
    }
    Ok(entries)
}

pub(super) fn lines(entries: impl IntoIterator<Item: Serialize>) -> String {
    entries.into_iter().map(|entry| serde_json::to_string(&entry).expect("it serializes to JSON") + "\n").collect()
}

pub(super) fn append(path: &Path, entries: impl IntoIterator<Item: Serialize>) -> Result<(), Failed> {
    let append = || -> io::Result<()> {
        let mut file = OpenOptions::new().create(true).append(true).open(path)?;
        file.lock()?;
        file.set_len(fs::read(path)?.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last as u64 + 1))?;
        file.write_all(lines(entries).as_bytes())
    };
    append().map_err(failed_at(path))
}
