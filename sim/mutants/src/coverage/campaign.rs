//! The coverage campaign: every test that runs real engine and cluster code in the simulator.
//!
//! ```text
//!   once        every state of a replica set
//!   each seed   the whole library, generated scenarios, crash states, disk faults, transactions, Raft executions
//! ```
//!
//! Each piece is a separate single-threaded `storm` process, because threads that share coverage counters slow each other down. Processes
//! merge their counters into a few files on exit. Failing pieces are only listed; `storm fuzz` is the tool for failures.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use indicatif::ProgressBar;
use serde::{Deserialize, Serialize};
use stormglass_harness::campaign::{Stop, map_in_parallel};
use stormglass_runner::swarm::NAME as SWARM;

use crate::{Failed, failed_at};

/// Generated scenarios, transaction histories and Raft executions per seed.
const SCENARIOS: u64 = 100;
const HISTORIES: u64 = 100;
const LIVES: u64 = 100;

/// Crash states for each seed.
const STATES: &str = "3000";

/// The arguments of `storm` for one piece.
type Piece = Vec<String>;

/// The outcome of a campaign.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Ran {
    /// The seed range, inclusive.
    pub(super) seeds: (u64, u64),
    pub(super) pieces: u64,
    pub(super) left_out: u64,
    /// Commands that exited with a non-zero code.
    pub(super) not_held: Vec<String>,
}

/// All pieces in start order, seed by seed, so that a time limit drops the last seeds.
fn pieces(scenarios: &[String], seeds: (u64, u64)) -> Vec<Piece> {
    let words = |text: String| text.split(' ').map(str::to_string).collect::<Piece>();
    let mut pieces = vec![words("replica-sets --brief".to_string())];
    for seed in seeds.0..=seeds.1 {
        let range = |many: u64| {
            let first = 1 + (seed - 1).saturating_mul(many);
            format!("{first}..{}", first.saturating_add(many - 1))
        };
        pieces.push(words(format!("fuzz {SWARM} --no-shrink --jobs 1 --seeds {}", range(SCENARIOS))));
        pieces.push(words(format!("crashes --only states --states {STATES} --jobs 1 --seed {seed}")));
        pieces.push(words(format!("crashes --only faults --seeds 1 --jobs 1 --seed {seed}")));
        pieces.push(words(format!("transactions --jobs 1 --seeds {}", range(HISTORIES))));
        pieces.push(words(format!("consensus --jobs 1 --seeds {}", range(LIVES))));
        let seed = seed.to_string();
        pieces.extend(scenarios.iter().map(|file| ["run", file, "--seed", &seed].map(str::to_string).to_vec()));
    }
    pieces
}

/// The record of the last campaign, stored next to its report.
const RAN: &str = "campaign.json";

impl Ran {
    /// Saves this record.
    pub(super) fn keep(&self, folder: &Path) -> Result<(), Failed> {
        let (path, json) = (folder.join(RAN), serde_json::to_vec(self).expect("the campaign serializes to JSON"));
        std::fs::write(&path, json).map_err(failed_at(&path))
    }

    /// Loads the last saved record.
    pub(super) fn last(folder: &Path) -> Result<Self, Failed> {
        let last = std::fs::read(folder.join(RAN)).ok().and_then(|json| serde_json::from_slice(&json).ok());
        last.ok_or_else(|| Failed::usage("no previous campaign to re-evaluate: run without --again"))
    }
}

/// A campaign with an instrumented `storm`.
pub(super) struct Campaign<'a> {
    /// The program and its first arguments.
    pub(super) storm: &'a [&'a str],
    pub(super) root: &'a Path,
    pub(super) jobs: usize,
    /// No piece starts after this time.
    pub(super) time: Option<Duration>,
}

impl Campaign<'_> {
    /// Runs all pieces for these seeds in parallel.
    pub(super) fn run(&self, scenarios: &[String], seeds: (u64, u64), bar: &ProgressBar) -> Result<Ran, Failed> {
        let pieces = pieces(scenarios, seeds);
        bar.set_length(pieces.len() as u64);
        let (pieces_run, not_held) = self.run_all(&pieces, bar)?;
        Ok(Ran { seeds, pieces: pieces_run, left_out: pieces.len() as u64 - pieces_run, not_held })
    }

    /// Returns how many pieces ran, and the commands that failed.
    fn run_all(&self, pieces: &[Piece], bar: &ProgressBar) -> Result<(u64, Vec<String>), Failed> {
        let stop = Stop::after(self.time);
        let started = pieces.iter().take_while(|_| !stop.is_due());
        let run = |piece| self.holds(piece).inspect(|_| bar.inc(1)).inspect_err(|_| stop.request());
        let verdicts: Vec<bool> = map_in_parallel(started, self.jobs, run).into_iter().collect::<Result<_, _>>()?;
        let failed = pieces.iter().zip(&verdicts).filter(|(_, holds)| !**holds);
        let not_held = failed.map(|(piece, _)| format!("storm {}", piece.join(" "))).collect();
        Ok((verdicts.len() as u64, not_held))
    }

    fn holds(&self, piece: &Piece) -> Result<bool, Failed> {
        let mut storm = Command::new(self.storm[0]);
        storm.args(&self.storm[1..]).args(piece).current_dir(self.root);
        // `%4m`: processes merge their counters into a pool of four files.
        storm.env("LLVM_PROFILE_FILE_NAME", "storm-%4m.profraw");
        let ended = storm.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).status();
        ended.map(|ended| ended.success()).map_err(failed_at(Path::new(self.storm[0])))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_seed_has_pieces_of_its_own() {
        let scenarios = ["scenarios/a.yaml".to_string(), "scenarios/b c.yaml".to_string()];
        let pieces = pieces(&scenarios, (1, 3));
        let distinct: std::collections::BTreeSet<&Piece> = pieces.iter().collect();
        assert_eq!((pieces.len(), distinct.len()), (1 + 3 * 7, 1 + 3 * 7));
        assert!(
            pieces.contains(&["run", "scenarios/b c.yaml", "--seed", "2"].map(str::to_string).to_vec()),
            "{pieces:?}"
        );
        assert!(
            pieces.iter().any(|piece| piece.join(" ").ends_with("swarm --no-shrink --jobs 1 --seeds 101..200")),
            "{pieces:?}"
        );
    }

    #[test]
    fn failed_runs_are_reported_and_none_starts_after_the_deadline() {
        let folder = tempfile::tempdir().expect("create a temporary directory");
        let campaign = |time| Campaign { storm: &["sh"], root: folder.path(), jobs: 2, time };
        let pieces = ["exit 0", "exit 1", "exit 0"].map(|script| vec!["-c".to_string(), script.to_string()]);
        let ran = |time| campaign(time).run_all(&pieces, &ProgressBar::hidden()).expect("sh runs");
        assert_eq!(ran(None), (3, vec!["storm -c exit 1".to_string()]));
        assert_eq!(ran(Some(Duration::ZERO)), (0, Vec::new()));
    }

    #[test]
    fn the_last_campaign_is_remembered() {
        let folder = tempfile::tempdir().expect("create a temporary directory");
        assert_eq!(Ran::last(folder.path()).expect_err("no campaign is saved yet").code, 2);
        let ran = Ran { seeds: (1, 3), pieces: 7, left_out: 0, not_held: vec!["storm x".to_string()] };
        ran.keep(folder.path()).expect("a file");
        assert_eq!(Ran::last(folder.path()).expect("the campaign was saved"), ran);
    }
}
