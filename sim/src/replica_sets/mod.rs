//! The rules of a replica set, in every state that they allow: the decisions are those of `cluster::replica_set`, what happens
//! between them is anything that disks, networks and a group that changes its mind can do.
//!
//! ```text
//!   scope      a set, the sets that are to take over, one after the other, and the disks that may be lost
//!   state      what each disk holds and has stored, the epoch, one operation in progress, what clients were promised
//!   rule       one of the rules left out: then the search must find a story in which a client is deceived
//! ```
//!
//! One promise and one read are enough. What breaks a promise is an operation that ended (a write, or a read that returned it) and
//! a read that began later and returned less. All others matter only by what they leave on some disks, and *any disk may get the
//! row at any time* stands for every other write, repair, late message and dead coordinator, in any number.

mod explore;
pub mod handover;
mod rule;
mod state;
#[cfg(test)]
mod tests;

pub use explore::{Explored, Scope, explore};
pub use rule::Rule;
