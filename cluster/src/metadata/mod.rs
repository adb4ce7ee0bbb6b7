//! What the whole cluster must agree on: its members, who holds which partition in which epoch, keyspaces, settings.
//!
//! ```text
//!   group        a handle for the node; the task that runs its member; questions find the leader
//!   participant  machine, disk and metadata, in the order that the machine asks for
//!   store        what must not be forgotten, in an engine of its own      steps    writes that are larger than one batch
//!   state        commands, and what must hold before each        table    names and documents, with a hash of them all
//!   outcome      what became of a command, as codes
//!   records      the words that all of them share                voters   who of the members votes
//!   disks        how a new disk takes the place of another        moving   how partitions get to other nodes
//!   keyspaces    how they come, change and go, and what requests need to know of them
//!   kinds        what their values are, and indexes             check    whether a table read from outside is one
//!   migrations   how documents get another shape                  version  the cluster version, and its commands
//!   handover     pending sources and accepted losses              replication   changes of the replication factor
//! ```
//!
//! Consensus itself is `raft`, which knows nothing of what is agreed on.

mod check;
mod disks;
mod gates;
mod group;
mod handover;
mod keyspaces;
mod kinds;
mod migrations;
mod moving;
mod outcome;
mod participant;
mod records;
mod replication;
mod state;
mod steps;
mod store;
mod table;
mod version;
mod voters;
mod zones;

pub(crate) use disks::Started;
pub use group::{Group, View};
pub(crate) use handover::{PLACEMENT_PREFIX, SetSources};
pub use keyspaces::Keyspaces;
pub use kinds::{Index, KeyspaceSchema, Kind};
pub use migrations::{Migration, MigrationStep, Turn};
pub use moving::{Planned, PlannedNode};
pub use outcome::{Done, Refused};
pub(crate) use participant::NodesOfFile;
pub use records::{
    Answer, Balance, Change, Command, Conflict, ExpectedSetting, Founding, GroupStatus, Keyspace, Member, Plan,
    Proposal, Reply, Request, Setting, Stranger,
};
pub(crate) use replication::TARGETS;
pub(crate) use state::placement;
pub use state::{Applied, Diverged, Metadata, NotDone};
pub use store::OpenError;
pub(crate) use store::{FOLDER, mark_restored};
pub use table::Unreadable;
pub use version::CLUSTER_VERSION;
pub(crate) use version::Extension;
