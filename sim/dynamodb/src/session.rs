//! Answers an application's requests one at a time, with the faults of a plan.
//!
//! ```text
//!   name the call ─▶ arm its faults ─▶ expire items ─▶ execute on the faulty store ─▶ distort the answer ─▶ apply late writes
//! ```

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use serde_json::Value as Json;
use stormglass_dynamodb::store::Store;
use stormglass_dynamodb::{Endpoint, Error};

use crate::calls::{Call, Calls};
use crate::clock::{Clock, STEP, real_date};
use crate::faults::{self, Fault, FaultKind};
use crate::injector::{Attempt, Creating, Injector, LAG};
use crate::plan::Plan;
use crate::reply::{Delivery, Reply};
use crate::request::{Origin, Request, key_digest};
use crate::simulation::Simulation;
use crate::snapshot::Snapshot;
use crate::store::FaultyStore;
use crate::trace::{Exchange, excerpt};

/// Without a plugin, expired items are deleted after this many requests at the latest.
const SWEEP_EVERY: u64 = 50;

const CREATING_TIME: Duration = Duration::from_secs(2);

/// Without a plugin a late answer takes real time, so a seed has at most one in so many requests.
const LATE_BY: Duration = Duration::from_millis(1_500);
const LATE_EVERY: u64 = 500;

/// How much of one pause the cluster simulates.
const PAUSE_SECONDS_MAX: u64 = 60;

/// A write that was answered with an error, and is still to be applied.
struct Deferred {
    exchange: Exchange,
    due: Duration,
}

impl Deferred {
    fn follows(&self, next: &Exchange) -> bool {
        let own = &self.exchange;
        own.attempt.error() == Some(FaultKind::LateWrite)
            || (next.call.id != own.call.id && next.attempt.written.keys().any(|key| own.attempt.touches(key)))
    }
}

/// The state that is reset for each plan.
struct Progress {
    calls: Calls,
    clock: Clock,
    requests: u64,
    next_late_request: u64,
    deferred: Vec<Deferred>,
}

impl Progress {
    fn new(plan: &Plan) -> Self {
        Self {
            calls: Calls::default(),
            clock: Clock::new(plan),
            requests: 0,
            next_late_request: 0,
            deferred: Vec::new(),
        }
    }
}

pub(crate) struct Session {
    pub(crate) simulation: Simulation,
    injector: Arc<Mutex<Injector>>,
    plan: Plan,
    progress: Progress,
    latest: Snapshot,
    /// How far the real date is ahead of the nodes' clocks.
    offset_seconds: u64,
    /// The caller takes them.
    pub(crate) exchanges: Vec<Exchange>,
}

impl Session {
    pub(crate) fn new(mut simulation: Simulation, plan: Plan) -> Self {
        let node_date = simulation.call(|_, store| async move { Ok(Duration::from_micros(store.now_micros())) });
        let mut session = Self {
            simulation,
            injector: Arc::default(),
            plan: Plan::clean(),
            progress: Progress::new(&plan),
            latest: Snapshot::default(),
            offset_seconds: node_date.map_or(0, |date| real_date().saturating_sub(date).as_secs()),
            exchanges: Vec::new(),
        };
        session.begin(plan);
        session
    }

    fn injector(&self) -> MutexGuard<'_, Injector> {
        self.injector.lock()
    }

    pub(crate) fn begin(&mut self, plan: Plan) {
        self.settle();
        self.injector().seed = plan.seed;
        self.injector().tokens.clear();
        self.injector().has_used_date = false;
        self.progress = Progress::new(&plan);
        self.plan = plan;
    }

    /// The date at which the current plan began, if anything could expire since.
    pub(crate) fn first_date(&self) -> Option<Duration> {
        self.injector().has_used_date.then(|| Duration::from_secs(self.progress.clock.first_date.as_secs()))
    }

    /// Makes every write visible, and every table active.
    pub(crate) fn settle(&mut self) {
        self.injector().creating.clear();
        self.apply_deferred(|_| true);
        self.injector().recent.clear();
    }

    pub(crate) fn advance(&mut self, time: Duration) {
        self.progress.clock.advance(time);
        self.follow_clock();
    }

    fn follow_clock(&mut self) {
        let now = self.progress.clock.elapsed;
        self.apply_deferred(|write| write.due <= now);
        self.injector().set_time(now, self.progress.clock.date());
    }

    pub(crate) fn snapshot(&mut self) -> Result<Snapshot, Error> {
        let dirty = self.injector().dirty.clone();
        self.latest = self.latest.refreshed(&mut self.simulation, &dirty)?;
        self.injector().dirty.clear();
        Ok(self.latest.clone())
    }

    pub(crate) fn restore(&mut self, wanted: &Snapshot) -> Result<(), Error> {
        self.settle();
        self.injector().tokens.clear();
        let current = self.snapshot()?;
        self.latest = Snapshot::default();
        wanted.restore(&mut self.simulation, current)?;
        self.latest = wanted.clone();
        Ok(())
    }

    /// Returns whether any item has expired, and deletes those if asked to.
    pub(crate) fn expire(&mut self, deletes: bool) -> Result<bool, Error> {
        let eligible = BTreeSet::from([FaultKind::Expiry]);
        let armed = if deletes { eligible.clone() } else { BTreeSet::new() };
        self.follow_clock();
        self.injector().attempt = Attempt { eligible, armed, ..Attempt::default() };
        let injector = self.injector.clone();
        self.simulation
            .call(|endpoint, node| async move { endpoint.sweep_from(&FaultyStore { node, injector }).await })?;
        Ok(!self.injector().attempt.possible.is_empty())
    }

    pub(crate) fn answer(&mut self, request: Request) -> Reply {
        self.progress.requests += 1;
        let pause = self.progress.clock.tick(&request);
        self.follow_clock();
        if !request.is_exposed() {
            self.injector().creating.clear();
            self.apply_deferred(|_| true);
        }
        let json = request.json();
        let digest = key_digest(&json, &self.injector().key_names);
        let call = self.progress.calls.identify(&request, digest);
        let mut attempt = self.arm(&request, &json, &call);
        self.expire_before(&request, &mut attempt);
        self.simulation.step(STEP + Duration::from_secs(pause.as_secs().min(PAUSE_SECONDS_MAX)));
        let (mut reply, mut attempt) = self.execute(&request, attempt);
        let is_stale = attempt.struck.iter().any(|kind| kind.is_staleness()) && attempt.written.is_empty();
        let current = is_stale.then(|| excerpt(&self.execute(&request, Attempt::default()).0.body));
        if reply.status == 200 {
            self.distort(&request, &json, &mut attempt, &mut reply);
        }
        if let Some(kind) = attempt.error() {
            reply = Reply::of_fault(kind, &json, self.plan.seed).unwrap_or(reply);
            reply.delivery = self.delivery(kind, &request);
            self.progress.calls.expect_retry(&request, &call, kind);
        }
        if let Some(kind) = attempt.error().or(attempt.struck.first().copied()) {
            reply.headers.push(("x-storm-fault", kind.name().to_string()));
        }
        self.record(Exchange {
            number: self.progress.requests,
            virtual_micros: self.simulation.elapsed_micros,
            returned: excerpt(&reply.body),
            current,
            status: reply.status,
            date: self.progress.clock.date(),
            pause,
            request,
            call,
            attempt,
            is_deferred: false,
        });
        self.progress.clock.become_idle();
        reply
    }

    fn arm(&self, request: &Request, json: &Json, call: &Call) -> Attempt {
        if !request.is_exposed() || !faults::can_hit(&request.operation) {
            return Attempt::default();
        }
        let lags = request.caller.origin == Origin::Application;
        let token = json["ClientRequestToken"].as_str().unwrap_or_default();
        let is_committed = self.injector().tokens.get(token.as_bytes()).is_some_and(|token| token.is_committed);
        let is_ruled_out = |kind: FaultKind| {
            (kind.is_error() && call.is_spared)
                || (kind.is_cancellation() && is_committed)
                || (kind.is_staleness() && !lags)
        };
        let is_too_frequent = |kind: FaultKind| {
            (kind.is_error() && self.progress.calls.is_saturated())
                || (kind == FaultKind::LateResponse && self.progress.requests < self.progress.next_late_request)
        };
        let Plan { faults, seed, .. } = &self.plan;
        let is_armed = |&kind: &FaultKind| {
            call.names().any(|name| faults.single().contains(&Fault { kind, call: name.clone() }))
                || (faults.draws(*seed, &Fault { kind, call: call.by_arrival.clone() }) && !is_too_frequent(kind))
        };
        let eligible: BTreeSet<_> =
            FaultKind::all().filter(|kind| kind.fits(&request.operation) && !is_ruled_out(*kind)).collect();
        Attempt { armed: eligible.iter().copied().filter(is_armed).collect(), eligible, lags, ..Attempt::default() }
    }

    fn expire_before(&mut self, request: &Request, attempt: &mut Attempt) {
        let is_due = !request.caller.skips_waits && self.progress.requests.is_multiple_of(SWEEP_EVERY);
        let deletes = is_due || attempt.armed.contains(&FaultKind::Expiry);
        // A sweep that a scenario's fault interrupts leaves its items to the next.
        if (is_due || attempt.eligible.contains(&FaultKind::Expiry)) && self.expire(deletes) == Ok(true) {
            attempt.strikes(FaultKind::Expiry);
        }
    }

    fn execute(&mut self, request: &Request, attempt: Attempt) -> (Reply, Attempt) {
        self.injector().attempt = attempt;
        self.injector().shows_date = request.caller.now.is_some();
        let injector = self.injector.clone();
        let Request { target, body, .. } = request.clone();
        let response = self.simulation.call(|endpoint, node| async move {
            Ok(endpoint.serve_from(&FaultyStore { node, injector }, &target, &body).await)
        });
        let response = response.unwrap_or_else(|error| Endpoint::default().refuse(error));
        (response.into(), std::mem::take(&mut self.injector().attempt))
    }

    /// Injects the faults that follow a successful execution.
    fn distort(&self, request: &Request, json: &Json, attempt: &mut Attempt, reply: &mut Reply) {
        let table = json["TableName"].as_str().unwrap_or_default();
        match request.operation.as_str() {
            "CreateTable" if attempt.strikes(FaultKind::Creating) => {
                // A waiter sleeps for 20 seconds after it has seen CREATING, unless a plugin skips that.
                let was_described = !request.caller.skips_waits;
                let until = self.progress.clock.elapsed + CREATING_TIME;
                self.injector().creating.insert(table.to_string(), Creating { until, was_described });
            }
            "DescribeTable" => {
                let creating = &mut self.injector().creating;
                if let Some(state) = creating.remove(table).filter(|state| !state.was_described) {
                    creating.insert(table.to_string(), Creating { was_described: true, ..state });
                    reply.rewrite(|body| body["Table"]["TableStatus"] = "CREATING".into());
                    reply.headers.push(("x-storm-fault", FaultKind::Creating.name().to_string()));
                }
            }
            "BatchGetItem" => reply.rewrite(|body| {
                let tables = body["Responses"].as_object_mut().into_iter().flat_map(|tables| tables.values_mut());
                for items in tables.filter_map(Json::as_array_mut) {
                    if items.len() > 1 && attempt.strikes(FaultKind::Shuffled) {
                        let places = self.injector().extent(items.len() - 1);
                        items.rotate_left(places);
                    }
                }
            }),
            "GetRecords" if request.caller.now.is_some() => reply.rewrite(|body| {
                for record in body["Records"].as_array_mut().into_iter().flatten() {
                    let time = &mut record["dynamodb"]["ApproximateCreationDateTime"];
                    *time = time.as_u64().map(|seconds| seconds + self.offset_seconds).into();
                }
            }),
            _ => {}
        }
        if !attempt.written.is_empty() {
            attempt.strikes(FaultKind::LostResponse);
        }
        if !attempt.keys.is_empty() || attempt.searched_table.is_some() {
            attempt.strikes(FaultKind::Reset);
            attempt.strikes(FaultKind::LateResponse);
        }
    }

    fn delivery(&mut self, kind: FaultKind, request: &Request) -> Delivery {
        match kind {
            FaultKind::Reset => Delivery::Reset,
            FaultKind::LateResponse if !request.caller.skips_waits => {
                self.progress.next_late_request = self.progress.requests + LATE_EVERY;
                Delivery::After(LATE_BY)
            }
            _ => Delivery::Now,
        }
    }

    fn record(&mut self, exchange: Exchange) {
        self.exchanges.push(exchange.clone());
        self.apply_deferred(|write| write.follows(&exchange));
        if exchange.attempt.error().is_some_and(FaultKind::is_deferral) {
            self.progress.deferred.push(Deferred { exchange, due: self.progress.clock.elapsed + LAG });
        }
    }

    fn apply_deferred(&mut self, is_due: impl Fn(&Deferred) -> bool) {
        let due: Vec<_> = self.progress.deferred.extract_if(.., |write| is_due(write)).collect();
        for Deferred { exchange, .. } in due {
            let unharmed = Attempt { lags: exchange.attempt.lags, ..Attempt::default() };
            let (Reply { status, body, .. }, attempt) = self.execute(&exchange.request, unharmed);
            self.exchanges.push(Exchange { status, returned: excerpt(&body), attempt, is_deferred: true, ..exchange });
        }
    }
}
