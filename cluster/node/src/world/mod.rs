//! The network part of the I/O abstraction. See `engine::world` for the other three parts; cluster nodes and clients need
//! all four.

pub mod contract;
pub mod real;
pub(crate) mod sampling;

pub use stormglass_world::{ClientId, ClusterWorld, MAX_FRAME_BYTES, Network, NodeId, Peer, network};
