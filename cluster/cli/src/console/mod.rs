//! Cluster health and diagnostics for the dashboard of `serve --http` and for `stormglass top`, `why` and `system`.
//!
//! ```text
//!   every member: system table `summary` ─▶ gather.rs ─▶ verdict.rs: write safety, unhealthy nodes and why, background activity
//!                                                           ├─▶ GET /v1/overview, the page at /
//!                                                           └─▶ top.rs
//!   a key ─▶ why.rs: one read, explained by its coordinator, its replicas and their engines
//! ```

pub(crate) mod gather;
pub(crate) mod metrics;
pub(crate) mod tables;
pub(crate) mod top;
pub(crate) mod verdict;
pub(crate) mod why;
