//! The I/O abstraction through which the database reaches its environment.
//!
//! The engine and the cluster never call the operating system directly. They use a [`World`], which provides time
//! ([`Clock`]), storage ([`Disk`], [`File`]), concurrency ([`Tasks`]) and randomness ([`Rng`]). The cluster adds the network
//! (`cluster::world`). There are two implementations:
//!
//! ```text
//!   world::real          tokio, the file system, OS entropy          wired in cluster/commands
//!   sim::world           one thread, virtual time, seeded faults     wired in sim/runtime/src/node.rs
//! ```
//!
//! The traits are in the package `stormglass-world`. [`contract`] checks their guarantees on both implementations, so that simulation
//! results carry over to production.
//!
//! A world also decides whether to trigger rare but legal behaviour ([`Buggify`]). The real one never does.

#[doc(inline)]
pub use stormglass_world::real;

pub use stormglass_world::{
    Access, Buggify, Clock, Directory, DirectoryEntry, Disk, DiskError, DiskErrorKind, EntryKind, File, Instant, Limit,
    Rng, Space, TaskEnd, TaskHandle, Tasks, WallTime, World, buggify, clock, contract, disk, invariant, linger,
    observer, probe, rng, search, tasks,
};
