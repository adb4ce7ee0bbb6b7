//! Rejects conflicting faults: two that override the same setting of a disk, where ending one would undo the other, or a crash
//! of a node that is already down.
//!
//! ```text
//!   full_disk       n2  ├─────────────────┤
//!   full_disk       any          ├────────────────┤      rejected: `any` may be n2
//!   slow_disk       n2     ├──────────┤                  owns no setting: slowdown factors multiply
//!   crash           n1  ├── down for at least 5s ──┤
//!   crash           n1          ├──                      rejected: n1 is already down
//! ```

use super::action::Fault;
use super::entry::{FaultEntry, Start};
use super::parts::{NodeChoice, Victims};
use crate::yaml::{Checker, Contradiction, FieldPath, units};

impl Checker {
    /// Rejects overlapping faults that own the same setting.
    pub(super) fn one_owner_a_setting(&mut self, read: &[(usize, FaultEntry)]) {
        for (place, (position, fault)) in read.iter().enumerate() {
            let Some((setting, node)) = owns(&fault.action) else { continue };
            for (other, earlier) in &read[..place] {
                let same = owns(&earlier.action).is_some_and(|(owned, of)| owned == setting && may_be_one(of, node));
                if same && self.may_overlap(earlier, fault) {
                    let path = FieldPath::root().key("faults").index(*position);
                    self.refuse(path, Contradiction::TwoOwners { setting, other: *other });
                    break;
                }
            }
        }
    }

    /// Rejects a crash of a node that is certain to be down.
    pub(super) fn somebody_to_crash(&mut self, read: &[(usize, FaultEntry)]) {
        for (position, fault) in read {
            let Some((at_micros, Victims::One(node @ NodeChoice::Named(_)), _)) = crash(fault) else { continue };
            let before = read.iter().find_map(|(other, earlier)| {
                let (from_micros, victims, down_micros) = crash(earlier)?;
                let is_before = (from_micros, other) < (at_micros, position) && at_micros < from_micros + down_micros;
                let is_same = victims == Victims::All || victims == Victims::One(node);
                (is_before && is_same).then_some((*other, from_micros + down_micros))
            });
            if let Some((other, until_micros)) = before {
                let path = FieldPath::root().key("faults").index(*position);
                self.refuse(path, Contradiction::DownAlready { other, until: units::time_text(until_micros) });
            }
        }
    }

    fn may_overlap(&self, one: &FaultEntry, other: &FaultEntry) -> bool {
        let ((from, until), (other_from, other_until)) = (self.span(one), self.span(other));
        from < other_until && other_from < until
    }

    /// The interval in which a fault may be active.
    fn span(&self, fault: &FaultEntry) -> (u64, u64) {
        let lasts_micros = fault.lasts.map(|lasts| lasts.most_micros);
        match fault.times {
            Start::At { micros } => (micros, lasts_micros.map_or(self.duration_micros, |lasts| micros + lasts)),
            Start::Every { from_micros, until_micros, .. } => {
                (from_micros, lasts_micros.map_or(self.duration_micros, |lasts| until_micros + lasts))
            }
            Start::When(trigger) => (trigger.from_micros, self.duration_micros),
        }
    }
}

/// The setting that a fault overrides, and on which node.
fn owns(action: &Fault) -> Option<(&'static str, NodeChoice)> {
    let setting = action.declaration().effects.owns?;
    match action.victims() {
        Victims::One(node) => Some((setting, node)),
        Victims::All => Some((setting, NodeChoice::Any)),
    }
}

/// The time, targets and minimum downtime of a crash with a fixed start time.
fn crash(fault: &FaultEntry) -> Option<(u64, Victims, u64)> {
    match (fault.times, &fault.action) {
        (Start::At { micros }, Fault::Crash { victims, down, .. }) => Some((micros, *victims, down.least_micros)),
        _ => None,
    }
}

fn may_be_one(one: NodeChoice, other: NodeChoice) -> bool {
    one == other || one == NodeChoice::Any || other == NodeChoice::Any
}
