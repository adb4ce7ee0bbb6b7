//! The count of the writes that were lost at any time.
//!
//! It says what it has not counted.

use super::super::{budget, ledger};
use super::{Context, Measurement};

pub(super) fn at_any_time(Context { plan, observed, found, .. }: &Context<'_>) -> Measurement {
    let mut measured = Measurement::of_reported(&found.ever_lost_writes);
    if !ledger::has_seen_disks(plan, observed) {
        measured.text += " in the history";
        measured.caveat =
            "the disks were not examined, so a write that was destroyed and then overwritten counts only \
            if a linearizable read or a read of all replicas missed it"
                .to_string();
        measured.is_lower_bound = !plan.budget_with(&budget::damaged(observed)).keeps();
    } else if found.writes_in_doubt > 0 {
        measured.text += &format!(", and {} in doubt", found.writes_in_doubt);
        measured.caveat =
            "some writes were on no readable disk, but a node with a corrupt disk may have had them in memory"
                .to_string();
        measured.is_lower_bound = true;
    }
    measured
}
