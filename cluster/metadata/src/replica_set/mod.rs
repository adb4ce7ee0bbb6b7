//! Replica set reconfiguration: which disks hold a partition, and how they are replaced without losing an acknowledged write or letting
//! reads go back in time. The rules are pure functions; `storm replica-sets` explores every state that they allow.
//!
//! ```text
//!   epoch 1   {A B C}                          every member serves
//!   epoch 2   {A B C} ─▶ {B C D}   D streams   writes need a quorum of both; A, B and C serve reads; D copies their rows
//!   epoch 3   {B C D}                          D is complete; the change did not wait for A, which may be down
//! ```
//!
//! | file | responsibility |
//! |---|---|
//! | `configuration.rs` | epochs, their transitions and their quorum rules |
//! | `member.rs` | how a disk handles a request from the same, an older or a newer epoch |
//!
//! 1. A member is a disk: a node with a new disk is a new member. It persists an epoch before it answers in that epoch, and never
//!    answers in an older one again.
//! 2. A quorum counts only responses from one epoch.
//! 3. During a change, writes need their quorum in both the old and the new set. The old set serves reads, which return a result only
//!    once enough members of each set confirm that they hold it. This also applies to an absent row.
//! 4. A change ends when every receiver has read enough members of the old set since the set last changed.
//! 5. An empty disk is rebuilt before it serves reads, because it knows nothing about earlier writes.
//! 6. An old member that was not read stays a pending source, and deletes nothing until it has been (`configuration/handover.rs`).

mod configuration;
mod member;

use std::fmt;

use serde::{Deserialize, Serialize};
use stormglass_world::NodeId;

pub use configuration::{Backlog, Configuration, ConfigurationError, majority, must_read_locally};
pub use member::{Admission, Request, admit};

/// One disk of one node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Disk {
    /// The node that it belongs to.
    pub node: NodeId,
    /// Its unique id.
    pub number: u64,
}

/// A node's replacement disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewDisk {
    /// Its id.
    pub disk: u64,
    /// The disk that it replaces, during the rebuild; 0 afterwards.
    pub instead_of: u64,
}

impl fmt::Display for Disk {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{:x}", self.node, self.number)
    }
}
