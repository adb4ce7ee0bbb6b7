//! Seeded property tests: no trace causes a panic, and no model invents a state.

use std::collections::BTreeSet;

use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{Config, RngSeed};
use stormglass_syscalls::{Disk, FileSystem, History, Model, Sectors, Tree, trace};

use crate::support::{EXT4, POSIX, TORN, escaped, final_states, history, place, replayed};

fn config(cases: u32) -> Config {
    Config { cases, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() }
}

/// A call on a few names and descriptors, reported as successful whether or not it could be.
fn call() -> impl Strategy<Value = String> {
    let name = || select(&["a", "b", "d", "d/a", "d/d", "d/../b", "s", "/r/a", "/proc/self/fd/3"][..]);
    let size = || select(&[0_usize, 1, 300, 512, 700, 4500][..]);
    (0..20, name(), name(), 3..6, size(), size()).prop_map(|(kind, one, other, file, offset, length)| match kind {
        0 | 1 => format!("openat(AT_FDCWD, \"{one}\", O_RDWR|O_CREAT, 0666) = {file}"),
        2 => format!("open(\"{one}\", O_RDWR|O_APPEND|O_DSYNC) = {file}"),
        3 | 4 => format!("write({file}, \"{}\", {length}) = {length}", "w".repeat(length)),
        5 | 6 => format!("pwrite64({file}, \"{}\", {length}, {offset}) = {length}", "p".repeat(length)),
        7 => format!("ftruncate({file}, {length}) = 0"),
        8 => format!("fsync({file}) = 0"),
        9 | 10 => format!("rename(\"{one}\", \"{other}\") = 0"),
        11 => format!("link(\"{one}\", \"{other}\") = 0"),
        12 => format!("symlink(\"{one}\", \"{other}\") = 0"),
        13 => format!("unlink(\"{one}\") = 0"),
        14 => format!("mkdir(\"{one}\", 0777) = 0"),
        15 => format!("fchmod({file}, 0600) = 0"),
        16 => format!("copy_file_range(3, [{offset}], {file}, NULL, {length}, 0) = {length}"),
        17 => format!("fallocate({file}, FALLOC_FL_ZERO_RANGE, {offset}, {length}) = 0"),
        18 => format!(
            "fork() = 8\n8 write({file}, \"t\", 1 <unfinished ...>\nfdatasync({file}) = 0\n8 <... write resumed>) = 1"
        ),
        _ => format!(
            "mmap(NULL, {length}, PROT_READ, MAP_SHARED, {file}, 0) = 0x1000\nmsync(0x1000, {offset}, MS_SYNC) = 0"
        ),
    })
}

const FILES: &[(&str, &str)] = &[("a", "first"), ("d/", "")];

const OPEN: &str = "open(\"a\", O_RDWR) = 3\nopen(\".\", O_RDONLY) = 5\n";

/// A trace of the calls that the replay accepts.
fn accepted(calls: &[String]) -> String {
    calls.iter().fold(OPEN.to_string(), |text, call| {
        let longer = format!("{text}{call}\n");
        if history(FILES, &longer).is_ok() { longer } else { text }
    })
}

fn build_all_states(history: &History) {
    for model in [TORN, Model::new(FileSystem::Ext4, Sectors::Torn)] {
        let disk = Disk::new(history, model);
        for point in disk.crash_points() {
            // Building a state asserts that it loses no durable operation.
            disk.sample(point, 8, 1).iter().for_each(|losses| drop(disk.state(point, &losses)));
        }
    }
}

proptest! {
    #![proptest_config(config(1000))]

    #[test]
    fn a_damaged_trace_is_replayed_or_refused(
        calls in prop::collection::vec(call(), 1..4),
        edits in prop::collection::vec((any::<Index>(), 0..12_usize, "[-0-9x\\\\\"<>(){}\\[\\],=?. \né]{0,4}|9{19}|<unfinished \\.\\.\\.>"), 1..3),
    ) {
        let calls: Vec<String> = calls.iter().map(|call| call.replace("wwww", "").replace("pppp", "")).collect();
        let mut text: Vec<char> = escaped(&format!("{OPEN}{}", calls.join("\n"))).chars().collect();
        for (at, removed, inserted) in edits {
            let at = at.index(text.len());
            text.splice(at..text.len().min(at + removed), inserted.chars());
        }
        let mut history = history(FILES, "").unwrap();
        if trace::parse(&String::from_iter(text)).and_then(|calls| history.replay(&calls, &place())).is_ok() {
            build_all_states(&history);
        }
    }
}

proptest! {
    #![proptest_config(config(100))]

    #[test]
    fn a_sync_leaves_exactly_one_state(calls in prop::collection::vec(call(), 1..16)) {
        let mut history = history(FILES, &accepted(&calls)).unwrap();
        build_all_states(&history);
        replayed(&mut history, "sync() = 0").unwrap();
        for model in [TORN, EXT4] {
            prop_assert!(final_states(&history, model).iter().all(|tree| *tree == history.tree()));
        }
    }

    #[test]
    fn every_ext4_state_is_a_posix_state(calls in prop::collection::vec(call(), 1..8)) {
        // With writes within one sector, there are few enough states to list them all.
        let is_small = |call: &&String| !["512", "700", "4500"].iter().any(|size| call.contains(size));
        let calls: Vec<String> = calls.iter().filter(is_small).map(|call| call.replace("300", "30")).collect();
        let history = history(FILES, &accepted(&calls)).unwrap();
        let hashes = |model| final_states(&history, model).iter().map(Tree::hash).collect::<BTreeSet<_>>();
        prop_assert!(hashes(EXT4).is_subset(&hashes(POSIX)));
    }
}
