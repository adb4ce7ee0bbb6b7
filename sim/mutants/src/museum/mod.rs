//! `cargo museum`: mutation testing. Builds bugs into a scratch copy of the source tree and measures which of them the simulator finds.
//!
//! ```text
//!   mutant     NNN-name.yaml: notes and edits
//!   anchor     where the edits are, by `items` and `tokens`
//!   draw       mechanical mutants, from the `sites` of the database
//!   switch     the mutated sources, behind a run-time switch
//!   programs   one build for most mutants, made in `scratch`
//!   score      searches with every `finder`, and keeps a `record`
//!   generated  scores the generated campaign alone, by `trial`s: reached, behaved differently, detected
//!   replay     runs the recorded failing cases
//!   readme     the table of results
//! ```

mod anchor;
mod child;
mod directed;
mod draw;
mod failed_check;
mod finder;
mod generated;
#[expect(dead_code, unreachable_pub, reason = "only the scratch copy calls it")]
mod injected;
mod items;
mod journal;
mod mutant;
mod programs;
mod readme;
mod record;
mod replay;
mod score;
mod scratch;
mod shrink;
mod sites;
mod switch;
mod tokens;
mod trial;

use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::builder::ArgPredicate::IsPresent;
use clap::{ArgGroup, Args};
use indicatif::ProgressBar;
use serde_json::json;
use stormglass_harness::campaign::{Stop, map_in_parallel};
use xxhash_rust::xxh3::xxh3_64;

use self::draw::Draw;
use self::mutant::Mutant;
pub(crate) use self::mutant::matches;
use self::programs::{Mutations, Programs};
use self::record::Results;
use self::score::Scoring;
use self::scratch::Scratch;
pub(crate) use self::scratch::root;
use crate::{Failed, campaign, failed_at, print, progress};

/// The folder of the mutants.
const MUSEUM: &str = "sim/museum";

/// The file of records, in that folder and in `--out`.
const RESULTS: &str = "results.jsonl";

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("swarm").args(["generated", "draw"]).multiple(true))]
#[command(after_help = "Examples:
  cargo museum --draw 7:100 --list  # 100 mechanical mutants, with their code
  cargo museum --draw 7:100         # the share that generated scenarios find
  cargo museum --check              # do the hand-written mutants still apply?
  cargo museum --only 'canary*'     # one that must be found
  cargo museum --runs 1 --time 1m   # a short search for each
  cargo museum --generated --time 30s --sample 40

Repeat a command to resume it. A mutant counts as found when most searches find it. Exit code 1: fewer were found than --at-least \
demands, a canary was missed, the control failed, or a recorded case no longer fails; 2: a mutant no longer applies or compiles.")]
pub(crate) struct Museum {
    /// Only mutants whose names match one of these comma-separated patterns, with or without their numbers; `control` is the unchanged program.
    #[arg(long, value_name = "GLOB", default_value = "*")]
    only: String,
    /// Only every Nth mutant, starting with the Ith (1 to N), for a CI matrix.
    #[arg(long, value_name = "I/N", default_value = "1/1", value_parser = parse_shard)]
    shard: (usize, usize),
    /// The CPU time limit of one search; 100s with --draw, and 0s with --replay.
    #[arg(default_value_if("draw", IsPresent, "100s"), default_value_if("replay", "true", "0s"))]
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
    /// The percentage of mutants that must be found; 0 with --draw.
    #[arg(default_value_if("draw", IsPresent, "0"))]
    #[arg(long, value_name = "PERCENT", default_value_t = 95, value_parser = clap::value_parser!(u64).range(0..=100))]
    at_least: u64,
    /// Do not shrink the failing scenarios.
    #[arg(long)]
    no_shrink: bool,
    /// Only check that every mutant still applies.
    #[arg(long, conflicts_with = "readme")]
    check: bool,
    /// Only write the tables of sim/museum/RESULTS.md from the existing results.
    #[arg(long)]
    readme: bool,
    /// Run each mutant's recorded failing case. If it now passes, search its campaign for --time.
    #[arg(long, conflicts_with_all = ["check", "readme", "runs", "at_least", "no_shrink"])]
    replay: bool,
    /// Search with `storm fuzz swarm` alone, once, and show whether each mutant was reached, behaved differently and was detected.
    #[arg(long, conflicts_with_all = ["check", "readme", "replay", "runs", "no_shrink"])]
    generated: bool,
    /// The first seed of the campaign, with --generated or --draw.
    #[arg(long, value_name = "SEED", default_value_t = 1, requires = "swarm")]
    first_seed: u64,
    /// Only this many of the mutants: always the same, chosen by a hash of their numbers.
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    sample: Option<u16>,
    /// Like --generated, for N mechanical mutants: dropped statements, forced guards and off-by-ones. Commas separate several draws.
    #[arg(long, value_name = "SEED:N", value_delimiter = ',', value_parser = Draw::parse)]
    #[arg(conflicts_with_all = ["check", "readme", "replay", "runs", "no_shrink"])]
    draw: Vec<Draw>,
    /// Leave out the mutants of these draws, such as those that the checks were adapted to.
    #[arg(long, value_name = "SEED:N", value_delimiter = ',', value_parser = Draw::parse, requires = "draw")]
    except: Vec<Draw>,
    /// The harmless mutants to leave out, as lines of a number and a reason [default: sim/museum/harmless.txt].
    #[arg(long, value_name = "FILE", requires = "draw")]
    labels: Option<PathBuf>,
    /// Only print the drawn mutants, with this many lines of code before and after each [default: 8].
    #[arg(long, value_name = "LINES", num_args = 0..=1, default_missing_value = "8", requires = "draw")]
    list: Option<u16>,
    /// Only build the program, with all hand-written mutants and those of --draw. Commands for any part of them then use it.
    #[arg(long, conflicts_with_all = ["check", "readme", "replay", "list"])]
    build: bool,
    /// The Cargo profile of the program.
    #[arg(long, value_name = "NAME", default_value = "lab", value_parser = ["dev", "test", "lab", "release"])]
    profile: String,
    /// For the museum's own use in a mutated program.
    #[arg(long, hide = true, exclusive = true)]
    try_seeds: Option<String>,
}

impl Museum {
    /// Applies `--sample` and `--shard`.
    fn part_of(&self, mut mutants: Vec<Mutant>) -> Vec<Mutant> {
        mutants.sort_by_key(|mutant| (mutant.is_control(), xxh3_64(&mutant.number.to_le_bytes())));
        mutants.truncate(self.sample.map_or(usize::MAX, usize::from));
        mutants.sort_by_key(|mutant| mutant.number);
        let (part, parts) = self.shard;
        mutants.into_iter().skip(part - 1).step_by(parts).collect()
    }

    /// Calls `work` for each item, on `--jobs` threads, and starts no more after an error. The results are in no particular order.
    fn in_parallel<T: Sync, R: Send>(
        &self,
        items: &[T],
        work: impl Fn(&T) -> Result<R, Failed> + Sync,
    ) -> Result<Vec<R>, Failed> {
        let stop = Stop::default();
        let started = items.iter().take_while(|_| !stop.is_due());
        let run = |item| work(item).inspect_err(|_| stop.request());
        map_in_parallel(started, campaign::jobs(self.jobs), run).into_iter().collect()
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
    let replacements = replay::read(&folder, &out)?;
    if arguments.readme {
        let scores = generated::read(&[&folder.join(generated::FILE), &out.join(generated::FILE)])?;
        let path = folder.join("RESULTS.md");
        let page = std::fs::read_to_string(&path).map_err(failed_at(&path))?;
        write(&path, &readme::updated(&page, &mutants, &results, &scores))?;
        write(&folder.join(generated::FILE), &journal::lines(scores.values()))?;
        write(&folder.join(replay::FILE), &journal::lines(replacements.values()))?;
        write(&folder.join(RESULTS), &results.to_lines())?;
        return Ok(ExitCode::SUCCESS);
    }
    let files = scratch::mutable_files(&root)?;
    let mut selected = mutants.clone();
    if !arguments.draw.is_empty() {
        let sites = sites::all(&files)?;
        mutants.extend(draw::drawn(&sites, &arguments.draw).into_values().cloned());
        selected = draw::selected(arguments, &sites, &folder, is_json)?;
    }
    selected.retain(|mutant| mutant.is_selected(&arguments.only));
    if selected.is_empty() {
        return Err(Failed::usage(format!("--only {}: no mutant matches", arguments.only)));
    }
    if let Some(lines) = arguments.list {
        draw::list(&arguments.part_of(selected), &files, lines.into(), is_json);
        return Ok(ExitCode::SUCCESS);
    }
    // Build all mutants that apply into the program, so that another selection needs no rebuild.
    let mutations = Mutations::locate(files, &mutants, &selected)?;
    if arguments.check {
        let count = selected.iter().filter(|mutant| !mutant.is_control()).count();
        let own = selected.iter().filter(|mutant| mutations.needs_own_build(mutant)).count();
        let text = format!("{count} mutants apply; {own} of them need a separate build");
        print(&if is_json { json!({ "apply": count }).to_string() } else { text });
        return Ok(ExitCode::SUCCESS);
    }
    let programs = Programs::build(Scratch::open(&root, &out)?, mutations, &arguments.profile, &selected, is_json)?;
    if arguments.build {
        return Ok(programs.report(&mutants, is_json));
    }
    selected.retain(|mutant| mutant.mechanical.is_none() || programs.is_switched(mutant));
    let mut mutants = arguments.part_of(selected);
    // An interrupted run should have covered the mutants without a record.
    mutants.sort_by_key(|mutant| results.of(&mutant.name).is_some());
    if arguments.replay {
        replay::run(arguments, &mutants, &programs, &results, &replacements, is_json)
    } else if arguments.generated || !arguments.draw.is_empty() {
        generated::run(arguments, &mutants, &programs, is_json)
    } else {
        Scoring { arguments, is_json, programs, results }.run(&mutants)
    }
}

fn write(path: &Path, text: &str) -> Result<(), Failed> {
    std::fs::write(path, text).map_err(failed_at(path))?;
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
