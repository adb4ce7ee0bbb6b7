//! What Stormglass stores. Everything here is a pure function of its arguments; nothing performs I/O. The modules:
//!
//! ```text
//!   documents   JSON, patches, index entries and migrations      cells          wide columns
//!   tables      the items of DynamoDB tables                     internal_keys  the keys of transaction records and feeds
//!   versioning  rows, their versions and the clocks              order          the direction of a scan
//!   limits      the sizes of keys, values and batches            gc_clock       the time by which data is removed
//! ```

pub mod cells;
pub mod documents;
#[doc(hidden)]
pub mod gc_clock;
#[doc(hidden)]
pub mod internal_keys;
pub mod limits;
#[doc(hidden)]
pub mod order;
#[doc(hidden)]
pub mod tables;
pub mod versioning;
