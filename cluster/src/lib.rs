//! A Dynamo-style replicated database: the node, its client library and the `stormglass` program.
//!
//! This crate re-exports the library under its released paths. The code is in nested packages, each depending only on those below it:
//!
//! ```text
//!   commands   stormglass            the program
//!   server     stormglass-server     the HTTP API, the dashboard and Prometheus metrics
//!   node       stormglass-node       the node; the simulator runs this package
//!   client     stormglass-client     the client, with the packages of the protocol below it
//! ```
//!
//! Start with [`client::Client`] and [`node::Node`]. The documentation of [`stormglass_node`] follows the path of one write.

pub use stormglass_node::*;

/// Compiles the examples of the guide.
#[cfg(doctest)]
#[doc = include_str!("../docs/rust-client.md")]
mod guide {}
