//! Data blocks: sorted entries with prefix-compressed keys.
//!
//! ```text
//!   ┌─────────┬─────────┬─────┬──────────────────────┬──────────────┬──────────────────┬───────────────────┐
//!   │ entry 0 │ entry 1 │ ... │ restart offset u32.. │ bucket u8 .. │ bucket count u16 │ restart count u32 │
//!   └─────────┴─────────┴─────┴──────────────────────┴──────────────┴──────────────────┴───────────────────┘
//!   entry     flags u8 │ shared varint │ suffix length varint │ value length varint │ sequence varint │
//!             [expiry varint] │ suffix │ value
//!   flags     bit 0: a value (otherwise a tombstone)   bit 1: an expiry       the others are zero
//!   restart   every 8th entry stores its full key, so that a search can start there
//!   bucket    hash index: the restart point for the keys with this hash │ 254 empty │ 255 collision
//! ```
//!
//! A lookup gets a restart point from its key's hash bucket and scans forward from there. On a collision, or if the block has too
//! many restart points for a hash index, it binary-searches for the last restart point before the target. The scan reconstructs no
//! keys: the shared prefix lengths (current key with target, next key with current) decide most comparisons. The format is LevelDB's,
//! except that the sequence is stored separately from the key. The hash index is RocksDB's `kDataBlockBinaryAndHash`.

use std::cmp::Ordering;

use bytes::{Buf, BufMut, BytesMut};

use super::entry::EntryRef;
use super::index::shared_bytes;
use super::operation::Sequence;
use super::{Fault, varint};

/// Entries between restart points. Measured on 4 KiB of 16-byte keys and 100-byte values, a lookup takes 92 ns with an interval of
/// 16 (124 without buckets), 71 with 8 (84) and 57 with 4 (78). The two halvings grow the file by 0.7% and a further 1.6%.
const RESTART_INTERVAL: usize = 8;

/// Marks an empty bucket.
const NO_KEY: u8 = 254;

/// Marks a bucket whose keys belong to more than one restart point.
const SEVERAL: u8 = 255;

const BUCKETS_PER_100_KEYS: usize = 133;

/// Bucket count and restart count.
const FOOTER_BYTES: usize = 6;

const HAS_VALUE: u8 = 1;
const HAS_EXPIRY: u8 = 2;

/// An upper bound on an entry's header size, for typical key and value lengths.
const ENTRY_OVERHEAD_BYTES: usize = 12;

/// Builds data blocks, reusing its buffers.
#[derive(Debug, Default)]
pub(crate) struct BlockBuilder {
    entries: BytesMut,
    restarts: Vec<u32>,
    /// Each distinct key's hash and restart point; `SEVERAL` if its versions span restart points.
    hashes: Vec<(u64, u8)>,
    since_restart: usize,
    count: usize,
    last_key: Vec<u8>,
    last_sequence: Sequence,
}

impl BlockBuilder {
    /// Adds an entry. `hash` is its key's `entry::key_hash`. The caller must add entries in order.
    pub(crate) fn add(&mut self, entry: &EntryRef<'_>, hash: u64) {
        let restarts = self.count == 0 || self.since_restart == RESTART_INTERVAL;
        let shared = if restarts { 0 } else { shared_bytes(&self.last_key, entry.key) };
        if restarts {
            self.restarts.push(u32::try_from(self.entries.len()).expect("a block stays far below 4 GiB"));
            self.since_restart = 0;
        }
        self.add_hash(hash);
        let suffix = &entry.key[shared..];
        let value = entry.value.unwrap_or_default();
        let expires = entry.expires_micros != 0;
        self.entries.put_u8(if entry.value.is_some() { HAS_VALUE } else { 0 } | if expires { HAS_EXPIRY } else { 0 });
        varint::put_u64(&mut self.entries, shared as u64);
        varint::put_u64(&mut self.entries, suffix.len() as u64);
        varint::put_u64(&mut self.entries, value.len() as u64);
        varint::put_u64(&mut self.entries, entry.sequence.0);
        if expires {
            varint::put_u64(&mut self.entries, entry.expires_micros);
        }
        self.entries.put_slice(suffix);
        self.entries.put_slice(value);
        self.last_key.truncate(shared);
        self.last_key.extend_from_slice(suffix);
        self.last_sequence = entry.sequence;
        self.since_restart += 1;
        self.count += 1;
    }

    fn add_hash(&mut self, hash: u64) {
        let restart = u8::try_from(self.restarts.len() - 1).unwrap_or(SEVERAL);
        match self.hashes.last_mut() {
            // Versions of a key are adjacent, so their hashes are too.
            Some((last, known)) if *last == hash => {
                if *known != restart {
                    *known = SEVERAL;
                }
            }
            _ => self.hashes.push((hash, restart)),
        }
    }

    /// Entries so far.
    pub(crate) fn count(&self) -> usize {
        self.count
    }

    /// The key and sequence added last, in this block or an earlier one.
    pub(crate) fn last(&self) -> (&[u8], Sequence) {
        (&self.last_key, self.last_sequence)
    }

    /// Bytes of the block so far.
    pub(crate) fn bytes(&self) -> usize {
        self.entries.len() + 4 * self.restarts.len() + self.bucket_count() + FOOTER_BYTES
    }

    /// The approximate size of the block if `entry` were added.
    pub(crate) fn bytes_with(&self, entry: &EntryRef<'_>) -> usize {
        let shared = shared_bytes(&self.last_key, entry.key);
        self.bytes() + ENTRY_OVERHEAD_BYTES + entry.key.len() - shared + entry.value.map_or(0, <[u8]>::len)
    }

    /// The finished block, to be read before the next `clear`.
    pub(crate) fn finish(&mut self) -> &[u8] {
        self.restarts.iter().for_each(|offset| self.entries.put_u32_le(*offset));
        let count = self.bucket_count();
        let begin = self.entries.len();
        self.entries.put_bytes(NO_KEY, count);
        if count > 0 {
            for &(hash, restart) in &self.hashes {
                let bucket = &mut self.entries[begin + bucket_of(hash, count)];
                *bucket = if *bucket == NO_KEY || *bucket == restart { restart } else { SEVERAL };
            }
        }
        self.entries.put_u16_le(count as u16);
        self.entries.put_u32_le(self.restarts.len() as u32);
        &self.entries
    }

    /// Zero if there are too many restart points to index with one byte.
    fn bucket_count(&self) -> usize {
        if self.restarts.len() > usize::from(NO_KEY) {
            0
        } else {
            (self.hashes.len() * BUCKETS_PER_100_KEYS).div_ceil(100)
        }
    }

    /// Begins a new block.
    pub(crate) fn clear(&mut self) {
        self.entries.clear();
        self.hashes.clear();
        self.restarts.clear();
        self.count = 0;
    }
}

/// Maps a hash to a bucket, using a different bit range than the filter does.
#[inline]
fn bucket_of(hash: u64, count: usize) -> usize {
    ((((hash >> 16) & 0xffff_ffff) * count as u64) >> 32) as usize
}

/// The sizes of a block's sections.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Layout {
    entries_bytes: usize,
    restarts_bytes: usize,
    buckets: usize,
}

impl Layout {
    /// Parses the block footer.
    pub(crate) fn of(bytes: &[u8]) -> Result<Self, Fault> {
        let find = || {
            let (body, mut footer) = bytes.split_at_checked(bytes.len().checked_sub(FOOTER_BYTES)?)?;
            let buckets = usize::from(footer.get_u16_le());
            let restarts_bytes = (footer.get_u32_le() as usize).checked_mul(4)?;
            let entries_bytes = body.len().checked_sub(buckets)?.checked_sub(restarts_bytes)?;
            // A block has either both entries and restart points, or neither.
            ((entries_bytes == 0) == (restarts_bytes == 0)).then_some(Self { entries_bytes, restarts_bytes, buckets })
        };
        find().ok_or(Fault::MalformedBlock { what: "invalid restart array" })
    }

    /// Splits `bytes`, which must be the block that this layout was parsed from.
    #[inline]
    pub(crate) fn view(self, bytes: &[u8]) -> Block<'_> {
        let (entries, rest) = bytes.split_at(self.entries_bytes);
        let (restarts, rest) = rest.split_at(self.restarts_bytes);
        Block { entries, restarts, buckets: &rest[..self.buckets] }
    }
}

/// A zero-copy view of a block.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Block<'a> {
    entries: &'a [u8],
    restarts: &'a [u8],
    buckets: &'a [u8],
}

/// A decoded entry without the shared prefix of its key.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct RawEntry {
    /// Length of the prefix shared with the previous key.
    shared: usize,
    suffix_begin: usize,
    /// Where the value begins, in the block.
    pub(crate) value_begin: usize,
    /// Where the value ends, and the next entry begins.
    pub(crate) end: usize,
    /// The sequence number of the write.
    pub(crate) sequence: Sequence,
    /// 0 for never.
    pub(crate) expires_micros: u64,
    /// False for a tombstone.
    pub(crate) has_value: bool,
}

/// What a lookup found in one block.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Lookup {
    /// The newest version of the key at or before the sequence.
    pub(crate) entry: Option<RawEntry>,
    /// Whether any version of the key is in the block.
    pub(crate) key_seen: bool,
    /// Whether the scan reached the end of the block, so that the next block may contain the target.
    pub(crate) ended: bool,
}

const MALFORMED: Fault = Fault::MalformedBlock { what: "invalid entry" };

impl<'a> Block<'a> {
    /// The newest version of `key`, whose hash is `hash`, at or before sequence `at`.
    pub(crate) fn lookup(&self, key: &[u8], hash: u64, at: Sequence) -> Result<Lookup, Fault> {
        let offset = match self.buckets.get(bucket_of(hash, self.buckets.len())) {
            Some(&NO_KEY) => return Ok(Lookup::default()),
            Some(&SEVERAL) | None => self.begin_for(key, at)?,
            Some(&restart) => self.restart_offset(usize::from(restart))?,
        };
        self.scan(offset, key, at)
    }

    /// Scans for the target, starting from a restart point at or before it.
    fn scan(&self, mut offset: usize, key: &[u8], at: Sequence) -> Result<Lookup, Fault> {
        let mut lookup = Lookup::default();
        // Invariant: the current entry sorts before the target and shares `matched` bytes with it.
        let mut matched = 0;
        let mut key_bytes = 0;
        while offset < self.entries.len() {
            let raw = self.raw(offset).ok_or(MALFORMED)?;
            if raw.shared > key_bytes {
                return Err(MALFORMED);
            }
            key_bytes = raw.shared + (raw.value_begin - raw.suffix_begin);
            offset = raw.end;
            if raw.shared > matched {
                // It differs from the target at the same byte as the previous entry, so it also sorts before the target.
                continue;
            }
            if raw.shared < matched && raw.shared > 0 {
                // It is greater at a byte where the previous entry still matched the target, so it sorts after the target.
                return Ok(lookup);
            }
            // A restart point always has `shared == 0`, so its whole key is compared.
            let suffix = &self.entries[raw.suffix_begin..raw.value_begin];
            let wanted = &key[raw.shared..];
            let common = shared_bytes(suffix, wanted);
            matched = raw.shared + common;
            match (common == suffix.len(), common == wanted.len()) {
                (true, true) => {
                    lookup.key_seen = true;
                    if raw.sequence <= at {
                        lookup.entry = Some(raw);
                        return Ok(lookup);
                    }
                }
                (true, false) => {}
                (false, true) => return Ok(lookup),
                (false, false) => {
                    if suffix[common] > wanted[common] {
                        return Ok(lookup);
                    }
                }
            }
        }
        lookup.ended = true;
        Ok(lookup)
    }

    /// The offset of the last restart point before the newest version of `key` at or before `at`, or of the first restart point
    /// if there is none.
    fn begin_for(&self, key: &[u8], at: Sequence) -> Result<usize, Fault> {
        let (mut low, mut high) = (0, self.restarts.len() / 4);
        // Restarts below `low` are before the target, those from `high` on are not.
        while low < high {
            let middle = low.midpoint(high);
            let raw = self.restart(middle)?;
            let order = self.entries[raw.suffix_begin..raw.value_begin].cmp(key);
            if order == Ordering::Less || (order == Ordering::Equal && raw.sequence > at) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        self.restart_offset(low.saturating_sub(1))
    }

    fn restart_offset(&self, number: usize) -> Result<usize, Fault> {
        if self.restarts.is_empty() {
            return Ok(0);
        }
        let mut at = self.restarts.get(4 * number..).ok_or(MALFORMED)?;
        at.try_get_u32_le().map(|offset| offset as usize).map_err(|_| MALFORMED)
    }

    fn restart(&self, number: usize) -> Result<RawEntry, Fault> {
        let raw = self.raw(self.restart_offset(number)?);
        raw.filter(|raw| raw.shared == 0).ok_or(Fault::MalformedBlock { what: "invalid restart point" })
    }

    /// Decodes the entry at `offset`; `None` if it is malformed or extends past the entries.
    #[inline(always)]
    fn raw(&self, offset: usize) -> Option<RawEntry> {
        let entries = self.entries;
        let flags = *entries.get(offset)?;
        if flags & !(HAS_VALUE | HAS_EXPIRY) != 0 {
            return None;
        }
        let mut position = offset + 1;
        let shared = varint::read_u32(entries, &mut position)? as usize;
        let suffix_bytes = varint::read_u32(entries, &mut position)? as usize;
        let value_bytes = varint::read_u32(entries, &mut position)? as usize;
        let sequence = Sequence(varint::read_u64(entries, &mut position)?);
        let expires_micros = if flags & HAS_EXPIRY == 0 { 0 } else { varint::read_u64(entries, &mut position)? };
        let value_begin = position.checked_add(suffix_bytes)?;
        let end = value_begin.checked_add(value_bytes)?;
        if end > entries.len() {
            return None;
        }
        let has_value = flags & HAS_VALUE != 0;
        Some(RawEntry { shared, suffix_begin: position, value_begin, end, sequence, expires_micros, has_value })
    }
}

/// A position in a block, with the reconstructed key. The key buffer is reused between moves.
#[derive(Debug, Default)]
pub(crate) struct Position {
    key: Vec<u8>,
    begin: usize,
    raw: RawEntry,
}

impl Position {
    /// The current entry of the block in `bytes`.
    #[inline]
    pub(crate) fn entry<'a>(&'a self, bytes: &'a [u8]) -> EntryRef<'a> {
        let RawEntry { value_begin, end, sequence, expires_micros, has_value, .. } = self.raw;
        EntryRef { key: &self.key, sequence, value: has_value.then(|| &bytes[value_begin..end]), expires_micros }
    }

    /// Goes to the first entry; false when there is none.
    pub(crate) fn first(&mut self, block: Block<'_>) -> Result<bool, Fault> {
        self.restart_at(block, 0)
    }

    /// Goes to the last entry; false when there is none.
    pub(crate) fn last(&mut self, block: Block<'_>) -> Result<bool, Fault> {
        self.last_before(block, block.entries.len())
    }

    /// Moves to the next entry. Returns false, without moving, if there is none.
    #[inline(always)]
    pub(crate) fn next(&mut self, block: Block<'_>) -> Result<bool, Fault> {
        self.decode(block, self.raw.end)
    }

    /// Moves to the previous entry. Returns false, without moving, if there is none.
    pub(crate) fn previous(&mut self, block: Block<'_>) -> Result<bool, Fault> {
        self.last_before(block, self.begin)
    }

    /// Moves to the newest version of the first key at or after `key`; false if there is none.
    pub(crate) fn seek(&mut self, block: Block<'_>, key: &[u8]) -> Result<bool, Fault> {
        let begin = block.begin_for(key, Sequence(u64::MAX))?;
        let mut found = self.restart_at(block, begin)?;
        while found && self.key[..] < *key {
            found = self.next(block)?;
        }
        Ok(found)
    }

    /// Moves to the entry that ends at `offset`.
    fn last_before(&mut self, block: Block<'_>, offset: usize) -> Result<bool, Fault> {
        if offset == 0 {
            return Ok(false);
        }
        let (mut low, mut high) = (0, block.restarts.len() / 4);
        while low < high {
            let middle = low.midpoint(high);
            if block.restart_offset(middle)? < offset { low = middle + 1 } else { high = middle }
        }
        let mut found = self.restart_at(block, block.restart_offset(low.saturating_sub(1))?)?;
        while found && self.raw.end < offset {
            found = self.next(block)?;
        }
        if found && self.raw.end == offset {
            Ok(true)
        } else {
            Err(Fault::MalformedBlock { what: "invalid restart point" })
        }
    }

    fn restart_at(&mut self, block: Block<'_>, offset: usize) -> Result<bool, Fault> {
        self.key.clear();
        self.decode(block, offset)
    }

    #[inline(always)]
    fn decode(&mut self, block: Block<'_>, offset: usize) -> Result<bool, Fault> {
        if offset >= block.entries.len() {
            return Ok(false);
        }
        let raw = block.raw(offset).filter(|raw| raw.shared <= self.key.len()).ok_or(MALFORMED)?;
        self.key.truncate(raw.shared);
        self.key.extend_from_slice(&block.entries[raw.suffix_begin..raw.value_begin]);
        self.begin = offset;
        self.raw = raw;
        Ok(true)
    }
}

#[cfg(test)]
#[path = "block_tests.rs"]
mod tests;
