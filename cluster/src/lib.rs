//! Replication: a Dynamo-style cluster over the storage engine, generic over the world it runs in.
//!
//! The rooms, from the outside in:
//!
//! ```text
//!   bin/stormglass   the production program: wires the real world
//!   node             one node wired out of everything below; client: the other end of its wire
//!   coordinator      asks replicas, decides, reports          replica   one node's rows: newest stamp wins
//!   outcome          levels, failures, reports: what may be said of a request
//!   ring             key -> token -> partition -> nodes       versioning  stamps and rows
//!   replica_set      the rules by which disks take the place of others       transfer   how a new disk is filled
//!   repair           how replicas that have come apart are made equal       hints    what a node that is away has missed
//!   documents        JSON that is changed in part, found by its values, held against a schema
//!   cells            wide columns: rows of families, with versions by time
//!   register         keys whose writes are agreed on: compare-and-set, by CASPaxos
//!   metadata         members, placement, keyspaces: what all agree on            presence which nodes answer at all
//!   raft             a group that agrees on a log, as a pure machine
//!   rpc              matching, deduplication                  wire      the messages
//!   embedded         the engine without a cluster             world     the seam's fourth side: the network
//!   healing          how the range of a corrupt block is rebuilt;  maintenance: online compaction and scrubbing
//!   backup           a node's rows and metadata, copied together      restore   loads a backup into a running cluster
//!   config, text, limits, metrics, status, hot (what is asked for most)
//! ```
//!
//! The path of one write: `client` → `wire` → `node` (first copy?) → `coordinator` stamps it and asks all N replicas of the
//! key's partition → `replica` on each: read, compare stamps, one conditional batch → engine: log, sync, memtable → W
//! acknowledgements → `ClientReply` with its report.
//!
//! The path of one read: the same way to all N replicas → the newest of R answers → written back until max(majority,
//! N - R + 1) replicas hold it → `ClientReply` → replicas that answered late with something older are repaired.
//!
//! What is absent: no clock, file, socket, thread or entropy outside `world/real`; no knowledge of the simulator.

#![warn(missing_docs, unreachable_pub)]

pub mod backup;
pub mod cells;
pub mod client;
pub mod config;
pub mod coordinator;
pub mod documents;
pub mod embedded;
mod healing;
mod hints;
mod hot;
pub mod limits;
pub mod maintenance;
pub mod metadata;
pub mod metrics;
pub mod node;
pub mod outcome;
mod presence;
pub mod raft;
mod register;
mod repair;
pub mod replica;
pub mod replica_set;
pub mod restore;
pub mod ring;
mod rpc;
mod status;
pub mod system;
pub mod text;
pub mod transfer;
pub mod versioning;
pub mod wire;
pub mod world;
