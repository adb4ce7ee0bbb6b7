//! Parses numbers with unit suffixes: `300M` keys, `64MiB` of memory, `500MB/s`. A single-letter suffix is a power of 1,000, because
//! these are mostly counts of keys and operations. `engine::quantity` parses file and memory sizes.

/// Parses `300M`, `64MiB`, `1_000` or `1.5k`. The error describes the problem and shows the expected format.
pub fn parse(text: &str) -> Result<u64, String> {
    engine::quantity::count(text)
}
