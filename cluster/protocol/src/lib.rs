//! What Stormglass nodes and clients must agree on. The transport is in `stormglass-network`. The modules:
//!
//! ```text
//!   message   frames, and the messages in them        rpc          matches replies to requests, and drops duplicates
//!   outcome   errors and consistency levels           access       principals and their grants
//!   wire      the protobuf payloads                   feature      what each cluster version adds
//!   ring      partitions and their replicas           replica_set  the rules for changing a replica set
//! ```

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
