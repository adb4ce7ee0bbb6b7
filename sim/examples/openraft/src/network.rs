//! openraft's network traits on the simulator's messages, as JSON. A request that gets no reply waits for openraft's own timeout.
//!
//! Request numbers start at random, so that a reply to an earlier process of the node matches none.

use std::collections::BTreeMap;
use std::error::Error;
use std::sync::{Arc, Mutex};

use openraft::error::{InstallSnapshotError, RPCError, RaftError, RemoteError};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse, VoteRequest,
    VoteResponse,
};
use openraft::{EmptyNode, Raft, RaftNetwork, RaftNetworkFactory};
use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_harness::{Bytes, Host, NodeId};
use tokio::sync::oneshot;

use crate::{Types, locked};

/// A frame is one of these, a request number and JSON.
pub const KINDS: [&str; 4] = ["append entries", "install snapshot", "vote", "reply"];
const APPEND: u8 = 0;
const SNAPSHOT: u8 = 1;
const VOTE: u8 = 2;
const REPLY: u8 = 3;
const HEADER_BYTES: usize = 9;

type Replied<T, E = openraft::error::Infallible> = Result<T, RPCError<u64, EmptyNode, RaftError<u64, E>>>;

/// The last request number, and the requests that wait.
type Waiting = (u64, BTreeMap<u64, oneshot::Sender<Bytes>>);

#[derive(Clone)]
pub struct Network {
    host: Host,
    waiting: Arc<Mutex<Waiting>>,
}

fn decode<T: DeserializeOwned>(frame: &Bytes) -> T {
    serde_json::from_slice(&frame[HEADER_BYTES..]).expect("frames arrive intact")
}

impl Network {
    pub fn new(host: Host) -> Self {
        Self { waiting: Arc::new(Mutex::new((host.rng("requests").next_u64() / 2, BTreeMap::new()))), host }
    }

    fn send(&self, to: NodeId, kind: u8, number: u64, body: &impl Serialize) {
        let body = serde_json::to_vec(body).expect("a message serializes");
        self.host.send(to, [&[kind][..], &number.to_le_bytes(), &body].concat());
    }

    /// Handles all incoming frames.
    pub async fn serve(self, raft: Raft<Types>) {
        loop {
            let (from, frame) = self.host.recv().await;
            let number = u64::from_le_bytes(*frame[1..].first_chunk().expect("a frame has its header"));
            let (network, raft) = (self.clone(), raft.clone());
            self.host.spawn(async move {
                match frame[0] {
                    APPEND => network.send(from, REPLY, number, &raft.append_entries(decode(&frame)).await),
                    SNAPSHOT => network.send(from, REPLY, number, &raft.install_snapshot(decode(&frame)).await),
                    VOTE => network.send(from, REPLY, number, &raft.vote(decode(&frame)).await),
                    _ => drop(locked(&network.waiting).1.remove(&number).map(|waiting| waiting.send(frame))),
                }
            });
        }
    }
}

pub struct Connection(Network, u64);

impl Connection {
    async fn call<T: DeserializeOwned, E: Error + DeserializeOwned>(
        &self,
        kind: u8,
        request: impl Serialize,
    ) -> Replied<T, E> {
        let (Self(network, target), (sender, reply)) = (self, oneshot::channel());
        {
            let (number, waiting) = &mut *locked(&network.waiting);
            *number += 1;
            waiting.retain(|_, sender| !sender.is_closed());
            waiting.insert(*number, sender);
            network.send(NodeId(*target as u16), kind, *number, &request);
        }
        let result: Result<T, _> = decode(&reply.await.expect("the sender waits for the reply"));
        result.map_err(|error| RPCError::RemoteError(RemoteError::new(*target, error)))
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, _: &EmptyNode) -> Connection {
        Connection(self.clone(), target)
    }
}

impl RaftNetwork<Types> for Connection {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _: RPCOption,
    ) -> Replied<AppendEntriesResponse<u64>> {
        self.call(APPEND, request).await
    }

    async fn install_snapshot(
        &mut self,
        request: InstallSnapshotRequest<Types>,
        _: RPCOption,
    ) -> Replied<InstallSnapshotResponse<u64>, InstallSnapshotError> {
        self.call(SNAPSHOT, request).await
    }

    async fn vote(&mut self, request: VoteRequest<u64>, _: RPCOption) -> Replied<VoteResponse<u64>> {
        self.call(VOTE, request).await
    }
}
