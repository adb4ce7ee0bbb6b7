//! Arguments of `stormglass keyspace`.
//! Indexes, migrations and schemas declare theirs in their own files.

use clap::{Args, Subcommand, ValueEnum};
use stormglass_node::metadata;

use super::indexes::Indexes;
use super::migrations::Migrations;
use super::schemas::Schemas;
use crate::arguments::Asked;

#[derive(Debug, Subcommand)]
pub(crate) enum Keyspace {
    /// Create a keyspace: a separate namespace for keys.
    #[command(after_help = "Examples:\n  \
        stormglass keyspace create sessions --read one --write all\n  \
        stormglass keyspace create locks --conflict linearizable\n  \
        stormglass keyspace create users --kind document\n  \
        stormglass keyspace create metrics --kind wide --family readings:versions=3")]
    Create(OfKeyspace),
    /// Change a keyspace's settings. Omitted options keep their values.
    #[command(after_help = "Examples:\n  \
        stormglass keyspace alter sessions --read quorum --write quorum\n  \
        stormglass keyspace alter users --replication 3")]
    Alter(OfKeyspace),
    /// Drop a keyspace and all its keys. Reusing its name requires all nodes to be up.
    #[command(
        after_help = "Examples:\n  stormglass keyspace drop sessions --dry-run\n  stormglass keyspace drop sessions"
    )]
    Drop(Discard),
    /// Delete all keys of a keyspace, and keep its settings, indexes and schema.
    #[command(
        after_help = "All nodes must be up. Writes that overlap the command may be deleted too.\n\nExample:\n  stormglass keyspace \
        truncate sessions"
    )]
    Truncate(Discard),
    /// List the keyspaces.
    #[command(after_help = "Example:\n  stormglass keyspace list")]
    List(Asked),
    /// Create, drop and list secondary indexes on documents.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass keyspace index create people by-city --on address.city")]
    Index(Indexes),
    /// Enable, disable and show the change feed.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass keyspace feed enable orders")]
    Feed(super::feeds::Feeds),
    /// Change the structure of documents while clients read and write them.
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  \
        stormglass keyspace migration begin people '[{\"wrap\": {\"at\": \"phones\"}}]'\n  \
        stormglass keyspace migration status people\n  \
        stormglass keyspace migration close people")]
    Migration(Migrations),
    /// Validate documents against a JSON Schema.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass keyspace schema set people person.json")]
    Schema(Schemas),
}

#[derive(Debug, Args)]
pub(crate) struct Named {
    /// The keyspace's name.
    pub(crate) name: String,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct Discard {
    /// The keyspace's name.
    pub(crate) name: String,
    /// Only say what would be discarded.
    #[arg(long)]
    pub(crate) dry_run: bool,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct OfKeyspace {
    /// The keyspace's name.
    pub(crate) name: String,
    /// Replication factor [default: the cluster's]. `alter` waits until the data is copied.
    #[arg(long, value_name = "N")]
    pub(crate) replication: Option<usize>,
    /// How concurrent writes are resolved [default: lww].
    #[arg(long, value_enum)]
    pub(crate) conflict: Option<Conflict>,
    /// What orders last-write-wins writes that wait for a majority [default: quorum].
    #[arg(long, value_enum)]
    pub(crate) order: Option<Order>,
    #[command(flatten)]
    pub(crate) kind: crate::keyspace::kind::KindOptions,
    /// Default consistency level for writes [default: quorum].
    #[arg(long, value_name = "LEVEL")]
    pub(crate) write: Option<String>,
    /// Default consistency level for reads [default: quorum].
    #[arg(long, value_name = "LEVEL")]
    pub(crate) read: Option<String>,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Conflict {
    /// Last write wins: the version with the highest timestamp is kept.
    Lww,
    /// Concurrent versions are all kept as siblings.
    Siblings,
    /// Writes to a key are ordered by consensus; `put` and `delete` accept conditions such as --if-absent.
    Linearizable,
}

impl From<Conflict> for metadata::Conflict {
    fn from(conflict: Conflict) -> Self {
        match conflict {
            Conflict::Lww => Self::Lww,
            Conflict::Siblings => Self::Siblings,
            Conflict::Linearizable => Self::Linearizable,
        }
    }
}

#[derive(Debug, Clone, Copy, ValueEnum)]
pub(crate) enum Order {
    /// A write first asks the replicas for their highest timestamp, so it supersedes every earlier write.
    Quorum,
    /// The coordinator's clock. That saves a round trip, and loses writes if the clocks differ.
    Clock,
}

impl From<Order> for metadata::WriteOrder {
    fn from(order: Order) -> Self {
        match order {
            Order::Quorum => Self::Quorum,
            Order::Clock => Self::Clock,
        }
    }
}
