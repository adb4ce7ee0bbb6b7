//! Turns failing crash states into findings, one per cause.
//!
//! ```text
//!   fails with nothing lost?                    ─▶ the cause is the operation that starts the failing period
//!   passes once known causes are restored?      ─▶ counts for one of them
//!   otherwise: reduce ─▶ find the mildest model that reproduces it ─▶ run the check again to confirm
//! ```

use crate::cause::{Cause, site};
use crate::disk::{Disk, Losses};
use crate::error::Error;
use crate::history::Time;
use crate::oracle::{Crash, Oracle};
use crate::process::Outcome;
use crate::reduce::reduce;

/// A cause, with a confirmed crash that shows it.
pub(crate) struct Witness<'a> {
    pub(crate) cause: Cause,
    pub(crate) crash: Crash<'a>,
    pub(crate) is_minimal: bool,
    /// The end of the check's output.
    pub(crate) log: String,
    /// The number of failing states with this cause.
    pub(crate) states: u64,
}

pub(crate) struct Triage<'a> {
    /// One per model, mildest first.
    disks: &'a [Disk<'a>],
    /// All crash points, in order.
    pub(crate) points: &'a [Time],
    pub(crate) witnesses: Vec<Witness<'a>>,
    /// The number of failures that did not recur.
    pub(crate) unrepeatable: u64,
}

impl<'a> Triage<'a> {
    pub(crate) fn new(disks: &'a [Disk<'a>], points: &'a [Time]) -> Self {
        Self { disks, points, witnesses: Vec::new(), unrepeatable: 0 }
    }

    /// Accounts for a crash on which the check ended in `failure`.
    pub(crate) fn add(&mut self, oracle: &mut Oracle<'_>, mut crash: Crash<'a>, failure: Outcome) -> Result<(), Error> {
        let history = crash.disk.history;
        let intact = crash.with(Losses::default());
        if oracle.outcome(&intact)? == failure {
            let crash = self.first_of_period(oracle, intact, failure)?;
            let last = history.issued(crash.point).len().checked_sub(1);
            let cause =
                Cause { failure, needs_loss: false, sites: last.map(|id| site(history, id)).into_iter().collect() };
            return self.record(oracle, cause, crash, true);
        }
        if let Some((index, rest)) = self.without_known_causes(&crash, failure) {
            if oracle.outcome(&rest)? != failure {
                self.witnesses[index].states += 1;
                return self.try_milder_model(oracle, index, &crash);
            }
            crash = rest;
        }
        let is_minimal = reduce(oracle, &mut crash, failure)?;
        let sites = crash.losses.0.keys().map(|id| site(history, *id)).collect();
        self.record(oracle, Cause { failure, needs_loss: true, sites }, crash, is_minimal)
    }

    /// Moves a crash that loses nothing back to the first of the consecutive points that fail in the same way.
    fn first_of_period(
        &self,
        oracle: &mut Oracle<'_>,
        mut crash: Crash<'a>,
        failure: Outcome,
    ) -> Result<Crash<'a>, Error> {
        for point in self.points[..self.points.partition_point(|point| *point < crash.point)].iter().rev() {
            let earlier = Crash { point: *point, ..crash.clone() };
            if oracle.is_out_of_time() || oracle.outcome(&earlier)? != failure {
                break;
            }
            crash = earlier;
        }
        Ok(crash)
    }

    /// The first known cause that `crash` includes, and the crash with the operations of all such causes restored.
    fn without_known_causes(&self, crash: &Crash<'a>, failure: Outcome) -> Option<(usize, Crash<'a>)> {
        let sites: Vec<_> = crash.losses.0.keys().map(|id| (*id, site(crash.disk.history, *id))).collect();
        let (mut first, mut rest) = (None, crash.losses.clone());
        for (index, Witness { cause, .. }) in self.witnesses.iter().enumerate() {
            let is_included = cause.sites.iter().all(|needed| sites.iter().any(|(_, site)| site == needed));
            if cause.needs_loss && cause.failure == failure && is_included {
                first = first.or(Some(index));
                for (id, _) in sites.iter().filter(|(_, site)| cause.sites.contains(site)) {
                    rest.0.remove(id);
                }
            }
        }
        Some((first?, crash.with(rest)))
    }

    fn record(
        &mut self,
        oracle: &mut Oracle<'_>,
        cause: Cause,
        crash: Crash<'a>,
        is_minimal: bool,
    ) -> Result<(), Error> {
        let index = match self.witnesses.iter().position(|witness| witness.cause == cause) {
            Some(index) => index,
            None => {
                let Some(log) = oracle.confirm(&crash, cause.failure)? else {
                    self.unrepeatable += 1;
                    return Ok(());
                };
                self.witnesses.push(Witness { cause, crash: crash.clone(), is_minimal, log, states: 0 });
                self.witnesses.len() - 1
            }
        };
        self.witnesses[index].states += 1;
        self.try_milder_model(oracle, index, &crash)
    }

    /// Replaces a witness if its operations, as lost in `crash`, also fail the check under a milder model.
    fn try_milder_model(&mut self, oracle: &mut Oracle<'_>, index: usize, crash: &Crash<'a>) -> Result<(), Error> {
        let witness = &mut self.witnesses[index];
        let failure = witness.cause.failure;
        let current = witness.crash.disk.model;
        let mut losses = crash.losses.clone();
        losses.0.retain(|id, _| witness.cause.sites.contains(&site(crash.disk.history, *id)));
        for disk in self.disks.iter().filter(|disk| witness.cause.needs_loss && disk.model < current) {
            let Some(losses) = disk.adapt(crash.point, &losses) else { continue };
            let mut milder = Crash { disk, point: crash.point, losses };
            if oracle.is_out_of_time() || oracle.outcome(&milder)? != failure {
                continue;
            }
            // The milder model may lose dependents too, and the failure may be theirs.
            let is_minimal = reduce(oracle, &mut milder, failure)?;
            let sites = milder.losses.0.keys().map(|id| site(disk.history, *id)).collect();
            if witness.cause.sites == sites
                && let Some(log) = oracle.confirm(&milder, failure)?
            {
                (witness.crash, witness.is_minimal, witness.log) = (milder, is_minimal, log);
                break;
            }
        }
        Ok(())
    }
}
