//! `storm coverage`: finds the engine and cluster code that no simulated run reaches, and that more seeds are therefore unlikely to test.
//!
//! ```text
//!   tools ─▶ instrumented (builds storm) ─▶ campaign (runs it) ─▶ llvm-profdata, llvm-cov ─▶ export
//!                                                        sim/coverage.yaml ─▶ reasons ─▶ reports::coverage
//! ```

mod campaign;
mod export;
mod instrumented;
mod reasons;
mod tools;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::Duration;

use clap::Args;
use reports::coverage::{CoverageFacts, FileFact, coverage_text};
use serde_json::json;

use self::campaign::{Campaign, Ran};
use self::export::Function;
use self::tools::Tools;
use crate::arguments::parse_seeds;
use crate::{Failed, failed_at, named, print, progress, results};

/// The file that explains uncovered code.
const REASONS: &str = "sim/coverage.yaml";

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm coverage                # one seed of every test; several minutes\n  \
    storm coverage --seeds 1..10  # miss fewer functions by chance\n  \
    storm coverage --time 5m      # start no runs after five minutes\n  \
    storm coverage --again        # re-evaluate after editing sim/coverage.yaml\n  \
    storm coverage --check        # for CI\n\n\
    Requires llvm-profdata and llvm-cov: rustup component add llvm-tools.\n\n\
    The campaign runs the scenario library, generated scenarios, crash states, transactions and Raft executions. Each \
    uncovered function needs a workload, fault or option that reaches it, or, if it is production-only or unreachable, an \
    explanation in sim/coverage.yaml.\n\n\
    Exit codes: 0 the report was written; 1 with --check, a function of at least --lines lines is neither covered nor \
    explained, or an explanation is out of date; 2 invalid input, or the source tree does not build; 3 environment \
    failure.")]
pub(crate) struct Coverage {
    /// The seed range, inclusive.
    #[arg(long, value_name = "A..B", value_parser = parse_seeds, default_value = "1")]
    seeds: (u64, u64),
    /// Start no new runs after this time [default: run all seeds].
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    time: Option<Duration>,
    /// Parallel runs [default: one per CPU].
    #[arg(long, value_name = "N")]
    jobs: Option<usize>,
    /// Re-evaluate the last campaign without running anything, for example after editing sim/coverage.yaml.
    #[arg(long, conflicts_with_all = ["seeds", "time", "jobs"])]
    again: bool,
    /// Where to write coverage.html and coverage.json.
    #[arg(long, value_name = "DIR", default_value = "out/coverage")]
    out: PathBuf,
    /// Exit with 1 if a large function is neither covered nor explained, or an explanation is out of date.
    #[arg(long)]
    check: bool,
    /// Minimum number of lines of a large function.
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u64).range(1..))]
    lines: u64,
    /// The directory of llvm-profdata and llvm-cov [default: the toolchain's, then PATH].
    #[arg(long, value_name = "DIR", env = "STORM_LLVM")]
    llvm: Option<PathBuf>,
}

pub(crate) fn coverage(arguments: &Coverage, is_json: bool) -> Result<ExitCode, Failed> {
    let root = instrumented::root()?;
    let reasons = reasons::read(&root.join(REASONS)).map_err(Failed::usage)?;
    let tools = Tools::find(arguments.llvm.as_deref())?;
    results::folder(&arguments.out)?;
    let target = std::env::var_os("CARGO_TARGET_DIR").map_or_else(|| root.join("target"), PathBuf::from);
    let folder = std::path::absolute(target).map_err(Failed::environment)?.join("coverage");
    let (storm, counts) = (instrumented::program(&folder), folder.join("counts"));
    let ran = match arguments.again {
        true => Ran::last(&counts)?,
        false => run(arguments, is_json, &root, &folder, &counts)?,
    };

    let functions = functions(&tools, &root, &storm, &counts)?;
    let (unreached, stale) = reasons::judge(&functions, &reasons);
    let Ran { seeds: (first, last), pieces: runs, left_out, not_held } = ran;
    let facts = CoverageFacts {
        command: format!("storm coverage --seeds {first}..{last}"),
        runs,
        left_out,
        not_held,
        lines_most: arguments.lines,
        files: files(&functions),
        functions: unreached,
        stale,
    };
    let page = reports::write_coverage(&arguments.out, &facts).map_err(Failed::environment)?;
    if is_json {
        let unexplained: Vec<_> = facts.unexplained().collect();
        let told = json!({ "page": page, "holds": facts.holds(), "runs": runs, "unexplained": unexplained, "stale": facts.stale });
        print(&told.to_string());
    } else {
        print(&coverage_text(&facts));
        print(&page.display().to_string());
    }
    Ok(ExitCode::from(u8::from(arguments.check && !facts.holds())))
}

/// Builds the instrumented executable and runs the campaign.
fn run(arguments: &Coverage, is_json: bool, root: &Path, folder: &Path, counts: &Path) -> Result<Ran, Failed> {
    let scenarios = named::files_of_library(root)?;
    let storm = instrumented::build(root, folder, is_json)?;
    // Discard the counters of earlier builds and campaigns.
    if counts.exists() {
        fs::remove_dir_all(counts).map_err(failed_at(counts))?;
    }
    fs::create_dir_all(counts).map_err(failed_at(counts))?;
    let bar = progress::bar(is_json, Some(0), "{wide_bar} {pos}/{len} runs, {elapsed}");
    let (jobs, time) = (crate::campaign::jobs(arguments.jobs), arguments.time);
    let campaign = Campaign { storm, root, counts: counts.to_path_buf(), jobs, time };
    let ran = campaign.run(&scenarios, arguments.seeds, &bar)?;
    bar.finish_and_clear();
    if ran.pieces == 0 {
        return Err(Failed::usage("no run was started: increase --time"));
    }
    ran.keep(counts)?;
    Ok(ran)
}

/// Merges and reads the coverage counters.
fn functions(tools: &Tools, root: &Path, storm: &Path, counts: &Path) -> Result<Vec<Function>, Failed> {
    let merged = counts.join("all.profdata");
    let mut merge = Command::new(&tools.profdata);
    merge.args(["merge", "--sparse", "--output"]).arg(&merged).args(counted(counts)?);
    tools::asked(&mut merge)?;
    let mut export = Command::new(&tools.cov);
    export.args(["export", "--skip-branches", "--skip-expansions", "--instr-profile"]).arg(&merged).arg(storm);
    export.args(["engine", "cluster"].map(|folder| root.join(folder)));
    let json = tools::asked(&mut export)?;
    export::functions(json.as_bytes(), root).map_err(|error| Failed::environment(format!("llvm-cov: {error}")))
}

/// The raw profile files.
fn counted(counts: &Path) -> Result<Vec<PathBuf>, Failed> {
    let entries = fs::read_dir(counts).map_err(failed_at(counts))?;
    let paths = entries.flatten().map(|entry| entry.path());
    Ok(paths.filter(|path| path.extension().is_some_and(|extension| extension == "profraw")).collect())
}

/// Total and covered lines per file.
fn files(functions: &[Function]) -> Vec<FileFact> {
    // A closure of a macro may share its line with another function.
    let mut files: BTreeMap<&str, BTreeMap<u64, bool>> = BTreeMap::new();
    for function in functions {
        let lines = files.entry(&function.file).or_default();
        for (line, is_reached) in &function.lines {
            *lines.entry(*line).or_insert(false) |= is_reached;
        }
    }
    let facts = files.into_iter().map(|(file, lines)| {
        let reached = lines.values().filter(|is_reached| **is_reached).count() as u64;
        FileFact { file: file.to_string(), lines: lines.len() as u64, reached }
    });
    facts.collect()
}
