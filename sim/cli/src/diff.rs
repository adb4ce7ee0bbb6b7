//! `storm diff`: finds where two runs diverge. The runs come from two scenarios, two seeds or saved traces. They are compared as streams,
//! so only a few events are kept in memory.

use std::fs::File;
use std::io::{BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::mpsc::sync_channel;
use std::thread;

use clap::Args;
use serde_json::json;
use stormglass_runner::run::Progress;
use stormglass_runner::scenario::Scenario;
use stormglass_runner::world::{EventSink, Recording};
use stormglass_tools::campaign::diff::{Difference, Parting, compare, is_event};

use crate::{Failed, named, print};

/// How many events a run may be ahead of the comparison.
const AHEAD_MAX: usize = 4_096;
/// The maximum length of an event's line.
const LINE_BYTES_MAX: u64 = 64 * 1024;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    storm diff scenarios/standard.yaml --seed-b 2  # its own seed, and seed 2\n  \
    storm diff before.yaml after.yaml --seed 7     # two scenarios, one seed\n  \
    storm run x.yaml --trace > a.txt; storm diff a.txt b.txt\n\n\
    A file that ends in .yaml is a scenario. Any other file is a trace printed by `storm run --trace`; lines that are not \
    events are ignored. Exit code 0: the runs are identical; 1: they diverge.")]
pub(crate) struct Diff {
    /// A scenario or a trace.
    #[arg(value_name = "A")]
    first: PathBuf,
    /// A second scenario or trace [default: the first scenario with --seed-b].
    #[arg(value_name = "B", required_unless_present = "seed_b")]
    second: Option<PathBuf>,
    /// The seed [default: each scenario's own].
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// The seed of the second run [default: --seed].
    #[arg(long, value_name = "N")]
    seed_b: Option<u64>,
    /// Events to show before and after the divergence.
    #[arg(long, value_name = "N", default_value_t = 10)]
    context: usize,
}

type Lines = Box<dyn Iterator<Item = Result<String, Failed>>>;

pub(crate) fn diff(arguments: &Diff, json: bool) -> Result<ExitCode, Failed> {
    let second = arguments.second.as_ref().unwrap_or(&arguments.first);
    let mut first = events(&arguments.first, arguments.seed)?;
    let mut second = events(second, arguments.seed_b.or(arguments.seed))?;
    let difference = compare(&mut first, &mut second, arguments.context)?;
    show(&difference, json);
    Ok(ExitCode::from(u8::from(matches!(difference, Difference::Parting(_)))))
}

fn events(file: &Path, seed: Option<u64>) -> Result<Lines, Failed> {
    let is_file = file.extension().is_some_and(|extension| extension == "yaml" || extension == "yml");
    if is_file || named::is_swarm(file) {
        let (plan, seed) = named::plan(file, seed)?;
        return Ok(Box::new(run_events(plan, seed)));
    }
    if let Some(seed) = seed {
        let file = file.display();
        return Err(Failed::usage(format!("{file}: --seed {seed} applies only to scenarios, not to saved traces")));
    }
    saved_events(file)
}

/// Streams the events of a run from a separate thread.
fn run_events(plan: Scenario, seed: u64) -> impl Iterator<Item = Result<String, Failed>> {
    let (sender, events) = sync_channel::<Option<String>>(AHEAD_MAX);
    thread::spawn(move || {
        let told = sender.clone();
        // The receiver is gone once the comparison has ended; later events are dropped.
        let each: EventSink = Box::new(move |event| drop(told.send(Some(event.to_string()))));
        plan.run_recording(seed, &Progress::default(), Recording { last: 0, each: Some(each) });
        drop(sender.send(None));
    });
    events.into_iter().map_while(|event| event.map(Ok)).fuse()
}

/// The events of a saved trace.
fn saved_events(path: &Path) -> Result<Lines, Failed> {
    let name = path.display().to_string();
    let file = File::open(path).map_err(|error| Failed::usage(format!("{name}: {error}")))?;
    let (mut reader, mut line, mut number, mut found) = (BufReader::new(file), Vec::new(), 0_u64, false);
    Ok(Box::new(std::iter::from_fn(move || {
        loop {
            line.clear();
            number += 1;
            if let Err(error) = reader.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line) {
                return Some(Err(Failed::usage(format!("{name}: {error}"))));
            }
            if line.len() as u64 == LINE_BYTES_MAX {
                return Some(Err(Failed::usage(format!("{name}:{number}: line is too long for a trace"))));
            }
            if line.is_empty() {
                let empty = format!("{name}: no trace events found; save a trace with `storm run --trace`");
                return (!std::mem::replace(&mut found, true)).then(|| Err(Failed::usage(empty)));
            }
            let text = String::from_utf8_lossy(&line);
            if is_event(&text) {
                found = true;
                return Some(Ok(text.trim_end().to_string()));
            }
        }
    })))
}

fn show(difference: &Difference, json: bool) {
    match difference {
        Difference::None(count) if json => print(&json!({ "equal": true, "shared_count": count }).to_string()),
        Difference::None(count) => print(&format!("identical: {count} events")),
        Difference::Parting(Parting { shared_count, shared, first, second }) if json => {
            let parting = json!({
                "equal": false, "shared_count": shared_count, "shared": shared, "a": first, "b": second,
            });
            print(&parting.to_string());
        }
        Difference::Parting(Parting { shared_count, shared, first, second }) => {
            print(&format!("the runs diverge after {shared_count} events"));
            for (mark, lines) in [(" ", shared), ("a", first), ("b", second)] {
                lines.iter().for_each(|line| print(&format!("{mark} {line}")));
                if lines.is_empty() && mark != " " {
                    print(&format!("{mark} (end of trace)"));
                }
            }
        }
    }
}
