//! The network part of the I/O abstraction. See `engine::world` for the other three parts; cluster nodes and clients need
//! all four.

#[doc(inline)]
pub use stormglass_protocol::network as real;
pub use stormglass_protocol::network::contract;
pub use stormglass_world::{ClientId, ClusterWorld, MAX_FRAME_BYTES, Network, NodeId, Peer, network};
