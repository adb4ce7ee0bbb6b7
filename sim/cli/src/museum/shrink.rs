//! Measures how far `storm shrink` reduces a scenario that exposes a mutant, if the executable has that command.
//!
//! ```text
//!   generated scenarios ─▶ those with twenty faults or more ─▶ the first that fails ─╮ if none, a search's finding
//!                                    OUT/shrunk/NAME.yaml ◀─ storm shrink --json ◀───╯
//! ```
//!
//! A scenario with few faults is already easy to read, so it says little about the shrinker.

use std::fmt;
use std::ops::RangeInclusive;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use stormglass_runner::scenario::Scenario;
use stormglass_runner::swarm;

use super::child;
use super::finder::{Failing, Finders};
use crate::Failed;

/// Time limit for shrinking.
const TIME: Duration = Duration::from_secs(20);

/// Time limit for finding a failing generated scenario.
const DRAWING: Duration = Duration::from_secs(20);

/// Scenarios with fewer faults are skipped.
const FAULTS_LEAST: usize = 20;

/// The seeds to try, disjoint from those that the searches use.
const DRAWN: RangeInclusive<u64> = 900_000_001..=900_010_000;

/// A scenario's size before and after shrinking.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Shrunk {
    faults: (u64, u64),
    operations: (u64, u64),
    nodes: (u64, u64),
    /// Whether the smaller one fails the same way in another process.
    fails_again: bool,
}

impl fmt::Display for Shrunk {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { faults, operations, nodes, fails_again } = self;
        let doubt = if *fails_again { "" } else { ", which does not reproduce" };
        write!(
            formatter,
            "{} of {} faults, {} of {} operations, {} of {} nodes{doubt}",
            faults.1, faults.0, operations.1, operations.0, nodes.1, nodes.0
        )
    }
}

/// The first failing generated scenario with at least `FAULTS_LEAST` faults; `None` if none was found in time.
pub(super) fn hardest_drawn(finders: &Finders) -> Result<Option<Failing>, Failed> {
    let (started, at_a_time) = (Instant::now(), thread::available_parallelism().map_or(1, usize::from));
    let mut hard = DRAWN.filter(|seed| Scenario::generate(*seed).fault_schedule(*seed).len() >= FAULTS_LEAST);
    while started.elapsed() < DRAWING {
        let seeds: Vec<u64> = hard.by_ref().take(at_a_time).collect();
        if seeds.is_empty() {
            break;
        }
        let fail: Vec<Result<bool, Failed>> = thread::scope(|scope| {
            let running: Vec<_> = seeds.iter().map(|seed| scope.spawn(|| fails(finders, *seed))).collect();
            running.into_iter().map(|run| run.join().expect("each run is a separate process")).collect()
        });
        for (seed, fails) in seeds.into_iter().zip(fail) {
            if fails? {
                return Ok(Some(Failing { scenario: swarm::NAME.to_string(), seed }));
            }
        }
    }
    Ok(None)
}

/// Whether the scenario generated from this seed fails.
fn fails(finders: &Finders, seed: u64) -> Result<bool, Failed> {
    let mut command = finders.storm();
    command.args(["fuzz", swarm::NAME, "--seeds", &format!("{seed}..{seed}"), "--jobs", "1", "--no-shrink", "--json"]);
    let ended = child::run(&mut command, child::NICENESS, |time| time < DRAWING)
        .map_err(|error| Failed::environment(format!("fuzz: {error}")))?;
    Ok(ended.code == Some(1))
}

/// Shrinks a failing scenario; `None` if it cannot be shrunk.
pub(super) fn shrink(finders: &Finders, failing: &Failing, to: &Path) -> Result<Option<Shrunk>, Failed> {
    if let Some(folder) = to.parent() {
        std::fs::create_dir_all(folder)
            .map_err(|error| Failed::environment(format!("{}: {error}", folder.display())))?;
    }
    let mut command = finders.storm();
    command.arg("shrink").arg(&failing.scenario).args(["--seed", &failing.seed.to_string(), "--out"]).arg(to);
    command.args(["--time", &format!("{}s", TIME.as_secs()), "--json"]);
    // The CPU limit allows for parallel runs and the final confirmation run.
    let ended = child::run(&mut command, child::NICENESS, |time| time < TIME * 64)
        .map_err(|error| Failed::environment(format!("shrink: {error}")))?;
    Ok(ended.output.lines().filter_map(|line| serde_json::from_str(line).ok()).find_map(|line| read(&line)))
}

fn read(line: &Value) -> Option<Shrunk> {
    let of = |key: &str| {
        let size = |when: &str| line.get(when)?.get(key)?.as_u64();
        Some((size("before")?, size("after")?))
    };
    let fails_again = line.get("fails_in_another_process").and_then(Value::as_bool).unwrap_or(false);
    Some(Shrunk { faults: of("faults")?, operations: of("operations")?, nodes: of("nodes")?, fails_again })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_read_from_what_the_command_tells() {
        let line = r#"{"before":{"faults":12,"operations":3000,"nodes":5},"after":{"faults":1,"operations":7,"nodes":3},
            "fails_in_another_process":true}"#;
        let shrunk = read(&serde_json::from_str(line).expect("JSON")).expect("sizes");
        assert_eq!(shrunk.to_string(), "1 of 12 faults, 7 of 3000 operations, 3 of 5 nodes");
        assert_eq!(read(&serde_json::from_str("{\"error\":\"x\"}").expect("JSON")), None);
    }
}
