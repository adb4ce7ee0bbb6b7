//! Frames over TCP connections.
//!
//! ```text
//!   network.rs     TcpNetwork: addresses, routing of sends, statistics
//!   link.rs        outbound link: queue, dialling, backoff              listener.rs   inbound connections
//!   connection.rs  one established connection, both directions          inbox.rs      hands frames to the node
//!   queue.rs       bounded send queue              handshake.rs, frame.rs   the wire format
//!   proxy.rs       fault-injecting proxies for local clusters
//!   close_reason.rs  why a connection closes
//!   guard.rs       where TLS plugs in              unauthenticated.rs   bounds before authentication
//! ```

mod close_reason;
mod connection;
mod frame;
mod guard;
mod handshake;
mod inbox;
mod link;
mod listener;
mod network;
mod proxy;
mod queue;
mod refusal;
#[cfg(test)]
mod tests;
mod unauthenticated;

pub use close_reason::{Ending, EventHook, NetworkEvent};
pub use guard::{Channel, Duplex, Guard, Handshake, Pending};
pub use handshake::PROTOCOL_VERSION;
pub use link::LinkStatistics;
pub use network::{NetworkStatistics, TcpNetwork, TcpSettings, cluster_hash};
pub use proxy::{Link, Proxy};
pub use queue::{QueueLimits, QueueStatistics};
pub use unauthenticated::{AuthenticationSlot, MeteredStream, Unauthenticated};
