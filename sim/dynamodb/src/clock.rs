//! The two clocks of a session.
//!
//! ```text
//!   elapsed   a fixed step for each request, plus long pauses: it ends staleness, whatever the speed of the machine
//!   date      the real date, or the application's if a test has replaced that: items expire by it
//! ```

use std::time::{Duration, Instant, SystemTime};

pub(crate) const STEP: Duration = Duration::from_millis(20);

/// A shorter gap between two requests is not a pause.
const PAUSE_MIN: Duration = Duration::from_millis(100);

/// An application's clock that differs more from the real one was replaced.
const SKEW_MAX: Duration = Duration::from_secs(10);

/// The last second of the year 2999.
const DATE_MAX: Duration = Duration::from_secs(32_503_679_999);

#[derive(Default)]
pub(crate) struct Clock {
    pub(crate) elapsed: Duration,
    advanced: Duration,
    replaced_date: Option<Duration>,
    idle_since: Option<Instant>,
}

pub(crate) fn real_date() -> Duration {
    SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default()
}

impl Clock {
    /// Advances for a request, and returns the pause before it.
    pub(crate) fn tick(&mut self, application_seconds: Option<i64>) -> Duration {
        let pause = self.idle_since.map(|since| since.elapsed()).filter(|idle| *idle >= PAUSE_MIN).unwrap_or_default();
        self.elapsed += pause.max(STEP);
        let date = application_seconds.map(|seconds| Duration::from_secs(seconds.try_into().unwrap_or(0)));
        self.replaced_date = date.filter(|date| date.abs_diff(real_date()) > SKEW_MAX);
        pause
    }

    pub(crate) fn become_idle(&mut self) {
        self.idle_since = Some(Instant::now());
    }

    pub(crate) fn advance(&mut self, time: Duration) {
        self.elapsed += time;
        self.advanced += time;
        self.replaced_date = self.replaced_date.map(|date| date + time);
    }

    /// The time since 1970.
    pub(crate) fn date(&self) -> Duration {
        self.replaced_date.unwrap_or_else(|| real_date() + self.advanced).min(DATE_MAX)
    }
}
