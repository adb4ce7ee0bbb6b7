//! Finds the corrupt blocks of an open table and the key range that each one held.
//!
//! A block holds the keys after the previous index separator, up to and including its own.

use bytes::Bytes;

use super::quarantine::Quarantine;
use super::reader::read_footer;
use super::{ADVICE, Table};
use crate::cost::ReadCost;
use crate::error::Error;
use crate::format::partition::Partition;
use crate::format::seal::{self, Handle};
use crate::world::File;

/// Stored damage gives the same checksums in every read. A short or misdirected read rarely does so twice, let alone this often.
const CONFIRMING_READS: usize = 4;

impl<F: File> Table<F> {
    pub(crate) fn quarantine(&self) -> &Quarantine {
        &self.source.quarantine
    }

    /// Checks the checksum of every block in the file, and quarantines those that fail.
    pub(crate) async fn scrub(&self) -> Result<(), Error> {
        let mut start = self.properties().smallest.clone();
        self.quarantine().absorb(read_footer(&self.source).await, &start, &start)?;
        for handle in [self.footer.properties, self.footer.top, self.footer.tombstones] {
            if handle.length_bytes > 0 {
                self.scrub_block(handle, &start, &start).await?;
            }
        }
        let mut number = 0;
        while let Some(handle) = self.top().handle(number) {
            let corrupt = |fault| self.source.corrupt(handle, fault);
            let end = self.key_after(self.top().separator(number).map_err(corrupt)?);
            if let Some(bytes) = self.scrub_block(handle, &start, &end).await? {
                let index = Partition::parse(&bytes).map_err(corrupt)?.index;
                for block in 0..index.count() {
                    let end = self.key_after(index.separator(block).map_err(corrupt)?);
                    self.scrub_block(index.handle(block).map_err(corrupt)?, &start, &end).await?;
                    start = end;
                }
            }
            (start, number) = (end, number + 1);
        }
        self.quarantine().set_suspect(false);
        Ok(())
    }

    /// Reads the quarantined blocks again. Releases those that are intact, because the fault may have been in the read, and confirms
    /// those whose damage stays the same.
    pub(crate) async fn recheck(&self) {
        for gap in self.quarantine().gaps() {
            let handle = Handle { offset: gap.offset, length_bytes: gap.length as u32 };
            let mut faults = Vec::new();
            for _ in 0..if gap.is_confirmed { 1 } else { CONFIRMING_READS } {
                match self.read_again(handle).await {
                    Ok(()) => self.quarantine().release(gap.offset),
                    Err(Error::Corrupt { fault, .. }) if faults.last().is_none_or(|last| *last == fault) => {
                        faults.push(fault);
                        continue;
                    }
                    Err(_) => {}
                }
                break;
            }
            if faults.len() == CONFIRMING_READS {
                self.quarantine().confirm(gap.offset);
            }
        }
    }

    async fn read_again(&self, handle: Handle) -> Result<(), Error> {
        if handle.end() == Some(self.source.file_bytes) {
            return read_footer(&self.source).await.map(drop);
        }
        let sealed = self.source.read(handle, &mut ReadCost::default()).await?;
        let (file, length) = (self.path().to_path_buf(), u64::from(handle.length_bytes));
        let corrupt = |fault| Error::Corrupt { file, offset: handle.offset, length, fault, advice: ADVICE };
        seal::open(self.source.number, handle.offset, &sealed).map(drop).map_err(corrupt)
    }

    async fn scrub_block(&self, handle: Handle, start: &Bytes, end: &Bytes) -> Result<Option<Bytes>, Error> {
        self.quarantine().absorb(self.source.load(handle, &mut ReadCost::default()).await, start, end)
    }

    fn key_after(&self, mut separator: Vec<u8>) -> Bytes {
        separator.push(0);
        Bytes::from(separator).min(self.properties().end.clone())
    }
}
