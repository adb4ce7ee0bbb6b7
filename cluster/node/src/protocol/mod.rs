//! What nodes and clients must agree on: message formats, errors, the ring and the rules for changing a replica set.
//! The transport is in [`crate::world`].

mod feature;
pub(crate) mod message;
pub mod outcome;
pub mod replica_set;
pub mod ring;
pub(crate) mod rpc;
pub mod wire;

pub use feature::Feature;
