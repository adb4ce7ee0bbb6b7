//! `storm knock-outs`: disables one request or worker at a time, and measures how soon the default campaign notices.
//! A seed counts only if it holds without the knock-out.

use std::collections::BTreeSet;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use reports::facts::{Held, Verdict};
use serde::Serialize;
use stormglass_runner::run::{KnockOut, Study};
use stormglass_runner::scenario::Scenario;

use crate::{Failed, print_as, print_text, progress};

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm knock-outs\n  \
    storm knock-outs Backfill 'does nothing' --first-seed 1000\n\n\
    Each type of request is made to time out, each that changes something to do nothing, and each worker is switched \
    off. The exit code is 1 if one of them is not found in time.")]
pub(crate) struct KnockOuts {
    /// Only the knock-outs whose names contain one of these texts.
    #[arg(value_name = "TEXT")]
    filters: Vec<String>,
    /// The CPU time for each, including a tenth for the campaign's replays. A seed that has begun is finished, and counts.
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration, default_value = "30s")]
    time: Duration,
    /// Where the campaign begins.
    #[arg(long, value_name = "N", default_value_t = 1)]
    first_seed: u64,
}

#[derive(Serialize)]
struct Trial {
    name: String,
    cpu_seconds: f64,
    /// `None` if it was missed.
    found: Option<Detection>,
}

#[derive(Serialize)]
struct Detection {
    seed: u64,
    check: String,
    note: String,
}

pub(crate) fn knock_outs(arguments: &KnockOuts, json: bool) -> Result<ExitCode, Failed> {
    let mut chosen = KnockOut::all();
    let matches =
        |knock_out: &KnockOut, filter: &String| knock_out.to_string().to_lowercase().contains(&filter.to_lowercase());
    if let Some(filter) = arguments.filters.iter().find(|filter| !chosen.iter().any(|one| matches(one, filter))) {
        return Err(Failed::usage(format!(
            "no knock-out is called `{filter}`; names look like `Put times out` or `Backfill is off`"
        )));
    }
    chosen.retain(|one| arguments.filters.is_empty() || arguments.filters.iter().any(|filter| matches(one, filter)));
    let bar = progress::bar(json, Some(chosen.len() as u64), "{bar:30} {pos}/{len} {msg}");
    let mut holding = BTreeSet::new();
    let mut trials = Vec::new();
    for knock_out in chosen {
        bar.set_message(knock_out.to_string());
        let trial = search(knock_out, arguments, &mut holding)?;
        let result = trial
            .found
            .as_ref()
            .map_or("MISSED".to_string(), |found| format!("seed {} fails: {}", found.seed, found.check));
        bar.suspend(|| print_text(json, &format!("{:<30} {:>5.1} s  {result:.40}", trial.name, trial.cpu_seconds)));
        trials.push(trial);
        bar.inc(1);
    }
    bar.finish_and_clear();
    let found = trials.iter().filter(|trial| trial.found.is_some()).count();
    let text = format!("{found} of {} found", trials.len());
    print_as(json, serde_json::json!({ "found": found, "knock_outs": trials }), &text);
    Ok(ExitCode::from(u8::from(found < trials.len())))
}

fn search(knock_out: KnockOut, arguments: &KnockOuts, holding: &mut BTreeSet<u64>) -> Result<Trial, Failed> {
    let mut trial = Trial { name: knock_out.to_string(), cpu_seconds: 0.0, found: None };
    for seed in arguments.first_seed..=u64::MAX {
        let scenario = Scenario::generate(seed);
        let run = scenario.study(seed, Study { knock_out: Some(knock_out), ..Study::default() }).run;
        trial.cpu_seconds += run.cpu_micros as f64 / 1e6 / 0.9;
        if let Some(check) = run.facts.expectations.into_iter().find(|check| check.held == Held::No) {
            if holding.insert(seed) && scenario.run(seed).facts.verdict == Verdict::Fails {
                let message = format!("a seed fails without any knock-out; see `storm run swarm --seed {seed}`");
                return Err(Failed { code: 1, message });
            }
            trial.found = Some(Detection { seed, check: check.name, note: check.note });
            break;
        }
        if trial.cpu_seconds > arguments.time.as_secs_f64() {
            break;
        }
    }
    Ok(trial)
}
