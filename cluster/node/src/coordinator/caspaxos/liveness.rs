//! Tells a dead proposer from a slow network, long before the failure detector does.
//! A silent proposer is probed together with the key's other replicas. It counts as dead only if one of those answers much sooner.

use std::time::Duration;

use stormglass_world::{Clock, Instant, World};

use crate::coordinator::Coordinator;
use crate::message::ReplicaRequest;
use crate::world::NodeId;

/// The longest wait for the proposer after another replica has answered.
const LAG_MAX: Duration = Duration::from_secs(1);

/// Returns once the proposer of `key` seems dead. It looks for a sign of life at every `interval`.
pub(in crate::coordinator) async fn until_dead(
    coordinator: &Coordinator,
    proposer: NodeId,
    key: &[u8],
    interval: Duration,
) {
    let clock = coordinator.world().clock();
    loop {
        let last_reply = coordinator.last_reply_of(proposer);
        let is_silent = || coordinator.last_reply_of(proposer) == last_reply;
        clock.sleep_until(clock.now() + interval).await;
        let probed = clock.now();
        if let Some(answered) = Box::pin(probe_replicas(coordinator, key, interval, is_silent)).await {
            let lag = (3 * answered.saturating_since(probed)).min(LAG_MAX);
            clock.sleep_until((probed + interval).max(answered + lag)).await;
            if is_silent() {
                return;
            }
        }
    }
}

/// When the first replica answered; `None` if the proposer's silence has ended before.
async fn probe_replicas(
    coordinator: &Coordinator,
    key: &[u8],
    interval: Duration,
    is_silent: impl Fn() -> bool,
) -> Option<Instant> {
    let clock = coordinator.world().clock();
    let placement = coordinator.placement();
    let mut replicas = placement.replicas(placement.partition_of(key)).to_vec();
    replicas.retain(|node| *node != coordinator.node());
    let mut exchange = coordinator.exchanges().open();
    while is_silent() {
        let until = clock.now() + interval;
        coordinator.ask(&exchange, &replicas, &ReplicaRequest::Probe, until);
        tokio::select! {
            biased;
            _ = exchange.reply() => return Some(clock.now()),
            () = clock.sleep_until(until) => {}
        }
    }
    None
}
