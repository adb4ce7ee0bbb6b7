//! The faults and settings of a failing scenario, grouped by whether the failure needs them.
//!
//! Each sentence says what was run, and claims no more.

use serde::Serialize;

use super::Explanation;

/// What shrinking found out about a fault or a setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Need {
    /// Without it, no run failed the check.
    Needed,
    /// Without it this seed passes the check, but another one fails.
    NeededBySeed,
    /// The scenario is invalid without it.
    Required,
    /// The time ran out.
    Untested,
    /// The check fails without it too.
    Removed,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct Part {
    key: String,
    value: String,
    need: Need,
}

/// The scenario without its removed parts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub(super) struct ShrunkRun {
    detail: String,
    other_seeds: u64,
    other_seeds_failing: u64,
}

impl Explanation {
    /// Adds a fault or a setting, by its key and its value in the scenario's file.
    pub fn add_part(&mut self, key: String, value: String, need: Need) {
        self.parts.push(Part { key, value, need });
    }

    /// Says how the scenario fails without its removed parts, and with how many other seeds.
    pub fn set_shrunk_run(&mut self, detail: String, other_seeds_failing: u64, other_seeds: u64) {
        self.shrunk = Some(ShrunkRun { detail, other_seeds, other_seeds_failing });
    }

    pub(super) fn parts_with(&self, need: Need) -> Vec<String> {
        let parts = self.parts.iter().filter(|part| part.need == need);
        parts.map(|part| format!("{}: {}", part.key, part.value)).collect()
    }

    /// The parts that shrinking could not remove, under their introductions.
    pub(super) fn remaining_parts(&self) -> Vec<(&'static str, Vec<String>)> {
        let groups = [
            (Need::Needed, "The shrunk scenario passes without any one of these:"),
            (Need::NeededBySeed, "This seed needs these, but another seed fails without them:"),
            (Need::Required, "The rest of the scenario is invalid without these:"),
            (Need::Untested, "The time ran out before these were tested:"),
        ];
        let groups = groups.into_iter().map(|(need, introduction)| (introduction, self.parts_with(need)));
        groups.filter(|(_, parts)| !parts.is_empty()).collect()
    }

    /// What shrinking removed, and how reliably the rest fails.
    pub(super) fn shrinking_summary(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        let removed = self.parts_with(Need::Removed).len();
        if removed > 0 {
            sentences.push(format!(
                "Shrinking removed {removed} of {} faults and settings; they may include a second cause.",
                self.parts.len()
            ));
        }
        let Some(ShrunkRun { detail, other_seeds, other_seeds_failing }) = &self.shrunk else { return sentences };
        if removed == self.parts.len() {
            sentences.push("The check fails with the default settings and without faults.".to_string());
        }
        if *detail != self.detail {
            sentences.push(format!("What is left fails too: {detail}."));
        }
        sentences.push(if *other_seeds_failing == 0 {
            format!("None of {other_seeds} other seeds fails: timing matters, and a listed part may only preserve it.")
        } else {
            format!("It also fails with {other_seeds_failing} of {other_seeds} other seeds.")
        });
        sentences
    }
}
