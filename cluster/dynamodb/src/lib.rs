//! DynamoDB's protocol on a Stormglass node. It translates requests, and leaves replication and access control to the node's service.
//!
//! Its modules, from the outside in:
//!
//! ```text
//!   endpoint     one HTTP request and its response, without any socket
//!   operations   one file for each group of operations: validation, then calls of the store
//!   store        what the operations need from a node, as a trait object, so that they are compiled once for all worlds
//!   partiql      statements, parsed into the trees of expressions
//!   table        a table's description and keys          capacity   consumed capacity units
//! ```
//!
//! Values, expressions and errors are in `stormglass_model::items`, because the proposer of an item evaluates them too.

mod capacity;
mod endpoint;
mod operations;
mod partiql;
pub mod store;
mod table;

pub use endpoint::{BODY_BYTES_MAX, Endpoint, Response};
pub use error::{Error, ErrorKind};
use stormglass_model::items::{error, expression, request, value};
