//! openraft's network traits on the simulator's messages.
//!
//! A request that gets no reply waits for openraft's own timeout.

use std::error::Error;

use openraft::error::{InstallSnapshotError, RPCError, RaftError, RemoteError};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse, VoteRequest,
    VoteResponse,
};
use openraft::{EmptyNode, Raft, RaftNetwork, RaftNetworkFactory};
use raft_parts::Requests;
use serde::Serialize;
use serde::de::DeserializeOwned;
use stormglass_harness::Host;

use crate::Types;

/// The name of each kind of frame.
pub const KINDS: [&str; 5] = ["reply", "append entries", "install snapshot", "vote", "read index"];
const APPEND: u8 = 1;
const SNAPSHOT: u8 = 2;
const VOTE: u8 = 3;
pub const READ_INDEX: u8 = 4;

type Replied<T, E = openraft::error::Infallible> = Result<T, RPCError<u64, EmptyNode, RaftError<u64, E>>>;

/// Handles all incoming frames.
pub async fn serve(host: Host, requests: Requests, raft: Raft<Types>) {
    loop {
        let request = requests.next().await;
        let raft = raft.clone();
        host.spawn(async move {
            match request.kind() {
                APPEND => request.reply(raft.append_entries(request.body()).await),
                SNAPSHOT => request.reply(raft.install_snapshot(request.body()).await),
                READ_INDEX => request.reply(raft.get_read_log_id().await.ok().map(|(needed, _)| needed)),
                _ => request.reply(raft.vote(request.body()).await),
            }
        });
    }
}

pub struct Network(pub Requests);

pub struct Connection {
    requests: Requests,
    target: u64,
}

impl Connection {
    #[expect(clippy::result_large_err, reason = "the error is openraft's")]
    async fn call<T: DeserializeOwned, E: Error + DeserializeOwned>(
        &self,
        kind: u8,
        request: impl Serialize,
    ) -> Replied<T, E> {
        let result: Result<T, _> = self.requests.call(self.target, kind, request).await;
        result.map_err(|error| RPCError::RemoteError(RemoteError::new(self.target, error)))
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, _: &EmptyNode) -> Connection {
        Connection { requests: self.0.clone(), target }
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
