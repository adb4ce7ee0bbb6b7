//! The single-threaded executor. It polls tasks in a seeded random order and advances time only when all are blocked.
//!
//! ```text
//!   ready   [n2's task, main, n1's task] ── pick at random ──▶ if its process is  running: poll
//!     ▲                                                                           paused:  hold until resumed
//!     │ wake                                                                      ended:   drop
//!   empty?  advance to the next event (`events`) and wake its tasks; no next event is a deadlock, and the run panics
//! ```
//!
//! A task that keeps yielding without blocking slows the run but does not stop time, which advances anyway after ten million polls.
//! With `Simulator::limit_polls`, the run panics instead.
//!
//! madsim's executor is not used because its tasks and timers cost three times as much.

use std::cell::RefMut;
use std::collections::{BTreeMap, VecDeque};
use std::future::Future;
use std::ops::ControlFlow;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

use stormglass_world::{Peer, Rng};

use super::confined::Confined;
use super::heartbeat::Heartbeat;
use super::state::{ProcessIndex, Shared};
use super::{causes, current};

/// Polls after which time advances even if tasks are ready.
const POLLS_OF_A_MOMENT_MOST: u64 = 10_000_000;

/// A task's owner: a process or the test harness.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Owner(usize);

impl Owner {
    pub(super) const HARNESS: Self = Self(0);
}

impl From<ProcessIndex> for Owner {
    fn from(process: ProcessIndex) -> Self {
        Self(process.0 as usize + 1)
    }
}

/// Task metadata.
#[derive(Debug)]
pub(super) struct Label {
    owner: Owner,
    /// Index into `existing`.
    number: usize,
    cancelled: AtomicBool,
}

type Runnable = async_task::Runnable<Label>;

/// A task's future. Boxed because database futures are kilobytes in size and are moved several times; type-erased so that the
/// executor is not monomorphized for each.
pub(super) type Work<T> = Pin<Box<dyn Future<Output = T> + Send>>;

/// A handle to a spawned task.
pub(super) type Task<T> = async_task::Task<T, Label>;
pub(super) type FallibleTask<T> = async_task::FallibleTask<T, Label>;

/// Whether an owner's tasks may run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
enum Fate {
    #[default]
    Running,
    Paused,
    Ended,
}

/// Per-owner state.
#[derive(Debug, Default)]
struct Owned {
    fate: Fate,
    /// The number of live tasks.
    tasks: usize,
    /// Until when its cores are in use.
    busy_micros: u64,
}

/// See `Simulator::before_each_poll`.
pub(super) type PollHook = Box<dyn FnMut(u64, Option<Peer>) -> ControlFlow<()> + Send>;

/// A slot of the task table; `None` if free.
type Existing = Option<(Owner, Waker)>;

#[derive(Default)]
struct Inner {
    /// Runnable tasks; `None` is the main future.
    ready: Vec<Option<Runnable>>,
    /// Runnable tasks of paused processes.
    held: Vec<Runnable>,
    /// Runnable tasks that wait for the cores of their machine, by owner. No queue is empty.
    queued: BTreeMap<usize, VecDeque<Runnable>>,
    /// Whether any machine has resources.
    is_metered: bool,
    owners: Vec<Owned>,
    existing: Vec<Existing>,
    free: Vec<usize>,
    /// Woken when any owner's last task is dropped.
    gone_waiters: Vec<Waker>,
    hook: Option<PollHook>,
}

impl Inner {
    fn owned(&mut self, owner: Owner) -> &mut Owned {
        if self.owners.len() <= owner.0 {
            self.owners.resize_with(owner.0 + 1, Owned::default);
        }
        &mut self.owners[owner.0]
    }
}

/// Every task of a run.
#[derive(Debug, Default)]
pub(super) struct TaskTable {
    inner: Confined<Inner>,
}

impl TaskTable {
    /// Never held while a waker is woken, nor while anything that a task owns is dropped.
    #[inline]
    fn lock(&self) -> RefMut<'_, Inner> {
        self.inner.lock()
    }

    /// The number of an owner's tasks that have not been dropped yet.
    pub(super) fn count(&self, owner: impl Into<Owner>) -> usize {
        self.lock().owned(owner.into()).tasks
    }

    /// Cancels all of an owner's tasks. Each is dropped when the executor next picks it.
    pub(super) fn end(&self, owner: impl Into<Owner>) {
        let owner = owner.into();
        let (wakers, held) = {
            let mut inner = self.lock();
            inner.owned(owner).fate = Fate::Ended;
            let of_owner = inner.existing.iter().flatten().filter(|(of, _)| *of == owner);
            let wakers: Vec<Waker> = of_owner.map(|(_, waker)| waker.clone()).collect();
            (wakers, inner.release(owner))
        };
        held.into_iter().for_each(Runnable::schedule);
        wakers.iter().for_each(Waker::wake_by_ref);
    }

    /// Pauses or resumes all tasks of a process.
    pub(super) fn pause(&self, process: ProcessIndex, is_paused: bool) {
        let held = {
            let mut inner = self.lock();
            let owned = inner.owned(process.into());
            if owned.fate == Fate::Ended {
                return;
            }
            owned.fate = if is_paused { Fate::Paused } else { Fate::Running };
            if is_paused { Vec::new() } else { inner.release(process.into()) }
        };
        held.into_iter().for_each(Runnable::schedule);
    }

    pub(super) fn set_hook(&self, hook: PollHook) {
        self.lock().hook = Some(hook);
    }

    /// From now on, polls are charged to their machines.
    pub(super) fn meter(&self) {
        self.lock().is_metered = true;
    }

    /// How many tasks of a process wait for its cores.
    pub(super) fn queued(&self, process: ProcessIndex) -> usize {
        self.lock().queued.get(&Owner::from(process).0).map_or(0, VecDeque::len)
    }

    /// Wakes `waker` when any owner's last task is dropped.
    pub(super) fn wake_when_gone(&self, waker: Waker) {
        self.lock().gone_waiters.push(waker);
    }

    /// See `Simulator::in_any_order`.
    pub(super) fn in_any_order(&self, work: impl FnOnce()) {
        let before = self.lock().ready.len();
        work();
        self.lock().ready[before..].sort_by_key(|task| task.as_ref().map(|task| task.metadata().number));
    }

    /// Picks a ready task at random; `None` if there is none.
    fn next(&self, order: &mut Rng, now_micros: u64) -> Option<Next> {
        let mut inner = self.lock();
        loop {
            let drawn = match inner.ready.len() {
                0 => {
                    let task = inner.dequeue(now_micros)?;
                    inner.ready.push(Some(task));
                    0
                }
                1 => 0,
                ready => order.below(ready as u64) as usize,
            };
            let Some(task) = inner.ready.swap_remove(drawn) else { return Some(Next::Main) };
            let label = task.metadata();
            let is_cancelled = label.cancelled.load(Ordering::Relaxed);
            match inner.owners[label.owner.0].fate {
                Fate::Ended => return Some(Next::Drop(task)),
                _ if is_cancelled => return Some(Next::Drop(task)),
                Fate::Running if inner.owners[label.owner.0].busy_micros > now_micros => {
                    inner.queued.entry(label.owner.0).or_default().push_back(task)
                }
                Fate::Running if inner.is_metered && label.owner != Owner::HARNESS => return Some(Next::Charge(task)),
                Fate::Running => return Some(Next::Poll(task)),
                Fate::Paused => inner.held.push(task),
            }
        }
    }
}

impl Inner {
    /// Removes and returns the tasks held while the owner was paused or busy.
    fn release(&mut self, owner: Owner) -> Vec<Runnable> {
        let queued = self.queued.remove(&owner.0).unwrap_or_default();
        self.held.extract_if(.., |task| task.metadata().owner == owner).chain(queued).collect()
    }

    /// The task that has waited longest for cores that are free now.
    fn dequeue(&mut self, now_micros: u64) -> Option<Runnable> {
        let (&owner, queue) =
            self.queued.iter_mut().find(|(owner, _)| self.owners[**owner].busy_micros <= now_micros)?;
        let task = queue.pop_front();
        if queue.is_empty() {
            self.queued.remove(&owner);
        }
        task
    }
}

enum Next {
    Main,
    Poll(Runnable),
    /// The same, at the cost of its machine.
    Charge(Runnable),
    Drop(Runnable),
}

/// Counts one task for as long as its future exists.
struct Place {
    shared: Arc<Shared>,
    owner: Owner,
    number: usize,
}

impl Drop for Place {
    fn drop(&mut self) {
        let (_waker, waiters) = {
            let mut inner = self.shared.tasks.lock();
            let waker = inner.existing[self.number].take();
            inner.free.push(self.number);
            let owned = inner.owned(self.owner);
            owned.tasks -= 1;
            let is_last = owned.tasks == 0;
            (waker, if is_last { std::mem::take(&mut inner.gone_waiters) } else { Vec::new() })
        };
        waiters.into_iter().for_each(Waker::wake);
    }
}

/// Adds a task, which is ready at once.
pub(super) fn spawn<T: Send + 'static>(shared: &Arc<Shared>, owner: Owner, future: Work<T>) -> Task<T> {
    let number = {
        let mut inner = shared.tasks.lock();
        inner.owned(owner).tasks += 1;
        inner.free.pop().unwrap_or_else(|| {
            inner.existing.push(None);
            inner.existing.len() - 1
        })
    };
    let place = Place { shared: Arc::clone(shared), owner, number };
    let label = Label { owner, number, cancelled: AtomicBool::new(false) };
    let table = Arc::clone(shared);
    let (task, handle) = async_task::Builder::new().metadata(label).spawn(
        move |_label| async move {
            let _place = place;
            future.await
        },
        move |task| {
            causes::woken(number);
            table.tasks.lock().ready.push(Some(task));
        },
    );
    shared.tasks.lock().existing[number] = Some((owner, task.waker()));
    causes::spawned(number);
    task.schedule();
    handle
}

/// Asks a task to end at its next await.
pub(super) fn cancel<T>(shared: &Shared, task: &Task<T>) {
    if task.is_finished() {
        return;
    }
    task.metadata().cancelled.store(true, Ordering::Relaxed);
    let waker = {
        let inner = shared.tasks.lock();
        inner.existing[task.metadata().number].as_ref().map(|(_, waker)| waker.clone())
    };
    waker.into_iter().for_each(Waker::wake);
}

/// The waker of the main future.
struct MainWake {
    shared: Arc<Shared>,
    is_ready: AtomicBool,
}

impl Wake for MainWake {
    fn wake(self: Arc<Self>) {
        if !self.is_ready.swap(true, Ordering::Relaxed) {
            self.shared.tasks.lock().ready.push(None);
        }
    }
}

/// Runs until `main` completes, scheduling tasks with `order`. Panics on deadlock.
pub(super) fn run<T>(shared: &Arc<Shared>, order: Rng, main: impl Future<Output = T>) -> T {
    let mut main = pin!(main);
    let mut result = None;
    run_until_ready(shared, order, &mut |context| main.as_mut().poll(context).map(|value| result = Some(value)));
    result.expect("the loop ends only when `main` is ready")
}

/// Not generic, so that only this crate compiles the loop.
#[inline(never)]
fn run_until_ready(shared: &Arc<Shared>, mut order: Rng, poll_main: &mut dyn FnMut(&mut Context<'_>) -> Poll<()>) {
    let main_wake = Arc::new(MainWake { shared: Arc::clone(shared), is_ready: AtomicBool::new(false) });
    let main_waker = Waker::from(Arc::clone(&main_wake));
    main_waker.wake_by_ref();
    let mut wakers = Vec::new();
    let heartbeat = Heartbeat::start();
    // Since time last advanced. An event may be due at once, so a moment can take many rounds.
    let mut polls = 0;
    let mut moment_micros = 0;
    let polls_max = shared.lock().limit_polls;
    let mut hook = shared.tasks.lock().hook.take();
    loop {
        for _ in 0..POLLS_OF_A_MOMENT_MOST {
            heartbeat.beat();
            polls += 1;
            assert!(
                polls <= polls_max,
                "the run spins: {polls_max} polls without time advancing, at {moment_micros} us"
            );
            let mut next = shared.tasks.next(&mut order, moment_micros);
            if let Some(hook) = &mut hook {
                next = next.map(|next| announce(shared, hook, next));
            }
            match next {
                None => break,
                Some(Next::Drop(task)) => drop(entered(task)),
                Some(Next::Poll(task)) => _ = entered(task).run(),
                Some(Next::Charge(task)) => {
                    let owner = task.metadata().owner;
                    entered(task).run();
                    if let Some(until) = shared.lock().charge_poll(ProcessIndex(owner.0 as u32 - 1)) {
                        shared.tasks.lock().owned(owner).busy_micros = until;
                    }
                }
                Some(Next::Main) => {
                    current::set_running(None);
                    causes::running(None);
                    main_wake.is_ready.store(false, Ordering::Relaxed);
                    if poll_main(&mut Context::from_waker(&main_waker)).is_ready() {
                        return;
                    }
                }
            }
        }
        causes::running(None);
        while wakers.is_empty() {
            let mut state = shared.lock();
            let went_on = state.fire_next_moment(&mut wakers);
            state.take_branch(&mut order);
            if state.now_micros() > moment_micros {
                moment_micros = state.now_micros();
                polls = 0;
            }
            drop(state);
            assert!(went_on, "deadlock: every task is blocked and no event is pending");
        }
        wakers.drain(..).for_each(Waker::wake);
    }
}

/// Calls the hook, and unwinds if that ends the run.
#[inline(never)]
fn announce(shared: &Shared, hook: &mut PollHook, next: Next) -> Next {
    let process = match &next {
        Next::Main => None,
        Next::Poll(task) | Next::Charge(task) | Next::Drop(task) => task.metadata().owner.0.checked_sub(1),
    };
    let state = shared.lock();
    let flow = hook(state.now_micros(), process.map(|process| state.seat(state.processes[process].seat).peer));
    drop(state);
    if flow.is_break() {
        // Its destructors may be what the hook wants to avoid.
        std::mem::forget(next);
        std::panic::resume_unwind(Box::new("the run was stopped"));
    }
    next
}

/// Makes the task's process the current one.
#[inline]
fn entered(task: Runnable) -> Runnable {
    current::set_running(task.metadata().owner.0.checked_sub(1).map(|process| ProcessIndex(process as u32)));
    causes::running(Some(task.metadata().number));
    task
}

/// Drops all ready tasks, and those that the drops wake. Called at the end of a run, after every owner has ended.
pub(super) fn bury(shared: &Shared) {
    loop {
        let ready = std::mem::take(&mut shared.tasks.lock().ready);
        if ready.is_empty() {
            return;
        }
        ready.into_iter().flatten().for_each(|task| drop(entered(task)));
    }
}
