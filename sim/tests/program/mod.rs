//! Builds `stormglass` for the tests of `storm`. It belongs to another package, so Cargo does not build it for them.
//!
//! ```text
//!   target/debug/storm        the binary under test
//!   target/debug/stormglass   built next to it, with the features that `cargo test --workspace` selects
//! ```

use std::path::Path;
use std::process::Command;

/// Builds the binary. Cargo builds a package's binaries for its tests, and selecting tests of both packages gives the
/// same features as `cargo test --workspace`, so nothing is rebuilt.
pub(crate) fn build_stormglass() {
    let folder = Path::new(env!("CARGO_BIN_EXE_storm")).parent().unwrap();
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["test", "--quiet", "--workspace", "--no-run", "--test", "operator", "--test", "syscalls"]);
    cargo.arg("--target-dir").arg(folder.parent().unwrap()).current_dir(root);
    if folder.ends_with("release") {
        cargo.arg("--release");
    }
    assert!(cargo.status().unwrap().success(), "stormglass does not build");
}
