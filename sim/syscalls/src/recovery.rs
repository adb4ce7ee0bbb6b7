//! Crashes the check itself, while it recovers a crash state.
//!
//! ```text
//!   a state that passed ─▶ record the check ─▶ a history of its own ─▶ search it, with the workload's output of the first crash
//! ```
//!
//! Recoveries that make the same kinds of change in the same order count as one.

use std::collections::BTreeSet;

use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;

use crate::cause::{Site, site};
use crate::check::Checker;
use crate::error::Error;
use crate::history::Time;
use crate::oracle::{Crash, Oracle};
use crate::process::Outcome;
use crate::record::{Recording, record_check};

/// For each recovery that is wanted, the check is recorded on at most this many states.
const CANDIDATES: usize = 8;

/// Yields the distinct recoveries of some crash states.
pub(crate) struct Recoveries<'a> {
    candidates: Vec<Crash<'a>>,
    wanted: usize,
    seen: BTreeSet<Vec<Site>>,
    /// Why a recovery could not be tested, if one could not.
    pub(crate) obstacle: Option<String>,
}

impl<'a> Recoveries<'a> {
    pub(crate) fn new(mut passed: Vec<Crash<'a>>, wanted: usize, seed: u64) -> Self {
        passed.shuffle(&mut ChaCha8Rng::seed_from_u64(seed));
        passed.truncate(wanted * CANDIDATES);
        Self { candidates: passed, wanted, seen: BTreeSet::new(), obstacle: None }
    }

    /// The next crash whose recovery changes the directory in a new way, with that recovery.
    pub(crate) fn next(
        &mut self,
        checker: &Checker<'_>,
        oracle: &mut Oracle<'_>,
    ) -> Result<Option<(Crash<'a>, Recording)>, Error> {
        while self.seen.len() < self.wanted
            && let Some(crash) = self.candidates.pop()
        {
            if oracle.is_out_of_time() {
                self.obstacle = Some("time ran out".into());
                break;
            }
            let output = crash.output();
            let mut recording = match record_check(checker, &crash.tree(), &output) {
                Ok(recording) => recording,
                Err(error) if error.is_environment() => return Err(error),
                Err(error) => {
                    self.obstacle = Some(error.to_string());
                    continue;
                }
            };
            let history = &recording.history;
            let mut sites: Vec<Site> = (0..history.operations.len()).map(|id| site(history, id)).collect();
            sites.dedup();
            if sites.is_empty() || self.seen.contains(&sites) {
                continue;
            }
            let ignored = checker.options.ignored_mappings();
            if recording.mapped.iter().any(|path| !ignored.contains(path)) {
                self.obstacle = Some("the check has a shared writable mapping".into());
            } else if oracle.outcome_of(&recording.last, &output)? != Outcome::PASSED {
                self.obstacle = Some("the check does not pass on the directory that it leaves".into());
            } else {
                self.seen.insert(sites);
                recording.history.outputs = vec![(Time::BEFORE, output)];
                return Ok(Some((crash, recording)));
            }
        }
        Ok(None)
    }
}
