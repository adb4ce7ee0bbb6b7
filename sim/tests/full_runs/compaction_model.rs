//! The compaction model conserves keys and bytes, and stays within the published bounds.

use sim::amplify::steady::{Steady, point_miss, point_miss_optimum, steady, strategies};
use sim::amplify::{Config, facts};

#[track_caller]
fn assert_each_key_is_stored_once(config: &str) {
    let config = Config::parse(config).expect("the config is valid");
    let facts = facts(&config, String::new(), None).expect("the engine runs");
    let space = facts.levels.iter().map(|level| level.bytes).sum::<u64>() as f64 / facts.live_bytes as f64;
    assert!((0.9999..1.02).contains(&space), "{space}");
}

#[test]
fn merges_lose_no_keys_when_compaction_falls_behind() {
    assert_each_key_is_stored_once(
        "workload: { keys: 40k, value_bytes: 6000, rate: 8k }\n\
         engine: { memtable: 150KB, strategy: { kind: leveled, base_bytes: 300KB, table_bytes: 40KB } }\n\
         disk: { rate: 70MB }",
    );
}

#[test]
fn the_keys_of_the_last_memtable_take_space_too() {
    let config = "workload: { keys: 1500, value_bytes: 1000 }\nengine: { memtable: 1MiB }";
    assert_each_key_is_stored_once(config);
    assert_each_key_is_stored_once(&format!("{config}\ndisk: {{ rate: 100MB }}"));
}

#[test]
fn space_amplification_stays_within_the_bound_of_dynamic_level_sizes() {
    for (fanout, leveled, lazy) in [(4, 1.331, 1.246), (10, 1.110, 1.090)] {
        let bound = fanout as f64 / (fanout as f64 - 1.0);
        for ((name, strategy), golden) in strategies(fanout).into_iter().zip([leveled, lazy]) {
            let Steady { space_most, .. } = steady(strategy, 1_000, 4);
            assert!(space_most <= bound, "{name}, {fanout}: {space_most}");
            assert!((space_most - golden).abs() < 0.001, "{name}, {fanout}: {space_most} instead of {golden}");
        }
    }
}

#[test]
fn filter_memory_divided_by_the_engine_costs_absent_keys_the_optimum_of_monkey() {
    // exp(-10 ln²2) T^(T/(T-1)) / (T-1) Z^((T-1)/T) K^(1/T), by hand.
    for (fanout, runs, golden) in
        [(10, (1, 1), 0.01176), (10, (9, 9), 0.10581), (10, (9, 1), 0.01465), (4, (1, 1), 0.01734)]
    {
        let (divided, optimum) = (point_miss(fanout, 8, runs, 10), point_miss_optimum(fanout, runs, 10));
        assert!((optimum / golden - 1.0).abs() < 0.001, "{fanout} {runs:?}: {optimum}");
        assert!((divided / golden - 1.0).abs() < 0.01, "{fanout} {runs:?}: {divided}");
    }
}
