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
    delay: Option<usize>,
    rng: Rng,
    /// In the order of arrival.
    held: Vec<(Request, T)>,
    turns: usize,
    silences: usize,
    /// The actor of the last turn, if others may have been running.
    last_actor: Option<String>,
    /// Whether a request has arrived since that turn.
    has_successor: bool,
}

impl<T> Scheduler<T> {
    pub(crate) fn new(plan: &Plan) -> Self {
        Self {
            order: plan.order.clone(),
            delay: plan.delay,
            rng: Rng::from_seed(plan.seed).fork("order"),
            held: Vec::new(),
            turns: 0,
            silences: 0,
            last_actor: None,
            has_successor: false,
        }
    }

    pub(crate) fn hold(&mut self, request: Request, answer: T) {
        self.has_successor |= self.last_actor.is_some() && request.scheduled_actor().is_some();
        self.held.push((request, answer));
    }

    /// For how long to wait for another request, if any is held.
    pub(crate) fn timeout(&self) -> Option<Duration> {
        self.held.first().map(|_| match self.order {
            _ if self.silences >= SILENCES_MAX => Duration::ZERO,
            Order::Arrival | Order::Seeded => SEEDED_SILENCE,
            Order::Serial | Order::Reversed => SERIAL_SILENCE,
            Order::Recorded(_) => RECORDED_SILENCE,
        })
    }

    /// A request that need not wait.
    pub(crate) fn release(&mut self) -> Option<(Request, T)> {
        let is_due = |(request, _): &(Request, T)| match (request.scheduled_actor(), &self.order) {
            _ if request.is_delayed => false,
            (None, _) | (_, Order::Arrival) => true,
            (Some(actor), Order::Recorded(actors)) => actors.get(self.turns).is_none_or(|next| next == actor),
            (actor, Order::Serial | Order::Reversed) => !request.caller.concurrent || actor == self.last_actor.as_ref(),
            (_, Order::Seeded) => !request.caller.concurrent,
        };
        let place = self.held.iter().position(is_due)?;
        self.take(place).or_else(|| self.release())
    }

    /// The next request, now that no other has come.
    pub(crate) fn release_after_silence(&mut self) -> Option<(Request, T)> {
        let last = self.held.len().checked_sub(1)?;
        self.silences += 1;
        let place = if !self.order.is_serial() {
            self.order = Order::Seeded;
            self.held.sort_by(|(one, _), (other, _)| one.caller.actor.cmp(&other.caller.actor));
            self.rng.below(self.held.len() as u64) as usize
        } else if self.has_successor {
            // Where every call is an actor of its own, the latest continues the work that was answered last.
            last
        } else {
            self.next_serial_actor().unwrap_or(last)
        };
        self.take(place).or_else(|| self.release_after_silence())
    }

    /// `None` if only the delayed request is left.
    fn next_serial_actor(&self) -> Option<usize> {
        let places = (0..self.held.len()).filter(|place| !self.held[*place].0.is_delayed);
        let start_order = |place: &usize| self.held[*place].0.caller.actor.as_ref().map(|actor| (actor.len(), actor));
        if self.order == Order::Reversed { places.max_by_key(start_order) } else { places.min_by_key(start_order) }
    }

    /// `None` if the request is to be delayed instead.
    fn take(&mut self, place: usize) -> Option<(Request, T)> {
        let (request, _) = &mut self.held[place];
        if let Some(actor) = request.scheduled_actor().cloned() {
            self.has_successor = false;
            if self.delay.take_if(|turn| *turn == self.turns + 1).is_some() {
                request.is_delayed = true;
                if self.order.is_serial() {
                    return None;
                }
            }
            self.turns += 1;
            self.last_actor = request.caller.concurrent.then_some(actor);
        }
        Some(self.held.remove(place))
    }
}
