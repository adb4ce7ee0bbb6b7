//! Runs for reports that count anomalies and give no verdict.
//!
//! The findings are those of a verdict on the same run, so a report and `storm run` agree.

use std::collections::BTreeSet;

use stormglass_harness::load::LoadRecord;

use super::{Observations, Progress, Study, observations, sealed, verdict};
use crate::check::Findings;
use crate::scenario::Scenario;
use crate::world::Recording;

/// What the clients of a run saw, and what the checkers found.
#[derive(Debug, Clone)]
pub struct Measured {
    pub seen: Observations,
    /// The writes that their condition declined. The history has them as reads.
    pub declined: BTreeSet<u32>,
    pub stale_reads: Findings,
    pub ever_lost_writes: Findings,
}

impl Scenario {
    /// Runs it on a cluster that holds every key and `ballast_bytes` of other rows, and returns only its requests and meters. The
    /// error says why the run ended early.
    pub fn meter(&self, seed: u64, ballast_bytes: u64) -> Result<LoadRecord, String> {
        let study = Study { is_twin: true, preload_bytes: Some(ballast_bytes), ..Study::default() };
        let observed = sealed(self, seed, &Progress::default(), Recording::last(0), (None, study)).value;
        if observed.unsettled.is_empty() { Ok(observed.load) } else { Err(observed.unsettled.join("; ")) }
    }

    /// Like [`Self::observe`], with the stale reads and the lost writes.
    pub fn measure(&self, seed: u64) -> Measured {
        let sealed = sealed(self, seed, &Progress::default(), Recording::last(0), Default::default());
        let found = verdict::with_findings(self, &sealed.value, |_, found| found);
        let declined = sealed.value.swaps.iter().filter(|(_, swap)| swap.found.is_some()).map(|(id, _)| *id).collect();
        Measured {
            seen: observations(sealed),
            declined,
            stale_reads: found.stale,
            ever_lost_writes: found.ever_lost_writes,
        }
    }
}
