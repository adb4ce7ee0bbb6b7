//! What nodes and clients must agree on: message formats, errors, access control, the ring and the rules for changing a replica set.
//! The transport is in `stormglass-network`.

pub mod access;
mod feature;
#[doc(hidden)]
pub mod message;
pub mod outcome;
pub mod replica_set;
pub mod ring;
#[doc(hidden)]
pub mod rpc;
pub mod wire;

pub use feature::Feature;
