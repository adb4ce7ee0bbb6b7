//! Serializes fault fields to YAML. Declarations build a fault's value from these helpers.
//!
//! Each is the inverse of the corresponding parser in `given`.

use super::parts::{NodeChoice, Power};
use crate::yaml::{Latency, Member, field, list, map, share_text, time_text};
use stormglass_runtime::{FileKind, Hit};

pub(super) fn node(choice: &NodeChoice) -> String {
    match choice {
        NodeChoice::Named(node) => field("node", node),
        NodeChoice::Any => field("node", "any"),
    }
}

/// Returns `None` for all files, which is the default.
pub(super) fn file(file: &Option<FileKind>) -> Option<String> {
    file.map(|file| field("file", file))
}

/// Returns `None` for `Hit::All`, which is the default.
pub(super) fn hit(hit: &Hit) -> Option<String> {
    match hit {
        Hit::All => None,
        Hit::Share { ppm } => Some(field("share", share_text(*ppm))),
        Hit::Nth { number } => Some(field("nth", number)),
        Hit::First { count } => Some(field("count", count)),
    }
}

pub(crate) fn latency(Latency { median_micros, p99_micros }: &Latency) -> String {
    let fields = [field("median", time_text(*median_micros)), field("p99", time_text(*p99_micros))];
    field("latency", map(fields))
}

pub(super) fn ends(from: &[Member], to: &[Member]) -> [String; 2] {
    [field("from", list(from)), field("to", list(to))]
}

pub(super) fn groups(groups: &[Vec<Member>]) -> String {
    list(groups.iter().map(list))
}

pub(super) fn speed(bytes_per_second: &u64) -> String {
    field("bytes_per_second", bytes_per_second)
}

pub(super) fn power(power: &Power) -> String {
    field("power", if *power == Power::Lost { "lost" } else { "kept" })
}
