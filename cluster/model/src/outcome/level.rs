//! Consistency levels: how many replicas must respond before the coordinator replies to the client. Read and write quorums intersect
//! when R + W > N (Dynamo, section 4.5).

use std::fmt;
use std::str::FromStr;

/// How many of a key's N replicas an operation needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub enum Level {
    /// A majority. This is the default because quorum reads always intersect quorum writes.
    #[default]
    Quorum,
    /// A majority of the replicas in the coordinator's data centre. It is fast and stays available when other data centres are
    /// unreachable, but a read in one data centre may miss a write made in another.
    LocalQuorum,
    /// All replicas.
    All,
    /// Exactly this many; `one` is 1.
    Number(u8),
}

/// An invalid consistency level.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LevelError {
    /// The name is not recognized.
    #[error("invalid consistency level `{0}`: expected one, quorum, local_quorum, all or a number of replicas")]
    Unknown(String),
    /// The level exceeds the replication factor.
    #[error(
        "the consistency level requires {asked} replicas, but the replication factor is {replication}; use a lower \
         level"
    )]
    TooMany {
        /// The number of replicas requested.
        asked: u8,
        /// The replication factor.
        replication: usize,
    },
}

impl Level {
    /// One replica.
    pub const ONE: Self = Self::Number(1);

    /// The number of replicas required out of `replication`. For a local quorum, pass the replica count of the data centre.
    pub fn required(self, replication: usize) -> Result<usize, LevelError> {
        match self {
            Self::Quorum | Self::LocalQuorum => Ok(majority(replication)),
            Self::All => Ok(replication),
            Self::Number(0) => Err(LevelError::Unknown("0".to_string())),
            Self::Number(asked) if usize::from(asked) > replication => Err(LevelError::TooMany { asked, replication }),
            Self::Number(asked) => Ok(usize::from(asked)),
        }
    }

    /// The wire value that selects the keyspace's default level.
    pub const OF_KEYSPACE: u32 = u32::MAX - 1;

    /// The wire value of a local quorum.
    const LOCAL_QUORUM: u32 = u32::MAX - 2;

    /// Converts to the wire format.
    pub fn to_wire(self) -> u32 {
        match self {
            Self::Quorum => 0,
            Self::LocalQuorum => Self::LOCAL_QUORUM,
            Self::All => u32::MAX,
            Self::Number(number) => u32::from(number),
        }
    }

    /// Converts from the wire format.
    pub fn from_wire(number: u32) -> Result<Self, LevelError> {
        match number {
            0 => Ok(Self::Quorum),
            Self::LOCAL_QUORUM => Ok(Self::LocalQuorum),
            u32::MAX => Ok(Self::All),
            _ => u8::try_from(number).map(Self::Number).map_err(|_| LevelError::Unknown(number.to_string())),
        }
    }
}

/// The size of a majority of `replication` replicas. Any two majorities intersect.
pub fn majority(replication: usize) -> usize {
    replication / 2 + 1
}

impl fmt::Display for Level {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Quorum => formatter.write_str("quorum"),
            Self::LocalQuorum => formatter.write_str("local_quorum"),
            Self::All => formatter.write_str("all"),
            Self::Number(1) => formatter.write_str("one"),
            Self::Number(number) => number.fmt(formatter),
        }
    }
}

impl FromStr for Level {
    type Err = LevelError;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "one" => Ok(Self::ONE),
            "quorum" => Ok(Self::Quorum),
            "local_quorum" => Ok(Self::LocalQuorum),
            "all" => Ok(Self::All),
            _ => match text.parse() {
                Ok(0) | Err(_) => Err(LevelError::Unknown(text.to_string())),
                Ok(number) => Ok(Self::Number(number)),
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_are_read_as_they_are_written() {
        for text in ["one", "quorum", "local_quorum", "all", "2", "5"] {
            let level: Level = text.parse().unwrap();
            assert_eq!(level.to_string(), text);
            assert_eq!(Level::from_wire(level.to_wire()), Ok(level));
        }
        for text in ["", "0", "two", "-1", "256"] {
            assert!(text.parse::<Level>().is_err(), "{text:?} was accepted as a consistency level");
        }
    }

    #[test]
    fn two_quorums_always_share_a_replica() {
        for replication in 1..=7 {
            assert!(2 * Level::Quorum.required(replication).unwrap() > replication);
        }
    }

    #[test]
    fn a_level_above_the_replication_is_refused() {
        assert_eq!(Level::Number(4).required(3), Err(LevelError::TooMany { asked: 4, replication: 3 }));
    }
}
