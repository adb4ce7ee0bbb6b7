//! The real disk and both simulated disks return the same results for any sequence of calls.
//!
//! ```text
//!   proptest ──▶ calls ──┬─▶ real disk, in its own directory     ─┐
//!                        ├─▶ simulated disk, in the simulator    ─┼─▶ results, compared call by call
//!                        ╰─▶ simulated disk of a solo process    ─┘
//! ```
//!
//! Every `cargo test` uses the same sequences; set PROPTEST_CASES for more. A difference is reported
//! with the shortest sequence that proptest finds.

use std::path::Path;

use engine::world::contract::random::{Answer, Name, Operation, perform};
use engine::world::real::RealWorld;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestCaseError, TestRng, TestRunner};
use tokio::runtime::{Builder, Runtime};

use super::*;

const SEQUENCES: u32 = 1_000;
/// An average: sequences may be shorter, so that proptest can shrink a failing one.
const CALLS: usize = 100;
const SLOTS: usize = 6;

fn name() -> impl Strategy<Value = Name> {
    let parts = |count: usize| vec(0..3_u8, count);
    prop_oneof![1 => parts(0), 30 => parts(1), 20 => parts(2), 4 => parts(3)]
}

/// Chunk lengths of an append: mostly short, occasionally longer than a real disk writes at once.
fn chunks() -> impl Strategy<Value = Vec<usize>> {
    prop_oneof![30 => vec(0..900_usize, 0..4), 1 => vec(100_000..300_000_usize, 1..3)]
}

fn offset() -> impl Strategy<Value = u64> {
    prop_oneof![20 => 0..2_000_u64, 1 => 0..600_000_u64, 1 => Just(u64::MAX), 1 => Just(i64::MAX as u64)]
}

fn length() -> impl Strategy<Value = usize> {
    prop_oneof![20 => 0..3_000_usize, 1 => 0..600_000_usize, 1 => Just(usize::MAX)]
}

fn access() -> impl Strategy<Value = Access> {
    prop_oneof![Just(Access::Append), Just(Access::Read)]
}

fn of_names() -> impl Strategy<Value = Operation> {
    prop_oneof![
        6 => (name(), 0..SLOTS).prop_map(|(name, slot)| Operation::Create { name, slot }),
        6 => (name(), access(), 0..SLOTS).prop_map(|(name, access, slot)| Operation::Open { name, access, slot }),
        5 => (name(), name()).prop_map(|(from, to)| Operation::Rename { from, to }),
        4 => (name(), name()).prop_map(|(existing, link)| Operation::Link { existing, link }),
        4 => name().prop_map(Operation::Remove),
        3 => name().prop_map(Operation::CreateDir),
        3 => name().prop_map(Operation::List),
        1 => name().prop_map(Operation::SyncDir),
        1 => name().prop_map(Operation::Space),
        3 => (name(), 0..3_usize).prop_map(|(name, slot)| Operation::Lock { name, slot }),
        2 => (0..3_usize).prop_map(Operation::Unlock),
        1 => (name(), name()).prop_map(|(from, to)| Operation::DroppedRename { from, to }),
    ]
}

fn of_handles() -> impl Strategy<Value = Operation> {
    prop_oneof![
        8 => (0..SLOTS, offset(), length()).prop_map(|(slot, offset, length)| Operation::Read { slot, offset, length }),
        10 => (0..SLOTS, chunks()).prop_map(|(slot, chunks)| Operation::Append { slot, chunks }),
        2 => (0..SLOTS).prop_map(Operation::Length),
        4 => (0..SLOTS, 0..2_000_u64).prop_map(|(slot, length)| Operation::Truncate { slot, length }),
        1 => (0..SLOTS).prop_map(Operation::Sync),
        2 => (0..SLOTS).prop_map(Operation::Close),
        1 => (0..SLOTS, chunks()).prop_map(|(slot, chunks)| Operation::DroppedAppend { slot, chunks }),
        1 => (0..SLOTS, 0..2_000_u64).prop_map(|(slot, length)| Operation::DroppedTruncate { slot, length }),
        1 => (0..SLOTS).prop_map(Operation::DroppedSync),
    ]
}

fn on_the_real_disk(runtime: &Runtime, operations: &[Operation]) -> Vec<Answer> {
    let folder = tempfile::tempdir().unwrap();
    runtime.block_on(async { perform(RealWorld::new().disk(), folder.path(), operations).await })
}

fn on_the_sealed_disk(operations: &[Operation]) -> Vec<Answer> {
    let operations = operations.to_vec();
    let run = run_sealed(1, async move |simulator: Simulator| {
        let world = probe(&simulator, 1);
        world.disk().create_dir(path("/root")).await.unwrap();
        perform(world.disk(), path("/root"), &operations).await
    });
    run.value
}

fn on_the_solo_disk(operations: &[Operation]) -> Vec<Answer> {
    SoloMachine::new(DiskSettings::default(), 1).run(1, |world| async move {
        world.disk().create_dir(Path::new("/root")).await.unwrap();
        perform(world.disk(), Path::new("/root"), operations).await
    })
}

fn first_difference(world: &str, operations: &[Operation], real: &[Answer], simulated: &[Answer]) -> Option<String> {
    let mut pairs = real.iter().zip(simulated).enumerate();
    let (index, (real, simulated)) = pairs.find(|(_, (real, simulated))| real != simulated)?;
    let brief = |answer| format!("{answer:?}").chars().take(200).collect::<String>();
    let (call, real, simulated) = (&operations[index], brief(real), brief(simulated));
    Some(format!("call {index}, {call:?}: the real disk gives {real}, the {world} one {simulated}"))
}

/// A runtime whose single I/O thread makes every call wait for those before it, dropped ones as well.
fn runtime_with_one_io_thread() -> Runtime {
    Builder::new_current_thread().enable_all().max_blocking_threads(1).build().unwrap()
}

#[test]
fn the_same_calls_give_the_same_answers_on_the_real_disk_and_on_both_simulated_ones() {
    let runtime = runtime_with_one_io_thread();
    let asked = std::env::var_os("PROPTEST_CASES").is_some();
    let config = Config { failure_persistence: None, ..Config::default() };
    let cases = if std::env::var_os("THOROUGH").is_some() { SEQUENCES } else { SEQUENCES / 4 };
    let config = if asked { config } else { Config { cases, ..config } };
    let mut runner = TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let seen = std::cell::RefCell::new(std::collections::BTreeMap::<String, u64>::new());
    let sequences = vec(prop_oneof![of_names(), of_handles()], 0..=2 * CALLS);
    let held = runner.run(&sequences, |operations| {
        let real = on_the_real_disk(&runtime, &operations);
        let found = [("sealed", on_the_sealed_disk(&operations)), ("solo", on_the_solo_disk(&operations))];
        for (world, answers) in found {
            if let Some(difference) = first_difference(world, &operations, &real, &answers) {
                return Err(TestCaseError::fail(difference));
            }
        }
        for (operation, answer) in operations.iter().zip(&real) {
            *seen.borrow_mut().entry(kind_of(operation, answer)).or_insert(0) += 1;
        }
        Ok(())
    });
    held.unwrap_or_else(|failure| panic!("{failure}"));
    let seen = seen.into_inner();
    for (call, errors) in MET {
        assert!(seen.contains_key(call), "no sequence covered {call}: {seen:#?}");
        for error in errors {
            assert!(seen.contains_key(&format!("{call} {error}")), "no sequence covered {call} {error}: {seen:#?}");
        }
    }
}

/// Describes a call and its result.
fn kind_of(operation: &Operation, answer: &Answer) -> String {
    let word = |text: String| text.chars().take_while(|char| char.is_alphanumeric()).collect::<String>();
    match answer {
        Answer::Refused(kind) => format!("{} {kind:?}", word(format!("{operation:?}"))),
        Answer::NotCalled => format!("{} NotCalled", word(format!("{operation:?}"))),
        _ => word(format!("{operation:?}")),
    }
}

/// Every call, and every error that it can return without a crash, a full disk or missing permissions.
const MET: [(&str, &[&str]); 21] = [
    ("Create", &["NotFound", "AlreadyExists", "NotADirectory"]),
    ("Open", &["NotFound", "IsADirectory", "NotADirectory"]),
    ("Rename", &["NotFound", "IsADirectory", "NotADirectory"]),
    ("Link", &["NotFound", "AlreadyExists", "IsADirectory", "NotADirectory"]),
    ("Remove", &["NotFound", "IsADirectory", "NotADirectory"]),
    ("CreateDir", &["NotFound", "AlreadyExists", "NotADirectory"]),
    ("List", &["NotFound", "NotADirectory"]),
    ("SyncDir", &["NotFound", "NotADirectory"]),
    ("Space", &["NotFound", "NotADirectory"]),
    ("Lock", &["NotFound", "IsADirectory", "NotADirectory", "Locked"]),
    ("Unlock", &["NotCalled"]),
    ("Close", &[]),
    ("Read", &["NotCalled"]),
    ("Append", &["ReadOnly", "NotCalled"]),
    ("Length", &[]),
    ("Truncate", &["InputOutput", "ReadOnly"]),
    ("Sync", &["ReadOnly"]),
    ("DroppedAppend", &["NotCalled"]),
    ("DroppedTruncate", &[]),
    ("DroppedSync", &[]),
    ("DroppedRename", &[]),
];
