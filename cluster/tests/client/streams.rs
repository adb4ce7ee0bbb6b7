//! Scans, queries, cells and feeds.
//! Pages are small, so that every stream crosses several.

use std::assert_matches;
use std::time::Duration;

use stormglass_client::cells::{Address, Deleted, Rows, Selection};
use stormglass_client::{Bytes, Comparison, Error, ErrorCode, Event, Row, Start, Stream};

use super::{Nodes, refusal};
use crate::support::PATIENCE;

#[track_caller]
fn keys(rows: Result<Vec<Row>, Error>) -> Vec<Bytes> {
    rows.unwrap().into_iter().map(|row| row.key).collect()
}

#[tokio::test]
async fn scans_and_queries_cross_pages_in_either_order() {
    let nodes = Nodes::start(1);
    let client = nodes.keyspace("--kind document").await;
    nodes.run("keyspace index create k by-age --on age --range");
    for (age, key) in ["a", "b1", "b2", "b3", "b4", "b5", "c"].into_iter().enumerate() {
        client.put(key, format!(r#"{{"age":{age},"name":"{key}"}}"#)).await.unwrap();
    }
    let scan = || client.scan().prefix("b").page_size(2);
    assert_eq!(keys(scan().await), ["b1", "b2", "b3", "b4", "b5"]);
    assert_eq!(keys(scan().descending().limit(3).await), ["b5", "b4", "b3"]);
    assert_eq!(keys(scan().from("b4").until("z").await), ["b4", "b5"]);
    assert_eq!(scan().from("x").await, Ok(Vec::new()));
    assert_eq!(scan().limit(0).await, Ok(Vec::new()));
    assert_eq!(keys(scan().after(scan().page().await.unwrap().next.unwrap()).await), ["b3", "b4", "b5"]);
    assert_eq!(refusal(scan().page_size(0).await), ErrorCode::InvalidRequest);
    assert_eq!(refusal(scan().field("/~").await), ErrorCode::InvalidRequest);

    let query = client.query("age").from(2).until(6).page_size(1);
    assert_eq!(keys(query.filter("name", Comparison::NotEqual, "b3").descending().await), ["b5", "b4", "b2"]);
    assert_eq!(client.query("by-age").equals(6).field("name").await.unwrap()[0].value, r#"{"name":"c"}"#);
    assert_eq!(refusal(client.query("age").equals(1).from(2).await), ErrorCode::InvalidRequest);
    let mut missing = client.query("height").stream();
    assert_eq!(refusal(missing.try_next().await), ErrorCode::IndexNotFound);
    assert_eq!(missing.next().await, None);

    client.put(b"b\xff\xff", "{}").await.unwrap();
    assert_eq!(keys(client.scan().prefix(b"b\xff").await), [&b"b\xff\xff"[..]]);
}

#[tokio::test]
async fn cells_cross_pages_newest_first() {
    let nodes = Nodes::start(1);
    let client = nodes.keyspace("--kind wide --family f:versions=9").await;
    for timestamp in 1..=5 {
        let address = Address { row: "r".into(), family: "f".into(), qualifier: "q".into(), timestamp };
        client.put_cell(&address, "v").await.unwrap();
    }
    let row = client.cells(Selection { limit: 2, ..Selection::of(&Rows::One("r".into()), &[]) });
    let timestamps: Vec<u64> = row.clone().await.unwrap().iter().map(|cell| cell.address.timestamp).collect();
    assert_eq!(timestamps, [5, 4, 3, 2, 1]);
    client.delete_cells(&Deleted::Row("r".into())).await.unwrap();
    assert_eq!(row.await, Ok(Vec::new()));

    nodes.run("keyspace create plain --replication 1");
    for name in ["", "plain"] {
        let deleted = client.keyspace(name).delete_cells(&Deleted::Row("r".into())).await;
        assert_eq!(refusal(deleted), ErrorCode::UnsupportedOperation);
    }
}

/// Skips errors and other events. It often stops waiting, which must lose nothing.
async fn wait_for_change(events: &mut Stream<Event>, key: &str) {
    let waiting = async {
        loop {
            if let Ok(event) = tokio::time::timeout(Duration::from_millis(1), events.next()).await
                && matches!(event.unwrap(), Ok(Event::Change(change)) if change.key == key)
            {
                return;
            }
        }
    };
    tokio::time::timeout(PATIENCE, waiting).await.unwrap();
}

#[tokio::test]
async fn a_feed_continues_after_an_outage_and_resumes_at_a_cursor() {
    let mut nodes = Nodes::start(1);
    let client = nodes.keyspace("--conflict linearizable").await;
    let mut disabled = client.watch(Start::Now).stream();
    assert_eq!(refusal(disabled.try_next().await), ErrorCode::InvalidState);
    assert!(disabled.next().await.is_none());

    client.put("old", "v").await.unwrap();
    nodes.run("keyspace feed enable k");
    let mut rows = client.watch(Start::AllRows).stream();
    assert_matches!(rows.try_next().await, Ok(Some(Event::Row(row))) if row.key == "old");
    let Ok(Some(Event::Cursor(cursor))) = rows.try_next().await else { panic!("a cursor follows the rows") };
    client.put("new", "v").await.unwrap();
    wait_for_change(&mut rows, "new").await;

    nodes.servers.remove(0).kill();
    let mut resumed = client.watch(Start::After(cursor)).timeout(Duration::from_secs(1)).stream();
    assert_eq!(refusal(resumed.try_next().await), ErrorCode::Timeout);
    nodes.servers.push(nodes.files.serve(1));
    wait_for_change(&mut resumed, "new").await;
}
