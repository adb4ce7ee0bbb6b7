//! The I/O abstraction through which the database reaches its environment.
//!
//! The engine and the cluster never call the operating system directly. They are generic over a [`World`], which provides time
//! ([`Clock`]), storage ([`Disk`], [`File`]), concurrency ([`Tasks`]) and randomness ([`Rng`]). The cluster adds the network
//! (`cluster::world`). There are two implementations:
//!
//! ```text
//!   world::real          tokio, the file system, OS entropy          wired in cluster/src/bin/stormglass
//!   sim::world           one thread, virtual time, seeded faults     wired in sim/src/world/node.rs
//! ```
//!
//! Each trait documents what it does and does not guarantee. [`contract`] checks these guarantees on both implementations, so that
//! simulation results carry over to production. Methods other than `Disk::open_files_most` have no default body, so an incomplete
//! implementation does not compile. Dispatch is static. Functions take the narrowest trait they need: one that only reads files is
//! generic over `Disk`, not `World`.
//!
//! A world also decides whether to trigger rare but legal behaviour ([`Buggify`]). The real one never does.

pub mod buggify;
pub mod clock;
pub mod contract;
pub mod disk;
pub mod real;
pub mod rng;
pub mod tasks;

pub use buggify::{Buggify, linger};
pub use clock::{Clock, Instant, WallTime};
pub use disk::{Access, Directory, DirectoryEntry, Disk, DiskError, DiskErrorKind, EntryKind, File, Space};
pub use rng::Rng;
pub use tasks::{TaskEnd, TaskHandle, Tasks};

/// The environment of one process. Cheap to clone; clones share state.
pub trait World: Clone + Send + Sync + 'static {
    /// Time.
    type Clock: Clock;
    /// Durable storage.
    type Disk: Disk;
    /// Concurrency.
    type Tasks: Tasks;

    /// The process's clocks.
    fn clock(&self) -> &Self::Clock;
    /// The process's disk.
    fn disk(&self) -> &Self::Disk;
    /// The process's tasks.
    fn tasks(&self) -> &Self::Tasks;
    /// A random stream for `label`. Within one run of a process, equal labels give equal streams and different labels give
    /// independent ones.
    fn rng(&self, label: &str) -> Rng;
    /// Decides whether to trigger rare but legal behaviour.
    fn buggify(&self) -> &Buggify;
}
