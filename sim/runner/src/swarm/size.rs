//! Which size of world each seed generates. A larger one reaches more features, and a smaller one runs more often.
//!
//! Of 37 consecutive seeds, one is large, nine are long, six medium and twelve small. Two test Raft alone, and seven the engine.

use crate::scenario::Component;

/// The sizes repeat after this many seeds. It is prime, so that every shard of a campaign gets its share.
pub(super) const CYCLE: u64 = 37;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Size {
    Component(Component),
    Small,
    Medium,
    Long,
    Large,
}

impl Size {
    pub(super) fn of(seed: u64) -> Self {
        match seed % CYCLE {
            0 => Self::Large,
            6 | 22 => Self::Component(Component::Raft),
            place if place % 4 == 1 => Self::Long,
            place if place % 4 == 2 => Self::Component(Component::Engine),
            place if place % 4 == 3 && place % 3 != 0 => Self::Medium,
            _ => Self::Small,
        }
    }
}
