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
    // Cargo sets these for this test. The build script of `ring` watches them, so it and all its dependents would be rebuilt.
    let describes_package =
        |name: &str| ["CARGO_PKG_", "CARGO_MANIFEST_", "OUT_DIR"].iter().any(|start| name.starts_with(start));
    for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(describes_package)) {
        cargo.env_remove(name);
    }
    if folder.ends_with("release") {
        cargo.arg("--release");
    }
    assert!(cargo.status().unwrap().success(), "stormglass does not build");
}
