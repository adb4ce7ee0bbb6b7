//! Answers whether the check accepts a crash state, and remembers the answers.
//!
//! Two crashes are the same state if they leave the same directory after the same output.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use crate::check::Checker;
use crate::disk::{Disk, Losses};
use crate::error::Error;
use crate::history::{History, Time};
use crate::process::{self, Outcome};
use crate::tree::Tree;

/// How often a failure must recur before it is reported.
const CONFIRMATIONS: usize = 2;

/// A timeout is a hang only if it is this many times as long as the slowest check that has passed.
const HANG_MARGIN: u32 = 2;

/// After a hang is confirmed, a check gets this many times as long as the slowest that has passed, and at least this time. Otherwise
/// each state with that cause would take the whole timeout.
const SHORTENED_MARGIN: u32 = 10;
const SHORTENED_MIN: Duration = Duration::from_millis(500);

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
    has_seen_a_hang: bool,
}

impl<'a> Oracle<'a> {
    pub(crate) fn new(checker: &'a Checker<'a>, started: Instant) -> Self {
        Self { checker, started, known: BTreeMap::new(), has_seen_a_hang: false }
    }

    pub(crate) fn is_out_of_time(&self) -> bool {
        self.started.elapsed() >= self.checker.options.time
    }

    /// Whether an outcome shows a fault of the program. A check that is slow anyway may exceed its timeout without one.
    pub(crate) fn is_failure(&self, outcome: Outcome) -> bool {
        match outcome {
            Outcome::Exited(status) => status != 0,
            Outcome::TimedOut => self.checker.slowest() * HANG_MARGIN <= self.checker.options.check_timeout,
            Outcome::Overflowed => false,
        }
    }

    fn timeout(&self) -> Duration {
        let full = self.checker.options.check_timeout;
        if self.has_seen_a_hang { full.min(SHORTENED_MIN.max(self.checker.slowest() * SHORTENED_MARGIN)) } else { full }
    }

    pub(crate) fn outcome(&mut self, crash: &Crash<'_>) -> Result<Outcome, Error> {
        self.outcome_of(&crash.tree(), &crash.output())
    }

    pub(crate) fn outcome_of(&mut self, tree: &Tree, output: &[u8]) -> Result<Outcome, Error> {
        let key = (tree.hash(), output.len());
        if let Some(outcome) = self.known.get(&key) {
            return Ok(*outcome);
        }
        let outcome = self.checker.check(self.timeout(), 0, tree, output)?;
        self.known.insert(key, outcome);
        Ok(outcome)
    }

    /// Checks states in parallel, one job each.
    pub(crate) fn outcomes(&mut self, batch: &[(Key, Crash<'_>)]) -> Result<Vec<Outcome>, Error> {
        let (checker, known) = (self.checker, &self.known);
        let timeout = self.timeout();
        let check = |job, (key, crash): &(Key, Crash<'_>)| match known.get(key) {
            Some(outcome) => Ok(*outcome),
            None => checker.check(timeout, job, &crash.tree(), &crash.output()),
        };
        let outcomes: Vec<Outcome> = std::thread::scope(|scope| {
            let jobs: Vec<_> =
                batch.iter().enumerate().map(|(job, item)| scope.spawn(move || check(job, item))).collect();
            jobs.into_iter().map(|job| job.join().expect("a check does not panic")).collect::<Result<_, _>>()
        })?;
        self.known.extend(batch.iter().map(|(key, _)| *key).zip(outcomes.iter().copied()));
        Ok(outcomes)
    }

    /// Runs the check again, alone and with its whole timeout. Returns the end of its output if it ends in `failure` every time.
    pub(crate) fn confirm(&mut self, crash: &Crash<'_>, failure: Outcome) -> Result<Option<String>, Error> {
        let tree = crash.tree();
        let output = crash.output();
        let is_hang = failure == Outcome::TimedOut;
        for _ in 0..if is_hang { 1 } else { CONFIRMATIONS } {
            if self.checker.check(self.checker.options.check_timeout, 0, &tree, &output)? != failure {
                return Ok(None);
            }
        }
        self.has_seen_a_hang |= is_hang;
        Ok(Some(process::tail(&self.checker.log(0))))
    }
}
