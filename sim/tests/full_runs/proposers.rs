//! Requests that a coordinator forwards to a proposer.

use reports::facts::Held;

use super::{row, scenario};

#[test]
fn a_lagging_proposer_uses_the_schema_that_the_client_has_seen() {
    let plan = scenario(
        "cluster: { partitions: 4 }\nmodels: [transactions]\noperator: { backups: false }\n\
         workload: { duration: 3s, rate: 10/s }\n\
         faults: [{ at: 1us, delay: { message: group_append, latency: 30ms } }]\nexpect: { lost_writes: 0 }",
    );
    for seed in 1..=6 {
        let facts = plan.run(seed).facts;
        let models = row(&facts, "reference models");
        assert_eq!(models.held, Held::Yes, "seed {seed}: {}", models.note);
    }
}
