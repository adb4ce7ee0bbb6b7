//! Long randomized executions of the Raft state machine.

use sim::consensus::{Walked, walk};

#[test]
fn long_executions_keep_raft_safety_and_end_with_one_leader_and_equal_logs() {
    let (seeds, mut all) = (300, Walked::default());
    for seed in 0..seeds {
        let Walked { committed, reads, changes } = walk(seed).unwrap_or_else(|broken| panic!("seed {seed}: {broken}"));
        all = Walked { committed: all.committed + committed, reads: all.reads + reads, changes: all.changes + changes };
    }
    assert!(all.committed > 20 * seeds && all.reads > 5 * seeds && all.changes > seeds, "{all:?}");
}
