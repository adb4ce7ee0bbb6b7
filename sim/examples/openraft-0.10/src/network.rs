//! openraft's network traits on the simulator's messages.
//!
//! With the setting `pipeline`, several requests to append are in flight at once.

use std::time::Duration;

use futures::future::{BoxFuture, ready};
use futures::stream::BoxStream;
use futures::{Stream, StreamExt as _};
use openraft10::errors::{NetworkError, RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft10::network::RPCOption;
use openraft10::raft::{
    AppendEntriesRequest, AppendError, AppendResult, ConflictHint, SnapshotResponse, TransferLeaderRequest,
    TransferLeaderResponse, VoteRequest, VoteResponse,
};
use openraft10::{AnyError, EmptyNode, LinearizerOption, Raft, RaftNetworkFactory, RaftNetworkV2, ReadPolicy};
use raft_parts::{Registers, Requests};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use stormglass_harness::setting;

use crate::store::Store;
use crate::types::{LogId, Snapshot, Types, Vote};

/// The name of each kind of frame.
pub const KINDS: [&str; 7] =
    ["reply", "append entries", "install snapshot", "vote", "pre-vote", "transfer leader", "read index"];
const APPEND: u8 = 1;
const SNAPSHOT: u8 = 2;
const VOTE: u8 = 3;
const PRE_VOTE: u8 = 4;
const TRANSFER: u8 = 5;
pub const READ_INDEX: u8 = 6;

type Replied<T> = Result<T, RPCError<Types>>;

/// An `AppendResult`, which has no serialization of its own.
#[derive(Serialize, Deserialize)]
enum Appended {
    Through(Option<LogId>),
    Conflict(LogId, Option<Vec<LogId>>),
    HigherVote(Vote),
}

impl Appended {
    fn of(result: AppendResult<Types>) -> Self {
        match result {
            Ok(id) => Self::Through(id),
            Err(AppendError::Conflict { log_id, hint }) => Self::Conflict(log_id, hint.map(|hint| hint.log_ids)),
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote),
        }
    }

    fn result(self) -> AppendResult<Types> {
        match self {
            Self::Through(id) => Ok(id),
            Self::Conflict(log_id, hint) => Err(AppendError::Conflict { log_id, hint: hint.map(ConflictHint::new) }),
            Self::HigherVote(vote) => Err(AppendError::HigherVote(vote)),
        }
    }
}

/// Handles all incoming frames. A node that has shut down answers `None`.
pub async fn serve(requests: Requests, raft: Raft<Types, Store>) {
    loop {
        let request = requests.next().await;
        let raft = raft.clone();
        tokio::spawn(async move {
            match request.kind() {
                APPEND if setting("append_as_stream") => {
                    let mut results = Box::pin(raft.stream_append(futures::stream::iter([request.body()])));
                    request.reply(results.next().await.and_then(Result::ok).map(Appended::of));
                }
                APPEND => request.reply(raft.append_entries(request.body()).await.ok().map(Appended::of)),
                SNAPSHOT => {
                    let (vote, meta, snapshot) = request.body();
                    request.reply(raft.install_full_snapshot(vote, Snapshot { meta, snapshot }).await.ok());
                }
                VOTE => request.reply(raft.vote(request.body()).await.ok()),
                PRE_VOTE => request.reply(raft.pre_vote(request.body()).await.ok()),
                READ_INDEX => {
                    let linearizer = raft.get_read_linearizer(read_option(request.body())).await.ok();
                    request.reply(linearizer.map(|it| (*it.noop_log_id(), it.committed().copied())));
                }
                _ => request.reply(raft.handle_transfer_leader(request.body()).await.ok()),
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
    fn call<T: DeserializeOwned, R: Serialize>(
        &self,
        kind: u8,
        request: R,
        option: &RPCOption,
    ) -> impl Future<Output = Replied<T>> + use<T, R> {
        // The timeout of a heartbeat is its interval, which slow links exceed.
        let limit = option.soft_ttl().max(Duration::from_millis(200));
        let reply = tokio::time::timeout(limit, self.requests.call::<Option<T>, R>(self.target, kind, request));
        async move {
            let reply = reply.await.map_err(|elapsed| NetworkError::new(&elapsed))?;
            Ok(reply.ok_or_else(|| Unreachable::new(&AnyError::error("it has shut down")))?)
        }
    }
}

impl RaftNetworkFactory<Types> for Network {
    type Network = Connection;

    async fn new_client(&mut self, target: u64, _: &EmptyNode) -> Connection {
        Connection { requests: self.0.clone(), target }
    }
}

impl RaftNetworkV2<Types> for Connection {
    type SnapshotData = Registers;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        option: RPCOption,
    ) -> Replied<AppendResult<Types>> {
        self.call(APPEND, request, &option).await.map(Appended::result)
    }

    fn stream_append<'s, S: Stream<Item = AppendEntriesRequest<Types>> + Send + Unpin + 'static>(
        &'s mut self,
        requests: S,
        option: RPCOption,
    ) -> BoxFuture<'s, Replied<BoxStream<'s, Replied<AppendResult<Types>>>>> {
        let replies = requests.map(move |request| self.call(APPEND, request, &option)).buffered(setting("pipeline"));
        // The stream ends with its first error.
        let replies = futures::stream::unfold(Some(Box::pin(replies.enumerate())), |replies| async {
            let mut replies = replies?;
            let reply = match replies.next().await? {
                // openraft requires a stream to keep its order.
                (1.., Ok(Appended::Conflict(..))) if setting::<usize>("pipeline") > 1 => {
                    Err(NetworkError::new(&AnyError::error("it overtook another request")).into())
                }
                (_, reply) => reply.map(Appended::result),
            };
            let rest = matches!(reply, Ok(Ok(_))).then_some(replies);
            Some((reply, rest))
        });
        Box::pin(ready(Ok(replies.boxed())))
    }

    async fn vote(&mut self, request: VoteRequest<Types>, option: RPCOption) -> Replied<VoteResponse<Types>> {
        self.call(VOTE, request, &option).await
    }

    async fn pre_vote(&mut self, request: VoteRequest<Types>, option: RPCOption) -> Replied<VoteResponse<Types>> {
        self.call(PRE_VOTE, request, &option).await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        Snapshot { meta, snapshot }: Snapshot,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        Ok(self.call(SNAPSHOT, (vote, meta, snapshot), &option).await?)
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Replied<TransferLeaderResponse<Types>> {
        self.call(TRANSFER, request, &option).await
    }
}

/// How a leader confirms a read, its own or a follower's. `variant` is any number.
pub fn read_option(variant: usize) -> LinearizerOption {
    let uses_lease = variant.is_multiple_of(2) && setting("lease_reads");
    let policy = if uses_lease { ReadPolicy::LeaseRead } else { ReadPolicy::ReadIndex };
    LinearizerOption::from(policy).with_relaxed(setting("relaxed_reads"))
}
