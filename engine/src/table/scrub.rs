//! Finds the corrupt blocks of an open table and the key range that each one held.
//!
//! A block holds the keys after the previous index separator, up to and including its own.

use bytes::Bytes;

use super::Table;
use super::quarantine::Quarantine;
use super::reader::read_footer;
use crate::cost::ReadCost;
use crate::error::Error;
use crate::format::partition::Partition;
use crate::format::seal::{self, Handle};
use crate::world::File;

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

    /// Reads the quarantined blocks again, and releases those that are intact: the fault may have been in the read.
    pub(crate) async fn recheck(&self) {
        for gap in self.quarantine().gaps() {
            let handle = Handle { offset: gap.offset, length_bytes: gap.length as u32 };
            let is_intact = if gap.offset + gap.length == self.source.file_bytes {
                read_footer(&self.source).await.is_ok()
            } else {
                let sealed = self.source.read(handle, &mut ReadCost::default()).await;
                sealed.is_ok_and(|sealed| seal::open(self.source.number, gap.offset, &sealed).is_ok())
            };
            if is_intact {
                self.quarantine().release(gap.offset);
            }
        }
    }

    async fn scrub_block(&self, handle: Handle, start: &Bytes, end: &Bytes) -> Result<Option<Bytes>, Error> {
        self.quarantine().absorb(self.source.load(handle, &mut ReadCost::default()).await, start, end)
    }

    fn key_after(&self, mut separator: Vec<u8>) -> Bytes {
        separator.push(0);
        Bytes::from(separator).min(self.properties().end.clone())
    }
}
