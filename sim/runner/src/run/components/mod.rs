//! Tests parts of the node alone, for `components`. A part's own interface reaches in microseconds what a cluster seldom does.
//!
//! | `components` | what runs | faults |
//! |---|---|---|
//! | `engine` | a second engine in the process of n1, driven through its whole interface (`storage`) | those of n1 |
//! | `raft` | bare Raft state machines, as in `storm consensus` | their own, drawn from the seed |

mod storage;

use std::sync::Arc;

use cluster::world::NodeId;
use engine::world::{Rng, invariant, observer};
use reports::facts::{ExpectationFact, Held};

use self::storage::Storage;
use super::nodes::{Cluster, LOOK_MICROS};
use crate::consensus::walk;
use crate::scenario::{Component, Scenario};
use crate::world::Simulator;

/// How many executions of a Raft group a run has.
const WALKS: u64 = 20;

/// How long the engine may take for its last calls, once the cluster has settled.
const FINISH_MICROS: u64 = 60_000_000;

/// What the components did. A wrong answer is reported as a violated invariant.
#[derive(Debug, Clone, Default)]
pub(super) struct Outcome {
    /// Calls of the engine, and executions of a Raft group.
    examined: u64,
    hangs: bool,
}

pub(super) struct Components {
    storage: Option<Arc<Storage>>,
    walks: u64,
}

pub(super) fn begin(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, zero: u64) -> Components {
    let storage = plan.components.contains(&Component::Engine).then(|| {
        let host = cluster.member(NodeId(1));
        let storage = Storage::new(simulator, host.machine.clone(), plan, zero);
        let own = storage.clone();
        host.accompany(Arc::new(move |world| own.start_in(world)));
        storage
    });
    let walks = if plan.components.contains(&Component::Raft) { WALKS } else { 0 };
    let mut rng = simulator.rng("raft executions");
    (0..walks).for_each(|_| invariant("bare Raft state machines are safe, and converge", || walk_once(&mut rng)));
    Components { storage, walks }
}

fn walk_once(rng: &mut Rng) -> Result<(), String> {
    let seed = rng.below(1 << 40);
    // Its probes are not those of the run's nodes.
    let of_run = observer::install(None);
    let walked = walk(seed);
    observer::install(of_run);
    walked.map(drop).map_err(|why| format!("{why}; replay: storm consensus --seeds {seed}..{seed}"))
}

impl Components {
    /// If the cluster is healthy, waits for the engine's last calls, which must succeed.
    pub(super) async fn finish(self, simulator: &Simulator, is_healthy: bool) -> Outcome {
        let Some(storage) = self.storage else { return Outcome { examined: self.walks, hangs: false } };
        let deadline = simulator.now_micros() + FINISH_MICROS;
        if is_healthy {
            storage.ask_to_finish();
            while !storage.is_finished() && simulator.now_micros() < deadline {
                simulator.sleep_micros(LOOK_MICROS).await;
            }
        }
        Outcome { examined: self.walks + storage.calls(), hangs: is_healthy && !storage.is_finished() }
    }
}

/// The verdict row; `None` if the plan has no components.
pub(super) fn judge(plan: &Scenario, Outcome { examined, hangs }: &Outcome) -> Option<ExpectationFact> {
    (!plan.components.is_empty()).then(|| ExpectationFact {
        name: "components".to_string(),
        demanded: "finish".to_string(),
        observed: if *hangs { "hang" } else { "finish" }.to_string(),
        examined: *examined,
        held: if *hangs { Held::No } else { Held::Yes },
        note: if *hangs { "a call of the second engine on n1 never returns" } else { "" }.to_string(),
    })
}
