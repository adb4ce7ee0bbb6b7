//! `experiment indexes`: builds an index while clients write, and checks query results against the writes.
//!
//! ```text
//!   three processes, full of documents     {"owner": 17, "group": 4, ...}     writers move documents from group to group, at half speed
//!   by-owner exists ─▶ by-group is built ─▶ both are queried                  each result: no missing and no extra documents
//! ```
//!
//! A document written during a query may or may not match. The expected result is known for all others.

use std::process::ExitCode;
use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use clap::Args;
use engine::world::Rng;
use parking_lot::{Mutex, MutexGuard};
use stormglass_node::client::{Client, Row};
use stormglass_node::documents::IndexDefinition;
use stormglass_node::metadata::{Command, Conflict, Keyspace, Kind, Request};

use super::fill::{key, put_each};
use super::nodes::{ANSWER, Nodes, PATIENCE, wait_for};
use super::table::{Cell, Column, Table, grouped};
use super::{Common, Workplace};
use crate::connection::connect;
use crate::error::Failed;
use crate::load::{Load, Plan, Tally, Turns};

const KEYSPACE: &str = "people";

/// Documents that share an owner, and a group.
const OF_OWNER: u64 = 20;

const OF_GROUP: u64 = 50;

/// How long building may take.
const LONG: Duration = Duration::from_secs(900);

#[derive(Debug, Args)]
#[command(
    after_help = "Three nodes are loaded with documents that have an owner and a group, with an index on the owner. While clients move \
    documents between groups at half their peak rate, an index on the group is built and then queried. `wrong` counts \
    documents that a query missed, or returned although they never matched.\n\n\
    Claim: no result is wrong, during the index build or after it.\n\n\
    Example:\n  \
    stormglass experiment indexes --documents 10000"
)]
pub(crate) struct Indexes {
    /// Number of documents.
    #[arg(long, value_name = "N", default_value_t = 50_000, value_parser = clap::value_parser!(u64).range(1_000..=10_000_000))]
    documents: u64,
    /// Number of writing clients.
    #[arg(long, value_name = "N", default_value_t = 32, value_parser = clap::value_parser!(u64).range(1..=1_000))]
    clients: u64,
    #[command(flatten)]
    common: Common,
}

const COLUMNS: &[Column] = &[
    ("phase", "phase", 20),
    ("seconds", "seconds", 8),
    ("writes", "writes", 8),
    ("write_p50_ms", "write/p50 ms", 7),
    ("write_p99_ms", "write/p99 ms", 7),
    ("queries", "queries", 8),
    ("found", "found", 8),
    ("query_p50_ms", "query/p50 ms", 7),
    ("wrong", "wrong", 6),
];

/// A document as its only writer knows it.
#[derive(Debug, Clone, Copy)]
struct Known {
    group: u64,
    /// Writes that were sent, and those that were answered.
    sent: u32,
    answered: u32,
}

impl Known {
    fn rests(self) -> bool {
        self.sent == self.answered
    }
}

struct Shared {
    nodes: Vec<String>,
    documents: Mutex<Vec<Known>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

impl Shared {
    fn groups(&self) -> u64 {
        (lock(&self.documents).len() as u64 / OF_GROUP).max(1)
    }
}

fn document(number: u64, documents: u64, group: u64) -> Bytes {
    let owner = number % (documents / OF_OWNER).max(1);
    let text = "some text that nobody asks for; ".repeat(5);
    format!("{{\"owner\": {owner}, \"group\": {group}, \"text\": \"{text}\"}}").into()
}

async fn client(node: &str) -> Result<Client, Failed> {
    Ok(connect(node).await?.keyspace(KEYSPACE))
}

pub(super) async fn run(arguments: &Indexes, json: bool) -> Result<ExitCode, Failed> {
    let workplace = Workplace::new(&arguments.common)?;
    let nodes = Nodes::start(3, &workplace.path)?;
    nodes.found(3, Some(3), 64).await?;
    let all: Vec<String> = nodes.addresses.values().cloned().collect();
    let change = async |command: Command| -> Result<(), Failed> {
        Ok(connect(&all[0]).await?.admin().timeout(PATIENCE).metadata(Request::Change(command)).await.map(drop)?)
    };
    let keyspace = Keyspace { conflict: Conflict::Linearizable, ..Keyspace::default() };
    change(Command::CreateKeyspaceOfKind { name: KEYSPACE.to_string(), keyspace, kind: Kind::Document }).await?;
    let create = |name: &str, path: &str| {
        let on = IndexDefinition::new(&[path], false, false).expect("the path is valid");
        Command::CreateIndex { keyspace: KEYSPACE.to_string(), name: name.to_string(), on }
    };
    change(create("by-owner", "owner")).await?;

    let count = arguments.documents;
    let groups = (count / OF_GROUP).max(1);
    let known = (0..count).map(|number| Known { group: number % groups, sent: 0, answered: 0 }).collect();
    let shared = Arc::new(Shared { nodes: all.clone(), documents: Mutex::new(known) });
    let first = Arc::new(move |number| document(number, count, number % groups));
    put_each(KEYSPACE, &all, (0..count).collect(), first, json).await?;
    let mut load = Load::start(Plan::default(), 0..arguments.clients, |writer, turns| {
        write(writer, arguments.clients, arguments.common.seed, shared.clone(), turns)
    });

    let table = Table::new("An index is built while clients write.", COLUMNS, json);
    let rate = load.halve_rate().await;
    let mut rng = Rng::from_seed(arguments.common.seed).fork("queries");
    let mut wrong = ask(&table, "one index", "owner", &shared, &load, &mut rng, Until::Seconds(5)).await?;
    change(create("by-group", "group")).await?;
    let started = Instant::now();
    wrong += ask(&table, "another is built", "owner", &shared, &load, &mut rng, Until::Built).await?;
    let built = started.elapsed().as_secs_f64();
    wrong += ask(&table, "both, the new asked", "group", &shared, &load, &mut rng, Until::Seconds(10)).await?;
    load.stop();
    load.join().await?;
    let mut row_bytes = 0;
    let mut entry_bytes = 0;
    for node in &all {
        for state in connect(node).await?.admin().timeout(ANSWER).indexes(KEYSPACE).await? {
            if state.name == "by-group" {
                (row_bytes, entry_bytes) = (row_bytes + state.row_bytes, entry_bytes + state.entry_bytes);
            }
        }
    }
    let text = format!(
        "An index over {} documents was built in {built:.1} s while {} writes per second continued; {}. Its \
         write overhead is {:.0}%, in bytes.",
        grouped(count),
        grouped(rate),
        if wrong == 0 {
            "no answer was wrong".to_string()
        } else {
            format!("{wrong} documents were MISSED, or did not belong")
        },
        100.0 * entry_bytes as f64 / row_bytes.max(1) as f64,
    );
    Ok(table.conclude(wrong == 0, &text))
}

/// Moves this writer's documents to other groups.
async fn write(writer: u64, writers: u64, seed: u64, shared: Arc<Shared>, turns: Arc<Turns>) -> Result<(), Failed> {
    let mut rng = Rng::from_seed(seed).fork(&format!("writer {writer}"));
    let count = lock(&shared.documents).len() as u64;
    let groups = shared.groups();
    let client = client(&shared.nodes[writer as usize % shared.nodes.len()]).await?;
    while let Some(turn) = turns.next().await {
        let number = (rng.below(count) / writers * writers + writer).min(count - 1);
        if number % writers != writer {
            continue;
        }
        let group = rng.below(groups);
        lock(&shared.documents)[number as usize].sent += 1;
        client.put(key(number), document(number, count, group)).timeout(PATIENCE).await?;
        {
            let known = &mut lock(&shared.documents)[number as usize];
            (known.answered, known.group) = (known.answered + 1, group);
        }
        turns.end(turn, &Ok(())).await;
    }
    Ok(())
}

/// When to stop querying.
#[derive(Clone, Copy, PartialEq)]
enum Until {
    Seconds(u64),
    /// Every node has built all indexes.
    Built,
}

/// Runs queries in sequence and prints a row. Returns the number of missing or extra documents.
async fn ask(
    table: &Table<'_>,
    phase: &str,
    path: &str,
    shared: &Shared,
    load: &Load<()>,
    rng: &mut Rng,
    until: Until,
) -> Result<u64, Failed> {
    let client = client(&shared.nodes[0]).await?;
    if until != Until::Built {
        wait_for("an index that answers", async || {
            client.query(path).equals(0).limit(1).timeout(ANSWER).page().await.ok()
        })
        .await?;
    }
    load.take_tally();
    let started = Instant::now();
    let mut queries = Tally::default();
    let mut found = 0;
    let mut wrong = 0;
    loop {
        let is_over = match until {
            Until::Seconds(seconds) => started.elapsed() >= Duration::from_secs(seconds),
            Until::Built => is_built(&shared.nodes).await?,
        };
        if is_over {
            break;
        }
        if started.elapsed() > LONG {
            return Err(Failed::check(format!("the index is not built after {LONG:?}")));
        }
        let asked = Instant::now();
        let (count, mistakes) = query(&client, path, shared, rng).await?;
        queries.add(asked.elapsed(), None);
        (found, wrong) = (found + count, wrong + mistakes);
    }
    let writes = load.take_tally();
    table.row(&[
        Cell::text(phase),
        Cell::number(started.elapsed().as_secs_f64(), 1),
        Cell::count(writes.ok),
        Cell::number(writes.millis(0.5), 1),
        Cell::number(writes.millis(0.99), 1),
        Cell::count(queries.ok),
        Cell::count(found),
        Cell::number(queries.millis(0.5), 1),
        Cell::count(wrong),
    ]);
    Ok(wrong)
}

async fn is_built(nodes: &[String]) -> Result<bool, Failed> {
    let mut is_built = true;
    for node in nodes {
        let states = connect(node).await?.admin().timeout(ANSWER).indexes(KEYSPACE).await?;
        is_built &= states.len() == 2 && states.iter().all(|state| state.partitions_to_build == 0);
    }
    Ok(is_built)
}

/// Queries one value. Returns the number of results, and the number of missing or extra documents.
async fn query(client: &Client, path: &str, shared: &Shared, rng: &mut Rng) -> Result<(u64, u64), Failed> {
    let count = lock(&shared.documents).len() as u64;
    let values = if path == "owner" { (count / OF_OWNER).max(1) } else { shared.groups() };
    let value = rng.below(values);
    let matches =
        |number: u64, known: &Known| if path == "owner" { number % values == value } else { known.group == value };
    let before = lock(&shared.documents).clone();
    let mut next = Some(Bytes::new());
    let mut found = vec![false; count as usize];
    while let Some(after) = next {
        let page = client.query(path).equals(value).after(after).timeout(PATIENCE).page().await?;
        for Row { key, .. } in page.rows {
            let number = std::str::from_utf8(&key).ok().and_then(|key| key.trim_start_matches("key").parse().ok());
            let number: usize = number.ok_or_else(|| Failed::check("a query found a key that was never written"))?;
            found[number] = true;
        }
        next = page.next;
    }
    let after = lock(&shared.documents);
    let mut wrong = 0;
    for (number, (before, after)) in before.iter().zip(after.iter()).enumerate() {
        let is_known = path == "owner" || (before.rests() && before.sent == after.sent);
        wrong += u64::from(is_known && matches(number as u64, before) != found[number]);
    }
    Ok((found.iter().filter(|found| **found).count() as u64, wrong))
}
