//! Executes every run of every cell on all cores. Each run is an independent single-threaded simulation, so parallelism does not
//! affect the results.
//!
//! ```text
//!   round 0   cell 0  cell 1  ...  cell 239     round-robin over the cells: after an interruption, their run counts
//!   round 1   cell 0  ...                       differ by at most one
//! ```

use std::collections::BTreeMap;

use reports::cap::CapRun;
use stormglass_harness::campaign::map_in_parallel;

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
    let work = (0..runs).flat_map(|run| (0..cells.len()).map(move |cell| (cell, run)));
    let made = map_in_parallel(work, jobs, |(place, run)| {
        let cell = &cells[place];
        if let Some(before) = done.get(&(cell.to_string(), run)) {
            return (place, before.clone());
        }
        let measured = cell.measure(settings, run);
        hear(place, run, &measured);
        (place, measured)
    });
    let mut by_cell = vec![Vec::new(); cells.len()];
    for (place, measured) in made {
        by_cell[place].push(measured);
    }
    by_cell
}
