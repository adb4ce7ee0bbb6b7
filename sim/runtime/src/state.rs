//! All simulator state. Only the run's thread may access it, and never across an await.
//!
//! ```text
//!   seat      a node's or client's machine: identity, clock, disk; survives crashes
//!   process   one incarnation on a seat: inbox, tasks; created by a start, ended permanently by a crash
//! ```
//!
//! Every handle given to simulated code identifies its process. A dead process's calls have no effect and never complete,
//! however late the executor drops its tasks.

use std::cell::RefMut;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::task::Waker;

use bytes::Bytes;
use stormglass_world::{Buggify, NodeId, Peer, Rng};
use tokio::sync::mpsc::UnboundedSender;

use super::clock::ClockState;
use super::confined::Confined;
use super::counters::{Counters, SeatCounters};
use super::disk::file_system::FileSystem;
use super::disk::positional::PositionalFiles;
use super::disk::{Auditor, Casualties};
use super::events::{Action, Schedule, Wait};
use super::executor::TaskTable;
use super::frames::Frames;
use super::machine::Machine;
use super::messages::MessageLog;
use super::network::NetworkState;
use super::observer::Observations;
use super::protocol::Protocol;
use super::stream::Stream;
use super::trace::{Recording, Trace, WHO_CLIENT, WHO_HARNESS};
use super::watch::Watches;

/// The label of buggify's random streams: one per run and one per process.
pub(super) const BUGGIFY: &str = "buggify";

/// An index into `State::seats`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct SeatIndex(pub(super) u32);

/// An index into `State::processes`. Never reused in a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct ProcessIndex(pub(super) u32);

/// A machine, with what survives a crash of its process.
#[derive(Debug)]
pub(super) struct Seat {
    pub(super) peer: Peer,
    /// The node to which a client has a fast, reliable link.
    pub(super) near: Option<NodeId>,
    pub(super) clock: ClockState,
    pub(super) files: FileSystem,
    pub(super) positional: PositionalFiles,
    /// `None` if its resources are free.
    pub(super) machine: Option<Box<Machine>>,
    pub(super) buggify: bool,
    pub(super) counters: SeatCounters,
    /// The process that runs here now.
    pub(super) process: Option<ProcessIndex>,
    /// It has lost power, and has not been started since.
    pub(super) is_off: bool,
    /// How many processes were started here.
    pub(super) starts: u64,
    /// Where it listens. Without an address, it gets every frame for its identity.
    pub(super) address: Option<String>,
}

/// One incarnation.
#[derive(Debug)]
pub(super) struct Process {
    pub(super) seat: SeatIndex,
    pub(super) alive: bool,
    /// Its machine has lost power, so no kernel closes its streams.
    pub(super) has_lost_power: bool,
    pub(super) inbox: VecDeque<(Peer, Bytes)>,
    pub(super) receiver: Option<Waker>,
    pub(super) frames: Frames,
    /// The address that it knows for each node.
    pub(super) routes: BTreeMap<NodeId, String>,
    /// Where the streams to each port go.
    pub(super) listeners: BTreeMap<u16, UnboundedSender<Stream>>,
}

/// The run's auditor.
pub(super) struct Audits(pub(super) Auditor);

impl std::fmt::Debug for Audits {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("Audits")
    }
}

/// The complete state of one run.
#[derive(Debug)]
pub(super) struct State {
    pub(super) schedule: Schedule,
    /// The run panics if it is still going at this time.
    pub(super) limit_micros: u64,
    /// The most polls at one instant.
    pub(super) limit_polls: u64,
    pub(super) trace: Trace,
    pub(super) counters: Counters,
    pub(super) network: NetworkState,
    pub(super) protocol: Protocol,
    /// Off unless requested for diagrams.
    pub(super) messages: MessageLog,
    pub(super) seats: Vec<Seat>,
    pub(super) peers: BTreeMap<Peer, SeatIndex>,
    pub(super) processes: Vec<Process>,
    pub(super) watches: Watches,
    pub(super) observations: Observations,
    pub(super) auditor: Option<Audits>,
    /// From this time on, the run makes other random choices, which this label selects.
    pub(super) branch: Option<(u64, String)>,
    /// The buggify state of each process that has it enabled.
    pub(super) buggified: Vec<Buggify>,
    /// The active sites; `None` if the seed selects them.
    pub(super) buggify_sites: Option<BTreeSet<String>>,
    /// The stream that every other stream of the run is forked from.
    pub(super) rng: Rng,
}

impl State {
    /// An empty world.
    pub(super) fn new(seed: u64, recording: Recording) -> Self {
        let rng = Rng::from_seed(seed);
        Self {
            schedule: Schedule::default(),
            limit_micros: u64::MAX,
            limit_polls: u64::MAX,
            trace: Trace::new(recording),
            counters: Counters::default(),
            network: NetworkState::new(rng.fork("network")),
            protocol: Protocol::default(),
            messages: MessageLog::default(),
            seats: Vec::new(),
            peers: BTreeMap::new(),
            processes: Vec::new(),
            watches: Watches::default(),
            observations: Observations::default(),
            auditor: None,
            branch: None,
            buggified: Vec::new(),
            buggify_sites: None,
            rng,
        }
    }

    pub(super) fn now_micros(&self) -> u64 {
        self.schedule.now_micros()
    }

    pub(super) fn is_alive(&self, process: ProcessIndex) -> bool {
        self.processes[process.0 as usize].alive
    }

    /// Every process that was ever started at a seat.
    pub(super) fn processes_of(&self, seat: SeatIndex) -> Vec<ProcessIndex> {
        let processes = self.processes.iter().zip(0..).filter(|(process, _)| process.seat == seat);
        processes.map(|(_, index)| ProcessIndex(index)).collect()
    }

    pub(super) fn seat(&self, seat: SeatIndex) -> &Seat {
        &self.seats[seat.0 as usize]
    }

    pub(super) fn seat_mut(&mut self, seat: SeatIndex) -> &mut Seat {
        &mut self.seats[seat.0 as usize]
    }

    /// Folds an event of `peer` into the trace.
    #[inline]
    pub(super) fn record(&mut self, kind: &'static str, peer: Peer, words: &[u64]) {
        if self.messages.is_on() {
            self.messages.hear(self.schedule.now_micros(), kind, who(peer), words);
        }
        self.trace.record(self.schedule.now_micros(), kind, who(peer), words);
    }

    /// Folds a test harness event into the trace.
    pub(super) fn record_harness(&mut self, kind: &'static str, words: &[u64]) {
        self.trace.record(self.schedule.now_micros(), kind, WHO_HARNESS, words);
    }

    /// Sets up a machine. Each identity has one.
    pub(super) fn add_seat(
        &mut self,
        peer: Peer,
        near: Option<NodeId>,
        clock: ClockState,
        files: FileSystem,
    ) -> SeatIndex {
        let index = SeatIndex(u32::try_from(self.seats.len()).expect("fewer than four billion machines"));
        let earlier = self.peers.insert(peer, index);
        assert!(earlier.is_none(), "{peer} was set up twice");
        self.seats.push(Seat {
            peer,
            near,
            clock,
            files,
            positional: PositionalFiles::default(),
            machine: None,
            is_off: false,
            buggify: false,
            counters: SeatCounters::default(),
            process: None,
            starts: 0,
            address: None,
        });
        index
    }

    /// Starts a process on an idle machine. Returns it and its incarnation number, counted from 1.
    pub(super) fn start_process(&mut self, seat: SeatIndex) -> (ProcessIndex, u64) {
        let index = ProcessIndex(u32::try_from(self.processes.len()).expect("fewer than four billion processes"));
        self.processes.push(Process {
            seat,
            alive: true,
            has_lost_power: false,
            inbox: VecDeque::new(),
            receiver: None,
            frames: Frames::default(),
            routes: BTreeMap::new(),
            listeners: BTreeMap::new(),
        });
        let place = self.seat_mut(seat);
        assert!(place.process.is_none(), "{} was started while already running", place.peer);
        place.process = Some(index);
        place.is_off = false;
        place.starts += 1;
        let (peer, starts) = (place.peer, place.starts);
        self.counters.starts += 1;
        self.record("start", peer, &[starts]);
        (index, starts)
    }

    /// Creates the buggify state for a new process whose random stream is `process`.
    pub(super) fn buggify(&mut self, seat: SeatIndex, process: &Rng) -> Buggify {
        if !self.seat(seat).buggify {
            return Buggify::off().clone();
        }
        let buggify = match &self.buggify_sites {
            Some(sites) => Buggify::listed(sites.clone(), process.fork(BUGGIFY)),
            None => Buggify::drawn(self.rng.fork(BUGGIFY), process.fork(BUGGIFY)),
        };
        self.buggified.push(buggify.clone());
        buggify
    }

    /// Ends the machine's process, if any, so that its calls have no further effect. The caller must call `bury` outside the lock.
    pub(super) fn end_process(&mut self, seat: SeatIndex, tasks: &TaskTable) -> Option<EndedProcess> {
        let now = self.now_micros();
        let place = self.seat_mut(seat);
        let index = place.process.take()?;
        let bytes_unsynced = place.files.bytes_unsynced();
        if let Some(machine) = &mut place.machine {
            machine.disconnect();
        }
        place.files.process_died(now);
        place.positional.process_died(now);
        let process = &mut self.processes[index.0 as usize];
        process.alive = false;
        let inbox = std::mem::take(&mut process.inbox);
        let receiver = process.receiver.take();
        let casualties =
            Casualties { tasks: tasks.count(index) as u64, frames_unread: inbox.len() as u64, bytes_unsynced };
        Some(EndedProcess { casualties, process: index, _inbox: inbox, _receiver: receiver })
    }

    /// Once the time of the branch has come, gives the network, the disks and the order of tasks other random streams.
    pub(super) fn take_branch(&mut self, order: &mut Rng) {
        let now = self.now_micros();
        let Some((_, label)) = self.branch.take_if(|(micros, _)| now >= *micros) else { return };
        let disks = self.seats.iter_mut().map(|seat| &mut seat.files.rng);
        disks.chain([order, &mut self.network.rng]).for_each(|rng| *rng = rng.fork(&label));
    }

    /// Advances to the next instant, runs its events and collects their wakers. Returns false if no event is pending.
    pub(super) fn fire_next_moment(&mut self, wakers: &mut Vec<Waker>) -> bool {
        let Some(now) = self.schedule.advance() else { return false };
        assert!(now <= self.limit_micros, "the run does not end: it is still going after {} s", now / 1_000_000);
        while let Some(action) = self.schedule.pop_due() {
            match action {
                Action::Wake { slot } => {
                    self.counters.waits_over += 1;
                    wakers.extend(self.schedule.finish(slot));
                }
                Action::Deliver { flight } => wakers.extend(self.deliver(flight)),
                Action::Transmitted { seat } => self.pass_link_on(SeatIndex(seat)),
                Action::Computed => wakers.push(Waker::noop().clone()),
                Action::Synced { seat, sync } => self.complete_sync(SeatIndex(seat), sync),
                Action::Watched { watch } => wakers.extend(self.watch_fired(watch)),
            }
        }
        true
    }
}

/// A process that has just ended, with the resources to drop outside the lock.
#[must_use = "an ended process is dropped outside the lock"]
pub(super) struct EndedProcess {
    pub(super) casualties: Casualties,
    process: ProcessIndex,
    _inbox: VecDeque<(Peer, Bytes)>,
    _receiver: Option<Waker>,
}

impl EndedProcess {
    /// Cancels its tasks. Each is dropped when the executor next picks it.
    pub(super) fn bury(self, tasks: &TaskTable) -> Casualties {
        tasks.end(self.process);
        self.casualties
    }
}

/// A peer's representation in the trace.
pub(super) fn who(peer: Peer) -> u64 {
    match peer {
        Peer::Node(node) => u64::from(node.0),
        Peer::Client(client) => WHO_CLIENT | client.0,
    }
}

/// The simulator state and the task table.
#[derive(Debug)]
pub(super) struct Shared {
    state: Confined<State>,
    pub(super) tasks: TaskTable,
}

impl Shared {
    pub(super) fn new(state: State) -> Self {
        Self { state: Confined::new(state), tasks: TaskTable::default() }
    }

    pub(super) fn is_locked(&self) -> bool {
        self.state.is_locked()
    }

    /// The state. Never held across an await, nor while anything that a task owns is dropped.
    #[inline]
    pub(super) fn lock(&self) -> RefMut<'_, State> {
        self.state.lock()
    }
}

/// What every handle of one process shares.
#[derive(Debug)]
pub(super) struct Identity {
    pub(super) shared: Arc<Shared>,
    pub(super) process: ProcessIndex,
    pub(super) seat: SeatIndex,
    pub(super) peer: Peer,
    pub(super) rng: Rng,
}

impl Identity {
    /// Waits for the end of the process's blocking calls; `None` if they have ended.
    #[inline]
    pub(super) fn blocked(&self) -> Option<Wait> {
        let state = self.shared.lock();
        let until = state.seat(self.seat).positional.busy_until_micros;
        (until > state.now_micros()).then(|| Wait::until(&self.shared, Some(self.process), until))
    }
}
