//! Reads parts from the store, and checks every byte.
//!
//! A downloaded part is an ordinary backup folder. It is not synced, because a restore makes a verified, durable copy of it.

use std::collections::BTreeSet;
use std::path::Path;

use bytes::Bytes;
use futures_util::future::try_join_all;
use stormglass_world::{AnyWorld, Disk, File, World};

use super::catalog::Part;
use super::error::Error;
use super::index::{Chunk, Index, METADATA};
use super::store::{CONCURRENCY, Store, get_checked};

/// Creates `folder` with the files of a part.
pub async fn download(world: &AnyWorld, store: &dyn Store, part: &Part, folder: &Path) -> Result<(), Error> {
    let index = Index::read(store, part).await?;
    let disk = world.disk();
    disk.create_dir(folder).await?;
    disk.create_dir(&folder.join(METADATA)).await?;
    for stored in &index.files {
        let file = disk.create(&folder.join(&stored.path)).await?;
        for group in stored.chunks.chunks(CONCURRENCY) {
            let contents = try_join_all(group.iter().map(|chunk| read(store, part, chunk))).await?;
            file.append(contents).await?;
        }
    }
    Ok(())
}

/// Verifies parts, and reads a chunk that they share only once.
#[derive(Debug, Default)]
pub struct Verifier {
    intact: BTreeSet<String>,
}

impl Verifier {
    /// Fails at the first chunk that is missing or damaged.
    pub async fn verify(&mut self, store: &dyn Store, part: &Part, index: &Index) -> Result<(), Error> {
        let unread: Vec<&Chunk> = index.chunks().filter(|chunk| !self.intact.contains(&chunk.name(part))).collect();
        for group in unread.chunks(CONCURRENCY) {
            try_join_all(group.iter().map(|chunk| read(store, part, chunk))).await?;
            self.intact.extend(group.iter().map(|chunk| chunk.name(part)));
        }
        Ok(())
    }
}

async fn read(store: &dyn Store, part: &Part, chunk: &Chunk) -> Result<Bytes, Error> {
    get_checked(store, &chunk.name(part), &chunk.checksum).await
}
