//! The record of a run: each request with its answer, its faults and the items that it touched.
//! Pure functions read the order of the actors from it, and whether they compete for an item.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde_json::{Value as Json, json};

use crate::calls::Call;
use crate::faults::{Fault, FaultKind};
use crate::injector::Attempt;
use crate::plan::Order;
use crate::request::{Origin, Request};

const EXCERPT_BYTES: usize = 1_000;

/// A request with its answer.
#[derive(Debug, Clone)]
pub struct Exchange {
    /// Counts the requests of a run from 1.
    pub number: u64,
    /// The time of its answer in the scenario.
    pub virtual_micros: u64,
    /// The start of the answer.
    pub returned: String,
    /// After a stale read, the start of the answer that a consistent read would have got.
    pub current: Option<String>,
    pub(crate) status: u16,
    pub(crate) date: Duration,
    pub(crate) pause: Duration,
    pub(crate) request: Request,
    pub(crate) call: Call,
    pub(crate) attempt: Attempt,
    /// Whether this is the late application of a request that was answered before.
    pub(crate) is_deferred: bool,
}

pub(crate) fn excerpt(body: &[u8]) -> String {
    String::from_utf8_lossy(&body[..body.len().min(EXCERPT_BYTES)]).into_owned()
}

impl Exchange {
    /// The faults that have hit it, each named by arrival and by key.
    pub fn hits(&self) -> impl Iterator<Item = [Fault; 2]> {
        let names = [&self.call.by_arrival, &self.call.by_key];
        self.attempt.struck.iter().map(move |&kind| names.map(|name| Fault { kind, call: name.clone() }))
    }

    /// Whether only `ConsistentRead` has kept it from a stale read.
    pub fn has_withstood(&self) -> bool {
        self.attempt.has_withstood && self.request.body.windows(14).any(|word| word == b"ConsistentRead")
    }

    /// The start of the request.
    pub fn request(&self) -> String {
        excerpt(&self.request.body)
    }

    /// A fault of this call, named by its site if that is known.
    pub(crate) fn fault(&self, kind: FaultKind) -> Fault {
        Fault { kind, call: self.call.by_site.as_ref().unwrap_or(&self.call.by_arrival).clone() }
    }

    pub(crate) fn faults(&self) -> impl Iterator<Item = Fault> {
        self.attempt.struck.iter().map(|kind| self.fault(*kind))
    }

    fn is_concurrent(&self) -> bool {
        self.request.caller.concurrent && self.request.scheduled_actor().is_some()
    }

    /// Whether two actors may run at once, and one writes an item that the other uses.
    pub(crate) fn competes_with(&self, other: &Self) -> bool {
        let writes_for = |one: &Self, other: &Self| one.attempt.written.keys().any(|key| other.attempt.touches(key));
        self.is_concurrent()
            && other.is_concurrent()
            && self.request.caller.actor != other.request.caller.actor
            && (writes_for(self, other) || writes_for(other, self))
    }

    pub(crate) fn json(&self) -> Json {
        let names =
            |kinds: &BTreeSet<FaultKind>| -> Json { kinds.iter().map(|kind| self.fault(*kind).to_string()).collect() };
        json!({
            "number": self.number,
            "operation": self.request.operation,
            "caller": self.request.caller,
            "request": self.request(),
            "status": self.status,
            "returned": self.returned,
            "current": self.current,
            "faults": names(&self.attempt.struck),
            "possible": names(&self.attempt.possible),
            "deferred": self.is_deferred,
            "date_seconds": self.date.as_secs(),
            "pause_seconds": self.pause.as_secs_f64(),
        })
    }
}

/// The requests that compete with another actor's.
pub(crate) fn contended(trace: &[Exchange]) -> impl Iterator<Item = &Exchange> {
    trace.iter().filter(|one| one.is_concurrent() && trace.iter().any(|other| one.competes_with(other)))
}

fn scheduled(trace: &[Exchange]) -> impl Iterator<Item = &Exchange> {
    trace.iter().filter(|exchange| !exchange.is_deferred && exchange.request.scheduled_actor().is_some())
}

fn order_of<'a>(exchanges: impl Iterator<Item = &'a Exchange>) -> Order {
    Order::Recorded(exchanges.filter_map(|exchange| exchange.request.caller.actor.clone()).collect())
}

/// The order that repeats a run.
pub(crate) fn recorded_order(trace: &[Exchange]) -> Order {
    let concurrent = trace.iter().filter(|exchange| exchange.is_concurrent());
    let actors: BTreeSet<_> = concurrent.map(|exchange| &exchange.request.caller.actor).collect();
    if actors.len() > 1 { order_of(scheduled(trace)) } else { Order::Arrival }
}

/// The turn, from 1, of the request that was delayed.
pub(crate) fn delayed_turn(trace: &[Exchange]) -> Option<usize> {
    scheduled(trace).position(|exchange| exchange.request.is_delayed).map(|place| place + 1)
}

/// The turns of a serial run at which an actor can be preempted: the first between each two calls of the code.
pub(crate) fn preemption_turns(trace: &[Exchange]) -> Vec<usize> {
    let mut turns = Vec::new();
    let mut seen = BTreeSet::new();
    let mut previous = None;
    for (turn, exchange) in (1..).zip(scheduled(trace)) {
        let call = (&exchange.request.operation, &exchange.request.caller.site);
        if exchange.is_concurrent() && seen.insert((previous, call)) {
            turns.push(turn);
        }
        previous = Some(call);
    }
    turns
}

/// The pauses that repeat a run. It needs none unless the effect of a fault ends with time.
pub(crate) fn recorded_pauses(trace: &[Exchange]) -> Vec<Duration> {
    if !trace.iter().flat_map(|exchange| &exchange.attempt.struck).any(|kind| kind.is_timed()) {
        return Vec::new();
    }
    let is_counted = |exchange: &&Exchange| !exchange.is_deferred && exchange.request.caller.origin != Origin::Fixture;
    trace.iter().filter(is_counted).map(|exchange| exchange.pause).collect()
}

/// The order in which concurrent actors take turns: all send their first request, then all their second.
pub(crate) fn lockstep_order(trace: &[Exchange]) -> Order {
    let mut exchanges: Vec<_> = scheduled(trace).collect();
    for stretch in exchanges.chunk_by_mut(|one, next| one.is_concurrent() && next.is_concurrent()) {
        let mut sent = BTreeMap::<_, u64>::new();
        let mut rounds = BTreeMap::new();
        for exchange in stretch.iter() {
            let count = sent.entry(&exchange.request.caller.actor).or_default();
            *count += 1;
            rounds.insert(exchange.number, *count);
        }
        stretch.sort_by_key(|exchange| rounds[&exchange.number]);
    }
    order_of(exchanges.into_iter())
}
