//! Holds overlapping requests, and releases them in the order of a plan.
//!
//! The endpoint cannot see whether an actor is about to send or is blocked, so it waits for a silence. Only the search depends on that
//! timing. A recorded order waits for the very actor whose turn it is.

use std::time::Duration;

use engine::world::Rng;

use crate::plan::{Order, Plan};
use crate::request::Request;

const SEEDED_SILENCE: Duration = Duration::from_millis(20);
const SERIAL_SILENCE: Duration = Duration::from_millis(150);

/// After this, a recorded order is abandoned: the application no longer allows it.
const RECORDED_SILENCE: Duration = Duration::from_secs(2);

/// The silences that one run waits for.
const SILENCES_MAX: usize = 25;

/// `T` is where a request's answer goes.
pub(crate) struct Scheduler<T> {
    order: Order,
    rng: Rng,
    /// In the order of arrival.
    held: Vec<(Request, T)>,
    turns: usize,
    silences: usize,
    last_actor: Option<String>,
}

impl<T> Scheduler<T> {
    pub(crate) fn new(plan: &Plan) -> Self {
        let rng = Rng::from_seed(plan.seed).fork("order");
        Self { order: plan.order.clone(), rng, held: Vec::new(), turns: 0, silences: 0, last_actor: None }
    }

    pub(crate) fn hold(&mut self, request: Request, answer: T) {
        self.held.push((request, answer));
    }

    /// For how long to wait for another request, if any is held.
    pub(crate) fn patience(&self) -> Option<Duration> {
        self.held.first().map(|_| match self.order {
            _ if self.silences >= SILENCES_MAX => Duration::ZERO,
            Order::Arrival | Order::Seeded => SEEDED_SILENCE,
            Order::Serial => SERIAL_SILENCE,
            Order::Recorded(_) => RECORDED_SILENCE,
        })
    }

    /// A request that need not wait.
    pub(crate) fn release(&mut self) -> Option<(Request, T)> {
        let is_due = |(request, _): &(Request, T)| match (request.scheduled_actor(), &self.order) {
            (None, _) | (_, Order::Arrival) => true,
            (Some(actor), Order::Recorded(actors)) => actors.get(self.turns).is_none_or(|next| next == actor),
            (actor, Order::Serial) => !request.caller.concurrent || actor == self.last_actor.as_ref(),
            (_, Order::Seeded) => !request.caller.concurrent,
        };
        let place = self.held.iter().position(is_due)?;
        Some(self.take(place))
    }

    /// The next request, now that no other has come.
    pub(crate) fn release_after_silence(&mut self) -> Option<(Request, T)> {
        let last = self.held.len().checked_sub(1)?;
        self.silences += 1;
        if self.order == Order::Serial {
            // Where every call is an actor of its own, the latest continues the work that was answered last.
            return Some(self.take(last));
        }
        self.order = Order::Seeded;
        self.held.sort_by(|(one, _), (other, _)| one.caller.actor.cmp(&other.caller.actor));
        let place = self.rng.below(self.held.len() as u64) as usize;
        Some(self.take(place))
    }

    fn take(&mut self, place: usize) -> (Request, T) {
        let (request, answer) = self.held.remove(place);
        if let Some(actor) = request.scheduled_actor() {
            self.turns += 1;
            self.last_actor = Some(actor.clone());
        }
        (request, answer)
    }
}
