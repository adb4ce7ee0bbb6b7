//! The production `World`: tokio, the file system, and the operating system's clocks and entropy. The modules:
//!
//! ```text
//!   RealClock   std's monotonic clock, the system's wall clock, tokio's timer      clock.rs
//!   RealDisk    directory operations, each on an I/O thread                        disk.rs
//!   RealFile    cached reads and short appends inline, the rest on I/O threads     file.rs
//!   wait        blocks on a future, on a thread without a runtime                  blocking.rs
//!   RealTasks   tokio tasks; background tasks on a separate runtime                tasks.rs
//! ```
//!
//! Only these files of the engine may use `std::{time, fs, thread}` or tokio's runtime. The production binary
//! (`cluster/commands`) uses them; everything else is generic over [`World`], so the same code runs in the simulator.
//! This module has no policy. It forwards calls and adds the guarantees that the operating system lacks: poisoning, serialised appends
//! and complete reads.

#![allow(
    clippy::disallowed_methods,
    clippy::disallowed_types,
    reason = "this module implements the real I/O abstraction"
)]

mod blocking;
mod clock;
mod disk;
mod file;
mod io_thread;
mod tasks;

use std::sync::OnceLock;

use crate::{AnyWorld, Buggify, Rng, World};
use rand::TryRng as _;
use rand::rngs::SysRng;
use tokio::runtime::{Builder, Runtime};

pub use blocking::{block_on, wait};
pub use clock::RealClock;
pub use disk::{RealDisk, RealLock};
pub use file::RealFile;
pub use tasks::{RealTaskHandle, RealTasks};

/// The world of a production process.
#[derive(Debug, Clone)]
pub struct RealWorld {
    clock: RealClock,
    disk: RealDisk,
    tasks: RealTasks,
    entropy: Rng,
}

impl RealWorld {
    /// Creates a world on the current tokio runtime, seeded by the operating system.
    ///
    /// # Panics
    ///
    /// Outside a tokio runtime with a timer, or if the operating system provides no entropy.
    #[expect(clippy::new_without_default, reason = "a `Default` that panics outside a runtime would be surprising")]
    pub fn new() -> Self {
        Self::on(tokio::runtime::Handle::current())
    }

    /// Creates a world for a process without an async runtime. Timers, I/O threads and foreground tasks use an internal runtime that
    /// all standalone worlds share and that is never shut down.
    ///
    /// # Panics
    ///
    /// If the operating system provides no threads or no entropy.
    pub fn standalone() -> Self {
        Self::on(standalone_runtime().handle().clone())
    }

    fn on(runtime: tokio::runtime::Handle) -> Self {
        let seed = SysRng.try_next_u64().expect("the operating system provides entropy");
        Self {
            clock: RealClock,
            disk: RealDisk::new(runtime.clone()),
            tasks: RealTasks::new(runtime),
            entropy: Rng::from_seed(seed),
        }
    }
}

/// The runtime shared by all standalone worlds.
fn standalone_runtime() -> &'static Runtime {
    static RUNTIME: OnceLock<Runtime> = OnceLock::new();
    RUNTIME.get_or_init(|| {
        let mut builder = Builder::new_multi_thread();
        let built = builder.worker_threads(2).thread_name("stormglass").enable_all().build();
        built.expect("the operating system can spawn a thread")
    })
}

impl World for RealWorld {
    type Clock = RealClock;
    type Disk = RealDisk;
    type Tasks = RealTasks;

    fn clock(&self) -> &RealClock {
        &self.clock
    }

    fn disk(&self) -> &RealDisk {
        &self.disk
    }

    fn tasks(&self) -> &RealTasks {
        &self.tasks
    }

    fn rng(&self, label: &str) -> Rng {
        self.entropy.fork(label)
    }

    fn buggify(&self) -> &Buggify {
        Buggify::off()
    }

    fn into_any_world(self) -> AnyWorld {
        AnyWorld::wrap(self)
    }
}

#[cfg(test)]
mod tests;
