//! Finds the writes that lost to a write which had completed before they began.
//!
//! ```text
//!   write v1 ├──┤ version 9.2 s                         the coordinator's clock is ahead
//!   write v2        ├──┤ version 9.0 s                  acknowledged, and never readable
//! ```
//!
//! No disk ever holds such a write, so only the versions in the acknowledgements show it. They can prove a loss, and excuse none.

use std::collections::BTreeMap;

use cluster::versioning::Stamp;

use super::writes::{Model, acknowledged_micros};
use crate::history::Operation;

/// The version that each write or delete was acknowledged with, by operation, where timestamps order them.
pub(crate) type Versions = BTreeMap<u32, Stamp>;

/// Pairs each beaten write of one key with the one that beat it. `writes` are in the order of invocation.
pub(super) fn beaten<'h>(
    model: Model,
    writes: &[&'h Operation],
    versions: &Versions,
) -> Vec<(&'h Operation, &'h Operation)> {
    if !matches!(model, Model::LastWriteWins | Model::Cells) {
        return Vec::new();
    }
    let version = |operation: Option<&Operation>| versions.get(&operation?.id);
    let acknowledged = || writes.iter().copied().filter(|write| versions.contains_key(&write.id));
    let mut by_completion: Vec<&Operation> = acknowledged().collect();
    by_completion.sort_by_key(|write| acknowledged_micros(write));
    let mut by_completion = by_completion.into_iter().peekable();
    let mut highest_put = None;
    let mut highest_delete = None;
    let mut pairs = Vec::new();
    for write in acknowledged() {
        while let Some(earlier) = by_completion.next_if(|earlier| acknowledged_micros(earlier) < write.invoked_micros) {
            let highest = if earlier.written.is_some() { &mut highest_put } else { &mut highest_delete };
            if version(Some(earlier)) > version(*highest) {
                *highest = Some(earlier);
            }
        }
        let live_put = highest_put.filter(|_| version(highest_put) > version(highest_delete));
        let rival = match (&write.written, model) {
            // A delete that loses to another delete has its effect.
            (None, _) => live_put,
            // The cells of a column coexist.
            (Some(_), Model::Cells) => highest_delete,
            (Some(_), _) => live_put.or(highest_delete),
        };
        if let Some(winner) = rival.filter(|_| version(rival) > version(Some(write))) {
            pairs.push((write, winner));
        }
    }
    pairs
}
