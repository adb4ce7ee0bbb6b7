//! Drives one tokio runtime for each simulated process, as a task of that process.
//!
//! ```text
//!   run the ready tasks ─▶ more work? ─ no ─▶ wait for a wake-up or for tokio's next timer
//! ```
//!
//! tokio reads the ordinary clock, which is its machine's. Nothing polls while the process is idle. A pause or a crash of the process
//! stops or drops this task, and with it every tokio task.

use std::future::poll_fn;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use fragile::Fragile;
use stormglass_harness::runtime::escapes::{self, Escape};
use stormglass_harness::runtime::{NodeWorld, Simulator};
use stormglass_harness::world::{Tasks as _, World as _};
use stormglass_harness::{Executor, Spawner};
use tokio::runtime::{Builder, RngSeed, UnhandledPanic};

use crate::current::{Process, locked};
use crate::scheduler::Scheduler;

/// The value of `System::EXECUTOR` that gives each process a tokio runtime.
pub const EXECUTOR: Executor = Executor::new(start, explain_panic).with_log(crate::log::start);

/// Tasks that are polled before other processes get a turn.
const TASKS_A_TICK: usize = 64;

/// A process that is still busy after this many ticks waits for `BUSY_MICROS` after each further one, so that a task that spins sees time pass.
const BUSY_TICKS_MAX: u32 = 100;
const BUSY_MICROS: u64 = 1_000;
const SPINNING_TICKS: u32 = BUSY_TICKS_MAX + 1_000;

fn start(simulator: &Simulator, world: &NodeWorld) -> Spawner {
    let waker = Arc::<Mutex<Option<Waker>>>::default();
    let woken = waker.clone();
    let mut builder = Builder::new_current_thread();
    builder
        .enable_time()
        .rng_seed(RngSeed::from_bytes(&world.rng("tokio").next_u64().to_le_bytes()))
        .unhandled_panic(UnhandledPanic::ShutdownRuntime)
        // It is called before a thread for blocking work is started, by the task that asks for one.
        .thread_name_fn(|| panic!("{NO_THREADS}"))
        .on_work_available(move || locked(&woken).take().into_iter().for_each(Waker::wake));
    let scheduler = Scheduler::new(&mut builder, &mut simulator.rng("scheduling"), world.rng("scheduling"));
    let handle = scheduler.event_loop.handle().clone();
    let (simulator, process) = (simulator.clone(), Process::new(world.clone()));
    let mut driver =
        Driver { scheduler: Some(Fragile::new(scheduler)), simulator, process, waker, timer: None, busy: 0 };
    drop(world.tasks().spawn("tokio", poll_fn(move |context| driver.poll(context))));
    Arc::new(move |task| drop(handle.spawn(task)))
}

const NO_THREADS: &str = "tokio's `spawn_blocking` is not simulated, nor are `tokio::fs`, name lookups and tokio's standard streams, \
    which use it; import `task`, `fs` and `net` from `stormglass_tokio`";

/// The first entry that matches the panic's location or message counts.
fn explain_panic(message: &str) -> Option<&'static str> {
    const ADVICE: [(&str, &str); 4] = [
        ("/src/signal/", "`tokio::signal` and `tokio::process` are not simulated; use `System::stop` for a shutdown"),
        ("IO is disabled", "`tokio::net` and `tokio::process` are not simulated; import `net` from `stormglass_tokio`"),
        ("`block_in_place`", "`block_in_place` is not simulated; import `task` from `stormglass_tokio`"),
        (
            "within a runtime",
            "a second runtime, `block_on` and calls like `blocking_lock` need a thread, which is not simulated; await the future",
        ),
    ];
    ADVICE.iter().find(|(words, _)| message.contains(words)).map(|(_, advice)| *advice)
}

type Timer = (u64, Pin<Box<dyn Future<Output = ()> + Send>>);

struct Driver {
    scheduler: Option<Fragile<Scheduler>>,
    simulator: Simulator,
    process: Arc<Process>,
    /// Takes the wake-ups that come from outside a tick.
    waker: Arc<Mutex<Option<Waker>>>,
    /// When to tick again. It stays when tokio's next timer moves later, because an idle tick is cheaper than a new timer for each request.
    timer: Option<Timer>,
    /// Ticks in a row that left work.
    busy: u32,
}

impl Drop for Driver {
    fn drop(&mut self) {
        // tokio drops its tasks in an order that depends on their ids, which all runs of a program draw from one counter.
        let scheduler = self.scheduler.take();
        self.simulator.in_any_order(|| self.process.enter(|| drop(scheduler)));
    }
}

impl Driver {
    fn poll(&mut self, context: &mut Context<'_>) -> Poll<()> {
        let now = self.simulator.now_micros();
        let has_due_timers = self.timer.take_if(|(due, _)| *due <= now).is_some();
        let scheduler = self.scheduler.as_mut().expect("it is taken only at the end").get_mut();
        self.process.enter(|| scheduler.run(now, has_due_timers, TASKS_A_TICK));
        let sleep = scheduler.event_loop.next_sleep();
        self.busy = if sleep == Some(Duration::ZERO) { self.busy.saturating_add(1) } else { 0 };
        if self.busy >= BUSY_TICKS_MAX {
            // A held task would look idle, and then spin at full speed again.
            scheduler.hold_none_until(now + BUSY_MICROS);
        }
        if self.busy == SPINNING_TICKS {
            escapes::report(Escape::Uncovered(
                "the CPU time of a task that spun for a second or more, and may never end",
            ));
        }
        if (1..BUSY_TICKS_MAX).contains(&self.busy) {
            context.waker().wake_by_ref();
            return Poll::Pending;
        }
        *locked(&self.waker) = Some(context.waker().clone());
        let due = sleep.and_then(|sleep| {
            if sleep.is_zero() { Some(now + BUSY_MICROS) } else { self.process.world.due_micros(sleep) }
        });
        let due = due.into_iter().chain(scheduler.next_release_micros()).min();
        if let Some(due) = due.filter(|due| self.timer.as_ref().is_none_or(|(set, _)| due < set)) {
            let (_, timer) = self.timer.insert((due, Box::pin(self.simulator.sleep_until_micros(due))));
            assert!(timer.as_mut().poll(context).is_pending(), "the timer is in the future");
        }
        Poll::Pending
    }
}
