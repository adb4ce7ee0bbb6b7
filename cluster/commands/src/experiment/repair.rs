//! `experiment repair`: a node misses a few writes among many keys, and repair sends it those and little else.
//!
//! ```text
//!   three processes with the same rows     repair: nothing to fix        and the cost of background repair
//!   n3 is killed ─▶ one key in a thousand is written ─▶ the others restart ─▶ n3 returns ─▶ repair: rows fixed, bytes sent
//! ```

use std::process::ExitCode;
use std::time::{Duration, Instant};

use bytes::Bytes;
use clap::Args;
use engine::quantity::format_bytes;
use stormglass_node::world::NodeId;
use stormglass_server::members::status_of;

use super::fill::{fill, put};
use super::measure::processor_time;
use super::nodes::{ANSWER, Nodes, wait_for};
use super::table::{Cell, Column, Table, grouped};
use super::{Common, Workplace};
use crate::arguments::Asked;
use crate::cluster::repair::{Totals, repair_now};
use crate::connection::connect;
use crate::error::Failed;

#[derive(Debug, Args)]
#[command(
    after_help = "Three nodes hold the same rows. One is killed, some keys are written, and it returns. The others keep no hints and \
    have restarted, so the missed writes can be found only by comparing Merkle trees. `full copy` is the cost of sending \
    every row to the other replicas.\n\n\
    `core` is the CPU share that the busiest node uses for background repair when there are no client requests.\n\n\
    Claim: exactly the missed rows are repaired, less than 1/50 of a full copy is sent, and a node with nothing to repair \
    uses less than 1% of a core.\n\n\
    Example:\n  \
    stormglass experiment repair --quiet 10"
)]
pub(crate) struct Repair {
    /// Number of keys.
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1_000..=100_000_000))]
    keys: u64,
    /// One key in N is written while a node is down.
    #[arg(long, value_name = "N", default_value_t = 1_000, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    missed_one_in: u64,
    /// Value size.
    #[arg(long, value_name = "BYTES", default_value_t = 200, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    value_bytes: u64,
    /// How long to measure the idle nodes.
    #[arg(long, value_name = "SECONDS", default_value_t = 30, value_parser = clap::value_parser!(u64).range(1..=3_600))]
    quiet: u64,
    #[command(flatten)]
    common: Common,
}

const COLUMNS: &[Column] = &[
    ("phase", "phase", 20),
    ("seconds", "seconds", 8),
    ("healed", "rows/healed", 8),
    ("sent", "sent", 10),
    ("full_copy", "full copy", 10),
    ("core", "core", 6),
];

/// Repair skips rows from the last few seconds, and messages to a dead node are still delivered if it returns soon.
const ON_THEIR_WAY: Duration = Duration::from_secs(5);

pub(super) async fn run(arguments: &Repair, json: bool) -> Result<ExitCode, Failed> {
    let workplace = Workplace::new(&arguments.common)?;
    let mut nodes = Nodes::start_with(&["--hints", "0"], 3, &workplace.path)?;
    let addresses = nodes.addresses.clone();
    nodes.found(3, Some(3), 64).await?;
    let all: Vec<String> = addresses.values().cloned().collect();
    fill(arguments.keys, arguments.value_bytes, &all, json).await?;
    let asked = Asked { address: all[0].clone(), timeout: ANSWER };

    let table = Table::new("Anti-entropy repair sends only the rows that a node has missed.", COLUMNS, json);
    let compare = async |phase: &str| -> Result<Totals, Failed> {
        let started = Instant::now();
        let totals = repair_now(&asked, true).await?;
        tell(&table, phase, started.elapsed(), Some(&totals), None);
        Ok(totals)
    };
    tokio::time::sleep(ON_THEIR_WAY).await;
    let calm = compare("all is equal").await?;
    let before: Vec<Duration> =
        addresses.keys().map(|node| processor_time(nodes.process(*node))).collect::<Result<_, _>>()?;
    let quiet = Duration::from_secs(arguments.quiet);
    tokio::time::sleep(quiet).await;
    let mut core = 0.0_f64;
    for (node, before) in addresses.keys().zip(before) {
        let took = processor_time(nodes.process(*node))?.saturating_sub(before);
        core = core.max(took.as_secs_f64() / quiet.as_secs_f64());
    }
    tell(&table, "idle", quiet, None, Some(core));

    nodes.kill(NodeId(3));
    let missed: Vec<u64> = (0..arguments.keys).step_by(arguments.missed_one_in as usize).collect();
    let count = missed.len() as u64;
    put(&all[..2], missed, Bytes::from(vec![b'w'; arguments.value_bytes as usize]), json).await?;
    tokio::time::sleep(ON_THEIR_WAY).await;
    // Even without hints, they track the partitions in which n3 missed writes, until they restart.
    for node in [1, 2].map(NodeId) {
        nodes.kill(node);
        nodes.begin(node, &workplace.path)?;
    }
    nodes.begin(NodeId(3), &workplace.path)?;
    wait_for("n3 after its restart", async || {
        let status = status_of(&connect(&all[2]).await.ok()?, ANSWER).await.ok()?;
        status.leader.map(drop)
    })
    .await?;
    let healed = compare("n3 missed some").await?;
    let again = compare("once more").await?;

    let holds = calm.healed_rows + again.healed_rows == 0
        && healed.healed_rows == count
        && healed.full_copy_bytes >= 50 * healed.sent_bytes
        && core < 0.01
        && [&calm, &healed, &again].iter().all(|totals| totals.is_equal());
    let text = format!(
        "{} of {} rows that n3 had missed were healed, for 1/{} of the traffic of a full copy; a node with \
         nothing to heal takes {:.2}% of a core.",
        grouped(healed.healed_rows),
        grouped(count),
        healed.full_copy_bytes / healed.sent_bytes.max(1),
        core * 100.0,
    );
    Ok(table.conclude(holds, &text))
}

fn tell(table: &Table, phase: &str, took: Duration, totals: Option<&Totals>, core: Option<f64>) {
    let bytes =
        |part: fn(&Totals) -> u64| totals.map_or(Cell::text(""), |totals| Cell::text(format_bytes(part(totals))));
    table.row(&[
        Cell::text(phase),
        Cell::number(took.as_secs_f64(), 1),
        totals.map_or(Cell::text(""), |totals| Cell::count(totals.healed_rows)),
        bytes(|totals| totals.sent_bytes),
        bytes(|totals| totals.full_copy_bytes),
        core.map_or(Cell::text(""), |core| Cell::percent(core, 2)),
    ]);
}
