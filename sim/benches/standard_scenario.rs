//! Measures the simulator's speed relative to real time on `scenarios/standard.yaml`, with all checks enabled.
//!
//! Run with `cargo bench -p sim --bench standard_scenario`. One run is 60 virtual seconds: 0.6 s is 100 times real
//! time.
#![allow(clippy::unwrap_used, reason = "a benchmark panics on any error")]

mod timed;

use std::path::Path;

use reports::facts::Verdict;
use sim::scenario::Scenario;

fn main() {
    let plan = Scenario::find(Path::new("standard")).unwrap();
    let millis = timed::timed("60 virtual seconds", 10, || {
        let run = plan.run(42);
        assert_eq!(run.facts.verdict, Verdict::Holds);
        run.trace
    });
    println!("{:.0} x real time", 60_000.0 / millis);
}
