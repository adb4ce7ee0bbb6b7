//! Puts the commit into the `--version` of a program. `sim/cli/build.rs` is a link to this file.
//! Outside a Git checkout, `STORMGLASS_COMMIT` names it.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "a build script runs outside the simulator")]

use std::process::Command;

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).output().ok().filter(|output| output.status.success())?;
    Some(String::from_utf8_lossy(&output.stdout).trim().to_string())
}

fn main() {
    println!("cargo::rerun-if-env-changed=STORMGLASS_COMMIT");
    // The sources may have been unpacked inside another project's checkout.
    let is_checkout = git(&["ls-files", "--error-unmatch", "build.rs"]).is_some();
    // Only shipped builds follow each commit; others would be recompiled after every one.
    let follows = std::env::var("PROFILE").is_ok_and(|profile| profile == "release");
    if let Some(log) = git(&["rev-parse", "--git-path", "logs/HEAD"]).filter(|_| is_checkout && follows) {
        println!("cargo::rerun-if-changed={log}");
    }
    let given = std::env::var("STORMGLASS_COMMIT").ok().filter(|commit| !commit.is_empty());
    let commit = given.or_else(|| git(&["rev-parse", "--short=8", "HEAD"]).filter(|_| is_checkout && follows));
    let build = commit.unwrap_or_else(|| if follows { "unknown commit" } else { "development build" }.to_string());
    println!("cargo::rustc-env=STORMGLASS_BUILD={build}");
}
