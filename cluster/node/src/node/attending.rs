//! Runs the failure detector (`presence`) and publishes the set of down nodes for request routing.
//!
//! ```text
//!   frames from other nodes ─▶ inbox ─┐
//!   timers, and once a second ────────┴▶ SWIM state machine ─▶ outgoing frames, and the down nodes
//! ```

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::world::Clock;
use tokio::sync::Mutex;
use tokio::sync::mpsc::{Receiver, Sender, channel};

use super::Shared;
use crate::presence::Swim;
use crate::wire::{self, Body, Presence};
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// The inbox capacity. Further messages are dropped, like packet loss.
const WAITING_MAX: usize = 256;

/// The interval between announcements to members not known to be up.
const GREETS_EVERY: Duration = Duration::from_secs(1);

/// The inbox of SWIM messages.
#[derive(Debug)]
pub(super) struct Said {
    sender: Sender<Bytes>,
    receiver: Mutex<Receiver<Bytes>>,
}

impl Default for Said {
    fn default() -> Self {
        let (sender, receiver) = channel(WAITING_MAX);
        Self { sender, receiver: Mutex::new(receiver) }
    }
}

impl Said {
    pub(super) fn take(&self, said: Bytes) {
        let _ = self.sender.try_send(said);
    }
}

/// The failure detector's background task.
pub(super) async fn attend<W: ClusterWorld>(shared: Arc<Shared<W>>) {
    let clock = shared.world.clock();
    let mut said = shared.said.receiver.lock().await;
    let mut swim = Swim::new(shared.config.node, clock.wall().micros, &mut shared.world.rng("presence"));
    let mut greets_at = clock.now();
    loop {
        let wakes_at = swim.wakes_at().map_or(greets_at, |wakes_at| wakes_at.min(greets_at));
        let heard = tokio::select! {
            biased;
            heard = said.recv() => heard,
            () = clock.sleep_until(wakes_at) => None,
        };
        let now = clock.now();
        let mut send = heard.map_or(Vec::new(), |heard| swim.hear(&heard, now));
        send.extend(swim.wake(now));
        if now >= greets_at {
            greets_at = now + GREETS_EVERY;
            send.extend(swim.greet(shared.coordinator().placement().members(), now));
        }
        shared.gone.set(swim.gone(), now);
        send.into_iter().for_each(|(node, said)| shared.say(node, said));
    }
}

impl<W: ClusterWorld> Shared<W> {
    fn say(&self, node: NodeId, said: Bytes) {
        let (cluster, epoch) = self.cluster_and_epoch();
        let frame = wire::encode_in(cluster, 0, epoch, Body::Presence(Presence { said }));
        self.world.network().send(Peer::Node(node), frame);
    }
}
