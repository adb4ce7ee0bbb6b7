//! The database under the general harness, with its generated faults.
//!
//! Each workload must stay linearizable and recover, and its runs must replay.

use sim::run::system::{Documents, Registers, Rows, Settings, Stormglass};
use stormglass_harness::{Simulation, Workload};

fn holds_and_replays<W: Workload<Stormglass>>() {
    let seeds = std::env::var("SYSTEM_SEEDS").map_or(4, |seeds| seeds.parse().expect("SYSTEM_SEEDS is a number"));
    Simulation::<Stormglass, W>::assert_holds(1..=seeds);
    let trace = || Simulation::<Stormglass, W>::run(&Simulation::<Stormglass, W>::generate(1)).facts().trace.clone();
    assert_eq!(trace(), trace());
}

#[test]
fn rows() {
    holds_and_replays::<Rows>();
}

#[test]
fn registers() {
    holds_and_replays::<Registers>();
}

#[test]
fn documents() {
    holds_and_replays::<Documents>();
}

#[test]
fn settings() {
    holds_and_replays::<Settings>();
}
