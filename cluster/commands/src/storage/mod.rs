//! Commands that inspect, copy and maintain one node's storage.
//! Most work on a data directory; `compact` and `scrub` also work on a running node.

pub(crate) mod arguments;
pub(crate) mod backup;
pub(crate) mod degraded;
pub(crate) mod inspect;
pub(crate) mod maintenance;
mod overlay;
pub(crate) mod relink;
pub(crate) mod statistics;
pub(crate) mod stored;
