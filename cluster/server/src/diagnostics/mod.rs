//! Cluster health and diagnostics for the dashboard and for `stormglass top`, `why` and `system`.
//!
//! ```text
//!   system table `summary` of every member ─▶ gather.rs ─▶ health.rs: write safety, unhealthy nodes, background activity
//!   the same, and the metadata ─▶ stop.rs: whether every quorum would survive a node's stop
//!   a key ─▶ why.rs: one read, explained by its coordinator, its replicas and their engines
//! ```

mod gather;
mod health;
mod stop;
mod why;

pub use gather::{Ask, Connections, look, roster};
pub use stop::{StopVerdict, ok_to_stop};
pub use why::explain;
