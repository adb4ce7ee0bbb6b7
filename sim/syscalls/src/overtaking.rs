//! Finds the operation that overtook a lost one.
//!
//! ```text
//!   write data (lost) ─── check passes ─── rename (kept) ─── check fails ─── crash
//! ```
//!
//! The same losses are tried at earlier crash points, by bisection. If the failure begins with an output, the losses were acknowledged,
//! and order is not at fault.

use crate::error::Error;
use crate::history::{OperationId, Time};
use crate::oracle::{Crash, Oracle};
use crate::process::Outcome;

/// The kept operation without which `crash` would not end in `failure`, if it was issued after all lost ones.
pub(crate) fn overtaker(
    oracle: &mut Oracle<'_>,
    points: &[Time],
    crash: &Crash<'_>,
    failure: Outcome,
) -> Result<Option<OperationId>, Error> {
    let history = crash.disk.history;
    let Some(last_lost) = crash.losses.0.keys().next_back() else { return Ok(None) };
    let at = |index: usize| Crash { point: points[index], ..crash.clone() };
    let mut passes = points.partition_point(|point| *point <= history.operations[*last_lost].during.start);
    let mut fails = points.partition_point(|point| *point < crash.point);
    if passes >= fails || oracle.is_out_of_time() || oracle.outcome(&at(passes))? == failure {
        return Ok(None);
    }
    while fails - passes > 1 {
        if oracle.is_out_of_time() {
            return Ok(None);
        }
        let middle = passes.midpoint(fails);
        if oracle.outcome(&at(middle))? == failure { fails = middle } else { passes = middle }
    }
    let next = history.issued(points[passes]).len();
    let is_issued = next < history.issued(points[fails]).len();
    if !is_issued || crash.disk.affected(crash.point, &crash.losses).contains(&next) {
        return Ok(None);
    }
    Ok((oracle.outcome_of(&at(fails).tree(), &at(passes).output())? == failure).then_some(next))
}
