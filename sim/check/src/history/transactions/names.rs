//! Interns keys and values: each distinct string gets the next id when it is first seen.
//!
//! ```text
//!   "k1" ─▶ 0    "k2" ─▶ 1    "k1" ─▶ 0          all strings are concatenated in one buffer
//! ```
//!
//! The lookup table uses a fixed hash and is never iterated, so the ids are deterministic.

use hashbrown::HashTable;
use xxhash_rust::xxh3::xxh3_64;

/// A two-way map between strings and ids.
#[derive(Debug, Clone, Default)]
pub(super) struct Spellings {
    text: String,
    ends: Vec<usize>,
    numbers: HashTable<u32>,
}

impl Spellings {
    pub(super) fn len(&self) -> u32 {
        // `number` checks that every id fits in 32 bits.
        self.ends.len() as u32
    }

    pub(super) fn name(&self, number: u32) -> &str {
        spelling(&self.text, &self.ends, number)
    }

    pub(super) fn number(&mut self, name: &str) -> u32 {
        let Self { text, ends, numbers } = self;
        let hash = xxh3_64(name.as_bytes());
        if let Some(number) = numbers.find(hash, |number| spelling(text, ends, *number) == name) {
            return *number;
        }
        let number = u32::try_from(ends.len()).expect("a history has fewer than 2^32 names");
        text.push_str(name);
        ends.push(text.len());
        numbers.insert_unique(hash, number, |number| xxh3_64(spelling(text, ends, *number).as_bytes()));
        number
    }
}

fn spelling<'a>(text: &'a str, ends: &[usize], number: u32) -> &'a str {
    let index = number as usize;
    let from = index.checked_sub(1).map_or(0, |before| ends[before]);
    &text[from..ends[index]]
}
