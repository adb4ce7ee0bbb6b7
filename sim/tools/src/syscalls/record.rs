//! Runs the real program under strace and records its system calls, requests and acknowledgements.
//!
//! ```text
//!   script, from a seed           bench ─▶ put ─▶ compact ─▶ checkpoint ─▶ bench ...      one invocation each
//!   scratch/root/data             the data directory      scratch/ledger.tsv     writes logged by `bench`
//!   scratch/trace-N               strace output          ─▶ calls ─▶ replay: the final model must match the directory
//! ```
//!
//! Memtables, segments, blocks and levels are small enough that a few writes cause flushes, compactions and WAL rotations. Threads
//! and clocks are real, so a seed reproduces the requests but not the order of the system calls.

use std::path::Path;
use std::process::Output;
use std::{fs, io};

use cluster::embedded::key_in_partition;
use engine::world::Rng;
use parking_lot::RwLock;
use stormglass_syscalls::trace::{parse, strace};
use stormglass_syscalls::{Error, History, Place, Time, Tree};

use super::ledger::{Note, Stamp, Story};
use super::{Failure, check};

/// The data directory, below the root.
pub(super) const DATA: &str = "data";

/// The copy that a checkpoint makes, below the root.
const COPY: &str = "copy";

/// One run of the program.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Run {
    Load { arguments: Vec<String> },
    Put { key: String, value: String },
    Delete { key: String },
    Flush,
    Compact,
    Checkpoint,
}

/// What the program is to do.
#[derive(Debug, Clone)]
pub(super) struct Script {
    /// Command-line options for the engine.
    engine: Vec<String>,
    runs: Vec<Run>,
}

/// Generates a script.
struct Author {
    rng: Rng,
    keys: u64,
    values: u64,
}

impl Script {
    /// A script that fills and modifies a new directory over several invocations.
    pub(super) fn of_a_life(rng: Rng) -> Self {
        let mut author = Author::new(rng);
        let mut runs = vec![author.load("fill-random", author.keys)];
        let mut copies = 0;
        for _ in 0..author.rng.within(3..6) {
            runs.push(match author.rng.below(8) {
                0 | 1 => author.put(),
                2 => author.delete(),
                3 => Run::Flush,
                4 => Run::Compact,
                5 if copies == 0 => {
                    copies += 1;
                    Run::Checkpoint
                }
                _ => author.overwrite(),
            });
        }
        Self { engine: author.engine(), runs }
    }

    /// A script that opens and modifies a post-crash directory.
    pub(super) fn of_a_recovery(rng: Rng) -> Self {
        let mut author = Author::new(rng);
        let runs = match author.rng.below(3) {
            0 => vec![author.put(), author.overwrite()],
            1 => vec![author.overwrite(), Run::Compact],
            _ => vec![author.put(), Run::Compact, author.delete()],
        };
        Self { engine: author.engine(), runs }
    }
}

impl Author {
    fn new(mut rng: Rng) -> Self {
        let keys = rng.within(10..30);
        Self { rng, keys, values: 0 }
    }

    fn overwrite(&mut self) -> Run {
        let operations = self.rng.within(10..30);
        self.load("overwrite", operations)
    }

    fn load(&mut self, workload: &str, operations: u64) -> Run {
        let value_bytes = if self.rng.chance(1, 5) { self.rng.within(500..1_500) } else { self.rng.within(20..200) };
        let numbers = [
            ("--keys", self.keys),
            ("--operations", operations),
            ("--threads", self.rng.within(1..4)),
            ("--batch", if self.rng.chance(1, 2) { 1 } else { self.rng.within(2..5) }),
            ("--value-bytes", value_bytes),
            ("--segment", self.rng.within(600..4_000)),
            ("--seed", self.rng.next_u64()),
        ];
        let mut arguments = vec!["--workload".to_string(), workload.to_string()];
        arguments.extend(numbers.iter().flat_map(|(name, number)| [(*name).to_string(), number.to_string()]));
        Run::Load { arguments }
    }

    fn key(&mut self) -> String {
        format!("key{:013}", self.rng.below(self.keys))
    }

    fn put(&mut self) -> Run {
        self.values += 1;
        Run::Put { key: self.key(), value: format!("put {}", self.values) }
    }

    fn delete(&mut self) -> Run {
        Run::Delete { key: self.key() }
    }

    fn engine(&mut self) -> Vec<String> {
        let (runs, table_bytes) = (self.rng.within(2..4), self.rng.within(1_000..4_000));
        let strategy = match self.rng.below(3) {
            0 => format!("leveled,levels=3,level0_runs={runs},base_bytes=3000,fanout=2,table_bytes={table_bytes}"),
            1 => format!("tiered,levels=3,runs={runs},table_bytes={table_bytes}"),
            _ => format!("lazy-leveled,levels=3,runs={runs},table_bytes={table_bytes}"),
        };
        let numbers = [
            ("--memtable", self.rng.within(1_500..4_000)),
            ("--memory", 1 << 20),
            ("--block", self.rng.within(128..600)),
            ("--compaction-jobs", self.rng.within(1..3)),
        ];
        let numbers = numbers.iter().flat_map(|(name, number)| [(*name).to_string(), number.to_string()]);
        ["--strategy".to_string(), strategy].into_iter().chain(numbers).collect()
    }
}

/// The recording of an executed script.
pub(super) struct Recording {
    pub(super) history: History,
    /// The number of runs in the history before this script's.
    runs_before: u32,
    /// The system calls in the traces.
    pub(super) calls: u64,
    pub(super) story: Story,
}

impl Recording {
    /// A time as the story counts it, with this script's runs numbered from 1; `None` if it is before them.
    pub(super) fn stamp(&self, time: Time) -> Option<Stamp> {
        (time.run > self.runs_before).then(|| ((time.run - self.runs_before) as usize, time.line))
    }
}

/// The binary to trace and its scratch directory.
#[derive(Debug, Clone, Copy)]
pub(super) struct Studio<'a> {
    pub(super) stormglass: &'a Path,
    /// See [`super::Reality`].
    pub(super) starts: &'a RwLock<()>,
    pub(super) scratch: &'a Path,
}

impl Studio<'_> {
    /// Runs and traces a script on the visible state of `history`, which holds the writes of `story`.
    pub(super) fn record(&self, script: &Script, mut history: History, mut story: Story) -> Result<Recording, Failure> {
        let _ = fs::remove_dir_all(self.scratch);
        let io = |error: io::Error| Failure::Environment(format!("{}: {error}", self.scratch.display()));
        history.tree().write(&self.scratch.join("root")).map_err(failure)?;
        // strace shows descriptors by their canonical paths.
        let scratch = self.scratch.canonicalize().map_err(io)?;
        let mut place = Place::new(scratch.join("root"), scratch.join("ledger.tsv"));
        place.cwd = std::env::current_dir().map_err(io)?;
        let (runs_before, mut calls_total) = (history.runs(), 0);
        // Run numbers start at 1; 0 means before this recording.
        for (run, number) in script.runs.iter().zip(1..) {
            let trace = scratch.join(format!("trace-{number}"));
            let said = self.perform(run, script, &place.root, &place.output, &trace)?;
            let calls = parse(&fs::read_to_string(&trace).map_err(io)?).map_err(failure)?;
            history.replay(&calls, &place).map_err(failure)?;
            let outputs = history.outputs().filter(|(time, _)| time.run == history.runs());
            let notes: Vec<Note> = outputs.map(|(time, bytes)| (time.line, bytes.to_vec())).collect();
            tell(&mut story, run, number, &notes, &said).map_err(Failure::Program)?;
            calls_total += calls.len() as u64;
        }
        if let Some(path) = history.tree().differences(&Tree::read(&place.root).map_err(failure)?).next() {
            return Err(Failure::Program(format!(
                "replaying the system call trace does not reproduce the directory: {} differs",
                path.display()
            )));
        }
        Ok(Recording { history, runs_before, calls: calls_total, story })
    }

    fn perform(&self, run: &Run, script: &Script, root: &Path, ledger: &Path, trace: &Path) -> Result<String, Failure> {
        let mut command = strace(trace);
        command.arg(self.stormglass);
        let data = root.join(DATA);
        match run {
            Run::Load { arguments } => {
                command.arg("bench").args(arguments).arg("--acked").arg(ledger).arg("--data").arg(&data)
            }
            Run::Put { key, value } => command.args(["put", key, value, "--data"]).arg(&data),
            Run::Delete { key } => command.args(["delete", key, "--data"]).arg(&data),
            Run::Flush => command.args(["flush", "--data"]).arg(&data),
            Run::Compact => command.args(["compact", "--data"]).arg(&data),
            Run::Checkpoint => command.args(["checkpoint", "--json"]).arg(&data).arg(root.join(COPY)),
        };
        if *run != Run::Checkpoint {
            command.args(&script.engine);
        }
        let output = check::run_program(&mut command, self.starts).map_err(|error| {
            let advice = "on Debian: apt-get install strace";
            Failure::Environment(format!("cannot run strace ({error}): install it ({advice})"))
        })?;
        let Output { status, stdout, stderr } = &output;
        let (stdout, stderr) = (String::from_utf8_lossy(stdout), String::from_utf8_lossy(stderr));
        match status.success() {
            true => Ok(stdout.into_owned()),
            false if stderr.contains("ptrace") || stderr.starts_with("strace:") => {
                Err(Failure::Environment(format!("strace is not permitted to trace here: {}", stderr.trim())))
            }
            false => Err(Failure::Program(format!("{command:?} exited with {status}: {stdout}{stderr}"))),
        }
    }
}

/// Adds an invocation's requests and acknowledgements to the story.
fn tell(story: &mut Story, run: &Run, number: usize, notes: &[Note], said: &str) -> Result<(), String> {
    let key_of = |key: &[u8]| key_in_partition(0, key).to_vec();
    story.opens((number, 0));
    match run {
        Run::Load { .. } => story.notes(notes, number, key_of)?,
        Run::Put { key, value } => story.writes(key_of(key.as_bytes()), Some(value.as_bytes().to_vec()), number),
        Run::Delete { key } => story.writes(key_of(key.as_bytes()), None, number),
        Run::Flush | Run::Compact => {}
        Run::Checkpoint => {
            let facts: serde_json::Value = serde_json::from_str(said).map_err(|error| format!("{error}: {said}"))?;
            let sequence = facts["sequence"]
                .as_u64()
                .ok_or_else(|| format!("the checkpoint output has no sequence number: {said}"))?;
            story.copies(COPY.to_string(), sequence, number);
        }
    }
    Ok(())
}

fn failure(error: Error) -> Failure {
    if error.is_environment() { Failure::Environment(error.to_string()) } else { Failure::Program(error.to_string()) }
}
