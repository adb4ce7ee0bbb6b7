//! Durable state of a metadata group member, in a separate engine instance under the node's data directory. The Raft log relies on
//! the engine's WAL for framing, checksums and crash recovery.
//!
//! ```text
//!   identity        cluster, disk              log/ 00000000 00000029     an entry, in wire format
//!   starts          incarnation number
//!   restored        the backed-up disk's id, that of its cluster backup, and its time; deleted with the next snapshot
//!   listened        the last listen address    announced                  later ones, a line each; from cluster version 4
//!   acknowledged    an index per disk, in wire format; from cluster version 3
//!   vote            term, vote                 state/ member/n1           a metadata document
//!   snapshot        index, term, members,      applied                    applied index; 0 during a multi-batch write
//!                   and the metadata           piece/ 00000000 0000001f   part of a snapshot too large for one value
//!   pieces          snapshot index, count      hash/ 00000000 00000029    cluster, disk, index, state hash; a ring; from version 3
//! ```
//!
//! Each round of the group writes one batch with one sync, unless it is too large: see `steps`.

mod invariants;

use std::path::Path;
use std::sync::Arc;

use bytes::{Buf, Bytes};
use engine::{Batch, Db, Options, ScanLimits};
use prost::Message as _;
use stormglass_metadata::{Metadata, Unreadable};
use stormglass_protocol::rpc::HISTORY_LENGTH;
use stormglass_protocol::wire::{Acknowledgements, Entry, Members, StateHash};
use stormglass_raft::{HardState, Persist, Snapshot, Stored};
use stormglass_world::{AnyWorld, Limit, NodeId, World, probe};
use tokio::sync::{Mutex, Notify};

use super::listened::Listened;
use super::steps::{PIECE_BYTES, Steps};

/// The subdirectory of the node's data directory.
pub const FOLDER: &str = "metadata";

/// The engine's memory budget. It fits all of the metadata and most of the log.
const MEMORY_BYTES: usize = 16 << 20;

/// The engine accepts no memtable below 1,024 bytes.
const MEMTABLE_BYTES: Limit<usize> = Limit::new("bytes in a metadata memtable", MEMORY_BYTES / 4, 1_024);
const SEGMENT_BYTES: Limit<u64> = Limit::new("bytes in a metadata WAL segment", MEMORY_BYTES as u64 / 4, 1_024);

/// The identity of a data directory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Identity {
    /// 0 for none yet.
    pub(super) cluster: u64,
    /// Chosen at random when the directory was created.
    pub(super) disk: u64,
}

/// Why a member cannot start.
#[derive(Debug, thiserror::Error)]
pub enum OpenError {
    /// The engine does not open, or cannot be read.
    #[error("metadata store: {0}")]
    Engine(#[from] engine::Error),
    /// The stored data is malformed.
    #[error("metadata store: {0}")]
    Unreadable(#[from] Unreadable),
}

/// The state loaded from a directory.
#[derive(Default)]
pub(super) struct Found {
    pub(super) identity: Option<Identity>,
    /// The incarnation number, counting this start.
    pub(super) starts: u64,
    pub(super) listened: Listened,
    /// Set if this is a restored backup that has not rejoined a cluster.
    pub(super) restored: Option<RestoreMark>,
    pub(super) acknowledged: Acknowledgements,
    pub(super) history: StoredHashes,
    pub(super) stored: Stored,
    pub(super) metadata: Metadata,
    pub(super) applied: u64,
    /// The snapshot index and its number of pieces.
    pieces: (u64, u64),
    /// The pieces found, with their keys.
    found_pieces: Vec<(Vec<u8>, Bytes)>,
}

/// What a store was restored from.
#[derive(Debug, Clone, Copy)]
pub(super) struct RestoreMark {
    /// The id of the disk that was backed up.
    pub(super) disk: u64,
    /// The id in the manifest of the cluster backup; 0 without one.
    pub(super) backup: u64,
    /// When the backup was made, in microseconds since 1970; 0 if that is unknown.
    pub(super) taken_micros: u64,
}

/// Changed documents by name; `None` marks a deletion.
pub(super) type Changed = Vec<(String, Option<Bytes>)>;

/// State hashes, each with the cluster id and disk id under which it was recorded.
pub(super) type StoredHashes = Vec<((u64, u64), StateHash)>;

/// The state to persist in one round.
#[derive(Default)]
pub(super) struct Write {
    pub(super) identity: Option<Identity>,
    pub(super) persist: Option<Persist>,
    /// Changed documents and the applied index.
    pub(super) documents: Option<(Changed, u64)>,
    pub(super) acknowledged: Option<Acknowledgements>,
    pub(super) history: StoredHashes,
}

fn options() -> Options {
    Options {
        memory_bytes: MEMORY_BYTES,
        memtable_bytes: MEMTABLE_BYTES.get(),
        segment_bytes: SEGMENT_BYTES.get(),
        compaction_jobs: 1,
        ..Options::default()
    }
}

/// Marks a store as restored from a backup. It gets a new disk id, and its log and vote no longer count.
/// `backup` is the id in the manifest of the cluster backup, or 0.
pub async fn mark_restored(
    world: AnyWorld,
    folder: &Path,
    backup: u64,
    taken_micros: u64,
) -> Result<(), engine::Error> {
    let disk = world.rng("disk").next_u64().max(1);
    let (db, _) = Db::open(world, folder, Options { create_if_missing: false, ..options() }).await?;
    let marked = mark(&db, disk, backup, taken_micros).await;
    db.close().await?;
    marked
}

async fn mark(db: &Db, disk: u64, backup: u64, taken_micros: u64) -> Result<(), engine::Error> {
    let (cluster, before) =
        db.get(b"identity").await?.and_then(|identity| two_numbers(&identity.value)).unwrap_or((0, 0));
    let batch = Batch::new()
        .put("identity", [cluster.to_be_bytes(), disk.to_be_bytes()].concat())
        .put("starts", 0_u64.to_be_bytes());
    // A node that had no cluster has none to rejoin.
    let batch = if cluster == 0 {
        batch
    } else {
        batch.put("restored", [before, backup, taken_micros].map(u64::to_be_bytes).concat())
    };
    db.write(batch).await.map(drop)
}

/// The member's durable storage.
pub(super) struct Store {
    db: Db,
    /// Held during a write of several batches, so that no checkpoint has only some of them.
    pub(super) between_batches: Arc<Mutex<()>>,
    /// Notified when such a write has completed a batch, and goes on.
    pub(super) progress: Arc<Notify>,
    /// The half-open range of stored log indexes.
    entries: (u64, u64),
    /// The snapshot index and its number of pieces.
    pieces: (u64, u64),
    /// Whether the store is marked as restored.
    is_restored: bool,
}

impl Store {
    pub(super) fn db(&self) -> &Db {
        &self.db
    }

    /// Opens the store under the data directory, creating it if needed.
    pub(super) async fn open(world: AnyWorld, data: &Path) -> Result<(Self, Found), OpenError> {
        let (db, _) = Db::open(world, &data.join(FOLDER), options()).await?;
        let all = ScanLimits { entries: usize::MAX, bytes: usize::MAX };
        let records = db.scan(engine::db::all_keys(), all, &db.snapshot()).await?.entries;
        let (mut found, orphans) = Found::from_records(records.into_iter().map(|(key, entry)| (key, entry.value)))?;
        let is_restored = found.restored.is_some();
        found.starts += 1;
        let batch = Batch::new().put("starts", found.starts.to_be_bytes());
        db.write_using_reserve(orphans.into_iter().fold(batch, Batch::delete)).await?;
        if found.metadata.cluster() == 0 {
            // The backup predates any metadata from the cluster, so treat the store as empty.
            found.forget_restored();
        }
        let first = found.stored.snapshot.index + 1;
        let next = found.stored.entries.last().map_or(first, |entry| entry.index + 1);
        let is_whole = found.stored.entries.iter().zip(first..).all(|(entry, index)| entry.index == index);
        if !is_whole || found.applied >= next {
            return Err(unreadable("log", "entries are missing").into());
        }
        Ok((
            Self {
                db,
                between_batches: Arc::default(),
                progress: Arc::default(),
                entries: (first, next),
                pieces: found.pieces,
                is_restored,
            },
            found,
        ))
    }

    /// Persists `write`, with one sync unless it is large. Do not call again until the future completes.
    pub(super) fn write(&mut self, write: Write) -> impl Future<Output = Result<(), engine::Error>> + Send + use<> {
        self.steps(write).write(self.db.clone(), self.between_batches.clone(), self.progress.clone())
    }

    fn steps(&mut self, write: Write) -> Steps {
        let mut steps = Steps::default();
        if let Some(snapshot) = write.persist.as_ref().and_then(|persist| persist.snapshot.as_ref()) {
            put_pieces(&mut steps, snapshot);
        }
        put_history(&mut steps, write.history);
        if let Some(identity) = write.identity {
            steps.put("identity", [identity.cluster.to_be_bytes(), identity.disk.to_be_bytes()].concat());
        }
        if let Some(persist) = write.persist {
            steps.put("vote", encode_vote(persist.hard_state));
            if let Some(snapshot) = &persist.snapshot {
                self.put_head(&mut steps, snapshot, u64::MAX);
            }
            if let Some((after, entries)) = &persist.entries {
                let (first, next) = self.entries;
                // Delete first, so that a partial write cannot leave old entries after new ones.
                (after + 1..next).for_each(|index| steps.delete(log_key(index)));
                for entry in entries {
                    steps.set_separably(log_key(entry.index), Some(&Entry::from(entry).encode_to_vec()));
                }
                self.entries = (first, after + 1 + entries.len() as u64);
            }
        }
        if let Some(documents) = write.documents {
            put_documents(&mut steps, documents);
        }
        if let Some(acknowledged) = write.acknowledged {
            steps.put("acknowledged", acknowledged.encode_to_vec());
        }
        steps
    }

    /// Stores a snapshot and deletes the log entries that it covers.
    pub(super) fn compact(
        &mut self,
        snapshot: &Snapshot,
        documents: (Changed, u64),
        history: StoredHashes,
    ) -> impl Future<Output = Result<(), engine::Error>> + Send + use<> {
        let mut steps = Steps::default();
        put_pieces(&mut steps, snapshot);
        put_history(&mut steps, history);
        self.put_head(&mut steps, snapshot, snapshot.index);
        put_documents(&mut steps, documents);
        steps.write(self.db.clone(), self.between_batches.clone(), self.progress.clone())
    }

    /// Makes the snapshot current and deletes the entries up to `last`.
    fn put_head(&mut self, steps: &mut Steps, snapshot: &Snapshot, last: u64) {
        let (first, next) = self.entries;
        let kept = (last.saturating_add(1)).clamp(first, next);
        (first..kept).for_each(|index| steps.delete(log_key(index)));
        self.entries = if kept < next { (kept, next) } else { (snapshot.index + 1, snapshot.index + 1) };
        let count = pieces_of(snapshot).count() as u64;
        let (index, count_before) = std::mem::replace(&mut self.pieces, (snapshot.index, count));
        (0..count_before).filter(|_| index != snapshot.index).for_each(|piece| steps.delete(piece_key(index, piece)));
        steps.put("pieces", [snapshot.index, count].map(u64::to_be_bytes).concat());
        steps.put("snapshot", encode_snapshot(snapshot));
        if std::mem::take(&mut self.is_restored) {
            steps.delete("restored");
        }
    }

    /// Persists the listen addresses.
    pub(super) async fn keep_addresses(&self, listened: &Listened) -> Result<(), engine::Error> {
        let batch = Batch::new().put("listened", &listened.settled);
        let batch = match listened.announced.is_empty() {
            true => batch.delete("announced"),
            false => batch.put("announced", listened.announced.join("\n")),
        };
        self.db.write_using_reserve(batch).await.map(drop)
    }

    /// Erases the Raft state and metadata, and stores a new disk id.
    pub(super) async fn reset_disk(&mut self, disk: u64, documents: Vec<String>) -> Result<(), engine::Error> {
        let (first, next) = std::mem::replace(&mut self.entries, (1, 1));
        let (of, pieces) = std::mem::take(&mut self.pieces);
        let batch = Batch::new().put("identity", [0_u64.to_be_bytes(), disk.to_be_bytes()].concat());
        let batch = batch.put("starts", 1_u64.to_be_bytes()).delete("snapshot").delete("vote").delete("applied");
        let batch = (first..next).fold(batch, |batch, index| batch.delete(log_key(index)));
        let batch = (0..pieces).fold(batch.delete("pieces"), |batch, piece| batch.delete(piece_key(of, piece)));
        let batch = documents.iter().fold(batch, |batch, name| batch.delete(format!("state/{name}")));
        self.db.write_using_reserve(batch).await.map(drop)
    }

    pub(super) async fn close(&self) -> Result<(), engine::Error> {
        self.db.close().await
    }
}

/// Splits snapshot data that is too large for one value; empty otherwise.
fn pieces_of(snapshot: &Snapshot) -> impl Iterator<Item = &[u8]> {
    let data: &[u8] = if snapshot.data.len() > PIECE_BYTES.get() { &snapshot.data } else { &[] };
    data.chunks(PIECE_BYTES.get())
}

/// Pieces are written first. They have no effect until the snapshot header refers to them.
fn put_pieces(steps: &mut Steps, snapshot: &Snapshot) {
    for (piece, data) in (0..).zip(pieces_of(snapshot)) {
        probe("metadata: a snapshot is stored in pieces");
        steps.set_separably(piece_key(snapshot.index, piece), Some(data));
    }
    steps.next();
}

fn put_history(steps: &mut Steps, history: StoredHashes) {
    for ((cluster, disk), StateHash { index, hash }) in history {
        let key = [b"hash/".as_slice(), &(index % HISTORY_LENGTH).to_be_bytes()].concat();
        steps.put(key, [cluster, disk, index, hash].map(u64::to_be_bytes).concat());
    }
}

fn put_documents(steps: &mut Steps, (documents, applied): (Changed, u64)) {
    let bytes = |(name, document): &(String, Option<Bytes>)| name.len() + document.as_ref().map_or(0, Bytes::len) + 32;
    if !steps.has_room(documents.iter().map(bytes).sum()) {
        steps.put("applied", 0_u64.to_be_bytes());
    }
    for (name, document) in documents {
        steps.set_separably(format!("state/{name}"), document.as_deref());
    }
    steps.put("applied", applied.to_be_bytes());
}

impl Found {
    /// Also returns the keys of orphaned snapshot pieces.
    fn from_records(records: impl IntoIterator<Item = (Bytes, Bytes)>) -> Result<(Self, Vec<Vec<u8>>), Unreadable> {
        let mut found = Self::default();
        let mut documents = Vec::new();
        for (key, value) in records {
            match key.strip_prefix(b"state/") {
                Some(name) => documents.push((String::from_utf8_lossy(name).into_owned(), value)),
                None => found.take(&key, value)?,
            }
        }
        let orphans = found.take_pieces()?;
        found.metadata = if found.applied < found.stored.snapshot.index {
            probe("metadata: a restart loads the state from the snapshot");
            found.applied = found.stored.snapshot.index;
            // Only some of the documents were written, so they need not fit together.
            Metadata::replacing(documents, &found.stored.snapshot.data)?
        } else {
            Metadata::from_documents(documents)?
        };
        Ok((found, orphans))
    }

    fn forget_restored(&mut self) {
        if self.restored.take().is_some() {
            self.identity = self.identity.map(|identity| Identity { cluster: 0, ..identity });
        }
    }

    fn take(&mut self, key: &[u8], value: Bytes) -> Result<(), Unreadable> {
        let name = String::from_utf8_lossy(key).into_owned();
        let broken = || unreadable(&name, "corrupt record");
        match key {
            b"identity" => {
                let (cluster, disk) = two_numbers(&value).ok_or_else(broken)?;
                self.identity = Some(Identity { cluster, disk });
            }
            b"starts" => self.starts = u64::from_be_bytes(value.as_ref().try_into().map_err(|_| broken())?),
            b"restored" => {
                // Up to 0.1.5, a restore stored only the disk id.
                let (numbers, []) = value.as_chunks() else { return Err(broken()) };
                let number = |place| numbers.get(place).copied().map(u64::from_be_bytes);
                let [backup, taken_micros] = [1, 2].map(|place| number(place).unwrap_or(0));
                self.restored = Some(RestoreMark { disk: number(0).ok_or_else(broken)?, backup, taken_micros });
            }
            b"listened" => self.listened.settled = String::from_utf8_lossy(&value).into_owned(),
            b"announced" => self.listened.announced = String::from_utf8_lossy(&value).lines().map(Into::into).collect(),
            b"acknowledged" => self.acknowledged = Acknowledgements::decode(value).map_err(|_| broken())?,
            b"vote" => self.stored.hard_state = decode_vote(&value).ok_or_else(broken)?,
            b"pieces" => self.pieces = two_numbers(&value).ok_or_else(broken)?,
            _ if key.starts_with(b"piece/") => self.found_pieces.push((key.to_vec(), value)),
            b"snapshot" => self.stored.snapshot = decode_snapshot(value).ok_or_else(broken)?,
            b"applied" => {
                self.applied = u64::from_be_bytes(value.as_ref().try_into().map_err(|_| broken())?);
            }
            _ if key.starts_with(b"hash/") => {
                let (owner, state) = value.split_at_checked(16).ok_or_else(broken)?;
                let (owner, (index, hash)) = two_numbers(owner).zip(two_numbers(state)).ok_or_else(broken)?;
                self.history.push((owner, StateHash { index, hash }));
            }
            _ if key.starts_with(b"log/") => {
                let entry = Entry::decode(value).ok().and_then(Entry::into_entry).ok_or_else(broken)?;
                self.stored.entries.push(entry);
            }
            _ => return Err(unreadable(&name, "unknown record type")),
        }
        Ok(())
    }

    /// Reassembles the snapshot. Returns the keys of pieces orphaned by an interrupted write.
    fn take_pieces(&mut self) -> Result<Vec<Vec<u8>>, Unreadable> {
        let (of, count) = self.pieces;
        let keys: Vec<Vec<u8>> = (0..count).map(|piece| piece_key(of, piece)).collect();
        let (own, orphans): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.found_pieces).into_iter().partition(|(key, _)| keys.binary_search(key).is_ok());
        if own.len() != keys.len() {
            return Err(unreadable("snapshot", "chunks are missing"));
        }
        if count > 0 {
            self.stored.snapshot.data = own.iter().flat_map(|(_, data)| data.iter().copied()).collect();
        }
        Ok(orphans.into_iter().map(|(key, _)| key).collect())
    }
}

/// Keys sort in piece order.
fn piece_key(snapshot: u64, piece: u64) -> Vec<u8> {
    [b"piece/".as_slice(), &snapshot.to_be_bytes(), &piece.to_be_bytes()].concat()
}

fn unreadable(name: &str, reason: &str) -> Unreadable {
    Unreadable { name: name.to_string(), reason: reason.to_string() }
}

fn log_key(index: u64) -> Vec<u8> {
    [b"log/".as_slice(), &index.to_be_bytes()].concat()
}

fn two_numbers(bytes: &[u8]) -> Option<(u64, u64)> {
    let (one, other) = bytes.split_first_chunk::<8>()?;
    Some((u64::from_be_bytes(*one), u64::from_be_bytes(other.try_into().ok()?)))
}

fn encode_vote(HardState { term, vote }: HardState) -> Vec<u8> {
    let vote = vote.map_or(u64::MAX, |node| u64::from(node.0));
    [term.to_be_bytes(), vote.to_be_bytes()].concat()
}

fn decode_vote(bytes: &[u8]) -> Option<HardState> {
    let (term, vote) = two_numbers(bytes)?;
    let vote = if vote == u64::MAX { None } else { Some(NodeId(u16::try_from(vote).ok()?)) };
    Some(HardState { term, vote })
}

/// Layout: index, term, membership length, membership, then the data unless it is stored in pieces.
fn encode_snapshot(snapshot: &Snapshot) -> Vec<u8> {
    let data: &[u8] = if snapshot.data.len() > PIECE_BYTES.get() { &[] } else { &snapshot.data };
    let members = Members::from(&snapshot.membership).encode_to_vec();
    let length = members.len() as u64;
    let numbers = [snapshot.index, snapshot.term, length].map(u64::to_be_bytes).concat();
    [numbers.as_slice(), &members, data].concat()
}

fn decode_snapshot(mut bytes: Bytes) -> Option<Snapshot> {
    let index = bytes.try_get_u64().ok()?;
    let term = bytes.try_get_u64().ok()?;
    let length = bytes.try_get_u64().ok()?;
    let length = usize::try_from(length).ok().filter(|length| *length <= bytes.len())?;
    let membership = Members::decode(bytes.split_to(length)).ok()?.into_membership()?;
    Some(Snapshot { index, term, membership, data: bytes })
}

#[cfg(test)]
#[path = "store_tests.rs"]
mod tests;
