//! Chooses the faults of a test's next run, from the opportunities that earlier runs have shown.
//!
//! ```text
//!   each pair of call site and kind, once ─▶ later calls of those sites ─▶ combinations, by seed
//! ```
//!
//! A site that only a fault reaches, such as the code that resends a batch, is tried together with that fault.
//! An error that the same client has retried at the same site in an earlier test is not tried again.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use engine::world::Rng;

use crate::faults::{CallName, Fault, FaultKind, Faults};
use crate::findings::{Run, Severity};
use crate::plan::{Order, Plan};
use crate::trace::{Exchange, recorded_order};

/// How many of a site's first calls are tried singly. Its last call is tried too.
const CALLS_MAX: usize = 6;
const COMBINATIONS_MAX: usize = 6;
const COMBINED_FAULTS: usize = 4;

/// A kind of fault, an operation and a call site.
type Pair = (FaultKind, String, Option<String>);

fn pair(fault: &Fault) -> Pair {
    (fault.kind, fault.call.operation.clone(), fault.call.scope.clone())
}

/// The errors that a client is known to retry, each with the client's `User-Agent`.
pub(super) type Retried = BTreeSet<(Pair, Option<String>)>;

/// A plan to try.
pub(super) struct Candidate {
    pub(super) plan: Plan,
    /// The fault for which an earlier run had an opportunity. A guess, such as a combination, has none.
    pub(super) target: Option<Fault>,
    /// The order of that run's requests up to the opportunity.
    pub(super) approach: Order,
}

impl Candidate {
    fn guess(plan: Plan) -> Self {
        Self { plan, target: None, approach: Order::Arrival }
    }

    /// Adds a fault to those of the run that has offered it.
    fn after(run: &Run, target: &Fault) -> Self {
        let offers = |exchange: &Exchange| {
            exchange.attempt.possible.contains(&target.kind) && exchange.fault(target.kind) == *target
        };
        let place = run.trace.iter().position(offers).expect("the run has offered the fault");
        let faults = Faults::only(run.faults().into_iter().chain([target.clone()]));
        Self {
            plan: Plan::new(faults, run.seed),
            target: Some(target.clone()),
            approach: recorded_order(&run.trace[..=place]),
        }
    }

    pub(super) fn is_missed_by(&self, run: &Run) -> bool {
        self.target.as_ref().is_some_and(|target| !run.has_met(target))
    }
}

pub(super) struct Candidates<'a> {
    allowed: &'a Faults,
    retried: &'a mut Retried,
    rng: Rng,
    pub(super) possible: BTreeMap<Pair, Vec<Fault>>,
    pub(super) tried: BTreeSet<Pair>,
    failed: BTreeMap<Pair, Severity>,
    first_calls: VecDeque<Candidate>,
    later_calls: VecDeque<Candidate>,
    combinations: usize,
}

impl<'a> Candidates<'a> {
    pub(super) fn new(allowed: &'a Faults, retried: &'a mut Retried, rng: Rng) -> Self {
        Self {
            allowed,
            retried,
            rng,
            possible: BTreeMap::new(),
            tried: BTreeSet::new(),
            failed: BTreeMap::new(),
            first_calls: VecDeque::new(),
            later_calls: VecDeque::new(),
            combinations: 0,
        }
    }

    /// Notes what a run has tried, and if it passed, what it offers.
    pub(super) fn learn(&mut self, run: &Run) {
        let struck = run.faults();
        self.tried.extend(struck.iter().map(pair));
        for exchange in &run.trace {
            self.note_retry(exchange, run);
        }
        if run.failure.is_some() {
            return;
        }
        let plan = |more: &[Fault]| Plan::new(Faults::only([&struck[..], more].concat()), run.seed);
        for (pair, faults) in self.new_pairs(run) {
            let Some(first) = faults.first() else {
                self.tried.insert(pair.clone());
                self.possible.insert(pair, faults);
                continue;
            };
            self.first_calls.push_back(Candidate::after(run, first));
            if matches!(first.kind, FaultKind::ShortPage | FaultKind::Unprocessed) {
                let call = CallName { number: first.call.number + 1, ..first.call.clone() };
                self.later_calls.push_back(Candidate::guess(plan(&[first.clone(), Fault { kind: first.kind, call }])));
                self.later_calls.push_back(Candidate::guess(Plan { seed: run.seed + 1, ..plan(&faults[..1]) }));
            }
            // How a client handles an error does not depend on the data, and one kind stands for all that repeat a write.
            if !first.kind.is_error() || matches!(first.kind, FaultKind::LostResponse | FaultKind::ReorderedWrite) {
                let places = (1..faults.len()).filter(|place| *place < CALLS_MAX || place + 1 == faults.len());
                self.later_calls.extend(places.map(|place| Candidate::after(run, &faults[place])));
            }
            self.possible.insert(pair, faults);
        }
    }

    fn note_retry(&mut self, failed: &Exchange, run: &Run) {
        let Some(kind) = failed.attempt.error().filter(|_| failed.call.by_site.is_some()) else { return };
        // Once it is retried, a write whose answer did not arrive is like one with a lost response.
        let is_covered = if failed.attempt.written.is_empty() {
            run.failure.is_none() && !kind.is_deferral() && !kind.is_cancellation()
        } else {
            kind != FaultKind::LostResponse && self.allowed.includes(FaultKind::LostResponse)
        };
        if is_covered && run.trace.iter().any(|later| later.call.id == failed.call.id && later.number > failed.number) {
            self.retried.insert((pair(&failed.fault(kind)), failed.request.user_agent.clone()));
        }
    }

    /// With the calls at which each is still to be tried.
    fn new_pairs(&self, run: &Run) -> BTreeMap<Pair, Vec<Fault>> {
        let mut pairs = BTreeMap::<_, Vec<_>>::new();
        for exchange in &run.trace {
            let has_rival = || run.trace.iter().any(|other| exchange.competes_with(other));
            for &kind in exchange.attempt.possible.iter().filter(|kind| self.allowed.includes(**kind)) {
                let fault = exchange.fault(kind);
                let is_new = !self.possible.contains_key(&pair(&fault));
                if is_new && (kind != FaultKind::Conflict || self.allowed.names(kind) || has_rival()) {
                    let faults = pairs.entry(pair(&fault)).or_default();
                    if !self.retried.contains(&(pair(&fault), exchange.request.user_agent.clone())) {
                        faults.push(fault);
                    }
                }
            }
        }
        pairs
    }

    /// Notes that a fault has led to a finding.
    pub(super) fn blame(&mut self, fault: &Fault, severity: Severity) {
        let worst = self.failed.entry(pair(fault)).or_insert(severity);
        *worst = severity.min(*worst);
    }

    pub(super) fn next_candidate(&mut self) -> Option<Candidate> {
        // After a raised error, another call of the site may still show wrong data.
        let is_settled = |fault: &Fault| self.failed.get(&pair(fault)) == Some(&Severity::WrongData);
        self.later_calls.retain(|candidate| !candidate.plan.faults.single().iter().any(is_settled));
        let single = self.first_calls.pop_front().or_else(|| self.later_calls.pop_front());
        single.or_else(|| self.combination().map(Candidate::guess))
    }

    fn combination(&mut self) -> Option<Plan> {
        let harmless = self.possible.iter().filter(|(pair, _)| !self.failed.contains_key(*pair));
        let mut faults: Vec<_> = harmless.filter_map(|(_, faults)| self.rng.pick(faults).cloned()).collect();
        if self.combinations >= COMBINATIONS_MAX.min(faults.len()) {
            return None;
        }
        self.combinations += 1;
        self.rng.shuffle(&mut faults);
        // Most kinds are errors, which would crowd out those that change the data.
        let (errors, others): (Vec<_>, Vec<_>) = faults.into_iter().partition(|fault| fault.kind.is_error());
        let chosen = others.into_iter().take(COMBINED_FAULTS / 2).chain(errors).take(COMBINED_FAULTS);
        Some(Plan::new(Faults::only(chosen), self.rng.within(2..1_000)))
    }
}
