//! `experiment cells`: the read cost of a wide keyspace, the space that retention frees, and how row keys spread over partitions.
//!
//! ```text
//!   row        readings: 4 columns of 20 short cells │ notes: 20 long ones
//!   read       latest of a column ─ a family ─ the row ─ a family of 100 rows ─ 100 rows      cells looked at, blocks, bytes
//!   retention  keep 2 of 20                                                                   disk before and after
//!   row keys   1797944600 …  │  07-1797944600 …       in 16 ordered ranges                    the busiest partition's share
//! ```

use std::process::ExitCode;
use std::time::{Duration, Instant};

use bytes::Bytes;
use clap::Args;
use engine::Options;
use engine::quantity::format_bytes;
use engine::world::Rng;
use stormglass_node::cells::{Address, Column, Family, Layout, Rows, Selection};
use stormglass_node::client::Client;
use stormglass_node::metadata::{Command, Keyspace, Kind, Request};
use stormglass_node::wire::CellsCost;
use stormglass_node::world::NodeId;

use super::measure::progress;
use super::nodes::{ANSWER, Nodes, PATIENCE, wait_for};
use super::table::{Cell, Table, grouped};
use super::{Common, Workplace};
use crate::connection::connect;
use crate::error::Failed;
use crate::load::{Load, Plan};

#[derive(Debug, Args)]
#[command(
    after_help = "One node holds rows with 4 columns of 20 short cells in the family `readings`, and 20 long cells in `notes`. `blocks` \
    is the number of 4 KiB blocks that a read accessed, including index blocks, averaged over 200 reads.\n\n\
    Claim: reading the latest cell of a column, or one family, does not pay for neighboring data; retention frees disk \
    space; and row keys that start with a timestamp all go to one partition, unless they get a two-digit hash prefix.\n\n\
    Example:\n  \
    stormglass experiment cells --cells 100000"
)]
pub(crate) struct Cells {
    /// Number of cells to store.
    #[arg(long, value_name = "N", default_value_t = 200_000, value_parser = clap::value_parser!(u64).range(10_000..=1_000_000_000))]
    cells: u64,
    #[command(flatten)]
    common: Common,
}

/// Concurrent writers.
const CLIENTS: u64 = 256;

/// Cells of a row: columns of readings, versions of each, and notes.
const COLUMNS: u64 = 4;

const VERSIONS: u64 = 20;

const IN_ROW: u64 = COLUMNS * VERSIONS + VERSIONS;

/// The value of a reading, and the size of a note.
const READING: &[u8] = b"21.4 C, no wind";

const NOTE_BYTES: usize = 400;

const READS: u64 = 200;

const SCANNED: u64 = 100;

const RANGES: u64 = 16;

const KEYSPACE: &str = "metrics";

fn row(number: u64) -> Bytes {
    format!("station-{number:09}").into()
}

/// Incompressible data.
fn note(number: u64) -> Bytes {
    let mut rng = Rng::from_seed(number);
    (0..NOTE_BYTES.div_ceil(8)).flat_map(|_| rng.next_u64().to_le_bytes()).collect::<Vec<u8>>().into()
}

/// The cell with this number.
fn cell(number: u64) -> (Address, Bytes) {
    let row = row(number / IN_ROW);
    let within = number % IN_ROW;
    let column = within / VERSIONS;
    let version = within % VERSIONS;
    let timestamp = 1_797_944_600_000_000 + version * 60_000_000;
    let (family, qualifier, value) = if column < COLUMNS {
        ("readings", format!("sensor-{column}"), Bytes::from_static(READING))
    } else {
        ("notes", "log".to_string(), note(number))
    };
    (Address { row, family: family.to_string(), qualifier: qualifier.into(), timestamp }, value)
}

pub(super) async fn run(arguments: &Cells, json: bool) -> Result<ExitCode, Failed> {
    let workplace = Workplace::new(&arguments.common)?;
    let mut nodes = Nodes::start(1, &workplace.path)?;
    // Small memtables put nearly all data in tables, as in a much larger database.
    nodes.stop(NodeId(1))?;
    nodes.configure(NodeId(1), &workplace.path, "memtable_bytes: 4194304\n")?;
    nodes.begin(NodeId(1), &workplace.path)?;
    nodes.found(1, Some(1), 64).await?;
    let address = nodes.addresses[&NodeId(1)].clone();
    let families = |versions| {
        let family = Family { versions, age_micros: None };
        ["readings", "notes"].map(|name| (name.to_string(), family)).into()
    };
    let rows = arguments.cells / IN_ROW;
    let splits = (1..RANGES).map(|range| String::from_utf8_lossy(&row(rows * range / RANGES)).into_owned());
    make(&address, KEYSPACE, Layout { families: families(None), splits: splits.collect() }).await?;
    let began = Instant::now();
    write(&address, KEYSPACE, rows * IN_ROW, json, cell).await?;
    let took = began.elapsed().as_secs_f64();
    // Memtable reads cost no blocks and new tables overlap, so compact and restart to measure a settled tree.
    let (client, before) = begin_again(&mut nodes, &workplace).await?;

    let about = format!(
        "{} cells in {} rows, written at {} per second.",
        grouped(rows * IN_ROW),
        grouped(rows),
        grouped((rows as f64 * IN_ROW as f64 / took) as u64)
    );
    let columns = &[
        ("read", "read", 34),
        ("cells", "cells", 7),
        ("looked_at", "examined", 10),
        ("blocks", "blocks", 8),
        ("bytes", "bytes/sent", 9),
    ];
    let table = Table::new(&about, columns, json);
    let readings = |qualifier: Option<&str>| Column {
        family: "readings".to_string(),
        qualifier: qualifier.map(|qualifier| Bytes::from(qualifier.to_string())),
    };
    let [one, latest, family, whole] = [
        ("the latest cell of a column", 1, vec![readings(Some("sensor-2"))]),
        ("the latest of each reading", 1, vec![readings(None)]),
        ("all readings of a row", 0, vec![readings(None)]),
        ("all of a row", 0, vec![]),
    ]
    .map(|(name, latest, columns)| (name, Selection { latest, ..Selection::of(&Rows::One(row(0)), &columns) }));
    let mut costs = Vec::new();
    for (name, selection) in [one, latest, family, whole] {
        let prefix = Selection::of(&Rows::One(row(0)), &[]).from.len();
        let mut sum = Sum::default();
        for number in 0..READS {
            let of = Selection::of(&Rows::One(row(number * 7_919 % rows)), &[]).from;
            let move_to = |key: &Bytes| Bytes::from([&of[..prefix - 1], &key[prefix - 1..]].concat());
            let selection =
                Selection { from: move_to(&selection.from), until: move_to(&selection.until), ..selection.clone() };
            sum.read(&client, selection).await?;
        }
        costs.push(sum.tell(&table, name, READS));
    }
    for (name, columns) in [("all readings of 100 rows", vec![readings(None)]), ("all of 100 rows", vec![])] {
        let from = rows / 3;
        let mut sum = Sum::default();
        sum.read(&client, Selection::of(&Rows::Between(row(from), row(from + SCANNED)), &columns)).await?;
        costs.push(sum.tell(&table, name, 1));
    }

    change(
        &address,
        Command::AlterFamilies { keyspace: KEYSPACE.to_string(), families: families(Some(2)), at_micros: None },
    )
    .await?;
    let kept = rows * (COLUMNS + 1) * 2;
    let began = Instant::now();
    // Trigger retention now: it runs as part of a repair.
    client.admin().timeout(ANSWER).repair(true).await?;
    while began.elapsed() < PATIENCE * 10 && fact(&client, "cells_reclaimed").await? < rows * IN_ROW - kept {
        tokio::time::sleep(Duration::from_secs(1)).await;
    }
    let reclaimed = began.elapsed();
    let (_, after) = begin_again(&mut nodes, &workplace).await?;

    let [by_time, salted] = [("events", false), ("spread", true)].map(|(name, is_salted)| (name, is_salted));
    let mut shares = Vec::new();
    for (name, is_salted) in [by_time, salted] {
        shares.push(busiest(&address, name, is_salted, json).await?);
    }
    let holds = costs[0].blocks * 3 < costs[3].blocks * 2
        && costs[4].blocks < costs[5].blocks
        && after <= before / 4
        && shares[0] > 0.9
        && shares[1] < 0.2;
    let text = format!(
        "The latest cell of a column takes {:.1} blocks, a whole row {:.1}. Retention dropped {} of {} cells, and the disk holds {} instead of {}, {:.0} s later. \
         Rows that begin with a time put {:.0}% of all writes into one partition of {RANGES}; with two digits of a hash in front it is {:.0}%.",
        costs[0].blocks as f64 / READS as f64,
        costs[3].blocks as f64 / READS as f64,
        grouped(rows * IN_ROW - kept),
        grouped(rows * IN_ROW),
        format_bytes(after),
        format_bytes(before),
        reclaimed.as_secs_f64(),
        shares[0] * 100.0,
        shares[1] * 100.0,
    );
    Ok(table.conclude(holds, &text))
}

/// The total cost of several reads.
#[derive(Default)]
struct Sum {
    cells: u64,
    bytes: u64,
    cost: CellsCost,
}

impl Sum {
    async fn read(&mut self, client: &Client, selection: Selection) -> Result<(), Failed> {
        let mut next = Some(selection);
        while let Some(selection) = next.take() {
            let page = client.cells(selection.clone()).timeout(PATIENCE).page().await?;
            self.cells += page.cells.len() as u64;
            self.bytes += page.cells.iter().map(|cell| cell.value.len() as u64).sum::<u64>();
            self.cost = page.costs.iter().fold(self.cost, |sum, cost| sum.and(*cost));
            next = page.next.map(|place| selection.after(place));
        }
        Ok(())
    }

    fn tell(&self, table: &Table, name: &str, reads: u64) -> CellsCost {
        let each = |count: u64| Cell::number(count as f64 / reads as f64, 1);
        table.row(&[
            Cell::text(name),
            each(self.cells),
            each(self.cost.looked_at),
            each(self.cost.blocks),
            each(self.bytes),
        ]);
        self.cost
    }
}

async fn change(address: &str, command: Command) -> Result<(), Failed> {
    connect(address).await?.admin().timeout(PATIENCE).metadata(Request::Change(command)).await?;
    Ok(())
}

async fn make(address: &str, name: &str, layout: Layout) -> Result<(), Failed> {
    let keyspace = Keyspace { replication: 1, ..Keyspace::default() };
    let name = name.to_string();
    let kind = Kind::Wide(layout);
    change(address, Command::CreateKeyspaceOfKind { name, keyspace, kind }).await
}

/// Writes cells by their numbers, with many clients at once.
async fn write(
    address: &str,
    keyspace: &str,
    cells: u64,
    json: bool,
    cell: impl Fn(u64) -> (Address, Bytes) + Copy + Send + 'static,
) -> Result<(), Failed> {
    let rows = cells.div_ceil(IN_ROW);
    let plan = Plan { operations: rows, progress: progress("write", rows, json), ..Plan::default() };
    let mut load = Load::start(plan, 0..CLIENTS, |_, turns| {
        let address = address.to_string();
        let keyspace = keyspace.to_string();
        async move {
            let client = connect(&address).await?.keyspace(&keyspace);
            // Each row has one writer, which writes the older cells first.
            while let Some(turn) = turns.next().await {
                let first = turn.number * IN_ROW;
                for number in first..cells.min(first + IN_ROW) {
                    let (address, value) = cell(number);
                    client.put_cell(&address, value).timeout(PATIENCE).await?;
                }
                turns.end(turn, &Ok(())).await;
            }
            Ok(())
        }
    });
    load.join().await.map(drop)
}

/// Stops the node, compacts it into one level and restarts it. Returns a client and the size of the tables.
async fn begin_again(nodes: &mut Nodes, workplace: &Workplace) -> Result<(Client, u64), Failed> {
    let node = NodeId(1);
    let data = workplace.path.join("data-n1");
    nodes.stop(node)?;
    let merged = tokio::task::spawn_blocking(move || {
        let engine = super::open(&data, Options::default())?;
        engine.compact()?;
        Ok::<_, Failed>(engine.close()?)
    });
    merged.await.map_err(|error| Failed::environment(format!("the engine failed: {error}")))??;
    nodes.begin(node, &workplace.path)?;
    let address = nodes.addresses[&node].clone();
    let client = wait_for("the node after its restart", async || {
        let client = connect(&address).await.ok()?.keyspace(KEYSPACE);
        client.cells(Selection::of(&Rows::One(row(0)), &[])).timeout(ANSWER).page().await.ok().map(|_| client)
    })
    .await?;
    let bytes = fact(&client, "data_bytes").await?;
    Ok((client, bytes))
}

async fn fact(client: &Client, name: &str) -> Result<u64, Failed> {
    let facts = client.admin().timeout(ANSWER).status().await?;
    let count = facts.iter().find(|(known, _)| known == name).and_then(|(_, count)| count.parse().ok());
    count.ok_or_else(|| Failed::environment(format!("the node does not report its {name}")))
}

/// Writes rows whose keys start with a timestamp or with a two-digit hash prefix, and returns the busiest partition's share.
async fn busiest(address: &str, keyspace: &str, is_salted: bool, json: bool) -> Result<f64, Failed> {
    let families = [("f".to_string(), Family::default())].into();
    // Split points over the seconds of a year, or over the two-digit prefixes.
    let split = |place: u64| match is_salted {
        true => format!("{:02}", place * 100 / RANGES),
        false => format!("{}", 1_797_000_000 + place * 31_536_000 / RANGES),
    };
    make(address, keyspace, Layout { families, splits: (1..RANGES).map(split).collect() }).await?;
    let event = move |number: u64| {
        let time = format!("{}.{:03}", 1_797_944_600 + number / 1_000, number % 1_000);
        let salt = crc32fast::hash(time.as_bytes()) % 100;
        let row = if is_salted { format!("{salt:02}-{time}") } else { time };
        let address = Address { row: row.into(), family: "f".to_string(), qualifier: Bytes::new(), timestamp: 1 };
        (address, Bytes::from_static(b"event"))
    };
    write(address, keyspace, 20_000, json, event).await?;
    let hot = connect(address).await?.admin().timeout(ANSWER).hot().await?;
    let counts = hot.most.iter().filter(|count| count.keyspace == keyspace && count.key.is_none());
    let counts: Vec<u64> = counts.map(|count| count.writes).collect();
    Ok(counts.iter().copied().max().unwrap_or(0) as f64 / counts.iter().sum::<u64>().max(1) as f64)
}
