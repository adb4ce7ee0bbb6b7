//! History checkers. The general ones are those of the package `stormglass-check`; these know the database:
//!
//! | invariant | file | based on | input |
//! |---|---|---|---|
//! | only a fault or an operator destroys the last copy of a write | `ledger/` | | history, rows in disk images, clock errors |
//! | no acknowledged write is ever lost | `ledger/losses.rs` | | the same, the rows that replicas stored, acknowledged versions |
//! | each node's files pass verification | `soundness.rs` | RocksDB's and TigerBeetle's invariant checks | final disk images |
//! | no early failure while a quorum can respond | `refusals.rs` | quorum systems (Gifford 1979) | history, coordinator reports |

pub(crate) mod ledger;
pub mod refusals;
pub mod soundness;

pub use stormglass_check::check::*;
