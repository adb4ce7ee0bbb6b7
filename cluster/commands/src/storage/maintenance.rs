//! `stormglass flush`, `compact` and `scrub`.
//! Each waits until the work is done. With `--data` they work on a directory instead of a node.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use engine::quantity::format_bytes;
use engine::world::real::RealWorld;
use engine::{Db, Options};
use serde_json::json;
use stormglass_node::maintenance::MaintenanceTask;

use super::arguments::Maintain;
use crate::arguments::engine::EngineArguments;
use crate::arguments::{NODE_VARIABLE, USUAL_NODE};
use crate::connection::connect_to_one;
use crate::error::Failed;
use crate::output::{counted, print};

pub(crate) async fn flush(flush: &Maintain, json: bool) -> Result<ExitCode, Failed> {
    // Flush only; do not compact.
    let options = Options { compaction_jobs: 0, ..flush.engine.options(false) };
    let (db, _) = Db::open(RealWorld::new(), &flush.data, options).await?;
    db.flush().await?;
    tidied(&db, json).await
}

pub(crate) async fn compact_directory(compact: &Maintain, json: bool) -> Result<ExitCode, Failed> {
    let (db, _) = Db::open(RealWorld::new(), &compact.data, compact.engine.options(false)).await?;
    db.compact().await?;
    tidied(&db, json).await
}

/// Closes the database and prints what was flushed and compacted.
async fn tidied(db: &Db, json: bool) -> Result<ExitCode, Failed> {
    db.close().await?;
    let statistics = db.statistics();
    let flushed = statistics.flushes;
    let merged = statistics.compactions;
    let tables: u64 = statistics.levels.iter().map(|level| level.tables).sum();
    print(&if json {
        json!({ "flushes": flushed, "compactions": merged, "tables": tables, "table_bytes": statistics.table_bytes() })
            .to_string()
    } else {
        format!(
            "{} flushed; {} compacted into {}, {} dropped; {}, {}",
            format_bytes(flushed.bytes_out),
            format_bytes(merged.bytes_in),
            format_bytes(merged.bytes_out),
            counted(flushed.entries_dropped + merged.entries_dropped, "entry", "entries"),
            counted(tables, "table", "tables"),
            format_bytes(statistics.table_bytes())
        )
    });
    Ok(ExitCode::SUCCESS)
}

/// For each poll, not for the task.
const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  stormglass compact --node 10.0.0.7:7101\n  stormglass compact --data ./data\n\nThe node keeps \
    serving, and needs free space for a second copy of its live data. Dropped keyspaces and moved partitions are freed without \
    this command."
)]
pub(crate) struct Compact {
    /// The running node to compact.
    #[arg(long, value_name = "HOST:PORT", env = NODE_VARIABLE, default_value = USUAL_NODE)]
    node: String,
    /// Compact this data directory instead; no node may have it open.
    #[arg(long, value_name = "DIR")]
    pub(crate) data: Option<PathBuf>,
    #[command(flatten)]
    engine: EngineArguments,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Example:\n  stormglass scrub --node 10.0.0.7:7101\n\nNodes also scrub continuously, at 1 MiB/s. Exit code \
    0: no corrupt block is left; 1: some could not be rebuilt, and the node keeps trying."
)]
pub(crate) struct Scrub {
    /// The running node to scrub.
    #[arg(long, value_name = "HOST:PORT", env = NODE_VARIABLE, default_value = USUAL_NODE)]
    node: String,
    /// Rebuild from the replicas that can be read, even if there are none. DATA LOSS: keys of corrupt blocks may vanish or revert to
    /// older values.
    #[arg(long)]
    accept_loss: bool,
}

pub(crate) async fn compact(Compact { node, data, engine }: Compact, json: bool) -> Result<ExitCode, Failed> {
    if let Some(data) = data {
        return compact_directory(&Maintain { data, engine }, json).await;
    }
    let report = connect_to_one(&node).await?.admin().timeout(TIMEOUT).maintain(MaintenanceTask::Compact).await?;
    let before = format_bytes(report.bytes_before);
    let after = format_bytes(report.bytes_after);
    print(&if json { json!(report).to_string() } else { format!("compacted {node}: {before} before, {after} after") });
    Ok(ExitCode::SUCCESS)
}

pub(crate) async fn scrub(Scrub { node, accept_loss }: Scrub, json: bool) -> Result<ExitCode, Failed> {
    let task = if accept_loss { MaintenanceTask::ScrubAcceptingLoss } else { MaintenanceTask::Scrub };
    let report = connect_to_one(&node).await?.admin().timeout(TIMEOUT).maintain(task).await?;
    let healed = report.blocks_healed;
    let left = report.corruption.as_deref().unwrap_or("no corrupt blocks");
    print(&if json { json!(report).to_string() } else { format!("scrubbed {node}: {healed} healed, {left}") });
    Ok(ExitCode::from(u8::from(report.corruption.is_some())))
}
