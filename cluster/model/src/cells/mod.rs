//! Wide columns: rows of cells, each addressed by row, family, qualifier and timestamp, as in Bigtable (Chang and others, OSDI 2006).
//!
//! ```text
//!   station-7   readings:temperature   13:05  21.4        key        addresses as bytes that sort in this order, newest first
//!                                      13:00  21.1        layout     families, retention, split points of ordered rows
//!               readings:wind          13:05  5           selection  the cells that a read requests
//!               about:place            9:12   roof        pick       which of those cells are visible
//!   station-8   ...                                       reclaim    garbage collection
//! ```
//!
//! Each cell is an ordinary key with its own value, so writes, hints, repair, streaming and backups need no special handling. Only reads
//! differ. These are pure functions over keys and timestamps, shared by the replicas and the coordinator that merges their responses.

mod key;
mod layout;
mod pick;
mod reclaim;
mod retention;
mod selection;

pub use key::{Address, Deleted, NotACell};
pub use key::{Scopes, row_of};
pub use layout::{Family, Layout, LayoutError, check_family_name};
pub use pick::{Picked, Picker};
pub use reclaim::Reclaimer;
pub use retention::{Former, Retention};
pub use selection::{Column, Resume, Rows, Selection};
