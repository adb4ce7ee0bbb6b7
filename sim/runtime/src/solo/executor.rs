//! A minimal single-threaded executor. It polls tasks in a seeded random order and advances time when all are blocked.
//!
//! ```text
//!   ready   [3, 0, 7] ── pick at random, poll ──▶ spawns, wakes ──▶ ready ...
//!   empty?  advance to the earliest timer; no timer is a deadlock, and the run panics
//! ```
//!
//! If polls have a configured cost, the clock also advances by it before each poll and fires any timers that become due.
//!
//! Task 0 is the process's main future. A panic in any task is a panic of the run.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use parking_lot::{Mutex, MutexGuard};
use stormglass_world::Rng;

/// A spawned task's future.
pub(super) type Work = Pin<Box<dyn Future<Output = ()> + Send>>;

const MAIN: usize = 0;

/// State shared with wakers and handles.
#[derive(Default)]
pub(super) struct Queue {
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    ready: Vec<usize>,
    spawned: Vec<Work>,
    /// By due time, and then in the order of their creation.
    timers: BTreeMap<(u64, u64), Waker>,
    timers_made: u64,
    now_nanos: u64,
}

impl Queue {
    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }

    /// Adds a task.
    pub(super) fn spawn(&self, work: Work) {
        self.lock().spawned.push(work);
    }

    /// Nanoseconds since the machine was created.
    pub(super) fn now_nanos(&self) -> u64 {
        self.lock().now_nanos
    }

    /// Wakes `waker` at `due_nanos`.
    pub(super) fn wake_at(&self, due_nanos: u64, waker: &Waker) {
        let mut inner = self.lock();
        let number = inner.timers_made;
        inner.timers_made += 1;
        inner.timers.insert((due_nanos, number), waker.clone());
    }

    /// Advances the clock and fires due timers.
    fn pass(&self, nanos: u64) {
        if nanos == 0 {
            return;
        }
        self.lock().now_nanos += nanos;
        while let Some(waker) = self.due() {
            waker.wake();
        }
    }

    fn due(&self) -> Option<Waker> {
        let mut inner = self.lock();
        let now_nanos = inner.now_nanos;
        let first = inner.timers.first_entry()?;
        let (due_nanos, _) = *first.key();
        (due_nanos <= now_nanos).then(|| first.remove())
    }

    /// Advances to the earliest timer and fires it.
    fn advance(&self) {
        let waker = {
            let mut inner = self.lock();
            let timer = inner.timers.pop_first();
            let ((due_nanos, _), waker) = timer.expect("deadlock: a task is blocked and no event is pending");
            inner.now_nanos = inner.now_nanos.max(due_nanos);
            waker
        };
        waker.wake();
    }
}

struct TaskWake {
    task: usize,
    is_ready: AtomicBool,
    queue: Arc<Queue>,
}

impl Wake for TaskWake {
    fn wake(self: Arc<Self>) {
        if !self.is_ready.swap(true, Ordering::Relaxed) {
            self.queue.lock().ready.push(self.task);
        }
    }
}

pub(super) struct Executor {
    queue: Arc<Queue>,
    order: Rng,
    /// Virtual time per poll.
    poll_nanos: u64,
}

impl Executor {
    /// An executor whose clock starts at `now_nanos`.
    pub(super) fn new(order: Rng, poll_nanos: u64, now_nanos: u64) -> Self {
        let inner = Inner { now_nanos, ..Inner::default() };
        Self { queue: Arc::new(Queue { inner: Mutex::new(inner) }), order, poll_nanos }
    }

    /// The handle used by the clock and the task spawner.
    pub(super) fn handle(&self) -> Arc<Queue> {
        Arc::clone(&self.queue)
    }

    /// Runs until `main` is done; drops all other tasks then.
    pub(super) fn run<T>(self, main: impl Future<Output = T>) -> T {
        let mut main = pin!(main);
        let mut result = None;
        self.run_until_ready(&mut |context| main.as_mut().poll(context).map(|value| result = Some(value)));
        result.expect("the loop ends only when `main` is ready")
    }

    /// Not generic, so that only this crate compiles the loop.
    #[inline(never)]
    fn run_until_ready(mut self, poll_main: &mut dyn FnMut(&mut Context<'_>) -> Poll<()>) {
        let mut tasks: Vec<Option<(Work, Arc<TaskWake>)>> = vec![None];
        let main_wake = self.waker(MAIN);
        let main_waker = Waker::from(Arc::clone(&main_wake));
        loop {
            self.admit(&mut tasks);
            self.queue.pass(self.poll_nanos);
            let Some(task) = self.next() else {
                self.queue.advance();
                continue;
            };
            if task == MAIN {
                main_wake.is_ready.store(false, Ordering::Relaxed);
                if poll_main(&mut Context::from_waker(&main_waker)).is_ready() {
                    self.end(tasks);
                    return;
                }
            } else if let Some((work, wake)) = &mut tasks[task] {
                wake.is_ready.store(false, Ordering::Relaxed);
                let waker = Waker::from(Arc::clone(wake));
                if work.as_mut().poll(&mut Context::from_waker(&waker)).is_ready() {
                    tasks[task] = None;
                }
            }
        }
    }

    fn waker(&self, task: usize) -> Arc<TaskWake> {
        self.queue.lock().ready.push(task);
        Arc::new(TaskWake { task, is_ready: AtomicBool::new(true), queue: Arc::clone(&self.queue) })
    }

    fn admit(&self, tasks: &mut Vec<Option<(Work, Arc<TaskWake>)>>) {
        let spawned = std::mem::take(&mut self.queue.lock().spawned);
        for work in spawned {
            let wake = self.waker(tasks.len());
            tasks.push(Some((work, wake)));
        }
    }

    fn next(&mut self) -> Option<usize> {
        let mut inner = self.queue.lock();
        match inner.ready.len() {
            0 => None,
            1 => inner.ready.pop(),
            ready => {
                let drawn = self.order.below(ready as u64) as usize;
                Some(inner.ready.swap_remove(drawn))
            }
        }
    }

    /// Drops all pending tasks and timers, breaking the reference cycles between the queue and its wakers.
    fn end(&self, tasks: Vec<Option<(Work, Arc<TaskWake>)>>) {
        drop(tasks);
        let now_nanos = self.queue.now_nanos();
        let waiting = std::mem::replace(&mut *self.queue.lock(), Inner { now_nanos, ..Inner::default() });
        drop(waiting);
    }
}
