//! The single tears of one write, which a search tries in full before it samples.
//!
//! ```text
//!   cut       ████████░░░░    the write stops at a boundary
//!   hole      ████░░░░████    one sector keeps its old bytes
//!   zeros     ░░░░░░░░░░░░    an append has its length, but none of its bytes
//! ```

use super::model::{Loss, Model, sectors, within_sector};
use crate::history::Change;

/// A write with more single tears gets this many, evenly spread.
const TEARS_MAX: usize = 64;

/// The single tears of a change that are tried, and how many it has.
pub(super) fn single_tears(model: Model, change: &Change) -> (Vec<Loss>, usize) {
    let Some(range) = change.range() else { return (Vec::new(), 0) };
    let unit = model.unit(change);
    let mut tears = Vec::from_iter(change.changes_length().then(|| Loss::Sectors(vec![range.clone()])));
    tears.extend(
        (range.start / unit + 1..range.end.div_ceil(unit)).map(|boundary| Loss::Tail { from: boundary * unit }),
    );
    if sectors(&range).len() > 1 {
        tears.extend(sectors(&range).map(|sector| Loss::Sectors(vec![within_sector(&range, sector)])));
    }
    tears.retain(|tear| model.allows(change, tear));
    let all = tears.len();
    if all > TEARS_MAX {
        tears = (0..TEARS_MAX).map(|index| tears[index * (all - 1) / (TEARS_MAX - 1)].clone()).collect();
    }
    (tears, all)
}
