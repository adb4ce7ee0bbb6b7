//! Visits every state of a scope, and tells a counterexample step by step.
//! A scope has fewer than a million states.

use std::hash::Hash;

use cluster::replica_set::Disk;
use engine::world::search::{Counterexample, search};
use xxhash_rust::xxh3::Xxh3Default;

use super::Rule;
use super::state::{DISKS, Histories, State, Step, disk, follow};

/// The bounds of an exploration. Disks are the letters A to F.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Scope {
    /// The display name.
    pub name: &'static str,
    /// The initial members.
    pub members: &'static str,
    /// The target sets, in order. The metadata group may start each change at any time, even while another is in progress.
    pub changes: &'static [&'static str],
    /// The disks that may be lost, at any time.
    pub may_be_lost: &'static str,
    /// The disks that are permanently down: the replacement must be able to complete without them.
    pub never_answer: &'static str,
}

impl Scope {
    /// One of three replicas is replaced. Every rule is needed by this scope or by the next.
    pub const REPLACED: Self = Self {
        name: "one of three replaced",
        members: "ABC",
        changes: &["BCD"],
        may_be_lost: "ABCD",
        never_answer: "",
    };
    /// A replacement is superseded by another, and then chosen again.
    pub const TURNED_TWICE: Self = Self {
        name: "another replacement, and the first again",
        members: "ABC",
        changes: &["BCD", "BCE", "BCD"],
        may_be_lost: "",
        never_answer: "",
    };
    /// The default scopes.
    pub const ALL: [Self; 8] = [
        Self::REPLACED,
        Self { name: "one of two replaced", members: "AB", changes: &["BC"], may_be_lost: "ABC", never_answer: "" },
        Self {
            name: "a change given up",
            members: "ABC",
            changes: &["BCD", "ABC"],
            may_be_lost: "ABCD",
            never_answer: "",
        },
        Self {
            name: "two replaced at once",
            members: "ABC",
            changes: &["CDE"],
            may_be_lost: "ABCDE",
            never_answer: "",
        },
        Self {
            name: "the replacement lost while it fills",
            members: "ABC",
            changes: &["BCD", "BCE"],
            may_be_lost: "AD",
            never_answer: "",
        },
        Self { name: "one of four replaced", members: "ABCD", changes: &["BCDE"], may_be_lost: "A", never_answer: "" },
        Self {
            name: "one of three dead, and replaced",
            members: "ABC",
            changes: &["BCD"],
            may_be_lost: "",
            never_answer: "A",
        },
        Self {
            name: "two of four dead, one replaced",
            members: "ABCD",
            changes: &["BCDE"],
            may_be_lost: "",
            never_answer: "AB",
        },
    ];
}

/// Statistics of an exploration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Explored {
    /// Distinct states.
    pub states: u64,
    /// Transitions.
    pub steps: u64,
}

/// Visits every state, optionally with one rule disabled. Calls `told` periodically with the number of states visited.
///
/// # Errors
///
/// A counterexample, one step per line: a read misses an acknowledged or previously read row, or a replacement cannot complete.
pub fn explore(scope: &Scope, without: Option<Rule>, told: &mut dyn FnMut(u64)) -> Result<Explored, String> {
    let mut histories = Histories::new(scope);
    let mut start = State::default();
    for member in histories.last(0).members() {
        start.seats[member.number as usize].epoch = 1;
    }
    let mut explored = Explored { states: 0, steps: 0 };
    // A step is told with the state after it. A flaw is the step that breaks a promise, or `None` if the state is stuck.
    let visit = |state: &State, successors: &mut Vec<((State, Step), State)>| {
        if explored.states.is_multiple_of(1 << 14) {
            told(explored.states);
        }
        explored.states += 1;
        let mut broken = None;
        follow(state, &mut histories, without, &mut |next, step, is_broken| {
            explored.steps += 1;
            if is_broken {
                broken.get_or_insert((next, step));
            }
            successors.push(((next, step), next));
        });
        if broken.is_some() || (without.is_none() && is_stuck(state, &histories, scope.never_answer)) {
            return Err(broken);
        }
        Ok(())
    };
    let Err(Counterexample { steps, flaw }) = search(start, fingerprint, visit) else { return Ok(explored) };
    let mut lines: Vec<String> =
        steps.iter().chain(&flaw).map(|(state, step)| format!("    {}", sentence(state, *step, &histories))).collect();
    if flaw.is_none() {
        lines.push(format!("    and without {} the replacement never completes", scope.never_answer));
    }
    Err(lines.join("\n"))
}

fn fingerprint(state: &State) -> u128 {
    let mut hasher = Xxh3Default::new();
    state.hash(&mut hasher);
    hasher.digest128()
}

/// Whether the current change cannot complete while the `silent` disks are down, because too few sources remain to rebuild from.
fn is_stuck(state: &State, histories: &Histories<'_>, silent: &str) -> bool {
    let current = histories.last(state.history);
    let answers = |disk: Disk| {
        let at = disk.number as usize;
        !silent.as_bytes().contains(&(b'A' + at as u8)) && !state.seats[at].is_lost
    };
    let may_fill = |filling: Disk| {
        let sources = |source: Disk| source != filling && answers(source);
        answers(filling) && current.is_filled(sources)
    };
    !silent.is_empty() && current.is_changing() && current.completed(may_fill).is_none()
}

fn sentence(state: &State, step: Step, histories: &Histories<'_>) -> String {
    let name = |at: usize| char::from(b'A' + at as u8);
    let row = |has_row| if has_row { "the row" } else { "nothing" };
    match step {
        Step::Decided => {
            let current = histories.last(state.history);
            let names =
                |is_in: &dyn Fn(usize) -> bool| (0..DISKS).filter(|&at| is_in(at)).map(name).collect::<String>();
            let serving = names(&|at| current.serves(disk(at)));
            let filling = names(&|at| current.filling().any(|filling| filling == disk(at)));
            let change = if current.is_changing() { format!(", with {filling} rebuilding") } else { String::new() };
            format!("the metadata group commits epoch {}: {serving}{change}", current.epoch())
        }
        Step::Lost(at) => format!("the disk of {} is lost", name(at)),
        Step::Emptied(at) => format!("{} is wiped and keeps running", name(at)),
        Step::Forgot(at) => format!("{} restarts without its epoch", name(at)),
        Step::Got(at) => format!("{} receives the row from an unacknowledged write", name(at)),
        Step::Filled { disk, from } => format!("{} reads the rows of {}", name(disk), name(from)),
        Step::Acknowledged { disk, epoch, is_done } => {
            let end = if is_done { ", and the client receives success" } else { "" };
            format!("write in epoch {epoch}: {} acknowledges{end}", name(disk))
        }
        Step::Answered { disk, epoch, has_row } => {
            format!("read in epoch {epoch}: {} has {}", name(disk), row(has_row))
        }
        Step::Confirmed { disk, epoch } => format!("read in epoch {epoch}: {} confirms", name(disk)),
        Step::Returned { disk, epoch, found } => {
            format!("read in epoch {epoch}: with {}, the client receives: {}", name(disk), row(found))
        }
    }
}
