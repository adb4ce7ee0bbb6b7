//! Index blocks: sorted separator keys and block handles, searched in place.
//!
//! ```text
//!   ┌────────┬─────────┬─────────┬─────┬────────────────┬───────────────┬────────────┬───────────┐
//!   │ prefix │ entry 0 │ entry 1 │ ... │ begin u32 each │ base offset   │ prefix     │ count u32 │
//!   │        │         │         │     │ (of the entry) │ u64           │ length u32 │           │
//!   └────────┴─────────┴─────────┴─────┴────────────────┴───────────────┴────────────┴───────────┘
//!   entry = suffix length varint │ suffix │ block offset - base varint │ block length varint
//!
//!   last key of a block  <=  separator = prefix + suffix  <  first key of the next block
//! ```
//!
//! A key belongs to the first block whose separator is greater than or equal to it. If adjacent blocks contain versions of the same
//! key, that key is the separator and the right-hand inequality becomes an equality. Each partition indexes its data blocks. The top
//! index has the same format, indexes the partitions and stays in memory.

use std::ops::Range;

use bytes::{Buf, BufMut, BytesMut};

use super::Fault;
use super::seal::Handle;
use super::varint;

const FOOTER_BYTES: usize = 16;

/// Builds an index from separators and handles.
#[derive(Debug, Default)]
pub(crate) struct IndexBuilder {
    /// All separators, concatenated.
    separators: Vec<u8>,
    /// Each separator's end offset and block handle.
    entries: Vec<(usize, Handle)>,
}

impl IndexBuilder {
    /// Adds the next block.
    pub(crate) fn add(&mut self, separator: &[u8], handle: Handle) {
        self.separators.extend_from_slice(separator);
        self.entries.push((self.separators.len(), handle));
    }

    /// Blocks so far.
    pub(crate) fn count(&self) -> usize {
        self.entries.len()
    }

    /// The approximate encoded size, ignoring prefix compression.
    pub(crate) fn estimated_bytes(&self) -> usize {
        self.separators.len() + 10 * self.entries.len() + FOOTER_BYTES
    }

    /// The separator of the last block.
    pub(crate) fn last_separator(&self) -> &[u8] {
        match self.entries.len() {
            0 => &[],
            count => self.separator(count - 1),
        }
    }

    /// Appends the index and begins a new one.
    pub(crate) fn finish(&mut self, buffer: &mut BytesMut) {
        let begin = buffer.len();
        let prefix = shared_bytes(self.separator(0), self.last_separator());
        buffer.put_slice(&self.separator(0)[..prefix]);
        let base = self.entries.first().map_or(0, |(_, handle)| handle.offset);
        let mut begins = Vec::with_capacity(self.entries.len());
        for (number, &(_, handle)) in self.entries.iter().enumerate() {
            begins.push(u32::try_from(buffer.len() - begin).expect("an index stays far below 4 GiB"));
            let suffix = &self.separator(number)[prefix..];
            varint::put_u64(buffer, suffix.len() as u64);
            buffer.put_slice(suffix);
            varint::put_u64(buffer, handle.offset - base);
            varint::put_u64(buffer, u64::from(handle.length_bytes));
        }
        let count = begins.len() as u32;
        begins.into_iter().for_each(|begin| buffer.put_u32_le(begin));
        buffer.put_u64_le(base);
        buffer.put_u32_le(prefix as u32);
        buffer.put_u32_le(count);
        self.separators.clear();
        self.entries.clear();
    }

    fn separator(&self, number: usize) -> &[u8] {
        let begin = if number == 0 { 0 } else { self.entries[number - 1].0 };
        let end = self.entries.get(number).map_or(begin, |(end, _)| *end);
        &self.separators[begin..end]
    }
}

/// The length of the common prefix. Compares eight bytes at a time, because searches call this for every key they visit.
#[inline]
pub(crate) fn shared_bytes(left: &[u8], right: &[u8]) -> usize {
    let (left_words, left_rest) = left.as_chunks::<8>();
    let (right_words, right_rest) = right.as_chunks::<8>();
    let mut shared = 0;
    for (left, right) in left_words.iter().zip(right_words) {
        let difference = u64::from_le_bytes(*left) ^ u64::from_le_bytes(*right);
        if difference != 0 {
            return shared + difference.trailing_zeros() as usize / 8;
        }
        shared += 8;
    }
    // One side has no full words left, so fewer than eight bytes remain to compare.
    let left_rest = if left_words.len() > right_words.len() { &left[shared..] } else { left_rest };
    let right_rest = if right_words.len() > left_words.len() { &right[shared..] } else { right_rest };
    shared + left_rest.iter().zip(right_rest).take_while(|(left, right)| left == right).count()
}

/// A short separator that is at or after `last` and before `next`. If the keys are equal, returns that key.
pub(crate) fn separator<'a>(last: &'a [u8], next: &'a [u8]) -> &'a [u8] {
    // A prefix of `next` longer than the common prefix sorts after `last`, and before `next` unless it equals `next`.
    let shorter = &next[..(shared_bytes(last, next) + 1).min(next.len())];
    if shorter.len() < last.len() && shorter > last && shorter < next { shorter } else { last }
}

/// A zero-copy view of an index.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Index<'a> {
    prefix: &'a [u8],
    /// Prefix and entries.
    entries: &'a [u8],
    begins: &'a [u8],
    base: u64,
}

impl<'a> Index<'a> {
    pub(crate) fn parse(bytes: &'a [u8]) -> Result<Self, Fault> {
        const WHAT: Fault = Fault::MalformedBlock { what: "invalid index" };
        let (body, mut footer) =
            bytes.split_last_chunk::<FOOTER_BYTES>().map(|(body, footer)| (body, &footer[..])).ok_or(WHAT)?;
        let base = footer.get_u64_le();
        let prefix_bytes = footer.get_u32_le() as usize;
        let begins_bytes = (footer.get_u32_le() as usize).checked_mul(4).ok_or(WHAT)?;
        let entries_bytes = body.len().checked_sub(begins_bytes).ok_or(WHAT)?;
        let (entries, begins) = body.split_at(entries_bytes);
        let prefix = entries.get(..prefix_bytes).ok_or(WHAT)?;
        Ok(Self { prefix, entries, begins, base })
    }

    /// The number of indexed blocks.
    pub(crate) fn count(&self) -> usize {
        self.begins.len() / 4
    }

    /// The number of the first block whose separator is at or after `key`; the block count if there is none.
    pub(crate) fn find(&self, key: &[u8]) -> Result<usize, Fault> {
        let (head, rest) = key.split_at(key.len().min(self.prefix.len()));
        match head.cmp(self.prefix) {
            std::cmp::Ordering::Less => return Ok(0),
            std::cmp::Ordering::Greater => return Ok(self.count()),
            std::cmp::Ordering::Equal => {}
        }
        self.find_between(0..self.count(), rest)
    }

    /// Like `find` within `blocks`, for a key with the shared prefix stripped. Returns `blocks.end` if there is no match.
    pub(crate) fn find_between(&self, blocks: Range<usize>, rest: &[u8]) -> Result<usize, Fault> {
        let (mut low, mut high) = (blocks.start, blocks.end);
        while low < high {
            let middle = low.midpoint(high);
            if self.suffix(middle)? < rest { low = middle + 1 } else { high = middle }
        }
        Ok(low)
    }

    /// The prefix shared by all separators.
    pub(crate) fn prefix(&self) -> &'a [u8] {
        self.prefix
    }

    /// The separator of block `number` without the shared prefix.
    pub(crate) fn suffix(&self, number: usize) -> Result<&'a [u8], Fault> {
        Ok(self.suffix_and_end(number)?.0)
    }

    /// The handle of block `number`. Its end offset is checked for overflow.
    pub(crate) fn handle(&self, number: usize) -> Result<Handle, Fault> {
        let mut position = self.suffix_and_end(number)?.1;
        let relative = varint::read_u64(self.entries, &mut position);
        let length_bytes = varint::read_u32(self.entries, &mut position);
        let handle = relative.and_then(|relative| self.base.checked_add(relative)).zip(length_bytes);
        let handle = handle.map(|(offset, length_bytes)| Handle { offset, length_bytes });
        handle
            .filter(|handle| handle.end().is_some())
            .ok_or(Fault::MalformedBlock { what: "invalid block handle in the index" })
    }

    /// Whether `key` is the separator of block `number`, in which case its versions may continue in the next block.
    pub(crate) fn separator_is(&self, number: usize, key: &[u8]) -> Result<bool, Fault> {
        Ok(key.strip_prefix(self.prefix) == Some(self.suffix(number)?))
    }

    /// The full separator of block `number`.
    pub(crate) fn separator(&self, number: usize) -> Result<Vec<u8>, Fault> {
        Ok([self.prefix, self.suffix(number)?].concat())
    }

    /// A separator's suffix and the offset of the handle that follows it.
    fn suffix_and_end(&self, number: usize) -> Result<(&'a [u8], usize), Fault> {
        let read = || {
            let mut begin = self.begins.get(4 * number..)?;
            let mut position = begin.try_get_u32_le().ok()? as usize;
            let length = usize::try_from(varint::read_u64(self.entries, &mut position)?).ok()?;
            let end = position.checked_add(length)?;
            Some((self.entries.get(position..end)?, end))
        };
        read().ok_or(Fault::MalformedBlock { what: "invalid index entry" })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_separator_is_short_and_parts_its_neighbours() {
        for (last, next, expected) in [
            ("storm glass", "storm warning", "storm w"),
            ("abc", "abd", "abc"),
            ("abcdef", "abd", "abcdef"),
            ("abcdef", "abdz", "abd"),
            ("abc", "abcd", "abc"),
            ("same", "same", "same"),
            ("a", "b", "a"),
        ] {
            assert_eq!(separator(last.as_bytes(), next.as_bytes()), expected.as_bytes(), "{last} {next}");
        }
    }

    #[test]
    fn every_key_finds_the_first_block_that_may_hold_it() {
        let separators = ["storm", "storm", "stormglass", "stormz", "str"];
        let mut builder = IndexBuilder::default();
        for (number, separator) in separators.iter().enumerate() {
            builder.add(separator.as_bytes(), Handle { offset: 1000 + 70 * number as u64, length_bytes: 70 });
        }
        let mut buffer = BytesMut::new();
        builder.finish(&mut buffer);
        assert_eq!(builder.count(), 0);
        let index = Index::parse(&buffer).expect("an index");
        for key in ["", "a", "st", "storm", "stormg", "stormglass", "stormglasz", "stormz", "str", "stra", "z"] {
            let expected = separators.iter().filter(|separator| **separator < key).count();
            assert_eq!(index.find(key.as_bytes()), Ok(expected), "{key}");
        }
        for (number, separator) in separators.iter().enumerate() {
            assert_eq!(index.handle(number), Ok(Handle { offset: 1000 + 70 * number as u64, length_bytes: 70 }));
            assert_eq!(index.separator(number).as_deref(), Ok(separator.as_bytes()));
            assert_eq!(index.separator_is(number, b"storm"), Ok(*separator == "storm"));
        }
        assert!(index.handle(5).is_err());
    }

    #[test]
    fn an_empty_index_finds_nothing_and_invented_bytes_never_panic() {
        let mut buffer = BytesMut::new();
        IndexBuilder::default().finish(&mut buffer);
        assert_eq!(Index::parse(&buffer).expect("an index").find(b"rain"), Ok(0));
        for seed in 0..2_000_u64 {
            let bytes: Vec<u8> = (0..seed % 60).map(|at| (seed.wrapping_mul(at * 7 + 3) >> 5) as u8 % 5).collect();
            let Ok(index) = Index::parse(&bytes) else { continue };
            let _ = (index.find(&[0, 1]), index.handle(0), index.separator(1), index.separator_is(2, &[1]));
        }
    }
}
