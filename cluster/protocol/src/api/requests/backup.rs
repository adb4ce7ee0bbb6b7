//! The messages of a cluster backup, between the client that drives it and each node.
//!
//! ```text
//!   Checkpoint ─▶ all nodes fix rows and metadata in one epoch ─▶ Copy ─▶ all have their part ─▶ Commit
//! ```
//!
//! Requests are idempotent: the client repeats one to poll.

use std::collections::BTreeMap;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

use super::Payload;
use super::payload::{json_payloads, protobuf_payloads};
use crate::wire::{BackupState, ClientBackup};

protobuf_payloads!(ClientBackup, BackupState, EncodedProgress, HoldRequest, HoldState);
json_payloads!(Box<BackupRequest>, BackupReply);

/// A backup request to a node. Each carries the manifest's id.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub enum BackupRequest {
    #[serde(rename = "backup_checkpoint")]
    Checkpoint { manifest: Box<RawValue> },
    #[serde(rename = "backup_copy")]
    Copy { id: u64 },
    #[serde(rename = "backup_commit")]
    Commit { id: u64 },
}

/// The status of a request on a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum BackupReply {
    Working,
    Done,
    /// The node was not in the manifest's epoch throughout its checkpoint.
    PlacementChanged,
    /// The nodes could not hold their transaction records and feeds until all had their checkpoints.
    HoldLapsed,
    Failed(String),
}

#[derive(Clone, PartialEq, prost::Message)]
struct EncodedProgress {
    /// A [`BackupReply`].
    #[prost(bytes = "bytes", tag = "1")]
    reply: Bytes,
    #[prost(message, required, tag = "2")]
    state: BackupState,
}

impl Payload for (BackupReply, BackupState) {
    fn into_bytes(self) -> Bytes {
        let (reply, state) = self;
        EncodedProgress { reply: reply.into_bytes(), state }.into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let EncodedProgress { reply, state } = Payload::from_bytes(bytes)?;
        Some((Payload::from_bytes(reply)?, state))
    }
}

/// Asks another node how far its checkpoint for this backup has come.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct HoldRequest {
    #[prost(fixed64, tag = "1")]
    pub id: u64,
}

#[derive(Clone, PartialEq, prost::Message)]
pub struct HoldState {
    #[prost(enumeration = "HoldStage", tag = "1")]
    pub stage: i32,
    /// The random id of each hold that the responder knows of, by node number. A node that restarts takes a new hold.
    #[prost(btree_map = "uint32, fixed64", tag = "2")]
    pub holds: BTreeMap<u32, u64>,
}

impl HoldState {
    /// Learns the holds that another node knows of. Returns `false` if some node has taken two.
    pub fn merge(&mut self, other: &Self) -> bool {
        other.holds.iter().all(|(node, hold)| self.holds.entry(*node).or_insert(*hold) == hold)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, prost::Enumeration)]
#[repr(i32)]
pub enum HoldStage {
    NotBegun = 0,
    Begun = 1,
    Holding = 2,
    Checkpointed = 3,
    Failed = 4,
    /// The node knows of no transaction or feed, and takes no hold.
    Unheld = 5,
}
