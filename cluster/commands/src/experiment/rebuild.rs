//! `experiment rebuild`: how the time and memory of a rebuild depend on the number of keyspaces and on the amount of data.
//!
//! ```text
//!   three nodes get the rows ─▶ n3 is killed and its directory deleted ─▶ n3 starts ─▶ it serves again ─▶ its rows are counted
//! ```

use std::ops::Bound;
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use bytes::Bytes;
use clap::Args;
use engine::world::real::RealWorld;
use engine::{Db, Direction, Options};
use stormglass_node::coordinator::Level;
use stormglass_node::metadata::{Command, Keyspace};
use stormglass_node::world::NodeId;

use super::fill::{fill, key};
use super::measure::Resident;
use super::nodes::{ANSWER, Nodes, PATIENCE};
use super::table::{Cell, Column, Table};
use super::{Common, Workplace};
use crate::arguments::Asked;
use crate::connection::{commit, connect, wait_for};
use crate::error::Failed;

#[derive(Debug, Args)]
#[command(
    after_help = "Each row is a new cluster of three nodes, one of which restarts with an empty directory. `seconds` is from that start \
    until it serves; `copying` leaves out the time until the cluster has accepted its disk. Its engine has 4 MiB of memory, so \
    that both of the larger data sets exceed its buffers.\n\n\
    Claim: many nearly empty keyspaces take at most twice as long as the same rows in one, and ten times the data takes at most twelve \
    times as long in at most one and a half times the memory.\n\nExample:\n  stormglass experiment rebuild --keyspaces 50 --keys 20000"
)]
pub(crate) struct Rebuild {
    /// Number of keyspaces in the second run; each has four keys.
    #[arg(long, value_name = "N", default_value_t = 500, value_parser = clap::value_parser!(u64).range(2..=5_000))]
    keyspaces: u64,
    /// Number of keys in the third run; the fourth has ten times as many.
    #[arg(long, value_name = "N", default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1..=10_000_000))]
    keys: u64,
    #[command(flatten)]
    common: Common,
}

const COLUMNS: &[Column] = &[
    ("keyspaces", "keyspaces", 9),
    ("keys", "keys", 10),
    ("seconds", "seconds", 8),
    ("copying_seconds", "copying", 8),
    ("resident_mib", "peak/MiB", 8),
    ("missing", "rows/missing", 8),
];

const KEYS_PER_KEYSPACE: u64 = 4;

const VALUE_BYTES: u64 = 200;

const REBUILT: NodeId = NodeId(3);

/// How long a rebuild may take.
const LONG: Duration = Duration::from_secs(3_600);

struct Measured {
    seconds: f64,
    copying_seconds: f64,
    resident: u64,
    missing: u64,
}

pub(super) async fn run(arguments: &Rebuild, json: bool) -> Result<ExitCode, Failed> {
    let workplace = Workplace::new(&arguments.common)?;
    let few = arguments.keyspaces * KEYS_PER_KEYSPACE;
    let table = Table::new("A node that has lost its disk is rebuilt from two others.", COLUMNS, json);
    let mut rows = Vec::new();
    for (keyspaces, keys) in [(1, few), (arguments.keyspaces, few), (1, arguments.keys), (1, 10 * arguments.keys)] {
        let row = measure(&workplace.path.join(format!("cluster-{}", rows.len() + 1)), keyspaces, keys, json).await?;
        table.row(&[
            Cell::count(keyspaces),
            Cell::count(keys),
            Cell::number(row.seconds, 2),
            Cell::number(row.copying_seconds, 2),
            Cell::mib(row.resident),
            Cell::count(row.missing),
        ]);
        rows.push(row);
    }
    let spread = rows[1].seconds / rows[0].seconds;
    let larger = rows[3].seconds / rows[2].seconds;
    let memory = rows[3].resident as f64 / rows[2].resident as f64;
    let holds = spread <= 2.0 && larger <= 12.0 && memory <= 1.5 && rows.iter().all(|row| row.missing == 0);
    let text = format!(
        "{} keyspaces took {spread:.1} times as long as one; ten times the data took {larger:.1} times as long, in {memory:.2} times \
         the memory.",
        arguments.keyspaces
    );
    Ok(table.conclude(holds, &text))
}

async fn measure(folder: &Path, keyspaces: u64, keys: u64, json: bool) -> Result<Measured, Failed> {
    let failed = |error: std::io::Error| Failed::environment(format!("{}: {error}", folder.display()));
    std::fs::create_dir(folder).map_err(failed)?;
    let mut nodes = Nodes::start(3, folder)?;
    nodes.found(3, Some(3), 64).await?;
    let all: Vec<String> = nodes.addresses.values().cloned().collect();
    let asked = Asked { address: all[0].clone(), timeout: PATIENCE };
    match keyspaces {
        1 => fill(keys, VALUE_BYTES, &all, json).await?,
        _ => fill_keyspaces(keyspaces, &asked).await?,
    }
    // A leader that is killed would add an election to some rows only.
    let to_first = stormglass_node::metadata::Request::Transfer { to: NodeId(1) };
    drop(connect(&asked.address).await?.admin().timeout(ANSWER).metadata(to_first).await);
    nodes.kill(REBUILT);
    std::fs::remove_dir_all(folder.join(format!("data-{REBUILT}"))).map_err(failed)?;
    nodes.configure(REBUILT, folder, "memory_bytes: 4MiB\nmemtable_bytes: 1MiB\n")?;
    nodes.begin(REBUILT, folder)?;

    let started = Instant::now();
    let client = connect(&asked.address).await?;
    let until_disk_is = async |is_wanted: fn(u64, bool) -> bool| {
        let reached = wait_for(LONG, async || {
            let placement = client.admin().timeout(ANSWER).topology(true).await.ok()?.placement()?;
            let disk = placement.disk(REBUILT).number;
            is_wanted(disk, placement.is_filling(REBUILT, disk)).then(|| started.elapsed().as_secs_f64())
        });
        reached.await.ok_or_else(|| Failed::check(format!("{REBUILT} was not rebuilt within {LONG:?}")))
    };
    let accepted = until_disk_is(|disk, _| disk != 0).await?;
    let seconds = until_disk_is(|_, is_filling| !is_filling).await?;
    let resident = Resident::of(nodes.process(REBUILT))?.most;
    nodes.stop(REBUILT)?;
    let missing = keys.saturating_sub(count_rows(&folder.join(format!("data-{REBUILT}"))).await?);
    Ok(Measured { seconds, copying_seconds: seconds - accepted, resident, missing })
}

/// The rows in the directory of a stopped node, without its own records.
async fn count_rows(data: &Path) -> Result<u64, Failed> {
    let (db, _) = Db::open_read_only(RealWorld::new(), data, Options::default()).await?;
    let snapshot = db.snapshot();
    let mut count = 0;
    let mut rows = db.iterate(
        (Bound::Included(Bytes::from_static(&[0, 0, 0, 1])), Bound::Unbounded),
        Direction::Forward,
        &snapshot,
    )?;
    while rows.next().await?.is_some() {
        count += 1;
    }
    Ok(count)
}

async fn fill_keyspaces(count: u64, asked: &Asked) -> Result<(), Failed> {
    let mut client = connect(&asked.address).await?;
    let value = Bytes::from(vec![b'v'; VALUE_BYTES as usize]);
    for number in 0..count {
        let name = format!("keyspace-{number}");
        let keyspace = Keyspace { replication: 3, ..Keyspace::default() };
        commit(Command::CreateKeyspace { name: name.clone(), keyspace }, asked).await?;
        client = client.keyspace(&name);
        for key in (number * KEYS_PER_KEYSPACE..).take(KEYS_PER_KEYSPACE as usize).map(key) {
            client.put(key, value.clone()).level(Level::All).timeout(PATIENCE).await?;
        }
    }
    Ok(())
}
