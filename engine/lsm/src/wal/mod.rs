//! The write-ahead log (WAL). Every write is appended here before it is acknowledged.
//!
//! ```text
//!   wal-00000000000000000001.log   start | batch | batch | ... | a seal, after a clean shutdown
//!   wal-00000000000000000002.log   start | batch | batch | torn, or preallocated zeros
//!        │                           │
//!        │                           └─ records the exact length of file 1
//!        └─ one writer appends; a file that has a successor is never truncated
//!
//!   names      file names, and segment numbers that are never reused
//!   writer     appends records, syncs, rotates
//!   sealing    finishes a rotation in the background
//!   reader     reads records in bounded memory, and diagnoses the first unreadable one
//!   classify   classifies unreadable bytes as a torn tail or as corruption; pure
//!   walk       validates one segment against the preceding log; shared by recovery and `inspect`
//!   source     chooses between a segment and the copy that an interrupted recovery left
//!   provisional  decides whether the segment of an unfinished rotation continues the log
//!   recovery   reads the whole log, and only then sets the torn tail aside
//! ```
//!
//! Each record states how much of its file was synced, and each segment proves that its predecessor was (`format`). Past the last such
//! proof, damage is indistinguishable from a torn write: recovery saves a copy of that tail, truncates it and reports it.

mod classify;
mod names;
mod provisional;
mod reader;
mod recovery;
mod sealing;
mod source;
mod walk;
mod writer;

pub(crate) use classify::{ADVICE, Damage, Ending};
pub(crate) use names::{provisional_name, segment_name, segment_number};
pub(crate) use provisional::{Standing, adopt, read_all as read_provisional};
pub(crate) use reader::{Reader, Record, Step};
pub(crate) use recovery::{Log, LogStart, Repaired, read_log, repair, replace_last};
pub use recovery::{Recovery, TornTail};
pub(crate) use sealing::Sealing;
pub(crate) use source::Source;
pub(crate) use walk::{Chain, walk};
pub(crate) use writer::{Append, Counters, Writer, begin_empty};
