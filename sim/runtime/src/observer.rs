//! The simulator's side of `stormglass_world::observer`: counts probes, reduces limits and records the first violated invariant.
//!
//! ```text
//!   probe ─▶ counted by name and node ─▶ a trigger's count is reached? ─▶ its callback runs at once
//! ```
//!
//! Nothing here enters the trace or draws from a stream that the run uses. A trigger has no task until it fires, so a run with one more
//! trigger is identical up to that instant.

use std::collections::BTreeMap;
use std::fmt;
use std::path::Path;
use std::rc::Rc;
use std::sync::{Arc, OnceLock};

use stormglass_world::observer::{self, Ghost, Observer};
use stormglass_world::{Buggify, NodeId, Peer};

use super::disk::file_system::FileSystem;
use super::state::{BUGGIFY, SeatIndex, Shared, State};
use super::{causes, current, heap};

/// How many times are kept for each probe and node.
const TIMES_KEPT: usize = 64;

/// The first invariant that a run violated.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Violated {
    /// The name of the invariant.
    pub invariant: &'static str,
    /// How it was violated.
    pub detail: String,
    /// The node that found it; `None` for a client or the harness.
    pub node: Option<NodeId>,
    /// True virtual time since the run began.
    pub at_micros: u64,
}

impl fmt::Display for Violated {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let place = self.node.map(|node| format!(" on {node}")).unwrap_or_default();
        write!(formatter, "`{}` is violated{place}: {}", self.invariant, self.detail)
    }
}

/// When each probe was hit on each node: the first times since the harness last called `Simulator::time_probes`. A probe that was
/// hit only before that, or on no node, has no times.
pub type ProbeHits = BTreeMap<&'static str, BTreeMap<NodeId, Vec<u64>>>;

/// A callback for the `count`-th hit of a probe from `from_micros` on.
pub struct ProbeTrigger {
    pub probe: &'static str,
    /// `None` for any node.
    pub node: Option<NodeId>,
    pub count: u64,
    pub from_micros: u64,
    pub fire: Box<dyn FnOnce() + Send>,
}

/// What a run's code has reported.
#[derive(Default)]
pub(super) struct Observations {
    pub(super) hits: ProbeHits,
    pub(super) triggers: Vec<ProbeTrigger>,
    pub(super) violated: Arc<OnceLock<Violated>>,
    /// Whether limits are reduced although no machine has buggify.
    pub(super) reduces_limits: bool,
    /// The value of each limit that was asked for; `None` if it is not reduced.
    pub(super) limits: BTreeMap<&'static str, Option<u64>>,
    ghosts: BTreeMap<&'static str, Ghost>,
}

impl fmt::Debug for Observations {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Observations").field("violated", &self.violated).finish_non_exhaustive()
    }
}

impl Observations {
    /// Counts a hit, and returns the triggers that it fires.
    fn hit(&mut self, probe: &'static str, node: Option<NodeId>, now: u64) -> Vec<ProbeTrigger> {
        let of_nodes = self.hits.entry(probe).or_default();
        let Some(node) = node else { return Vec::new() };
        let times = of_nodes.entry(node).or_default();
        if times.len() < TIMES_KEPT {
            times.push(now);
        }
        let fires = |trigger: &mut ProbeTrigger| {
            let matches =
                trigger.probe == probe && trigger.node.is_none_or(|own| own == node) && now >= trigger.from_micros;
            trigger.count -= u64::from(matches);
            trigger.count == 0
        };
        self.triggers.extract_if(.., fires).collect()
    }
}

impl State {
    fn running_seat(&self) -> Option<SeatIndex> {
        Some(self.processes[current::running()?.0 as usize].seat)
    }

    fn running_node(&self) -> Option<NodeId> {
        match self.seat(self.running_seat()?).peer {
            Peer::Node(node) => Some(node),
            Peer::Client(_) => None,
        }
    }

    pub(super) fn note_violation(&mut self, invariant: &'static str, detail: String, node: Option<NodeId>) {
        let at_micros = self.now_micros();
        if self.observations.violated.set(Violated { invariant, detail, node, at_micros }).is_ok() {
            causes::violated(at_micros, node, invariant);
        }
    }

    /// A limit is reduced if its name is an active buggify site.
    fn draw_limit(&self, name: &'static str, least: u64) -> Option<u64> {
        let run = self.rng.fork(BUGGIFY);
        let is_active = match &self.buggify_sites {
            _ if !self.observations.reduces_limits && !self.seats.iter().any(|seat| seat.buggify) => false,
            Some(sites) => sites.contains(name),
            None => Buggify::drawn(run.clone(), run.clone()).fires_one_in(1, name),
        };
        is_active.then(|| run.fork("limits").fork(name).within(least..4 * least + 1))
    }
}

struct OfRun(Arc<Shared>);

impl OfRun {
    fn on_disk<T>(&self, look: impl FnOnce(&mut FileSystem) -> T) -> Option<T> {
        let mut state = self.0.lock();
        let seat = state.running_seat()?;
        Some(look(&mut state.seat_mut(seat).files))
    }
}

impl Observer for OfRun {
    fn probe(&self, name: &'static str) {
        let mut state = self.0.lock();
        // The tasks of a crashed process may hit probes while they are dropped.
        if current::running().is_some_and(|process| !state.is_alive(process)) {
            return;
        }
        let node = state.running_node();
        let now = state.now_micros();
        let fired = state.observations.hit(name, node, now);
        drop(state);
        causes::probe(now, node, name);
        fired.into_iter().for_each(|trigger| (trigger.fire)());
    }

    fn limit(&self, name: &'static str, least: u64) -> Option<u64> {
        let mut state = self.0.lock();
        if let Some(known) = state.observations.limits.get(name) {
            return *known;
        }
        let drawn = state.draw_limit(name, least);
        state.observations.limits.insert(name, drawn);
        drawn
    }

    fn violated(&self, invariant: &'static str, detail: String) {
        let mut state = self.0.lock();
        let node = state.running_node();
        state.note_violation(invariant, detail, node);
    }

    fn of_run(&self, name: &'static str, create: fn() -> Ghost) -> Ghost {
        if heap::is_counting() {
            return Arc::new(());
        }
        self.0.lock().observations.ghosts.entry(name).or_insert_with(create).clone()
    }

    fn of_directory(&self, directory: &Path, create: fn() -> Ghost) -> Ghost {
        if heap::is_counting() {
            return Arc::new(());
        }
        self.on_disk(|files| files.ghost(directory, create)).flatten().unwrap_or_else(create)
    }

    fn engine_call(&self) {
        // An auditor may use an engine of its own during a disk call.
        if self.0.is_locked() {
            return;
        }
        let mut state = self.0.lock();
        let now = state.now_micros();
        if let Some(machine) = state.running_seat().and_then(|seat| state.machine(seat)) {
            machine.compute(now, machine.resources.engine_call_micros);
        }
    }

    fn is_disk_sound(&self) -> bool {
        self.on_disk(|files| files.is_sound()).unwrap_or(false)
    }

    fn is_durable(&self, file: &Path) -> bool {
        self.on_disk(|files| files.is_durable(file)).unwrap_or(false)
    }
}

/// Sets this thread's observer until it is dropped.
pub(super) struct Installed(Option<Rc<dyn Observer>>);

impl Installed {
    pub(super) fn of_run(shared: &Arc<Shared>) -> Self {
        Self(observer::install(Some(Rc::new(OfRun(Arc::clone(shared))))))
    }

    /// For code that runs on the run's thread, but is no part of the run.
    pub(super) fn none() -> Self {
        Self(observer::install(None))
    }
}

impl Drop for Installed {
    fn drop(&mut self) {
        observer::install(self.0.take());
    }
}
