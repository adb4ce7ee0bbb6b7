//! What a node measures about itself: counters, request latencies, hot keys and status entries.
//! The service exposes them as system tables, and the server as Prometheus metrics.

pub(crate) mod hot;
pub mod metrics;
pub(crate) mod status;
pub mod system;
pub mod vitals;
