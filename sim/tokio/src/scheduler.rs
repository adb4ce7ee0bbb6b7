//! Runs the tasks of one tokio runtime as several threads might: in a seeded order, and preempted at awaits that are ready.
//!
//! ```text
//!   pick a ready task ─▶ perhaps spend most of its cooperative budget ─▶ poll ─▶ perhaps hold it, or a task that it woke, for up to 16 ms
//! ```
//!
//! Computing takes no virtual time, so without the hold a task would race only with those that woke in the same microsecond. Each run
//! draws how often all this happens, because some bugs need one rare switch and others many.

use std::cell::{Cell, LazyCell};
use std::task::{Context, Poll, Waker};

use stormglass_harness::Rng;
use stormglass_harness::aim::log_uniform;
use stormglass_harness::fault::dice::one_of;
use stormglass_harness::runtime::escapes::{self, Escape};
use tokio::runtime::event_loop::LocalEventLoop;
use tokio::runtime::{Builder, LocalOptions};
use tokio::task::coop;

use crate::run_queue::{Layout, Ready};

/// The awaits that tokio lets succeed in one poll.
const BUDGET: u64 = 128;

/// A preempted poll has a budget below 2 to this power.
const BUDGET_BITS: u64 = 3;

const HOLD_MICROS_MAX: [u64; 3] = [1_000, 4_000, 16_000];

/// The chances of a `Policy` are parts of this.
const ALWAYS: u64 = 16;

thread_local! {
    static LAYOUT: LazyCell<Option<Layout>> = LazyCell::new(Layout::find);
    /// What the next poll loses of its budget.
    static TO_SPEND: Cell<u64> = const { Cell::new(0) };
    static IS_EXHAUSTED: Cell<bool> = const { Cell::new(false) };
}

/// The chances that each poll is disturbed.
struct Policy {
    random_task: u64,
    /// As with the LIFO slot of tokio's workers. It lets a chain of tasks overtake an older one.
    newest_task: u64,
    preemption: u64,
    /// Of a task that was woken or spawned. One that was preempted is held four times as often.
    hold: u64,
}

pub(crate) struct Scheduler {
    /// It is local, so that `spawn_local` works.
    pub(crate) event_loop: LocalEventLoop,
    layout: Option<Layout>,
    policy: Policy,
    rng: Rng,
    /// A task, and when it goes on.
    held: Option<(u64, Ready)>,
    /// No task is held before this time, so that a long chain of tasks is delayed only once.
    next_hold_micros: u64,
}

fn spend_budget() {
    let context = &mut Context::from_waker(Waker::noop());
    for _ in 0..TO_SPEND.take() {
        if let Poll::Ready(unit) = coop::poll_proceed(context) {
            unit.made_progress();
        }
    }
}

impl Scheduler {
    /// `run` is the same stream for all processes of a run.
    pub(crate) fn new(builder: &mut Builder, run: &mut Rng, rng: Rng) -> Self {
        let policy = Policy {
            random_task: one_of(run, &[2, ALWAYS, ALWAYS]),
            newest_task: one_of(run, &[0, 0, 14]),
            preemption: one_of(run, &[0, 2, 8, 14]),
            hold: one_of(run, &[0, 1, 2, 4]),
        };
        let layout = LAYOUT.with(|layout| **layout);
        if layout.is_none() {
            escapes::report(Escape::Uncovered("the order of tasks, which is fixed with this release of tokio"));
        }
        let event_loop = builder
            // Tasks that I/O has woken wait in a second queue, in the simulator's seeded order.
            .global_queue_interval(one_of(run, &[1, 2, 3, 31]))
            .on_before_task_poll(|_| spend_budget())
            .on_after_task_poll(|_| IS_EXHAUSTED.set(!coop::has_budget_remaining()))
            .build_local_event_loop(LocalOptions::default())
            .expect("a runtime without I/O needs no resources");
        Self { event_loop, layout, policy, rng, held: None, next_hold_micros: 0 }
    }

    /// Polls up to `polls_max` tasks. `has_due_timers` says that tokio's own timers may have expired.
    pub(crate) fn run(&mut self, now_micros: u64, has_due_timers: bool, polls_max: usize) {
        self.release(now_micros);
        if has_due_timers {
            // Their tasks join the queue before the first one is picked.
            self.event_loop.tick(0);
        }
        for _ in 0..polls_max {
            if !self.poll_one(now_micros) {
                return;
            }
        }
    }

    /// Holds no task up to this time.
    pub(crate) fn hold_none_until(&mut self, micros: u64) {
        self.next_hold_micros = self.next_hold_micros.max(micros + 1);
    }

    /// When the held task goes on.
    pub(crate) fn next_release_micros(&self) -> Option<u64> {
        self.held.as_ref().map(|(micros, _)| *micros)
    }

    fn release(&mut self, now_micros: u64) {
        if let Some(queue) = self.layout.and_then(|layout| layout.queue(&mut self.event_loop)) {
            queue.extend(self.held.take_if(|(micros, _)| *micros <= now_micros).map(|(_, task)| task));
        }
    }

    /// Returns whether another task may be ready.
    fn poll_one(&mut self, now_micros: u64) -> bool {
        let Self { event_loop, layout, policy, rng, held, next_hold_micros } = self;
        if let Some(queue) = layout.and_then(|layout| layout.queue(event_loop)).filter(|queue| queue.len() > 1) {
            if rng.chance(policy.newest_task, ALWAYS) {
                queue.rotate_right(1);
            } else if rng.chance(policy.random_task, ALWAYS) {
                queue.swap(0, rng.below(queue.len() as u64) as usize);
            }
        }
        let is_preempted = rng.chance(policy.preemption, ALWAYS);
        TO_SPEND.set(if is_preempted { BUDGET - log_uniform(BUDGET_BITS, rng) } else { 0 });
        let has_polled = event_loop.tick(1) > 0;
        let has_more = event_loop.handle().metrics().global_queue_depth() > 0;
        let Some(queue) = layout.and_then(|layout| layout.queue(event_loop)) else { return has_polled };
        let chance = if IS_EXHAUSTED.take() { 4 * policy.hold } else { policy.hold };
        // tokio puts both kinds at the back.
        if now_micros >= *next_hold_micros && !queue.is_empty() && rng.chance(chance, ALWAYS) {
            let most = one_of(rng, &HOLD_MICROS_MAX);
            let until = now_micros + rng.within(1..most);
            *held = queue.pop_back().map(|task| (until, task));
            *next_hold_micros = until + 1;
        }
        has_more || !queue.is_empty()
    }
}

impl Drop for Scheduler {
    fn drop(&mut self) {
        self.release(u64::MAX);
    }
}
