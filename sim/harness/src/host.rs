//! A node's view of its simulated machine: its peers, time, tasks, messages, streams and files.
//!
//! Code that takes these from anywhere else escapes the faults, and its runs cannot be replayed.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::fmt::Display;
use std::io;
use std::str::FromStr;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use stormglass_runtime::{BlockingFile, Listener, NodeWorld, SimulatedTask, Simulator, Stream};
use stormglass_world::{Clock, ClusterWorld, Instant, Network, NodeId, Peer, Rng, Tasks, World};

use crate::panics::Panic;

/// What all nodes of a run share.
#[derive(Debug)]
pub(crate) struct RunState {
    pub(crate) simulator: Simulator,
    pub(crate) nodes: Vec<NodeId>,
    /// The value of every declared setting.
    pub(crate) settings: BTreeMap<&'static str, &'static str>,
    pub(crate) violation: Arc<OnceLock<Violation>>,
}

/// What ended a run early.
#[derive(Debug, Clone)]
pub(crate) struct Violation {
    pub(crate) at_micros: u64,
    pub(crate) kind: ViolationKind,
    pub(crate) sentence: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ViolationKind {
    Panic {
        location: String,
    },
    /// The system called [`Host::fail`].
    Invariant,
    /// A node did not start.
    Start,
    /// A key could not be read after all faults had healed.
    NoRecovery,
    /// A reply did not fit the model.
    WrongReply,
    /// The nodes' states did not pass the workload's check after all faults had healed.
    NoConvergence,
    /// The system asked for a real file, socket, thread or program.
    NotSimulated {
        rule: &'static str,
    },
    /// A signal ended the run's process.
    Abort,
    Exit,
    Deadlock,
    EndlessLoop,
}

impl Violation {
    pub(crate) fn of_panic(panic: Panic, at_micros: u64) -> Self {
        Self { at_micros, sentence: panic.to_string(), kind: ViolationKind::Panic { location: panic.location } }
    }
}

impl ViolationKind {
    /// Its name in reports.
    pub(crate) fn name(&self) -> &'static str {
        match self {
            Self::Panic { .. } => "panic",
            Self::Invariant => "invariant",
            Self::Start => "start",
            Self::NoRecovery => "no recovery",
            Self::WrongReply => "wrong reply",
            Self::NoConvergence => "no convergence",
            Self::NotSimulated { .. } => "not simulated",
            Self::Abort => "abort",
            Self::Exit => "exit",
            Self::Deadlock => "deadlock",
            Self::EndlessLoop => "endless loop",
        }
    }
}

impl RunState {
    /// Records a violation, unless there is one already.
    pub(crate) fn fail(&self, kind: ViolationKind, sentence: String) {
        self.violation.get_or_init(|| Violation { at_micros: self.simulator.now_micros(), kind, sentence });
    }
}

thread_local! {
    /// A run has its own thread.
    static RUN: RefCell<std::sync::Weak<RunState>> = const { RefCell::new(std::sync::Weak::new()) };
}

/// Makes [`Host::current`] work on this thread.
pub(crate) fn enter(run: &Arc<RunState>) {
    RUN.set(Arc::downgrade(run));
}

/// This run's value of one of [`System::SETTINGS`](crate::System::SETTINGS). It is the same for all nodes and clients.
///
/// # Panics
///
/// No run is in progress on this thread, the setting is not declared, or its value is not a `T`.
#[track_caller]
pub fn setting<T: FromStr<Err: Display>>(name: &str) -> T {
    let run = RUN.with_borrow(std::sync::Weak::upgrade).expect("settings exist only during a run");
    let Some(value) = run.settings.get(name) else { panic!("`{name}` is not in System::SETTINGS") };
    match value.parse() {
        Ok(value) => value,
        Err(error) => panic!("the setting `{name}` has the value `{value}`: {error}"),
    }
}

/// The virtual time since the run began, which no clock fault changes. It is for checks and logs, and is zero outside a run.
pub fn true_time() -> Duration {
    let run = RUN.try_with(|run| run.borrow().upgrade()).ok().flatten();
    Duration::from_micros(run.map_or(0, |run| run.simulator.now_micros()))
}

/// The true time and the calling task's node or client, such as `2.001500s n1`, for a line of a log.
pub fn log_prefix() -> String {
    let peer = NodeWorld::current().map_or("--".to_string(), |world| world.network().identity().to_string());
    format!("{:.6}s {peer}", true_time().as_secs_f64())
}

/// One process of a node. Cheap to clone. After a crash its tasks are dropped, and its calls have no effect.
///
/// ```
/// use std::time::Duration;
///
/// use stormglass_harness::{Host, NodeId};
///
/// /// Pings a peer until it answers. Messages may be lost, and the peer may be down.
/// async fn wait_for(host: &Host, peer: NodeId) {
///     loop {
///         host.send(peer, "ping");
///         if host.timeout(Duration::from_millis(100), host.recv()).await.is_some_and(|(from, _)| from == peer) {
///             return;
///         }
///     }
/// }
/// ```
#[derive(Debug, Clone)]
pub struct Host {
    id: NodeId,
    world: NodeWorld,
    run: Arc<RunState>,
}

impl Host {
    pub(crate) fn new(id: NodeId, world: NodeWorld, run: Arc<RunState>) -> Self {
        Self { id, world, run }
    }

    /// The host of the calling task, for code that is given no handle; `None` outside a node's task.
    pub fn current() -> Option<Self> {
        let world = NodeWorld::current()?;
        let Peer::Node(id) = world.network().identity() else { return None };
        Some(Self { id, world, run: RUN.with_borrow(std::sync::Weak::upgrade)? })
    }

    /// This node.
    pub fn id(&self) -> NodeId {
        self.id
    }

    /// All nodes, from n1, including this one.
    pub fn nodes(&self) -> &[NodeId] {
        &self.run.nodes
    }

    /// The I/O traits of [`crate::world`], which also have a wall clock and an async file system.
    pub fn world(&self) -> &NodeWorld {
        &self.world
    }

    /// A random stream. Equal labels give equal streams within one process.
    pub fn rng(&self, label: &str) -> Rng {
        self.world.rng(label)
    }

    /// The machine's monotonic clock.
    pub fn now(&self) -> Instant {
        self.world.clock().now()
    }

    /// Waits for `duration`, and at least a microsecond, so that time passes in every loop.
    pub async fn sleep(&self, duration: Duration) {
        self.world.clock().sleep_until(self.now() + duration.max(Duration::from_micros(1))).await;
    }

    /// The future's result; `None` if it takes longer than `duration`.
    pub async fn timeout<T>(&self, duration: Duration, future: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            value = future => Some(value),
            () = self.sleep(duration) => None,
        }
    }

    /// Starts a task of this process. Dropping the handle lets it run on.
    pub fn spawn<T: Send + 'static>(&self, future: impl Future<Output = T> + Send + 'static) -> SimulatedTask<T> {
        self.world.tasks().spawn("task", future)
    }

    /// Sends a message of at most 16 MiB. It may be lost, delayed, duplicated or reordered.
    pub fn send(&self, to: NodeId, frame: impl Into<Bytes>) {
        assert!(self.nodes().contains(&to), "{} sends to {to}, which is not in the cluster", self.id);
        self.world.network().send(Peer::Node(to), frame.into());
    }

    /// The next message and its sender. One task at a time may receive.
    pub async fn recv(&self) -> (NodeId, Bytes) {
        loop {
            if let (Peer::Node(from), frame) = self.world.network().recv().await {
                return (from, frame);
            }
        }
    }

    /// Accepts reliable streams on a port.
    pub fn listen(&self, port: u16) -> io::Result<Listener> {
        self.world.listen(port)
    }

    /// Opens a reliable stream to a port of a node.
    pub async fn connect(&self, node: NodeId, port: u16) -> io::Result<Stream> {
        self.world.connect(node, port).await
    }

    /// Opens a file for blocking I/O at any offset. It outlives the process, as far as it was synced.
    pub fn file(&self, name: &str) -> BlockingFile {
        self.world.blocking_file(name)
    }

    /// Waits until the blocking calls so far have ended. They return at once, but a crash before this point can still undo them. So await it
    /// before you record their effect in memory that outlives the process, such as the state of an invariant.
    pub async fn unblocked(&self) {
        self.world.unblocked().await;
    }

    /// Fails the run, because an invariant does not hold. Unlike a panic, this keeps the messages for the timeline.
    pub fn fail(&self, reason: impl Display) {
        self.run.fail(ViolationKind::Invariant, format!("{}: {reason}", self.id));
    }
}
