//! Rejects a row that would replace an earlier row of the same file, which usually means that the key is not unique.
//! It keeps a hash of each key.

use std::collections::HashSet;

use stormglass_client::BatchPut;
use xxhash_rust::xxh3::xxh3_128;

use super::BadRow;

/// Among ten billion keys, two share a hash of this size less than once in a billion files.
const HASH_BYTES: usize = 12;

#[derive(Default)]
pub(super) struct Duplicates(HashSet<[u8; HASH_BYTES]>);

impl Duplicates {
    /// Returns the writes of a row if none has the key of an earlier one.
    pub(super) fn admit(&mut self, puts: Vec<BatchPut>) -> Result<Vec<BatchPut>, BadRow> {
        let hash = |put: &BatchPut| *xxh3_128(&put.key).to_le_bytes().first_chunk().expect("the hash has 16 bytes");
        if puts.iter().any(|put| self.0.contains(&hash(put))) {
            let reason = "an earlier row has the same key; choose a unique one with --key, --generate-keys or --time, \
                          or replace earlier rows with --last-wins";
            return Err(reason.to_string().into());
        }
        self.0.extend(puts.iter().map(hash));
        Ok(puts)
    }
}
