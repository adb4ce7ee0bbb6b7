//! What Stormglass stores. Everything here is a pure function of its arguments; nothing performs I/O. The modules:
//!
//! ```text
//!   items       DynamoDB's values, conditions and updates        access         principals and their grants
//!   outcome     the one error, consistency levels and reports
//!   documents   JSON, patches, index entries and migrations      cells          wide columns
//!   tables      the keys and rows of DynamoDB tables             internal_keys  the keys of transaction records and feeds
//!   versioning  rows, their versions and the clocks              order          the direction of a scan
//!   limits      the sizes of keys, values and batches            gc_clock       the time by which data is removed
//! ```

pub mod access;
pub mod cells;
pub mod documents;
pub mod gc_clock;
pub mod internal_keys;
pub mod items;
pub mod limits;
pub mod order;
pub mod outcome;
pub mod tables;
pub mod versioning;
