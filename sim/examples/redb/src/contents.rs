//! A table, a multimap table, and the reference copy of their contents.
//!
//! Both the changes (`tables`) and the reads (`queries`) draw their keys here.

use std::collections::{BTreeMap, BTreeSet};

use redb::{MultimapTableDefinition, TableDefinition};
use stormglass_harness::{Rng, setting};

pub const ITEMS: TableDefinition<&str, &[u8]> = TableDefinition::new("items");
pub const TAGS: MultimapTableDefinition<u64, u64> = MultimapTableDefinition::new("tags");

#[derive(Clone, Default)]
pub struct Contents {
    /// Each value is one byte, repeated.
    pub items: BTreeMap<String, (u8, usize)>,
    pub tags: BTreeSet<(u64, u64)>,
}

pub fn draw_key(rng: &mut Rng) -> String {
    format!("{:0width$}", rng.below(200), width = setting("key_bytes"))
}
