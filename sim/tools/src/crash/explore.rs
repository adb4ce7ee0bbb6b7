//! Explores a seed's crash states: runs the workload once, then recovers and checks the post-crash disk states of each I/O boundary.
//!
//! ```text
//!   plan ─▶ workload, once, in the simulator ─▶ boundaries, ledger
//!     boundary x survivor ─▶ hash: seen?  no ─▶ recover, check ───────────────▶ one more state
//!                              │                  ╰─ for a sample: each boundary of the recovery x survivor ─▶ ...
//!                              ╰── yes ─▶ identical disks recover identically: check only the bounds
//! ```
//!
//! States are deduplicated by a hash of all file names and contents on the disk.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;
use std::sync::Arc;

use cluster::world::NodeId;
use engine::Options;
use engine::world::{Rng, TaskHandle};

use super::disk_states::survivors;
use super::ledger::{Bounds, Ledger, Log};
use super::live::live;
use super::plan::Plan;
use super::read_only::look_first;
use super::recover::{Interrupted, Unfit, judge_copied, recover, recover_recording};
use super::removal::remove_oldest;
use super::{FileKind, Phase, Settings, State, Violation, caught, fifo, restored};
use crate::world::{Boundary, DiskSettings, Latency, NodeSettings, Simulator, SoloMachine, Survivor, run_sealed};

/// Crash points sampled per plan that is not explored exhaustively. Points with no unsynced data are skipped.
const CRASHES_A_LIFE: usize = 16;

/// Number of post-crash disk states to choose one from.
const SURVIVORS_DRAWN_FROM: usize = 8;

/// One in this many crash states is opened read-only before recovery.
const LOOK_ONE_IN: u64 = 64;

/// One in this many plans also runs with FIFO compaction.
const AGE_ONE_IN: u64 = 16;

/// After one in this many plans, backups are restored and written to.
const RESTORE_ONE_IN: u64 = 32;

/// The number of writes in each copy, or `None` for an incomplete copy. The outer `None` means that copies were not checked.
type Copies = Option<Vec<Option<usize>>>;

/// The result of exploring a seed.
#[derive(Debug, Default)]
pub struct Exploration {
    /// I/O boundaries in the workload and in the interrupted recoveries.
    pub boundaries: u64,
    /// Distinct states of the disk.
    pub states: u64,
    /// Manifest rotations while the engine was open.
    pub manifests_rotated: u64,
    /// The first violations found.
    pub violations: Vec<Violation>,
}

/// Explores a seed. `watch` receives each distinct state after it is checked, and can stop the exploration.
pub fn explore(seed: u64, settings: &Settings, watch: &mut dyn FnMut(&State) -> ControlFlow<()>) -> Exploration {
    let plan = Arc::new(Plan::of(seed));
    let mut explorer = Explorer {
        seed,
        settings,
        options: plan.options.clone(),
        openings: plan.lives.len() as u64,
        watch,
        seen: BTreeMap::new(),
        found: Exploration::default(),
    };
    let _ = match explorer.lives().and_then(|()| workload(seed, &plan, settings.disk)) {
        Ok((log, boundaries)) => explorer.normal(&log, &boundaries),
        Err(message) => explorer.violated(Violation::of_workload(seed, message)),
    };
    explorer.found
}

/// Runs the plan once. Returns the writes, and the disk's boundaries.
fn workload(seed: u64, plan: &Arc<Plan>, disk: DiskSettings) -> Result<(Log, Vec<Boundary>), String> {
    let plan = Arc::clone(plan);
    let run = caught(move || {
        run_sealed(seed, async move |simulator: Simulator| {
            let node = simulator.node(NodeId(1), NodeSettings { disk, ..NodeSettings::default() });
            let ledger = Ledger::new(node.disk().record());
            for life in 0..plan.lives.len() {
                let (plan, inside) = (Arc::clone(&plan), ledger.clone());
                let lived = node.start(move |world| live(world, plan, life, inside)).join().await;
                node.kill();
                lived.map_err(|end| format!("process lifetime {life}: {end}"))?.map_err(|unfit| unfit.in_life(life))?;
            }
            Ok::<_, String>((ledger.log(), node.disk().take_recording()))
        })
        .value
    });
    let (log, boundaries) = run??;
    log.check_sequences()?;
    Ok((log, boundaries))
}

/// Runs a seed's plan, then checks the database and its copies, both in the final state and after power losses at sampled
/// points.
fn lived(seed: u64, disk: DiskSettings) -> Result<(), String> {
    let plan = Arc::new(Plan::of(seed));
    let (log, boundaries) = workload(seed, &plan, disk)?;
    let Some(last) = boundaries.last() else { return Ok(()) };
    let mut rng = Rng::from_seed(seed).fork("crashes");
    (0..CRASHES_A_LIFE).try_for_each(|_| crashed(&plan, &log, &boundaries, &mut rng))?;
    let machine = SoloMachine::found(&last.image, &last.image.everything(), DiskSettings::default(), seed);
    let bounds = log.bounds(boundaries.len() - 1);
    let recovered = caught(|| recover(&machine, seed, &plan.options, &log, bounds))?;
    recovered.map_err(|unfit| format!("after the last process was killed, {unfit}"))?;
    caught(|| remove_oldest(&machine, seed))??;
    if seed.is_multiple_of(AGE_ONE_IN) {
        caught(|| fifo::age(seed))?.map_err(|message| format!("with FIFO compaction, {message}"))?;
    }
    if seed.is_multiple_of(RESTORE_ONE_IN) {
        caught(|| restored::live_on(&last.image, seed, &plan.options, &log))??;
    }
    Ok(())
}

/// Checks one random crash state of a workload.
fn crashed(plan: &Plan, log: &Log, boundaries: &[Boundary], rng: &mut Rng) -> Result<(), String> {
    let number = rng.below(boundaries.len() as u64) as usize;
    let image = &boundaries[number].image;
    let survivors = survivors(image, SURVIVORS_DRAWN_FROM, rng);
    if survivors.len() == 1 {
        // All is synced.
        return Ok(());
    }
    // Favor the first survivor, which loses all unsynced data and exposes most missing syncs.
    let survivor =
        if rng.chance(1, 2) { &survivors[0] } else { &survivors[rng.below(survivors.len() as u64) as usize] };
    let seed = rng.next_u64();
    let machine = SoloMachine::found(image, survivor, DiskSettings::default(), seed);
    let told = |unfit| format!("after a power loss at crash point {number} with disk state {survivor:?}, {unfit}");
    let is_looked_at = seed.is_multiple_of(LOOK_ONE_IN);
    let seen = is_looked_at.then(|| caught(|| look_first(&machine, seed, &plan.options, log)).flatten());
    let seen = seen.transpose().map_err(told)?;
    let recovered = caught(|| recover(&machine, seed, &plan.options, log, log.bounds(number)))?;
    let count = recovered.map_err(|unfit| told(unfit.to_string()))?.count;
    match seen.filter(|seen| *seen != count) {
        Some(seen) => Err(told(format!("a read-only open saw {seen} writes, but recovery found {count}"))),
        None => Ok(()),
    }
}

struct Explorer<'a> {
    seed: u64,
    settings: &'a Settings,
    options: Options,
    /// Number of times that the workload opens the engine.
    openings: u64,
    watch: &'a mut dyn FnMut(&State) -> ControlFlow<()>,
    /// Checked states by hash, with the number of writes recovered in the database and in each copy.
    seen: BTreeMap<u128, (usize, Copies)>,
    found: Exploration,
}

/// A crash point and the data that survived.
struct Crash<'a> {
    phase: Phase,
    boundary: usize,
    operation: &'static str,
    file: FileKind,
    survivor: &'a Survivor,
    log: &'a Log,
    bounds: Bounds,
}

impl Explorer<'_> {
    /// Runs many other plans with sampled crashes, because races need many interleavings and rare losses need many plans. `Err`
    /// describes a violation.
    fn lives(&self) -> Result<(), String> {
        let mut rng = Rng::from_seed(self.seed).fork("lives");
        (0..self.settings.lives).try_for_each(|_| {
            // Independent latencies per operation type let any type overtake any other.
            let mut speed = || {
                let median_micros = 1 << rng.below(11);
                Latency::quantiles(median_micros, median_micros * 10)
            };
            let (read, append, sync, metadata) = (speed(), speed(), speed(), speed());
            let disk = DiskSettings { read, append, sync, metadata, ..self.settings.disk };
            lived(rng.next_u64(), disk)
        })
    }

    /// Every boundary of the workload.
    fn normal(&mut self, log: &Log, boundaries: &[Boundary]) -> ControlFlow<()> {
        let is_begun =
            |boundary: &&Boundary| boundary.operation == "create" && FileKind::of(&boundary.path) == FileKind::Manifest;
        self.found.manifests_rotated =
            (boundaries.iter().filter(is_begun).count() as u64).saturating_sub(self.openings);
        self.crash_at_each(boundaries, log, None)
    }

    /// Tests the disk states at each crash point of the workload, or of the `recovery` from an earlier crash.
    fn crash_at_each(&mut self, boundaries: &[Boundary], log: &Log, recovery: Option<&Interrupted>) -> ControlFlow<()> {
        let rng = Rng::from_seed(self.seed);
        for (number, boundary) in boundaries.iter().enumerate() {
            self.found.boundaries += 1;
            let (phase, most, mut rng) = match recovery {
                None => (Phase::Normal, self.settings.survivors_most, rng.fork("survivors").fork(&number.to_string())),
                Some(_) => {
                    let rng = rng.fork(&format!("recovery {} {number}", self.found.states));
                    (Phase::Recovery, self.settings.survivors_most_recovering, rng)
                }
            };
            let bounds = recovery.map_or_else(|| log.bounds(number), |recovery| recovery.bounds(number));
            let operation = boundary.operation;
            let file = FileKind::of(&boundary.path);
            for survivor in survivors(&boundary.image, most, &mut rng) {
                let crash = Crash { phase, boundary: number, operation, file, survivor: &survivor, log, bounds };
                let machine = SoloMachine::found(&boundary.image, &survivor, DiskSettings::default(), self.seed);
                if self.is_seen(&machine, &crash)? {
                    continue;
                }
                if let Some(interrupted) = self.judge(&machine, &crash)? {
                    self.crash_at_each(&interrupted.boundaries, &interrupted.log, Some(&interrupted))?;
                }
            }
        }
        ControlFlow::Continue(())
    }

    /// Whether this disk state was already checked. If so, it recovers identically, so only the bounds are checked again.
    fn is_seen(&mut self, machine: &SoloMachine, crash: &Crash<'_>) -> ControlFlow<(), bool> {
        let Some((count, copies)) = self.seen.get(&machine.hash()) else { return ControlFlow::Continue(false) };
        let (Bounds { at_least, at_most, end }, mut broken) = (crash.bounds, None);
        if !(at_least..=at_most).contains(count) {
            broken = Some(format!("recovered {count} writes, expected {at_least} to {at_most}"));
        }
        let wanted = crash.log.copies_at(end).zip(copies.iter().flatten().copied().chain(std::iter::repeat(None)));
        for ((copy, is_made), count) in wanted.filter(|_| copies.is_some()) {
            broken = broken.or_else(|| judge_copied(crash.log, copy, is_made, count).err());
        }
        if let Some(message) = broken {
            self.violated(self.violation(crash, machine, message))?;
        }
        ControlFlow::Continue(true)
    }

    /// Checks a new state. Returns the boundaries of its recovery if they should be explored too.
    fn judge(&mut self, machine: &SoloMachine, crash: &Crash<'_>) -> ControlFlow<(), Option<Interrupted>> {
        let (hash, before) = (machine.hash(), machine.listing());
        self.found.states += 1;
        let number = self.found.states;
        let deeper = crash.phase == Phase::Normal && number.is_multiple_of(self.settings.interrupt_one_in);
        let judged = caught(|| {
            if deeper {
                let judged = recover_recording(machine, number, &self.options, crash.log, crash.bounds);
                return judged.map(|(count, interrupted)| ((count, None), Some(interrupted)));
            }
            let recovered = recover(machine, number, &self.options, crash.log, crash.bounds)?;
            Ok(((recovered.count, Some(recovered.copies)), None))
        });
        let interrupted = match judged.and_then(|judged| judged.map_err(|unfit: Unfit| unfit.to_string())) {
            Ok((counts, interrupted)) => {
                self.seen.insert(hash, counts);
                interrupted
            }
            Err(message) => {
                self.violated(Violation { files: before, ..self.violation(crash, machine, message) })?;
                None
            }
        };
        let Crash { phase, operation, file, .. } = *crash;
        (self.watch)(&State { number, phase, operation, file, hash })?;
        ControlFlow::Continue(interrupted)
    }

    fn violation(&self, crash: &Crash<'_>, machine: &SoloMachine, message: String) -> Violation {
        Violation {
            seed: self.seed,
            state: Some(self.found.states),
            trial: None,
            phase: crash.phase,
            boundary: crash.boundary,
            operation: crash.operation,
            file: crash.file,
            survivor: format!("{:?}", crash.survivor),
            expected: (crash.bounds.at_least, crash.bounds.at_most),
            message,
            files: machine.listing(),
        }
    }

    fn violated(&mut self, violation: Violation) -> ControlFlow<()> {
        self.found.violations.push(violation);
        let is_enough = self.found.violations.len() >= self.settings.violations_most;
        if is_enough { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }
}

/// State hashes, for deduplication across seeds.
pub type Hashes = BTreeSet<u128>;
