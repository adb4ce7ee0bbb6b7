//! Black-box tests of the guarantees of `Db` under crashes and disk faults.
//!
//! ```text
//!   model       any sequence of operations and reopenings against an ordered map
//!   backup      backups: incremental, complete or absent, refused when damaged
//!   metamorphic the same operations under other options
//!   compaction  running compactions: cancellation on close, concurrency
//!   commit      durability, group commit, poison, preconditions, intervals, snapshots
//!   directory   ownership: lock, marker, foreign files, limits
//!   snapshots   snapshot reads during flushes and compactions
//!   readers     reads without a snapshot, and writes that depend on them
//!   torn        logs cut at every length, bytes flipped one by one, records inside values
//!   crash       power lost or a call failed at every single disk call, also while recovering
//!   rotation    the same while a WAL segment is synced in the background
//!   inspect     the dump of a log
//!   damage      tables and manifests flipped, missing, swapped; orphans
//!   faults      disk failures during flushes and compactions
//!   space       a full disk
//!   reclaim     space under range tombstones; replacing corrupt blocks
//!   panics      a task panic is reported to every waiter
//!   formats     golden bytes of every format; older formats still open
//!   operator    dumps of tables, manifests, trees; directory verification
//!   costs       costs that must not grow with versions, deletions or range size
//!   real        the same engine on the real disk
//! ```

#![allow(clippy::disallowed_methods, reason = "tests bring their own threads, runtime and files")]

mod backup;
mod commit;
mod compaction;
mod costs;
mod crash;
mod damage;
mod directory;
mod faults;
mod formats;
mod inspect;
mod metamorphic;
mod model;
mod operator;
mod panics;
mod readers;
mod real;
mod reclaim;
mod rotation;
mod snapshots;
mod space;
mod support;
mod torn;
