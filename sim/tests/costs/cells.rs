//! A page that resumes a column with a version limit checks its cells against the keys of that column.

use std::ops::Range;

use cluster::cells::Family;
use stormglass_client::Client;
use stormglass_client::cells::{Address, Rows, Selection};
use stormglass_runtime::{Simulator, run_sealed};

use super::cluster::{Cluster, Cost};
use super::growth::assert_level;

async fn with_limit(simulator: Simulator, versions: u32) -> Cluster {
    let mut cluster = Cluster::start(simulator, 3, 8).await;
    cluster.create_wide("cells", Family { versions: Some(versions), age_micros: None }).await;
    cluster
}

async fn write(cluster: &Cluster, timestamps: Range<u64>, value_bytes: usize) {
    let put = move |client: Client, number| async move {
        let timestamp = timestamps.start + number;
        let address = Address { row: "r".into(), family: "f".into(), qualifier: "q".into(), timestamp };
        client.keyspace("cells").put_cell(&address, vec![b'x'; value_bytes]).await.unwrap();
    };
    cluster.run(16, timestamps.end - timestamps.start, put).await;
}

/// Reads some pages of the row, and returns the selection of the next.
async fn skip_pages(cluster: &Cluster, pages: u64, limit: u32) -> Selection {
    let mut selection = Selection { limit, ..Selection::of(&Rows::One("r".into()), &[]) };
    for _ in 0..pages {
        let page = cluster.client.keyspace("cells").cells(selection.clone()).page().await.unwrap();
        assert_eq!(page.cells.len(), limit as usize);
        selection = selection.after(page.next.unwrap());
    }
    selection
}

#[test]
fn a_page_far_into_a_column_has_no_evicted_cell() {
    run_sealed(1, async |simulator| {
        let cluster = with_limit(simulator, 1_200).await;
        write(&cluster, 1..1_201, 1).await;
        let rest = skip_pages(&cluster, 2, 550).await;
        write(&cluster, 1_201..1_251, 1).await;
        let cells = cluster.client.keyspace("cells").cells(rest).await.unwrap();
        let timestamps: Vec<u64> = cells.iter().map(|cell| cell.address.timestamp).collect();
        assert_eq!(timestamps, Vec::from_iter((51..=100).rev()));
        assert!(cells.iter().all(|cell| cell.value == "x"));
    });
}

#[test]
fn the_values_of_earlier_pages_are_not_sent_again() {
    async fn cost(simulator: Simulator, scale: u64) -> Cost {
        let cluster = with_limit(simulator, 100).await;
        write(&cluster, 1..4 * scale + 5, 8_000).await;
        let last = skip_pages(&cluster, scale, 4).await;
        let read = |client: Client, _| {
            let last = last.clone();
            async move { assert_eq!(client.keyspace("cells").cells(last).page().await.unwrap().cells.len(), 4) }
        };
        cluster.measure(64, cluster.run(1, 64, read)).await.0
    }
    assert_level(cost, &[(&["allocations"], "the keys of the earlier pages are compared")]);
}

#[test]
fn a_reverse_range_moves_about_as_many_bytes_as_a_forward_one() {
    for (rows, cells_per_row, value_bytes) in [(24, 1, 500_000), (40, 20, 2_000)] {
        run_sealed(1, async move |simulator| {
            let cluster = with_limit(simulator, 100).await;
            let put = move |client: Client, number| async move {
                let row = format!("r{}", number % rows).into();
                let address = Address { row, family: "f".into(), qualifier: "q".into(), timestamp: 1 + number };
                client.keyspace("cells").put_cell(&address, vec![b'x'; value_bytes]).await.unwrap();
            };
            cluster.run(4, rows * cells_per_row, put).await;
            let mut bytes = Vec::new();
            for backwards in [false, true] {
                let read = move |client: Client, _| async move {
                    let range = Selection::of(&Rows::Between("r".into(), "s".into()), &[]);
                    let mut selection = Selection { limit: 100, backwards, ..range };
                    let mut found = 0;
                    loop {
                        let page = client.keyspace("cells").cells(selection.clone()).page().await.unwrap();
                        found += page.cells.len() as u64;
                        let Some(next) = page.next else { break };
                        selection = selection.after(next);
                    }
                    assert_eq!(found, rows * cells_per_row);
                };
                bytes.push(cluster.measure(1, cluster.run(1, 1, read)).await.0[1]);
            }
            assert!(bytes[1] < 1.2 * bytes[0], "{rows} rows, forwards and backwards: {bytes:?}");
        });
    }
}
