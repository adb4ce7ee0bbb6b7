//! Runs a seed's fault trials in sequence: I/O errors during normal operation or recovery, and corruption of synced data.
//!
//! ```text
//!   call n fails ─▶ the engine becomes read-only ─┬─▶ power lost: each survivor opens with all durable writes
//!                                                 ╰─▶ killed, recovered, written to ─▶ power lost: the same. A failed sync
//!                                                     leaves unwritten pages marked clean, so then the power also fails at
//!                                                     each boundary of the recovery
//!   call n of recovery fails ─▶ an error ─▶ recovered
//!   corruption ─▶ see `damage`
//! ```

use std::ops::ControlFlow;
use std::sync::Arc;

use engine::world::Rng;
use engine::{Db, Error};

use super::damage::{self, Damage};
use super::disk_states::{survivors, uniform};
use super::ledger::{Bounds, Ledger, Log};
use super::live::{DIRECTORY, live};
use super::plan::Plan;
use super::recover::{Interrupted, Unfit, recover, recover_recording};
use super::{Phase, Trial, Violation, caught};
use crate::world::{Boundary, DiskImage, DiskSettings, OUTAGE, SoloMachine, Survival};

/// Post-crash disk states tested after a failed call.
const SURVIVORS_MOST: usize = 6;

/// The outcome of a trial that passed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ending {
    /// Every answer was right, nothing durable was missing.
    Right,
    /// The engine returned an error that named the file.
    Refused,
    /// Writes not proven durable were missing, and recovery reported the first missing sequence.
    CutShort,
}

/// The call that fails.
#[derive(Debug, Clone, Copy)]
enum Failing {
    Append(u64),
    Sync(u64),
    /// One sync runs out of space. Unlike an append, it cannot be retried.
    SyncNoSpace(u64),
    /// One append runs out of space, and the next succeeds.
    RoomOnce(u64),
    Room(u64),
    /// Read error rate, in parts per million.
    Read(u32),
    ShortRead,
    MisdirectedRead,
}

impl Failing {
    fn words(self) -> &'static str {
        match self {
            Self::Append(_) => "append fails",
            Self::Sync(_) => "sync fails, the page is clean",
            Self::SyncNoSpace(_) => "no space at a sync",
            Self::RoomOnce(_) => "no space for a moment",
            Self::Room(_) => "no space",
            Self::Read(_) => "read fails",
            Self::ShortRead => "read comes short",
            Self::MisdirectedRead => "read from elsewhere",
        }
    }

    fn arrange(self, machine: &SoloMachine) {
        match self {
            Self::Append(count) => machine.fail_append_after(count),
            Self::Sync(count) => machine.fail_sync_after(count),
            Self::SyncNoSpace(count) => machine.exhaust_space_at_sync(count),
            Self::RoomOnce(count) => machine.end_room_after(count),
            Self::Room(bytes) => machine.leave_room(bytes),
            Self::Read(ppm) => machine.set(DiskSettings { read_error_ppm: ppm, ..DiskSettings::default() }),
            Self::ShortRead => machine.set(DiskSettings { short_read_ppm: 100_000, ..DiskSettings::default() }),
            Self::MisdirectedRead => {
                machine.set(DiskSettings { misdirected_read_ppm: 100_000, ..DiskSettings::default() });
            }
        }
    }
}

/// Runs every fault trial of a seed. `watch` receives each trial that passed, and can stop the run.
pub fn try_faults(seed: u64, watch: &mut dyn FnMut(&Trial) -> ControlFlow<()>) -> Vec<Violation> {
    let mut trials = Trials { seed, number: 0, watch, violations: Vec::new() };
    if trials.failing_calls().is_continue() && trials.damages().is_continue() {
        let _ = trials.full_syncs();
    }
    trials.violations
}

struct Trials<'a> {
    seed: u64,
    number: u64,
    watch: &'a mut dyn FnMut(&Trial) -> ControlFlow<()>,
    violations: Vec<Violation>,
}

/// A plan executed in `SoloWorld`.
struct Run {
    plan: Arc<Plan>,
    seed: u64,
    machine: SoloMachine,
    log: Log,
    boundaries: Vec<Boundary>,
    /// The error that ended it early.
    stopped_by: Option<Error>,
}

fn run(plan: &Plan, seed: u64, failing: Option<Failing>) -> Result<Run, String> {
    let machine = SoloMachine::new(DiskSettings::default(), seed);
    let ledger = Ledger::new(machine.record());
    if let Some(failing) = failing {
        failing.arrange(&machine);
    }
    let room_returns = matches!(failing, Some(Failing::RoomOnce(_)));
    let plan = Arc::new(Plan { room_returns, ..plan.clone() });
    let live = |life| machine.run(seed, |world| live(world, Arc::clone(&plan), life, ledger.clone()));
    let stopped_by = match (0..plan.lives.len()).try_for_each(live) {
        Ok(()) => None,
        Err(Unfit::Refused(error)) => Some(error),
        Err(Unfit::Wrong(message)) => return Err(message),
    };
    machine.set(DiskSettings::default());
    let boundaries = machine.take_recording();
    Ok(Run { plan, seed, machine, log: ledger.log(), boundaries, stopped_by })
}

impl Trials<'_> {
    fn ended(&mut self, phase: Phase, kind: &'static str, ended: Result<Option<Ending>, String>) -> ControlFlow<()> {
        match ended {
            // The fault had no hits.
            Ok(None) => ControlFlow::Continue(()),
            Ok(Some(ending)) => {
                self.number += 1;
                (self.watch)(&Trial { number: self.number, phase, kind, ending })
            }
            Err(message) => self.violated(kind, message),
        }
    }

    fn violated<T>(&mut self, kind: &str, message: String) -> ControlFlow<(), T> {
        self.number += 1;
        let violation = Violation::of_workload(self.seed, format!("{kind}: {message}"));
        self.violations.push(Violation { trial: Some(self.number), ..violation });
        ControlFlow::Break(())
    }

    fn run_without_fault(&mut self, plan: &Plan) -> ControlFlow<(), Run> {
        let run = caught(|| run(plan, self.seed, None)).flatten();
        run.map_or_else(|message| self.violated("no fault", message), ControlFlow::Continue)
    }

    /// Fails each append and sync of a lifetime in turn, and a sample of recovery calls.
    fn failing_calls(&mut self) -> ControlFlow<()> {
        let seed = self.seed;
        let plan = Plan::one_by_one(seed);
        let whole = self.run_without_fault(&plan)?;
        let count =
            |operation| whole.boundaries.iter().filter(|boundary| boundary.operation == operation).count() as u64;
        let bytes: u64 = whole.machine.files_in(DIRECTORY.as_ref()).iter().map(|(_, _, length)| length).sum();
        let mut rng = Rng::from_seed(seed).fork("failing calls");
        let mut failing: Vec<Failing> = (0..count("append")).map(Failing::Append).collect();
        failing.extend((0..count("append")).map(Failing::RoomOnce));
        failing.extend((0..count("sync")).map(Failing::Sync));
        failing.extend((0..8).map(|_| Failing::Room(rng.below(bytes.max(1)))));
        for failing in failing {
            let ended = caught(|| fail_living(&plan, seed, failing, &mut rng)).flatten();
            self.ended(Phase::Normal, failing.words(), ended)?;
        }
        for boundary in (0..whole.boundaries.len()).step_by(7) {
            for failing in [
                Failing::Append(rng.below(3)),
                Failing::Sync(rng.below(3)),
                Failing::Room(rng.below(200)),
                // A low error rate lets the first failure occur later in the recovery.
                Failing::Read(if rng.chance(1, 2) { 30_000 } else { 300_000 }),
            ] {
                let ended = caught(|| fail_recovering(&whole, boundary, failing, &mut rng));
                self.ended(Phase::Recovery, failing.words(), ended.flatten())?;
            }
            for misread in [Failing::ShortRead, Failing::MisdirectedRead] {
                let ended = caught(|| misread_everything(&whole, boundary, misread, &mut rng));
                self.ended(Phase::Recovery, misread.words(), ended.flatten())?;
            }
        }
        ControlFlow::Continue(())
    }

    /// Lets each sync of a lifetime in turn run out of space. These trials come last, so that recorded `--trial` numbers stay valid.
    fn full_syncs(&mut self) -> ControlFlow<()> {
        let seed = self.seed;
        let plan = Plan::one_by_one(seed);
        let mut rng = Rng::from_seed(seed).fork("full syncs");
        for failing in (0..).map(Failing::SyncNoSpace) {
            match caught(|| fail_living(&plan, seed, failing, &mut rng)).flatten() {
                // The plan has no more syncs.
                Ok(None) => break,
                ended => self.ended(Phase::Normal, failing.words(), ended)?,
            }
        }
        ControlFlow::Continue(())
    }

    /// Injects corruption at every boundary of a workload.
    fn damages(&mut self) -> ControlFlow<()> {
        let seed = self.seed;
        let Run { plan, log, boundaries, stopped_by, .. } = self.run_without_fault(&Plan::of(seed))?;
        if let Some(error) = stopped_by {
            return self.violated("no fault", error.to_string());
        }
        // The same plan with other values: its SSTables have the same numbers and mostly the same sizes.
        let twin = self.run_without_fault(&plan.twin())?;
        let mut rng = Rng::from_seed(seed).fork("damages");
        for last in 0..boundaries.len() {
            for damage in Damage::ALL {
                let machine = all_kept(&boundaries[last].image, rng.next_u64());
                let boundaries = &boundaries[..=last];
                let twin = &all_kept(&twin.boundaries[last.min(twin.boundaries.len() - 1)].image, seed);
                let ended =
                    caught(|| damage::endure(&machine, damage, twin, &plan.options, &log, boundaries, &mut rng));
                self.ended(Phase::Normal, damage.words(), ended.flatten())?;
            }
        }
        ControlFlow::Continue(())
    }
}

fn all_kept(image: &DiskImage, seed: u64) -> SoloMachine {
    let survivor = uniform(image.unsynced_names(), &image.fates(1, &mut Rng::from_seed(seed)), true);
    SoloMachine::found(image, &survivor, DiskSettings::default(), seed)
}

/// Injects an I/O error during normal operation.
fn fail_living(plan: &Plan, seed: u64, failing: Failing, rng: &mut Rng) -> Result<Option<Ending>, String> {
    let run @ Run { machine, log, boundaries, stopped_by, .. } = &run(plan, seed, Some(failing))?;
    let error = match stopped_by {
        Some(error) => error.to_string(),
        // A background job may retry, but the guarantees still apply.
        None if machine.faults_struck() > 0 => "an I/O error that failed no operation".to_string(),
        None => return Ok(None),
    };
    let bounds = log.bounds(boundaries.len());
    let image = machine.image();
    for survivor in survivors(&image, SURVIVORS_MOST, rng) {
        let found = SoloMachine::found(&image, &survivor, DiskSettings::default(), seed);
        let recovered = recover(&found, seed, &plan.options, log, bounds);
        recovered.map_err(|unfit| format!("after `{error}` and a power loss ({survivor:?}), {unfit}"))?;
    }
    restart(machine, run, bounds, failing, rng).map_err(|message| format!("after `{error}` {message}"))?;
    Ok(Some(Ending::Right))
}

/// Restarts the process after all TTLs have expired, recovers and writes, then cuts power.
fn restart(machine: &SoloMachine, run: &Run, bounds: Bounds, failing: Failing, rng: &mut Rng) -> Result<(), String> {
    let Run { plan, log, .. } = run;
    machine.rest(OUTAGE);
    let recovered = recover_recording(machine, rng.next_u64(), &plan.options, log, bounds);
    let (_, interrupted) = recovered.map_err(|unfit| format!("and a restart, {unfit}"))?;
    if matches!(failing, Failing::Sync(_) | Failing::SyncNoSpace(_)) {
        interrupt(plan, &interrupted, rng)?;
    }
    machine.power_loss(Survival::Random);
    let all = Bounds { at_least: interrupted.log.len(), at_most: interrupted.log.len(), end: bounds.end };
    let recovered = recover(machine, rng.next_u64(), &plan.options, &interrupted.log, all);
    recovered.map(drop).map_err(|unfit| format!("a restart and a power loss, {unfit}"))
}

/// Cuts the power at each boundary of a recovery.
fn interrupt(plan: &Plan, interrupted: &Interrupted, rng: &mut Rng) -> Result<(), String> {
    for (number, boundary) in interrupted.opening().iter().enumerate() {
        let survivors = survivors(&boundary.image, SURVIVORS_MOST, rng);
        let (survivor, seed) = (&survivors[rng.below(survivors.len() as u64) as usize], rng.next_u64());
        let found = SoloMachine::found(&boundary.image, survivor, DiskSettings::default(), seed);
        recover(&found, seed, &plan.options, &interrupted.log, interrupted.bounds(number))
            .map_err(|unfit| format!("and a power loss at boundary {number} of the restart ({survivor:?}), {unfit}"))?;
    }
    Ok(())
}

/// Injects an I/O error during recovery.
fn fail_recovering(whole: &Run, boundary: usize, failing: Failing, rng: &mut Rng) -> Result<Option<Ending>, String> {
    let Run { plan, seed, log, boundaries, .. } = whole;
    let bounds = log.bounds(boundary);
    let image = &boundaries[boundary].image;
    let Some(survivor) = survivors(image, SURVIVORS_MOST, rng).pop() else { return Ok(None) };
    let machine = SoloMachine::found(image, &survivor, DiskSettings::default(), *seed);
    failing.arrange(&machine);
    let opened =
        machine.run(*seed, async |world| Db::open(world, DIRECTORY.as_ref(), plan.options.clone()).await.map(drop));
    machine.set(DiskSettings::default());
    match opened {
        Ok(()) if machine.faults_struck() == 0 => return Ok(None),
        // The engine opens on a full disk, so that data can be read and deleted.
        Ok(()) if matches!(failing, Failing::Room(_) | Failing::RoomOnce(_)) => {}
        Ok(()) => return Err("an I/O call failed during recovery, and the error was ignored".to_string()),
        Err(Error::Disk(_) | Error::OutOfSpace { .. }) => {}
        Err(error) => return Err(format!("a failed I/O call was reported as `{error}`")),
    }
    restart(&machine, whole, bounds, failing, rng).map(|()| Some(Ending::Right))
}

/// Injects short or misdirected reads. Each result must be correct or an error, or recovery must report a truncated WAL. Once
/// the fault ends, all reads must succeed.
fn misread_everything(whole: &Run, boundary: usize, misread: Failing, rng: &mut Rng) -> Result<Option<Ending>, String> {
    let Run { plan, seed, log, boundaries, .. } = whole;
    let bounds = log.bounds(boundary);
    let machine = all_kept(&boundaries[boundary].image, *seed);
    misread.arrange(&machine);
    let loose = Bounds { at_least: 0, ..bounds };
    let left = machine.run(rng.next_u64(), |world| damage::read_what_is_left(world, &plan.options, log, loose))?;
    machine.set(DiskSettings::default());
    if machine.faults_struck() == 0 {
        return Ok(None);
    }
    let at_least = match left.count {
        Some(count) if count < bounds.at_least && !left.is_cut => {
            return Err(format!(
                "only {count} of {} durable writes were read, and no error was reported",
                bounds.at_least
            ));
        }
        Some(count) => count,
        None => bounds.at_least,
    };
    let bounds = Bounds { at_least, ..bounds };
    let after = machine.run(rng.next_u64(), |world| damage::read_what_is_left(world, &plan.options, log, bounds))?;
    match (after.refusals.first(), left.is_cut) {
        (Some(error), _) => Err(format!("after the read faults stopped: {error}")),
        (None, true) => Ok(Some(Ending::CutShort)),
        (None, false) if left.refusals.is_empty() => Ok(Some(Ending::Right)),
        (None, false) => Ok(Some(Ending::Refused)),
    }
}
