//! The processes that have opened this disk, and the sequence number at which each one ended.
//!
//! A start records what it recovered before it writes anything else, so later writes and restarts cannot hide a rollback. A mark of an
//! unknown run says nothing: it is of a copy of this disk, or of the disk that this one replaced.

use serde::{Deserialize, Serialize};

use stormglass_protocol::wire::Mark;

/// Runs kept once a start has been compared. Witnesses remember fewer.
const COMPARED_MAX: usize = 8;

/// Runs kept otherwise. The latest are dropped: they have not served.
const UNCOMPARED_MAX: usize = 64;

/// Stored as `system/0/runs`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Runs {
    disk: u64,
    /// The oldest first.
    ended: Vec<Mark>,
    pub current: u64,
    /// Added to the sibling actor. It changes when the disk has forgotten dots.
    actor: u64,
}

impl Runs {
    /// The record of a process with the id `run`, whose engine has `recovered` this sequence number.
    pub fn started(stored: Option<Self>, disk: u64, recovered: u64, run: u64) -> Self {
        let Some(mut runs) = stored.filter(|stored| stored.disk == disk) else {
            return Self { disk, current: run, ..Self::default() };
        };
        runs.ended.push(Mark { run: runs.current, sequence: recovered });
        runs.ended.truncate(UNCOMPARED_MAX);
        Self { current: run, ..runs }
    }

    pub(super) fn renewed(disk: u64, run: u64) -> Self {
        Self { disk, ended: Vec::new(), current: run, actor: run }
    }

    /// Whether no other node can have seen more of this disk.
    pub fn is_first(&self) -> bool {
        self.ended.is_empty()
    }

    pub(super) fn knows(&self, run: u64) -> bool {
        run == self.current || self.ended.iter().any(|ended| ended.run == run)
    }

    /// `current` is this process's sequence number, which goes back if a virtual machine is reverted with its memory.
    pub(super) fn is_contradicted_by(&self, seen: Mark, current: u64) -> bool {
        let own = Mark { run: self.current, sequence: current };
        self.ended.iter().chain([&own]).any(|held| held.run == seen.run && held.sequence < seen.sequence)
    }

    /// Forgets the oldest runs. Returns whether there were any.
    pub fn trim(&mut self) -> bool {
        self.ended.drain(..self.ended.len().saturating_sub(COMPARED_MAX)).count() > 0
    }

    /// What to add to the sibling actor. A dot implies the earlier dots of its actor, so the actor continues only if every other
    /// member has confirmed that this disk forgot none. Otherwise this run is an actor of its own.
    pub fn actor(&self, is_confirmed_by_all: bool) -> u64 {
        if is_confirmed_by_all { self.actor } else { self.current }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DISK: u64 = 7;

    fn seen(run: u64, sequence: u64) -> Mark {
        Mark { run, sequence }
    }

    #[test]
    fn a_rollback_stays_visible_through_any_number_of_restarts() {
        let first = Runs::started(None, DISK, 0, 1);
        let mut runs = Runs::started(Some(first), DISK, 800, 2);
        for run in 3..200 {
            assert!(runs.is_contradicted_by(seen(1, 801), 0) && !runs.is_contradicted_by(seen(1, 800), 0));
            runs = Runs::started(Some(runs), DISK, 1_000 + run, run);
        }
    }

    #[test]
    fn marks_of_copies_and_of_earlier_disks_say_nothing() {
        let runs = Runs::started(Some(Runs::started(None, DISK, 0, 1)), DISK, 800, 2);
        assert!(!runs.is_contradicted_by(seen(99, 900), 0));
        assert!(runs.is_contradicted_by(seen(2, 900), 850), "the process itself was reverted");
        assert!(!Runs::started(Some(runs), DISK + 1, 800, 3).is_contradicted_by(seen(1, 900), 0));
    }

    #[test]
    fn the_sibling_actor_continues_only_with_proof() {
        let restart = |runs, run| Runs::started(Some(runs), DISK, 800, run);
        let second = restart(Runs::started(None, DISK, 0, 1), 2);
        assert_eq!([second.actor(true), second.actor(false)], [0, 2]);
        assert_eq!(restart(second, 3).actor(true), 0, "so restarts add no entry to version vectors");
        assert_eq!(restart(Runs::renewed(DISK, 4), 5).actor(true), 4);
    }
}
