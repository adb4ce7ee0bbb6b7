//! Combinations of faults that threaten durability, and that independent draws would almost never line up.
//!
//! ```text
//!   a generated plan ─▶ at most one theme, which sets topology, workload and a few timed faults; other settings are kept
//! ```

mod backups;
mod bit_rot;
mod data_centres;
mod lagging_metadata;
mod lost_disks;
mod moves;
mod old_copies;
mod outages;
mod pairs;
mod parts;
mod single_replicas;
mod wrong_clocks;

use engine::world::Rng;

use super::DURATION_MICROS;
use crate::scenario::Scenario;

/// Whether the plan's seed pairs a fault with a feature.
pub(super) fn is_pair(plan: &Scenario) -> bool {
    pairs::has_turn(plan.seed)
}

/// Gives some plans a theme.
pub(super) fn draw(plan: &mut Scenario, rng: &mut Rng) {
    match rng.below(60) {
        // The plan already has a long outage from `absence`.
        _ if plan.workload.duration_micros != DURATION_MICROS => {}
        _ if pairs::has_turn(plan.seed) => pairs::draw(plan, rng),
        0..4 => moves::draw(plan, rng),
        4..6 => data_centres::draw(plan, rng),
        6..9 => old_copies::draw(plan, rng),
        9..12 => wrong_clocks::draw(plan, rng),
        12..14 => bit_rot::draw(plan, rng),
        14..16 => lost_disks::draw(plan, rng),
        16..18 => backups::draw(plan, rng),
        18 => single_replicas::draw(plan, rng),
        19..25 => outages::draw(plan, rng),
        25..28 => backups::rebuild(plan, rng),
        28..30 => moves::interrupt(plan, rng),
        30..32 => lagging_metadata::draw(plan, rng),
        _ => {}
    }
}
