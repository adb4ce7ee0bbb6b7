//! Exhaustive exploration of hand-over: consistency levels other than a majority, pending sources, and changes of N.
//!
//! One write is acknowledged at some level, at any point of a sequence of changes. Two invariants must hold in every later state: some
//! disk has the row unless its last copy was on a lost disk, and no read at an intersecting level can miss it.

mod model;

use std::fmt;
use std::hash::BuildHasher;

use cluster::coordinator::Level;
use hashbrown::HashTable;
use xxhash_rust::xxh3::Xxh3Builder;

use self::model::{Model, State};
use super::Explored;

/// What is explored. Nodes are the letters A to G; D, E and F are in another data centre.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Scope {
    /// The initial set, then the target sets; each change may start at any time. A repeated set is an unrelated epoch.
    sets: &'static [&'static str],
    write: Level,
    read: Level,
    may_be_lost: &'static str,
}

const fn scope(sets: &'static [&'static str], write: Level, read: Level, may_be_lost: &'static str) -> Scope {
    Scope { sets, write, read, may_be_lost }
}

/// All scopes.
pub const SCOPES: &[Scope] = &[
    scope(&["ABC", "BCD", "BCD"], Level::ONE, Level::All, "A"),
    scope(&["ABC", "BCD", "BCE"], Level::ONE, Level::All, ""),
    scope(&["ABC", "BCD", "ABC"], Level::ONE, Level::All, ""),
    scope(&["ABC", "BCD", "CDE"], Level::All, Level::ONE, ""),
    scope(&["ABC", "BCD", "BCE", "BCD"], Level::Quorum, Level::Quorum, ""),
    scope(&["AB", "BC", "CD"], Level::ONE, Level::Quorum, ""),
    scope(&["A", "ABC", "A"], Level::Quorum, Level::Quorum, ""),
    scope(&["A", "ABC", "AB"], Level::All, Level::ONE, ""),
    scope(&["A", "ABC", "AB"], Level::ONE, Level::All, ""),
    scope(&["ABCDE", "BCDEF"], Level::Number(2), Level::Number(4), "A"),
    scope(&["ABCDE", "BCDEF"], Level::Number(4), Level::Number(2), ""),
    scope(&["ABCDEF", "BCDEFG"], Level::LocalQuorum, Level::LocalQuorum, "A"),
    scope(&["ABC", "CDE"], Level::LocalQuorum, Level::LocalQuorum, ""),
    scope(&["CDE", "BCD", "ABC"], Level::LocalQuorum, Level::LocalQuorum, ""),
    scope(&["CDE", "ABG"], Level::LocalQuorum, Level::LocalQuorum, ""),
    scope(&["ABC", "BCD", "B"], Level::ONE, Level::All, ""),
    scope(&["ABCD", "AB"], Level::Quorum, Level::Quorum, ""),
];

impl fmt::Display for Scope {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}, W={}, R={}", self.sets.join(" to "), self.write, self.read)
    }
}

/// A rule that can be disabled to show that it is needed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Rule {
    SourcesKeepRows,
    BacklogsAreInherited,
    ReadsCoverSources,
    LostDisksCount,
    ReadsAskTheNextSet,
    WritesFenceSources,
    ProgressNeedsTheSameSet,
    StayingMembersRead,
    LevelsApplyToEachSet,
    ShrinkingReadsAll,
    LocalMembersRead,
    OutgrownSourcesAnswer,
}

/// All rules.
pub const RULES: &[Rule] = &[
    Rule::SourcesKeepRows,
    Rule::BacklogsAreInherited,
    Rule::ReadsCoverSources,
    Rule::LostDisksCount,
    Rule::ReadsAskTheNextSet,
    Rule::WritesFenceSources,
    Rule::ProgressNeedsTheSameSet,
    Rule::StayingMembersRead,
    Rule::LevelsApplyToEachSet,
    Rule::ShrinkingReadsAll,
    Rule::LocalMembersRead,
    Rule::OutgrownSourcesAnswer,
];

impl fmt::Display for Rule {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::SourcesKeepRows => "a pending source keeps its rows",
            Self::BacklogsAreInherited => "a pending source survives later moves",
            Self::ReadsCoverSources => "a new member represents only the disks that it has read",
            Self::LostDisksCount => "a lost disk counts as unread",
            Self::ReadsAskTheNextSet => "a read must meet its consistency level in the next set too",
            Self::WritesFenceSources => "a write waits for pending sources that could answer a read",
            Self::ProgressNeedsTheSameSet => "a transfer restarts when its set changes",
            Self::StayingMembersRead => "when a set shrinks, the remaining members read from the others",
            Self::ShrinkingReadsAll => "a set shrinks only with nothing left to hand over",
            Self::LocalMembersRead => "when a data centre loses replicas, its remaining members read from the others",
            Self::OutgrownSourcesAnswer => {
                "after a data centre has gained replicas, local_quorum needs its pending sources"
            }
            Self::LevelsApplyToEachSet => "a consistency level is evaluated for each set",
        })
    }
}

/// Visits every state, breadth first.
///
/// # Errors
///
/// A shortest counterexample, one step per line.
pub fn explore(scope: &Scope, without: Option<Rule>) -> Result<Explored, String> {
    let (mut model, hasher) = (Model::new(scope, without), Xxh3Builder::new());
    // Each state with its predecessor and the step from there.
    let mut states = vec![(State::default(), None)];
    let (mut known, mut at, mut steps) = (HashTable::<usize>::new(), 0, 0);
    while let Some((state, _)) = states.get(at).copied() {
        if let Some(violation) = model.violation(&state) {
            let mut lines = vec![violation];
            while let (state, Some((before, step))) = states[at] {
                lines.insert(0, model.describe(&state, step));
                at = before;
            }
            return Err(format!("    {}", lines.join("\n    ")));
        }
        for (next, step) in model.successors(&state) {
            steps += 1;
            let hash = hasher.hash_one(next);
            if known.find(hash, |number| states[*number].0 == next).is_none() {
                states.push((next, Some((at, step))));
                known.insert_unique(hash, states.len() - 1, |number| hasher.hash_one(states[*number].0));
            }
        }
        at += 1;
    }
    Ok(Explored { states: states.len() as u64, steps })
}

/// A counterexample for disabling `rule`, from the first scope that needs it.
pub fn counterexample(rule: Rule) -> Option<String> {
    SCOPES.iter().find_map(|scope| Some(format!("    {scope}\n{}", explore(scope, Some(rule)).err()?)))
}
