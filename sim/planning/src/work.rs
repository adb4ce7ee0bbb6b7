//! Runs a report's simulations in parallel, within a time limit, and reports their progress.
//! A simulation that has begun always finishes.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use stormglass_harness::campaign::map_in_parallel;

/// Receives the name of a stage, its finished steps, and their total.
pub type Progress<'p> = &'p (dyn Fn(&'static str, usize, usize) + Sync);

#[derive(Clone, Copy)]
pub struct Work<'w> {
    pub jobs: usize,
    pub deadline: Option<Instant>,
    pub progress: Progress<'w>,
}

impl Work<'static> {
    /// One job, without a limit or a display.
    pub const QUIET: Self = Self { jobs: 1, deadline: None, progress: &|_, _, _| {} };
}

impl Work<'_> {
    pub(crate) fn has_time(&self) -> bool {
        self.deadline.is_none_or(|deadline| Instant::now() < deadline)
    }

    /// The result for each item, in order; `None` for those that the time limit left out.
    pub(crate) fn map<T: Sync, R: Send>(
        &self,
        stage: &'static str,
        items: &[T],
        run: impl Fn(&T) -> R + Sync,
    ) -> Vec<Option<R>> {
        let done = AtomicUsize::new(0);
        (self.progress)(stage, 0, items.len());
        map_in_parallel(items.iter(), self.jobs, |item| {
            let result = self.has_time().then(|| run(item));
            (self.progress)(stage, done.fetch_add(1, Ordering::Relaxed) + 1, items.len());
            result
        })
    }
}
