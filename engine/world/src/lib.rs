//! The I/O traits through which code reaches its environment, so that it runs both in production and in the simulator.
//!
//! The modules:
//!
//! ```text
//!   clock, disk, tasks, rng   the parts of a `World`            network    frames, which a `ClusterWorld` adds
//!   buggify                   rare but legal behaviour          contract   checks that an implementation keeps the guarantees
//!   observer                  probes, invariants and limits     quantity   sizes and counts with units
//!   any                       type-erased worlds, for code that is compiled once
//!   real                      the production world, behind the feature `real`
//!   search                    visits every state of a model
//!   transient                 small buffers that share an allocation
//!   failed_jobs               how often the failures of a background job are logged
//! ```
//!
//! Each trait documents what it does and does not guarantee. Only optional optimisations have a default body, so an incomplete
//! implementation does not compile. Functions take the narrowest trait they need: one that only reads files is
//! generic over `Disk`, not `World`.

#![warn(missing_docs)]

pub mod any;
pub mod buggify;
pub mod clock;
pub mod contract;
pub mod disk;
pub mod failed_jobs;
pub mod network;
pub mod observer;
mod outcome;
pub mod quantity;
#[cfg(feature = "real")]
pub mod real;
pub mod rng;
pub mod search;
pub mod send_queue;
pub mod tasks;
pub mod transient;

pub use any::{AnyClusterWorld, AnyWorld};
pub use buggify::{Buggify, linger};
pub use clock::{Clock, Instant, WallTime};
pub use disk::{Access, Directory, DirectoryEntry, Disk, DiskError, DiskErrorKind, EntryKind, File, FileBirth, Space};
pub use network::{ClientId, MAX_FRAME_BYTES, Network, NodeId, Peer};
pub use network::{Delivery, Lane};
pub use observer::{Limit, invariant, probe};
pub use outcome::Outcome;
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

    /// What [`AnyWorld::new`] returns. The default is compiled in each crate that calls it, at that crate's optimisation level. A world that
    /// repeats it is compiled once.
    fn into_any_world(self) -> AnyWorld {
        AnyWorld::wrap(self)
    }
}

/// A world with a network: what a cluster node, or a client of one, runs in.
pub trait ClusterWorld: World {
    /// Frames to and from other processes.
    type Network: Network;

    /// This process's end of the network.
    fn network(&self) -> &Self::Network;

    /// Like [`World::into_any_world`], for [`AnyClusterWorld::new`].
    fn into_any_cluster_world(self) -> AnyClusterWorld {
        AnyClusterWorld::wrap(self)
    }
}
