//! Predicates for faults and triggers: file kind, operation, message kind, and which matches to hit.
//!
//! ```text
//!   file       wal-….log = wal │ table-….sst = table │ manifest-….log = manifest │ CURRENT, CURRENT.tmp = current
//!   operation  read │ append │ sync │ sync_dir │ create │ rename │ remove
//!   message    the kind that the frame decodes to; a put of a repair or of a read is a write_back
//!   hit        all │ a share of them │ the n-th │ the first n          counted from when the predicate was installed
//! ```
//!
//! A `Protocol` decodes frames, outside the code under test. Each predicate has its own random stream, so it does not
//! perturb other random choices.

use std::fmt;
use std::path::Path;

use stormglass_world::Rng;

const MILLION: u64 = 1_000_000;

/// Gives an enum `ALL`, `name` and `Display` from one table, which does not compile if it lacks a variant.
macro_rules! names {
    ($Enum:ident { $($Variant:ident => $name:literal,)* }) => {
        impl $Enum {
            /// Every variant.
            pub const ALL: [Self; [$($name),*].len()] = [$(Self::$Variant),*];

            /// The name used in scenario files.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$Variant => $name,)*
                }
            }
        }

        impl fmt::Display for $Enum {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.write_str(self.name())
            }
        }
    };
}

/// A kind of storage engine file.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FileKind {
    /// A segment of the write-ahead log, or a tail that was cut off one.
    Wal,
    /// A table.
    Table,
    /// A manifest.
    Manifest,
    /// The pointer to the manifest.
    Current,
}

names!(FileKind {
    Wal => "wal",
    Table => "table",
    Manifest => "manifest",
    Current => "current",
});

impl FileKind {
    /// The kind of the file with this name; `None` for the marker, the lock file and non-engine files.
    pub fn of_name(name: &str) -> Option<Self> {
        match name {
            "CURRENT" | "CURRENT.tmp" => Some(Self::Current),
            name if name.starts_with("wal-") => Some(Self::Wal),
            name if name.starts_with("table-") => Some(Self::Table),
            name if name.starts_with("manifest-") => Some(Self::Manifest),
            _ => None,
        }
    }

    /// The kind of the file at this path.
    pub fn of(path: &Path) -> Option<Self> {
        path.file_name().and_then(|name| name.to_str()).and_then(Self::of_name)
    }
}

/// A call of the disk that a trigger can wait for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FileOperation {
    Read,
    Append,
    Sync,
    SyncDir,
    Create,
    Rename,
    Remove,
}

names!(FileOperation {
    Read => "read",
    Append => "append",
    Sync => "sync",
    SyncDir => "sync_dir",
    Create => "create",
    Rename => "rename",
    Remove => "remove",
});

impl FileOperation {
    pub(super) fn of_call(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|operation| operation.name() == name)
    }
}

/// A kind of message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum MessageKind {
    ClientGet,
    ClientPut,
    ClientDelete,
    ClientScan,
    ClientStatus,
    ClientReply,
    ReplicaGet,
    ReplicaPut,
    WriteBack,
    ReplicaScan,
    ReplicaFill,
    ReplicaRepair,
    ReplicaHints,
    Presence,
    ReplicaReply,
    ClientMetadata,
    MetadataAsk,
    MetadataReply,
    GroupVote,
    GroupAppend,
    GroupAppended,
    GroupPiece,
    GroupOther,
}

names!(MessageKind {
    ClientGet => "client_get",
    ClientPut => "client_put",
    ClientDelete => "client_delete",
    ClientScan => "client_scan",
    ClientStatus => "client_status",
    ClientReply => "client_reply",
    ReplicaGet => "replica_get",
    ReplicaPut => "replica_put",
    WriteBack => "write_back",
    ReplicaScan => "replica_scan",
    ReplicaFill => "replica_fill",
    ReplicaRepair => "replica_repair",
    ReplicaHints => "replica_hints",
    Presence => "presence",
    ReplicaReply => "replica_reply",
    ClientMetadata => "client_metadata",
    MetadataAsk => "metadata_ask",
    MetadataReply => "metadata_reply",
    GroupVote => "group_vote",
    GroupAppend => "group_append",
    GroupAppended => "group_appended",
    GroupPiece => "group_piece",
    GroupOther => "group_other",
});

/// The messages that a fault or a trigger selects. Unlike the released [`MessageKind`], it can grow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MessageClass {
    Kind(MessageKind),
    ClientTransaction,
    ClientFeed,
}

impl MessageClass {
    /// All classes.
    pub fn all() -> Vec<Self> {
        MessageKind::ALL.into_iter().map(Self::Kind).chain([Self::ClientTransaction, Self::ClientFeed]).collect()
    }

    /// The name used in scenario files.
    pub fn name(self) -> &'static str {
        match self {
            Self::Kind(kind) => kind.name(),
            Self::ClientTransaction => "client_transaction",
            Self::ClientFeed => "client_feed",
        }
    }
}

impl From<MessageKind> for MessageClass {
    fn from(kind: MessageKind) -> Self {
        Self::Kind(kind)
    }
}

impl fmt::Display for MessageClass {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(self.name())
    }
}

/// Selects which matches of a predicate are affected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Hit {
    /// Every match.
    All,
    /// Each match with this probability, in parts per million.
    Share {
        /// Above 0.
        ppm: u32,
    },
    /// Only the n-th match, counted from 1.
    Nth {
        /// At least 1.
        number: u64,
    },
    /// The first `count` matches.
    First {
        /// At least 1.
        count: u64,
    },
}

/// The runtime state of a [`Hit`].
#[derive(Debug, Clone)]
pub(super) struct Aim {
    hit: Hit,
    rng: Rng,
    seen: u64,
    /// The hit count.
    pub(super) struck: u64,
}

impl Aim {
    pub(super) fn new(hit: Hit, rng: Rng) -> Self {
        Self { hit, rng, seen: 0, struck: 0 }
    }

    /// Counts a match and returns whether it is affected.
    pub(super) fn strikes(&mut self) -> bool {
        self.seen += 1;
        let strikes = match self.hit {
            Hit::All => true,
            Hit::Share { ppm } => self.rng.chance(u64::from(ppm), MILLION),
            Hit::Nth { number } => self.seen == number,
            Hit::First { count } => self.seen <= count,
        };
        self.struck += u64::from(strikes);
        strikes
    }

    /// The random stream for the details of a fault.
    pub(super) fn stream(&mut self) -> &mut Rng {
        &mut self.rng
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_engines_files_are_known_by_their_names_and_nothing_else_is() {
        for (path, kind) in [
            ("/data/wal-00000000000000000042.log", Some(FileKind::Wal)),
            ("/data/table-00000000000000000007.sst", Some(FileKind::Table)),
            ("/data/manifest-00000000000000000001.log", Some(FileKind::Manifest)),
            ("/data/CURRENT.tmp", Some(FileKind::Current)),
            ("/data/LOCK", None),
            ("/", None),
        ] {
            assert_eq!(FileKind::of(Path::new(path)), kind, "{path}");
        }
    }

    #[test]
    fn a_hit_strikes_all_a_share_the_nth_or_the_first_few() {
        let struck = |hit| {
            let mut aim = Aim::new(hit, Rng::from_seed(1));
            let struck: Vec<u64> = (1..=1_000).filter(|_| aim.strikes()).collect();
            assert_eq!(struck.len() as u64, aim.struck);
            struck
        };
        assert_eq!(struck(Hit::All).len(), 1_000);
        assert_eq!(struck(Hit::Nth { number: 3 }), [3]);
        assert_eq!(struck(Hit::First { count: 2 }), [1, 2]);
        assert!((60..140).contains(&struck(Hit::Share { ppm: 100_000 }).len()));
    }
}
