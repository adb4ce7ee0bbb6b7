//! A simulated cluster starts at the version that its scenario names, and reaches the versions of its upgrades.

use sim::scenario::Scenario;

/// The cluster version at the end of a run that passes.
fn final_version(keys: &str, faults: &str) -> String {
    let text = format!(
        "name: a\nabout: b\ncluster: {{ {keys} }}\nworkload: {{ duration: 4s }}\nfaults: [{faults}]\n\
         expect: {{ linearizable: true }}\nat_least: {{ read: 1, write: 1 }}"
    );
    let facts = Scenario::parse("x.yaml", &text).unwrap().run(1).facts;
    assert_eq!(facts.verdict, reports::facts::Verdict::Holds, "{:?}", facts.expectations);
    facts.expectations.into_iter().find(|fact| fact.name == "cluster version").unwrap().observed
}

#[test]
fn a_cluster_stays_at_its_version_until_it_is_upgraded() {
    assert_eq!(final_version("version: 5", ""), "5");
    assert_eq!(final_version("version: 5, upgrades: [{ at: 1s, to: 6 }]", ""), "6");
}

#[test]
fn an_upgrade_without_a_quorum_completes_after_healing() {
    let partition = "{ at: 1s, partition: [[n1], [n2], [n3]] }";
    assert_eq!(final_version("version: 5, upgrades: [{ at: 3s }]", partition), "6");
}
