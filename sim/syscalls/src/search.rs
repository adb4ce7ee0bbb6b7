//! Checks the sampled crash states of all crash points, within the limits on time and states.
//!
//! The search goes in rounds, each of which takes the next two states of every point. A search that is cut short has therefore
//! still covered the whole workload. After the first round, each operation is lost alone and torn in every single way, while it is
//! the latest one. No number of other unsynced operations can crowd these states out.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};

use rand::SeedableRng;
use rand::seq::SliceRandom;
use rand_chacha::ChaCha8Rng;

use crate::disk::{Disk, Loss, Losses};
use crate::error::Error;
use crate::history::{OperationId, Time};
use crate::options::Options;
use crate::oracle::{Crash, Key, Oracle};
use crate::process::Outcome;
use crate::report::Coverage;
use crate::triage::Triage;

/// The search stops at this many causes.
const CAUSES_MAX: usize = 10;

/// The search stops once this many checks were stopped without a result or have failed unrepeatably.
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

pub(crate) struct Search<'a, 'b, 'o> {
    options: &'b Options,
    oracle: &'b mut Oracle<'o>,
    pub(crate) triage: Triage<'a>,
    /// What earlier searches of the same test have done.
    earlier: Progress,
    seen: BTreeSet<Key>,
    /// The states that wait for a job.
    batch: Vec<(Key, Crash<'a>)>,
    pub(crate) failing: u64,
    /// The crash points that have more states than were tried.
    pub(crate) sampled: BTreeSet<Time>,
    /// The operations that were lost alone, with the crash point.
    single_losses: BTreeSet<(Time, OperationId)>,
    coverage: Coverage,
    /// The states that the check has accepted, if their recoveries are wanted.
    pub(crate) passed: Vec<Crash<'a>>,
    /// The states on which the check was stopped.
    pub(crate) unfinished: Vec<Crash<'a>>,
}

impl<'a, 'b, 'o> Search<'a, 'b, 'o> {
    pub(crate) fn new(options: &'b Options, oracle: &'b mut Oracle<'o>, triage: Triage<'a>, earlier: Progress) -> Self {
        Self {
            options,
            oracle,
            triage,
            earlier,
            seen: BTreeSet::new(),
            batch: Vec::new(),
            failing: 0,
            sampled: BTreeSet::new(),
            single_losses: BTreeSet::new(),
            coverage: Coverage::default(),
            passed: Vec::new(),
            unfinished: Vec::new(),
        }
    }

    pub(crate) fn states(&self) -> u64 {
        self.seen.len() as u64
    }

    pub(crate) fn coverage(&self) -> Coverage {
        Coverage { single_losses_tried: self.single_losses.len(), ..self.coverage }
    }

    fn progress(&self, percent: usize) -> Progress {
        let findings = self.earlier.findings + self.triage.witnesses.len();
        Progress { states: self.earlier.states + self.states(), findings, percent: percent.max(self.earlier.percent) }
    }

    pub(crate) fn run(
        &mut self,
        disk: &'a Disk<'a>,
        cancel: &AtomicBool,
        watch: &mut dyn FnMut(Progress),
    ) -> Result<Option<Stop>, Error> {
        let Options { survivors, seed, .. } = *self.options;
        let rounds = survivors.div_ceil(2);
        let mut open = self.triage.points.to_vec();
        if open.len() > ORDERED_POINTS_MAX {
            // The last point goes first, since by then everything has been acknowledged.
            open.reverse();
            open[1..].shuffle(&mut ChaCha8Rng::seed_from_u64(seed));
        }
        let operations = disk.history.operations.len();
        self.coverage.single_tears = (0..operations).map(|id| disk.single_tears(id).1).sum();
        for round in 0..rounds {
            let visited = std::mem::take(&mut open);
            for (position, &point) in visited.iter().enumerate() {
                if cancel.load(Ordering::Relaxed) {
                    return Err(Error::Interrupted);
                }
                let sample = disk.sample(point, survivors, seed);
                self.sampled.extend((!sample.is_complete()).then_some(point));
                if round == 0 {
                    self.coverage.single_losses += sample.pending();
                    self.coverage.unsynced_max = self.coverage.unsynced_max.max(sample.pending());
                }
                for losses in [2 * round, 2 * round + 1].into_iter().filter_map(|index| sample.get(index)) {
                    if let Some(stop) = self.offer(Crash { disk, point, losses })? {
                        return self.flush().map(|()| Some(stop));
                    }
                }
                open.extend(sample.get(2 * round + 2).map(|_| point));
                // The single tears count as the second of the rounds.
                let done = 100 * (round + usize::from(round > 0)) + 100 * position / visited.len();
                watch(self.progress(done / (rounds + 1)));
            }
            for id in (0..operations).filter(|_| round == 0) {
                if cancel.load(Ordering::Relaxed) {
                    return Err(Error::Interrupted);
                }
                if let Some(stop) = self.tear(disk, id)? {
                    return self.flush().map(|()| Some(stop));
                }
                watch(self.progress((100 + 100 * id / operations) / (rounds + 1)));
            }
        }
        self.flush().map(|()| None)
    }

    /// Offers the loss of one operation alone, and its single tears.
    fn tear(&mut self, disk: &'a Disk<'a>, id: OperationId) -> Result<Option<Stop>, Error> {
        let point = disk.last_point_of(id);
        for loss in std::iter::once(Loss::Whole).chain(disk.single_tears(id).0) {
            let is_tear = loss != Loss::Whole;
            if let Some(stop) = self.offer(Crash { disk, point, losses: Losses([(id, loss)].into()) })? {
                return Ok(Some(stop));
            }
            self.coverage.single_tears_tried += usize::from(is_tear);
        }
        Ok(None)
    }

    /// Queues a state if it is new, unless the search must stop.
    fn offer(&mut self, crash: Crash<'a>) -> Result<Option<Stop>, Error> {
        if self.oracle.is_out_of_time() {
            return Ok(Some(Stop::Time));
        }
        let key = crash.key();
        let lone =
            crash.losses.0.first_key_value().filter(|(_, loss)| crash.losses.0.len() == 1 && **loss == Loss::Whole);
        let lone = lone.map(|(id, _)| (crash.point, *id));
        let Progress { states, findings, .. } = self.progress(0);
        if self.seen.contains(&key) {
            self.single_losses.extend(lone);
            return Ok(None);
        } else if self.options.states.is_some_and(|most| states >= most) {
            return Ok(Some(Stop::States));
        } else if findings >= CAUSES_MAX {
            return Ok(Some(Stop::Causes));
        } else if self.unfinished.len() as u64 + self.triage.unrepeatable >= UNDECIDED_MAX {
            return Ok(Some(Stop::Undecided));
        }
        self.seen.insert(key);
        self.single_losses.extend(lone);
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
                Outcome::PASSED => self.passed.extend((self.options.recoveries > 0).then_some(crash)),
                failure if self.oracle.is_failure(failure) => {
                    self.failing += 1;
                    self.triage.add(self.oracle, crash, failure)?;
                }
                _ => self.unfinished.push(crash),
            }
        }
        Ok(())
    }
}
