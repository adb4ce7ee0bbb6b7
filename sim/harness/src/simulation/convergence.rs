//! The check over all nodes' states, after the faults have healed.
//!
//! The states are collected again and again, until the workload accepts them or the time for recovery is over.

use serde_json::Value;

use super::clients::{Clients, RECOVERY_MICROS};
use super::locked;
use crate::host::ViolationKind;
use crate::system::{System, Workload};

const PAUSE_MICROS_MIN: u64 = 100_000;
const PAUSE_MICROS_MAX: u64 = 2_000_000;

pub(super) async fn check<S: System, W: Workload<S>>(clients: &Clients<S, W>) {
    let simulator = &clients.run.simulator;
    let (deadline, mut pause) = (simulator.now_micros() + RECOVERY_MICROS, PAUSE_MICROS_MIN);
    let reason = loop {
        let states = tokio::select! {
            biased;
            states = collect(clients) => states,
            () = simulator.sleep_micros(RECOVERY_MICROS) => Err("`Workload::state` does not return".to_string()),
        };
        if states.as_ref().is_ok_and(|states| states.iter().all(Value::is_null)) {
            locked(&clients.record).has_no_states = true;
            return;
        }
        locked(&clients.record).states_checked = clients.run.nodes.len() as u64;
        match states.and_then(|states| clients.workload.check(&states)) {
            Ok(()) => return,
            Err(reason) if simulator.now_micros() >= deadline => break reason,
            Err(_) => simulator.sleep_micros(pause).await,
        }
        pause = PAUSE_MICROS_MAX.min(2 * pause);
    };
    let sentence = format!("the nodes have not converged a minute after all faults healed: {reason}");
    clients.run.fail(ViolationKind::NoConvergence, sentence);
}

async fn collect<S: System, W: Workload<S>>(clients: &Clients<S, W>) -> Result<Vec<Value>, String> {
    let mut states = Vec::new();
    for node in &clients.run.nodes {
        let (serving, workload) =
            (clients.nodes.serving(*node).ok_or(format!("{node} is down"))?, clients.workload.clone());
        let state = serving.call(async move |node| workload.state(&node).await).await;
        states.push(state.map_err(|error| format!("{node} has no state: {}", error.message))?);
    }
    Ok(states)
}
