//! Type-erased worlds, so that code written against them is compiled once for all implementations.
//!
//! ```text
//!   AnyClusterWorld ──┬─▶ AnyWorld ──▶ AnyClock, AnyDisk (AnyFile, AnyLock), AnyTasks (AnyTaskHandle)
//!                     └─▶ AnyNetwork
//! ```
//!
//! Every method calls the implementation's at once, and the future it returns polls and drops the implementation's future when it is
//! itself polled or dropped. Erasure therefore does not change a simulation's trace. A synchronous call allocates nothing, a call that
//! returns a future boxes it, and a spawn also boxes the handle. Erasing an erased value returns it as it is.

mod clock;
mod disk;
mod file;
mod future;
mod network;
mod tasks;

use std::any::Any;
use std::fmt;
use std::sync::Arc;

pub use clock::AnyClock;
pub use disk::{AnyDisk, AnyLock};
pub use file::AnyFile;
pub use future::BoxFuture;
pub use network::AnyNetwork;
pub use tasks::{AnyTaskHandle, AnyTasks};

use crate::{Buggify, ClusterWorld, Rng, Tasks, World};

/// A [`World`] of any type. Cloning it increments one reference count.
#[derive(Clone)]
pub struct AnyWorld(Arc<Parts>);

struct Parts {
    clock: AnyClock,
    disk: AnyDisk,
    tasks: AnyTasks,
    buggify: Buggify,
    /// Owns the original world, which lives as long as any clone of the erased one.
    rng: Box<dyn Fn(&str) -> Rng + Send + Sync>,
}

impl AnyWorld {
    /// Erases the type of `world`. An [`AnyWorld`] or an [`AnyClusterWorld`] is not wrapped again.
    pub fn new(world: impl World) -> Self {
        world.into_any_world()
    }

    /// Erases the type of `world`, even if it is erased already.
    pub fn wrap(world: impl World) -> Self {
        Self(Arc::new(Parts {
            clock: AnyClock::new(world.clock().clone()),
            disk: AnyDisk::new(world.disk().clone()),
            tasks: AnyTasks::new(world.tasks().clone()),
            buggify: world.buggify().clone(),
            rng: Box::new(move |label| world.rng(label)),
        }))
    }
}

impl World for AnyWorld {
    type Clock = AnyClock;
    type Disk = AnyDisk;
    type Tasks = AnyTasks;

    #[inline]
    fn clock(&self) -> &AnyClock {
        &self.0.clock
    }

    #[inline]
    fn disk(&self) -> &AnyDisk {
        &self.0.disk
    }

    #[inline]
    fn tasks(&self) -> &AnyTasks {
        &self.0.tasks
    }

    fn rng(&self, label: &str) -> Rng {
        (self.0.rng)(label)
    }

    #[inline]
    fn buggify(&self) -> &Buggify {
        &self.0.buggify
    }

    fn into_any_world(self) -> AnyWorld {
        self
    }
}

/// A [`ClusterWorld`] of any type. Cloning it increments one reference count.
#[derive(Clone)]
pub struct AnyClusterWorld(Arc<ClusterParts>);

struct ClusterParts {
    network: AnyNetwork,
    world: AnyWorld,
}

impl AnyClusterWorld {
    /// Erases the type of `world`. An [`AnyClusterWorld`] is not wrapped again.
    pub fn new(world: impl ClusterWorld) -> Self {
        world.into_any_cluster_world()
    }

    /// Erases the type of `world`, even if it is erased already.
    pub fn wrap(world: impl ClusterWorld) -> Self {
        let network = AnyNetwork::new(world.network().clone());
        Self(Arc::new(ClusterParts { network, world: AnyWorld::new(world) }))
    }

    /// Starts a task that serves requests. It is detached, and it [reads the clock once in each poll](AnyClock::read_once_per_poll).
    pub fn spawn_request(&self, name: &'static str, future: impl Future<Output = ()> + Send + 'static) {
        self.tasks().spawn_detached(name, self.clock().read_once_per_poll(future));
    }

    /// The same for one that probably never waits: see [`Tasks::spawn_eager`].
    pub fn spawn_brief_request(&self, name: &'static str, future: impl Future<Output = ()> + Send + 'static) {
        Tasks::spawn_eager(self.tasks(), name, self.clock().read_once_per_poll(future));
    }
}

impl World for AnyClusterWorld {
    type Clock = AnyClock;
    type Disk = AnyDisk;
    type Tasks = AnyTasks;

    #[inline]
    fn clock(&self) -> &AnyClock {
        self.0.world.clock()
    }

    #[inline]
    fn disk(&self) -> &AnyDisk {
        self.0.world.disk()
    }

    #[inline]
    fn tasks(&self) -> &AnyTasks {
        self.0.world.tasks()
    }

    fn rng(&self, label: &str) -> Rng {
        self.0.world.rng(label)
    }

    #[inline]
    fn buggify(&self) -> &Buggify {
        self.0.world.buggify()
    }

    fn into_any_world(self) -> AnyWorld {
        self.0.world.clone()
    }
}

impl ClusterWorld for AnyClusterWorld {
    type Network = AnyNetwork;

    #[inline]
    fn network(&self) -> &AnyNetwork {
        &self.0.network
    }

    fn into_any_cluster_world(self) -> AnyClusterWorld {
        self
    }
}

/// The optimiser decides this at compile time, and removes the branch that is not taken.
#[inline]
fn downcast<T: Any>(value: &impl Any) -> Option<&T> {
    (value as &dyn Any).downcast_ref()
}

/// The traits do not require `Debug`, so an erased value shows only its name.
macro_rules! debug_by_name {
    ($($name:ident),*) => {$(
        impl fmt::Debug for $name {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str(stringify!($name))
            }
        }
    )*};
}

debug_by_name!(AnyWorld, AnyClusterWorld, AnyClock, AnyDisk, AnyFile, AnyLock, AnyTasks, AnyNetwork);
