//! Searches for a mutant's bug. The method is the same for every mutant: all finders run at once, each with a share of the CPU.
//!
//! ```text
//!   library       5   one scenario with one seed at a time                   │
//!   swarm         2   a few generated scenarios at a time                    │
//!   crashes       1   one seed of engine crash states at a time              ├─ until one finds a failure, or the
//!   faults        1   one seed of I/O errors and corruption at a time        │  time is up
//!   transactions  1   a few transaction histories at a time                  │
//!   consensus     1   a few randomized Raft executions at a time             │
//!   threads       1   a few seconds of the engine with real threads          │
//! ```
//!
//! Cluster scenarios get larger shares because they have more failure modes and take longer to expose them. The library's share
//! of the default time must cover one run of every scenario, or a search misses mutants that a scenario detects with every seed.
//!
//! Each finder is an ordinary `storm` command. Exit code 1, a panic, a signal and a hang all count as findings. Finders that never
//! execute the mutated files are skipped.

use std::fmt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use stormglass_harness::campaign::map_in_parallel;
use stormglass_runner::swarm::NAME as SWARM;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::child::{self, Ended};
use super::failed_check::check_of_campaign;
use super::switch::VARIABLE;
use crate::{Failed, library};

/// Seeds per slice of generated scenarios.
const SCENARIOS_A_SLICE: u64 = 26;

/// Seeds per slice of transactions. Each takes a few milliseconds.
const HISTORIES_A_SLICE: u64 = 40;

/// Seeds per slice of Raft executions. Each takes a few milliseconds.
const LIVES_A_SLICE: u64 = 40;

/// The `--time` of a slice of `storm threads`.
const THREADS_A_SLICE: &str = "2s";

/// The maximum length of a finding's message, in characters.
const WORDS_MOST: usize = 300;

/// One way to look for bugs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Finder {
    Crashes,
    Faults,
    Library,
    Swarm,
    Transactions,
    Consensus,
    Threads,
}

impl Finder {
    const ALL: [Self; 7] =
        [Self::Crashes, Self::Faults, Self::Library, Self::Swarm, Self::Transactions, Self::Consensus, Self::Threads];

    /// Whether it executes code from this source file.
    fn reaches(self, file: &str) -> bool {
        match self {
            Self::Library | Self::Swarm => true,
            Self::Consensus => file.contains("/raft/"),
            Self::Crashes | Self::Faults | Self::Transactions | Self::Threads => file.starts_with("engine/"),
        }
    }

    /// Its relative share of CPU time.
    fn share(self) -> u32 {
        match self {
            Self::Library => 5,
            Self::Swarm => 2,
            Self::Crashes | Self::Faults | Self::Transactions | Self::Consensus | Self::Threads => 1,
        }
    }

    /// The nice value (at most 19) that favours cluster scenarios when CPUs are scarce. Each step multiplies the share by 0.8.
    fn niceness(self) -> i32 {
        if self.share() == 1 { child::NICENESS + 5 } else { child::NICENESS }
    }

    /// The CPU time after which a slice counts as hung.
    fn slice_most(self) -> Duration {
        Duration::from_secs(match self {
            // Some seeds have ten times as many states as others.
            Self::Crashes | Self::Faults => 60,
            // Waiting for a lost operation uses no CPU time.
            Self::Threads => 60,
            // Most take a second or two, but some document scenarios take a minute.
            Self::Library | Self::Swarm => 120,
            Self::Transactions | Self::Consensus => 15,
        })
    }
}

impl fmt::Display for Finder {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::Crashes => "crash states",
            Self::Faults => "disk faults",
            Self::Library => "library",
            Self::Swarm => "swarm",
            Self::Consensus => "consensus",
            Self::Transactions => "transactions",
            Self::Threads => "threads",
        })
    }
}

/// What a finder found.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Finding {
    pub(super) finder: Finder,
    /// The checks that failed.
    pub(super) check: String,
    /// Their messages.
    pub(super) words: String,
    /// Seeds that this finder had tried, including this one.
    #[serde(default)]
    pub(super) seeds: u64,
    /// The command that reproduces it.
    pub(super) replay: String,
    /// The failing library or generated scenario, if any.
    #[serde(default)]
    pub(super) failing: Option<Failing>,
}

/// A scenario that fails with a seed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Failing {
    pub(super) scenario: String,
    pub(super) seed: u64,
}

/// A search for one bug.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct Search {
    /// The first seed of every finder.
    pub(super) first_seed: u64,
    /// Also `None` if the search was stopped because others had already determined the median.
    pub(super) found: Option<Finding>,
    /// Seeds tried by all finders.
    pub(super) seeds: u64,
    pub(super) processor_seconds: f64,
}

/// The executable under test, and the finders that search it.
#[derive(Clone, Default)]
pub(super) struct Finders {
    storm: PathBuf,
    /// The number of the mutant that is switched on.
    mutant: u32,
    /// The working directory, which contains the scenarios.
    folder: PathBuf,
    scenarios: Vec<String>,
    there: Vec<Finder>,
}

/// What one finder has done.
#[derive(Debug, Default)]
struct Done {
    seeds: u64,
    time: Duration,
    found: Option<Finding>,
}

/// A piece of a finder's work.
struct Slice {
    arguments: Vec<String>,
    seeds: u64,
    failing: Option<Failing>,
}

impl Finders {
    /// The finders that execute one of the mutated `files`, or all for the control, with the library of the program's source tree.
    pub(super) fn of(storm: PathBuf, mutant: u32, folder: &Path, files: &[&str]) -> Result<Self, Failed> {
        let mut there = Finder::ALL.to_vec();
        there.retain(|finder| files.is_empty() || files.iter().any(|file| finder.reaches(file)));
        Ok(Self { storm, mutant, folder: folder.to_path_buf(), scenarios: library::files(folder)?, there })
    }

    pub(super) fn scenarios(&self) -> &[String] {
        &self.scenarios
    }

    pub(super) fn only_scenarios(&self, scenarios: Vec<String>) -> Self {
        Self { scenarios, ..self.clone() }
    }

    /// Gives these finders all of `time`.
    pub(super) fn look_with(&self, finders: Vec<Finder>, time: Duration) -> Result<Option<Finding>, Failed> {
        Ok(Self { there: finders, ..self.clone() }.search(1, time)?.found)
    }

    /// A command that runs the executable in its source tree, with the mutant switched on.
    pub(super) fn storm(&self) -> Command {
        let mut command = Command::new(&self.storm);
        command.current_dir(&self.folder).env(VARIABLE, self.mutant.to_string());
        command
    }

    /// Whether the command of an earlier finding still fails.
    pub(super) fn fails_again(&self, earlier: &Finding) -> Result<bool, Failed> {
        let arguments: Vec<String> = earlier.replay.split_whitespace().skip(1).map(str::to_string).collect();
        let ended =
            child::run(self.storm().args(&arguments), child::NICENESS, |time, _| time < earlier.finder.slice_most())?;
        // A usage error means that the case is gone, such as a renamed scenario.
        Ok(ended.code != Some(2) && finding(earlier.finder, &arguments, &ended)?.is_some())
    }

    /// Searches until a finder succeeds or the time limit is reached.
    pub(super) fn search(&self, first_seed: u64, limit: Duration) -> Result<Search, Failed> {
        let is_over = AtomicBool::new(false);
        let done = map_in_parallel(self.there.iter().copied(), self.there.len(), |finder| {
            let done = self.look(finder, first_seed, limit, &is_over);
            if done.as_ref().map_or(true, |done| done.found.is_some()) {
                is_over.store(true, Ordering::Relaxed);
            }
            done
        });
        let mut done = done.into_iter().collect::<Result<Vec<Done>, Failed>>()?;
        let seeds = done.iter().map(|done| done.seeds).sum();
        let time: Duration = done.iter().map(|done| done.time).sum();
        done.sort_by_key(|done| done.time);
        let found = done.into_iter().find_map(|done| done.found);
        Ok(Search { first_seed, found, seeds, processor_seconds: time.as_secs_f64() })
    }

    /// Runs one finder until any finder succeeds or this one has used its share of the time.
    fn look(&self, finder: Finder, first_seed: u64, limit: Duration, is_over: &AtomicBool) -> Result<Done, Failed> {
        let (mut done, most) = (Done::default(), finder.slice_most());
        let shares: u32 = self.there.iter().map(|finder| finder.share()).sum();
        let may_go_on = |time: Duration| !is_over.load(Ordering::Relaxed) && time / finder.share() * shares < limit;
        for number in 0.. {
            if !may_go_on(done.time) {
                break;
            }
            let slice = self.slice(finder, first_seed, number);
            let may_go_on = |time: Duration, _: &str| time < most && may_go_on(done.time + time);
            let ended = child::run(self.storm().args(&slice.arguments), finder.niceness(), may_go_on)?;
            // Charge at least a millisecond, so that the time limit is always reached.
            done.time += ended.processor_time.max(Duration::from_millis(1));
            if ended.is_killed && ended.processor_time < most {
                break;
            }
            done.seeds += slice.seeds;
            if let Some(found) = finding(finder, &slice.arguments, &ended)? {
                let failing = found.failing.clone().or(slice.failing);
                done.found = Some(Finding { failing, seeds: done.seeds, ..found });
                break;
            }
        }
        Ok(done)
    }

    /// Piece number `number` of a finder's work, from 0.
    fn slice(&self, finder: Finder, first_seed: u64, number: u64) -> Slice {
        let slice = |command: String, seeds| {
            let arguments = command.split(' ').chain(["--json"]).map(String::from).collect();
            Slice { arguments, seeds, failing: None }
        };
        let in_a_row = |command: &str, seeds: u64| {
            let first = first_seed + number * seeds;
            slice(format!("{command} --seeds {first}..{} --jobs 1", first + seeds - 1), seeds)
        };
        let seed = first_seed + number;
        let crashes = |only| format!("crashes --only {only} --seed {seed} --seeds 1 --violations 1 --jobs 1 --time 1h");
        match finder {
            Finder::Crashes => slice(crashes("states"), 1),
            Finder::Faults => slice(crashes("faults"), 1),
            Finder::Library => {
                let scenarios = self.scenarios.len().max(1) as u64;
                // Shuffle per search, so that no scenario is favored and similar ones are not adjacent.
                let mut order: Vec<&String> = self.scenarios.iter().collect();
                order.sort_by_cached_key(|name| xxh3_64_with_seed(name.as_bytes(), first_seed));
                let scenario = order.get((number % scenarios) as usize).map_or("scenarios", |name| name.as_str());
                let seed = first_seed + number / scenarios;
                let arguments = ["run", scenario, "--seed", &seed.to_string(), "--json"].map(String::from).to_vec();
                Slice { arguments, seeds: 1, failing: Some(Failing { scenario: scenario.to_string(), seed }) }
            }
            Finder::Swarm => in_a_row(&format!("fuzz {SWARM} --no-shrink"), SCENARIOS_A_SLICE),
            Finder::Transactions => in_a_row("transactions", HISTORIES_A_SLICE),
            Finder::Consensus => in_a_row("consensus", LIVES_A_SLICE),
            Finder::Threads => slice(format!("threads --seed {seed} --time {THREADS_A_SLICE}"), 1),
        }
    }
}

/// Interprets the exit status and output of a slice.
fn finding(finder: Finder, arguments: &[String], ended: &Ended) -> Result<Option<Finding>, Failed> {
    let command = format!("storm {}", arguments.join(" "));
    let last_line = |text: &str| text.lines().rfind(|line| !line.trim().is_empty()).map(str::to_string);
    let (check, words, replay) = match ended.code {
        _ if ended.is_killed => {
            ("ends".into(), format!("did not finish within {} s of CPU time", finder.slice_most().as_secs()), None)
        }
        Some(0 | 4) => return Ok(None),
        Some(1) => {
            let reported = ended.output.lines().find_map(|line| told(&serde_json::from_str(line).ok()?));
            reported.unwrap_or(("a check".into(), last_line(&ended.output).unwrap_or("exit code 1".into()), None))
        }
        Some(101) | None => ("no panic".into(), last_line(&ended.errors).unwrap_or("killed by a signal".into()), None),
        Some(code) => {
            let Ended { errors, output, .. } = ended;
            return Err(Failed::environment(format!("`{command}` exited with {code}: {errors}{output}")));
        }
    };
    let seed = replay.as_deref().and_then(|replay| replay.strip_prefix("seed ")?.parse().ok());
    let failing = seed.filter(|_| finder == Finder::Swarm).map(|seed| Failing { scenario: SWARM.to_string(), seed });
    let replay = match seed {
        Some(seed) if finder == Finder::Swarm => format!("storm run {SWARM} --seed {seed}"),
        Some(seed) => format!("storm {} --seeds {seed}..{seed}", arguments[0]),
        None => replay.unwrap_or(command),
    };
    Ok(Some(Finding { finder, check, words: words.chars().take(WORDS_MOST).collect(), replay, failing, seeds: 0 }))
}

/// The check, message and replay command of the failure in one line of JSON, if it reports one.
fn told(line: &Value) -> Option<(String, String, Option<String>)> {
    let text = |value: &Value, key: &str| value.get(key).and_then(Value::as_str).map(str::to_string);
    // From `storm crashes`: a violation.
    if let Some(words) = text(line, "found") {
        return Some((check_of_crashes(&words).to_string(), words, text(line, "replay")));
    }
    // From `storm run`: a list of met and unmet expectations.
    if let Some(expectations) = line.get("expectations").and_then(Value::as_array) {
        let is_met = |fact: &&Value| matches!(fact.get("held").and_then(Value::as_str), Some("yes" | "undecided"));
        let unmet: Vec<&Value> = expectations.iter().filter(|fact| !is_met(fact)).collect();
        let of = |fact: &Value, key| text(fact, key).unwrap_or_default();
        let names: Vec<String> = unmet.iter().map(|fact| of(fact, "name")).collect();
        let words = unmet.iter().map(|fact| {
            let (name, observed, demanded) = (of(fact, "name"), of(fact, "observed"), of(fact, "demanded"));
            format!("{name} {observed} instead of {demanded} ({})", of(fact, "note"))
        });
        return (!unmet.is_empty()).then(|| (names.join(", "), words.collect::<Vec<_>>().join("; "), None));
    }
    // From campaigns: failures with their reasons. A reason starts with the check's name.
    let failure = line["broken"].get(0).or(line["failures"].get(0))?;
    let why = text(failure, "why").or_else(|| text(failure, "what"))?;
    let replay = text(failure, "replay").or_else(|| Some(format!("seed {}", failure["seed"].as_u64()?)));
    Some((check_of_campaign(&why), why, replay))
}

/// The crash explorer's check that produces this message.
fn check_of_crashes(words: &str) -> &'static str {
    const CHECKS: [(&str, &str); 15] = [
        ("panicked", "no panic"),
        ("another write was", "nothing is taken after a failed commit"),
        ("are kept in", "the torn tail is kept"),
        ("writes, expected", "durability by prefix"),
        ("lost", "durability by prefix"),
        ("the error was ignored", "errors are noticed"),
        ("not a write boundary", "batches are whole"),
        ("in the middle of a write", "batches are whole"),
        ("the snapshot at", "snapshots do not change"),
        ("copy", "copies"),
        ("get returned", "reads"),
        ("expected", "reads"),
        ("remains after recovery", "nothing is left over"),
        ("recovery left", "nothing is left over"),
        ("refused", "opens again"),
    ];
    let found = CHECKS.iter().find(|(sign, _)| words.contains(sign));
    found.map_or("crash states", |(_, check)| check)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ended(code: Option<i32>, output: &str, errors: &str) -> Ended {
        let (output, errors) = (output.to_string(), errors.to_string());
        Ended { code, is_killed: false, output, errors, processor_time: Duration::ZERO }
    }

    fn found(code: Option<i32>, output: &str, errors: &str) -> Option<(String, String)> {
        let arguments = ["run".to_string(), "x.yaml".to_string()];
        let found = finding(Finder::Library, &arguments, &ended(code, output, errors)).expect("no environment failure");
        found.map(|finding| (finding.check, finding.words))
    }

    #[test]
    fn a_finding_is_exit_code_1_a_panic_or_a_signal_and_names_the_checks() {
        assert_eq!(found(Some(0), "{}", ""), None);
        assert_eq!(found(Some(4), "{}", ""), None);
        let facts = r#"{"expectations":[{"name":"lost_writes","observed":"2","demanded":"0","held":"no","note":"x"},
            {"name":"converged","held":"yes"},{"name":"stale_reads","observed":"1","demanded":"0","held":"no","note":""}]}"#;
        let (check, words) = found(Some(1), &facts.replace('\n', ""), "").expect("a finding");
        assert_eq!(check, "lost_writes, stale_reads");
        assert!(words.starts_with("lost_writes 2 instead of 0 (x); stale_reads"), "{words}");
        let violation = r#"{"found":"lost 1 durable writes: it ends","replay":"storm crashes --seed 1 --state 7"}"#;
        assert_eq!(found(Some(1), violation, "").expect("a finding").0, "durability by prefix");
        let campaign =
            "{\"file\":\"x\",\"broken\":[]}\n{\"broken\":[{\"seed\":3,\"why\":\"converged no instead of yes\"}]}";
        assert_eq!(found(Some(1), campaign, "").expect("a finding").0, "converged");
        let asserted = r#"{"broken":[{"seed":3,"why":"it panicked: election safety: n1 and n2 lead term 1"}]}"#;
        assert_eq!(found(Some(1), asserted, "").expect("a finding").0, "election safety");
        assert_eq!(found(Some(1), "all is lost\n\n", "").expect("a finding").1, "all is lost");
        assert_eq!(found(Some(101), "", "thread panicked: x").expect("a finding").0, "no panic");
        assert_eq!(found(None, "", "").expect("a finding").0, "no panic");
    }

    #[test]
    fn bad_usage_of_a_finder_is_no_finding() {
        let ended = ended(Some(2), "", "unknown option");
        let failed = finding(Finder::Crashes, &["crashes".to_string()], &ended).expect_err("invalid usage is an error");
        assert!(
            failed.code == 3 && failed.message.contains("storm crashes") && failed.message.contains("unknown option")
        );
    }

    #[test]
    fn whoever_finds_something_ends_the_search_and_so_does_the_time_limit() {
        let folder = tempfile::tempdir().expect("create a temporary directory");
        // `sh` takes a finder's command for the script to run.
        for (command, script) in [("crashes", "while :; do :; done"), ("consensus", "exit 1"), ("fuzz", "exit 0")] {
            std::fs::write(folder.path().join(command), script).expect("a file");
        }
        let search = |there: &[Finder], most| {
            let (storm, folder, there) = (PathBuf::from("sh"), folder.path().to_path_buf(), there.to_vec());
            let finders = Finders { storm, mutant: 0, folder, scenarios: Vec::new(), there };
            finders.search(1, Duration::from_millis(most)).expect("sh runs")
        };
        let found = search(&[Finder::Crashes, Finder::Consensus], 60_000);
        assert_eq!(found.found.map(|found| (found.finder, found.seeds)), Some((Finder::Consensus, LIVES_A_SLICE)));
        let nothing = search(&[Finder::Crashes, Finder::Swarm], 200);
        assert!(nothing.found.is_none() && nothing.processor_seconds >= 0.2, "{nothing:?}");
    }

    #[test]
    fn no_two_slices_of_a_search_are_the_same_and_every_scenario_has_its_turn() {
        let scenarios = ["a", "b", "c"].map(|name| format!("scenarios/{name}.yaml")).to_vec();
        let finders = Finders { scenarios, ..Finders::default() };
        for finder in Finder::ALL {
            let slices: Vec<String> =
                (0..6).map(|number| finders.slice(finder, 1_001, number).arguments.join(" ")).collect();
            let distinct: std::collections::BTreeSet<&String> = slices.iter().collect();
            assert_eq!(distinct.len(), 6, "{slices:?}");
        }
        let mut first: Vec<String> =
            (0..3).map(|number| finders.slice(Finder::Library, 1, number).arguments[1].clone()).collect();
        first.sort();
        assert_eq!(first, ["scenarios/a.yaml", "scenarios/b.yaml", "scenarios/c.yaml"]);
    }
}
