//! Evicts most of a file from the page cache while the engine reads it.
//!
//! ```text
//!   a file   ░░░░▓▓░░░░░░▓▓▓▓░░░░      ░ only on disk   ▓ cached
//!                 [ a read ]           spans both, so it is served in pieces by two code paths
//! ```
//!
//! The kernel does this under memory pressure, which is rare on test machines. Eviction has no effect on in-memory file systems.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use engine::world::Rng;

const PAGE_BYTES: u64 = 4_096;

/// The maximum number of pages read back into the cache.
const KEPT_MOST: u64 = 4;

/// Evicts a random file of `directory` from the page cache and rereads a few pages. Ignores files that were deleted meanwhile.
pub(super) fn forget_one(directory: &Path, rng: &mut Rng) {
    let files: Vec<PathBuf> =
        fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path()).collect();
    if let Some(path) = rng.pick(&files) {
        let _ = forget(path, rng);
    }
}

fn forget(path: &Path, rng: &mut Rng) -> io::Result<()> {
    let file = File::open(path)?;
    let pages = file.metadata()?.len().div_ceil(PAGE_BYTES);
    evict(&file)?;
    for _ in 0..rng.below(KEPT_MOST + 1).min(pages) {
        file.read_at(&mut [0], rng.below(pages) * PAGE_BYTES)?;
    }
    Ok(())
}

#[cfg(target_os = "linux")]
fn evict(file: &File) -> io::Result<()> {
    use rustix::fs::{Advice, fadvise};

    // Dirty pages stay cached. Disable readahead, which would reload the evicted pages.
    fadvise(file, 0, None, Advice::DontNeed)?;
    fadvise(file, 0, None, Advice::Random)?;
    Ok(())
}

#[cfg(not(target_os = "linux"))]
fn evict(_file: &File) -> io::Result<()> {
    Err(io::ErrorKind::Unsupported.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_forgotten_is_still_there() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        let content: Vec<u8> = (0..100_000_u32).map(|index| index as u8).collect();
        fs::write(&path, &content).unwrap();
        File::open(&path).unwrap().sync_all().unwrap();
        let mut rng = Rng::from_seed(1);
        (0..20).for_each(|_| forget_one(folder.path(), &mut rng));
        assert!(fs::read(&path).unwrap() == content);
        forget_one(&folder.path().join("nothing"), &mut rng);
        assert!(forget(&folder.path().join("nothing"), &mut rng).is_err());
    }
}
