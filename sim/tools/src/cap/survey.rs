//! Executes every run of every cell on all cores. Each run is an independent single-threaded simulation, so parallelism does not
//! affect the results.
//!
//! ```text
//!   round 0   cell 0  cell 1  ...  cell 239     round-robin over the cells: after an interruption, their run counts
//!   round 1   cell 0  ...                       differ by at most one
//! ```

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::thread;

use reports::cap::CapRun;

use super::cell::{Case, Settings};

/// Previously completed runs, by cell and run number.
pub type Done = BTreeMap<(String, u64), CapRun>;

/// Executes `runs` runs of each cell, `jobs` at a time, skipping those in `done`. `hear` receives each new run with the index
/// of its cell, on any thread. Returns each cell's runs in order.
pub fn survey_cases(
    cells: &[Case],
    settings: &Settings,
    runs: u64,
    jobs: usize,
    done: &Done,
    hear: &(dyn Fn(usize, u64, &CapRun) + Sync),
) -> Vec<Vec<CapRun>> {
    let work: Vec<(usize, u64)> = (0..runs).flat_map(|run| (0..cells.len()).map(move |cell| (cell, run))).collect();
    let next = AtomicUsize::new(0);
    let made: Mutex<BTreeMap<(usize, u64), CapRun>> = Mutex::default();
    thread::scope(|scope| {
        for _ in 0..jobs.max(1) {
            scope.spawn(|| {
                while let Some(&(place, run)) = work.get(next.fetch_add(1, Ordering::Relaxed)) {
                    let cell = &cells[place];

                    let measured = match done.get(&(cell.to_string(), run)) {
                        Some(before) => before.clone(),
                        None => {
                            let measured = cell.measure(settings, run);
                            hear(place, run, &measured);
                            measured
                        }
                    };
                    made.lock().unwrap_or_else(PoisonError::into_inner).insert((place, run), measured);
                }
            });
        }
    });
    let mut by_cell = vec![Vec::new(); cells.len()];
    for ((place, _), measured) in made.into_inner().unwrap_or_else(PoisonError::into_inner) {
        by_cell[place].push(measured);
    }
    by_cell
}
