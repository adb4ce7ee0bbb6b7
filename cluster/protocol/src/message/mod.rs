//! The messages between processes, and the frames that carry them.
//!
//! ```text
//!   client or node ──Request──▶ node ──Replica──▶ replica          node ──MetadataRequest──▶ metadata leader ◀──Raft──▶ members
//!                  ◀──Reply───       ◀─ReplicaReply─                    ◀─MetadataResponse──
//! ```
//!
//! A new exchange between nodes is usually a request in `api`, which needs no change here. Decoding treats input as untrusted: a
//! malformed frame, one that needs a newer version or one without a message is an error, never a panic.

mod batch;
mod call;
mod envelope;
mod frame;
mod outdated;
mod replica;

use bytes::Bytes;

pub use self::batch::BATCH_WRITES_MAX;
pub use self::call::{Call, Return};
pub use self::outdated::refuse_outdated_client;
pub use self::replica::{
    CellsRequest, Claim, Digests, IndexRange, Inquiry, KeyRange, ReplicaReply, ReplicaRequest, ScanRequest,
};
use stormglass_metadata::ring::{DATA_KEYSPACE, Placement};

use crate::wire::{
    Acknowledgements, GroupMessage, IdentityReply, Mark, MetadataAsk, MetadataReply, Responder, StateHash,
};

/// What a frame says.
#[derive(Debug, Clone, PartialEq)]
pub enum Message {
    /// From a client, or from another node. The service decodes it once the caller is authenticated.
    Request(Call),
    Reply(Return),
    Replica(ReplicaRequest),
    ReplicaWithDigests(ReplicaRequest, Box<Digests>),
    ReplicaReply(ReplicaReply),
    /// Concurrent writes to one replica, each with its request number. The header has that of the first.
    ReplicaBatch(Vec<(u64, ReplicaRequest)>),
    /// The replies to some writes of a batch.
    ReplicaReplies(Vec<(u64, ReplicaReply)>),
    /// Between members of the metadata group.
    Raft(Box<GroupMessage>, Acknowledgements),
    /// The response to a Raft message that was meant for another cluster or disk.
    Identity(IdentityReply, Responder),
    /// Says that the cluster in the header has a member of the receiver's name. It gets no response.
    MembershipNotice,
    /// To the leader of the metadata group.
    MetadataRequest(MetadataAsk),
    MetadataResponse(MetadataReply),
    /// A SWIM message of the failure detector.
    Gossip(Bytes),
}

/// The state of the sender's metadata, which reveals a forked log (`rpc/lineage.rs`).
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct SenderState {
    pub state: StateHash,
    /// Whether the sender has not heard from the metadata leader recently.
    pub is_detached: bool,
}

/// What a frame says about its sender and its exchange.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Header {
    /// Chosen by the sender of a request, and echoed in the reply.
    pub request: u64,
    /// The sender's cluster id; 0 for none.
    pub cluster: u64,
    /// The sender's placement epoch. Epochs are comparable only within one cluster.
    pub epoch: u64,
    /// The keyspace id and replication factor of a replica request; `None` for the default keyspace.
    pub keyspace: Option<(u32, usize)>,
    pub sender: Option<SenderState>,
    /// With a write or its acknowledgement: how far the sender's own replica has come.
    pub mark: Option<Mark>,
    /// With a replica request: how much longer its sender waits. 0 if that is unknown.
    pub timeout_millis: u32,
    /// With a read: the size of the rows for which its sender has reserved memory. 0 for any.
    pub reply_bytes_max: u32,
}

impl Header {
    pub fn new(request: u64, (cluster, epoch): (u64, u64)) -> Self {
        Self { request, cluster, epoch, ..Self::default() }
    }

    /// The header of a request to a replica of `placement`.
    pub fn to_replica(request: u64, placement: &Placement) -> Self {
        let keyspace = (placement.keyspace() != DATA_KEYSPACE).then(|| (placement.keyspace(), placement.replication()));
        Self { keyspace, ..Self::new(request, (placement.cluster(), placement.epoch())) }
    }

    pub fn with_sender(self, sender: Option<SenderState>) -> Self {
        Self { sender, ..self }
    }
}

#[cfg(test)]
mod tests;
