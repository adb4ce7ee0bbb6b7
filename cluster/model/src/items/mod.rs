//! DynamoDB's items, and the conditions and updates on them. The endpoint parses these, and it or an item's proposer evaluates them.
//!
//! Its modules, from the outside in:
//!
//! ```text
//!   change       a write in the form that is sent to its item's proposer
//!   draft        one write of an item, and what it makes of the item         keys      checks items against key schemas
//!   expression   conditions, updates and projections                         request   a request's members, and their constraints
//!   value        attribute values and numbers                                error     DynamoDB's errors
//! ```
//!
//! This package does no I/O, and is not a stable API.

pub mod change;
pub mod draft;
pub mod error;
pub mod expression;
pub mod keys;
pub mod request;
pub mod value;
