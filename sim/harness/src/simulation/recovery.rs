//! What a system must do once all faults have healed. Each step may take a minute.
//!
//! ```text
//!   every key is read ─▶ all nodes serve ─▶ they converge ─▶ a change succeeds, or custom requests end
//!   with a quiet period, then:  no requests ─▶ they converge ─▶ every key is read
//! ```

use super::clients::{Clients, RECOVERY_MICROS, Session, TIMED_OUT};
use super::{convergence, locked};
use crate::host::ViolationKind;
use crate::system::{Model, Reply, Request, System, Workload};

const RETRY_MICROS: u64 = 50_000;
const START_POLL_MICROS: u64 = 100_000;

/// How many generated requests of a custom workload must end.
const CUSTOM_REQUESTS: u64 = 8;

/// The timeout of the final requests doubles up to this, so that a slow system is not taken for a dead one.
const PATIENCE_MICROS_MAX: u64 = RECOVERY_MICROS / 4;

/// `None` if it has ended early: with a violation, or because too many disks have rotted.
pub(super) async fn check<S: System, W: Workload<S>>(clients: &Clients<S, W>) -> Option<()> {
    let session = &mut clients.session(clients.scenario.clients);
    locked(&clients.record).end_workload();
    let is_readable = read_everything(clients, session).await;
    await_nodes(clients).await?;
    convergence::check(clients).await;
    is_readable?;
    // A system may be read-only, or refuse some keys.
    let changed =
        locked(&clients.record).calls.iter().rfind(|call| call.is_acknowledged()).map(|call| call.operation.key);
    if W::MODEL == Model::Custom {
        for number in 0..CUSTOM_REQUESTS {
            await_answer(clients, session, number).await?;
        }
    } else if let Some(key) = changed {
        insist(clients, session, key, "changed", |_| clients.plain_change()).await?;
    }
    if clients.scenario.quiet_micros == 0 {
        return Some(());
    }
    clients.run.simulator.sleep_micros(clients.scenario.quiet_micros).await;
    convergence::check(clients).await;
    read_everything(clients, session).await
}

/// Reads every key, so that a lost write shows in the history. A queue is drained.
async fn read_everything<S: System, W: Workload<S>>(clients: &Clients<S, W>, session: &mut Session) -> Option<()> {
    for key in 0..clients.scenario.keys {
        // A queue that returns more values than were enqueued has already failed the check.
        let dequeues_max = locked(&clients.record).calls.len();
        for _ in 0..=dequeues_max {
            let reply = insist(clients, session, key, "read", |session| clients.final_request(session, key)).await?;
            if W::MODEL != Model::Queue || reply == Reply::Value(None) {
                break;
            }
        }
        locked(&clients.record).keys_recovered += 1;
    }
    Some(())
}

/// Sends requests until one succeeds.
async fn insist<S: System, W: Workload<S>>(
    clients: &Clients<S, W>,
    session: &mut Session,
    key: u64,
    verb: &str,
    draw: impl Fn(&mut Session) -> Request,
) -> Option<Reply> {
    let Clients { run, nodes, .. } = clients;
    let deadline = run.simulator.now_micros() + RECOVERY_MICROS;
    loop {
        let request = draw(session);
        match clients.call(session, key, request).await {
            Ok(reply) => return Some(reply),
            Err(_) if run.simulator.now_micros() < deadline => {
                extend_timeout(session);
                run.simulator.sleep_micros(RETRY_MICROS).await;
            }
            // No majority of sound copies is left.
            Err(_) if 2 * nodes.rotted().len() >= run.nodes.len() => return None,
            Err(error) => {
                let sentence = format!("k{key} cannot be {verb} although all faults have healed: {}", error.message);
                run.fail(ViolationKind::NoRecovery, sentence);
                return None;
            }
        }
    }
}

fn extend_timeout(session: &mut Session) {
    session.timeout_micros = PATIENCE_MICROS_MAX.min(2 * session.timeout_micros).max(session.timeout_micros);
}

/// Repeats one kind of custom request while it times out. Any error will do, because the system may have a reason to refuse it.
async fn await_answer<S: System, W: Workload<S>>(
    clients: &Clients<S, W>,
    session: &mut Session,
    number: u64,
) -> Option<()> {
    let Clients { run, scenario, .. } = clients;
    let deadline = run.simulator.now_micros() + RECOVERY_MICROS;
    let key = number % scenario.keys;
    while run.simulator.now_micros() < deadline {
        let request =
            clients.draw_request(scenario.clients, key, &mut run.simulator.rng(&format!("last request {number}")));
        if clients.call(session, key, request).await != Err(TIMED_OUT.into())
            || clients.workload.custom_may_wait(request)
        {
            return Some(());
        }
        extend_timeout(session);
    }
    let request = locked(&clients.record).calls.last()?.request_text.clone()?;
    let sentence =
        format!("{request} on k{key} times out although all faults have healed; see CustomWorkload::may_wait");
    run.fail(ViolationKind::NoRecovery, sentence);
    None
}

async fn await_nodes<S: System, W: Workload<S>>(Clients { run, nodes, .. }: &Clients<S, W>) -> Option<()> {
    let deadline = run.simulator.now_micros() + RECOVERY_MICROS;
    let rotted = nodes.rotted();
    while let Some(node) = run.nodes.iter().find(|node| nodes.serving(**node).is_none() && !rotted.contains(node)) {
        if run.simulator.now_micros() >= deadline {
            run.fail(ViolationKind::Start, format!("{node} is still starting although all faults have healed"));
            return None;
        }
        run.simulator.sleep_micros(START_POLL_MICROS).await;
    }
    run.nodes.iter().all(|node| nodes.serving(*node).is_some()).then_some(())
}
