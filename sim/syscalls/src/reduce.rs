//! Reduces a failing crash state to the fewest lost operations, by delta debugging.
//!
//! A smaller state must fail with the same exit status. The result is minimal in that restoring any one of its operations changes
//! that status. When time runs out, the smallest state so far is the result.

use crate::disk::{Loss, Losses};
use crate::error::Error;
use crate::history::OperationId;
use crate::oracle::{Crash, Oracle};
use crate::process::Outcome;

/// Reduces `crash`, which ends in `failure` and does not if nothing is lost. Returns whether it is now minimal.
pub(crate) fn reduce(oracle: &mut Oracle<'_>, crash: &mut Crash<'_>, failure: Outcome) -> Result<bool, Error> {
    // List the dependents too: losing only one of them may be enough.
    let affected = crash.disk.affected(crash.point, &crash.losses);
    let whole = Losses(affected.into_iter().map(|id| (id, Loss::Whole)).collect());
    let mut listed = whole.clone();
    listed.0.extend(crash.losses.0.clone());
    for losses in [whole, listed] {
        if adopt(oracle, crash, losses, failure)? {
            break;
        }
    }
    let mut chunk = crash.losses.0.len().div_ceil(2).max(1);
    loop {
        let ids: Vec<OperationId> = crash.losses.0.keys().copied().collect();
        let mut has_shrunk = false;
        // Earliest first, since restoring an operation is what frees its dependents.
        for restored in ids.chunks(chunk) {
            if oracle.is_out_of_time() {
                return Ok(false);
            }
            let mut losses = crash.losses.clone();
            losses.0.retain(|id, _| restored.binary_search(id).is_err());
            has_shrunk |= adopt(oracle, crash, losses, failure)?;
        }
        if chunk == 1 && !has_shrunk {
            return Ok(true);
        }
        chunk = chunk.div_ceil(2);
    }
}

/// Replaces the losses of `crash` if it then fails in the same way.
fn adopt(oracle: &mut Oracle<'_>, crash: &mut Crash<'_>, losses: Losses, failure: Outcome) -> Result<bool, Error> {
    let candidate = crash.with(losses);
    let fails = oracle.outcome(&candidate)? == failure;
    if fails {
        *crash = candidate;
    }
    Ok(fails)
}
