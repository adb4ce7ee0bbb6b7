//! Calls `cargo llvm-cov`, which builds an instrumented `storm` in a target folder of its own and reads its counters.
//! It finds the LLVM tools of the toolchain; `LLVM_COV` and `LLVM_PROFDATA` name others.

use std::path::Path;
use std::process::{Command, Stdio};

use crate::Failed;

/// The command line that runs the instrumented `storm`, without the arguments of `storm`.
pub(super) const STORM: [&str; 12] = [
    "cargo",
    "llvm-cov",
    "run",
    "--no-report",
    "--profile",
    PROFILE,
    "--locked",
    "--package",
    "sim",
    "--bin",
    "storm",
    "--",
];

const PROFILE: &str = "lab";

/// Builds the instrumented `storm`, and discards the counters of earlier campaigns.
pub(super) fn build(root: &Path) -> Result<(), Failed> {
    output(root, &["llvm-cov", "--version"])
        .map_err(|_| Failed::environment("cargo-llvm-cov is missing: run `cargo install cargo-llvm-cov --locked`"))?;
    output(root, &[&STORM[1..], &["--version"]].concat())?;
    output(root, &["llvm-cov", "clean", "--profraw-only"]).map(drop)
}

/// The counters of the last campaign, in the JSON format of `llvm-cov export`.
pub(super) fn export(root: &Path) -> Result<Vec<u8>, Failed> {
    output(root, &["llvm-cov", "report", "--json", "--profile", PROFILE])
}

/// Runs Cargo, whose progress and errors go to the terminal.
fn output(root: &Path, arguments: &[&str]) -> Result<Vec<u8>, Failed> {
    let mut cargo = Command::new("cargo");
    cargo.args(arguments).current_dir(root).stdin(Stdio::null()).stderr(Stdio::inherit());
    let ended = cargo.output().map_err(|error| Failed::environment(format!("cargo: {error}")))?;
    if !ended.status.success() {
        return Err(Failed::environment(format!("`cargo {}` failed: see the errors above", arguments.join(" "))));
    }
    Ok(ended.stdout)
}
