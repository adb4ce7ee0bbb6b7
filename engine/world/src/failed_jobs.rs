//! Decides when the failure of a background job is logged.
//! Jobs retry often, so each gets at most one line a minute.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;

use crate::Instant;

const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// When each job may be logged again.
#[derive(Debug, Default)]
pub struct FailedJobs(Mutex<BTreeMap<&'static str, Instant>>);

impl FailedJobs {
    /// Whether to log this failure of `job`.
    pub fn should_log(&self, job: &'static str, now: Instant) -> bool {
        let mut jobs = self.0.lock();
        let next = jobs.entry(job).or_default();
        let is_due = now >= *next;
        if is_due {
            *next = now + LOG_INTERVAL;
        }
        is_due
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_job_that_keeps_failing_is_logged_once_a_minute_and_hides_no_other() {
        let jobs = FailedJobs::default();
        let logged = [("a", 0), ("a", 59), ("b", 59), ("a", 60)]
            .map(|(job, seconds)| jobs.should_log(job, Instant::default() + Duration::from_secs(seconds)));
        assert_eq!(logged, [true, false, true, true]);
    }
}
