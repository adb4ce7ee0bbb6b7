//! `storm museum`: mutation testing. Builds known bugs into a scratch copy of the source tree and measures which of them the simulator finds.
//!
//! ```text
//!   mutant     NNN-name.yaml: notes and edits
//!   anchor     where the edits are, by `items` and `tokens`
//!   switch     the mutated sources, behind a run-time switch
//!   programs   one build for most mutants, made in `scratch`
//!   score      searches with every `finder`, and keeps a `record`
//!   generated  scores the generated campaign alone, by `trial`s: reached, behaved differently, detected
//!   replay     runs only the recorded failing cases
//!   readme     the table of results
//! ```

mod anchor;
mod child;
mod compat;
mod directed;
mod finder;
mod generated;
mod items;
mod mutant;
mod programs;
mod readme;
mod record;
mod replay;
mod score;
mod scratch;
mod shrink;
mod switch;
mod tokens;
mod trial;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use indicatif::ProgressBar;
use serde_json::json;
use xxhash_rust::xxh3::xxh3_64;

use self::mutant::Mutant;
pub(crate) use self::mutant::matches;
use self::programs::{Mutations, Programs};
use self::record::Results;
use self::score::Scoring;
use self::scratch::Scratch;
use crate::{Failed, print, progress};

/// The folder of the mutants.
const MUSEUM: &str = "sim/museum";

/// The file of records, in that folder and in `--out`.
const RESULTS: &str = "results.jsonl";

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  storm museum --check             does every mutant still apply?\n  storm museum --only 'canary*'    one \
    that must be found\n  storm museum --runs 1 --time 1m  a short search for each\n  storm museum                     the full \
    score; resumes if interrupted\n  storm museum --generated --time 30s --sample 40\n  storm museum --replay            only the recorded failing cases\n  storm museum --readme            \
    writes sim/museum/README.md\n\nA mutant counts as found when most searches find it. Exit code 1: fewer were found than --at-least \
    demands, a canary was missed, the control failed, or a recorded case no longer fails; 2: a mutant no longer applies or compiles."
)]
pub(crate) struct Museum {
    /// Only mutants whose names match one of these comma-separated patterns, with or without their numbers; `control` is the unchanged program.
    #[arg(long, value_name = "GLOB", default_value = "*")]
    only: String,
    /// Only every Nth mutant, starting with the Ith (1 to N), for a CI matrix.
    #[arg(long, value_name = "I/N", default_value = "1/1", value_parser = parse_shard)]
    shard: (usize, usize),
    /// The CPU time limit of one search.
    #[arg(long, value_name = "TIME", default_value = "5m", value_parser = humantime::parse_duration)]
    time: Duration,
    /// Searches for each mutant, from different first seeds.
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=99))]
    runs: u64,
    /// Concurrent searches; the default is one for each processor.
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
    /// The folder for the scratch copy, its build and results.jsonl; the default is museum/ in the target folder.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// The percentage of mutants that must be found.
    #[arg(long, value_name = "PERCENT", default_value_t = 95, value_parser = clap::value_parser!(u64).range(0..=100))]
    at_least: u64,
    /// Do not shrink the failing scenarios.
    #[arg(long)]
    no_shrink: bool,
    /// Only check that every mutant still applies.
    #[arg(long, conflicts_with = "readme")]
    check: bool,
    /// Only write sim/museum/README.md from the existing results.
    #[arg(long)]
    readme: bool,
    /// Run each mutant's recorded failing case instead of searching.
    #[arg(long, conflicts_with_all = ["check", "readme", "time", "runs", "jobs", "at_least", "no_shrink"])]
    replay: bool,
    /// Search with `storm fuzz swarm` alone, once, and show whether each mutant was reached, behaved differently and was detected.
    #[arg(long, conflicts_with_all = ["check", "readme", "replay", "runs", "no_shrink"])]
    generated: bool,
    /// The first seed of `--generated`. From 1000000000000000 on, every scenario has transactions.
    #[arg(long, value_name = "SEED", default_value_t = 1, requires = "generated")]
    first_seed: u64,
    /// Only this many of the mutants: always the same, chosen by a hash of their numbers.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    sample: Option<u16>,
    /// For the museum's own use in a mutated program.
    #[arg(long, hide = true, exclusive = true)]
    try_seeds: Option<String>,
}

impl Museum {
    fn jobs(&self) -> usize {
        self.jobs.unwrap_or_else(|| std::thread::available_parallelism().map_or(1, usize::from)).max(1)
    }
}

fn parse_shard(text: &str) -> Result<(usize, usize), String> {
    let numbers = text.split_once('/').and_then(|(part, parts)| Some((part.parse().ok()?, parts.parse().ok()?)));
    numbers
        .filter(|(part, parts)| (1..=*parts).contains(part))
        .ok_or_else(|| format!("invalid shard `{text}`: expected K/N, such as 2/3 for the second of three"))
}

pub(crate) fn museum(arguments: &Museum, is_json: bool) -> Result<ExitCode, Failed> {
    if let Some(seeds) = &arguments.try_seeds {
        return trial::try_seeds(seeds);
    }
    let root = scratch::root()?;
    let folder = root.join(MUSEUM);
    let mut mutants = vec![Mutant::control()];
    mutants.extend(mutant::all(&folder)?);
    let out = arguments.out.clone().unwrap_or_else(|| {
        std::env::var_os("CARGO_TARGET_DIR").map_or_else(|| root.join("target"), PathBuf::from).join("museum")
    });
    let results = Results::read(&folder.join(RESULTS), &out.join(RESULTS))?;
    if arguments.readme {
        let scores = generated::read(&[&folder.join(generated::FILE), &out.join(generated::FILE)])?;
        write(&folder.join("README.md"), &readme::page(&mutants, &results, &scores))?;
        write(&folder.join(generated::FILE), &generated::lines(scores.values()))?;
        write(&folder.join(RESULTS), &results.to_lines())?;
        return Ok(ExitCode::SUCCESS);
    }
    if !mutants.iter().any(|mutant| mutant.is_selected(&arguments.only)) {
        return Err(Failed::usage(format!("--only {}: no mutant in {MUSEUM} matches", arguments.only)));
    }
    // Build all mutants into the program if they apply, so that another `--only` needs no rebuild.
    let all = if arguments.check { None } else { Mutations::locate(scratch::mutable_files(&root)?, &mutants).ok() };
    mutants.retain(|mutant| mutant.is_selected(&arguments.only));
    let mutations = all.map_or_else(|| Mutations::locate(scratch::mutable_files(&root)?, &mutants), Ok)?;
    if arguments.check {
        let (count, own) = (mutants.iter().filter(|mutant| !mutant.is_control()).count(), mutations.own_builds());
        let text = format!("{count} mutants apply; {own} of them need a separate build");
        print(&if is_json { json!({ "apply": count }).to_string() } else { text });
        return Ok(ExitCode::SUCCESS);
    }
    if let Some(count) = arguments.sample {
        mutants.sort_by_key(|mutant| (mutant.is_control(), xxh3_64(&mutant.number.to_le_bytes())));
        mutants.truncate(count.into());
        mutants.sort_by_key(|mutant| mutant.number);
    }
    let (part, parts) = arguments.shard;
    let mut mutants: Vec<Mutant> = mutants.into_iter().skip(part - 1).step_by(parts).collect();
    // An interrupted run should have covered the mutants without a record.
    mutants.sort_by_key(|mutant| (mutations.needs_own_build(mutant), results.of(&mutant.name).is_some()));
    let programs = Programs::new(Scratch::open(root, &out)?, mutations)?;
    match arguments.replay {
        true => replay::run(&mutants, programs, &results, is_json),
        false if arguments.generated => generated::run(arguments, &mutants, programs, is_json),
        false => Scoring { arguments, is_json, programs, results }.run(&mutants),
    }
}

fn write(path: &Path, text: &str) -> Result<(), Failed> {
    std::fs::write(path, text).map_err(|error| Failed::environment(format!("{}: {error}", path.display())))?;
    print(&format!("written: {}", path.display()));
    Ok(())
}

fn progress_bar(is_json: bool, mutants: usize) -> ProgressBar {
    let bar = progress::bar(is_json, Some(mutants as u64), "{bar:20} {pos}/{len} {elapsed} {wide_msg}");
    bar.enable_steady_tick(Duration::from_secs(1));
    bar
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shard_is_a_part_of_a_whole() {
        assert_eq!((parse_shard("1/1"), parse_shard("2/3")), (Ok((1, 1)), Ok((2, 3))));
        for text in ["0/3", "4/3", "1/0", "1", "a/b", ""] {
            assert!(parse_shard(text).expect_err("the shard is invalid").contains("2/3"), "{text}");
        }
    }
}
