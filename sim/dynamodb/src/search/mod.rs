//! Searches one test for findings, by running it again and again from the same tables.
//!
//! ```text
//!   a clean run ─▶ another, as a control ─▶ orders of competing requests ─▶ faults ─▶ a clean run, whose tables the next test gets
//! ```
//!
//! A failure counts only if its plan repeats it, and runs without the plan pass in between. So a flaky test blames no fault.
//!
//! A race would fail any later run, and hide its other findings. So after one, the actors run one after the other. Delaying one call
//! at a time then separates the races, as a preemption bound of one does in CHESS, and the faults are tried in that order too.

mod candidates;

use std::time::Duration;

use engine::world::Rng;

use self::candidates::{Candidate, Candidates, Retried};
use crate::faults::Faults;
use crate::findings::{Finding, Run, Symptom, Test, TestResult};
use crate::plan::{Order, Plan};
use crate::shrink::shrink;
use crate::snapshot::Snapshot;
use crate::trace::{lockstep_order, preemption_turns, recorded_order};

const CONFIRMATIONS: usize = 3;
const SEEDED_ORDERS: u64 = 6;

/// A finding's date is tried as if its replay came this much later.
const REPLAY_AGE: Duration = Duration::from_secs(365 * 86_400);

/// How tests are searched.
#[derive(Debug, Clone)]
pub struct SearchOptions {
    /// The kinds to try.
    pub faults: Faults,
    /// Chooses the combinations and the orders.
    pub seed: u64,
    /// The most plans with faults or a delay for one test.
    pub plans_max: u64,
    /// Each test runs once with this plan instead.
    pub replay: Option<Plan>,
}

/// What the earlier tests of a world have shown.
#[derive(Default)]
pub(crate) struct Experience {
    retried: Retried,
    confirmed: Vec<Finding>,
}

/// Runs the test, and manages its tables.
pub(crate) trait Bench {
    /// Runs the test from the tables that it starts with.
    fn run(&mut self, plan: &Plan) -> Result<Run, String>;
    /// From now on the test starts without what earlier tests have left. Returns its former tables, if they differ.
    fn isolate(&mut self) -> Option<Snapshot>;
    fn start_from(&mut self, tables: Snapshot);
    fn snapshot(&mut self) -> Result<Snapshot, String>;
    fn restore(&mut self, snapshot: &Snapshot) -> Result<(), String>;
}

pub(crate) fn search(
    bench: &mut dyn Bench,
    test: &Test,
    options: &SearchOptions,
    experience: &mut Experience,
) -> Result<TestResult, String> {
    let Experience { retried, confirmed } = experience;
    let candidates = Candidates::new(&options.faults, retried, Rng::from_seed(options.seed).fork(&test.name));
    let mut search = Search {
        bench,
        test,
        options,
        candidates,
        confirmed,
        order: Order::Arrival,
        race_symptoms: Vec::new(),
        plans: 0,
        result: TestResult::default(),
    };
    match &options.replay {
        Some(plan) => search.replay(plan)?,
        None => search.explore()?,
    }
    Ok(search.result)
}

struct Search<'a> {
    bench: &'a mut dyn Bench,
    test: &'a Test,
    options: &'a SearchOptions,
    candidates: Candidates<'a>,
    confirmed: &'a mut Vec<Finding>,
    /// The order in which the test passes. It is serial once a race has shown.
    order: Order,
    /// How the confirmed races fail the test.
    race_symptoms: Vec<Symptom>,
    /// How many plans with faults or a delay were due.
    plans: u64,
    result: TestResult,
}

impl Search<'_> {
    fn replay(&mut self, plan: &Plan) -> Result<(), String> {
        let run = self.bench.run(plan)?;
        self.result.findings.extend(Finding::of(self.test, &run, &Plan { date: plan.date, ..run.plan() }));
        self.result.fails_without_faults = run.failure.is_some() && self.result.findings.is_empty();
        self.result.tried = run.faults().len();
        self.result.possible = plan.faults.single().len().max(self.result.tried);
        self.result.orders = usize::from(plan.order != Order::Arrival && run.is_contended());
        // A test that meets nothing of the plan only prepares the tables for the one that does.
        let has_left_order = match (&plan.order, recorded_order(&run.trace)) {
            (Order::Recorded(planned), Order::Recorded(actual)) => !actual.starts_with(planned),
            _ => false,
        };
        let lacks_faults = plan.faults.single().iter().any(|fault| !run.has_met(fault));
        self.result.has_diverged = self.result.findings.is_empty()
            && self.result.tried + self.result.orders > 0
            && (has_left_order || lacks_faults);
        Ok(())
    }

    fn explore(&mut self) -> Result<(), String> {
        let mut clean = self.run_clean()?;
        let mut tables = self.bench.snapshot()?;
        if clean.failure.is_some() && !clean.trace.is_empty() && self.bench.isolate().is_some() {
            clean = self.run_clean()?;
            if clean.failure.is_none() {
                tables = self.bench.snapshot()?;
            }
        }
        if clean.failure.is_some() {
            self.result.fails_without_faults = true;
            return self.bench.restore(&tables);
        }
        self.result.shown_run = clean.number;
        let is_exposed = clean.is_contended() || clean.trace.iter().any(|exchange| exchange.request.is_exposed());
        let has_work = is_exposed && !self.options.faults.is_none();
        if has_work && !(self.try_both_starts(&clean)? && self.control()?.is_some()) {
            self.bench.restore(&tables)?;
            // A search that has ended early still counts what it could have tried.
            self.candidates.learn(&clean);
        }
        let Candidates { possible, tried, .. } = &self.candidates;
        self.result.has_missed_calls |= possible.keys().any(|pair| !tried.contains(pair));
        self.result.possible = possible.len();
        self.result.tried = tried.len();
        Ok(())
    }

    /// On a busy machine, a slow actor can spoil a serial run, so one that fails is repeated.
    fn run(&mut self, plan: &Plan) -> Result<Run, String> {
        let run = self.bench.run(plan)?;
        if plan.order.is_serial() && run.failure.is_some() { self.bench.run(plan) } else { Ok(run) }
    }

    fn clean_plan(&self) -> Plan {
        Plan::ordered(self.order.clone())
    }

    /// A run without faults. If a race fails it, that becomes a finding, and a serial run takes its place.
    fn run_clean(&mut self) -> Result<Run, String> {
        let run = self.run(&self.clean_plan())?;
        if run.failure.is_some() && !self.order.is_serial() && self.explain_race(&run, None)? {
            return self.run(&self.clean_plan());
        }
        Ok(run)
    }

    /// `None` if the test no longer passes without faults.
    fn control(&mut self) -> Result<Option<Run>, String> {
        let run = self.run_clean()?;
        self.result.is_unrepeatable |= run.failure.is_some();
        Ok(run.failure.is_none().then_some(run))
    }

    /// What earlier tests have left can hide a stale read, so the search starts without it if the test passes that way.
    /// The pairs that only those items offer, such as a second page, follow.
    fn try_both_starts(&mut self, clean: &Run) -> Result<bool, String> {
        let Some(control) = self.control()? else { return Ok(false) };
        let mut has_tried_orders = false;
        if let Some(inherited) = self.bench.isolate() {
            let alone = self.run_clean()?;
            if alone.failure.is_none() {
                if !(self.try_orders(&alone)? && self.try_faults(&[&alone])?) {
                    return Ok(false);
                }
                has_tried_orders = alone.is_contended();
            }
            self.bench.start_from(inherited);
        }
        // The control may offer more: a slow first run ends staleness, and a filled cache leads to other calls.
        Ok((has_tried_orders || self.try_orders(clean)?) && self.try_faults(&[clean, &control])?)
    }

    /// Returns `false` if no order is known in which the test passes reliably. Then no failure could be blamed on a fault.
    fn try_orders(&mut self, clean: &Run) -> Result<bool, String> {
        if !clean.is_contended() {
            return Ok(true);
        }
        let first_seed = self.options.seed.wrapping_mul(SEEDED_ORDERS);
        let seeded = |offset| Plan { seed: first_seed.wrapping_add(offset), ..Plan::ordered(Order::Seeded) };
        for plan in [Plan::ordered(lockstep_order(&clean.trace))].into_iter().chain((0..SEEDED_ORDERS).map(seeded)) {
            let run = self.run_order(&plan)?;
            if run.failure.is_some() {
                let is_race = self.explain_race(&run, Some(clean))?;
                self.result.is_unrepeatable |= !is_race;
                if !(is_race && self.order.is_serial()) {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    fn run_order(&mut self, plan: &Plan) -> Result<Run, String> {
        self.result.orders += 1;
        self.run(plan)
    }

    /// Whether a failure without faults depends on the order of the requests. If so, it is now a finding.
    fn explain_race(&mut self, failed: &Run, passed: Option<&Run>) -> Result<bool, String> {
        if !failed.is_contended() || self.options.faults.is_none() {
            return Ok(false);
        }
        if !self.order.is_serial() {
            self.isolate_races(Order::Serial)?;
            self.isolate_races(Order::Reversed)?;
        }
        if self.race_symptoms.iter().any(|known| Some(known) == failed.symptom().as_ref()) {
            return Ok(true);
        }
        let control = if self.order.is_serial() { Some(self.clean_plan()) } else { passed.map(Run::plan) };
        let Some(control) = control else { return Ok(false) };
        let is_race = self.confirm(failed, &control)?;
        self.result.has_unisolated_race |= is_race;
        Ok(is_race)
    }

    /// If the test passes in this serial order, delays each of its calls in turn. Consecutive calls whose delay fails the test in the same
    /// way are one race, and the last of them is blamed: it acts on what the others have read.
    fn isolate_races(&mut self, order: Order) -> Result<(), String> {
        let plan = Plan::ordered(order);
        let serial = self.run_order(&plan)?;
        if serial.failure.is_some() {
            return Ok(());
        }
        if !self.order.is_serial() {
            self.order = plan.order.clone();
        }
        let mut races: Vec<Run> = Vec::new();
        let mut previous_symptom = None;
        for turn in preemption_turns(&serial.trace) {
            if !self.spend_run() {
                break;
            }
            let run = self.run_order(&Plan { delay: Some(turn), ..plan.clone() })?;
            let symptom = run.symptom();
            if symptom.is_some() {
                if symptom == previous_symptom {
                    races.pop();
                }
                races.push(run);
            }
            previous_symptom = symptom;
        }
        for race in races {
            self.result.is_unrepeatable |= !self.confirm(&race, &serial.plan())?;
        }
        Ok(())
    }

    /// Tries what these runs offer. Returns `false` if the test has stopped passing without faults.
    fn try_faults(&mut self, clean_runs: &[&Run]) -> Result<bool, String> {
        if self.order.is_serial() {
            let Some(serial) = self.control()? else { return Ok(false) };
            self.candidates.learn(&serial);
        } else {
            clean_runs.iter().for_each(|run| self.candidates.learn(run));
        }
        while let Some(candidate) = self.candidates.next_candidate() {
            if !self.spend_run() {
                break;
            }
            let was_serial = self.order.is_serial();
            let mut is_explained = self.try_candidate(&candidate)?;
            if self.order.is_serial() && !was_serial {
                // A race has failed that run, whatever its faults did.
                is_explained &= self.try_candidate(&candidate)?;
            }
            if !is_explained {
                self.result.is_unrepeatable = true;
                if self.control()?.is_none() {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// Returns `false` if the test has had all its runs.
    fn spend_run(&mut self) -> bool {
        self.plans += 1;
        self.result.is_out_of_runs = self.plans > self.options.plans_max;
        !self.result.is_out_of_runs
    }

    /// Returns `false` if the run went wrong, and no finding explains that.
    fn try_candidate(&mut self, candidate: &Candidate) -> Result<bool, String> {
        let plan = Plan { order: self.order.clone(), ..candidate.plan.clone() };
        let mut run = self.run(&plan)?;
        if candidate.is_missed_by(&run) && run.symptom().is_none() {
            // An opportunity may depend on the order of the requests.
            let order = if self.order.is_serial() { &self.order } else { &candidate.approach };
            run = self.run(&Plan { order: order.clone(), ..plan })?;
        }
        self.result.has_missed_calls |= candidate.is_missed_by(&run);
        self.candidates.learn(&run);
        Ok(run.symptom().is_none() || self.explain(run)?)
    }

    /// Shrinks a run that went wrong, and returns whether it has become part of a finding.
    fn explain(&mut self, mut run: Run) -> Result<bool, String> {
        if run.faults().len() > 1 {
            let symptom = run.symptom();
            // With fewer faults there are fewer retries, so the recorded pauses would precede other requests.
            let mut plan = Plan { pauses: Vec::new(), date: None, ..run.plan() };
            if self.order.is_serial() {
                // For the same reason a recorded order may be abandoned, and the known race would show.
                plan.order = self.order.clone();
            }
            shrink(&mut run, Run::faults, |faults| {
                let smaller = self.run(&Plan { faults: Faults::only(faults), ..plan.clone() })?;
                Ok::<_, String>((smaller.symptom() == symptom).then_some(smaller))
            })?;
        }
        let Some((finding, fault)) = Finding::of(self.test, &run, &run.plan()).zip(run.faults().pop()) else {
            return self.explain_race(&run, None);
        };
        self.candidates.blame(&fault, finding.severity);
        if self.result.findings.iter().any(|known| known.has_same_cause(&finding) && known.rank() <= finding.rank()) {
            finding.merge_into(&mut self.result.findings);
            return Ok(true);
        }
        self.confirm(&run, &self.clean_plan())
    }

    /// Records a finding if the run repeats, and `control` passes. The order varies, so that a test that fails every other run is none.
    fn confirm(&mut self, run: &Run, control: &Plan) -> Result<bool, String> {
        let undated = Plan { date: None, ..run.plan() };
        let Some(mut finding) = Finding::of(self.test, run, &undated) else { return Ok(false) };
        let is_known = self.confirmed.iter().any(|known| known.has_same_cause(&finding));
        let rounds = if is_known { 1 } else { CONFIRMATIONS };
        for round in 0..rounds {
            let mut trials = [(&undated, run.symptom()), (control, None)];
            trials.rotate_left(round % 2);
            for (plan, symptom) in trials {
                if self.run(plan)?.symptom() != symptom {
                    return Ok(false);
                }
            }
        }
        if self.survives_its_date(run, control)? {
            finding = Finding::of(self.test, run, &run.plan()).expect("a plan does not change what a run shows");
        }
        if run.faults().is_empty() {
            self.race_symptoms.extend(run.symptom());
        }
        finding.clone().merge_into(self.confirmed);
        finding.merge_into(&mut self.result.findings);
        Ok(true)
    }

    /// Whether a later replay can begin at the run's date. It cannot if the application computes times of expiry from its own clock,
    /// which no plan sets back.
    fn survives_its_date(&mut self, run: &Run, control: &Plan) -> Result<bool, String> {
        let date = run.date.map(|date| date.saturating_sub(REPLAY_AGE));
        Ok(date.is_some()
            && self.run(&Plan { date, ..run.plan() })?.symptom() == run.symptom()
            && self.run(&Plan { date, ..control.clone() })?.symptom().is_none())
    }
}
