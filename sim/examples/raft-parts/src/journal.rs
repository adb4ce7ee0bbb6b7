//! One append-only file of records.
//!
//! ```text
//!   a line of the file:   CRC-32, and a JSON list of records         the first torn line and all later ones are dropped at the next start
//! ```

use std::io;

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_harness::{BlockingFile, Host};

pub struct Journal {
    file: BlockingFile,
    length: u64,
}

fn line_of(json: &[u8]) -> Vec<u8> {
    [format!("{:08x}", crc32fast::hash(json)).as_bytes(), json, b"\n"].concat()
}

impl Journal {
    /// Also returns its records, which are then durable.
    pub fn open<R: DeserializeOwned>(host: &Host) -> io::Result<(Self, Vec<R>)> {
        let mut journal = Self { file: host.file("raft"), length: 0 };
        let mut bytes = vec![0; journal.file.length()? as usize];
        journal.file.read_exact_at(&mut bytes, 0)?;
        let mut records = Vec::new();
        for line in bytes.split_inclusive(|byte| *byte == b'\n') {
            let Some(json) = line.get(8..line.len() - 1).filter(|json| line_of(json) == line) else { break };
            records.extend(serde_json::from_slice::<Vec<R>>(json)?);
            journal.length += line.len() as u64;
        }
        journal.file.set_len(journal.length)?;
        journal.sync()?;
        Ok((journal, records))
    }

    /// A crash keeps all of these records or none.
    pub fn append(&mut self, records: &[impl Serialize]) -> io::Result<()> {
        let line = line_of(&serde_json::to_vec(records)?);
        self.file.write_all_at(&line, self.length)?;
        self.length += line.len() as u64;
        Ok(())
    }

    pub fn sync(&self) -> io::Result<()> {
        self.file.sync()
    }
}
