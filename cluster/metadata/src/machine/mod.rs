//! Cluster metadata, replicated with Raft: members, partition placement by epoch, keyspaces and settings.
//!
//! ```text
//!   state        commands and their preconditions           table        named documents, with a hash of them all
//!   outcome      command results, as codes                  check        validation of a loaded table
//!   records      shared data types
//!   disks        disk replacement                           rebalance    partition moves
//!   keyspaces    keyspace commands and catalog              kinds        data models, indexes and schemas
//!   migrations   document migrations                        version      the cluster version
//!   handover     pending sources and accepted losses        replication  replication factor changes
//!   stored_text  frozen text of stored results              error_codes  error codes of rejections
//!   principals   users, their grants and token digests      command      commands, requests and responses
//!   succession   the cluster id, and recovery               shrink       removal of dead or needed nodes
//!   internal     the keyspaces of transactions, change feeds and unique indexes
//!   scopes       which keyspaces and partitions an epoch fences
//!   entry        the format of a log entry                  rules        what versions 2 to 5 added
//!   tables       the definitions of DynamoDB tables         partitioners which partition has a key
//! ```
//!
//! The consensus algorithm is in `stormglass-raft`, which treats commands as opaque bytes.

mod check;
mod command;
mod disks;
mod effects;
mod entry;
mod error_codes;
mod following;
mod gates;
mod handover;
mod host_zones;
mod internal;
mod keyspaces;
mod kinds;
mod losses;
mod members;
mod migrations;
mod outcome;
mod partitioners;
mod principals;
#[cfg(test)]
mod random_tests;
mod rebalance;
mod record_factor;
mod records;
#[cfg(test)]
mod released_tests;
mod replication;
mod revocations;
mod rules;
mod scopes;
mod shrink;
mod state;
mod stored_text;
mod succession;
mod table;
mod tables;
mod version;
mod zones;

pub use command::{Command, Proposal, RejoinMode, Request, Response};
pub use disks::RestoredDisk;
pub use disks::Started;
pub use handover::{PLACEMENT_PREFIX, SetSources};
pub use internal::{Feed, Uniqueness};
pub use internal::{INTERNAL_MODEL, TRANSACTIONS, Tracking, UniqueIndex, is_internal};
pub use keyspaces::Keyspaces;
pub use kinds::{Index, KeyspaceSchema, Kind};
pub use migrations::MigrationOrigin;
pub use migrations::{Migration, MigrationStep, Turn};
pub use outcome::for_clients;
pub use outcome::{Done, Refused};
pub use partitioners::partitioner_of;
pub use principals::PRINCIPAL_PREFIX;
pub use rebalance::arrangement_of;
pub use rebalance::{Planned, PlannedNode};
pub use records::{
    Answer, Balance, Change, Conflict, ExpectedSetting, Founding, GroupStatus, Keyspace, Member, PeerIdentity, Plan,
    Setting, WriteOrder,
};
pub use replication::TARGETS;
pub use state::{Diverged, Metadata};
pub use state::{Rejection, placement};
pub use table::Unreadable;
pub use tables::TABLE_MODEL;
pub use tables::TableDefinition;
pub use version::{CLUSTER_VERSION, OLDEST_SERVED_VERSION, SPEAK_VERSION};
pub use version::{newest_protocol_version_of, newest_supported};
