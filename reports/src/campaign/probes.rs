//! The probes of a campaign: those that it never hit, and the rarest of the others.
//!
//! A probe that is never hit marks code that the campaign does not test.

use crate::numbers::count;
use crate::tables::{Column, Rows};

/// How many of the probes that were hit are listed.
const RAREST: usize = 20;

/// How many seeds hit each probe.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ProbeTable {
    probes: Vec<(u64, String, Option<String>)>,
}

impl ProbeTable {
    /// Adds a probe, with the reason if no run is expected to hit it.
    pub fn push(&mut self, name: &str, seeds: u64, reason: Option<&str>) {
        let probe = (seeds, name.to_string(), reason.map(String::from));
        self.probes.insert(self.probes.partition_point(|other| *other < probe), probe);
    }

    fn never_hit(&self) -> usize {
        self.probes.partition_point(|(seeds, ..)| *seeds == 0)
    }

    pub(super) fn note(&self) -> String {
        let unexplained = self.probes.iter().filter(|(seeds, _, reason)| *seeds == 0 && reason.is_none()).count();
        let (never, all) = (self.never_hit(), self.probes.len());
        format!(
            "{never} of {all} probes were never hit, {unexplained} of them without a stated reason. The rarest others follow."
        )
    }

    pub(super) fn rows(&self) -> Rows {
        let mut rows = Rows::new(vec![Column::Words("probe"), Column::Number("seeds"), Column::Words("why never")]);
        for (seeds, name, reason) in self.probes.iter().take(self.never_hit() + RAREST) {
            rows.push(vec![name.clone(), count(*seeds), reason.clone().unwrap_or_default()]);
        }
        rows
    }
}
