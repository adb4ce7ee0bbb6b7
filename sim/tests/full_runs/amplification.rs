//! Compares the model with the engine on a data set small enough for a test. `storm amplify --against engine`
//! uses more data and more strategies.

use engine::compaction::{Strategy, Tiered};
use sim::amplify::compare::{Case, cases, compare};
use sim::amplify::{Config, Distribution, Habits, Load, Workload, facts, odds};

#[test]
fn the_same_config_gives_the_same_report_and_the_same_odds_byte_for_byte() {
    let text = "workload: { keys: 1M, overwrites: 1M, distribution: { zipf: 0.99 }, rate: 50k }\n\
                engine: { memtable: 1MiB, strategy: { kind: leveled, base_bytes: 4194304, table_bytes: 1048576 } }\n\
                disk: { rate: 60MB, burst: { every: 20s, for: 5s, times: 4 }, day: { times: 2 } }";
    let report = || {
        let config = Config::parse(text).expect("the config is valid");
        let facts = facts(&config, "storm amplify".to_string(), None).expect("the engine runs");
        let odds = odds(&config, 2, &|_, _| ()).expect("the engine runs");
        assert!(odds[0].seeds == 2 && facts.budget.is_some());
        (
            serde_json::to_string(&facts).expect("it serializes to JSON"),
            serde_json::to_string(&odds).expect("it serializes to JSON"),
        )
    };
    assert_eq!(report(), report());
}

#[test]
fn what_the_model_writes_and_keeps_is_what_the_engine_does() {
    let workload = Workload {
        keys: 10_000,
        load: Load::Random,
        overwrites: 30_000,
        distribution: Distribution::Zipf { exponent: 0.99 },
        habits: Habits::default(),
        key_bytes: 16,
        value_bytes: 100,
        rate: 1_000,
        lives_micros: None,
    };
    let strategy = Strategy::Tiered(Tiered { runs: 4, table_bytes: 128 << 10, ..Tiered::default() });
    let case = Case { strategy_name: "tiered", workload_name: "zipf", strategy, workload };
    let compared = compare(&case, 1).expect("the engine runs");
    let off = (compared.writes_off(), compared.space_off());
    assert!(off.0.abs() < 0.1 && off.1.abs() < 0.1, "{off:?}: {compared:?}");
}

/// A model that runs one compaction at a time writes 15% too little here.
#[test]
fn the_model_counts_what_concurrent_compactions_add() {
    let is_wanted = |case: &Case| (case.strategy_name, case.workload_name) == ("leveled 10", "uniform");
    let case = cases().into_iter().find(is_wanted).expect("the case is validated");
    let compared = compare(&case, 1).expect("the engine runs");
    assert!(compared.write_amplification.1 > 11.0 && compared.writes_off().abs() < 0.1, "{compared:?}");
}
