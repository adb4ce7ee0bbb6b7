//! Finds the results of a campaign's shards, and merges them for one report.
//!
//! ```text
//!   out/shard-1/swarm/results.jsonl ─┐
//!   out/shard-2/swarm/results.jsonl ─┼─▶ all runs; a state that several shards reached counts once
//!   out/shard-*/swarm/campaign.json ─┴─▶ the shards that are missing, unfinished or of another build
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Seek, Write};
use std::path::{Path, PathBuf};

use reports::campaign::{CampaignFacts, ResultLine, ResultsError, read_results};
use serde::Deserialize;
use stormglass_harness::campaign::Identity;

use crate::{Failed, failed_at};

/// The file of a campaign that holds its runs.
const RESULTS: &str = "results.jsonl";

/// The runs of one or more result files.
pub(super) struct Merged {
    pub(super) facts: CampaignFacts,
    /// Why the runs are not a whole campaign. Empty if they are.
    pub(super) incomplete: Vec<String>,
    /// The result lines of all files.
    lines: File,
}

/// The coverage in a result line.
#[derive(Default, Deserialize)]
struct Coverage {
    new_states: Vec<u32>,
}

impl Merged {
    /// Each path is a result file, a campaign's directory, or a directory with campaigns at any depth.
    pub(super) fn read(paths: &[PathBuf]) -> Result<Self, Failed> {
        let files = result_files(paths)?;
        let incomplete = check_shards(&files)?;
        let (mut facts, lines) = match files.as_slice() {
            [file] => (read_facts(file)?, open(file)?),
            several => concatenate(several)?,
        };
        if !incomplete.is_empty() {
            facts.source = format!("{} (incomplete: {})", facts.source, incomplete.join("; "));
        }
        Ok(Self { facts, incomplete, lines })
    }

    /// Passes all result lines to `read`.
    pub(super) fn scan<T>(&self, read: impl FnOnce(&mut dyn BufRead) -> io::Result<T>) -> Result<T, Failed> {
        let mut lines = BufReader::new(&self.lines);
        let result = lines.rewind().and_then(|()| read(&mut lines));
        result.map_err(|error| Failed::environment(format!("{}: {error}", self.facts.source)))
    }
}

/// The result files of `paths`, each once.
fn result_files(paths: &[PathBuf]) -> Result<Vec<PathBuf>, Failed> {
    let mut files = Vec::new();
    for path in paths {
        let found = if path.is_dir() { find(path).map_err(failed_at(path))? } else { vec![path.clone()] };
        if found.is_empty() {
            return Err(Failed::usage(format!("{}: no {RESULTS} in this directory or below it", path.display())));
        }
        files.extend(found);
    }
    let mut seen = BTreeSet::new();
    files.retain(|file| seen.insert(file.canonicalize().unwrap_or_else(|_| file.clone())));
    Ok(files)
}

fn find(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let own = directory.join(RESULTS);
    if own.exists() {
        return Ok(vec![own]);
    }
    let mut files = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if entry.file_type()?.is_dir() {
            files.extend(find(&entry.path())?);
        }
    }
    files.sort();
    Ok(files)
}

fn open(file: &Path) -> Result<File, Failed> {
    File::open(file).map_err(|error| Failed::usage(format!("{}: {error}", file.display())))
}

fn read_facts(file: &Path) -> Result<CampaignFacts, Failed> {
    let name = file.display().to_string();
    read_results(&name, BufReader::new(open(file)?)).map_err(|error| match error {
        ResultsError::Io { .. } => Failed::environment(format!("{name}: {error}")),
        ResultsError::Line { .. } => Failed::usage(format!("{name}: {error}")),
    })
}

/// The runs of all files, and a temporary file with their lines.
fn concatenate(files: &[PathBuf]) -> Result<(CampaignFacts, File), Failed> {
    let mut all = CampaignFacts { source: format!("{} result files", files.len()), ..CampaignFacts::default() };
    let mut lines = tempfile::tempfile().map_err(failed_at(&std::env::temp_dir()))?;
    let mut states = BTreeSet::new();
    for file in files {
        let mut facts = read_facts(file)?;
        append(open(file)?, &mut facts.runs, &mut states, &mut lines).map_err(failed_at(file))?;
        all.torn |= facts.torn;
        all.runs.extend(facts.runs);
    }
    Ok((all, lines))
}

/// Copies the lines of `runs`, and recounts their coverage: a state that is new to one shard may be known from another.
fn append(source: File, runs: &mut [ResultLine], states: &mut BTreeSet<u32>, target: &mut File) -> io::Result<()> {
    let is_blank = |line: &io::Result<Vec<u8>>| line.as_ref().is_ok_and(|line| line.trim_ascii().is_empty());
    let lines = BufReader::new(source).split(b'\n').filter(|line| !is_blank(line));
    for (run, line) in runs.iter_mut().zip(lines) {
        let mut line = line?;
        states.extend(serde_json::from_slice::<Coverage>(&line).unwrap_or_default().new_states);
        run.coverage = states.len() as u64;
        line.push(b'\n');
        target.write_all(&line)?;
    }
    Ok(())
}

/// What the shards of one campaign have in common.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct CampaignKey {
    scenarios: String,
    fingerprint: String,
    seeds: String,
    shard_count: u64,
}

/// A shard, as its `campaign.json` describes it.
struct StoredShard {
    campaign: CampaignKey,
    number: u64,
    program: String,
}

impl StoredShard {
    /// `None` for a result file that is not in a campaign's directory.
    fn beside(results: &Path) -> Option<Self> {
        let json = fs::read(results.with_file_name("campaign.json")).ok()?;
        let Identity { program, scenarios, fingerprint, seeds, shard } = serde_json::from_slice(&json).ok()?;
        let (number, count) = shard.split_once('/')?;
        let scenarios = match scenarios.as_slice() {
            [one] => one.clone(),
            several => format!("{} scenarios", several.len()),
        };
        let campaign = CampaignKey { scenarios, fingerprint, seeds, shard_count: count.parse().ok()? };
        Some(Self { campaign, number: number.parse().ok()?, program })
    }
}

/// Describes what the campaigns lack. Two copies of a shard are an error, because their runs would count twice.
fn check_shards(files: &[PathBuf]) -> Result<Vec<String>, Failed> {
    let mut incomplete = Vec::new();
    let mut programs = BTreeSet::new();
    let mut campaigns = BTreeMap::<CampaignKey, BTreeMap<u64, &Path>>::new();
    for file in files {
        let Some(shard) = StoredShard::beside(file) else { continue };
        programs.insert(shard.program);
        if let Some(other) = campaigns.entry(shard.campaign).or_default().insert(shard.number, file) {
            return Err(Failed::usage(format!(
                "{} and {} are the same shard: pass only one",
                other.display(),
                file.display()
            )));
        }
        // A campaign writes this file when it ends.
        if !file.with_file_name("junit.xml").exists() {
            incomplete.push(format!("{} is unfinished", file.display()));
        }
    }
    for (CampaignKey { scenarios, seeds, shard_count, .. }, shards) in &campaigns {
        if let Some(first) = (1..=*shard_count).find(|number| !shards.contains_key(number)) {
            let found = shards.len();
            incomplete
                .push(format!("{scenarios}, seeds {seeds}: {found} of {shard_count} shards, first missing {first}"));
        }
    }
    if programs.len() > 1 {
        incomplete.push(format!("the results are from {} different builds", programs.len()));
    }
    Ok(incomplete)
}
