//! The programs and files that the tests share. `stormglass` belongs to another package, so Cargo does not build it.
//!
//! ```text
//!   target/debug/storm        the binary under test
//!   target/debug/stormglass   built next to it, with the same profile; after `cargo test --workspace` it is up to date
//! ```

use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::Once;

/// The root of the repository.
pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().to_path_buf()
}

/// The path of a file of the scenario library.
pub(crate) fn scenario(name: &str) -> String {
    root().join("scenarios").join(name).to_str().unwrap().to_string()
}

pub(crate) fn storm(arguments: &[&str]) -> Output {
    Command::new(env!("CARGO_BIN_EXE_storm")).args(arguments).output().unwrap()
}

/// Builds `stormglass`, once for all tests.
pub(crate) fn build_stormglass() {
    static BUILT: Once = Once::new();
    BUILT.call_once(|| {
        let folder = Path::new(env!("CARGO_BIN_EXE_storm")).parent().unwrap();
        let profile = if folder.ends_with("debug") { "test".as_ref() } else { folder.file_name().unwrap() };
        let mut cargo = cargo();
        cargo.args(["build", "--quiet", "--package", "cluster", "--profile"]).arg(profile);
        cargo.arg("--target-dir").arg(folder.parent().unwrap());
        assert!(cargo.status().unwrap().success(), "stormglass does not build");
    });
}

/// Cargo, in the root of the repository.
pub(crate) fn cargo() -> Command {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.current_dir(root());
    // Cargo sets these for this test. The build script of `ring` watches them, so it and all its dependents would be rebuilt.
    let describes_package =
        |name: &str| ["CARGO_PKG_", "CARGO_MANIFEST_", "OUT_DIR"].iter().any(|start| name.starts_with(start));
    for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_str().is_some_and(describes_package)) {
        cargo.env_remove(name);
    }
    cargo
}
