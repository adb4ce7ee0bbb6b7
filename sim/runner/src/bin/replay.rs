//! `cargo replay NAME --seed N`: one scenario, one seed, one verdict, as `storm run` gives it.
//!
//! ```text
//!   cargo replay   this program and only `stormglass-runner`, unoptimised: builds much faster
//!   cargo storm    the full simulator
//! ```
//!
//! It gives a quick first verdict after a fresh clone. Use `storm` for reports, traces and everything else.

use std::io::{IsTerminal, Write};
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Parser;
use reports::Style;
use reports::facts::Verdict;
use stormglass_runner::scenario::Scenario;
use stormglass_runner::swarm;

/// A run makes a million allocations per virtual minute.
#[global_allocator]
static ALLOCATOR: stormglass_runner::world::CountingAllocator<mimalloc::MiMalloc> =
    stormglass_runner::world::CountingAllocator::new(mimalloc::MiMalloc);

/// Replay one scenario with one seed, and print the verdict.
#[derive(Debug, Parser)]
#[command(
    name = "cargo replay",
    max_term_width = 100,
    after_help = "Examples:\n  \
    cargo replay network-minority-partition --seed 42\n  \
    cargo replay swarm --seed 17\n\n\
    `cargo storm` is the full simulator: cargo storm list, cargo storm run NAME --out DIR, cargo storm fuzz.\n\n\
    Exit codes: 0 all checks passed; 1 a check failed, or too little happened to prove anything; 2 invalid input or \
    usage; 4 undecided."
)]
struct Arguments {
    /// A file, a library scenario, or `swarm` to generate a scenario from the seed.
    #[arg(value_name = "SCENARIO")]
    scenario: PathBuf,
    /// The seed [default: the scenario's own].
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

fn main() -> ExitCode {
    let Arguments { scenario, seed, json } = Arguments::parse();
    let plan = match (scenario.as_os_str() == swarm::NAME, seed) {
        (true, Some(seed)) => Ok(Scenario::generate(seed)),
        (true, None) => Err("swarm needs a seed to generate the scenario; pass one, e.g. --seed 17".to_string()),
        (false, _) => Scenario::find(&scenario).map_err(|error| error.to_string()),
    };
    let plan = match plan {
        Ok(plan) => plan,
        Err(error) => {
            eprintln!("replay: {error}");
            return ExitCode::from(2);
        }
    };
    let facts = plan.run(seed.unwrap_or(plan.seed)).facts;
    let style = Style { colours: std::io::stdout().is_terminal() };
    let as_json = || serde_json::to_string(&facts).expect("run facts serialize to JSON");
    let told = if json { as_json() } else { reports::text(&facts, style) };
    // A closed pipe (`| head`) is not an error.
    let _ = writeln!(std::io::stdout(), "{}", told.trim_end());
    ExitCode::from(match facts.verdict {
        Verdict::Holds => 0,
        Verdict::Fails | Verdict::Vacuous => 1,
        Verdict::Undecided => 4,
    })
}
