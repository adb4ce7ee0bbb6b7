//! The loads, and the systems that each is run on.
//!
//! Values have 100 bytes. Stormglass comes first in each comparison.

use clap::ValueEnum;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum System {
    Cluster,
    Single,
    Etcd,
    #[cfg(feature = "mongodb")]
    Mongo,
    Valkey,
}

impl System {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Cluster | Self::Single => "Stormglass",
            Self::Etcd => "etcd",
            #[cfg(feature = "mongodb")]
            Self::Mongo => "MongoDB",
            Self::Valkey => "Valkey",
        }
    }

    pub(crate) fn guarantee(self) -> &'static str {
        match self {
            Self::Cluster => "3 nodes, synced on 2, read from 2",
            Self::Single => "1 node, synced",
            Self::Etcd => "3 members, synced on 2, linearizable reads",
            #[cfg(feature = "mongodb")]
            Self::Mongo => "3 members, journaled on 2, majority reads from the primary",
            Self::Valkey => "1 node, appendfsync always",
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Load {
    /// Puts of random keys at `quorum`, last write wins.
    QuorumPut,
    /// Gets of random keys at `quorum`.
    QuorumGet,
    /// Puts of random keys in a linearizable keyspace, over HTTP. etcd is reached over gRPC.
    HttpPut,
    /// Each client changes a setting of its own in the metadata group.
    Put,
    /// Linearizable reads of those settings.
    Get,
    /// All clients put one key of a linearizable keyspace.
    HotKey,
    /// Puts of random keys in a linearizable keyspace, without a change feed and with one.
    LinearizablePut,
    FeedPut,
    /// Transactions that put two random keys, without a change feed and with one.
    Transaction,
    FeedTransaction,
    /// Puts of random keys on one node.
    SinglePut,
    /// Gets of random keys on one node.
    SingleGet,
}

impl Load {
    pub(crate) fn name(self) -> String {
        self.to_possible_value().expect("every load has a name").get_name().to_string()
    }

    pub(crate) fn systems(self) -> &'static [System] {
        match self {
            Self::QuorumPut
            | Self::QuorumGet
            | Self::LinearizablePut
            | Self::FeedPut
            | Self::Transaction
            | Self::FeedTransaction => &[
                System::Cluster,
                System::Etcd,
                #[cfg(feature = "mongodb")]
                System::Mongo,
            ],
            Self::HttpPut | Self::Put | Self::Get | Self::HotKey => &[System::Cluster, System::Etcd],
            Self::SinglePut | Self::SingleGet => &[System::Single, System::Valkey],
        }
    }

    pub(crate) fn is_read(self) -> bool {
        matches!(self, Self::QuorumGet | Self::Get | Self::SingleGet)
    }

    pub(crate) fn is_transaction(self) -> bool {
        matches!(self, Self::Transaction | Self::FeedTransaction)
    }

    /// The key that a client uses, given a random number below the number of keys.
    pub(crate) fn key(self, client: u64, number: u64) -> String {
        match self {
            Self::HotKey => "hot".to_string(),
            Self::Put | Self::Get => format!("own{client:08}"),
            _ => format!("key{number:08}"),
        }
    }
}
