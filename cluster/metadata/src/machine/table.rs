//! The replicated state as a table of named JSON documents, readable on the wire, on disk and in tests.
//!
//! ```text
//!   cluster                {"id":7,"forgotten":0}                        member/n1    {"address":"10.0.0.1:7101",...}
//!   placement              {"epoch":1,"replication":3,...}               setting/x    {"value":"1","index":41}
//!   change/00000000000041  {"epoch":1,"what":"setting x is 1",...}       client/...   {"sequence":9,...}
//!
//!   hash = sum of the hashes of (name, document), so it does not depend on the order of updates
//! ```
//!
//! The table tracks changed names, so that only those documents are written to disk.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Named JSON documents, with an incremental hash.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Table {
    documents: BTreeMap<String, Bytes>,
    hash: u64,
    bytes: usize,
    changed: BTreeSet<String>,
}

/// A table that cannot be read.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("cannot read {name}: {reason}; it may have been written by a newer build")]
pub struct Unreadable {
    /// The name of the document or snapshot.
    pub name: String,
    /// Why it cannot be read.
    pub reason: String,
}

impl Table {
    /// Parses a document; `None` if it does not exist.
    ///
    /// Tables are validated when loaded, so a parse failure is a bug and panics.
    pub fn get<T: DeserializeOwned>(&self, name: &str) -> Option<T> {
        let document = self.documents.get(name)?;
        Some(
            serde_json::from_slice(document)
                .unwrap_or_else(|error| panic!("{name} passed validation but cannot be decoded: {error}")),
        )
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.documents.contains_key(name)
    }

    pub fn put<T: Serialize>(&mut self, name: String, document: &T) {
        let document = serde_json::to_vec(document).expect("documents serialize to JSON");
        self.put_bytes(name, document.into());
    }

    pub(super) fn put_bytes(&mut self, name: String, document: Bytes) {
        self.hash = self.hash.wrapping_add(hash(&name, &document));
        self.bytes += name.len() + document.len();
        if let Some(before) = self.documents.insert(name.clone(), document) {
            self.hash = self.hash.wrapping_sub(hash(&name, &before));
            self.bytes -= name.len() + before.len();
        }
        self.changed.insert(name);
    }

    pub fn remove(&mut self, name: &str) {
        if let Some(before) = self.documents.remove(name) {
            self.hash = self.hash.wrapping_sub(hash(name, &before));
            self.bytes -= name.len() + before.len();
            self.changed.insert(name.to_string());
        }
    }

    /// The documents whose names start with `prefix` and sort after `after`.
    pub fn scan<'t>(&'t self, prefix: &'t str, after: &str) -> impl Iterator<Item = (&'t str, &'t Bytes)> {
        let begin = if after < prefix { Bound::Included(prefix) } else { Bound::Excluded(after) };
        let behind = self.documents.range::<str, _>((begin, Bound::Unbounded));
        behind.take_while(move |(name, _)| name.starts_with(prefix)).map(|(name, document)| (name.as_str(), document))
    }

    pub fn hash(&self) -> u64 {
        self.hash
    }

    /// Total size of all names and documents.
    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// The documents changed since the last call; `None` marks a deletion.
    pub fn take_changed(&mut self) -> Vec<(String, Option<Bytes>)> {
        let changed = std::mem::take(&mut self.changed);
        changed.into_iter().map(|name| (name.clone(), self.documents.get(&name).cloned())).collect()
    }

    /// Whether something has changed since the last call of `take_changed`.
    pub fn has_changed(&self) -> bool {
        !self.changed.is_empty()
    }

    /// Serializes the table as length-prefixed names and documents.
    pub fn encode(&self) -> Bytes {
        let mut bytes = Vec::new();
        for (name, document) in &self.documents {
            for part in [name.as_bytes(), document] {
                bytes.extend(u32::try_from(part.len()).expect("a document's length fits its prefix").to_le_bytes());
                bytes.extend(part);
            }
        }
        bytes.into()
    }

    /// Deserializes a table, with every document marked as changed.
    pub fn decode(bytes: &Bytes) -> Result<Self, Unreadable> {
        let cut = || Unreadable { name: "the snapshot".to_string(), reason: "unexpected end of data".to_string() };
        let mut table = Self::default();
        let mut rest = bytes.clone();
        let part = |rest: &mut Bytes| -> Result<Bytes, Unreadable> {
            let (length, _) = rest.split_first_chunk::<4>().ok_or_else(cut)?;
            let end = 4 + u32::from_le_bytes(*length) as usize;
            if rest.len() < end {
                return Err(cut());
            }
            Ok(rest.split_to(end).slice(4..))
        };
        while !rest.is_empty() {
            let name = String::from_utf8_lossy(&part(&mut rest)?).into_owned();
            let document = part(&mut rest)?;
            table.put_bytes(name, document);
        }
        Ok(table)
    }
}

fn hash(name: &str, document: &[u8]) -> u64 {
    xxhash_rust::xxh3::xxh3_64_with_seed(document, xxhash_rust::xxh3::xxh3_64(name.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_depends_on_the_contents_and_not_on_their_history() {
        let mut one = Table::default();
        one.put("a".to_string(), &1);
        one.put("b".to_string(), &2);
        one.put("a".to_string(), &3);
        one.remove("b");
        let mut other = Table::default();
        other.put("a".to_string(), &3);
        assert_eq!((one.hash(), one.bytes()), (other.hash(), 2));
        other.put("a".to_string(), &1);
        assert_ne!(one.hash(), other.hash());
        let mut swapped = [Table::default(), Table::default()];
        for (table, (a, b)) in swapped.iter_mut().zip([(1, 2), (2, 1)]) {
            table.put("a".to_string(), &a);
            table.put("b".to_string(), &b);
        }
        assert_ne!(swapped[0].hash(), swapped[1].hash());
    }

    #[test]
    fn a_changed_document_is_reported_once_with_its_latest_value() {
        let mut table = Table::default();
        table.put("a".to_string(), &1);
        table.put("a".to_string(), &2);
        table.put("b".to_string(), &1);
        table.remove("b");
        table.remove("c");
        let expected = vec![("a".to_string(), Some(Bytes::from_static(b"2"))), ("b".to_string(), None)];
        assert_eq!(table.take_changed(), expected);
        assert!(!table.has_changed() && table.take_changed().is_empty());
    }

    #[test]
    fn a_table_round_trips_and_truncation_is_detected() {
        let mut table = Table::default();
        table.put("a".to_string(), &"one");
        table.put("b/1".to_string(), &2);
        let bytes = table.encode();
        assert_eq!(Table::decode(&bytes).unwrap(), table);
        for length in 1..bytes.len() {
            let half = Table::decode(&bytes.slice(..length));
            assert!(half.is_err() || half.unwrap().documents.len() == 1, "{length} bytes");
        }
    }

    #[test]
    fn a_scan_ends_with_its_prefix() {
        let mut table = Table::default();
        for name in ["a/1", "a/2", "a/3", "a0", "b/1"] {
            table.put(name.to_string(), &0);
        }
        let names = |after| table.scan("a/", after).map(|(name, _)| name.to_string()).collect::<Vec<_>>();
        assert_eq!(names(""), ["a/1", "a/2", "a/3"]);
        assert_eq!(names("a/2"), ["a/3"]);
    }
}
