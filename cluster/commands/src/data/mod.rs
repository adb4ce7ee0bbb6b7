//! Commands that read and write data: keys, documents and cells.
//! Keys are served by a node or, with `--data`, by a directory.

pub(crate) mod arguments;
pub(crate) mod cells;
pub(crate) mod conditions;
pub(crate) mod documents;
pub(crate) mod embedded;
pub(crate) mod increment;
pub(crate) mod keys;
mod queries;
pub(crate) mod scan;
pub(crate) mod transact;
pub(crate) mod watch;
