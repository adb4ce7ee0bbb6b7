//! `stormglass compact` and `stormglass scrub`.
//!
//! Both wait until the node has finished. `compact --data` works on a directory instead.

use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::Args;
use serde_json::json;
use stormglass_node::maintenance::MaintenanceTask;

use crate::arguments::{NODE_VARIABLE, USUAL_NODE};
use crate::client_commands::connect;
use crate::embedded_commands;
use crate::engine_arguments::EngineArguments;
use crate::operator_arguments::Maintain;
use crate::output::{Failed, print, size};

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
    data: Option<PathBuf>,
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
        return embedded_commands::compact(&Maintain { data, engine }, json).await;
    }
    let report = connect(&node).await?.maintain(MaintenanceTask::Compact, TIMEOUT).await?;
    let (before, after) = (size(report.bytes_before), size(report.bytes_after));
    print(&if json { json!(report).to_string() } else { format!("compacted {node}: {before} before, {after} after") });
    Ok(ExitCode::SUCCESS)
}

pub(crate) async fn scrub(Scrub { node, accept_loss }: Scrub, json: bool) -> Result<ExitCode, Failed> {
    let task = if accept_loss { MaintenanceTask::ScrubAcceptingLoss } else { MaintenanceTask::Scrub };
    let report = connect(&node).await?.maintain(task, TIMEOUT).await?;
    let (healed, left) = (report.blocks_healed, report.corruption.as_deref().unwrap_or("no corrupt blocks"));
    print(&if json { json!(report).to_string() } else { format!("scrubbed {node}: {healed} healed, {left}") });
    Ok(ExitCode::from(u8::from(report.corruption.is_some())))
}
