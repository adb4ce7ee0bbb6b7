//! The tasks of a run's faults.
//!
//! A fault that waits for a probe has no task until the probe is hit. Adding one therefore leaves the run unchanged up to that instant.

use std::collections::VecDeque;
use std::future::Future;
use std::sync::Arc;

use parking_lot::Mutex;
use stormglass_runtime::{ProbeTrigger, SimulatedTask, Simulator};
use stormglass_world::TaskHandle as _;

use crate::schedule::Occurrence;

/// See the module.
#[derive(Clone, Default)]
pub struct FaultTasks(Arc<Mutex<Started>>);

#[derive(Default)]
struct Started {
    /// Oldest first.
    tasks: VecDeque<SimulatedTask<()>>,
    /// Whether the faults have been reported. A later one would strike unrecorded.
    is_closed: bool,
}

impl FaultTasks {
    /// Runs `work`, which waits for `fault` and injects it. The workload began at `zero_micros`.
    pub fn start(
        &self,
        simulator: &Simulator,
        fault: &Occurrence,
        zero_micros: u64,
        work: impl Future<Output = ()> + Send + 'static,
    ) {
        let (tasks, own) = (self.clone(), simulator.clone());
        let start = move || {
            let mut started = tasks.0.lock();
            if !started.is_closed {
                started.tasks.push_back(own.spawn(work));
            }
        };
        let Some(((probe, node), when)) = fault.probe().zip(fault.when) else { return start() };
        let from_micros = zero_micros + when.from_micros;
        simulator.on_probe(ProbeTrigger { probe, node, count: when.count, from_micros, fire: Box::new(start) });
    }

    /// Waits until every fault that has begun is healed. No other begins afterwards.
    pub async fn finish(&self) {
        loop {
            let oldest = {
                let mut started = self.0.lock();
                started.is_closed = started.tasks.is_empty();
                started.tasks.pop_front()
            };
            let Some(task) = oldest else { return };
            task.join().await.expect("fault tasks are not cancelled");
        }
    }
}
