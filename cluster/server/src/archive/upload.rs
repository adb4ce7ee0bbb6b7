//! Copies a node's part of a backup from its folder to the store.
//!
//! ```text
//!   checksum the files ─▶ verify the backup ─▶ write the index ─▶ write and read back the missing chunks ─▶ write the marker
//! ```
//!
//! The index comes first. It protects its chunks from pruning, and lets the next upload reuse those of an interrupted one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use futures_util::future::join_all;
use stormglass_node::backup::Manifest;
use stormglass_world::any::AnyClusterWorld;
use stormglass_world::{Access, Disk, File, NodeId, World};

use super::catalog::{Catalog, Part};
use super::error::Error;
use super::folder::LocalBackup;
use super::index::{Chunk, FORMAT_VERSION, Index, METADATA, StoredFile};
use super::status::Status;
use super::store::{CONCURRENCY, Store, checksum, put_checked};

/// The backup that `node` uploads next: the one that the most nodes have begun, or else the newest.
/// If each node took the newest, nodes that are slower than the schedule might never finish the same one.
pub(crate) fn choose<'a>(
    local: impl DoubleEndedIterator<Item = &'a LocalBackup>,
    catalog: &Catalog,
    node: NodeId,
) -> Option<&'a LocalBackup> {
    let stored = catalog.complete().last().map_or(0, |backup| backup.number);
    let newer = local.filter(|backup| backup.state.created_micros().is_some() && backup.manifest.number > stored);
    let candidates = newer.rev().enumerate().filter_map(|(position, backup)| {
        let mut parts = catalog.parts.iter().filter(|part| part.id == backup.manifest.id);
        let others: BTreeSet<NodeId> = parts.clone().map(|part| part.node).filter(|other| *other != node).collect();
        let is_done = parts.any(|part| part.node == node && part.is_done);
        (!is_done && (position == 0 || !others.is_empty())).then_some((others.len(), backup))
    });
    candidates.max_by_key(|(others, backup)| (*others, backup.manifest.number)).map(|(_, backup)| backup)
}

pub(crate) struct Upload<'a> {
    pub(crate) world: &'a AnyClusterWorld,
    pub(crate) store: &'a dyn Store,
    pub(crate) status: &'a Status,
    pub(crate) node: NodeId,
    pub(crate) folder: PathBuf,
    pub(crate) chunk_bytes: usize,
    /// The chunks that have been read back. It outlasts a failed attempt, so that a store that often fails still allows progress.
    pub(crate) verified: &'a mut BTreeSet<String>,
}

/// A chunk that the store may lack.
struct Pending<'a> {
    name: String,
    path: &'a str,
    offset: u64,
    chunk: &'a Chunk,
    may_exist: bool,
}

impl Upload<'_> {
    pub(crate) async fn run(mut self, backup: &LocalBackup, catalog: &Catalog) -> Result<(), Error> {
        let manifest = &backup.manifest;
        let Manifest { cluster, number, id, .. } = *manifest;
        let disk = manifest.nodes.get(&self.node).copied().unwrap_or_default();
        let origins = self.reusable(catalog, disk).await?;
        let index = Index {
            format: FORMAT_VERSION,
            created_micros: backup.state.created_micros().expect("only a complete backup is chosen"),
            excluded: manifest.excluded.clone(),
            disk,
            files: self.describe(number, &origins).await?,
        };
        let content = Bytes::from(serde_json::to_vec(&index).expect("an index has no maps"));
        let nodes = manifest.nodes.len();
        let part = Part {
            cluster,
            number,
            id,
            node: self.node,
            nodes,
            checksum: checksum(&content),
            is_done: false,
            is_degraded: manifest.is_degraded(),
        };
        let is_listed = catalog.parts.iter().any(|listed| listed.index_name() == part.index_name());
        tracing::info!("uploading this node's part of backup {number}");
        put_checked(self.store, &part.index_name(), content, is_listed).await?;
        let sent = self.send_chunks(&part, &index).await?;
        self.store.put(&part.marker_name(), Bytes::new()).await?;
        self.verified.clear();
        let [all, sent] = [index.bytes(), sent].map(engine::quantity::format_bytes);
        tracing::info!("this node's part of backup {number} is in the backup store: {all} ({sent} new)");
        Ok(())
    }

    /// The origins of the chunks that may be shared, by checksum. Pruning relies on which parts they come from.
    async fn reusable(&mut self, catalog: &Catalog, disk: u64) -> Result<BTreeMap<String, u32>, Error> {
        let interrupted = catalog.parts_of(self.node).next_back().filter(|part| !part.is_done);
        let mut origins = BTreeMap::new();
        for part in interrupted.into_iter().chain(catalog.last_done(self.node)) {
            match Index::read(self.store, part).await {
                Ok(index) if index.disk == disk => {
                    origins.extend(index.chunks().map(|chunk| (chunk.checksum.clone(), chunk.origin)));
                    if part.is_done {
                        self.verified.extend(index.chunks().map(|chunk| chunk.name(part)));
                    }
                }
                Ok(_) => {}
                Err(error @ Error::Damaged { .. }) => tracing::warn!("{error}; its files are uploaded again"),
                Err(error) => return Err(error),
            }
        }
        Ok(origins)
    }

    async fn describe(&self, number: u32, origins: &BTreeMap<String, u32>) -> Result<Vec<StoredFile>, Error> {
        let disk = self.world.disk();
        let metadata = self.folder.join(METADATA);
        let mut paths = engine::backup::files(disk, &self.folder, number).await?;
        paths.extend(
            engine::backup::files(disk, &metadata, number).await?.iter().map(|name| format!("{METADATA}/{name}")),
        );
        paths.push(Manifest::file_name(number));
        let mut files = Vec::new();
        for path in paths {
            let file = self.folder.join(&path);
            let length = disk.open(&file, Access::Read).await?.len().await?;
            let mut chunks = Vec::new();
            for offset in (0..length).step_by(self.chunk_bytes) {
                let bytes = usize::try_from(length - offset).unwrap_or(usize::MAX).min(self.chunk_bytes);
                let checksum = checksum(&self.read(&file, offset, bytes).await?);
                chunks.push(Chunk { origin: origins.get(&checksum).copied().unwrap_or(number), checksum, bytes });
            }
            files.push(StoredFile { path, chunks });
        }
        // After the checksums, so that they cannot be those of a damaged file.
        engine::backup::verify(disk, &self.folder, Some(number)).await?;
        engine::backup::verify(disk, &metadata, Some(number)).await?;
        Ok(files)
    }

    /// Returns the bytes written.
    async fn send_chunks(&mut self, part: &Part, index: &Index) -> Result<u64, Error> {
        let listed = self.store.list(&part.chunk_prefix()).await?;
        let sizes: BTreeMap<String, u64> = listed.into_iter().map(|object| (object.name, object.bytes)).collect();
        let mut seen = BTreeSet::new();
        let mut pending = Vec::new();
        for StoredFile { path, chunks } in &index.files {
            for (chunk, offset) in chunks.iter().zip((0..).step_by(self.chunk_bytes)) {
                let name = chunk.name(part);
                let may_exist = sizes.get(&name) == Some(&(chunk.bytes as u64));
                if seen.insert(name.clone()) && !(may_exist && self.verified.contains(&name)) {
                    pending.push(Pending { name, path, offset, chunk, may_exist });
                }
            }
        }
        let mut sent = 0;
        for group in pending.chunks(CONCURRENCY) {
            let results = join_all(group.iter().map(|pending| self.send(pending))).await;
            for (pending, result) in group.iter().zip(results) {
                sent += result?;
                self.verified.insert(pending.name.clone());
            }
        }
        Ok(sent)
    }

    async fn send(&self, pending: &Pending<'_>) -> Result<u64, Error> {
        let path = self.folder.join(pending.path);
        let content = self.read(&path, pending.offset, pending.chunk.bytes).await?;
        if checksum(&content) != pending.chunk.checksum {
            return Err(changed(&path));
        }
        let sent = put_checked(self.store, &pending.name, content, pending.may_exist).await?;
        self.status.lock().bytes_uploaded += sent;
        Ok(sent)
    }

    async fn read(&self, path: &Path, offset: u64, bytes: usize) -> Result<Bytes, Error> {
        let file = self.world.disk().open(path, Access::Read).await?;
        let mut content = file.read_at(offset, bytes).await?;
        while content.len() < bytes {
            let rest = file.read_at(offset + content.len() as u64, bytes - content.len()).await?;
            if rest.is_empty() {
                return Err(changed(path));
            }
            content = [content, rest].concat().into();
        }
        Ok(content)
    }
}

fn changed(path: &Path) -> Error {
    Error::Damaged { name: path.display().to_string(), problem: "changed during its upload" }
}
