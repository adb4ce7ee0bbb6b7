//! What is stored: row versions, JSON documents, wide-column cells, the items of tables, and their size limits.
//! Everything here is a pure function of its arguments; nothing performs I/O.

pub mod cells;
pub mod documents;
#[doc(hidden)]
pub mod internal_keys;
pub mod limits;
#[doc(hidden)]
pub mod order;
#[doc(hidden)]
pub mod tables;
pub mod versioning;
