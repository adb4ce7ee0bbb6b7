//! openraft's types for this store.
//!
//! It runs on openraft's own tokio runtime.

use openraft10::EmptyNode;
use openraft10::type_config::alias;
use raft_parts::{Change, Registers};

openraft10::declare_raft_types!(pub Types: D = Change, R = bool, Node = EmptyNode);

pub type Entry = alias::EntryOf<Types>;
pub type LogId = alias::LogIdOf<Types>;
pub type Membership = alias::StoredMembershipOf<Types>;
pub type Meta = alias::SnapshotMetaOf<Types>;
pub type Snapshot = alias::SnapshotOf<Types, Registers>;
pub type Vote = alias::VoteOf<Types>;
