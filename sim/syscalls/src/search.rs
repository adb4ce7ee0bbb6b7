//! Checks the sampled crash states of all crash points, within the limits on time and states.
//!
//! The search goes in rounds, each of which takes the next two states of every point. A search that is cut short has therefore
//! still covered the whole workload.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;

use crate::disk::Disk;
use crate::error::Error;
use crate::history::Time;
use crate::options::Options;
use crate::oracle::{Crash, Key, Oracle};
use crate::process::Outcome;
use crate::triage::Triage;

/// The search stops at this many causes.
const CAUSES_MAX: usize = 10;

/// The search stops once this many checks have timed out or failed unrepeatably.
const UNDECIDED_MAX: u64 = 3;

/// Up to this many crash points are visited in order, which gives the earliest example of each cause. More are shuffled.
const ORDERED_POINTS_MAX: usize = 256;

/// The state of a running test.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Progress {
    /// The distinct crash states checked so far.
    pub states: u64,
    /// The causes found so far.
    pub findings: usize,
    /// An estimate of the share of the search that is done.
    pub percent: usize,
}

/// Why a search ended early.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Stop {
    Time,
    States,
    Causes,
    Undecided,
}

pub(crate) struct Search<'a> {
    options: &'a Options,
    oracle: Oracle<'a>,
    pub(crate) triage: Triage<'a>,
    seen: BTreeSet<Key>,
    /// The states that wait for a job.
    batch: Vec<(Key, Crash<'a>)>,
    pub(crate) failing: u64,
    /// The crash points that have more states than were tried.
    pub(crate) sampled: BTreeSet<Time>,
    /// The states on which the check was stopped.
    pub(crate) unfinished: Vec<Crash<'a>>,
}

impl<'a> Search<'a> {
    pub(crate) fn new(options: &'a Options, oracle: Oracle<'a>, triage: Triage<'a>) -> Self {
        let (seen, sampled) = (BTreeSet::new(), BTreeSet::new());
        Self { options, oracle, triage, seen, batch: Vec::new(), failing: 0, sampled, unfinished: Vec::new() }
    }

    pub(crate) fn states(&self) -> u64 {
        self.seen.len() as u64
    }

    pub(crate) fn run(
        &mut self,
        disk: &'a Disk<'a>,
        points: &[Time],
        cancel: &AtomicBool,
        watch: &mut dyn FnMut(Progress),
    ) -> Result<Option<Stop>, Error> {
        let (survivors, seed) = (self.options.survivors, self.options.seed);
        let (mut open, rounds) = (points.to_vec(), survivors.div_ceil(2));
        if open.len() > ORDERED_POINTS_MAX {
            // The last point goes first, since by then everything has been acknowledged.
            open.reverse();
            open[1..].shuffle(&mut ChaCha8Rng::seed_from_u64(seed));
        }
        for round in 0..rounds {
            let visited = std::mem::take(&mut open);
            for (position, &point) in visited.iter().enumerate() {
                if cancel.load(Ordering::Relaxed) {
                    return Err(Error::Interrupted);
                }
                let sample = disk.sample(point, survivors, seed);
                self.sampled.extend((!sample.is_complete()).then_some(point));
                for losses in [2 * round, 2 * round + 1].into_iter().filter_map(|index| sample.get(index)) {
                    if let Some(stop) = self.offer(Crash { disk, point, losses })? {
                        return self.flush().map(|()| Some(stop));
                    }
                }
                open.extend(sample.get(2 * round + 2).map(|_| point));
                let percent = (100 * round + 100 * position / visited.len()) / rounds;
                watch(Progress { states: self.states(), findings: self.triage.witnesses.len(), percent });
            }
        }
        self.flush().map(|()| None)
    }

    /// Queues a state if it is new, unless the search must stop.
    fn offer(&mut self, crash: Crash<'a>) -> Result<Option<Stop>, Error> {
        if self.oracle.is_out_of_time() {
            return Ok(Some(Stop::Time));
        }
        let key = crash.key();
        if self.seen.contains(&key) {
            return Ok(None);
        } else if self.options.states.is_some_and(|most| self.states() >= most) {
            return Ok(Some(Stop::States));
        } else if self.triage.witnesses.len() >= CAUSES_MAX {
            return Ok(Some(Stop::Causes));
        } else if self.unfinished.len() as u64 + self.triage.unrepeatable >= UNDECIDED_MAX {
            return Ok(Some(Stop::Undecided));
        }
        self.seen.insert(key);
        self.batch.push((key, crash));
        if self.batch.len() >= self.options.jobs {
            self.flush()?;
        }
        Ok(None)
    }

    fn flush(&mut self) -> Result<(), Error> {
        let batch = std::mem::take(&mut self.batch);
        for (outcome, (_, crash)) in self.oracle.outcomes(&batch)?.into_iter().zip(batch) {
            match outcome {
                Outcome::PASSED => {}
                Outcome::Exited(status) => {
                    self.failing += 1;
                    self.triage.add(&mut self.oracle, crash, status)?;
                }
                Outcome::TimedOut | Outcome::Overflowed => self.unfinished.push(crash),
            }
        }
        Ok(())
    }
}
