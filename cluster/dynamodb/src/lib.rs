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
//!   expression   conditions, updates and projections     request    the members of a request, and their constraints
//!   value        attribute values and numbers            error      DynamoDB's errors
//! ```
//!
//! A conditional write or an update reads the item, computes the result here, and writes it by compare-and-set.

mod capacity;
mod endpoint;
mod error;
mod expression;
mod operations;
mod partiql;
mod request;
#[doc(hidden)]
pub mod store;
mod table;
mod value;

pub use endpoint::{BODY_BYTES_MAX, Endpoint, Response};
pub use error::{Error, ErrorKind};
