//! Loads the initial keys of a cluster experiment.
//! It uses enough clients to keep three processes busy.

use std::sync::Arc;

use bytes::Bytes;
use stormglass_node::coordinator::Level;

use super::measure::progress;
use super::nodes::PATIENCE;
use crate::connection::connect;
use crate::error::Failed;
use crate::load::{Load, Plan};

/// Concurrent clients for loading and for the final reads.
pub(super) const CLIENTS: u64 = 128;

/// The key with this number.
pub(super) fn key(number: u64) -> Bytes {
    format!("key{number:012}").into()
}

/// Puts all keys, through all of these nodes at once.
pub(super) async fn fill(keys: u64, value_bytes: u64, nodes: &[String], json: bool) -> Result<(), Failed> {
    put(nodes, (0..keys).collect(), Bytes::from(vec![b'v'; value_bytes as usize]), json).await
}

/// Puts one value under these keys.
pub(super) async fn put(nodes: &[String], keys: Vec<u64>, value: Bytes, json: bool) -> Result<(), Failed> {
    put_each("", nodes, keys, Arc::new(move |_| value.clone()), json).await
}

/// Maps a key's number to its value.
pub(super) type ValueOf = Arc<dyn Fn(u64) -> Bytes + Send + Sync>;

/// Puts a value of its own under each of these keys of a keyspace.
pub(super) async fn put_each(
    keyspace: &'static str,
    nodes: &[String],
    keys: Vec<u64>,
    value_of: ValueOf,
    json: bool,
) -> Result<(), Failed> {
    let count = keys.len() as u64;
    let plan = Plan { operations: count, progress: progress("fill", count, json), ..Plan::default() };
    let keys = Arc::new(keys);
    let mut load = Load::start(plan, nodes.iter().cycle().take(CLIENTS as usize).cloned(), |node, turns| {
        let value_of = value_of.clone();
        let keys = keys.clone();
        async move {
            let client = connect(&node).await?.keyspace(keyspace);
            while let Some(turn) = turns.next().await {
                let number = keys[turn.number as usize];
                let written = client.put(key(number), value_of(number)).level(Level::Quorum).timeout(PATIENCE).await;
                turns.end(turn, &written).await;
                written?;
            }
            Ok(())
        }
    });
    load.join().await.map(drop)
}
