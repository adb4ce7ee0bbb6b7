//! Arguments of the commands that inspect, verify, copy and maintain a data directory.
//! Each help text ends with examples and explains the output.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use engine::compaction::Strategy;

use crate::arguments::engine::{EngineArguments, parse_strategy};

#[derive(Debug, Subcommand)]
pub(crate) enum Inspect {
    /// Dump a write-ahead log record by record.
    Wal(Wal),
    /// Show a table's properties, layout and corrupt blocks; with --keys, also its rows.
    Table(TableDump),
    /// Dump a manifest edit by edit: tables added and removed, the WAL, keyspaces.
    Manifest(ManifestDump),
    /// Show the LSM tree: levels, runs, sizes, key ranges, overlap and compaction debt.
    Tree(TreeDump),
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass inspect wal ./data\n  \
    stormglass inspect wal ./data/wal-00000000000000000001.log\n\n\
    A torn tail is normal after a crash, and is set aside when the database opens. CORRUPT means that synced bytes are \
    damaged: the database will not open, and the exit code is 1.")]
pub(crate) struct Wal {
    /// A log segment, or a data directory for all of its segments.
    pub(crate) path: PathBuf,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass inspect table ./data/table-00000000000000000007.sst\n  \
    stormglass inspect table --keys ./data/table-00000000000000000007.sst | grep 'old version'\n\n\
    Rows are in key order, with the newest version of a key first. A renamed table is recognized by its footer. Corrupt \
    blocks are reported by offset and length, the rows of other blocks are still shown, and the exit code is 1.")]
pub(crate) struct TableDump {
    /// A table file from a data directory or a backup folder.
    pub(crate) path: PathBuf,
    /// Also show every row: each version of each key, tombstones, range tombstones.
    #[arg(long)]
    pub(crate) keys: bool,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass inspect manifest ./data\n  \
    stormglass inspect manifest ./data/manifest-00000000000000000003.log\n\n\
    The first edit has the full state, and later edits have the changes. A torn tail is normal after a crash. CORRUPT \
    means that the database will not open, and the exit code is 1.")]
pub(crate) struct ManifestDump {
    /// A manifest file, or a data directory for its current manifest.
    pub(crate) path: PathBuf,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass inspect tree ./data\n  \
    stormglass inspect tree ./data --tables\n  \
    stormglass inspect tree ./data --count --strategy tiered,runs=6\n\n\
    A read accesses at most one table per run. The overlap with the level below is what compacting a level would rewrite. \
    Debt is how far the tree is from the strategy's target shape; 0 means that no compaction is due.")]
pub(crate) struct TreeDump {
    /// The data directory.
    pub(crate) path: PathBuf,
    /// The strategy for which to compute compaction debt: leveled, tiered, lazy-leveled or fifo, with fields as in leveled,fanout=8.
    #[arg(long, value_name = "NAME", default_value = "leveled", value_parser = parse_strategy)]
    pub(crate) strategy: Strategy,
    /// Also list the tables.
    #[arg(long)]
    pub(crate) tables: bool,
    /// Also read every table and count live keys, old versions and tombstones.
    #[arg(long)]
    pub(crate) count: bool,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass verify ./data\n  \
    stormglass verify ./data --json | jq .report.problems\n\n\
    Reads every byte of the manifest, the tables (checksums, order, filters, counts, totals against the manifest) and the \
    WAL, and of a node's metadata database. Nothing is changed. Exit code 0: no corruption; 1: corruption, listed with \
    file, offset, length and remedy.")]
pub(crate) struct Verify {
    /// The data directory, which may be in use.
    pub(crate) directory: PathBuf,
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  \
    stormglass checkpoint ./data ./copy && stormglass get k --data ./copy\n\n\
    Tables are hard-linked, so a checkpoint is fast and takes almost no space until the original changes. To copy to \
    another disk, use `stormglass backup`.")]
pub(crate) struct Checkpoint {
    /// The data directory, which must not be in use.
    pub(crate) directory: PathBuf,
    /// The directory to create. It must not exist, and must be on the same file system.
    pub(crate) new: PathBuf,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass backup ./data /mnt/backups\n  \
    stormglass backups /mnt/backups\n  \
    stormglass restore /mnt/backups ./restored\n\n\
    A backup folder stores each table once, so later backups copy only new tables. Every copied table is read back before \
    the backup is committed. Use a separate folder for each database and each node.\n\n\
    A node's backup includes its cluster's members and keyspaces. The node must be stopped; to back up running nodes, use \
    `stormglass cluster backup`.")]
pub(crate) struct Backup {
    /// The data directory, which must not be in use. It may be read-only.
    pub(crate) directory: PathBuf,
    /// The backup folder; created if missing.
    pub(crate) backups: PathBuf,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  stormglass backups /mnt/backups\n  stormglass backups /mnt/backups --verify\n  stormglass \
    backups /mnt/backups --remove 3\n  stormglass backups s3://acme-backups/prod --verify\n\nExit code 1: a backup is damaged, or \
    incomplete in a folder; its line says why. Also if a bucket has no complete backup."
)]
pub(crate) struct Backups {
    /// The backup folder, or the URL of a bucket as in `backup_store`.
    pub(crate) backups: PathBuf,
    /// Also read every byte of every backup.
    #[arg(long, conflicts_with = "remove")]
    pub(crate) verify: bool,
    /// Remove this backup, and the tables that no other backup references.
    #[arg(long, value_name = "N")]
    pub(crate) remove: Option<u32>,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass restore /mnt/backups ./data\n  \
    stormglass restore /mnt/backups ./data --backup 7\n\n\
    Every byte is verified. A corrupt backup is rejected with the file and offset (exit code 1), and the new directory is \
    left empty.\n\n\
    To restore a cluster, stop all nodes, restore each one, and start them. A single node that is restored into a running \
    cluster is rebuilt from the other replicas.")]
pub(crate) struct Restore {
    /// The backup folder.
    pub(crate) backups: PathBuf,
    /// The data directory to create; must be missing or empty.
    pub(crate) new: PathBuf,
    /// The backup to restore [default: the latest].
    #[arg(long, value_name = "N")]
    pub(crate) backup: Option<u32>,
    /// Also restore a cluster backup that is INCOMPLETE. DATA LOSS: it may lack acknowledged writes.
    #[arg(long)]
    pub(crate) allow_incomplete: bool,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass explain user1 --data ./data\n  \
    stormglass explain user1 --data ./data/n1 --partition 23   # see `ring explain` for the partition\n\n\
    Safe while the node is running. Prints one line per memtable or table, in lookup order, with filters, blocks and \
    bytes, followed by the main causes of the cost. Exit code 1: the key has no value.")]
pub(crate) struct ExplainKey {
    /// The key.
    pub(crate) key: String,
    /// KEY is base64, as in the key_base64 field of --json output.
    #[arg(long)]
    pub(crate) key_base64: bool,
    /// The data directory.
    #[arg(long, value_name = "DIR")]
    pub(crate) data: PathBuf,
    /// The key's partition, in a node's directory.
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) partition: u16,
    #[command(flatten)]
    pub(crate) engine: EngineArguments,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass statistics --data ./data\n  \
    stormglass statistics --data ./data --count\n\n\
    Safe while the node is running, but cannot see its in-memory counters; for throughput and write amplification, use \
    `stormglass bench`. With --count, it reads every table and key, and also reports space amplification and cache and \
    filter statistics.")]
pub(crate) struct Statistics {
    /// The data directory.
    #[arg(long, value_name = "DIR")]
    pub(crate) data: PathBuf,
    /// Read all data, and report the live data size and the cost of reading it.
    #[arg(long)]
    pub(crate) count: bool,
    #[command(flatten)]
    pub(crate) engine: EngineArguments,
}

#[derive(Debug, Args)]
pub(crate) struct Maintain {
    /// The data directory, which must not be in use.
    #[arg(long, value_name = "DIR")]
    pub(crate) data: PathBuf,
    #[command(flatten)]
    pub(crate) engine: EngineArguments,
}
