//! Loads the initial keys of a cluster experiment.
//! It uses enough clients to keep three processes busy, and each writes every Nth key.

use std::sync::Arc;

use bytes::Bytes;
use stormglass_node::coordinator::Level;

use super::measure::progress;
use super::nodes::PATIENCE;
use crate::connection::connect;
use crate::error::Failed;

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
    let bar = progress("fill", keys.len() as u64, json);
    let keys = Arc::new(keys);
    let fillers = (0..CLIENTS as usize).map(|filler| {
        let bar = bar.clone();
        let value_of = value_of.clone();
        let keys = keys.clone();
        let node = nodes[filler % nodes.len()].clone();
        tokio::spawn(async move {
            let client = connect(&node).await?.keyspace(keyspace);
            for number in keys.iter().skip(filler).step_by(CLIENTS as usize) {
                client.put(key(*number), value_of(*number)).level(Level::Quorum).timeout(PATIENCE).await?;
                bar.inc(1);
            }
            Ok::<_, Failed>(())
        })
    });
    for filler in fillers.collect::<Vec<_>>() {
        filler.await.map_err(|error| Failed::environment(format!("a client failed: {error}")))??;
    }
    bar.finish_and_clear();
    Ok(())
}
