//! Crash-tests any Linux program, unchanged: records its system calls with strace, builds the states that a power loss may leave,
//! and runs a check on each. The method is ALICE's (Pillai et al., OSDI 2014). This is the library behind `storm syscalls`.
//!
//! ```no_run
//! use std::sync::atomic::AtomicBool;
//! use stormglass_syscalls::{Options, crash_test};
//!
//! let options = Options::new("data", "echo new >tmp && mv tmp config", "grep -qx -e old -e new config");
//! println!("{}", crash_test(&options, &AtomicBool::new(false), &mut |_| ())?.text());
//! # Ok::<(), stormglass_syscalls::Error>(())
//! ```
//!
//! The modules, in the order of data flow:
//!
//! ```text
//!   options, run       the inputs, and the steps of a test
//!   original           the user's directory, and its protection
//!   record, process    run the workload under strace; descendants leaves none of its processes behind
//!   trace              parses the trace into calls
//!   replay             resolves descriptors and paths into a history of operations on a tree, with content and owners
//!   disk               applies a disk model: crash points, losses, and the resulting trees
//!   search             visits crash states; oracle and check run the user's check on them
//!   triage             groups failures by cause, and has reduce minimize them; overtaking finds a wrong order
//!   recovery           records the check, so that it can be crashed in turn
//!   explain, describe  put a finding into words
//!   report, out        text, JSON, JUnit and HTML; saved states
//! ```
//!
//! For a check that runs in-process, use [`History`] and [`Disk`] directly.

mod cause;
mod check;
mod content;
mod descendants;
mod describe;
mod disk;
mod error;
mod explain;
mod history;
pub mod limits;
mod options;
mod oracle;
mod original;
mod out;
mod overtaking;
mod owners;
mod process;
mod record;
mod recovery;
mod reduce;
mod replay;
mod report;
mod run;
mod search;
pub mod supervise;
pub mod trace;
mod tree;
mod triage;

pub use disk::{Disk, FileSystem, Losses, Model, Sample, Sectors};
pub use error::Error;
pub use history::{History, Time};
pub use options::Options;
pub use replay::Place;
pub use report::{Coverage, Event, Fate, Finding, Lost, Report, Verdict};
pub use run::crash_test;
pub use search::Progress;
pub use tree::Tree;
