//! The bytes of a file, without its holes.
//!
//! Only pages that are not all zeros are stored, and copies share them. A file therefore costs what was written to it, whatever its
//! length.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::sync::{Arc, OnceLock};

use rustix::fs::{SeekFrom, seek};
use rustix::io::Errno;
use xxhash_rust::xxh3::Xxh3;

const PAGE_BYTES: usize = 4096;

/// The most bytes in one read or write of a real file.
const CHUNK_BYTES: usize = 1 << 20;

#[derive(Debug, Default)]
pub(crate) struct Content {
    length: usize,
    /// By offset. The bytes beyond `length` are zeros.
    pages: BTreeMap<usize, Arc<[u8; PAGE_BYTES]>>,
    /// What [`Self::contiguous`] has returned.
    contiguous: OnceLock<Vec<u8>>,
}

impl Clone for Content {
    fn clone(&self) -> Self {
        Self { length: self.length, pages: self.pages.clone(), contiguous: OnceLock::new() }
    }
}

impl PartialEq for Content {
    fn eq(&self, other: &Self) -> bool {
        self.length == other.length && self.pages == other.pages
    }
}

impl Eq for Content {}

impl Content {
    pub(crate) fn len(&self) -> usize {
        self.length
    }

    /// The ranges that are not holes, page by page.
    pub(crate) fn extents(&self) -> impl Iterator<Item = Range<usize>> {
        self.pages.keys().map(|offset| *offset..self.length.min(offset + PAGE_BYTES))
    }

    pub(crate) fn data_bytes(&self) -> usize {
        self.pages.len() * PAGE_BYTES
    }

    pub(crate) fn resize(&mut self, length: usize) {
        self.contiguous.take();
        if length < self.length {
            let boundary = length.next_multiple_of(PAGE_BYTES);
            self.pages.split_off(&boundary);
            self.write(length, &[0; PAGE_BYTES][..boundary - length]);
        }
        self.length = length;
    }

    /// Writes `bytes`, and extends the file if they end beyond it.
    pub(crate) fn write(&mut self, mut offset: usize, mut bytes: &[u8]) {
        self.contiguous.take();
        while !bytes.is_empty() {
            let within = offset % PAGE_BYTES;
            let (part, rest) = bytes.split_at(bytes.len().min(PAGE_BYTES - within));
            let page = self.pages.entry(offset - within).or_insert_with(|| Arc::new([0; PAGE_BYTES]));
            Arc::make_mut(page)[within..within + part.len()].copy_from_slice(part);
            if **page == [0; PAGE_BYTES] {
                self.pages.remove(&(offset - within));
            }
            offset += part.len();
            bytes = rest;
            self.length = self.length.max(offset);
        }
    }

    /// The bytes in `range`; zeros beyond the end.
    pub(crate) fn read(&self, range: Range<usize>) -> Vec<u8> {
        let mut bytes = vec![0; range.len()];
        for (offset, page) in self.pages.range(range.start - range.start % PAGE_BYTES..range.end) {
            let start = range.start.max(*offset);
            let end = range.end.min(offset + PAGE_BYTES);
            bytes[start - range.start..end - range.start].copy_from_slice(&page[start - offset..end - offset]);
        }
        bytes
    }

    /// All bytes, holes included.
    pub(crate) fn contiguous(&self) -> &[u8] {
        self.contiguous.get_or_init(|| self.read(0..self.length))
    }

    pub(crate) fn hash(&self, hasher: &mut Xxh3) {
        hasher.update(&self.length.to_le_bytes());
        hasher.update(&self.pages.len().to_le_bytes());
        for (offset, page) in &self.pages {
            hasher.update(&offset.to_le_bytes());
            hasher.update(&page[..]);
        }
    }

    /// Reads a real file of this length. `None` if it has more than `most_bytes` of data.
    pub(crate) fn load(file: &File, length: usize, most_bytes: usize) -> io::Result<Option<Self>> {
        let mut content = Self { length, ..Self::default() };
        let mut buffer = vec![0; length.min(CHUNK_BYTES)];
        let mut offset = 0;
        while offset < length {
            offset = match seek(file, SeekFrom::Data(offset as u64)) {
                Ok(data) => (data as usize).min(length),
                // Only a hole is left.
                Err(Errno::NXIO) => break,
                Err(_) => offset,
            };
            let chunk = &mut buffer[..CHUNK_BYTES.min(length - offset)];
            file.read_exact_at(chunk, offset as u64)?;
            content.write(offset, chunk);
            offset += chunk.len();
            if content.data_bytes() > most_bytes {
                return Ok(None);
            }
        }
        Ok(Some(content))
    }

    /// Writes into an empty real file.
    pub(crate) fn store(&self, file: &File) -> io::Result<()> {
        file.set_len(self.length as u64)?;
        let mut extents = self.extents().peekable();
        while let Some(mut run) = extents.next() {
            while let Some(next) = extents.next_if(|next| next.start == run.end && run.len() < CHUNK_BYTES) {
                run.end = next.end;
            }
            file.write_all_at(&self.read(run.clone()), run.start as u64)?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use rand::{RngExt, SeedableRng};
    use rand_chacha::ChaCha8Rng;

    use super::*;

    #[test]
    fn it_behaves_like_a_vector_and_survives_a_real_file() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let mut content = Content::default();
        let mut expected = Vec::new();
        for _ in 0..300 {
            let offset = rng.random_range(0..6 * PAGE_BYTES);
            if rng.random_ratio(1, 4) {
                content.resize(offset);
                expected.resize(offset, 0);
            } else {
                let bytes = vec![rng.random_range(0..2_u8); rng.random_range(1..3 * PAGE_BYTES)];
                content.write(offset, &bytes);
                expected.resize(expected.len().max(offset + bytes.len()), 0);
                expected[offset..offset + bytes.len()].copy_from_slice(&bytes);
            }
            assert_eq!(content.contiguous(), expected);
            let file = tempfile::tempfile().expect("a temporary file");
            content.store(&file).expect("the file is written");
            assert_eq!(Content::load(&file, expected.len(), usize::MAX).expect("it is read"), Some(content.clone()));
        }
    }
}
