//! Simulates compaction of SSTables that hold no data. Splits the key space at every input boundary, sums the contents that cover
//! each piece, and packs the pieces into output SSTables as the engine would.
//!
//! ```text
//!   newer    │ a ──────────── m │                     the combined contents of a .. c, c .. m, m .. p
//!   older          │ c ───────────── p │        ─▶    │ table │ table │ table │    split at the target size and at `cut_at`
//! ```

use bytes::Bytes;
use engine::Sequence;
use engine::compaction::TableFacts;

use super::contents::{Contents, Habits};
use super::popularity::Popularity;

/// Encodes a position in the key space as an 8-byte key.
pub(super) fn key(place: u64) -> Bytes {
    Bytes::copy_from_slice(&place.to_be_bytes())
}

/// Decodes a key to its position.
pub(super) fn place(key: &[u8]) -> u64 {
    u64::from_be_bytes(key.try_into().expect("keys have at least eight bytes"))
}

/// Entry sizes in an SSTable, in bytes.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Sizes {
    /// A value with its key.
    pub value_bytes: f64,
    /// A tombstone with its key.
    pub tombstone_bytes: f64,
    /// The fixed overhead of an SSTable.
    pub table_bytes: f64,
}

/// Properties of the whole key space.
#[derive(Debug, Clone)]
pub(super) struct Keys {
    pub(super) popularity: Popularity,
    pub(super) habits: Habits,
    pub(super) sizes: Sizes,
}

impl Keys {
    /// The bytes of tables with these contents, for each key of their range.
    pub(super) fn bytes_a_key(&self, contents: &Contents) -> f64 {
        let Keys { popularity, habits, sizes } = self;
        let (entries, tombstones) = (contents.entries(popularity, *habits), contents.tombstones(popularity, *habits));
        (entries - tombstones) * sizes.value_bytes + tombstones * sizes.tombstone_bytes
    }
}

/// A table without its data.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Table {
    pub(super) facts: TableFacts,
    pub(super) contents: Contents,
}

impl engine::compaction::HasFacts for Table {
    fn facts(&self) -> &TableFacts {
        &self.facts
    }
}

/// How outputs are packed.
pub(super) struct Packing<'a> {
    /// The target SSTable size.
    pub(super) table_bytes: u64,
    /// Keys before which an output is also split.
    pub(super) cut_at: &'a [Bytes],
    /// Whether tombstones are dropped.
    pub(super) is_purged: bool,
}

/// A range of keys and what it holds.
#[derive(Debug, Clone, Copy)]
struct Piece {
    from: u64,
    to: u64,
    contents: Contents,
}

/// Tables as they are packed, one open at a time.
struct Packer<'a> {
    keys: &'a Keys,
    packing: &'a Packing<'a>,
    template: TableFacts,
    next_number: &'a mut u64,
    done: Vec<Table>,
    /// The start and end keys of all finished SSTables, concatenated to share one allocation.
    done_keys: Vec<u8>,
    open: Vec<Piece>,
    open_bytes: f64,
    cuts_passed: usize,
}

/// Merges `inputs`, given newest first, and returns the outputs in key order.
pub(super) fn merge(keys: &Keys, inputs: &[&Table], packing: &Packing<'_>, next_number: &mut u64) -> Vec<Table> {
    let range = |table: &Table| (place(&table.facts.smallest), place(&table.facts.end));
    let mut bounds: Vec<u64> = inputs.iter().flat_map(|table| <[u64; 2]>::from(range(table))).collect();
    bounds.sort_unstable();
    bounds.dedup();
    let Some(template) = together(inputs) else { return Vec::new() };
    // Sweep over the boundaries: each input enters and leaves the covering set once.
    let mut entering: Vec<(u64, usize)> = inputs.iter().enumerate().map(|(age, table)| (range(table).0, age)).collect();
    entering.sort_unstable();
    let (mut entered, mut covering) = (0, std::collections::BTreeSet::new());
    let mut packer = Packer {
        keys,
        packing,
        template,
        next_number,
        done: Vec::new(),
        done_keys: Vec::new(),
        open: Vec::new(),
        open_bytes: 0.0,
        cuts_passed: 0,
    };
    for bounds in bounds.windows(2) {
        let (from, to) = (bounds[0], bounds[1]);
        while let Some((_, age)) = entering.get(entered).filter(|(begins, _)| *begins <= from) {
            covering.insert(*age);
            entered += 1;
        }
        covering.retain(|age| range(inputs[*age]).1 > from);
        let held = covering.iter().map(|age| inputs[*age].contents).reduce(Contents::over);
        let Some(contents) = held else { continue };
        let contents = if packing.is_purged { contents.purged() } else { contents };
        packer.add(Piece { from, to, contents });
    }
    packer.close();
    packer.finish()
}

/// Facts that all outputs share.
fn together(inputs: &[&Table]) -> Option<TableFacts> {
    let facts = || inputs.iter().map(|table| &table.facts);
    let lives_forever = facts().any(|facts| facts.max_expires_micros == 0);
    Some(TableFacts {
        min_sequence: facts().map(|facts| facts.min_sequence).min()?,
        max_sequence: facts().map(|facts| facts.max_sequence).max()?,
        max_expires_micros: if lives_forever { 0 } else { facts().map(|facts| facts.max_expires_micros).max()? },
        created_micros: facts().map(|facts| facts.created_micros).min()?,
        ..empty_facts(Bytes::new(), Bytes::new())
    })
}

impl Packer<'_> {
    /// Adds the next piece, cut wherever a table is full.
    fn add(&mut self, mut piece: Piece) {
        let bytes_a_key = self.keys.bytes_a_key(&piece.contents);
        if bytes_a_key <= 0.0 {
            return;
        }
        while piece.from < piece.to {
            let cut = self.packing.cut_at.get(self.cuts_passed).map(|cut| place(cut));
            if cut.is_some_and(|cut| cut <= piece.from) {
                self.cuts_passed += 1;
                self.close();
                continue;
            }
            let room = self.packing.table_bytes as f64 - self.open_bytes - self.keys.sizes.table_bytes;
            let keys_left = libm::ceil(room / bytes_a_key).max(1.0);
            let full_at =
                if keys_left < (piece.to - piece.from) as f64 { piece.from + keys_left as u64 } else { piece.to };
            let to = cut.map_or(full_at, |cut| cut.min(full_at));
            self.open.push(Piece { to, ..piece });
            self.open_bytes += bytes_a_key * (to - piece.from) as f64;
            piece.from = to;
            if self.open_bytes + self.keys.sizes.table_bytes >= self.packing.table_bytes as f64 {
                self.close();
            }
        }
    }

    /// Closes the open table, if there is one.
    fn close(&mut self) {
        let (Some(first), Some(last)) = (self.open.first(), self.open.last()) else { return };
        let (from, to) = (first.from, last.to);
        let Keys { popularity, habits, .. } = self.keys;
        let (mut entries, mut tombstones, mut held) = (0.0, 0.0, Contents::default());
        for piece in &self.open {
            let keys = (piece.to - piece.from) as f64;
            entries += keys * piece.contents.entries(popularity, *habits);
            tombstones += keys * piece.contents.tombstones(popularity, *habits);
            // The SSTable becomes a single piece with the average contents of its pieces.
            let share = keys / (to - from) as f64;
            held.loaded += share * piece.contents.loaded;
            held.writes += share * piece.contents.writes;
            held.deletes += share * piece.contents.deletes;
        }
        let (entries, tombstones) = (libm::round(entries).max(1.0) as u64, libm::round(tombstones) as u64);
        let facts = TableFacts {
            number: *self.next_number,
            bytes: libm::round(self.open_bytes + self.keys.sizes.table_bytes) as u64,
            entries,
            tombstones: tombstones.min(entries),
            expiring: if self.template.max_expires_micros > 0 { entries } else { 0 },
            ..self.template.clone()
        };
        self.done_keys.extend([from, to].into_iter().flat_map(u64::to_be_bytes));
        *self.next_number += 1;
        self.done.push(Table { facts, contents: held });
        self.open.clear();
        self.open_bytes = 0.0;
    }

    /// The tables that were closed, with their keys.
    fn finish(self) -> Vec<Table> {
        let (keys, mut tables) = (Bytes::from(self.done_keys), self.done);
        for (number, table) in tables.iter_mut().enumerate() {
            table.facts.smallest = keys.slice(number * 16..number * 16 + 8);
            table.facts.end = keys.slice(number * 16 + 8..number * 16 + 16);
        }
        tables
    }
}

/// The facts of a table that has a key range and nothing else.
pub(super) fn empty_facts(smallest: Bytes, end: Bytes) -> TableFacts {
    TableFacts {
        number: 0,
        bytes: 0,
        entries: 0,
        tombstones: 0,
        expiring: 0,
        smallest,
        end,
        min_sequence: Sequence(0),
        max_sequence: Sequence(0),
        max_expires_micros: 0,
        created_micros: 0,
    }
}
