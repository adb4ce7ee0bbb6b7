//! A simulated machine and the `World` that its processes see. One of the two places that assemble a `World`.
//!
//! ```text
//!   machine n1   ── start ──▶ process 1 ── kill ─────────▶ page cache stays ── start ──▶ process 2 ...
//!   clock, disk            ╰─ power_loss ─▶ unsynced bytes and names: kept, lost, torn
//! ```
//!
//! Each start creates a new process. A kill only marks tasks for dropping, so the new process's first task waits until all tasks
//! of earlier processes are gone; two processes never run on one machine at once. Only the test harness can end a process.

use std::future::{Future, poll_fn};
use std::sync::Arc;
use std::task::Poll;

use stormglass_world::{AnyClusterWorld, AnyWorld, Buggify, ClusterWorld, Peer, Rng, Tasks, World};

use super::clock::{ClockControl, SimulatedClock};
use super::counters::SeatCounters;
use super::disk::{BlockingFile, Casualties, DiskControl, DiskSettings, PowerLoss, SimulatedDisk, Survival};
use super::heap;
use super::machine::{Meters, Resources};
use super::network::SimulatedNetwork;
use super::state::{Identity, ProcessIndex, SeatIndex, Shared};
use super::tasks::{SimulatedTask, SimulatedTasks};

/// A machine's initial settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct NodeSettings {
    /// How far its wall clock is ahead of true time, in microseconds.
    pub skew_micros: i64,
    /// How much faster its clocks run than true time, in parts per million.
    pub drift_ppm: i64,
    /// Its disk.
    pub disk: DiskSettings,
    /// Whether buggify is enabled: see `engine::world::buggify`. Active sites are chosen per run, and the visits at which they
    /// fire per process.
    pub buggify: bool,
}

/// A simulated process's I/O environment.
#[derive(Debug, Clone)]
pub struct NodeWorld {
    sides: Arc<Sides>,
}

/// A simulated client's environment: the same as a node's, with an accurate clock and an unused disk.
pub type ClientWorld = NodeWorld;

#[derive(Debug)]
struct Sides {
    identity: Arc<Identity>,
    clock: SimulatedClock,
    disk: SimulatedDisk,
    tasks: SimulatedTasks,
    network: SimulatedNetwork,
    buggify: Buggify,
}

impl NodeWorld {
    /// Starts a process on an idle machine.
    pub(super) fn start(shared: &Arc<Shared>, seat: SeatIndex) -> Self {
        let peer = shared.lock().seat(seat).peer;
        let mut state = shared.lock();
        let (process, starts) = state.start_process(seat);
        let rng = state.rng.fork(&peer.to_string()).fork(&starts.to_string());
        let buggify = state.buggify(seat, &rng);
        drop(state);
        let identity = Arc::new(Identity { shared: Arc::clone(shared), process, seat, peer, rng });
        let clock = SimulatedClock::new(Arc::clone(&identity));
        let disk = SimulatedDisk::new(Arc::clone(&identity));
        let tasks = SimulatedTasks::new(Arc::clone(&identity));
        let is_newer = buggify.fires_one_in(2, "a node is of a newer build, and adds to its messages");
        let network = SimulatedNetwork::new(Arc::clone(&identity), is_newer);
        let world = Self { sides: Arc::new(Sides { identity, clock, disk, tasks, network, buggify }) };
        super::current::register(process, &world);
        world
    }

    pub(super) fn identity(&self) -> &Arc<Identity> {
        &self.sides.identity
    }

    /// Opens a file for blocking I/O at any offset. It is empty if it has never been written.
    pub fn blocking_file(&self, name: &str) -> BlockingFile {
        BlockingFile::new(Arc::clone(&self.sides.identity), name)
    }

    /// Waits until the blocking calls made so far have ended. Call it before their result leaves the process by any other way than
    /// its network or its disk.
    pub async fn unblocked(&self) {
        if let Some(wait) = self.sides.identity.blocked() {
            wait.await;
        }
    }

    /// The true time at which this machine's monotonic clock will have advanced by `duration`, at its present rate.
    pub fn due_micros(&self, duration: std::time::Duration) -> Option<u64> {
        let state = self.identity().shared.lock();
        let clock = &state.seat(self.identity().seat).clock;
        clock.due_micros(clock.now(state.now_micros()) + duration)
    }

    /// Waits until all tasks of the machine's earlier processes have been dropped.
    async fn predecessors_gone(&self) {
        let Identity { shared, seat, process, .. } = &*self.sides.identity;
        wait_until_gone(shared, *seat, |earlier| earlier < *process).await;
    }
}

impl World for NodeWorld {
    type Clock = SimulatedClock;
    type Disk = SimulatedDisk;
    type Tasks = SimulatedTasks;

    fn clock(&self) -> &SimulatedClock {
        &self.sides.clock
    }

    fn disk(&self) -> &SimulatedDisk {
        &self.sides.disk
    }

    fn tasks(&self) -> &SimulatedTasks {
        &self.sides.tasks
    }

    fn rng(&self, label: &str) -> Rng {
        self.sides.identity.rng.fork(label)
    }

    fn buggify(&self) -> &Buggify {
        &self.sides.buggify
    }

    fn into_any_world(self) -> AnyWorld {
        AnyWorld::wrap(self)
    }
}

impl ClusterWorld for NodeWorld {
    type Network = SimulatedNetwork;

    fn network(&self) -> &SimulatedNetwork {
        &self.sides.network
    }

    fn into_any_cluster_world(self) -> AnyClusterWorld {
        AnyClusterWorld::wrap(self)
    }
}

/// Test control over a machine. Cheap to clone; clones refer to the same machine.
#[derive(Debug, Clone)]
pub struct SimulatedNode {
    shared: Arc<Shared>,
    seat: SeatIndex,
}

impl SimulatedNode {
    pub(super) fn new(shared: Arc<Shared>, seat: SeatIndex) -> Self {
        Self { shared, seat }
    }

    /// The machine's peer id.
    pub fn identity(&self) -> Peer {
        self.shared.lock().seat(self.seat).peer
    }

    /// Starts a process with `main` as its first task. May be called right after a kill: `main` runs once the old process's
    /// tasks have been dropped. The process keeps running after `main` returns. Panics if a process is already running.
    pub fn start<F, T>(&self, main: impl FnOnce(NodeWorld) -> F + Send + 'static) -> SimulatedTask<T>
    where
        F: Future<Output = T> + Send + 'static,
        T: Send + 'static,
    {
        let world = NodeWorld::start(&self.shared, self.seat);
        let tasks = world.tasks().clone();
        tasks.spawn("main", async move {
            world.predecessors_gone().await;
            main(world).await
        })
    }

    /// Kills the process between two awaits (kill -9). The page cache survives, so the next process sees all writes, synced or
    /// not; a pending append may be partial. Does nothing if no process is running.
    pub fn kill(&self) -> Casualties {
        let mut state = self.shared.lock();
        let ended = state.end_process(self.seat, &self.shared.tasks);
        if let Some(ended) = &ended {
            state.counters.kills += 1;
            let peer = state.seat(self.seat).peer;
            let found = ended.casualties;
            state.record("kill", peer, &[found.tasks, found.frames_unread, found.bytes_unsynced]);
        }
        drop(state);
        ended.map(|ended| ended.bury(&self.shared.tasks)).unwrap_or_default()
    }

    /// Kills the process and cuts the power; `survival` decides what happens to unsynced data. Also works without a running
    /// process, since the page cache may still hold unsynced bytes.
    pub fn power_loss(&self, survival: Survival) -> PowerLoss {
        let mut state = self.shared.lock();
        let ended = state.end_process(self.seat, &self.shared.tasks);
        for process in state.processes.iter_mut().filter(|process| process.seat == self.seat) {
            process.has_lost_power = true;
        }
        let seat = state.seat_mut(self.seat);
        seat.is_off = true;
        let mut found = seat.files.power_loss(survival);
        seat.positional.power_loss(survival, &mut seat.files.rng, &mut found);
        let peer = seat.peer;
        state.counters.power_losses += 1;
        state.counters.sectors_lost += found.sectors_lost;
        state.counters.sectors_torn += found.sectors_torn;
        state.counters.names_lost += found.names_lost;
        let words = [
            found.files_unsynced,
            found.sectors_kept,
            found.sectors_lost,
            found.sectors_torn,
            found.lengths_changed,
            found.names_kept,
            found.names_lost,
        ];
        state.record("power loss", peer, &words);
        drop(state);
        if let Some(ended) = ended {
            ended.bury(&self.shared.tasks);
        }
        found
    }

    /// Waits until every task of processes that were killed has been dropped.
    pub async fn gone(&self) {
        let running = self.shared.lock().seat(self.seat).process;
        wait_until_gone(&self.shared, self.seat, |process| Some(process) != running).await;
    }

    /// How many processes were started here so far.
    pub fn starts(&self) -> u64 {
        self.shared.lock().seat(self.seat).starts
    }

    /// Whether a process runs (paused ones do).
    pub fn is_running(&self) -> bool {
        self.shared.lock().seat(self.seat).process.is_some()
    }

    /// Pauses every task of the process between two awaits, until [`SimulatedNode::resume`]. Its clocks, disk and network keep
    /// running. Does nothing if no process is running.
    pub fn pause(&self) {
        if let Some(process) = self.note("pause") {
            self.shared.tasks.pause(process, true);
        }
    }

    /// Resumes a paused process. Does nothing if it was not paused or has since been killed.
    pub fn resume(&self) {
        if let Some(process) = self.note("resume") {
            self.shared.tasks.pause(process, false);
        }
    }

    /// From now on, a node's frames reach this machine only if the sender knows this address.
    pub fn listen_at(&self, address: String) {
        self.shared.lock().seat_mut(self.seat).address = Some(address);
    }

    fn note(&self, kind: &'static str) -> Option<ProcessIndex> {
        let mut state = self.shared.lock();
        let process = state.seat(self.seat).process?;
        let peer = state.seat(self.seat).peer;
        state.record(kind, peer, &[]);
        Some(process)
    }

    /// Limits its resources from now on, and starts its meters.
    pub fn set_resources(&self, resources: Resources) {
        self.shared.tasks.meter();
        self.shared.lock().seat_mut(self.seat).machine.get_or_insert_default().resources = resources;
    }

    /// Reads its meters.
    pub fn meters(&self) -> Meters {
        let state = self.shared.lock();
        let seat = state.seat(self.seat);
        let queued = seat.process.map_or(0, |process| self.shared.tasks.queued(process) as u64);
        let heap_bytes = seat.process.map_or(0, heap::take_peak);
        let Some(machine) = &seat.machine else { return Meters::default() };
        let allocations = seat.process.map_or(0, heap::allocations);
        Meters { allocations, ..machine.read(state.now_micros(), queued, heap_bytes) }
    }

    /// Its clocks.
    pub fn clock(&self) -> ClockControl {
        ClockControl::new(Arc::clone(&self.shared), self.seat)
    }

    /// Its disk.
    pub fn disk(&self) -> DiskControl {
        DiskControl::new(Arc::clone(&self.shared), self.seat)
    }

    /// Counters summed over all of the machine's processes.
    pub fn counters(&self) -> SeatCounters {
        self.shared.lock().seat(self.seat).counters
    }
}

/// Waits until all tasks of the machine's processes that match `dead` have been dropped.
async fn wait_until_gone(shared: &Shared, seat: SeatIndex, dead: impl Fn(ProcessIndex) -> bool) {
    poll_fn(|context| {
        let processes = shared.lock().processes_of(seat);
        if !processes.into_iter().any(|process| dead(process) && shared.tasks.count(process) > 0) {
            return Poll::Ready(());
        }
        shared.tasks.wake_when_gone(context.waker().clone());
        Poll::Pending
    })
    .await;
}
