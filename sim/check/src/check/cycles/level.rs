//! Isolation levels and the anomalies that each forbids.
//!
//! ```text
//!   read committed ◀─ snapshot ◀─ serializable          isolation                  optionally with an ordering guarantee:
//!     G0 G1a G1b G1c    G-single      G2-item           forbidden anomalies        strong session ◀─ strong (strict)
//!     thin air          G-nonadjacent
//!     ...               lost update, internal
//! ```
//!
//! G0 to G2 follow Adya's thesis (MIT, 1999). Snapshot isolation follows Cerone and Gotsman (PODC 2016): it forbids every
//! cycle without two consecutive anti-dependencies. A cycle that includes session or real-time edges is named after that
//! order, and rules out only the levels that guarantee it.

use std::fmt;

use serde::Serialize;

/// The visibility guarantee of a level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Isolation {
    /// Transactions read only the final writes of committed transactions.
    ReadCommitted,
    /// Transactions read from a consistent snapshot, and concurrent transactions do not write the same key.
    Snapshot,
    /// Equivalent to a serial execution.
    Serializable,
}

/// The ordering guarantee of a level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
    /// No ordering guarantee.
    Any,
    /// Each session's transactions take effect in session order.
    Session,
    /// A transaction that ended before another began precedes it.
    RealTime,
}

/// An isolation level to check a history against.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Level {
    /// The visibility guarantee.
    pub isolation: Isolation,
    /// The ordering guarantee.
    pub order: Order,
}

impl Level {
    /// Every level, the weaker ones first.
    pub const ALL: [Self; 7] = [
        Self { isolation: Isolation::ReadCommitted, order: Order::Any },
        Self { isolation: Isolation::Snapshot, order: Order::Any },
        Self { isolation: Isolation::Serializable, order: Order::Any },
        Self { isolation: Isolation::Snapshot, order: Order::Session },
        Self { isolation: Isolation::Serializable, order: Order::Session },
        Self::STRONG_SNAPSHOT,
        Self::STRICT_SERIALIZABLE,
    ];
    /// Snapshot isolation with real-time order.
    pub const STRONG_SNAPSHOT: Self = Self { isolation: Isolation::Snapshot, order: Order::RealTime };
    /// Serializability with real-time order.
    pub const STRICT_SERIALIZABLE: Self = Self { isolation: Isolation::Serializable, order: Order::RealTime };

    /// The name used on the command line.
    pub const fn name(self) -> &'static str {
        match (self.isolation, self.order) {
            (Isolation::ReadCommitted, _) => "read-committed",
            (Isolation::Snapshot, Order::Any) => "snapshot",
            (Isolation::Snapshot, Order::Session) => "strong-session-snapshot",
            (Isolation::Snapshot, Order::RealTime) => "strong-snapshot",
            (Isolation::Serializable, Order::Any) => "serializable",
            (Isolation::Serializable, Order::Session) => "strong-session-serializable",
            (Isolation::Serializable, Order::RealTime) => "strict-serializable",
        }
    }

    /// Looks up a level by name.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|level| level.name() == name)
    }

    /// Whether the level forbids this kind of anomaly.
    pub fn forbids(self, kind: AnomalyKind) -> bool {
        kind.phenomenon.isolation() <= self.isolation && kind.order <= self.order
    }
}

impl fmt::Display for Level {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(self.name())
    }
}

/// An anomaly type, independent of the order needed to detect it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phenomenon {
    /// A read returned a value that was never written.
    ThinAir,
    /// A read of a list returned a value twice.
    DuplicateElements,
    /// Reads of a list are inconsistent with any single append order.
    IncompatibleOrder,
    /// No version order is consistent with the reads and their timing.
    CyclicVersions,
    /// Write cycle: a cycle of write-write dependencies.
    G0,
    /// A committed transaction read what an aborted one wrote.
    G1a,
    /// Intermediate read: a transaction read a value that its writer later overwrote.
    G1b,
    /// Circular information flow.
    G1c,
    /// A transaction did not see what it had itself read or written.
    Internal,
    /// Two transactions read the same version of a key and both overwrote it.
    LostUpdate,
    /// A cycle with exactly one anti-dependency, such as read skew.
    GSingle,
    /// A cycle with several anti-dependencies, no two of them consecutive.
    GNonadjacent,
    /// A cycle with two consecutive anti-dependencies, such as write skew.
    G2Item,
}

impl Phenomenon {
    /// The weakest isolation that forbids it.
    pub const fn isolation(self) -> Isolation {
        match self {
            Self::ThinAir
            | Self::DuplicateElements
            | Self::IncompatibleOrder
            | Self::G0
            | Self::G1a
            | Self::G1b
            | Self::G1c => Isolation::ReadCommitted,
            Self::CyclicVersions | Self::Internal | Self::LostUpdate | Self::GSingle | Self::GNonadjacent => {
                Isolation::Snapshot
            }
            Self::G2Item => Isolation::Serializable,
        }
    }

    /// The name used in the literature.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ThinAir => "thin air",
            Self::DuplicateElements => "duplicate elements",
            Self::IncompatibleOrder => "incompatible order",
            Self::CyclicVersions => "cyclic versions",
            Self::G0 => "G0",
            Self::G1a => "G1a",
            Self::G1b => "G1b",
            Self::G1c => "G1c",
            Self::Internal => "internal",
            Self::LostUpdate => "lost update",
            Self::GSingle => "G-single",
            Self::GNonadjacent => "G-nonadjacent",
            Self::G2Item => "G2-item",
        }
    }
}

/// A phenomenon and the order needed to detect it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct AnomalyKind {
    /// What went wrong.
    pub phenomenon: Phenomenon,
    /// The order needed to detect it.
    pub order: Order,
}

impl AnomalyKind {
    pub(super) const fn plain(phenomenon: Phenomenon) -> Self {
        Self { phenomenon, order: Order::Any }
    }
}

impl fmt::Display for AnomalyKind {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.phenomenon.name())?;
        match self.order {
            Order::Any => Ok(()),
            Order::Session => formatter.write_str("-session"),
            Order::RealTime => formatter.write_str("-realtime"),
        }
    }
}

impl Serialize for AnomalyKind {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_level_forbids_what_the_weaker_ones_do_and_is_found_by_its_name() {
        let kinds = |order| {
            [Phenomenon::G0, Phenomenon::LostUpdate, Phenomenon::G2Item]
                .map(|phenomenon| AnomalyKind { phenomenon, order })
        };
        let forbidden = |name: &str, order| {
            let level = Level::named(name).expect("a level");
            kinds(order).map(|kind| level.forbids(kind))
        };
        assert_eq!(forbidden("read-committed", Order::Any), [true, false, false]);
        assert_eq!(forbidden("snapshot", Order::Any), [true, true, false]);
        assert_eq!(forbidden("serializable", Order::Any), [true, true, true]);
        assert_eq!(forbidden("serializable", Order::RealTime), [false, false, false]);
        assert_eq!(forbidden("strong-session-serializable", Order::Session), [true, true, true]);
        assert_eq!(forbidden("strong-snapshot", Order::RealTime), [true, true, false]);
        assert_eq!(forbidden("strict-serializable", Order::RealTime), [true, true, true]);
        assert_eq!(Level::named("repeatable"), None);
    }
}
