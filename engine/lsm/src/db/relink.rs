//! Rewrites a lost or corrupt `CURRENT`, the pointer to the manifest.
//!
//! ```text
//!   lock ─▶ each manifest, newest first ─▶ all of its tables, and the WAL from its position on, are there? ─▶ write CURRENT
//! ```
//!
//! An older manifest that passes this check loses nothing: the WAL still holds every write that its tables lack.

use std::path::{Path, PathBuf};

use super::{directory, open};
use crate::erased::{AnyWorld, BoxFuture};
use crate::error::Error;
use crate::format::Fault;
use crate::version::{self, manifest_name, manifest_number};
use crate::world::{Disk, World};

const ADVICE: &str = "no manifest fits the directory's files, and nothing was changed; restore the directory from a \
                      backup, or rebuild a new one from the other replicas";

/// Points `CURRENT` at the newest manifest with which `directory` opens, and returns that manifest. Returns `None`, and changes
/// nothing, if the pointer is intact.
///
/// # Errors
///
/// `Corrupt` if no manifest fits, with the fault that rules out the newest one. `Missing`, `NotOurs`, `InUse`, `NewerFormat`, `Disk`.
pub async fn relink<W: World>(world: &W, directory: &Path) -> Result<Option<PathBuf>, Error> {
    repair_pointer(&AnyWorld::new(world.clone()), directory).await
}

#[inline(never)]
fn repair_pointer<'a>(world: &'a AnyWorld, directory: &'a Path) -> BoxFuture<'a, Result<Option<PathBuf>, Error>> {
    Box::pin(async move {
        let disk = world.disk();
        let _lock = directory::claim(disk, directory, false).await?;
        let entries = disk.list(directory).await?;
        if version::pointer_fault(disk, directory, &entries).await?.is_none() {
            return Ok(None);
        }
        let mut refusal = None;
        for number in entries.iter().rev().filter_map(|entry| manifest_number(&entry.name)) {
            let path = directory.join(manifest_name(number));
            let checked = async {
                let content = version::read(disk, &path, number).await?;
                open::check_manifest(world, directory, entries.clone(), content).await
            };
            match checked.await {
                Ok(()) => {
                    version::point_to(disk, directory, number).await?;
                    return Ok(Some(path));
                }
                Err(Error::Corrupt { file, offset, length, fault, .. }) => {
                    refusal.get_or_insert(Error::Corrupt { file, offset, length, fault, advice: ADVICE });
                }
                Err(error) => return Err(error),
            }
        }
        let (file, fault) = (directory.join("manifest-*.log"), Fault::FileMissing);
        Err(refusal.unwrap_or(Error::Corrupt { file, offset: 0, length: 0, fault, advice: ADVICE }))
    })
}
