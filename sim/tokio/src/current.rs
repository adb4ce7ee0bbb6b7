//! The simulated process whose tokio runtime is running, which sockets and files find without a handle.
//!
//! A run has its own thread, so this is thread-local.

use std::cell::RefCell;
use std::io;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use stormglass_harness::runtime::NodeWorld;
use stormglass_harness::world::{ClusterWorld as _, Network as _, Peer};

use crate::net::Ports;

thread_local! {
    static CURRENT: RefCell<Option<Arc<Process>>> = const { RefCell::new(None) };
}

#[derive(Debug)]
pub(crate) struct Process {
    pub(crate) world: NodeWorld,
    pub(crate) ports: Mutex<Ports>,
}

impl Process {
    pub(crate) fn new(world: NodeWorld) -> Arc<Self> {
        Arc::new(Self { world, ports: Mutex::default() })
    }

    pub(crate) fn current() -> io::Result<Arc<Self>> {
        let outside =
            "simulated sockets and files work only in tokio tasks of a system with `stormglass_tokio::EXECUTOR`";
        CURRENT.with_borrow(Clone::clone).ok_or_else(|| io::Error::other(outside))
    }

    /// Makes it the current one during `work`.
    pub(crate) fn enter<T>(self: &Arc<Self>, work: impl FnOnce() -> T) -> T {
        struct Entered;
        impl Drop for Entered {
            fn drop(&mut self) {
                drop(CURRENT.take());
            }
        }
        CURRENT.set(Some(self.clone()));
        let _entered = Entered;
        work()
    }

    pub(crate) fn peer(&self) -> Peer {
        self.world.network().identity()
    }
}

pub(crate) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
