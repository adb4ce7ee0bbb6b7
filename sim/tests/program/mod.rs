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

pub(crate) fn storm_command() -> Command {
    Command::new(env!("CARGO_BIN_EXE_storm"))
}

/// What a program has printed.
#[derive(Debug)]
pub(crate) struct Printed {
    pub(crate) stdout: String,
    pub(crate) stderr: String,
}

impl Printed {
    #[track_caller]
    pub(crate) fn json(&self) -> serde_json::Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }
}

/// Runs a command, which must end with this code and without a panic.
#[track_caller]
pub(crate) fn exits(command: &mut Command, code: i32) -> Printed {
    let Output { status, stdout, stderr } = command.output().unwrap();
    let [stdout, stderr] = [stdout, stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    assert!(status.code() == Some(code) && !stderr.contains("panicked"), "{command:?}: {status}\n{stdout}{stderr}");
    Printed { stdout, stderr }
}

/// Runs `storm`, which must end with this code.
#[track_caller]
pub(crate) fn storm(arguments: &[&str], code: i32) -> Printed {
    exits(storm_command().args(arguments), code)
}

/// Runs `storm`, which must end with a usage error that has these words.
#[track_caller]
pub(crate) fn refused(arguments: &[&str], words: &str) {
    let errors = storm(arguments, 2).stderr;
    assert!(errors.contains(words), "{arguments:?}: `{words}` is missing from {errors}");
}

/// Writes a file below `folder`, and returns its path as an argument.
pub(crate) fn write(folder: impl AsRef<Path>, name: &str, content: impl AsRef<[u8]>) -> String {
    let file = folder.as_ref().join(name);
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    std::fs::write(&file, content).unwrap();
    file.to_str().unwrap().to_string()
}

/// Why this machine cannot run strace with this filter; `None` when it can.
pub(crate) fn cannot_trace(filter: &str) -> Option<String> {
    match Command::new("strace").args(["-f", "-o", "/dev/null", "-e", filter, "true"]).output() {
        Err(error) => Some(format!("cannot run strace ({error}): install it (on Debian: apt-get install strace)")),
        Ok(probe) if probe.status.success() => None,
        Ok(probe) => {
            Some(format!("strace is not permitted to trace here: {}", String::from_utf8_lossy(&probe.stderr).trim()))
        }
    }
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
