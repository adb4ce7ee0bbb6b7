//! Cluster metadata, replicated with Raft: members, partition placement by epoch, keyspaces and settings.
//!
//! ```text
//!   group        the node's handle, the task that runs its member, and forwarding to the leader
//!   member       drives Raft, storage and the state machine in the required order
//!   store        durable state, in a separate engine        steps        writes larger than one batch
//!   state        commands and their preconditions           table        named documents, with a hash of them all
//!   outcome      command results, as codes                  check        validation of a loaded table
//!   records      shared data types                          voters       choice of voters and learners
//!   disks        disk replacement                           rebalance    partition moves
//!   keyspaces    keyspace commands and catalog              kinds        data models, indexes and schemas
//!   migrations   document migrations                        version      the cluster version
//!   handover     pending sources and accepted losses        replication  replication factor changes
//!   stored_text  frozen text of stored results              error_codes  error codes of rejections
//!   principals   users, their grants and token digests      command      commands, requests and responses
//!   succession   the cluster id, and recovery               shrink       removal of dead or needed nodes
//!   internal     the keyspaces of transactions, change feeds and unique indexes
//!   tables       the definitions of DynamoDB tables
//! ```
//!
//! The consensus algorithm is in `raft`, which treats commands as opaque bytes.

mod acknowledged;
mod check;
#[doc(hidden)]
pub mod command;
mod comparison;
mod disks;
mod error_codes;
mod gates;
mod group;
mod handover;
mod internal;
mod keyspaces;
mod kinds;
mod listened;
mod member;
mod migrations;
mod outcome;
mod principals;
mod rebalance;
mod records;
mod replication;
mod shrink;
mod state;
mod steps;
mod store;
mod stored_text;
mod succession;
mod table;
mod tables;
mod version;
mod voters;
mod zones;

pub(crate) use disks::Started;
pub use group::{Group, View};
pub(crate) use handover::{PLACEMENT_PREFIX, SetSources};
pub use internal::{Feed, Uniqueness};
pub(crate) use internal::{INTERNAL_MODEL, TRANSACTIONS, Tracking, UniqueIndex, is_internal};
pub use keyspaces::Keyspaces;
pub use kinds::{Index, KeyspaceSchema, Kind};
pub(crate) use member::{Clearance, ConfiguredNodes, Ties};
pub(crate) use migrations::MigrationOrigin;
pub use migrations::{Migration, MigrationStep, Turn};
pub use outcome::{Done, Refused};
pub use principals::PRINCIPAL_PREFIX;
pub use rebalance::{Planned, PlannedNode};
pub use records::{
    Answer, Balance, Change, Conflict, ExpectedSetting, Founding, GroupStatus, Keyspace, Member, PeerIdentity, Plan,
    Setting,
};
pub(crate) use replication::TARGETS;
pub use state::{Diverged, Metadata};
pub(crate) use state::{Rejection, placement};
pub use store::OpenError;
pub(crate) use store::{FOLDER, mark_restored};
pub use table::Unreadable;
pub(crate) use tables::TABLE_MODEL;
pub use tables::TableDefinition;
pub use version::CLUSTER_VERSION;

pub use crate::compat::metadata::{Applied, Command, NotDone, Proposal, Reply, Request, Stranger};
