//! `storm amplify`: predicts the amplification of a workload under a compaction strategy, and validates the model.
//!
//! ```text
//!   CONFIG.yaml ─┬─▶ stormglass_tools::amplify ─▶ text, page          --against engine, --against theory ─▶ one line per case, exit code
//!   --from DIR  ─╯
//! ```

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, ValueEnum};
use engine::world::World;
use engine::world::real::{RealWorld, block_on};
use serde_json::json;
use stormglass_tools::amplify::compare::{Comparison, cases, compare};
use stormglass_tools::amplify::{Config, Progress, facts, found, odds};

use crate::amplify_odds::odds_text;
use crate::amplify_theory::against_theory;
use crate::{Failed, print, print_as, print_text, progress, results};

/// The largest relative error allowed for any case, and for the median.
const OFF_MOST: f64 = 0.10;
const OFF_MEDIAN_MOST: f64 = 0.05;

#[derive(Debug, Args)]
#[command(
    after_help = "A config describes the workload and the compaction settings. Only `workload.keys` is required:\n\n  \
    name: the orders of a shop\n  \
    workload: { keys: 100M, value_bytes: 1000, overwrites: 300M,\n              \
    distribution: { zipf: 0.99 }, deletes: 10%, expires: 7d, rate: 50k }\n  \
    engine: { memtable: 64MiB, compactions: 2, strategy: { kind: leveled, fanout: 10 } }\n  \
    disk: { rate: 200MB, burst: { every: 1h, for: 5m, times: 4 }, day: { times: 3 } }\n\n\
    `kind` is leveled, tiered, lazy-leveled or fifo, with the same fields as the engine's strategies. The model compacts \
    tables as the engine would, but they hold no data, so terabytes take seconds. The same config gives the same \
    result.\n\n\
    Exit codes: 0 success, or the model agrees; 1 the model disagrees; 2 invalid config.\n\n\
    Examples:\n  \
    storm amplify sim/amplify/orders-of-a-shop.yaml --sweep\n  \
    storm amplify --against engine"
)]
pub(crate) struct Amplify {
    /// The workload and compaction settings.
    #[arg(value_name = "CONFIG.yaml", required_unless_present_any = ["against", "from"])]
    config: Option<PathBuf>,
    /// Start from the tables of a real data directory, and simulate overwriting each key once, or the workload in CONFIG. The directory is
    /// not modified.
    #[arg(long, value_name = "DIR", conflicts_with = "against")]
    from: Option<PathBuf>,
    /// Estimate the probability of write stalls over N seeds, which vary the timing of the bursts in `disk`, and list the changes that help
    /// most.
    #[arg(long, value_name = "N", conflicts_with = "against", value_parser = clap::value_parser!(u64).range(1..=1_000))]
    seeds: Option<u64>,
    /// Write the HTML report, charts, Markdown and CSV to this directory.
    #[arg(long, value_name = "DIR", conflicts_with = "against")]
    out: Option<PathBuf>,
    /// Try every strategy with several sizes, and show the trade-off.
    #[arg(long, conflicts_with = "against")]
    sweep: bool,
    /// Validate the model against the real engine or against closed-form theory.
    #[arg(long, value_name = "WHAT", conflicts_with = "config")]
    against: Option<Against>,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Against {
    /// Run the same workloads on the real engine, in the deterministic simulator.
    Engine,
    /// Compare with trees whose cost has a closed form.
    Theory,
}

pub(crate) fn amplify(arguments: &Amplify, is_json: bool) -> Result<ExitCode, Failed> {
    match arguments.against {
        Some(Against::Engine) => against_engine(is_json),
        Some(Against::Theory) => Ok(against_theory(is_json)),
        None => answer(arguments, is_json),
    }
}

/// The configuration, and the command-line arguments that reproduce it.
fn asked(arguments: &Amplify) -> Result<(Config, String), Failed> {
    let named = |path: &Path, why: String| Failed::usage(format!("{}: {why}", path.display()));
    let text = |path: &PathBuf| {
        let bytes = std::fs::read(path).map_err(|error| named(path, error.to_string()))?;
        cluster::text::decode(bytes).map_err(|why| named(path, why))
    };
    let text = arguments.config.as_ref().map(text).transpose()?;
    let file = arguments.config.as_deref().unwrap_or(Path::new("storm amplify"));
    let Some(directory) = &arguments.from else {
        let config = Config::parse(&text.unwrap_or_default()).map_err(|why| named(file, why))?;
        return Ok((config, file.display().to_string()));
    };
    let world = RealWorld::standalone();
    let found = block_on(found(world.disk(), directory)).map_err(|error| Failed::usage(error.to_string()))?;
    let found = found
        .ok_or_else(|| named(directory, "the directory has no tables yet: run `stormglass flush` first".into()))?;
    let config = Config::parse_over(text.as_deref(), found).map_err(|why| named(file, why))?;
    let file = arguments.config.as_ref().map_or(String::new(), |path| format!("{} ", path.display()));
    Ok((config, format!("{file}--from {}", directory.display())))
}

fn answer(arguments: &Amplify, is_json: bool) -> Result<ExitCode, Failed> {
    let (config, asked) = asked(arguments)?;
    if arguments.seeds.is_some() && config.pace.is_none() {
        return Err(Failed::usage("--seeds requires `disk` in the config: without it, writes never stall".to_string()));
    }
    arguments.out.as_deref().map_or(Ok(()), results::folder)?;
    let sweeps = if arguments.sweep { " --sweep" } else { "" };
    let (bar, told) = progress::steps(is_json);
    let sweeping = arguments.sweep.then_some(&told as Progress<'_>);
    let facts = facts(&config, format!("storm amplify {asked}{sweeps}"), sweeping)
        .map_err(|error| Failed::environment(format!("cannot measure the engine: {error}")))?;
    let odds = arguments.seeds.map_or(Ok(Vec::new()), |seeds| odds(&config, seeds, &told));
    let odds = odds.map_err(|error| Failed::environment(format!("cannot measure the engine: {error}")))?;
    bar.finish_and_clear();
    if let Some(out) = &arguments.out {
        let page = reports::write_amplification(out, &facts).map_err(|error| Failed::environment(error.to_string()))?;
        print_text(is_json, &format!("written: {}\n", page.display()));
    }
    let mut answer = json!(facts);
    if !odds.is_empty() {
        answer["odds"] = json!(odds);
    }
    print_as(is_json, answer, &(reports::amplification::amplification_text(&facts) + &odds_text(&odds)));
    Ok(ExitCode::SUCCESS)
}

fn against_engine(is_json: bool) -> Result<ExitCode, Failed> {
    let mut off: Vec<f64> = Vec::new();
    if !is_json {
        print("write amplification and disk usage: model versus engine\n");
        print("strategy     workload                    model  engine   error    size    error");
    }
    for case in cases() {
        let compared = compare(&case, 1).map_err(|error| Failed::environment(error.to_string()))?;
        off.extend([compared.writes_off().abs(), compared.space_off().abs()]);
        tell(case.strategy_name, case.workload_name, &compared, is_json);
    }
    off.sort_by(f64::total_cmp);
    let (median, worst) = (off[off.len() / 2], off[off.len() - 1]);
    let holds = median <= OFF_MEDIAN_MOST && worst <= OFF_MOST;
    let text = format!("\nmedian error {:.1}%, maximum error {:.1}%", median * 100.0, worst * 100.0);
    print_as(is_json, json!({ "median_off": median, "worst_off": worst, "holds": holds }), &text);
    Ok(ExitCode::from(u8::from(!holds)))
}

fn tell(strategy: &str, workload: &str, compared: &Comparison, is_json: bool) {
    let (model, engine) = compared.write_amplification;
    let (kept, engine_kept) = compared.table_bytes;
    if is_json {
        let line = json!({ "strategy": strategy, "workload": workload, "written": model, "engine_written": engine,
            "kept_bytes": kept, "engine_kept_bytes": engine_kept });
        return print(&line.to_string());
    }
    let (writes_off, space_off) = (compared.writes_off() * 100.0, compared.space_off() * 100.0);
    let kept = kept as f64 / 1e6;
    print(&format!(
        "{strategy:12} {workload:25} {model:7.2} {engine:7.2} {writes_off:+6.1}% {kept:5.1} MB {space_off:+6.1}%"
    ));
}
