//! Which event caused which: the messages, disk calls and probes that led to a violation. Off unless a run asks for it.
//!
//! ```text
//!   a step's causes   the previous step of its task, and the last step of the task that woke or spawned it
//!   a received frame  only its sending: what the receiving task did before concerns other requests
//! ```
//!
//! The log only observes. A run has its own thread, so it is thread-local.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use stormglass_world::{NodeId, Peer};

/// A log stops growing at this many steps.
const STEPS_MAX: usize = 4_000_000;

/// Something that a process did.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Step {
    /// True virtual time since the run began.
    pub micros: u64,
    /// The process.
    pub peer: Peer,
    /// What it did.
    pub deed: Deed,
}

/// The kind of a [`Step`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum Deed {
    /// It sent a message of this name.
    Sent(Peer, &'static str),
    /// It received a message of this name.
    Received(Peer, &'static str),
    /// It made this disk call on this file; true if the call failed.
    Disk(&'static str, String, bool),
    /// It hit this probe.
    Probe(&'static str),
    /// It violated this invariant.
    Violated(&'static str),
}

/// Up to two earlier steps, by their number from 1; 0 stands for none.
type Causes = [u32; 2];

/// The steps of a run.
#[derive(Debug, Clone, Default)]
pub struct CauseLog {
    steps: Vec<(Step, Causes)>,
    /// The causes of each task's next step, by its slot in the task table.
    tasks: BTreeMap<usize, Causes>,
    running: Option<usize>,
    /// The latest sending of each frame, by sender, receiver and hash.
    sent: BTreeMap<(Peer, Peer, u64), u32>,
}

impl CauseLog {
    /// The last `most` steps that led to the violated invariant, oldest first; empty if there is none.
    pub fn before_violation(&self, most: usize) -> Vec<Step> {
        self.leading_to(|step| matches!(step.deed, Deed::Violated(_)), most)
    }

    /// The last `most` steps that led to a client's receiving a reply at `micros`.
    pub fn before_reply(&self, micros: u64, most: usize) -> Vec<Step> {
        let is_reply = |step: &Step| matches!((step.peer, &step.deed), (Peer::Client(_), Deed::Received(..)));
        self.leading_to(|step| step.micros == micros && is_reply(step), most)
    }

    fn leading_to(&self, is_last: impl Fn(&Step) -> bool, most: usize) -> Vec<Step> {
        let last = self.steps.iter().position(|(step, _)| is_last(step));
        let mut open: BTreeSet<usize> = last.into_iter().collect();
        let mut found = Vec::new();
        while let Some(place) = open.pop_last().filter(|_| found.len() < most) {
            let (step, causes) = &self.steps[place];
            found.push(step.clone());
            // A client's earlier requests are no cause of this one.
            if !matches!((step.peer, &step.deed), (Peer::Client(_), Deed::Sent(..))) {
                open.extend(causes.iter().filter_map(|number| (*number as usize).checked_sub(1)));
            }
        }
        found.reverse();
        found
    }

    fn current(&self) -> Causes {
        self.running.and_then(|task| self.tasks.get(&task)).copied().unwrap_or_default()
    }

    fn push(&mut self, step: Step, causes: Causes) -> u32 {
        if self.steps.len() == STEPS_MAX {
            return 0;
        }
        self.steps.push((step, causes));
        let number = self.steps.len() as u32;
        self.running.into_iter().for_each(|task| _ = self.tasks.insert(task, [number, 0]));
        number
    }

    fn add(&mut self, micros: u64, peer: Peer, deed: Deed) -> u32 {
        self.push(Step { micros, peer, deed }, self.current())
    }
}

thread_local! {
    static IS_ON: Cell<bool> = const { Cell::new(false) };
    static LOG: RefCell<CauseLog> = RefCell::default();
}

#[inline]
fn with_log(change: impl FnOnce(&mut CauseLog)) {
    if IS_ON.get() {
        LOG.with_borrow_mut(change);
    }
}

pub(super) fn begin() {
    IS_ON.set(true);
}

pub(super) fn take() -> CauseLog {
    IS_ON.set(false);
    LOG.take()
}

/// A task, or with `None` the executor itself, runs from now on.
#[inline]
pub(super) fn running(task: Option<usize>) {
    with_log(|log| log.running = task);
}

#[inline]
pub(super) fn spawned(task: usize) {
    with_log(|log| _ = log.tasks.remove(&task));
}

#[inline]
pub(super) fn woken(task: usize) {
    with_log(|log| {
        let [own, waker] = log.current();
        let causes = log.tasks.entry(task).or_default();
        causes[1] = causes[1].max(own).max(waker);
    });
}

#[inline]
pub(super) fn sent(micros: u64, (from, to): (Peer, Peer), hash: u64, name: impl FnOnce() -> &'static str) {
    with_log(|log| {
        let number = log.add(micros, from, Deed::Sent(to, name()));
        log.sent.insert((from, to, hash), number);
    });
}

#[inline]
pub(super) fn received(micros: u64, (from, to): (Peer, Peer), hash: impl FnOnce() -> u64) {
    with_log(|log| {
        let Some(number @ 1..) = log.sent.get(&(from, to, hash())).copied() else { return };
        let Deed::Sent(_, name) = log.steps[number as usize - 1].0.deed else { return };
        log.push(Step { micros, peer: to, deed: Deed::Received(from, name) }, [number, 0]);
    });
}

#[inline]
pub(super) fn disk(micros: u64, peer: Peer, (call, path): (&'static str, &Path), has_failed: bool) {
    with_log(|log| _ = log.add(micros, peer, Deed::Disk(call, path.display().to_string(), has_failed)));
}

#[inline]
pub(super) fn probe(micros: u64, node: Option<NodeId>, name: &'static str) {
    with_log(|log| node.into_iter().for_each(|node| _ = log.add(micros, Peer::Node(node), Deed::Probe(name))));
}

pub(super) fn violated(micros: u64, node: Option<NodeId>, name: &'static str) {
    with_log(|log| node.into_iter().for_each(|node| _ = log.add(micros, Peer::Node(node), Deed::Violated(name))));
}
