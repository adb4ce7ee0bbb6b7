//! Answers whether the check accepts a crash state, and remembers the answers.
//!
//! Two crashes are the same state if they leave the same directory after the same output.

use std::collections::BTreeMap;
use std::time::Instant;

use crate::check::Checker;
use crate::disk::{Disk, Losses};
use crate::error::Error;
use crate::history::{History, Time};
use crate::process::{self, Outcome};
use crate::tree::Tree;

/// How often a failure must recur before it is reported.
const CONFIRMATIONS: usize = 2;

/// One power loss.
#[derive(Debug, Clone)]
pub(crate) struct Crash<'a> {
    pub(crate) disk: &'a Disk<'a>,
    pub(crate) point: Time,
    pub(crate) losses: Losses,
}

impl Crash<'_> {
    pub(crate) fn with(&self, losses: Losses) -> Self {
        Self { disk: self.disk, point: self.point, losses }
    }

    pub(crate) fn tree(&self) -> Tree {
        self.disk.state(self.point, &self.losses)
    }

    pub(crate) fn output(&self) -> Vec<u8> {
        output_before(self.disk.history, self.point)
    }

    /// The hash of the directory and the length of the output.
    pub(crate) fn key(&self) -> Key {
        (self.tree().hash(), self.output().len())
    }
}

/// The identity of a crash state.
pub(crate) type Key = (u128, usize);

/// What the workload had printed before `point`.
pub(crate) fn output_before(history: &History, point: Time) -> Vec<u8> {
    history.outputs().take_while(|(time, _)| *time < point).map(|(_, bytes)| bytes).collect::<Vec<_>>().concat()
}

pub(crate) struct Oracle<'a> {
    checker: &'a Checker<'a>,
    started: Instant,
    known: BTreeMap<Key, Outcome>,
}

impl<'a> Oracle<'a> {
    pub(crate) fn new(checker: &'a Checker<'a>, started: Instant) -> Self {
        Self { checker, started, known: BTreeMap::new() }
    }

    pub(crate) fn is_out_of_time(&self) -> bool {
        self.started.elapsed() >= self.checker.options.time
    }

    pub(crate) fn outcome(&mut self, crash: &Crash<'_>) -> Result<Outcome, Error> {
        let key = crash.key();
        if let Some(outcome) = self.known.get(&key) {
            return Ok(*outcome);
        }
        let outcome = self.checker.check(0, &crash.tree(), &crash.output())?;
        self.known.insert(key, outcome);
        Ok(outcome)
    }

    /// Checks states in parallel, one job each.
    pub(crate) fn outcomes(&mut self, batch: &[(Key, Crash<'_>)]) -> Result<Vec<Outcome>, Error> {
        let (checker, known) = (self.checker, &self.known);
        let check = |job, (key, crash): &(Key, Crash<'_>)| match known.get(key) {
            Some(outcome) => Ok(*outcome),
            None => checker.check(job, &crash.tree(), &crash.output()),
        };
        let outcomes: Vec<Outcome> = std::thread::scope(|scope| {
            let jobs: Vec<_> =
                batch.iter().enumerate().map(|(job, item)| scope.spawn(move || check(job, item))).collect();
            jobs.into_iter().map(|job| job.join().expect("a check does not panic")).collect::<Result<_, _>>()
        })?;
        self.known.extend(batch.iter().map(|(key, _)| *key).zip(outcomes.iter().copied()));
        Ok(outcomes)
    }

    /// Runs the check again, alone. Returns the end of its output if it fails with `status` every time.
    pub(crate) fn confirm(&self, crash: &Crash<'_>, status: i32) -> Result<Option<String>, Error> {
        let (tree, output) = (crash.tree(), crash.output());
        for _ in 0..CONFIRMATIONS {
            if self.checker.check(0, &tree, &output)? != Outcome::Exited(status) {
                return Ok(None);
            }
        }
        Ok(Some(process::tail(&self.checker.log(0))))
    }
}
