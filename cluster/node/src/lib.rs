//! A Dynamo-style replicated cluster on top of the storage engine, generic over the I/O abstraction (the world).
//!
//! Modules, from the outside in:
//!
//! ```text
//!   bin/stormglass   the production binary, with real I/O
//!   client           client library                           node        wires the modules below into one node
//!   coordinator      quorum reads and writes                  replica     local row storage; the newest stamp wins
//!   outcome          consistency levels, failures, consistency reports
//!   ring             key -> token -> partition -> nodes       versioning  HLC timestamps (stamps) and rows
//!   replica_set      replica set reconfiguration rules        transfer    streaming to rebuild a replica
//!   repair           anti-entropy repair with Merkle trees    hints       hinted handoff
//!   documents        JSON documents: patches, secondary indexes, schema validation
//!   cells            wide columns: rows, column families, timestamped versions
//!   register         linearizable registers with compare-and-set (CASPaxos)
//!   metadata         members, placement and keyspaces         presence    failure detector (SWIM)
//!   raft             Raft as a pure state machine
//!   rpc              reply matching, deduplication            wire        message formats
//!   embedded         the engine without a cluster             world       adds the network to the I/O abstraction
//!   healing          rebuilds the range of a corrupt block    maintenance online compaction and scrubbing
//!   backup           backs up a node's rows and metadata      restore     loads a backup into a running cluster
//!   config, text, limits, metrics, status, hot (hot keys and partitions)
//! ```
//!
//! The path of one write: `client` → `wire` → `node` (drops duplicates) → `coordinator` stamps it and sends it to all N replicas of the
//! key's partition → `replica` on each: read, compare stamps, one conditional batch → engine: WAL, sync, memtable → W
//! acknowledgements → `ClientReply` with a consistency report.
//!
//! The path of one read: the same route to all N replicas → the newest of R responses → written back until max(majority,
//! N - R + 1) replicas hold it → `ClientReply` → read repair of replicas that responded late with a stale version.
//!
//! Only `world/real` uses real clocks, files, sockets, threads or entropy. The crate does not depend on the simulator.

#![warn(missing_docs, unreachable_pub)]

pub mod backup;
pub mod client;
pub mod config;
pub mod coordinator;
pub mod embedded;
mod healing;
mod hints;
pub mod maintenance;
pub mod metadata;
mod model;
pub mod node;
mod presence;
mod protocol;
pub mod raft;
mod register;
mod repair;
pub mod replica;
pub mod restore;
mod telemetry;
pub mod text;
pub mod transfer;
pub mod world;

pub use model::{cells, documents, limits, versioning};
use protocol::rpc;
pub use protocol::{outcome, replica_set, ring, wire};
use telemetry::{hot, status};
pub use telemetry::{metrics, system};
