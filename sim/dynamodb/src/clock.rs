//! The two clocks of a session.
//!
//! ```text
//!   elapsed   a fixed step for each request, plus long pauses: it ends staleness, whatever the speed of the machine
//!   date      the real date, or the application's if a test has replaced that: items expire by it
//! ```
//!
//! A run records its pauses and its first date, and a plan can prescribe both.

use std::time::{Duration, Instant, SystemTime};

use crate::plan::{DATE_MAX, Plan};
use crate::request::{Origin, Request};

pub(crate) const STEP: Duration = Duration::from_millis(20);

/// A shorter gap between two requests is not a pause.
const PAUSE_MIN: Duration = Duration::from_millis(100);

/// An application's clock that differs more from the real one was replaced.
const SKEW_MAX: Duration = Duration::from_secs(10);

pub(crate) struct Clock {
    pub(crate) elapsed: Duration,
    pub(crate) first_date: Duration,
    real_first_date: Duration,
    advanced: Duration,
    replaced_date: Option<Duration>,
    /// The date after the last `advance`. A replaced clock that stands still does not undo it.
    advanced_date: Duration,
    planned_pauses: std::vec::IntoIter<Duration>,
    idle_since: Option<Instant>,
}

pub(crate) fn real_date() -> Duration {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default()
}

impl Clock {
    pub(crate) fn new(plan: &Plan) -> Self {
        let real_first_date = real_date();
        Self {
            elapsed: Duration::ZERO,
            first_date: plan.date.unwrap_or(real_first_date),
            real_first_date,
            advanced: Duration::ZERO,
            replaced_date: None,
            advanced_date: Duration::ZERO,
            planned_pauses: plan.pauses.clone().into_iter(),
            idle_since: None,
        }
    }

    /// Advances for a request, and returns the pause before it.
    pub(crate) fn tick(&mut self, request: &Request) -> Duration {
        // Plans leave fixtures out, because shared ones run only once.
        let planned = if request.caller.origin == Origin::Fixture { None } else { self.planned_pauses.next() };
        let pause = planned.unwrap_or_else(|| self.pause_before(request));
        self.elapsed += pause.max(STEP);
        let date = request.caller.now.map(|seconds| Duration::from_secs(seconds.try_into().unwrap_or(0)));
        self.replaced_date = date.filter(|date| date.abs_diff(real_date()) > SKEW_MAX);
        pause
    }

    /// In whole milliseconds, as a plan has it. The time for which a request was held is no pause of the application.
    fn pause_before(&self, request: &Request) -> Duration {
        let idle = self.idle_since.map(|since| request.arrival.saturating_duration_since(since));
        idle.filter(|idle| *idle >= PAUSE_MIN)
            .map_or(Duration::ZERO, |idle| Duration::from_millis(idle.as_millis() as u64))
    }

    pub(crate) fn become_idle(&mut self) {
        self.idle_since = Some(Instant::now());
    }

    pub(crate) fn advance(&mut self, time: Duration) {
        self.advanced_date = self.date() + time;
        self.elapsed += time;
        self.advanced += time;
    }

    /// The time since 1970.
    pub(crate) fn date(&self) -> Duration {
        let date = match self.replaced_date {
            Some(date) => date.max(self.advanced_date),
            None => (self.first_date + real_date() + self.advanced).saturating_sub(self.real_first_date),
        };
        date.min(DATE_MAX)
    }
}
