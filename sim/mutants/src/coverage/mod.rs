//! `cargo coverage`: finds the engine and cluster code that no simulated run reaches, and that more seeds are therefore unlikely to test.
//!
//! ```text
//!   llvm_cov (builds storm) ─▶ campaign (runs it) ─▶ export ─▶ reasons (sim/coverage.yaml) ─▶ reports::coverage
//! ```

mod campaign;
mod export;
mod llvm_cov;
mod reasons;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use reports::coverage::{CoverageFacts, FileFact, coverage_text};
use serde_json::json;
use stormglass_sim_cli::parse_seeds;

use self::campaign::{Campaign, Ran};
use self::export::Function;
use crate::{Failed, library, print, progress, results};

/// The file that explains uncovered code.
const REASONS: &str = "sim/coverage.yaml";

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    cargo coverage                # one seed of every test; several minutes\n  \
    cargo coverage --seeds 1..10  # miss fewer functions by chance\n  \
    cargo coverage --time 5m      # start no runs after five minutes\n  \
    cargo coverage --again        # re-evaluate after editing sim/coverage.yaml\n  \
    cargo coverage --check        # for CI\n\n\
    Requires cargo-llvm-cov, and `rustup component add llvm-tools`.\n\n\
    The campaign runs the scenario library, generated scenarios, crash states, transactions and Raft executions. Each \
    uncovered function needs a workload, fault or option that reaches it, or, if it is production-only or unreachable, an \
    explanation in sim/coverage.yaml.\n\n\
    Exit codes: 0 the report was written; 1 with --check, a function of at least --lines lines is neither covered nor \
    explained, or an explanation is out of date; 2 invalid input; 3 environment failure, or the source tree \
    does not build.")]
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
}

pub(crate) fn coverage(arguments: &Coverage, is_json: bool) -> Result<ExitCode, Failed> {
    let root = crate::museum::root()?;
    let reasons = reasons::read(&root.join(REASONS)).map_err(Failed::usage)?;
    results::folder(&arguments.out)?;
    let ran = if arguments.again { Ran::last(&arguments.out)? } else { run(arguments, is_json, &root)? };

    let functions = export::functions(&llvm_cov::export(&root)?, &root)
        .map_err(|error| Failed::environment(format!("llvm-cov: {error}")))?;
    let (unreached, stale) = reasons::judge(&functions, &reasons);
    let Ran { seeds: (first, last), pieces: runs, left_out, not_held } = ran;
    let facts = CoverageFacts {
        command: format!("cargo coverage --seeds {first}..{last}"),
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
fn run(arguments: &Coverage, is_json: bool, root: &Path) -> Result<Ran, Failed> {
    let scenarios = library::files(root)?;
    llvm_cov::build(root)?;
    let bar = progress::bar(is_json, Some(0), "{wide_bar} {pos}/{len} runs, {elapsed}");
    let (jobs, time) = (crate::campaign::jobs(arguments.jobs), arguments.time);
    let campaign = Campaign { storm: &llvm_cov::STORM, root, jobs, time };
    let ran = campaign.run(&scenarios, arguments.seeds, &bar)?;
    bar.finish_and_clear();
    if ran.pieces == 0 {
        return Err(Failed::usage("no run was started: increase --time"));
    }
    ran.keep(&arguments.out)?;
    Ok(ran)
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
