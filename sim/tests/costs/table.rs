//! Compares the cost of each request with `table.txt`, which `UPDATE_TESTDATA=1` rewrites.
//!
//! All counts must be equal, except allocations: a compiler or a library may change those a little.

use std::fmt::Write;
use std::path::Path;

use stormglass_runtime::{Simulator, run_sealed};

use super::cluster::{COUNTS, Cluster, ROUND_TRIP_MICROS};
use super::items::{self, Items};
use super::operations::{self, KEYS, Operation};

const HEADER: &str = "\
# The cost of one request, summed over three nodes with 8 partitions, at quorum, with values of 100 bytes.
# rounds: the latency in round trips, the client's included. sent, written: bytes on links and disks. clocks: reads of a clock.
# DynamoDB's requests begin at a node's endpoint, and so lack the exchange with the client.
";

const ALLOCATIONS_TOLERANCE: f64 = 0.1;

async fn table(simulator: Simulator) -> String {
    let mut cluster = Cluster::start(simulator, 3, 8).await;
    operations::prepare(&mut cluster).await;
    let mut text = HEADER.to_string();
    write!(text, "{:<24}{:>8}{:>8}", "request", "clients", "rounds").unwrap();
    COUNTS.iter().for_each(|count| write!(text, "{count:>12}").unwrap());
    let mut sent = 0;
    for (name, operation) in operations::ALL {
        for clients in [1, 64] {
            // A page of a feed is as much work as hundreds of other requests.
            let count = if operation == Operation::FeedPage { clients } else { KEYS.min(64 * clients) };
            let requests = cluster.run(clients, count, |client, number| operation.run(client, sent + number));
            text += &row(&cluster, name, (clients, count), requests).await;
            sent += KEYS;
        }
    }
    let items = Items::prepare(&cluster).await;
    for (name, request) in items::ALL {
        for clients in [1, 64] {
            let count = KEYS.min(64 * clients);
            let requests = cluster.run(clients, count, |_, number| items.clone().send(request(number)));
            text += &row(&cluster, name, (clients, count), requests).await;
        }
    }
    text + "\n"
}

async fn row(
    cluster: &Cluster,
    name: &str,
    (clients, count): (u64, u64),
    requests: impl Future<Output = ()>,
) -> String {
    let (cost, took_micros) = cluster.measure(count, requests).await;
    let rounds = (took_micros * clients) as f64 / (count * ROUND_TRIP_MICROS) as f64;
    let mut row = format!("\n{name:<24}{clients:>8}{rounds:>8.1}");
    for count in cost {
        write!(row, "{count:>12.*}", if count < 100.0 { 2 } else { 0 }).unwrap();
    }
    row
}

fn is_same(found: &str, expected: &str) -> bool {
    let [found, expected] = [found, expected].map(|line| line.split_whitespace().rev().collect::<Vec<_>>());
    let allocations = COUNTS.iter().rev().position(|count| *count == "allocations").unwrap();
    let is_near = |found: &str, expected: &str| match (found.parse::<f64>(), expected.parse::<f64>()) {
        (Ok(found), Ok(expected)) => (found - expected).abs() <= ALLOCATIONS_TOLERANCE * expected,
        _ => false,
    };
    let mut cells = found.iter().zip(&expected).enumerate();
    found.len() == expected.len()
        && cells
            .all(|(place, (found, expected))| found == expected || (place == allocations && is_near(found, expected)))
}

#[test]
fn each_request_costs_what_the_table_says() {
    let found = run_sealed(1, table).value;
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/costs/table.txt");
    if std::env::var_os("UPDATE_TESTDATA").is_some() {
        std::fs::write(&path, &found).unwrap();
    }
    let expected = std::fs::read_to_string(&path).unwrap();
    assert_eq!(found.lines().count(), expected.lines().count());
    let changed = found.lines().zip(expected.lines()).filter(|(found, expected)| !is_same(found, expected));
    let changes: Vec<String> = changed.map(|(found, expected)| format!("-{expected}\n+{found}\n")).collect();
    assert!(changes.is_empty(), "costs have changed; UPDATE_TESTDATA=1 accepts that\n{}", changes.concat());
}
