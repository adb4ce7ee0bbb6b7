//! Requests and replies on the simulator's messages. A frame is a kind, a request number and JSON.
//!
//! Request numbers start at random, so that a reply to an earlier process of the node matches none.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_harness::{Bytes, Host, NodeId};
use tokio::sync::oneshot;

use crate::locked;

/// The kind of a reply. Those of requests are the caller's choice.
const REPLY: u8 = 0;
const HEADER_BYTES: usize = 9;

struct Waiting {
    last_number: u64,
    senders: BTreeMap<u64, oneshot::Sender<Bytes>>,
}

#[derive(Clone)]
pub struct Requests {
    host: Host,
    waiting: Arc<Mutex<Waiting>>,
}

/// A request of another node.
pub struct Incoming {
    host: Host,
    from: NodeId,
    frame: Bytes,
}

fn send(host: &Host, to: NodeId, kind: u8, number: u64, body: &impl Serialize) {
    let body = serde_json::to_vec(body).expect("a message serializes");
    host.send(to, [&[kind][..], &number.to_le_bytes(), &body].concat());
}

fn number_of(frame: &Bytes) -> u64 {
    u64::from_le_bytes(*frame[1..].first_chunk().expect("a frame has its header"))
}

fn body_of<T: DeserializeOwned>(frame: &Bytes) -> T {
    serde_json::from_slice(&frame[HEADER_BYTES..]).expect("frames arrive intact")
}

impl Requests {
    pub fn new(host: Host) -> Self {
        let waiting = Waiting { last_number: host.rng("requests").next_u64() / 2, senders: BTreeMap::new() };
        Self { host, waiting: Arc::new(Mutex::new(waiting)) }
    }

    /// Sends a request at once. It has no timeout, and its reply arrives only while `next` is awaited.
    pub fn call<T: DeserializeOwned, R: Serialize>(
        &self,
        to: u64,
        kind: u8,
        request: R,
    ) -> impl Future<Output = T> + use<T, R> {
        let (sender, reply) = oneshot::channel();
        let Waiting { last_number, senders } = &mut *locked(&self.waiting);
        *last_number += 1;
        senders.retain(|_, sender| !sender.is_closed());
        senders.insert(*last_number, sender);
        send(&self.host, NodeId(to as u16), kind, *last_number, &request);
        async move { body_of(&reply.await.expect("the sender waits for the reply")) }
    }

    pub async fn next(&self) -> Incoming {
        loop {
            let (from, frame) = self.host.recv().await;
            if frame[0] != REPLY {
                return Incoming { host: self.host.clone(), from, frame };
            }
            if let Some(sender) = locked(&self.waiting).senders.remove(&number_of(&frame)) {
                drop(sender.send(frame));
            }
        }
    }
}

impl Incoming {
    pub fn kind(&self) -> u8 {
        self.frame[0]
    }

    pub fn body<T: DeserializeOwned>(&self) -> T {
        body_of(&self.frame)
    }

    pub fn reply(&self, body: impl Serialize) {
        send(&self.host, self.from, REPLY, number_of(&self.frame), &body);
    }
}
