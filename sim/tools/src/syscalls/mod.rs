//! Crash testing from real system calls: traces the production binary, derives the states that a power loss could leave, and opens
//! each with the real engine on a real disk (ALICE: Pillai et al., OSDI 2014).
//!
//! ```text
//!   record    runs `stormglass` scripts under strace      ledger    writes issued and acknowledged by then
//!   check     opens and checks one state                  explore   all states of a seed
//! ```
//!
//! The crash explorer (`crash`) sees only the engine's calls to the simulated disk. This module does not use the simulator, so it
//! also catches a missing file or directory sync in the production I/O layer. The kernel's behavior is still a model: the
//! harshest of `stormglass_syscalls`, which parses the traces and builds the states.
//!
//! Only binaries refer to the production `World`, so the caller supplies it through [`Reality`].

mod check;
mod explore;
mod ledger;
mod real;
mod record;

use std::path::PathBuf;

pub use self::check::Reality;
pub use self::explore::{Exploration, explore};
pub use self::real::explore_real;

/// Exploration limits and working directories.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Settings {
    /// Maximum number of post-crash states per disk state.
    pub survivors_most: usize,
    /// One in this many crash states is also opened by the binary.
    pub program_one_in: u64,
    /// A directory for traces and states, fastest on a RAM disk. Its contents are removed afterwards.
    pub scratch: PathBuf,
    /// A directory in which failing states are saved.
    pub kept: PathBuf,
}

impl Default for Settings {
    fn default() -> Self {
        let temporary = std::env::temp_dir().join("storm-syscalls");
        Self { survivors_most: 24, program_one_in: 64, scratch: temporary.join("scratch"), kept: temporary }
    }
}

/// Why a seed could not be explored.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// strace or the scratch directory is unusable.
    #[error("{0}")]
    Environment(String),
    /// The program failed the script, or made calls that the model does not support.
    #[error("{0}")]
    Program(String),
}

/// A crash state with missing, extra or incorrect data.
#[derive(Debug, Clone)]
pub struct Violation {
    /// The seed.
    pub seed: u64,
    /// The number of the crash state within its seed.
    pub state: u64,
    /// How the crashed process started: with an empty directory, after a power loss, or after a kill.
    pub phase: &'static str,
    /// When power was lost.
    pub moment: String,
    /// Which unsynced data survived.
    pub survivor: String,
    /// The minimum and maximum number of writes expected.
    pub expected: (usize, usize),
    /// What was found instead.
    pub message: String,
    /// Where the state was saved. Its `data` subdirectory is exactly as the power loss left it.
    pub kept: Option<PathBuf>,
}
