//! Removes the backups before the oldest kept one from the store: markers, then chunks, then indexes.
//! The newest complete backup that is not degraded stays, even if it is older. So do later parts without a `.degraded` marker,
//! which may still complete its successor. That includes those of an interrupted pruning, until there is a successor.
//!
//! A part stops counting before it loses a chunk, and its index reminds the next attempt of an interrupted one. No lock is needed:
//!
//! - A chunk goes only if no remaining index names it, and its origin is before the oldest kept backup.
//! - An upload names new chunks after its own backup. It reuses only those of its node's last finished part or a later one, which remain.
//!   So a removed name is not used again, and a delete that arrives late does no harm.
//! - A member prunes only its own parts, and those of former members. A node that returns has a new disk, and reuses nothing.

use std::collections::BTreeSet;

use futures_util::future::try_join_all;
use stormglass_world::NodeId;

use super::catalog::{Catalog, Part};
use super::error::Error;
use super::index::Index;
use super::store::{CONCURRENCY, Store};

/// `catalog` is that of one cluster.
pub(crate) async fn prune(store: &dyn Store, catalog: &Catalog, node: NodeId, keep: usize) -> Result<(), Error> {
    let complete = catalog.complete();
    let Some(oldest) = complete.get(complete.len().saturating_sub(keep)) else { return Ok(()) };
    let sound = complete.iter().rfind(|backup| !backup.is_degraded()).map(|backup| backup.number);
    let last_done = catalog.last_done(node).map_or(0, |part| part.number);
    remove_before(store, catalog, node, oldest.number.min(last_done), sound).await?;

    let Some(own) = oldest.parts.get(&node) else { return Ok(()) };
    let older = catalog.parts.iter().filter(|part| is_expired(part, oldest.number, sound));
    let absent: BTreeSet<NodeId> =
        older.map(|part| part.node).filter(|node| !oldest.parts.contains_key(node)).collect();
    if !absent.is_empty() {
        for former in absent.difference(&Index::read(store, own).await?.excluded) {
            remove_before(store, catalog, *former, oldest.number, sound).await?;
        }
    }
    Ok(())
}

/// `sound` is the number of the newest complete backup that is not degraded.
fn is_expired(part: &Part, horizon: u32, sound: Option<u32>) -> bool {
    part.number < horizon && (part.is_degraded || sound.is_none_or(|sound| part.number < sound))
}

async fn remove_before(
    store: &dyn Store,
    catalog: &Catalog,
    node: NodeId,
    horizon: u32,
    sound: Option<u32>,
) -> Result<(), Error> {
    let (expired, kept): (Vec<&Part>, Vec<&Part>) =
        catalog.parts_of(node).partition(|part| is_expired(part, horizon, sound));
    let Some(first) = expired.first() else { return Ok(()) };
    let listed = store.list(&first.chunk_prefix()).await?.into_iter().map(|object| object.name);
    let mut unused: BTreeSet<String> =
        listed.filter(|name| first.chunk_origin(name).is_some_and(|origin| origin < horizon)).collect();
    for part in kept {
        for chunk in Index::read(store, part).await?.chunks() {
            unused.remove(&chunk.name(part));
        }
    }
    let chunks = unused.len();
    delete(store, expired.iter().map(|part| part.marker_name()).collect()).await?;
    delete(store, unused.into_iter().collect()).await?;
    delete(store, expired.iter().map(|part| part.index_name()).collect()).await?;
    let numbers = expired.iter().map(|part| part.number.to_string()).collect::<Vec<_>>().join(", ");
    tracing::info!("the part of {node} in backup {numbers} is removed from the backup store, with {chunks} chunks");
    Ok(())
}

async fn delete(store: &dyn Store, names: Vec<String>) -> Result<(), Error> {
    for group in names.chunks(CONCURRENCY) {
        try_join_all(group.iter().map(|name| store.delete(name))).await?;
    }
    Ok(())
}
