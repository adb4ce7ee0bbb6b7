//! The rules of a replica set: which disks hold the rows of a partition, and how others take their place without an acknowledged
//! write being lost or a read going back. Pure decisions over values: `storm replica-sets` goes to every state that they allow.
//!
//! ```text
//!   epoch 1   {A B C}                        every member serves
//!   epoch 2   {A B C} ─▶ {B C D}   D fills    writes need a quorum of both; A, B and C answer reads; D reads what they hold
//!   epoch 3   {B C D}                        D is filled: nobody waited for A, which may be dead
//! ```
//!
//! | file | decides |
//! |---|---|
//! | `configuration.rs` | what an epoch is, what may follow it, which answers are enough in it |
//! | `member.rs` | what a disk does with a request of its own epoch, an older or a newer one |
//!
//! 1. A member is a disk: a node with another disk is another member. It stores an epoch before it answers in it, and never
//!    answers in an older one again.
//! 2. A quorum counts answers of one epoch.
//! 3. During a change, writes need their quorum in the old set and in the new one; reads are answered by the old set, and return
//!    only what enough members of each set have confirmed to hold, also when that is nothing.
//! 4. A change ends when every filling member has read, since the set last changed, enough members of the old set.
//! 5. An empty disk fills before it answers reads: it has nothing to say of what was there before it.
//! 6. An old member that was not read stays a pending source, and deletes nothing until it has been (`configuration/handover.rs`).

mod configuration;
mod member;

pub use configuration::{Backlog, Configuration, ConfigurationError, majority, must_read_locally};
pub use member::{Admission, Request, admit};

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::world::NodeId;

/// One disk of one node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Disk {
    /// The node that it belongs to.
    pub node: NodeId,
    /// Its number, which no other disk has.
    pub number: u64,
}

/// The disk of a node that has had another one before.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewDisk {
    /// Its number.
    pub disk: u64,
    /// The disk whose place it takes, while it is being filled; 0 afterwards.
    pub instead_of: u64,
}

impl fmt::Display for Disk {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}/{:x}", self.node, self.number)
    }
}
