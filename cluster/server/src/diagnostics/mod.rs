//! Cluster health and diagnostics for the dashboard and for `stormglass top`, `why` and `system`.
//!
//! ```text
//!   system table `summary` of every member ─▶ gather.rs ─▶ health.rs: write safety, unhealthy nodes, background activity
//!   a key ─▶ why.rs: one read, explained by its coordinator, its replicas and their engines
//! ```

mod gather;
mod health;
mod why;

pub use gather::{Ask, Connections, look, roster};
pub use why::explain;
