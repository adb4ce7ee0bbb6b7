//! Runs the failure detector (`swim`) and publishes the set of down nodes for request routing.
//!
//! ```text
//!   frames from other nodes ─▶ inbox ─┐
//!   timers, and once a second ────────┴▶ SWIM state machine ─▶ outgoing frames, and the down nodes
//! ```

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, Delivery, Instant, Lane, World};
use tokio::sync::Mutex;
use tokio::sync::mpsc::{Receiver, Sender, channel};

use super::{Next, Worker};
use crate::context::NodeContext;
use crate::interceptor::WorkerKind;
use crate::message::{Header, Message};
use crate::swim::Swim;
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// The inbox capacity. Further messages are dropped, like packet loss.
const INBOX_MAX: usize = 256;

/// The interval between announcements to members not known to be up.
const ANNOUNCE_INTERVAL: Duration = Duration::from_secs(1);

/// The inbox of SWIM messages.
#[derive(Debug)]
pub(crate) struct GossipInbox {
    sender: Sender<Bytes>,
    receiver: Mutex<Receiver<Bytes>>,
}

impl Default for GossipInbox {
    fn default() -> Self {
        let (sender, receiver) = channel(INBOX_MAX);
        Self { sender, receiver: Mutex::new(receiver) }
    }
}

impl GossipInbox {
    pub(crate) fn deliver(&self, message: Bytes) {
        let _ = self.sender.try_send(message);
    }
}

/// See the module.
pub(crate) struct FailureDetector {
    context: Arc<NodeContext>,
    inbox: Arc<GossipInbox>,
    swim: Swim,
    announces_at: Instant,
    logged_down: BTreeSet<NodeId>,
}

impl FailureDetector {
    pub(crate) fn new(context: Arc<NodeContext>, inbox: Arc<GossipInbox>) -> Self {
        let clock = context.world.clock();
        let swim = Swim::new(context.config.node, clock.wall().micros, &mut context.world.rng("presence"));
        Self { announces_at: clock.now(), context, inbox, swim, logged_down: BTreeSet::new() }
    }
}

impl Worker for FailureDetector {
    const KIND: WorkerKind = WorkerKind::FailureDetector;

    async fn step(&mut self) -> Next {
        let Self { context, inbox, swim, announces_at, logged_down } = self;
        let clock = context.world.clock();
        let mut inbox = inbox.receiver.lock().await;
        let wakes_at = swim.wakes_at().map_or(*announces_at, |wakes_at| wakes_at.min(*announces_at));
        let received = tokio::select! {
            biased;
            received = inbox.recv() => received,
            () = clock.sleep_until(wakes_at) => None,
        };
        let now = clock.now();
        let mut send = received.map_or(Vec::new(), |received| swim.hear(&received, now));
        send.extend(swim.wake(now));
        if now >= *announces_at {
            *announces_at = now + ANNOUNCE_INTERVAL;
            send.extend(swim.greet(context.coordinator().placement().members(), now));
        }
        context.down.set(swim.gone(), now);
        let down = BTreeSet::clone(&context.down.load());
        down.difference(logged_down).for_each(|node| tracing::warn!("{node} is down"));
        logged_down.difference(&down).for_each(|node| tracing::info!("{node} is no longer marked as down"));
        *logged_down = down;
        let header = Header::new(0, context.cluster_and_epoch());
        for (node, said) in send {
            let frame = Message::Gossip(said).encode(header);
            context.world.network().send_with(Peer::Node(node), frame, Delivery::new(Lane::Control));
        }
        Next::Continue
    }
}
