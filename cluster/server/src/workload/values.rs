//! The values that benchmarks write.
//! Making one must cost little beside writing it.

use engine::world::Rng;

/// Random bytes that values are cut from.
const POOL_BYTES: usize = 1 << 20;

/// Values of one length, cut from a pool.
pub struct Values {
    pool: Vec<u8>,
    /// Whether values contain only letters.
    pub are_readable: bool,
    random_bytes: usize,
    pub(super) value_bytes: usize,
}

impl Values {
    /// `compressible` is the percentage of each value that is not random, up to 100.
    pub fn new(value_bytes: usize, compressible: u8, mut random: Rng) -> Self {
        let mut pool = Vec::with_capacity(POOL_BYTES + value_bytes);
        while pool.len() < POOL_BYTES + value_bytes {
            pool.extend_from_slice(&random.next_u64().to_le_bytes());
        }
        let random_bytes = value_bytes - value_bytes * usize::from(compressible) / 100;
        Self { pool, are_readable: false, random_bytes, value_bytes }
    }

    pub(super) fn draw(&self, random: &mut Rng) -> Vec<u8> {
        let start = random.below(POOL_BYTES as u64) as usize;
        let mut value = self.pool[start..start + self.random_bytes].to_vec();
        value.resize(self.value_bytes, b'x');
        if self.are_readable {
            value.iter_mut().for_each(|byte| *byte = b'a' + *byte % 26);
        }
        value
    }
}

/// Extends `value` to `bytes` with random letters, which the engine's LZ4 cannot compress.
pub fn pad_with_letters(value: &mut String, bytes: usize, random: &mut Rng) {
    let missing = bytes.saturating_sub(value.len());
    let words = std::iter::repeat_with(|| random.next_u64());
    value.extend(words.flat_map(u64::to_le_bytes).take(missing).map(|byte| char::from(b'A' + byte % 26)));
}
