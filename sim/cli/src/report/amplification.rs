//! `storm report amplification`: the compaction simulator against engine and theory, and the costs and savings of each structure.
//! With a workload file, `stormglass_planning` makes the report instead.
//!
//! ```text
//!   stormglass_tools::amplify ─▶ cases, growths, structures         deterministic: the same on every machine
//!   stormglass experiment filters | cache  ─▶ rows     this machine and its disk
//! ```

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::time::Duration;

use clap::Args;
use reports::evidence::{CaseFact, EvidenceFacts, Experiment, OFF_MOST, evidence_summary};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use stormglass_tools::amplify::evidence::{against_engine, against_theory};
use stormglass_tools::amplify::structures::structures;

use super::workload::Request;
use crate::syscalls::beside;
use crate::{Failed, print};

/// Large enough for stable results, and done in a few seconds.
const FILTERS: [&str; 6] = ["experiment", "filters", "--keys", "300000", "--queries", "60000"];
const CACHE: [&str; 4] = ["experiment", "cache", "--data", "128MiB"];

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm report amplification sim/workloads/orders.yaml\n  \
    storm report amplification --out out/amplification\n\n\
    With FILE, it compares compaction strategies for that workload. Exit codes: 0 a strategy meets the targets; 1 none does; 2 invalid \
    input; 3 environment failure; 4 the time ran out.\n\n\
    Without FILE, it requires `stormglass` next to storm (cargo build --release -p cluster), which measures filters and cache on this \
    machine. All other results come from the simulator and are the same everywhere.\n\n\
    Exit codes: 0 every simulated result is within 10% of the engine's, and the median is within 5%; 1 otherwise; 2 \
    invalid usage; 3 environment failure.")]
pub(super) struct AmplificationReport {
    /// A workload file, YCSB properties or a CSV trace.
    #[arg(value_name = "FILE", conflicts_with_all = ["seed", "stormglass"])]
    file: Option<PathBuf>,
    /// With FILE: stop after this long, and report what is known.
    #[arg(long, value_name = "TIME", requires = "file", conflicts_with_all = ["seed", "stormglass"], value_parser = cluster::config::parse_duration)]
    time: Option<Duration>,
    /// With FILE: strategies to model in parallel [default: one per CPU].
    #[arg(long, value_name = "N", requires = "file", conflicts_with_all = ["seed", "stormglass"])]
    jobs: Option<usize>,
    /// Where to write the page and its data.
    #[arg(long, value_name = "DIR", default_value = "out/amplification")]
    out: PathBuf,
    /// Random seed for the real engine's workloads.
    #[arg(long, value_name = "N", default_value_t = 1)]
    seed: u64,
    /// The executable that measures filters and cache [default: `stormglass` next to this program].
    #[arg(long, value_name = "FILE")]
    stormglass: Option<PathBuf>,
}

pub(super) fn amplification(arguments: &AmplificationReport, json: bool) -> Result<ExitCode, Failed> {
    let Some(file) = &arguments.file else { return validate(arguments, json) };
    let AmplificationReport { out, jobs, time, .. } = arguments;
    Request { name: "amplification", file, out, jobs: *jobs, time: *time, is_json: json }.answer(
        |file, work, command| {
            let report = stormglass_planning::compaction::report(file, work)?;
            Ok((report.advice(file, command), json!(report)))
        },
    )
}

fn validate(arguments: &AmplificationReport, json: bool) -> Result<ExitCode, Failed> {
    crate::results::folder(&arguments.out)?;
    let stormglass = arguments.stormglass.clone().map_or_else(beside, Ok)?;
    let (bar, told) = crate::progress::steps(json);
    let engine_failed = |error| Failed::environment(format!("cannot measure the engine: {error}"));
    let facts = EvidenceFacts {
        filters: experiment(&stormglass, &FILTERS)?,
        cache: experiment(&stormglass, &CACHE)?,
        cases: against_engine(arguments.seed, &told).map_err(engine_failed)?,
        growths: against_theory(),
        structures: structures(arguments.seed).map_err(engine_failed)?,
        command: format!("storm report amplification --seed {}", arguments.seed),
    };
    bar.finish_and_clear();
    let page = reports::write_evidence(&arguments.out, &facts).map_err(Failed::environment)?;
    let mut off: Vec<f64> = facts.cases.iter().flat_map(CaseFact::off).map(f64::abs).collect();
    off.sort_by(f64::total_cmp);
    let holds = off[off.len() / 2] <= OFF_MOST && off[off.len() - 1] <= 2.0 * OFF_MOST;
    if json {
        print(&json!({ "page": page, "holds": holds, "summary": evidence_summary(&facts) }).to_string());
    } else {
        print(&evidence_summary(&facts));
        print(&facts.filters.conclusion);
        print(&facts.cache.conclusion);
        print(&page.display().to_string());
    }
    Ok(ExitCode::from(u8::from(!holds)))
}

/// Runs a `stormglass` experiment and parses its JSON output.
fn experiment<Row: DeserializeOwned>(stormglass: &Path, words: &[&str]) -> Result<Experiment<Row>, Failed> {
    let command = format!("stormglass {}", words.join(" "));
    let failed = |why: String| Failed::environment(format!("{command}: {why}"));
    let output =
        Command::new(stormglass).args(words).arg("--json").output().map_err(|error| failed(error.to_string()))?;
    let text = String::from_utf8_lossy(&output.stdout);
    let lines: Result<Vec<Value>, _> = text.lines().map(serde_json::from_str).collect();
    let mut lines = lines.map_err(|error| failed(error.to_string()))?;
    let Some(last) = lines.pop().filter(|last| last["line"] == "conclusion") else {
        return Err(failed(format!("it exited early: {}", String::from_utf8_lossy(&output.stderr).trim())));
    };
    let rows: Result<Vec<Row>, _> = lines.into_iter().map(serde_json::from_value).collect();
    let rows = rows.map_err(|error| failed(error.to_string()))?;
    Ok(Experiment {
        command,
        rows,
        holds: last["holds"] == true,
        conclusion: last["text"].as_str().unwrap_or_default().to_string(),
    })
}
