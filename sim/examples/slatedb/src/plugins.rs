//! What an application may give to SlateDB: a merge operator, a prefix extractor, a block transformer, a compaction filter and a cache.
//!
//! Each is small, and checks what SlateDB passes to it.

use std::cmp::Reverse;
use std::collections::VecDeque;
use std::sync::{Mutex, MutexGuard};

use async_trait::async_trait;
use slatedb::bytes::Bytes;
use slatedb::db_cache::{CachedEntry, CachedKey, DbCache};
use slatedb::{
    BlockTransformer, CompactionFilter, CompactionFilterDecision, CompactionFilterError, CompactionFilterSupplier,
    CompactionJobContext, Error, MergeOperator, MergeOperatorError, PrefixExtractor, PrefixTarget, RowEntry,
    ValueDeletable,
};
use stormglass_harness::{always, probe};

use crate::rows::{DROPPED, ERASED, LEDGER, number, value};

/// In the ledger a merge adds, so an operand that is lost or applied twice shows. Elsewhere it replaces, like a write to a register.
pub struct Merge;

impl MergeOperator for Merge {
    fn merge(&self, key: &Bytes, old: Option<Bytes>, operand: Bytes) -> Result<Bytes, MergeOperatorError> {
        Ok(match old {
            Some(old) if key.starts_with(LEDGER.as_bytes()) => value(number(&old) + number(&operand), 0).into(),
            _ => operand,
        })
    }
}

/// A prefix of so many bytes, for segments and for Bloom filters.
pub struct Prefix(pub usize);

impl PrefixExtractor for Prefix {
    fn name(&self) -> &str {
        "fixed"
    }

    fn prefix_len(&self, (PrefixTarget::Point(bytes) | PrefixTarget::Prefix(bytes)): &PrefixTarget) -> Option<usize> {
        (bytes.len() >= self.0).then_some(self.0)
    }
}

/// Inverts each block and appends a mark, as encryption would.
pub struct Invert;

const MARK: u8 = 0xa5;

#[async_trait]
impl BlockTransformer for Invert {
    async fn encode(&self, block: Bytes) -> Result<Bytes, Error> {
        Ok(block.iter().map(|byte| !byte).chain([MARK]).collect())
    }

    async fn decode(&self, block: Bytes) -> Result<Bytes, Error> {
        always("only an encoded block is decoded", block.last() == Some(&MARK));
        Ok(block[..block.len().saturating_sub(1)].iter().map(|byte| !byte).collect())
    }

    #[cfg(since_0_18)]
    fn encoded_overhead(&self) -> usize {
        1
    }
}

/// Removes the keys that are meant for it, and the padding of some other values.
#[derive(Default)]
pub struct Filter {
    last: Option<(Bytes, Reverse<u64>)>,
}

#[async_trait]
impl CompactionFilterSupplier for Filter {
    async fn create_compaction_filter(
        &self,
        _: &CompactionJobContext,
    ) -> Result<Box<dyn CompactionFilter>, CompactionFilterError> {
        Ok(Box::new(Self::default()))
    }
}

#[async_trait]
impl CompactionFilter for Filter {
    async fn filter(&mut self, entry: &RowEntry) -> Result<CompactionFilterDecision, CompactionFilterError> {
        let position = Some((entry.key.clone(), Reverse(entry.seq)));
        always("a compaction reads keys in order, and newer versions first", self.last <= position);
        self.last = position;
        Ok(match &entry.value {
            _ if entry.key.starts_with(DROPPED.as_bytes()) => CompactionFilterDecision::Drop,
            _ if entry.key.starts_with(ERASED.as_bytes()) => {
                CompactionFilterDecision::Modify(ValueDeletable::Tombstone)
            }
            ValueDeletable::Value(old) if entry.seq.is_multiple_of(4) => {
                CompactionFilterDecision::Modify(ValueDeletable::Value(value(number(old), 0).into()))
            }
            _ => CompactionFilterDecision::Keep,
        })
    }

    async fn on_compaction_end(&mut self) -> Result<(), CompactionFilterError> {
        probe("a compaction is filtered");
        Ok(())
    }
}

/// Keeps the newest entries.
pub struct Cache {
    capacity: usize,
    entries: Mutex<VecDeque<(CachedKey, CachedEntry)>>,
}

impl Cache {
    pub fn new(capacity: usize) -> Self {
        Self { capacity, entries: Mutex::default() }
    }

    fn entries(&self) -> MutexGuard<'_, VecDeque<(CachedKey, CachedEntry)>> {
        self.entries.lock().expect("a panic ends the run")
    }

    fn get(&self, key: &CachedKey) -> Result<Option<CachedEntry>, Error> {
        Ok(self.entries().iter().find(|(cached, _)| cached == key).map(|(_, entry)| entry.clone()))
    }
}

#[async_trait]
impl DbCache for Cache {
    async fn get_block(&self, key: &CachedKey) -> Result<Option<CachedEntry>, Error> {
        self.get(key)
    }

    async fn get_index(&self, key: &CachedKey) -> Result<Option<CachedEntry>, Error> {
        self.get(key)
    }

    async fn get_filter(&self, key: &CachedKey) -> Result<Option<CachedEntry>, Error> {
        self.get(key)
    }

    async fn get_stats(&self, key: &CachedKey) -> Result<Option<CachedEntry>, Error> {
        self.get(key)
    }

    async fn insert(&self, key: CachedKey, entry: CachedEntry) {
        let mut entries = self.entries();
        entries.retain(|(cached, _)| *cached != key);
        entries.push_front((key, entry));
        entries.truncate(self.capacity);
    }

    async fn remove(&self, key: &CachedKey) {
        self.entries().retain(|(cached, _)| cached != key);
    }

    fn entry_count(&self) -> u64 {
        self.entries().len() as u64
    }
}
