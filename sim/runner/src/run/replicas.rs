//! Encodes the states of the replicas that an operation contacted as one number, without node identities.
//!
//! ```text
//!   n1 holds 17.3, n2 holds 16.9, n3 did not respond   ──▶  1 newest, 1 older, 1 silent
//!   bits   1 0 | 3 2 | 5 4 | ...                             the count of each state, saturating at 3
//! ```

use cluster::coordinator::{ConsistencyReport, Said};

/// The count at which each state saturates.
const MOST: u32 = 3;

/// Encodes a consistency report.
pub(super) fn state(report: &ConsistencyReport) -> u32 {
    let newest = report.answers.values().filter_map(|answer| match &answer.said {
        Said::Holds(version) => *version,
        Said::Superseded(version) => Some(*version),
        _ => None,
    });
    let newest = newest.max();
    let mut counts = [0_u32; 8];
    for answer in report.answers.values() {
        let kind = match &answer.said {
            Said::Nothing => 0,
            Said::Holds(None) => 1,
            Said::Holds(version) if *version == newest => 2,
            Said::Holds(_) => 3,
            Said::Applied => 4,
            Said::Superseded(_) => 5,
            Said::Refused(_) => 6,
        };
        counts[kind] += 1;
        counts[7] += u32::from(answer.repaired);
    }
    counts.iter().enumerate().fold(0, |number, (kind, count)| number | (*count).min(MOST) << (2 * kind))
}
