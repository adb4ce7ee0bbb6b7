//! What Stormglass nodes and clients must agree on, and how they exchange it. The modules:
//!
//! ```text
//!   api       each request with its reply
//!   rpc       matches replies to requests, and drops duplicates
//!   message   frames, and the messages in them
//!   wire      the protobuf payloads
//!   network   frames over TCP
//! ```

pub mod api;
pub mod message;
pub mod network;
pub mod rpc;
pub mod wire;
