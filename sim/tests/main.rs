//! The integration tests of the simulator and of `storm`, and the checks of the repository as a whole.
//!
//! They are one program, so that the simulator is linked once and tests that wait overlap. Select a module by its name:
//! `cargo test -p sim tidy::`.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]
#![allow(clippy::disallowed_methods, reason = "tests read files and start programs")]

mod acknowledgement_order;
mod backpressure;
mod buggify;
mod campaigns;
mod check_command;
mod commands;
mod costs;
mod determinism;
mod dynamodb;
mod dynamodb_control;
mod features;
mod full_runs;
mod histories;
mod lints;
mod manual;
mod old_disks;
mod planning;
mod program;
mod readme;
mod real;
mod reports;
mod shards;
mod syscalls;
mod templates;
mod tidy;
mod tidy_rules;
mod transactions;

/// As in `storm`: a run makes a million allocations per virtual minute.
#[global_allocator]
static ALLOCATOR: sim::world::CountingAllocator<mimalloc::MiMalloc> =
    sim::world::CountingAllocator::new(mimalloc::MiMalloc);

/// Chooses the size of a slow test. `.ci/night` sets `THOROUGH`.
fn quick_or_thorough<T>(quick: T, thorough: T) -> T {
    if std::env::var_os("THOROUGH").is_some() { thorough } else { quick }
}

/// Reports a check that cannot run on this machine. CI skips nothing, so there it fails.
#[track_caller]
fn skip(what_and_why: &str) {
    use std::io::Write as _;

    assert!(std::env::var_os("CI").is_none(), "{what_and_why}");
    // Not `println!`, which is shown only when a test fails.
    let _ = writeln!(std::io::stderr(), "skipped: {what_and_why}");
}
