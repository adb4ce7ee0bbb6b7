//! Fuzz targets for every decoder of the engine. Compiled for the unit tests, and with the `fuzzing` feature for `engine/fuzz`.
//!
//! ```text
//!   bytes ──┬────────────────────────▶ decoder ──▶ rejected: fine.  accepted: the value round-trips,
//!           └─▶ fixup: repair the                                   entries are ordered, `get` agrees with the cursor
//!               checksums ───────────▶ decoder ──▶ the same checks
//!
//!   parts    decoders of a slice: varint, record, operations, edit, block, index, partition, ...
//!   files    decoders of whole files: log, manifest, CURRENT, markers, backup      tables   table files
//!   fixup    fixes checksums so that mutations reach the code after them           memory   in-memory files
//!   samples  the seed corpus
//! ```
//!
//! The fuzzer itself detects panics, hangs and unbounded allocation; assertions here check everything else. Each target returns whether
//! the unmodified input was accepted.

#[cfg(test)]
mod corpus_tests;
mod files;
mod fixup;
mod memory;
mod parts;
mod samples;
mod tables;

pub use files::{backup, current, log, manifest, marker};
pub use parts::{
    block, edit, filter, footer, index, operations, partition, properties, record, sealed, tombstones, varint,
};
pub use samples::{Sample, samples};
pub use tables::table;

/// Drives one decoder; true when it accepts the bytes.
pub type Target = fn(&[u8]) -> bool;

/// All targets by name. Each target's corpus has the same name.
pub const TARGETS: [(&str, Target); 18] = [
    ("backup", backup),
    ("block", block),
    ("current", current),
    ("edit", edit),
    ("filter", filter),
    ("footer", footer),
    ("index", index),
    ("log", log),
    ("manifest", manifest),
    ("marker", marker),
    ("operations", operations),
    ("partition", partition),
    ("properties", properties),
    ("record", record),
    ("sealed", sealed),
    ("table", table),
    ("tombstones", tombstones),
    ("varint", varint),
];
