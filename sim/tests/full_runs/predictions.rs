//! Compares the write stalls that `storm amplify` predicts on a slow disk with the real engine, using two configs and
//! their library scenarios.

use std::path::Path;

use cluster::world::NodeId;
use reports::amplification::AmplificationFacts;
use reports::facts::Verdict;
use sim::amplify::{Config, facts};
use sim::scenario::{Fault, Scenario};

/// The prediction for a config, after checking that its scenario matches it and passes.
#[track_caller]
fn foretold(config: &str, scenario: &str) -> AmplificationFacts {
    let house = Path::new(env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(house.join("amplify").join(config)).expect("the config file exists");
    let config = Config::parse(&text).expect("the config is valid");
    let plan = Scenario::load(&house.join("../scenarios").join(scenario)).expect("a scenario");
    let (options, workload) = (plan.engine_options(NodeId(1)), &plan.workload);
    assert_eq!((&config.strategy, config.memtable_bytes), (&options.strategy, options.memtable_bytes as u64));
    assert_eq!(config.compaction_jobs, options.compaction_jobs);
    let writes = workload.operations_per_second * workload.duration_micros / 1_000_000;
    assert_eq!((config.workload.rate, config.workload.writes()), (workload.operations_per_second, writes));
    assert_eq!(
        (config.workload.keys, config.workload.value_bytes as u32),
        (u64::from(workload.key_count), workload.value_bytes_most)
    );
    let disk = config.pace.as_ref().expect("the config has a disk").disk_bytes_per_second;
    let throttled =
        |action: &Fault| matches!(action, Fault::ThrottledDisk { bytes_per_second, .. } if *bytes_per_second == disk);
    assert!(
        plan.faults.iter().any(|fault| throttled(&fault.action)),
        "the config and the scenario have different disks"
    );
    assert_eq!(plan.run(plan.seed).facts.verdict, Verdict::Holds, "{scenario}");
    facts(&config, String::new(), None).expect("the engine can be measured")
}

#[test]
#[ignore = "slow"]
fn writes_stall_as_predicted_and_the_first_suggested_change_helps() {
    let leveled = foretold("leveled-on-a-slow-disk.yaml", "compaction-leveled-slow-disk.yaml");
    assert_eq!(leveled.changes[0].change, "tiered compaction");
    let held_back = |facts: &AmplificationFacts| facts.budget.as_ref().map(|budget| budget.held_back_seconds > 0.0);
    assert_eq!(held_back(&leveled), Some(true));
    let tiered = foretold("tiered-on-a-slow-disk.yaml", "compaction-tiered-slow-disk.yaml");
    assert_eq!(held_back(&tiered), Some(false));
}
