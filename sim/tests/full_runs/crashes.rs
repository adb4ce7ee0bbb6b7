//! The crash explorer finds no violation on a correct disk, and finds one on a disk that ignores syncs.

use std::ops::ControlFlow;

use sim::crash::{Ending, FileKind, Settings, State, Trial, Violation, explore, try_faults};
use sim::world::DiskSettings;

use crate::quick_or_thorough;

/// The defaults, with fewer of the sampled plans that precede each exploration.
fn settings() -> Settings {
    Settings { lives: quick_or_thorough(4, Settings::default().lives), ..Settings::default() }
}

fn explore_seeds(seeds: std::ops::Range<u64>, states: u64, disk: DiskSettings) -> (u64, Vec<Violation>) {
    let settings = Settings { disk, ..settings() };
    let (mut seen, mut violations) = (0, Vec::new());
    for seed in seeds {
        let mut watch = |_: &State| {
            seen += 1;
            if seen < states { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        };
        violations.extend(explore(seed, &settings, &mut watch).violations);
    }
    (seen, violations)
}

/// Every kind of disk mutation that the engine performs, by file kind.
const BOUNDARIES: [(FileKind, &[&str]); 8] = [
    (FileKind::Segment, &["create", "append", "sync", "remove", "truncate"]),
    (FileKind::Tail, &["create", "rename"]),
    (FileKind::Table, &["create", "append", "sync", "remove"]),
    (FileKind::Manifest, &["create", "append", "sync", "remove"]),
    (FileKind::Current, &["create", "append", "sync", "rename"]),
    (FileKind::Marker, &["append", "rename"]),
    (FileKind::Folder, &["sync_dir", "kill"]),
    (FileKind::Checkpoint, &["create", "link", "append", "sync", "rename", "sync_dir"]),
];

#[test]
#[ignore = "slow"]
fn no_crash_state_of_the_engine_loses_what_was_durable_or_holds_what_was_not_written() {
    let settings = Settings { survivors_most: 3, survivors_most_recovering: 2, interrupt_one_in: 20, ..settings() };
    let (mut seen, mut states, mut rotated) = (std::collections::BTreeSet::new(), 0, 0);
    for seed in 1..9 {
        let explored = explore(seed, &settings, &mut |state: &State| {
            seen.insert((state.file, state.operation));
            ControlFlow::Continue(())
        });
        assert!(explored.violations.is_empty(), "{:#?}", explored.violations);
        (states, rotated) = (states + explored.states, rotated + explored.manifests_rotated);
    }
    assert!(states >= 2_000, "only {states} states");
    assert!(rotated > 0, "no manifest was rotated");
    for (file, operations) in BOUNDARIES {
        let missing: Vec<_> = operations.iter().filter(|operation| !seen.contains(&(file, **operation))).collect();
        assert!(missing.is_empty(), "power was never lost at {missing:?} of {file:?}");
    }
}

#[test]
fn a_disk_that_never_syncs_tables_is_found_out() {
    let disk = DiskSettings { sync_lies_of: Some("table-"), ..DiskSettings::default() };
    assert!(!explore_seeds(1..4, 10_000, disk).1.is_empty());
}

#[test]
fn a_disk_whose_syncs_do_nothing_is_found_out() {
    let disk = DiskSettings { sync_lies: true, ..DiskSettings::default() };
    assert!(!explore_seeds(1..3, 10_000, disk).1.is_empty());
}

#[test]
fn a_disk_that_never_syncs_a_folder_is_found_out() {
    let disk = DiskSettings { sync_dir_lies: true, ..DiskSettings::default() };
    assert!(!explore_seeds(1..3, 10_000, disk).1.is_empty());
}

#[test]
fn the_same_seed_gives_the_same_states() {
    let hashes = || {
        let mut hashes = Vec::new();
        let mut watch = |state: &State| {
            hashes.push((state.number, state.hash));
            if hashes.len() < 500 { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
        };
        explore(7, &settings(), &mut watch);
        hashes
    };
    assert_eq!(hashes(), hashes());
}

#[test]
fn a_failing_call_or_damage_gives_a_right_answer_or_an_error_that_names_the_file() {
    let mut endings = std::collections::BTreeMap::new();
    for seed in 1..3 {
        let mut watch = |trial: &Trial| {
            *endings.entry((trial.phase, trial.kind, trial.ending)).or_insert(0_u64) += 1;
            ControlFlow::Continue(())
        };
        let violations = try_faults(seed, &mut watch);
        assert!(violations.is_empty(), "{violations:#?}");
    }
    let kinds: std::collections::BTreeSet<_> = endings.keys().map(|(phase, kind, _)| (*phase, *kind)).collect();
    assert_eq!(kinds.len(), 15, "some faults had no hits: {endings:?}");
    for ending in [Ending::Right, Ending::Refused, Ending::CutShort] {
        assert!(endings.keys().any(|(_, _, seen)| *seen == ending), "no trial ended {ending:?}: {endings:?}");
    }
}
