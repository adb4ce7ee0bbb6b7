//! The scratch copy of the source tree in which mutants are built. The repository itself is never changed.
//!
//! ```text
//!   OUT/source     every file that git tracks or would add, with the mutants written into it
//!   OUT/build      the target folder of all builds
//!   OUT/storm-N    the programs: 0 has all switchable mutants, and any other number is a mutant's own build
//! ```

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Instant;

use xxhash_rust::xxh3::Xxh3;

use super::anchor::Files;
use super::switch;
use crate::Failed;
use crate::sources::is_database;

/// Not needed for the build.
const LEFT_OUT: [&str; 3] = ["engine/fuzz/", "sim/museum/", "engine/benches/peers/"];

/// How much of a failed build's output is shown.
const ERROR_LINES_MAX: usize = 60;

/// The optimised, incremental profile in Cargo.toml.
const PROFILE: &str = "lab";

/// A `storm` program with mutants in it.
#[derive(Clone)]
pub(super) struct Built {
    pub(super) storm: PathBuf,
    pub(super) seconds: f64,
}

/// A locked output folder, with its copy of the source tree.
pub(super) struct Scratch {
    root: PathBuf,
    out: PathBuf,
    source: PathBuf,
    /// Two runs in one folder would overwrite each other's sources.
    _lock: File,
}

/// The root of the repository around the working directory.
pub(super) fn root() -> Result<PathBuf, Failed> {
    let found = git(Path::new("."), &["rev-parse", "--show-toplevel"]);
    found
        .map(|path| PathBuf::from(path.trim_end()))
        .map_err(|why| Failed::usage(format!("mutants are built from source: run this in the repository ({why})")))
}

/// The library sources of the engine and the cluster, and the file that gets the switch.
pub(super) fn mutable_files(root: &Path) -> Result<Files, Failed> {
    let read = |file: String| {
        let path = root.join(&file);
        Ok((file, fs::read_to_string(&path).map_err(|error| failed_at(&path, error))?))
    };
    files(root)?.into_iter().filter(|file| is_database(file) || file == switch::ROOT).map(read).collect()
}

impl Scratch {
    pub(super) fn open(root: PathBuf, out: &Path) -> Result<Self, Failed> {
        fs::create_dir_all(out).map_err(|error| failed_at(out, error))?;
        let out = fs::canonicalize(out).map_err(|error| failed_at(out, error))?;
        let path = out.join("lock");
        let lock = File::create(&path).map_err(|error| failed_at(&path, error))?;
        if lock.try_lock().is_err() {
            return Err(Failed::usage(format!(
                "another run is using {}: wait for it, or choose another directory with --out",
                out.display()
            )));
        }
        Ok(Self { root, source: out.join("source"), out, _lock: lock })
    }

    pub(super) fn out(&self) -> &Path {
        &self.out
    }

    pub(super) fn source(&self) -> &Path {
        &self.source
    }

    /// A hash of the repository's files that determine the program's behaviour.
    pub(super) fn hash(&self) -> Result<String, Failed> {
        let mut hash = Xxh3::new();
        for file in files(&self.root)?.iter().filter(|file| is_program(file)) {
            let path = self.root.join(file);
            hash.update(file.as_bytes());
            hash.update(&fs::read(&path).map_err(|error| failed_at(&path, error))?);
        }
        Ok(format!("{:016x}", hash.digest()))
    }

    /// Builds `OUT/storm-NUMBER` with `mutated` in place of the repository's files. The inner error is the compiler's output.
    pub(super) fn build(&self, mutated: &Files, number: u32) -> Result<Result<Built, String>, Failed> {
        self.copy_tree(mutated)?;
        let (started, target) = (Instant::now(), self.out.join("build"));
        let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
        let built = Command::new(cargo)
            .args(["build", "--quiet", "--profile", PROFILE, "--locked", "--package", "sim", "--bin", "storm"])
            .args(["--message-format", "short"])
            .current_dir(&self.source)
            .env("CARGO_TARGET_DIR", &target)
            .stdin(Stdio::null())
            .output()
            .map_err(|error| Failed::environment(format!("cargo: {error}")))?;
        if !built.status.success() {
            let output = String::from_utf8_lossy(&built.stderr);
            let errors: Vec<&str> =
                output.lines().filter(|line| !line.contains("warning:")).take(ERROR_LINES_MAX).collect();
            return Ok(Err(format!("{}\nThe sources are in {}.", errors.join("\n"), self.source.display())));
        }
        let storm = self.out.join(format!("storm-{number}"));
        fs::copy(target.join(PROFILE).join("storm"), &storm).map_err(|error| failed_at(&storm, error))?;
        Ok(Ok(Built { storm, seconds: started.elapsed().as_secs_f64() }))
    }

    fn copy_tree(&self, mutated: &Files) -> Result<(), Failed> {
        let files = files(&self.root)?;
        remove_others(&self.source, &self.source, &files)?;
        for file in &files {
            let original = self.root.join(file);
            let content = match mutated.get(file) {
                Some(text) => text.clone().into_bytes(),
                None => fs::read(&original).map_err(|error| failed_at(&original, error))?,
            };
            write_if_changed(&self.source.join(file), &content)?;
        }
        Ok(())
    }
}

/// Every file that git tracks or would add.
fn files(root: &Path) -> Result<BTreeSet<String>, Failed> {
    let listed = git(root, &["ls-files", "-z", "--cached", "--others", "--exclude-standard"]);
    let listed = listed.map_err(|why| Failed::environment(format!("git ls-files: {why}")))?;
    let files = listed.split('\0').filter(|file| !file.is_empty() && !LEFT_OUT.iter().any(|out| file.starts_with(out)));
    // A deleted file is listed until the deletion is staged.
    Ok(files.filter(|file| root.join(file).is_file()).map(str::to_string).collect())
}

fn is_program(file: &str) -> bool {
    let of_build = file.ends_with("Cargo.toml") || file.ends_with("Cargo.lock") || file.starts_with(".cargo/");
    of_build || file.contains("/src/") || file.starts_with("scenarios/")
}

fn git(folder: &Path, arguments: &[&str]) -> Result<String, String> {
    let ended = Command::new("git").args(arguments).current_dir(folder).stdin(Stdio::null()).output();
    let ended = ended.map_err(|error| error.to_string())?;
    if ended.status.success() {
        Ok(String::from_utf8_lossy(&ended.stdout).into_owned())
    } else {
        Err(String::from_utf8_lossy(&ended.stderr).trim_end().to_string())
    }
}

fn failed_at(path: &Path, error: std::io::Error) -> Failed {
    Failed::environment(format!("{}: {error}", path.display()))
}

/// Leaves an equal file alone, because cargo rebuilds whatever was written.
fn write_if_changed(to: &Path, content: &[u8]) -> Result<(), Failed> {
    if fs::read(to).is_ok_and(|there| there == content) {
        return Ok(());
    }
    if let Some(folder) = to.parent() {
        fs::create_dir_all(folder).map_err(|error| failed_at(folder, error))?;
    }
    fs::write(to, content).map_err(|error| failed_at(to, error))
}

/// Removes every file below `folder` that is not among `files`.
fn remove_others(source: &Path, folder: &Path, files: &BTreeSet<String>) -> Result<(), Failed> {
    let Ok(entries) = fs::read_dir(folder) else { return Ok(()) };
    for entry in entries {
        let path = entry.map_err(|error| failed_at(folder, error))?.path();
        if path.is_dir() {
            remove_others(source, &path, files)?;
            continue;
        }
        let name = path.strip_prefix(source).ok().and_then(Path::to_str).map(|name| name.replace('\\', "/"));
        if !name.is_some_and(|name| files.contains(&name)) {
            fs::remove_file(&path).map_err(|error| failed_at(&path, error))?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_copy_loses_deleted_files_and_keeps_the_time_of_unchanged_ones() {
        let folder = tempfile::tempdir().expect("create a temporary directory");
        let (source, kept) = (folder.path(), folder.path().join("x/kept"));
        let modified = || fs::metadata(&kept).and_then(|data| data.modified()).expect("a time");
        write_if_changed(&kept, b"text").expect("a copy");
        write_if_changed(&source.join("x/gone"), b"text").expect("a copy");
        let written = modified();
        write_if_changed(&kept, b"text").expect("a copy");
        remove_others(source, source, &BTreeSet::from(["x/kept".to_string()])).expect("removal");
        assert_eq!(modified(), written);
        assert!(!source.join("x/gone").exists());
    }
}
