//! `experiment changes`: makes more metadata changes than the cluster retains, each from a new client.
//!
//! ```text
//!   three processes   n1 n2 n3 ── n3 is killed ──▶ n1 n2 ── 10 x changes ──▶ measured each time ── n3 starts ──▶ it catches up
//!   clients           connect, make one change, disconnect; setting names are reused
//! ```

use std::path::Path;
use std::process::ExitCode;
use std::time::Instant;

use clap::Args;
use stormglass_node::metadata::{Command, Request};
use stormglass_node::world::NodeId;
use stormglass_server::members::status_of;

use super::measure::{Resident, progress};
use super::nodes::{ANSWER, Nodes, leader, wait_for};
use super::table::{Cell, Column, Table, grouped};
use super::{Common, Workplace};
use crate::connection::connect;
use crate::error::Failed;
use crate::load::{Load, Plan};

#[derive(Debug, Args)]
#[command(
    after_help = "Cluster metadata is small, but a cluster may run for years, and each client that changes it must be remembered for a \
    while so that a retried change is applied once. This state is bounded, and the Raft log is truncated after each \
    snapshot.\n\n\
    The experiment makes each change from a new client while the third node is down, and prints a row after every tenth \
    of the changes.\n\n\
    Claim: after the first tenth, neither memory nor disk use grows by more than half, and the third node catches up \
    within a minute.\n\n\
    Example:\n  \
    stormglass experiment changes --changes 10000"
)]
pub(crate) struct Changes {
    /// Number of changes, each from a new client.
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(10..))]
    changes: u64,
    /// Concurrent clients.
    #[arg(long, value_name = "N", default_value_t = 64, value_parser = clap::value_parser!(u64).range(1..=512))]
    at_once: u64,
    #[command(flatten)]
    common: Common,
}

const COLUMNS: &[Column] = &[
    ("changes", "changes", 10),
    ("changes_per_second", "per sec", 9),
    ("resident_bytes", "resident/MiB", 9),
    ("disk_bytes", "disk/MiB", 9),
    ("start_ms", "start/ms", 8),
];

/// Distinct setting names.
const NAMES: u64 = 1_000;

/// Growth below this is noise from the allocator and partly filled logs.
const SLACK_BYTES: u64 = 32 << 20;

pub(super) async fn run(arguments: &Changes, json: bool) -> Result<ExitCode, Failed> {
    let workplace = Workplace::new(&arguments.common)?;
    let mut nodes = Nodes::start(3, &workplace.path)?;
    nodes.found(3, None, 64).await?;
    let first = NodeId(1);
    let away = NodeId(3);
    nodes.kill(away);
    let bar = progress("changes", arguments.changes, json);
    let table = Table::new("Settings are changed, each time by a new client.", COLUMNS, json);
    let mut rows = Vec::new();
    for tenth in 1..=10 {
        let begun = Instant::now();
        let before = arguments.changes * (tenth - 1) / 10;
        let until = arguments.changes * tenth / 10;
        let mut load =
            Load::start(Plan { operations: until - before, ..Plan::default() }, 0..arguments.at_once, |_, turns| {
                let address = nodes.addresses[&first].clone();
                async move {
                    while let Some(turn) = turns.next().await {
                        change(&address, before + turn.number).await;
                    }
                    Ok(())
                }
            });
        load.join().await?;
        bar.set_position(until);
        let rate = (until - before) as f64 / begun.elapsed().as_secs_f64();
        let resident = Resident::of(nodes.process(first))?.now;
        let disk = bytes_in(&workplace.path.join(format!("data-{first}/metadata")))?;
        // Measure while the node is stopped: this is what it must read at startup.
        let begun = Instant::now();
        nodes.kill(first);
        nodes.begin(first, &workplace.path)?;
        wait_for("a node that answers", async || connect(&nodes.addresses[&first]).await.ok()).await?;
        let start = begun.elapsed().as_millis() as u64;
        wait_for("a leader", async || leader(&nodes.addresses).await).await?;
        table.row(&[
            Cell::count(until),
            Cell::count(rate as u64),
            Cell::mib(resident),
            Cell::mib(disk),
            Cell::count(start),
        ]);
        rows.push((resident, disk));
    }
    bar.finish_and_clear();
    let begun = Instant::now();
    let (_, _) = wait_for("a leader", async || leader(&nodes.addresses).await).await?;
    let applied = applied(&nodes, first).await.unwrap_or(u64::MAX);
    nodes.begin(away, &workplace.path)?;
    wait_for("the restarted node", async || self::applied(&nodes, away).await.filter(|found| *found >= applied))
        .await?;
    let one = rows[0];
    let last = rows[rows.len() - 1];
    let is_flat = |before: u64, after: u64| after <= before + before / 2 + SLACK_BYTES;
    let mib = |bytes: u64| bytes as f64 / (1 << 20) as f64;
    let text = format!(
        "After a tenth of {} changes a node had {:.1} MiB resident and {:.1} MiB of metadata on its disk, in \
         the end {:.1} and {:.1}. The node that had missed all of them caught up {:.1} s after its start.",
        grouped(arguments.changes),
        mib(one.0),
        mib(one.1),
        mib(last.0),
        mib(last.1),
        begun.elapsed().as_secs_f64(),
    );
    Ok(table.conclude(is_flat(one.0, last.0) && is_flat(one.1, last.1), &text))
}

/// Makes one change from a new client, retrying until it succeeds.
async fn change(address: &str, number: u64) {
    let name = format!("s{}", number % NAMES);
    let value = Some(number.to_string());
    let set = Request::Change(Command::Set { name, value, expected: None });
    while let Err(_) | Ok(Err(_)) = async {
        let client = connect(address).await?;
        Ok::<_, Failed>(client.admin().timeout(ANSWER).metadata(set.clone()).await)
    }
    .await
    {
        tokio::task::yield_now().await;
    }
}

async fn applied(nodes: &Nodes, node: NodeId) -> Option<u64> {
    let client = connect(&nodes.addresses[&node]).await.ok()?;
    status_of(&client, ANSWER).await.ok().map(|status| status.applied)
}

fn bytes_in(folder: &Path) -> Result<u64, Failed> {
    let failed = |error: std::io::Error| Failed::environment(format!("{}: {error}", folder.display()));
    let mut bytes = 0;
    for entry in std::fs::read_dir(folder).map_err(failed)? {
        // A file may be deleted concurrently.
        bytes += entry.map_err(failed)?.metadata().map_or(0, |metadata| metadata.len());
    }
    Ok(bytes)
}
