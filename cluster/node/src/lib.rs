//! A node of a Dynamo-style replicated cluster, in any world (the I/O abstraction). It re-exports the packages below it.
//!
//! Modules, from the outside in. Each depends only on those in its own row or below:
//!
//! ```text
//!   entry points   node (wiring), embedded (the engine without a cluster), restore, launcher (nodes as child processes)
//!   requests       service (admission, handlers, replies)
//!   data models    kinds (documents, wide columns, tables)
//!   features       backup, feed, healing, hints, repair: each with its rules, and its worker or handler
//!   background     workers (their trait; streaming, failure detection, timekeeping)
//!   replication    coordinator (quorums; last-write-wins, siblings, CASPaxos, transactions), context (keyspaces, epoch retries),
//!                  replica (local rows), data_model (the trait of kinds)
//!   algorithms     flow (admission, overload), register (CASPaxos); streaming plans, SWIM and rollback detection are in `stormglass-group`
//!   foundations    telemetry, config, documents (schemas), key_locks, relay
//! ```
//!
//! The path of one write: `client` → `node` (drops duplicates) → `service` admits and validates it → `coordinator` timestamps it and sends
//! it to all N replicas of the key's partition → `replica` on each: read, compare timestamps, one conditional batch → engine: WAL, sync,
//! memtable → W acknowledgements → a reply with a consistency report.
//!
//! The path of one read: the same route to R replicas, hedged to the others → the newest of R responses → written back until
//! max(majority, N - R + 1) replicas hold it → the reply → read repair of other replicas that responded with a stale version.
//!
//! Of its own modules, only `launcher` uses the operating system. The crate does not depend on the simulator.

pub mod backup;
pub mod config;
mod context;
pub mod coordinator;
mod data_model;
pub mod documents;
pub mod embedded;
mod feed;
mod flow;
mod healing;
mod hints;
pub mod interceptor;
pub mod key_locks;
mod kinds;
pub mod launcher;
pub mod metadata;
pub mod node;
mod register;
mod relay;
mod repair;
pub mod replica;
pub mod restore;
mod service;
mod startup;
mod telemetry;
pub use stormglass_text as text;
mod workers;
pub mod world;

pub use stormglass_client as client;
use stormglass_group::{swim, witness};
pub use stormglass_group::{transfer, upgrade};
pub use stormglass_metadata::{Feature, replica_set, ring};
pub use stormglass_model::{access, outcome};
pub use stormglass_model::{cells, limits, tables, versioning};
use stormglass_model::{internal_keys, order};
use stormglass_protocol::api;
pub use stormglass_protocol::api::maintenance;
pub use stormglass_protocol::wire;
use stormglass_protocol::{message, rpc};
#[doc(inline)]
pub use stormglass_raft as raft;
use telemetry::{hot, status};
pub use telemetry::{metrics, system, vitals};
