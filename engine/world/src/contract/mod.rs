//! The conformance suite that every `World` implementation must pass.
//!
//! The same checks run against the real and the simulated implementation. Simulation results carry over to production only if both
//! obey one contract (compare turmoil's parity tests and openraft's `Suite::test_all`).
//!
//! ```text
//!   conforms(world, root)                       runs all checks that apply to both implementations
//!     bytes::*         append, read, truncate, handles          names::*   create, rename, link, remove, list, lock
//!     interruption::*  dropped appends and syncs, ordering      sides::*   clock, tasks, randomness
//!   random::perform(disk, root, calls)          runs arbitrary calls, for differential tests of two disks
//! ```
//!
//! Each check can be called on its own. It creates its own directory under `root`, which must exist and be empty, and panics with the
//! violated guarantee. The checks sleep for less than 20 ms in total, and spawn tasks and do I/O only through the world.
//!
//! Not covered: durability (see the crash tests), injected faults and timing.

pub mod bytes;
pub mod interruption;
pub mod names;
pub mod random;
pub mod sides;

use std::path::{Path, PathBuf};

use ::bytes::Bytes;

use super::{Disk, DiskError, DiskErrorKind, File, World};

/// Runs all checks under `root`, an existing empty directory.
///
/// # Panics
///
/// If a guarantee is violated; the message names it.
pub async fn conforms<W: World>(world: &W, root: &Path) {
    let disk = world.disk();
    bytes::conform(disk, root).await;
    names::conform(disk, root).await;
    interruption::conform(disk, root).await;
    sides::conform(world).await;
}

/// Creates the directory of one check.
async fn folder<D: Disk>(disk: &D, root: &Path, name: &str) -> PathBuf {
    let path = root.join(name);
    must(disk.create_dir(&path).await, "a folder can be created in an existing one");
    path
}

async fn file_with<D: Disk>(disk: &D, path: &Path, content: &'static [u8]) -> D::File {
    let file = must(disk.create(path).await, "a file can be created under an unused name");
    must(file.append(vec![Bytes::from_static(content)]).await, "a new file can be appended to");
    file
}

async fn content<F: File>(file: &F) -> Bytes {
    let length = must(file.len().await, "an open file has a length");
    must(file.read_at(0, length as usize).await, "an open file can be read")
}

/// Unwraps the result of an operation that the contract requires to succeed.
#[track_caller]
fn must<T>(result: Result<T, DiskError>, promise: &str) -> T {
    match result {
        Ok(value) => value,
        Err(error) => panic!("violated: {promise}; but: {error} ({:?})", error.kind),
    }
}

/// Asserts that an operation failed with `kind`.
#[track_caller]
fn must_refuse<T>(result: Result<T, DiskError>, kind: DiskErrorKind, promise: &str) {
    match result {
        Ok(_) => panic!("violated: {promise}; but it succeeded"),
        Err(error) if error.kind == kind => {}
        Err(error) => panic!("violated: {promise} with {kind:?}; but: {error} ({:?})", error.kind),
    }
}
