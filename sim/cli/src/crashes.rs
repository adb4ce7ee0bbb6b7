//! `storm crashes`: simulates power loss at every I/O boundary of the engine, in every way that a disk allows, until time runs out. Seeds
//! run in parallel, each in its own simulator, so the number of jobs does not affect a seed's result.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use indicatif::ProgressBar;
use parking_lot::{Mutex, MutexGuard};
use serde_json::json;
use stormglass_harness::campaign::{Campaign, CaseResult, Item, Stop};
use stormglass_tools::crash::{self, Ending, Exploration, FileKind, Hashes, Phase, Settings, State, Trial, Violation};

use crate::arguments::{self, Only};
use crate::{Failed, campaign, print, print_as, progress};

/// The most violations printed.
const SHOWN_MAX: usize = 5;

/// The combined results of all jobs.
#[derive(Default)]
struct Found {
    hashes: Hashes,
    states: BTreeMap<(Phase, FileKind, &'static str), u64>,
    manifests_rotated: u64,
    trials: BTreeMap<(&'static str, Phase), Endings>,
    violations: Vec<Violation>,
    boundaries: u64,
    seeds: u64,
}

/// Outcome counts for the trials of one fault.
#[derive(Default)]
struct Endings {
    right: u64,
    refused: u64,
    cut_short: u64,
}

/// All crash states and fault trials of each seed. States are counted once across seeds, so the jobs share their results.
struct CrashStates<'a> {
    arguments: &'a arguments::Crashes,
    /// A seed takes long, so it also ends in the middle.
    stop: Stop,
    found: Mutex<Found>,
    bar: ProgressBar,
}

pub(crate) fn crashes(arguments: &arguments::Crashes, json: bool) -> Result<ExitCode, Failed> {
    if let Some(state) = arguments.state {
        return replay(arguments.seed, state, json);
    }
    if let Some(trial) = arguments.trial {
        return replay_trial(arguments.seed, trial, json);
    }
    let started = Instant::now();
    let last = arguments.seeds.map_or(u64::MAX, |count| arguments.seed.saturating_add(count.saturating_sub(1)));
    let driver = campaign::driver(arguments.seed..=last, arguments.shard, arguments.jobs, Some(arguments.time));
    if arguments.seeds == Some(0) {
        driver.stop.request();
    }
    let bar = progress::bar(json, None, "{spinner} {pos} crash states, {msg}, {elapsed}");
    let states = CrashStates { arguments, stop: driver.stop.clone(), found: Mutex::default(), bar };
    campaign::run(&driver, &states, None, &mut |_| ())?;
    states.bar.finish_and_clear();
    let found = states.found.into_inner();
    show(&found, started.elapsed(), driver.jobs, json);
    // A campaign that checked nothing is vacuous.
    let is_vacuous = found.hashes.is_empty() && found.trials.is_empty();
    Ok(ExitCode::from(u8::from(!found.violations.is_empty() || is_vacuous)))
}

impl Campaign for CrashStates<'_> {
    type Case = u64;

    fn name(&self) -> String {
        "storm crashes".to_string()
    }

    fn generate(&self, item: Item) -> u64 {
        item.seed
    }

    fn run(&self, seed: &u64) -> CaseResult {
        let enough = usize::try_from(self.arguments.violations).unwrap_or(usize::MAX);
        let defaults = Settings::default();
        let settings = Settings { violations_most: defaults.violations_most.min(enough), ..defaults };
        let is_selected = |what| self.arguments.only.is_none_or(|only| only == what);
        let mut explored = match is_selected(Only::States) {
            true => crash::explore(*seed, &settings, &mut |state| self.count_state(state)),
            false => Exploration::default(),
        };
        if is_selected(Only::Faults) && explored.violations.len() < enough {
            explored.violations.extend(crash::try_faults(*seed, &mut |trial| self.count_trial(trial)));
        }
        let failure = |violation: &Violation| CaseResult::fails(violation.phase.to_string(), &violation.message);
        let result = explored.violations.first().map_or_else(CaseResult::holds, failure);
        let mut found = self.found();
        found.boundaries += explored.boundaries;
        found.manifests_rotated += explored.manifests_rotated;
        found.seeds += 1;
        found.violations.extend(explored.violations);
        self.bar.set_message(format!("{} violations", found.violations.len()));
        if found.violations.len() >= enough {
            self.stop.request();
        }
        result
    }
}

impl CrashStates<'_> {
    fn count_trial(&self, trial: &Trial) -> ControlFlow<()> {
        let mut found = self.found();
        let endings = found.trials.entry((trial.kind, trial.phase)).or_default();
        match trial.ending {
            Ending::Right => endings.right += 1,
            Ending::Refused => endings.refused += 1,
            Ending::CutShort => endings.cut_short += 1,
        }
        drop(found);
        if self.stop.is_due() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    fn found(&self) -> MutexGuard<'_, Found> {
        self.found.lock()
    }

    fn count_state(&self, state: &State) -> ControlFlow<()> {
        let mut found = self.found();
        if self.stop.is_due() {
            return ControlFlow::Break(());
        }
        if found.hashes.insert(state.hash) {
            *found.states.entry((state.phase, state.file, state.operation)).or_insert(0) += 1;
            self.bar.inc(1);
        }
        if self.arguments.states.is_some_and(|states| found.hashes.len() as u64 >= states) {
            self.stop.request();
        }
        drop(found);
        if self.stop.is_due() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }
}

/// Replays one fault-injection trial.
fn replay_trial(seed: u64, wanted: u64, json: bool) -> Result<ExitCode, Failed> {
    let mut last = None;
    let violations = crash::try_faults(seed, &mut |trial| {
        last = Some(*trial);
        if trial.number < wanted { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    let violation = violations.iter().find(|violation| violation.trial == Some(wanted));
    match (violation, last) {
        (Some(violation), _) => print_violation(violation, json),
        (None, Some(trial)) if trial.number == wanted => {
            let Trial { kind, phase, ending, .. } = trial;
            let text = format!("seed {seed}, trial {wanted} ({kind}, {phase}): holds, {}", words(ending));
            let value = json!({ "seed": seed, "trial": wanted, "kind": kind, "ending": words(ending) });
            print_as(json, value, &text);
        }
        (None, last) => {
            let trials = last.map_or(0, |trial| trial.number);
            return Err(Failed::usage(format!("invalid --trial {wanted}: seed {seed} has {trials} trials")));
        }
    }
    Ok(ExitCode::from(u8::from(violation.is_some())))
}

fn words(ending: Ending) -> &'static str {
    match ending {
        Ending::Right => "right",
        Ending::Refused => "refused by file",
        Ending::CutShort => "unproven end cut and reported",
    }
}

/// Replays one crash state, and prints the expected and actual data.
fn replay(seed: u64, wanted: u64, json: bool) -> Result<ExitCode, Failed> {
    let mut last = None;
    let explored = crash::explore(seed, &Settings::default(), &mut |state| {
        last = Some(*state);
        if state.number < wanted { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    let violation = explored.violations.iter().find(|violation| violation.state == Some(wanted));
    match (violation, last) {
        (Some(violation), _) => print_violation(violation, json),
        (None, Some(State { number, operation, file, phase, .. })) if number == wanted => {
            let text = format!("seed {seed}, state {wanted} ({operation} of {file}, {phase}): holds");
            print_as(json, json!({ "seed": seed, "state": wanted }), &text);
        }
        (None, _) => {
            let states = explored.states;
            return Err(Failed::usage(format!("invalid --state {wanted}: seed {seed} has {states} states")));
        }
    }
    Ok(ExitCode::from(u8::from(violation.is_some())))
}

fn print_violation(violation: &Violation, json: bool) {
    let Violation { seed, state, trial, phase, boundary, operation, file, survivor, expected, message, files } =
        violation;
    let replay = state.map(|state| format!("storm crashes --seed {seed} --state {state}"));
    let replay = replay.or_else(|| trial.map(|trial| format!("storm crashes --seed {seed} --trial {trial}")));
    if json {
        let violation = json!({
            "seed": seed, "state": state, "trial": trial, "phase": phase.to_string(), "boundary": boundary, "operation": operation,
            "file": file.to_string(), "survivor": survivor, "expected": expected, "found": message, "files": files, "replay": replay,
        });
        return print(&violation.to_string());
    }
    print(&format!("seed {seed}: {message}"));
    let Some(replay) = replay else { return };
    if state.is_some() {
        print(&format!("    power lost at crash point {boundary} of the {phase} ({operation}, {file}); {survivor}"));
        print(&format!("    expected: a prefix of {} to {} complete writes", expected.0, expected.1));
    }
    for (name, length) in files {
        print(&format!("    {name}{}", length.map_or_else(|| "/".to_string(), |length| format!("  {length} bytes"))));
    }
    print(&format!("    replay: {replay}"));
}

fn show(found: &Found, elapsed: Duration, jobs: usize, json: bool) {
    let Found { hashes, states, manifests_rotated, trials, violations, boundaries, seeds } = found;
    let seconds = elapsed.as_secs_f64();
    for violation in violations.iter().take(SHOWN_MAX) {
        print_violation(violation, json);
    }
    if json {
        return print(&summary(found, seconds).to_string());
    }
    for ((phase, file, operation), states) in states {
        print(&format!("{states:>10}  power lost at {operation} of {file}, {phase}"));
    }
    for ((kind, phase), Endings { right, refused, cut_short }) in trials {
        let told =
            format!("correct {right}, rejected naming the file {refused}, tail truncated and reported {cut_short}");
        print(&format!("{:>10}  {kind}, {phase}: {told}", right + refused + cut_short));
    }
    if hashes.is_empty() && !trials.is_empty() {
        let made: u64 = trials.values().map(|Endings { right, refused, cut_short }| right + refused + cut_short).sum();
        return print(&format!("{made} fault injection trials, {seeds} seeds, {} violations", violations.len()));
    }
    let rate = hashes.len() as f64 / seconds;
    print(&format!(
        "{boundaries} crash points in {seeds} seeds, {manifests_rotated} manifest rotations, {seconds:.1} s, {jobs} \
         jobs: {rate:.0} states/s"
    ));
    print(
        "a crash state is a distinct disk image (file names and contents); fault injection trials are counted \
         separately",
    );
    print(&format!("{} crash states, {} violations", hashes.len(), violations.len()));
}

fn summary(found: &Found, seconds: f64) -> serde_json::Value {
    let states = found.states.iter().map(
        |((phase, file, operation), states)| json!({ "phase": phase.to_string(), "file": file.to_string(), "operation": operation, "states": states }),
    );
    let trials = found.trials.iter().map(|((kind, phase), endings)| {
        let Endings { right, refused, cut_short } = endings;
        json!({
            "fault": kind, "phase": phase.to_string(), "right": right, "refused": refused, "cut_short": cut_short,
        })
    });
    json!({
        "states": found.hashes.len(), "violations": found.violations.len(), "boundaries": found.boundaries,
        "seeds": found.seeds, "seconds": seconds, "by_kind": states.collect::<Vec<_>>(),
        "trials": trials.collect::<Vec<_>>(),
    })
}
