//! Operation histories and their checkers. It knows no database and no simulator, so it judges the histories of any system.
//!
//! The modules:
//!
//! ```text
//!   events    the parser for history files, from Stormglass and from other tools
//!   history   reads, writes and deletes with unique values; and transactions
//!   journal   calls on registers, sets, counters, queues and locks: imported, recorded or generated
//!   check     the checkers, one invariant per file
//! ```

pub mod check;
mod events;
pub mod history;
pub mod journal;
