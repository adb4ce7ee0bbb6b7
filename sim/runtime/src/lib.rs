//! The deterministic simulator: implements the I/O abstraction on one thread, in virtual time, with all randomness from one seed.
//!
//! ```text
//!   run_sealed(seed, body)                       a fresh thread, with its own safety net
//!     body(Simulator)                            creates nodes and clients, injects faults, returns a value
//!       SimulatedNode ── start ──▶ NodeWorld     what the system sees: clock, disk, tasks, network, rng
//!                                     │
//!     State, one lock:  schedule │ clocks │ file systems │ network │ counters │ trace
//!                          ╰── executor: advances to the earliest event, runs all woken tasks, repeats
//!   ──▶ Sealed { value, trace, events, ... }     the same seed and body give the same trace on every machine
//! ```
//!
//! Tasks, time, network and disk are implemented here; each file says what it models. The names of the modules mirror those of
//! `stormglass_world`. In addition, madsim derives libc's time and entropy from the seed: see `safety_net`.
//!
//! `solo` is a smaller simulator over the same disk model: one machine, with no network, latencies or madsim. It is a hundred
//! times cheaper to create, which suits tests that run a hundred thousand recoveries.
//!
//! When the body returns, every process is killed and every task is dropped, so a run leaks no memory.

mod causes;
mod clock;
mod confined;
mod counters;
mod current;
mod disk;
pub mod escapes;
mod events;
mod executor;
mod frames;
mod harness;
mod heap;
pub mod heartbeat;
#[cfg(feature = "interpose")]
mod interpose;
mod latency;
mod machine;
mod messages;
mod network;
mod node;
mod observer;
mod predicate;
mod protocol;
mod rules;
mod safety_net;
mod solo;
mod state;
mod stream;
mod tasks;
mod trace;
mod watch;

use std::future::Future;
use std::sync::Arc;
use std::thread;

pub use self::causes::{CauseLog, Deed, Step};
pub use self::clock::Skew;
pub use self::clock::{ClockControl, SimulatedClock, WALL_ZERO_MICROS};
pub use self::counters::{Counters, DiskCounters, SeatCounters};
pub use self::disk::Auditor;
pub use self::disk::{
    BlockingFile, Boundary, Casualties, DiskControl, DiskCopy, DiskFault, DiskImage, DiskRule, DiskRuleId,
    DiskSettings, Fate, FileContents, PowerLoss, SimulatedDisk, SimulatedFile, SimulatedLock, Survival, Survivor,
};
pub use self::harness::{Simulator, simulator_rng};
pub use self::heap::CountingAllocator;
pub use self::latency::Latency;
pub use self::machine::{Meters, Resources};
pub use self::messages::{MessageLog, SeenMessage};
pub use self::network::{LinkSettings, NetworkControl, PartitionId, SimulatedNetwork};
pub use self::node::{ClientWorld, NodeSettings, NodeWorld, SimulatedNode};
pub use self::observer::ProbeTrigger;
pub use self::observer::{ProbeHits, Violated};
pub use self::predicate::MessageClass;
pub use self::predicate::{FileKind, FileOperation, Hit, MessageKind};
pub use self::protocol::Protocol;
pub use self::rules::{NetworkRule, NetworkVerdict, RuleId};
pub use self::solo::turns;
pub use self::solo::{OUTAGE, SoloMachine, SoloWorld};
use self::state::{Shared, State};
pub use self::stream::{Listener, Stream};
pub use self::tasks::{SimulatedTask, SimulatedTasks};
pub use self::trace::{Event, EventSink, Recording, TraceHash};
pub use self::watch::{Mark, Watch, WatchHandle, Watched};

/// The result of a simulation run.
#[derive(Debug, Clone)]
pub struct Sealed<T> {
    /// What the body returned.
    pub value: T,
    /// The hash of all events.
    pub trace: TraceHash,
    /// The number of events.
    pub events: u64,
    /// True virtual time at the end, in microseconds.
    pub virtual_micros: u64,
    /// Counters for the whole run.
    pub counters: Counters,
    /// The last events as text, if recording was requested.
    pub trace_tail: Vec<String>,
    /// CPU time of the run's thread, in microseconds. Not deterministic.
    pub cpu_micros: u64,
}

impl<T> Sealed<T> {
    /// A result that holds only `value`, with an empty trace.
    pub fn of(value: T) -> Self {
        let counters = Counters::default();
        let trace = TraceHash(0);
        Self { value, trace, events: 0, virtual_micros: 0, counters, trace_tail: Vec::new(), cpu_micros: 0 }
    }
}

/// Runs `body` in a new simulation seeded by `seed`, on its own thread. A panic propagates to the caller.
pub fn run_sealed<T, F>(seed: u64, body: impl FnOnce(Simulator) -> F + Send + 'static) -> Sealed<T>
where
    F: Future<Output = T>,
    T: Send + 'static,
{
    run_sealed_recording(Recording::default(), seed, body)
}

/// Like [`run_sealed`], but also records events. If the run panics, the retained events are written to standard error.
pub fn run_sealed_recording<T, F>(
    recording: Recording,
    seed: u64,
    body: impl FnOnce(Simulator) -> F + Send + 'static,
) -> Sealed<T>
where
    F: Future<Output = T>,
    T: Send + 'static,
{
    run_sealed_within(|_, run| run(), recording, seed, body)
}

/// Like [`run_sealed_recording`], inside `around`. That is given the seed, on the run's thread, and must call its second argument once.
pub fn run_sealed_within<T, F>(
    around: fn(u64, &mut dyn FnMut()),
    recording: Recording,
    seed: u64,
    body: impl FnOnce(Simulator) -> F + Send + 'static,
) -> Sealed<T>
where
    F: Future<Output = T>,
    T: Send + 'static,
{
    let run = thread::Builder::new().name(format!("seed {seed}")).spawn(move || {
        let shared = Arc::new(Shared::new(State::new(seed, recording)));
        let mut simulate = Some(move || {
            let _registry = current::Registry;
            let _observer = observer::Installed::of_run(&shared);
            let _tail = TailOfPanic(Arc::clone(&shared));
            let simulator = Simulator::new(Arc::clone(&shared));
            let order = shared.lock().rng.fork("order");
            let value = executor::run(&shared, order, body(simulator.clone()));
            let sealed = {
                let state = shared.lock();
                Sealed {
                    value,
                    trace: state.trace.hash(),
                    events: state.trace.events(),
                    virtual_micros: state.now_micros(),
                    counters: state.counters,
                    trace_tail: state.trace.tail(),
                    cpu_micros: 0,
                }
            };
            simulator.close();
            sealed
        });
        let mut sealed = None;
        safety_net::above(seed, &mut || around(seed, &mut || sealed = simulate.take().map(|simulate| simulate())));
        Sealed { cpu_micros: thread_cpu_micros(), ..sealed.expect("`around` calls its argument once") }
    });
    let run = run.expect("the OS can spawn a thread").join();
    run.unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

/// Prints the retained events if the run panics.
struct TailOfPanic(Arc<Shared>);

impl Drop for TailOfPanic {
    fn drop(&mut self) {
        if thread::panicking() {
            self.0.lock().trace.tail().iter().for_each(|line| eprintln!("{line}"));
        }
    }
}

/// CPU time of this thread so far. Bypasses libc, whose clock the simulator intercepts.
pub fn thread_cpu_micros() -> u64 {
    let time = rustix::time::clock_gettime(rustix::time::ClockId::ThreadCPUTime);
    let (seconds, nanos) = (time.tv_sec.unsigned_abs(), time.tv_nsec.unsigned_abs());
    seconds * 1_000_000 + nanos / 1_000
}
