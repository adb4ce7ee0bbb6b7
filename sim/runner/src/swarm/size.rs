//! Which size of world each seed generates. A larger one reaches more features, and a smaller one runs more often.
//!
//! Of 53 consecutive seeds, one is large, 11 are long, 5 medium, 13 small, and two have finite machines.
//! Two test Raft alone, and 19 the engine.

use crate::scenario::Component;

/// The sizes repeat after this many seeds. It is prime, so that every shard of a campaign gets its share.
pub(super) const CYCLE: u64 = 53;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Size {
    Component(Component),
    Small,
    Medium,
    Long,
    Large,
    Loaded,
}

impl Size {
    pub(super) fn of(seed: u64) -> Self {
        match seed % CYCLE {
            0 => Self::Large,
            20 | 43 => Self::Loaded,
            7 | 32 => Self::Component(Component::Raft),
            place if matches!(place % 5, 2 | 4) => Self::Component(Component::Engine),
            place if place % 5 == 1 => Self::Long,
            place if place % 10 == 8 => Self::Medium,
            _ => Self::Small,
        }
    }
}
