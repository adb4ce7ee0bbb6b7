//! What a user implements: how a node starts, and how an operation is performed on it.
//!
//! Each run creates its own instance of both types, so their fields can hold what the nodes of one run share, such as the state of an invariant.
//! See [`Host::unblocked`] before you record there what a file holds.

mod adapter;
mod custom;

use std::fmt::Display;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use serde_json::Value;
use stormglass_world::{NodeId, invariant, probe};

pub use self::adapter::Custom;
pub(crate) use self::adapter::{CustomModel, Entry, KeyVerdict};
pub use self::custom::{Call, CustomWorkload, Draw};
use crate::executor::Executor;
use crate::host::Host;

/// The faults that a correct system survives on sound hardware, whatever its clocks say. They are the default of [`System::FAULTS`].
pub const FAULTS: &[&str] = &[
    "crash",
    "rolling_restart",
    "pause",
    "slow_node",
    "slow_disk",
    "stalled_disk",
    "partition",
    "partition_one_way",
    "isolate",
    "bridge",
    "majorities_ring",
    "flapping",
    "slow_link",
    "network",
    "drop",
    "delay",
    "duplicate",
    "clog",
];

/// A system under test.
///
/// ```
/// use std::ops::RangeInclusive;
///
/// use stormglass_harness::{BlockingFile, Error, Host, System};
///
/// /// One node, whose state is a file.
/// #[derive(Default)]
/// struct Store;
///
/// impl System for Store {
///     type Node = BlockingFile;
///     const NODES: RangeInclusive<u16> = 1..=1;
///     const FAULTS: &[&str] = &["crash", "slow_disk"];
///
///     async fn start(&self, host: Host) -> Result<BlockingFile, Error> {
///         let file = host.file("data");
///         // A killed process may have left unsynced writes.
///         file.sync()?;
///         Ok(file)
///     }
/// }
/// ```
pub trait System: Default + Send + Sync + 'static {
    /// What an operation needs of a running node.
    type Node: Send + Sync + 'static;

    /// The cluster sizes of generated scenarios. A scenario file gets the smallest by default.
    const NODES: RangeInclusive<u16> = 3..=3;

    /// The faults of generated scenarios, by their keys in `scenarios/FAULTS.md`.
    const FAULTS: &'static [&'static str] = FAULTS;

    /// What runs the tasks of each process. For tokio's `spawn`, timers and I/O, use `stormglass_tokio::EXECUTOR`.
    const EXECUTOR: Executor = Executor::SIMULATOR;

    /// The settings that each seed draws, and [`setting`](crate::setting) returns.
    const SETTINGS: &'static [Setting] = &[];

    /// The names of the maintenance actions that [`System::act`] performs, such as a compaction.
    const ACTIONS: &'static [&'static str] = &[];

    /// The probes that some run of a campaign must hit; see [`sometimes`]. Otherwise the campaign is vacuous.
    const SOMETIMES: &'static [&'static str] = &[];

    /// Whether each run has a process of its own. Without one, as for a debugger, runs share statics, and an abort or a hang ends them all.
    const ISOLATED: bool = true;

    /// The CPU time that a task may use without yielding. It may block its thread for a fifth of that.
    const WATCHDOG: Duration = Duration::from_secs(10);

    /// Starts a node, at the beginning and after each crash. An error fails the run, unless a fault made one of its disk calls fail.
    fn start(&self, host: Host) -> impl Future<Output = Result<Self::Node, Error>> + Send;

    /// Performs one of [`System::ACTIONS`], as a task of the node, beside the workload. An error is counted, and does not fail the run.
    fn act(&self, _node: &Self::Node, action: &str) -> impl Future<Output = Result<(), Error>> + Send {
        async move { panic!("`{action}` is in System::ACTIONS, but System::act is not implemented") }
    }

    /// Begins a clean shutdown, in some rolling restarts. Once it and the node's operations have ended, the node is dropped and its
    /// process ends. After 30 seconds it is killed.
    fn stop(&self, _node: &Self::Node) -> impl Future<Output = ()> + Send {
        async {}
    }

    /// Whether a node leads, for faults with `node: leader`.
    fn is_leader(&self, _node: &Self::Node) -> bool {
        false
    }

    /// The name of a message on the timeline.
    fn name_message(_frame: &Bytes) -> &'static str {
        "message"
    }

    /// Wraps each run, on its own thread, to seed thread-local state that a library draws from. It must call `run` once.
    fn around(_seed: u64, run: &mut dyn FnMut()) {
        run();
    }
}

/// A setting of the system under test, with the values to try.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Setting {
    pub(crate) name: &'static str,
    pub(crate) values: &'static [&'static str],
}

impl Setting {
    /// The first value is the default, to which shrinking returns.
    pub const fn new(name: &'static str, values: &'static [&'static str]) -> Self {
        Self { name, values }
    }
}

/// Fails the run unless `condition` holds. To describe the violation, use [`invariant`].
pub fn always(name: &'static str, condition: bool) {
    invariant(name, || if condition { Ok(()) } else { Err("it is false".to_string()) });
}

/// Hits the probe `name` if `condition` holds. List the name in [`System::SOMETIMES`], so that a campaign also notices if it is never reached.
pub fn sometimes(name: &'static str, condition: bool) {
    if condition {
        probe(name);
    }
}

/// What clients do with a system. [`Simulation`](crate::Simulation) has an example.
pub trait Workload<S: System>: Default + Send + Sync + 'static {
    /// What each key is. It decides which operations are sent, and they must be linearizable under it.
    const MODEL: Model;

    /// Whether the history must be linearizable. If not, [`Workload::check`] and assertions decide.
    const LINEARIZABLE: bool = true;

    /// Whether each client is a host on the network, and calls [`Workload::request`]. Otherwise it calls [`Workload::invoke`].
    const REMOTE: bool = false;

    /// Performs an operation, as a task of the node. The outcome is unknown if the node crashes or the client times out first.
    fn invoke(&self, _node: &S::Node, _operation: Operation) -> impl Future<Output = Result<Reply, Error>> + Send {
        async { panic!("implement Workload::invoke, or Workload::request with `const REMOTE: bool = true`") }
    }

    /// Sends an operation to a node, as a task of the client's host. It is cancelled when the client times out.
    fn request(&self, _node: NodeId, _operation: Operation) -> impl Future<Output = Result<Reply, Error>> + Send {
        async { panic!("Workload::REMOTE is set, but Workload::request is not implemented") }
    }

    /// A node's state after all faults have healed, for [`Workload::check`]. By default `null`, and nothing is checked.
    fn state(&self, _node: &S::Node) -> impl Future<Output = Result<Value, Error>> + Send {
        async { Ok(Value::Null) }
    }

    /// Checks the states of all nodes, from n1. It must pass within a minute. By default they must be equal.
    fn check(&self, states: &[Value]) -> Result<(), String> {
        crate::difference::between_states(states).map_or(Ok(()), Err)
    }

    /// The node to send an operation to. By default a random one.
    fn node_for(&self, _operation: &Operation) -> Option<NodeId> {
        None
    }

    /// Set by [`CustomWorkload`](crate::CustomWorkload), as are the next two.
    fn custom_request(&self, _draw: &mut Draw<'_>, _is_final: bool) -> Request {
        panic!("for a model of your own, implement CustomWorkload")
    }

    /// Whether the request may wait for another one.
    fn custom_may_wait(&self, _request: Request) -> bool {
        false
    }

    /// The model that checks the history.
    fn custom_model(&self) -> Option<Arc<dyn CustomModel>> {
        None
    }
}

/// A sequential object. For any other, implement [`CustomWorkload`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Model {
    /// `Read` replies `Value`, which is `None` at first; `Write` replies `Done`.
    Register,
    /// The same, and `Cas`, which replies `Done` or fails with [`Error::not_applied`].
    CasRegister,
    /// `Read` replies `Value` with the sum, which is 0 at first; `Add` replies `Done`.
    Counter,
    /// `Read` replies `Values`; `Add` replies `Done`.
    Set,
    /// `Dequeue` replies `Value`, which is `None` if the queue is empty; `Enqueue` replies `Done`.
    Queue,
    /// That of a [`CustomWorkload`](crate::CustomWorkload).
    Custom,
}

/// One operation of a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub struct Operation<R = Request> {
    /// The object, from 0.
    pub key: u64,
    /// What to do with it.
    pub request: R,
    /// How large to make a stored value, for a system whose behaviour depends on sizes.
    pub value_bytes: usize,
    /// The client that sends it, from 0. The final reads come from one more.
    pub client: u32,
}

/// What a client asks for. No value is written, added to a set or enqueued twice.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Request {
    /// Returns the object's contents.
    Read,
    /// Sets a register.
    Write(u64),
    /// Sets a register if it has the expected value.
    Cas {
        /// The value that it must have.
        expected: u64,
        /// The value to set.
        new: u64,
    },
    /// Adds to a counter, or an element to a set.
    Add(u64),
    /// Appends to a queue.
    Enqueue(u64),
    /// Removes a queue's first value.
    Dequeue,
    /// A request of a [`CustomWorkload`](crate::CustomWorkload).
    Custom {
        /// Where the workload keeps it.
        row: usize,
    },
}

/// The result of an operation; see [`Model`].
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Reply {
    /// The change was applied.
    Done,
    /// One value, or none.
    Value(Option<u64>),
    /// The elements of a set.
    Values(Vec<u64>),
}

/// A failure. `?` converts any other error to one whose outcome is unknown, which is always safe.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Error {
    pub(crate) message: String,
    pub(crate) may_have_applied: bool,
}

impl Error {
    /// The operation had no effect, and never will.
    pub fn not_applied(reason: impl Display) -> Self {
        Self { message: reason.to_string(), may_have_applied: false }
    }
}

impl<E: Display> From<E> for Error {
    fn from(error: E) -> Self {
        Self { message: error.to_string(), may_have_applied: true }
    }
}
