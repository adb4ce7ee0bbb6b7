//! A reader's position in every shard of one feed.
//! Its text is URL-safe base64, and ends with a checksum.

use std::fmt;
use std::str::FromStr;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use prost::Message;
use xxhash_rust::xxh3::xxh3_64;

use super::Change;

/// Where a reader continues in a change feed. Store it as text.
#[derive(Clone, PartialEq, Eq, Message)]
pub struct Cursor {
    #[prost(fixed64, tag = "1")]
    pub cluster: u64,
    /// The id of the feed's internal keyspace.
    #[prost(uint32, tag = "2")]
    pub feed: u32,
    /// For each shard, the lowest sequence number that has not been read.
    #[prost(uint64, repeated, tag = "3")]
    pub positions: Vec<u64>,
}

/// The text is not a cursor.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid cursor: expected the unchanged text that a read of the change feed returned")]
#[non_exhaustive]
pub struct NotACursor;

impl Cursor {
    /// The number of shards, which is the cluster's number of partitions.
    pub fn shards(&self) -> usize {
        self.positions.len()
    }

    /// Continues a shard at the change with this sequence number. Returns `false` if there is no such shard.
    pub fn seek(&mut self, shard: u16, sequence: u64) -> bool {
        self.positions.get_mut(usize::from(shard)).map(|position| *position = sequence).is_some()
    }
}

fn checksum(bytes: &[u8]) -> [u8; 4] {
    (xxh3_64(bytes) as u32).to_be_bytes()
}

impl Cursor {
    /// Continues after a change. That lets a reader store its place in the middle of a page.
    pub fn advance(&mut self, change: &Change) {
        self.seek(change.shard, change.sequence + 1);
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut bytes = self.encode_to_vec();
        bytes.extend(checksum(&bytes));
        formatter.write_str(&URL_SAFE_NO_PAD.encode(bytes))
    }
}

impl FromStr for Cursor {
    type Err = NotACursor;

    fn from_str(text: &str) -> Result<Self, NotACursor> {
        let bytes = URL_SAFE_NO_PAD.decode(text.trim()).map_err(|_| NotACursor)?;
        let (body, _) = bytes.split_last_chunk().filter(|(body, sum)| checksum(body) == **sum).ok_or(NotACursor)?;
        Self::decode(body).map_err(|_| NotACursor)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_survives_as_text_but_no_part_of_it_does() {
        let cursor = Cursor { cluster: 7, feed: 9, positions: vec![0, 10_003, u64::MAX] };
        let text = cursor.to_string();
        assert_eq!(format!("{text}\r\n").parse(), Ok(cursor));
        assert!((0..text.len()).all(|length| text[..length].parse::<Cursor>().is_err()));
    }
}
