//! `experiment hints`: a node is down while many keys are written, and catches up when it returns.
//!
//! ```text
//!   n3 is killed ─▶ writes within the hint limit of n1 and n2 ─▶ n3 returns ─▶ hint replay ─▶ repair finds nothing missing
//!   n3 is killed ─▶ six times as many, over the limit         ─▶ n3 returns ─▶ hint replay, and automatic repair of the rest
//! ```

use std::process::ExitCode;
use std::time::{Duration, Instant};

use bytes::Bytes;
use clap::Args;
use stormglass_node::world::NodeId;

use super::fill::{fill, put};
use super::nodes::{ANSWER, Nodes};
use super::table::{Cell, Column, Table, grouped};
use super::{Common, Workplace};
use crate::arguments::Asked;
use crate::cluster::repair::repair_now;
use crate::connection::{self, connect};
use crate::error::Failed;

#[derive(Debug, Args)]
#[command(
    after_help = "Three nodes hold the same rows. One is killed, keys are written, and it returns. `by hints` counts rows delivered by \
    hinted handoff, and `compared` rows delivered by anti-entropy repair. `seconds` is the time from its restart until it \
    has caught up. Each node can store 12 MB of hints; a hint holds only the key if the node has the row itself.\n\n\
    Claim: hints are sufficient while they fit, and when they overflow the node still catches up automatically.\n\n\
    Example:\n  \
    stormglass experiment hints --missed 100000"
)]
pub(crate) struct Hints {
    /// Keys written during the first outage; the second has six times as many.
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(100_000..=300_000))]
    missed: u64,
    /// Value size.
    #[arg(long, value_name = "BYTES", default_value_t = 200, value_parser = clap::value_parser!(u64).range(1..=1_000_000))]
    value_bytes: u64,
    #[command(flatten)]
    common: Common,
}

const COLUMNS: &[Column] = &[
    ("phase", "phase", 20),
    ("missed", "writes/missed", 8),
    ("by_hints", "by/hints", 8),
    ("compared", "compared", 8),
    ("seconds", "seconds", 8),
    ("left", "left to/heal", 8),
];

/// How long a node may take to catch up.
const LONG: Duration = Duration::from_secs(900);

/// Counters summed over all nodes.
#[derive(Default)]
struct Counted {
    given: u64,
    healed: u64,
    is_waiting: bool,
}

pub(super) async fn run(arguments: &Hints, json: bool) -> Result<ExitCode, Failed> {
    let workplace = Workplace::new(&arguments.common)?;
    let mut nodes = Nodes::start_with(&["--hints", "12MB"], 3, &workplace.path)?;
    nodes.found(3, Some(3), 64).await?;
    let all: Vec<String> = nodes.addresses.values().cloned().collect();
    fill(10_000, arguments.value_bytes, &all, json).await?;
    let asked = Asked { address: all[0].clone(), timeout: ANSWER };

    let table = Table::new("Hinted handoff brings a node up to date after an outage.", COLUMNS, json);
    let mut holds = true;
    let mut told = Vec::new();
    for (phase, count) in [("hints have room", arguments.missed), ("they have not", 6 * arguments.missed)] {
        nodes.kill(NodeId(3));
        let before = counted(&all[..2]).await?;
        put(&all[..2], (0..count).collect(), Bytes::from(vec![b'w'; arguments.value_bytes as usize]), json).await?;
        nodes.begin(NodeId(3), &workplace.path)?;
        let started = Instant::now();
        let after = connection::wait_for(LONG, async || counted(&all).await.ok().filter(|now| !now.is_waiting));
        let after = after.await.ok_or_else(|| Failed::check(format!("n3 has not caught up after {LONG:?}")))?;
        let took = started.elapsed();
        let left = repair_now(&asked, true).await?;
        let given = after.given - before.given;
        let healed = after.healed - before.healed;
        let fits = phase == "hints have room";
        holds &= left.healed_rows == 0 && left.is_equal() && (100 * healed < count) == fits;
        table.row(&[
            Cell::text(phase),
            Cell::count(count),
            Cell::count(given),
            Cell::count(healed),
            Cell::number(took.as_secs_f64(), 1),
            Cell::count(left.healed_rows),
        ]);
        told.push(format!("{} writes within {:.0} s of its return", grouped(count), took.as_secs_f64()));
    }
    let text = format!("n3 got {} and, beyond the hint limit, {}.", told[0], told[1]);
    Ok(table.conclude(holds, &text))
}

async fn counted(nodes: &[String]) -> Result<Counted, Failed> {
    let mut counted = Counted::default();
    for node in nodes {
        for (name, value) in connect(node).await?.admin().timeout(ANSWER).status().await? {
            let number = || value.parse::<u64>().unwrap_or_default();
            match name.as_str() {
                "hints_given" => counted.given += number(),
                "repair_rows_healed" => counted.healed += number(),
                "hints_for" | "partitions_behind" => counted.is_waiting = true,
                _ => {}
            }
        }
    }
    Ok(counted)
}
