//! Metadata of any size survives a power failure at any point of a write.
#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "a failed step is a failed test")]

use stormglass_metadata::{Command, Founding, Member, Proposal};
use stormglass_raft::{Body, Entry as LogEntry, Membership};
use stormglass_world::real::RealWorld;

use super::*;

/// Metadata with settings of 60 kB each.
fn metadata(settings: u64) -> Metadata {
    let member = Member { address: "h:1".to_string(), disk: 7, speaks: 1, ..Member::default() };
    let members = [(NodeId(1), member)].into();
    let mut metadata =
        Metadata::found(&Founding { cluster: 7, members, replication: 1, partitions: 1, follows_nodes: false })
            .unwrap();
    for index in 0..settings {
        let name = format!("s{index}");
        let value = Some("v".repeat(60_000));
        let command = Command::Set { name, value, expected: None };
        metadata
            .apply_entry(index + 2, &Proposal { client: 1, sequence: index + 1, since: 1, at_micros: 0, command })
            .unwrap();
    }
    metadata
}

fn snapshot(metadata: &Metadata, index: u64) -> Snapshot {
    let membership = Membership::settled([NodeId(1)], []);
    Snapshot { index, term: 1, membership, data: metadata.encode() }
}

fn entries(indexes: std::ops::Range<u64>, bytes: usize) -> Vec<LogEntry> {
    let entry = |index| LogEntry { index, term: 1, body: Body::Command(vec![b'x'; bytes].into()) };
    indexes.map(entry).collect()
}

/// Everything that a round may write at once.
fn everything(metadata: &mut Metadata, index: u64, log: Vec<LogEntry>) -> Write {
    let snapshot = Some(snapshot(metadata, index));
    let persist = Persist { hard_state: HardState { term: 1, vote: None }, snapshot, entries: Some((index, log)) };
    let identity = Some(Identity { cluster: 7, disk: 7 });
    // A full history is the largest that shares a batch with the snapshot header.
    let history = (index..index + HISTORY_LENGTH).map(|at| ((7, 7), StateHash { index: at, hash: index })).collect();
    Write {
        identity,
        persist: Some(persist),
        documents: Some((metadata.take_changed(), index)),
        acknowledged: None,
        history,
    }
}

/// Reopens a small store after `most` steps of a multi-step write.
async fn interrupted(most: usize) -> (usize, Found) {
    let folder = tempfile::tempdir().unwrap();
    let (mut store, _) = Store::open(AnyWorld::new(RealWorld::new()), folder.path()).await.unwrap();
    let first = everything(&mut metadata(1), 2, entries(3..6, 10));
    store.write(first).await.unwrap();
    let mut large = metadata(200);
    let mut steps = store.steps(everything(&mut large, 201, entries(202..208, 1 << 20)));
    let count = steps.keep(most);
    steps.write(store.db.clone(), Default::default(), Default::default()).await.unwrap();
    store.close().await.unwrap();
    drop(store);
    let (store, found) = Store::open(AnyWorld::new(RealWorld::new()), folder.path()).await.unwrap();
    store.close().await.unwrap();
    (count, found)
}

#[tokio::test]
async fn metadata_longer_than_any_value_of_the_engine_comes_back() {
    let large = metadata(200);
    assert!(large.bytes() > engine::limits::MAX_VALUE_BYTES, "the metadata must exceed the engine's value limit");
    let (count, found) = interrupted(usize::MAX).await;
    assert!(count > 3, "{count} steps");
    assert_eq!((found.metadata.hash(), found.applied), (large.hash(), 201));
    assert_eq!(found.stored.snapshot, snapshot(&large, 201));
    assert_eq!(found.stored.entries.len(), 6);
}

#[tokio::test]
async fn a_write_that_was_interrupted_leaves_what_was_before_or_what_comes() {
    let (count, _) = interrupted(usize::MAX).await;
    let before = metadata(1).hash();
    let after = metadata(200).hash();
    for most in 0..count {
        let (_, found) = interrupted(most).await;
        let is_new = found.stored.snapshot.index == 201;
        let expected = if is_new { (after, 201) } else { (before, 2) };
        assert_eq!((found.metadata.hash(), found.applied), expected, "after {most} of {count} steps");
        assert_eq!(found.history.len() as u64, HISTORY_LENGTH);
        assert!(found.history.iter().all(|(owner, state)| (*owner, state.hash) == ((7, 7), found.applied)));
        assert!(is_new || found.stored.entries.len() == 3, "after {most} steps");
    }
}
