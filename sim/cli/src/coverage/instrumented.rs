//! Builds a coverage-instrumented `storm` in a separate target directory.
//!
//! ```text
//!   cargo build, RUSTC_WORKSPACE_WRAPPER=target/coverage/rustc ─▶ engine, node, simulator: -C instrument-coverage
//!                                                                 every other crate: unchanged
//! ```
//!
//! Global flags would rebuild and instrument every dependency. The simulator's packages are included because generic engine and node
//! code is instantiated there. In all other respects, the build is that of `cargo storm`.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::{Failed, failed_at};

const WRAPPER: &str = "#!/bin/sh
# Written by `storm coverage`: instruments the packages that may have code of the database.
case $CARGO_PKG_NAME in
stormglass-check | stormglass-features | stormglass-harness | stormglass-reports | stormglass-runtime | stormglass-scenarios) ;;
stormglass-* | sim) exec \"$@\" -C instrument-coverage ;;
esac
exec \"$@\"
";

/// The Cargo profile of `cargo storm`.
const PROFILE: &str = "lab";

/// The separate target directory.
const BUILD: &str = "build";

/// The root of the enclosing repository. File names are relative to it.
pub(super) fn root() -> Result<PathBuf, Failed> {
    let here = std::env::current_dir().map_err(Failed::environment)?;
    let is_root = |folder: &&Path| {
        ["Cargo.toml", "engine/lsm", "cluster/node", "sim/cli"].iter().all(|part| folder.join(part).exists())
    };
    let root = here.ancestors().find(is_root).map(Path::to_path_buf);
    root.ok_or_else(|| Failed::usage("no source tree found: run `storm coverage` in the repository"))
}

/// The path of the instrumented executable in `folder`.
pub(super) fn program(folder: &Path) -> PathBuf {
    folder.join(BUILD).join(PROFILE).join(format!("storm{}", std::env::consts::EXE_SUFFIX))
}

/// Builds the instrumented executable in `folder` and returns its path.
pub(super) fn build(root: &Path, folder: &Path, is_quiet: bool) -> Result<PathBuf, Failed> {
    let wrapper = folder.join("rustc");
    // Cargo treats a rewritten wrapper as a new compiler, and rebuilds.
    if !fs::read(&wrapper).is_ok_and(|there| there == WRAPPER.as_bytes()) {
        fs::create_dir_all(folder).and_then(|()| fs::write(&wrapper, WRAPPER)).map_err(failed_at(&wrapper))?;
        executable(&wrapper).map_err(failed_at(&wrapper))?;
    }
    let target = folder.join(BUILD);
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["build", "--profile", PROFILE, "--locked", "--package", "sim", "--bin", "storm"]);
    if is_quiet {
        cargo.arg("--quiet");
    }
    cargo.current_dir(root).env("CARGO_TARGET_DIR", &target).env("RUSTC_WORKSPACE_WRAPPER", wrapper);
    // An instrumented build script would leave its counters in the source tree.
    cargo.env("LLVM_PROFILE_FILE", "/dev/null");
    let ended = cargo.stdin(Stdio::null()).stdout(Stdio::null()).status();
    let ended = ended.map_err(|error| Failed::environment(format!("cargo: {error}")))?;
    if ended.success() {
        Ok(program(folder))
    } else {
        Err(Failed::usage("the source tree does not build: see the errors above"))
    }
}

#[cfg(unix)]
fn executable(path: &Path) -> std::io::Result<()> {
    use std::os::unix::fs::PermissionsExt;
    fs::set_permissions(path, fs::Permissions::from_mode(0o755))
}

#[cfg(not(unix))]
fn executable(_path: &Path) -> std::io::Result<()> {
    Err(std::io::Error::other("coverage requires Linux or macOS: the compiler wrapper is a shell script"))
}
