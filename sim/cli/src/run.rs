//! `storm run`: runs one scenario with one seed, and prints the verdict as text or JSON or writes a report of every operation. Long runs
//! show progress on a terminal. With `--trace`, each event is printed as it happens, before the verdict.

use std::fs::File;
use std::io::{BufWriter, IsTerminal, Stdout, Write};
use std::path::Path;
use std::process::ExitCode;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};
use parking_lot::Mutex;
use reports::facts::Verdict;
use reports::load::LoadFacts;
use reports::{RunDetail, Style};
use serde_json::json;
use stormglass_check::history::{ErrorCodes, write_json_lines_with_codes};
use stormglass_runner::run::{Choice, Progress, Run};
use stormglass_runner::scenario::Scenario;
use stormglass_runner::world::{Event, EventSink, Recording};
use stormglass_tools::campaign::INVARIANT;
use stormglass_tools::real::{self, RealScenario};

use crate::watchdog::Watch;
use crate::{Failed, arguments, exit_code, failed_at, named, print, results};

/// The progress bar appears only after this delay.
const PATIENCE: Duration = Duration::from_millis(1_000);

pub(crate) fn run(arguments: &arguments::Run, json: bool) -> Result<ExitCode, Failed> {
    let seeds = (arguments.seed.unwrap_or(1), u64::MAX);
    let seed = arguments.selection.first(std::slice::from_ref(&arguments.scenario), seeds)?.or(arguments.seed);
    if arguments.print {
        let (plan, _) = named::load(&arguments.scenario, seed)?;
        print(plan.to_yaml(&[]).trim_end());
        return Ok(ExitCode::SUCCESS);
    }
    let (plan, seed) = named::plan(&arguments.scenario, seed)?;
    arguments.out.as_deref().map_or(Ok(()), results::folder)?;
    let choice = arguments.out.is_some().then(Choice::default);
    let shown = Shown { last: arguments.events, each: arguments.trace, json };
    let (run, detail, codes, load) = if arguments.real {
        let (run, detail) = with_real_nodes(&plan, seed, arguments.program.as_deref(), json)?;
        (run, detail, ErrorCodes::new(), LoadFacts::default())
    } else {
        with_progress(&plan, seed, choice, shown)?
    };
    if let Some(directory) = &arguments.out {
        write(directory, &run, &detail, &codes, &load)?;
    }
    if json {
        print(&serde_json::to_string(&run.facts).expect("facts serialize to JSON"));
    } else {
        for event in &run.trace_tail {
            print(event);
        }
        let style = Style { colours: std::io::stdout().is_terminal() };
        print(reports::text(&run.facts, style).trim_end());
        if run.facts.expectations.iter().any(|expectation| expectation.name.starts_with(INVARIANT)) {
            crate::explain::causes(&plan, seed).iter().for_each(|causes| print(&format!("\n{causes}")));
        }
    }
    Ok(exit_code_of(&plan, run.facts.verdict))
}

/// As in a campaign, a generated scenario passes even if it is vacuous.
pub(crate) fn exit_code_of(plan: &Scenario, verdict: Verdict) -> ExitCode {
    let passes = verdict == Verdict::Vacuous && plan.is_generated;
    ExitCode::from(if passes { 0 } else { exit_code(verdict) })
}

/// Which events are shown, and how.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Shown {
    /// How many of the last events to print after the run.
    pub(crate) last: usize,
    /// Print every event as it happens.
    pub(crate) each: bool,
    /// Print JSON, and show no progress.
    pub(crate) json: bool,
}

/// Runs the scenario on a separate thread while this one shows progress. The detail and the codes are empty unless `choice` is given.
pub(crate) fn with_progress(
    plan: &Scenario,
    seed: u64,
    choice: Option<Choice>,
    shown: Shown,
) -> Result<(Run, RunDetail, ErrorCodes, LoadFacts), Failed> {
    let progress = Progress::default();
    let (inside, watched) = (plan.clone(), progress.clone());
    let printed = Arc::new(Mutex::new(BufWriter::new(std::io::stdout())));
    let each = shown.each.then(|| printing(printed.clone(), shown.json));
    let recording = Recording { last: shown.last, each };
    let watch = Watch { is_generated: plan.is_generated && !shown.each, may_block: shown.each };
    let run = thread::spawn(move || {
        watch.during(|| match choice {
            Some(choice) => inside.run_with_codes(seed, &watched, recording, choice),
            None => (
                inside.run_recording(seed, &watched, recording),
                RunDetail::default(),
                ErrorCodes::new(),
                LoadFacts::default(),
            ),
        })
    });
    if !shown.json && !shown.each {
        show_progress(plan, &progress, "virtual", || run.is_finished());
    }
    let run = run.join();
    // A closed pipe is not an error.
    let _ = printed.lock().flush();
    run.map_err(|_| Failed::environment("the run panicked; this is a bug, see the message above for the location"))
}

/// Runs the scenario with real node processes, after listing the parts that are omitted or substituted.
fn with_real_nodes(plan: &Scenario, seed: u64, program: Option<&Path>, json: bool) -> Result<(Run, RunDetail), Failed> {
    let feasible =
        RealScenario::of(plan).map_err(|reason| Failed::usage(format!("cannot run with --real: {reason}")))?;
    let program = real::program(program).map_err(Failed::environment)?;
    if !json {
        feasible.left_out.iter().for_each(|part| eprintln!("omitted:  {part}"));
        feasible.instead.iter().for_each(|part| eprintln!("instead:  {part}"));
    }
    let progress = Progress::default();
    let inside = progress.clone();
    let run = thread::spawn(move || real::run_scenario(&feasible, seed, &program, &inside));
    if !json {
        show_progress(plan, &progress, "real time, then final reads", || run.is_finished());
    }
    let run = run
        .join()
        .map_err(|_| Failed::environment("the run panicked; this is a bug, see the message above for the location"))?;
    run.map_err(Failed::environment)
}

/// Shows a run's progress on a terminal until it ends.
fn show_progress(plan: &Scenario, progress: &Progress, time: &str, is_over: impl Fn() -> bool) {
    if !std::io::stderr().is_terminal() {
        return;
    }
    let started = std::time::Instant::now();
    let style = ProgressStyle::with_template("{bar:40} {msg}").expect("the template is well-formed");
    let bar = ProgressBar::hidden().with_style(style);
    bar.set_length(plan.workload.duration_micros);
    while !is_over() {
        if started.elapsed() > PATIENCE && bar.is_hidden() {
            bar.set_draw_target(indicatif::ProgressDrawTarget::stderr());
        }
        let micros = progress.load(Ordering::Relaxed);
        bar.set_position(micros);
        bar.set_message(format!("{:.1} s {time}", micros as f64 / 1e6));
        thread::sleep(Duration::from_millis(10));
    }
    bar.finish_and_clear();
}

/// A sink that prints each event through a buffer.
fn printing(printed: Arc<Mutex<BufWriter<Stdout>>>, json: bool) -> EventSink {
    Box::new(move |event: &Event<'_>| {
        let mut printed = printed.lock();
        let _ = match json {
            false => writeln!(printed, "{event}"),
            true => {
                let words: Vec<String> = event.words.iter().map(|word| format!("{word:x}")).collect();
                let (micros, who, kind) = (event.micros, event.who(), event.kind);
                writeln!(printed, "{}", json!({ "micros": micros, "who": who, "kind": kind, "words": words }))
            }
        };
    })
}

fn write(directory: &Path, run: &Run, detail: &RunDetail, codes: &ErrorCodes, load: &LoadFacts) -> Result<(), Failed> {
    reports::write(directory, &run.facts).map_err(Failed::environment)?;
    reports::write_page_with_load(directory, &run.facts, detail, load).map_err(Failed::environment)?;
    let path = directory.join("history.jsonl");
    let written = File::create(&path).and_then(|file| {
        let mut file = BufWriter::new(file);
        write_json_lines_with_codes(&run.history, codes, &mut file)?;
        file.flush()
    });
    written.map_err(failed_at(&path))
}
