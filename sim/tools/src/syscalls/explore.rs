//! Explores a seed's crash states: traces the program, expands each disk state into post-crash states, and checks each one.
//!
//! ```text
//!   life      script ─▶ recording ─▶ disk states x survivors ─▶ hash: seen? no ─▶ check
//!                                                    ╰─ keep one with a torn tail and one with an unfinished rename
//!   recovery  script, on each of those two ─▶ recording ─▶ as above
//!   restart   script, on the state left by a killed process, with nothing lost or synced ─▶ as above
//! ```
//!
//! Crash states are deduplicated by a hash of all file names and contents.

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::path::PathBuf;

use engine::world::{Rng, World};
use stormglass_syscalls::{Disk, FileSystem, History, Losses, Model, Sectors, Time, Tree};

use super::check::{Case, Judged, Reality, made, within};
use super::ledger::{Bounds, Stamp, Story};
use super::record::{Recording, Script, Studio};
use super::{Failure, Settings, Violation};

/// The engine must recover on any file system and any disk.
const MODEL: Model = Model::new(FileSystem::Posix, Sectors::Torn);

/// The phase that starts with an empty directory.
const LIFE: &str = "life";

/// The phases that start from a torn WAL, an unfinished rename, and a killed process.
const TORN: &str = "recovery";
const UNFINISHED: &str = "recovery of an unfinished renaming";
const KILLED: &str = "restart";

/// Exploration of a seed stops after this many violations.
const VIOLATIONS_MOST: usize = 3;

/// The result of exploring a seed.
#[derive(Debug, Default)]
pub struct Exploration {
    /// System calls that were recorded.
    pub calls: u64,
    /// Disk states, each lasting until the next change in contents or durability.
    pub moments: u64,
    /// Distinct crash states checked.
    pub states: u64,
    /// States that were also opened by the `stormglass` binary.
    pub by_program: u64,
    /// Those whose log had a torn tail.
    pub torn: u64,
    /// The first violations found.
    pub violations: Vec<Violation>,
}

/// Explores a seed. `watch` receives the hash of each distinct crash state after it is checked, and can stop the exploration.
///
/// # Errors
///
/// Fails if strace or the program cannot run, or a trace cannot be interpreted.
pub fn explore<W: World>(
    seed: u64,
    reality: &Reality<'_, W>,
    settings: &Settings,
    watch: &mut dyn FnMut(u128) -> ControlFlow<()>,
) -> Result<Exploration, Failure> {
    let rng = Rng::from_seed(seed).fork("system calls");
    let scratch = settings.scratch.join(format!("seed-{seed}"));
    let mut explorer = Explorer {
        seed,
        reality,
        settings,
        scratch: scratch.clone(),
        phase: LIFE,
        rng: rng.fork("survivors"),
        watch,
        seen: BTreeMap::new(),
        left: BTreeMap::new(),
        found: Exploration::default(),
    };
    let explored = explorer.phases(&rng);
    let _ = std::fs::remove_dir_all(&scratch);
    explored.map(|()| explorer.found)
}

struct Explorer<'a, W: World> {
    seed: u64,
    reality: &'a Reality<'a, W>,
    settings: &'a Settings,
    scratch: PathBuf,
    phase: &'static str,
    rng: Rng,
    watch: &'a mut dyn FnMut(u128) -> ControlFlow<()>,
    /// The crash states checked in this phase.
    seen: BTreeMap<u128, Judged>,
    /// For each later phase, the number of candidate starting states seen and the one selected.
    left: BTreeMap<&'static str, (u64, Left)>,
    found: Exploration,
}

/// The starting state of a later phase, with its write count and crash time.
struct Left {
    history: History,
    count: usize,
    until: Stamp,
}

/// A crash: when, and what survived.
struct Crash<'a> {
    disk: &'a Disk<'a>,
    losses: &'a Losses,
    until: Stamp,
}

impl<W: World> Explorer<'_, W> {
    fn phases(&mut self, rng: &Rng) -> Result<(), Failure> {
        let scratch = self.scratch.join("recording");
        let Reality { stormglass, starts, .. } = *self.reality;
        let studio = Studio { stormglass, starts, scratch: &scratch };
        let life =
            studio.record(&Script::of_a_life(rng.fork("life")), History::new(&Tree::default()), Story::default())?;
        if self.recording(&life).is_break() {
            return Ok(());
        }
        for (phase, (_, Left { history, count, until })) in std::mem::take(&mut self.left) {
            (self.phase, self.seen) = (phase, BTreeMap::new());
            let script = Script::of_a_recovery(rng.fork(phase));
            let recording = studio.record(&script, history, life.story.recovered(count, until))?;
            if self.recording(&recording).is_break() {
                break;
            }
        }
        Ok(())
    }

    /// Every state of the disk in a recording.
    fn recording(&mut self, recording: &Recording) -> ControlFlow<()> {
        self.found.calls += recording.calls;
        let disk = Disk::new(&recording.history, MODEL);
        for point in disk.crash_points() {
            if let Some(until) = recording.stamp(point) {
                self.found.moments += 1;
                self.moment(recording, &disk, point, until)?;
            }
        }
        ControlFlow::Continue(())
    }

    /// Checks the post-crash states of one disk state.
    fn moment(&mut self, recording: &Recording, disk: &Disk<'_>, point: Time, until: Stamp) -> ControlFlow<()> {
        let story = &recording.story;
        for losses in disk.sample(point, self.settings.survivors_most, self.rng.next_u64()).iter() {
            let tree = disk.state(point, &losses);
            let crash = Crash { disk, losses: &losses, until };
            let hash_of_tree = tree.hash();
            if let Some(judged) = self.seen.get(&hash_of_tree) {
                // Identical disks recover identically; only the bounds can differ.
                if let Err(message) = owed(story, until, judged) {
                    self.violated(&crash, story, &tree, message)?;
                }
                continue;
            }
            self.judge(&crash, story, tree, hash_of_tree)?;
        }
        // A kill here leaves the currently visible state, which is in `seen` if it passed.
        if let Some(&Judged { count, .. }) = self.seen.get(&disk.state(point, &Losses::default()).hash()) {
            self.leave(KILLED, || Left { history: recording.history.killed_at(point), count, until });
        }
        ControlFlow::Continue(())
    }

    /// Offers a starting state for a later phase. Reservoir sampling picks one uniformly.
    fn leave(&mut self, phase: &'static str, left: impl FnOnce() -> Left) {
        if self.phase != LIFE {
            return;
        }
        let seen = self.left.get(phase).map_or(0, |(seen, _)| *seen) + 1;
        match self.left.get_mut(phase) {
            Some(kept) if self.rng.below(seen) > 0 => kept.0 = seen,
            _ => drop(self.left.insert(phase, (seen, left()))),
        }
    }

    fn judge(&mut self, crash: &Crash<'_>, story: &Story, tree: Tree, hash: u128) -> ControlFlow<()> {
        self.found.states += 1;
        let number = self.found.states;
        let folder = self.scratch.join("state");
        let case = Case { tree: &tree, story, until: crash.until, number };
        let mut judged = self.reality.judge(&folder, case);
        if let Ok(Judged { count, .. }) = &judged
            && number.is_multiple_of(self.settings.program_one_in)
        {
            self.found.by_program += 1;
            let told = self.reality.judge_by_program(&folder, &tree, &story.held_after(*count));
            judged = told.and(judged);
        }
        match judged {
            Err(message) => self.violated(crash, story, &tree, message)?,
            Ok(judged) => {
                let left = || Left { history: History::new(&tree), count: judged.count, until: crash.until };
                if judged.is_torn {
                    self.found.torn += 1;
                    self.leave(TORN, left);
                }
                if tree.paths().any(|path| path.extension().is_some_and(|extension| extension == "tmp")) {
                    self.leave(UNFINISHED, left);
                }
                self.seen.insert(hash, judged);
            }
        }
        (self.watch)(hash)
    }

    fn violated(&mut self, crash: &Crash<'_>, story: &Story, tree: &Tree, message: String) -> ControlFlow<()> {
        let Bounds { at_least, at_most } = story.bounds(crash.until);
        let number = self.found.violations.len() + 1;
        let kept = self.settings.kept.join(format!("seed-{}-{number}", self.seed));
        let _ = std::fs::remove_dir_all(&kept);
        let kept = tree.write(&kept).is_ok().then_some(kept);
        self.found.violations.push(Violation {
            seed: self.seed,
            state: self.found.states,
            phase: self.phase,
            moment: match crash.until {
                (run, u32::MAX) => format!("run {run}, after its exit"),
                (run, line) => format!("run {run}, before line {line} of its trace"),
            },
            survivor: crash.disk.describe(crash.losses),
            expected: (at_least, at_most),
            message,
            kept,
        });
        if number < VIOLATIONS_MOST { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    }
}

/// Checks a state's contents against the guarantees at time `until`.
fn owed(story: &Story, until: Stamp, judged: &Judged) -> Result<(), String> {
    within(judged.count, story.bounds(until), story)?;
    let is_whole = judged.copies.iter().copied().chain(std::iter::repeat(false));
    story.copies_at(until).zip(is_whole).try_for_each(|((copy, is_made), is_whole)| made(copy, is_made, is_whole))
}
