//! Deterministic keys and values for experiments.
//!
//! ```text
//!   key      16 hexadecimal digits: a bit mix of the number, so that consecutive numbers are far apart
//!            numbers below N are written; N and above give absent keys between them
//!   value    incompressible pseudo-random bytes
//! ```

use engine::world::Rng;

use super::Database;
use crate::error::Failed;

/// Writes that are committed together.
const BATCH_WRITES: u64 = 64;

/// The key with this number, in pseudo-random order. Distinct numbers give distinct keys.
pub(super) fn scattered_key(number: u64) -> [u8; 16] {
    // The splitmix64 finalizer is a bijection, so there are no collisions.
    let mut mixed = number.wrapping_add(0x9e37_79b9_7f4a_7c15);
    mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    ordered_key(mixed ^ (mixed >> 31))
}

/// The key with this number, in the numbers' order.
pub(super) fn ordered_key(number: u64) -> [u8; 16] {
    let mut key = [0; 16];
    for (place, digit) in key.iter_mut().enumerate() {
        let four_bits = (number >> (60 - 4 * place)) as usize & 15;
        *digit = b"0123456789abcdef"[four_bits];
    }
    key
}

/// Fills a value.
pub(super) fn fill(value: &mut [u8], random: &mut Rng) {
    for chunk in value.chunks_mut(8) {
        chunk.copy_from_slice(&random.next_u64().to_le_bytes()[..chunk.len()]);
    }
}

/// Writes a new value to each of the keys, in batches.
pub(super) fn write<K: AsRef<[u8]>>(
    database: &Database,
    keys: impl IntoIterator<Item = K>,
    value_bytes: usize,
    random: &mut Rng,
    mut written: impl FnMut(u64),
) -> Result<(), Failed> {
    let mut value = vec![0; value_bytes];
    let mut batch = database.batch();
    let mut count = 0;
    for key in keys {
        fill(&mut value, random);
        batch = batch.put(key, &value);
        count += 1;
        if count == BATCH_WRITES {
            database.write(std::mem::replace(&mut batch, database.batch()))?;
            written(count);
            count = 0;
        }
    }
    if count > 0 {
        database.write(batch)?;
        written(count);
    }
    Ok(())
}

/// The largest accepted size: 1 TiB.
const BYTES_MOST: usize = 1 << 40;

/// Parses a number of bytes: `4096`, `64KiB`, `8MiB`, `1GiB`.
pub(super) fn parse_bytes(text: &str) -> Result<usize, String> {
    let bytes = usize::try_from(engine::quantity::bytes(text)?).ok().filter(|bytes| *bytes <= BYTES_MOST);
    bytes.ok_or_else(|| format!("`{text}` is too large for an experiment: the maximum is 1024GiB"))
}
