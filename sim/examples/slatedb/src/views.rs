//! Actions that open another view of the database: snapshots, checkpoints, clones, readers, and its files.
//!
//! Each view is compared with the ledger, and with what it must equal.

use std::ops::Bound;
use std::time::Duration;

use slatedb::bytes::Bytes;
use slatedb::config::{CheckpointOptions, CheckpointScope, PutOptions, Ttl, WriteOptions};
use slatedb::{CloneSourceSpec, DbReaderMode, SstReader, WalReader};
use stormglass_harness::{Error, always, setting};
use stormglass_tokio::time::sleep;

use crate::builders::{PATH, transformer};
use crate::maintenance::{flush_memtable, tables};
use crate::node::Node;
use crate::options::is;
use crate::releases;
use crate::rows::{Rows, number, value};

const HOUR: Duration = Duration::from_secs(3_600);

async fn read_all(node: &Node, path: &str, mode: DbReaderMode) -> Result<Rows, Error> {
    let reader = node.builders.reader(path, mode).await?;
    let rows = node.rows_of(&reader).await?;
    reader.close().await?;
    Ok(rows)
}

pub async fn renew_snapshot(node: &Node) -> Result<(), Error> {
    let former = node.snapshot.lock()?.take();
    if let Some((snapshot, rows)) = former {
        always("a snapshot does not change", node.rows_of(&*snapshot).await? == rows);
    }
    let snapshot = releases::snapshot(&node.db()).await?;
    let rows = node.rows_of(&*snapshot).await?;
    *node.snapshot.lock()? = Some((snapshot, rows));
    Ok(())
}

pub async fn renew_checkpoint(node: &Node) -> Result<(), Error> {
    let (db, admin, former) = (node.db(), node.builders.admin(PATH), node.checkpoint.lock()?.take());
    if let Some((DbReaderMode::Checkpoint(id), rows)) = former {
        admin.refresh_checkpoint(id, Some(HOUR)).await?;
        let derived = CheckpointOptions { source: Some(id), ..CheckpointOptions::default() };
        for id in [id, admin.create_detached_checkpoint(&derived).await?.id] {
            always("a checkpoint does not change", read_all(node, PATH, DbReaderMode::Checkpoint(id)).await? == rows);
            admin.delete_checkpoint(id).await?;
        }
    }
    let key = node.new_key("c");
    let options = CheckpointOptions { name: Some(key.clone()), lifetime: Some(HOUR), source: None };
    db.put(&key, value(0, 0)).await?;
    let scope = if node.draw(2) == 0 { CheckpointScope::All } else { CheckpointScope::Durable };
    let has_write = matches!(scope, CheckpointScope::All);
    let id = db.create_checkpoint(scope, &options).await?.id;
    let listed = admin.list_checkpoints(Some(&key)).await?;
    always("a checkpoint is listed by its name", listed.iter().map(|checkpoint| checkpoint.id).eq([id]));
    let rows = read_all(node, PATH, DbReaderMode::Checkpoint(id)).await?;
    always("a checkpoint of all writes has the last one", !has_write || rows.contains_key(key.as_bytes()));
    *node.checkpoint.lock()? = Some((DbReaderMode::Checkpoint(id), rows));
    #[cfg(since_0_18)]
    exclude_later_write(node).await?;
    Ok(())
}

#[cfg(since_0_18)]
async fn exclude_later_write(node: &Node) -> Result<(), Error> {
    let (db, key) = (node.db(), node.new_key("c"));
    db.put(&key, value(1, 0)).await?;
    let begun = db.begin_checkpoint(CheckpointScope::All, &CheckpointOptions::default()).await?;
    db.put(&key, value(2, 0)).await?;
    let id = begun.wait().await?.id;
    let rows = read_all(node, PATH, DbReaderMode::Checkpoint(id)).await?;
    always("a checkpoint ends where it began", rows.get(key.as_bytes()) == Some(&1));
    Ok(node.builders.admin(PATH).delete_checkpoint(id).await?)
}

/// A new reader must see a durable write. It then follows the writer until that is deleted.
pub async fn follow(node: &Node) -> Result<(), Error> {
    let (db, key) = (node.db(), node.new_key("m"));
    let flush = async || if setting("skip_wal_replay") { flush_memtable(&db).await } else { db.flush().await };
    let expiring = PutOptions { ttl: Ttl::ExpireAfterMillis(3_600_000) };
    let written = db.put_with_options(&key, value(0, 0), &expiring, &WriteOptions::default()).await?;
    flush().await?;
    let mode = if node.draw(2) == 0 { DbReaderMode::ManagedCheckpoint } else { DbReaderMode::FollowLatest };
    let reader = node.builders.reader(PATH, mode).await?;
    let expiry = reader.get_key_value(&key).await?.map(|row| row.expire_ts);
    always("a new reader sees a durable write", expiry == Some(Some(written.create_ts() + 3_600_000)));
    db.delete(&key).await?;
    flush().await?;
    while reader.get(&key).await?.is_some() {
        sleep(Duration::from_secs(1)).await;
    }
    node.rows_of(&reader).await?;
    Ok(reader.close().await?)
}

/// Clones a checkpoint whole, in part, or as the union of two parts. Then writes to the clone, and deletes it.
pub async fn compare_clone(node: &Node) -> Result<(), Error> {
    let id = node.db().create_checkpoint(CheckpointScope::All, &CheckpointOptions::default()).await?.id;
    let mut expected = read_all(node, PATH, DbReaderMode::Checkpoint(id)).await?;
    let path = format!("clone-{id}");
    let admin = node.builders.admin(&path);
    let source = |range| CloneSourceSpec::with_checkpoint(PATH, id).with_projection_range(range);
    let (low, high) = (Bytes::from_static(b"k1"), Bytes::from_static(b"y"));
    let builder = match node.draw(3) {
        0 => admin.create_clone_builder_from_source(CloneSourceSpec::with_checkpoint(PATH, id)),
        1 => {
            expected.retain(|key, _| (&low..&high).contains(&key));
            admin.create_clone_builder_from_source(source((Bound::Included(low), Bound::Excluded(high))))
        }
        _ => {
            // The sources of a union must be different databases.
            let (lower, upper) =
                ((Bound::Unbounded, Bound::Excluded(low.clone())), (Bound::Included(low), Bound::Unbounded));
            let part = format!("{path}-part");
            node.builders.admin(&part).create_clone_builder_from_source(source(lower.clone())).build().await?;
            let part = CloneSourceSpec::new(part).with_projection_range(lower);
            admin.create_clone_builder_from_source(part).with_source(source(upper))
        }
    };
    builder.build().await?;
    always("a clone equals its checkpoint", read_all(node, &path, DbReaderMode::ManagedCheckpoint).await? == expected);
    let (clone, key) = (node.builders.writer(&path, None).await?, node.new_key("m"));
    clone.put(&key, value(0, 0)).await?;
    flush_memtable(&clone).await?;
    expected.insert(key.clone().into(), 0);
    always("a clone keeps its rows when it is written", node.rows_of(&clone).await? == expected);
    always("a write to a clone is not in its source", node.db().get(&key).await?.is_none());
    clone.close().await?;
    admin.delete_db(true).await?;
    always("a deleted clone has no manifest", admin.list_manifests(..).await?.is_empty());
    Ok(node.builders.admin(PATH).delete_checkpoint(id).await?)
}

/// Finds a durable write in the WAL, as change data capture would.
pub async fn read_wal(node: &Node) -> Result<(), Error> {
    if !setting::<bool>("wal_enabled") || setting("block_transformer") {
        return Err("a WAL reader needs a WAL, and takes no transformer".into());
    }
    let (db, key) = (node.db(), node.new_key("m"));
    let first = db.manifest().replay_after_wal_id();
    let written = db.put(&key, value(7, 100)).await?;
    written.await_durable().await?;
    for file in WalReader::new(PATH, node.builders.wal.clone()).list(first..).await?.iter().rev() {
        let mut entries = file.iterator().await?;
        while let Some(entry) = entries.next().await? {
            if entry.key == key {
                let found = (entry.seq, entry.value.as_bytes().as_deref().map(number));
                always("the WAL has a write as it was made", found == (written.seqnum(), Some(7)));
                return Ok(());
            }
        }
    }
    always("only garbage collection removes a write from the WAL", is("gc_min_age", "10s"));
    Err("it has been collected".into())
}

/// Reads a table block by block.
pub async fn read_table(node: &Node) -> Result<(), Error> {
    let db = node.db();
    db.put(node.new_key("m"), value(0, 0)).await?;
    flush_memtable(&db).await?;
    let table = tables(&db.manifest()).pop().ok_or("there is no table")?;
    let reader = SstReader::new(PATH, node.builders.main.clone(), None, transformer());
    let (file, mut entries) = (reader.open_with_handle(table.sst)?, Vec::new());
    for block in 0..file.index().await?.len() {
        entries.extend(file.read_block(block).await?);
    }
    always("a table is sorted", entries.is_sorted_by_key(|entry| entry.key.clone()));
    let stats = file.stats().await?;
    always("a table's statistics count its rows", stats.is_none_or(|stats| stats.num_rows() == entries.len() as u64));
    Ok(())
}
