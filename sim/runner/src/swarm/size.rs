//! Which size of world each seed generates. A larger one reaches more features, and a smaller one runs more often.
//!
//! Of 31 consecutive seeds, one is large, seven are medium, two test Raft alone, eight test the engine alone, and thirteen are small.

use crate::scenario::Component;

/// The sizes repeat after this many seeds. It is prime, so that every shard of a campaign gets its share.
pub(super) const CYCLE: u64 = 31;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Size {
    Component(Component),
    Small,
    Medium,
    Large,
}

impl Size {
    pub(super) fn of(seed: u64) -> Self {
        match seed % CYCLE {
            0 => Self::Large,
            4 | 20 => Self::Component(Component::Raft),
            place if place % 4 == 2 => Self::Component(Component::Engine),
            place if place % 4 == 3 => Self::Medium,
            _ => Self::Small,
        }
    }
}
