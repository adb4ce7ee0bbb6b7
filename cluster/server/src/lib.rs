//! The HTTP front end of a node, and the code that it shares with the command line. Its modules, from the outside in:
//!
//! ```text
//!   http          routes for keys, documents, cells, keyspaces and the dashboard; their OpenAPI document; the DynamoDB port
//!   metrics       Prometheus metrics
//!   diagnostics   the cluster overview, and the explanation of a slow read
//!   admin         keyspace administration shared with the command line
//!   archive       scheduled backups, and their copies in an object store
//!   members       connections to the other nodes
//!   security      a secured node's connections, tokens and audit log
//!   tls           certificates: loading, reloading, verifying and issuing
//!   local         the databases of the local mode: nodes without a network
//!   parse         parameters shared with the command line
//!   render        JSON shared with the command line
//!   formats       the rows of `import` and `export`
//!   workload      the operations and values of `bench`
//! ```
//!
//! A release build does not optimise the command line, so its loops over rows and operations are here too.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "the HTTP server uses real sockets and timers")]

pub mod admin;
pub mod archive;
pub mod diagnostics;
mod error;
pub mod formats;
pub mod http;
pub mod local;
pub mod members;
mod metrics;
pub mod parse;
pub mod render;
pub mod security;
pub mod tls;
pub mod workload;

pub use error::Error;
