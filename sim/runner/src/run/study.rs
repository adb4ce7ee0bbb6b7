//! Runs for the search and for explanations: with the probes that were hit, the causes of a violation, or other choices from a moment on.
//!
//! Apart from a branch and a knock-out, none of this changes the trace.

use std::collections::BTreeMap;

use cluster::versioning::Stamp;
use engine::world::Rng;

use super::activity::Overlaps;
use super::{Progress, Run, StopWatch, judged, sealed};
use crate::scenario::Scenario;
use crate::world::{CauseLog, ProbeHits, Recording, Violated};

/// How to run a scenario.
#[derive(Debug, Clone, Copy, Default)]
pub struct Study {
    /// Whether to log which event caused which.
    pub keeps_causes: bool,
    /// Whether the run ends once its load has been recorded.
    pub is_twin: bool,
    /// For such a run: every key is written first, and so many bytes of other rows.
    pub preload_bytes: Option<u64>,
    pub branch: Option<Branch>,
    pub knock_out: Option<super::KnockOut>,
}

/// Other random choices from a moment of the workload on: other latencies, losses and orders, and each later fault may not happen.
#[derive(Debug, Clone, Copy)]
pub struct Branch {
    pub at_micros: u64,
    /// Selects the choices.
    pub number: u64,
}

impl Branch {
    pub(super) fn label(self) -> String {
        format!("branch {} at {}", self.number, self.at_micros)
    }

    /// Whether the fault at this place of the schedule, which is about to begin, is left out.
    pub(super) fn omits(self, place: usize, at_micros: u64) -> bool {
        at_micros >= self.at_micros && Rng::from_seed(place as u64).fork(&self.label()).chance(1, 2)
    }
}

/// A finished run, and what was observed in it.
#[derive(Debug, Clone)]
pub struct Studied {
    pub run: Run,
    /// The faults and features that were active at the same time.
    pub overlaps: Overlaps,
    /// When the workload began, in the time of the fields below.
    pub zero_micros: u64,
    /// The length of its trace.
    pub events: u64,
    pub probes: ProbeHits,
    pub violated: Option<Violated>,
    pub causes: CauseLog,
    /// The version that each put or delete was acknowledged with, by operation.
    pub versions: BTreeMap<u32, Stamp>,
}

impl Scenario {
    /// Like [`Self::run`], with more results.
    pub fn study(&self, seed: u64, study: Study) -> Studied {
        let watch = StopWatch::start();
        let mut sealed = sealed(self, seed, &Progress::default(), Recording::last(0), (None, study));
        let observed = &mut sealed.value;
        Studied {
            overlaps: observed.timeline.overlaps(),
            zero_micros: observed.zero_micros,
            events: sealed.events,
            probes: std::mem::take(&mut observed.probe_hits),
            violated: observed.violated.clone(),
            causes: std::mem::take(&mut observed.causes),
            versions: observed.versions.clone(),
            run: judged(self, seed, watch, sealed),
        }
    }
}
