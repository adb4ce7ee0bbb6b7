//! The top-level commands and their help.
//! Each command declares its own arguments next to its code.

use std::path::Path;

use clap::error::ErrorKind;
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};

use crate::arguments::inapplicable;
use crate::cluster::arguments::Cluster;
use crate::cluster::metadata::Metadata;
use crate::data::arguments::{Delete, Get, Put};
use crate::data::scan::Scan;
use crate::diagnose::health::Health;
use crate::diagnose::ring::Ring;
use crate::keyspace::arguments::Keyspace;
use crate::serve::arguments::Serve;
use crate::serve::local::{self, Local};
use crate::storage::arguments::{
    Backup, Backups, Checkpoint, ExplainKey, Inspect, Maintain, Restore, Statistics, Verify,
};

/// The headings of `stormglass --help`.
const GROUPS: [(&str, &[&str]); 9] = [
    ("Run a node", &["serve", "local", "demo"]),
    (
        "Read and write data",
        &[
            "get",
            "put",
            "delete",
            "increment",
            "transact",
            "scan",
            "watch",
            "document",
            "cell",
            "batch",
            "import",
            "export",
        ],
    ),
    ("Administer a cluster", &["cluster", "keyspace", "metadata", "repair"]),
    ("Secure a cluster", &["cert", "access"]),
    ("Monitor and diagnose", &["status", "health", "top", "hot", "why", "system", "ring"]),
    (
        "Inspect and maintain storage",
        &["inspect", "verify", "explain", "statistics", "flush", "compact", "scrub", "relink"],
    ),
    ("Back up and restore", &["checkpoint", "backup", "backups", "restore"]),
    ("Measure performance", &["bench", "experiment"]),
    ("Install", &["completions", "manuals"]),
];

/// The whole command line.
pub(crate) fn declaration() -> clap::Command {
    stormglass_text::help::with_pastable_examples(Command::augment_subcommands(Arguments::command()))
}

/// Parses the arguments of this process, and refuses those that have no effect.
pub(crate) fn parse() -> Result<(Arguments, Command), clap::Error> {
    let mut declared = with_groups(declaration());
    let matches = declared.try_get_matches_from_mut(local::with_long_options(std::env::args_os()))?;
    if let Some(complaint) = inapplicable::find(&declared, &matches) {
        return Err(clap::Error::raw(ErrorKind::ArgumentConflict, format!("{complaint}\n")));
    }
    Ok((Arguments::from_arg_matches(&matches)?, Command::from_arg_matches(&matches)?))
}

/// Lists the commands under their headings.
fn with_groups(command: clap::Command) -> clap::Command {
    stormglass_text::help::with_groups(command, &GROUPS)
}

/// A Dynamo-style database node and its administration tools.
#[derive(Debug, Parser)]
#[command(
    name = "stormglass",
    version = crate::BUILD,
    max_term_width = 100,
    subcommand_required = true,
    arg_required_else_help = true,
    after_help = "Run `stormglass help COMMAND` for a command's options and examples.\n\n\
                  Exit codes:\n  \
                  0  success\n  \
                  1  a check failed, the key has no value, or the node cannot write\n  \
                  2  invalid input or usage, such as an unknown keyspace\n  \
                  3  environment failure: disk full, port in use, node unreachable\n  \
                  4  outcome unknown: read to find out\n\n\
    STORMGLASS_NODE=HOST:PORT sets the default for --node in every command.\n\
    STORMGLASS_CERTS=DIR and STORMGLASS_TOKEN=TOKEN set the credentials.\n\n\
    Examples:\n  \
    stormglass serve --config n1.yaml\n  \
    stormglass put user1 Ada\n  \
    stormglass get user1"
)]
pub(crate) struct Arguments {
    /// Print JSON, one value per line.
    #[arg(long, global = true)]
    pub(crate) json: bool,
    #[command(flatten)]
    pub(crate) credentials: crate::security::credentials::Credentials,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Run a node until it is interrupted.
    Serve(Serve),
    /// Serve DynamoDB's protocol for development and tests.
    Local(Local),
    /// Read a key's value.
    Get(Get),
    /// Store a value under a key.
    Put(Put),
    /// Delete a key.
    Delete(Delete),
    /// Atomically add to a number.
    Increment(crate::data::increment::Increment),
    /// Check, read and write several keys atomically.
    Transact(crate::data::transact::Transact),
    /// List keys in order.
    Scan(Scan),
    /// Follow a keyspace's change feed.
    Watch(crate::data::watch::Watch),
    /// Read, write, patch and query JSON documents.
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  \
        stormglass keyspace create users --kind document\n  \
        stormglass document put ada '{\"name\": \"Ada\"}' --keyspace users")]
    Document(crate::data::documents::Document),
    /// Read and write timestamped cells in wide-column keyspaces.
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  \
        stormglass keyspace create metrics --kind wide --family readings\n  \
        stormglass cell put station-7 readings:temperature 21.4 --keyspace metrics")]
    Cell(crate::data::cells::CellCommand),
    /// Read or write many keys in one request.
    #[command(subcommand)]
    #[command(
        after_help = "Examples:\n  stormglass batch put user1 Ada user2 Grace\n  stormglass batch get user1 user2"
    )]
    Batch(crate::bulk::batch::Batch),
    /// Load JSON Lines, JSON, CSV or TSV into a keyspace.
    Import(crate::bulk::import::Import),
    /// Save a keyspace as JSON Lines, JSON, CSV or TSV.
    Export(crate::bulk::export::Export),
    /// Show a node's state and counters; the exit code says whether it can write.
    #[command(
        after_help = "Exit codes: 0 the node can write to every keyspace at its default consistency level; 1 it cannot; 3 it does not respond.\n\n\
        Example:\n  \
        stormglass status --node 10.0.0.7:7101"
    )]
    Status(Health),
    /// Check whether a node can write; the exit code is the answer.
    Health(Health),
    /// Initialize a cluster, show its status and change its membership.
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  \
        stormglass cluster init n1=127.0.0.1:7101 n2=127.0.0.1:7102 n3=127.0.0.1:7103\n  \
        stormglass cluster status")]
    Cluster(Cluster),
    /// Read and change the cluster metadata.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass metadata get member/")]
    Metadata(Metadata),
    /// Create, alter, drop and list keyspaces.
    #[command(subcommand)]
    #[command(after_help = "Examples:\n  stormglass keyspace create users --kind document\n  stormglass keyspace list")]
    Keyspace(Keyspace),
    /// Run anti-entropy repair now, or show the results of the last repair.
    Repair(crate::cluster::repair::Repair),
    /// Show the most requested keys and partitions, with advice.
    Hot(crate::diagnose::hot::Hot),
    /// Show cluster health: whether writes are safe, which nodes are unhealthy and why.
    Top(crate::diagnose::top::Top),
    /// Diagnose a slow read across the coordinator, the replicas and their storage engines.
    Why(crate::diagnose::why::Why),
    /// Show a node's system tables: levels, compactions, slow requests, metrics for the last hour.
    System(crate::diagnose::system::System),
    /// Show how keys are placed on the ring.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass ring explain user1")]
    Ring(Ring),
    /// Dump on-disk files and locate corruption. Read-only; safe while the node is running.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass inspect tree ./data")]
    Inspect(Inspect),
    /// Check a whole data directory for corruption.
    Verify(Verify),
    /// Break down the cost of reading a key by memtable and table.
    Explain(ExplainKey),
    /// Show statistics for a data directory: levels, memory, amplification, cache, filters.
    #[command(visible_alias = "stats")]
    Statistics(Statistics),
    /// Flush all data that is only in the write-ahead log to a table.
    #[command(after_help = "Example:\n  stormglass flush --data ./data")]
    Flush(Maintain),
    /// Compact everything into the last level, dropping old versions and tombstones.
    Compact(crate::storage::maintenance::Compact),
    /// Check a running node's tables, and rebuild corrupt blocks from the other replicas.
    Scrub(crate::storage::maintenance::Scrub),
    /// Rewrite a data directory's lost or corrupt manifest pointer.
    Relink(crate::storage::relink::Relink),
    /// Copy a data directory using hard links.
    Checkpoint(Checkpoint),
    /// Back up a data directory incrementally.
    Backup(Backup),
    /// List or verify the backups in a folder or a bucket, or remove one.
    Backups(Backups),
    /// Restore a backup into a new data directory, verifying all checksums.
    Restore(Restore),
    /// Run a local cluster and inject failures from a page in your browser.
    Demo(crate::demo::Arguments),
    /// Generate load, record acknowledged writes, and verify them later.
    Bench(Box<crate::bench::arguments::Bench>),
    /// Measure the database's behavior on this machine. Each experiment's --help says what it shows.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass experiment filters --keys 100000")]
    Experiment(crate::experiment::Experiment),
    /// Create a CA, and certificates for nodes and clients.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass cert init n1=db1.example n2=db2.example n3=db3.example")]
    Cert(crate::security::cert::Cert),
    /// Manage principals, their grants and their tokens.
    #[command(subcommand)]
    #[command(after_help = "Example:\n  stormglass access create shop --read orders --write orders --token")]
    Access(crate::security::access::Access),
    /// Print a shell's completion script.
    #[command(after_help = "Example:\n  source <(stormglass completions bash)")]
    Completions {
        /// The shell.
        shell: clap_complete::Shell,
    },
    /// Write the manual pages to a directory.
    #[command(after_help = "Example:\n  stormglass manuals ~/.local/share/man/man1")]
    Manuals {
        /// The directory; it is created if missing.
        directory: std::path::PathBuf,
    },
}

impl Command {
    /// The data and backup directories that it may write to, its main target first.
    pub(crate) fn written_directories(&self) -> Vec<&Path> {
        match self {
            Self::Get(Get { target, .. })
            | Self::Put(Put { target, .. })
            | Self::Delete(Delete { target, .. })
            | Self::Scan(Scan { target, .. }) => Vec::from_iter(target.data.as_deref()),
            Self::Flush(flush) => vec![&flush.data],
            Self::Compact(compact) => Vec::from_iter(compact.data.as_deref()),
            Self::Relink(relink) => vec![&relink.directory],
            Self::Checkpoint(checkpoint) => vec![&checkpoint.directory, &checkpoint.new],
            Self::Backup(backup) => vec![&backup.backups, &backup.directory],
            Self::Backups(backups) => vec![&backups.backups],
            Self::Restore(restore) => vec![&restore.new],
            _ => Vec::new(),
        }
    }

    /// Whether it may connect to a cluster that it did not start itself.
    pub(crate) fn uses_credentials(&self) -> bool {
        use Command::{Backup, Backups, Cert, Checkpoint, Completions, Explain, Flush, Inspect};
        use Command::{Manuals, Relink, Restore, Serve, Statistics, Verify};
        let is_offline = matches!(self, Inspect(_) | Verify(_) | Explain(_) | Statistics(_) | Flush(_) | Relink(_))
            || matches!(self, Checkpoint(_) | Backup(_) | Backups(_) | Restore(_));
        let starts_nodes = matches!(self, Serve(_) | Self::Local(_) | Self::Demo(_) | Self::Experiment(_));
        !(is_offline || starts_nodes || matches!(self, Cert(_) | Completions { .. } | Manuals { .. }))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_command_is_in_exactly_one_group() {
        let command = declaration();
        let mut declared: Vec<&str> = command.get_subcommands().map(|command| command.get_name()).collect();
        let mut grouped: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| names.iter().copied()).collect();
        declared.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, declared, "update GROUPS");
    }

    #[test]
    fn the_help_fits_80_columns_and_only_the_top_level_has_groups() {
        let mut command = with_groups(declaration());
        let help = command.render_help().to_string();
        assert!(help.lines().all(|line| line.chars().count() <= 80), "{help}");
        assert!(
            help.contains("Read and write data:\n  get         Read a key's value\n") && help.contains("--json"),
            "{help}"
        );
        assert!(!command.find_subcommand_mut("cluster").unwrap().render_help().to_string().contains("Run a node:"));
    }
}
