//! The scratch copy of the source tree in which mutants are built. The repository itself is never changed.
//!
//! ```text
//!   OUT/source     every file that git tracks or would add, with the mutants written into it
//!   OUT/build      the target folder of all builds
//!   OUT/storm-N    the programs: 0 has all switchable mutants, and any other number is a mutant's own build
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;
use stormglass_tools::sources::is_database;
use xxhash_rust::xxh3::Xxh3;

use super::anchor::Files;
use super::{failed_at, switch};
use crate::Failed;

/// Not needed for the build.
const LEFT_OUT: [&str; 3] = ["engine/fuzz/", "sim/museum/", "engine/benches/peers/"];

/// An error of the compiler.
pub(super) struct Diagnostic {
    pub(super) text: String,
    /// The bytes that it points at, by file.
    pub(super) offsets: BTreeMap<String, Vec<usize>>,
}

impl Diagnostic {
    fn parse(line: &str) -> Option<Self> {
        let message = &serde_json::from_str::<Value>(line).ok()?["message"];
        let mut diagnostic = Self { text: message["rendered"].as_str()?.to_string(), offsets: BTreeMap::new() };
        diagnostic.add_offsets(message);
        (message["level"] == "error").then_some(diagnostic)
    }

    fn add_offsets(&mut self, part: &Value) {
        if let (Some(file), Some(offset)) = (part["file_name"].as_str(), part["byte_start"].as_u64()) {
            self.offsets.entry(file.to_string()).or_default().push(offset as usize);
        }
        let parts = ["spans", "children"].into_iter().filter_map(|key| part[key].as_array()).flatten();
        parts.chain(part["expansion"].get("span")).for_each(|part| self.add_offsets(part));
    }
}

/// A locked output folder, with its copy of the source tree.
pub(super) struct Scratch {
    /// The repository's files when the run began, so that later edits do not get into its programs.
    tree: BTreeMap<String, Vec<u8>>,
    out: PathBuf,
    source: PathBuf,
    /// Two runs in one folder would overwrite each other's sources.
    _lock: File,
}

/// The root of the repository around the working directory.
pub(crate) fn root() -> Result<PathBuf, Failed> {
    let found = git(Path::new("."), &["rev-parse", "--show-toplevel"]);
    found
        .map(|path| PathBuf::from(path.trim_end()))
        .map_err(|why| Failed::usage(format!("this command needs the sources: run it in a checkout ({why})")))
}

/// The library sources of the engine and the cluster, and the file that gets the switch.
pub(super) fn mutable_files(root: &Path) -> Result<Files, Failed> {
    let read = |file: String| {
        let path = root.join(&file);
        Ok((file, fs::read_to_string(&path).map_err(failed_at(&path))?))
    };
    files(root)?.into_iter().filter(|file| is_database(file) || file == switch::ROOT).map(read).collect()
}

impl Scratch {
    pub(super) fn open(root: &Path, out: &Path) -> Result<Self, Failed> {
        fs::create_dir_all(out).map_err(failed_at(out))?;
        let out = fs::canonicalize(out).map_err(failed_at(out))?;
        let path = out.join("lock");
        let lock = File::create(&path).map_err(failed_at(&path))?;
        if lock.try_lock().is_err() {
            return Err(Failed::usage(format!(
                "another run is using {}: wait for it, or choose another directory with --out",
                out.display()
            )));
        }
        let mut tree = BTreeMap::new();
        for file in files(root)? {
            let path = root.join(&file);
            tree.insert(file, fs::read(&path).map_err(failed_at(&path))?);
        }
        Ok(Self { tree, source: out.join("source"), out, _lock: lock })
    }

    pub(super) fn out(&self) -> &Path {
        &self.out
    }

    pub(super) fn source(&self) -> &Path {
        &self.source
    }

    /// A hash of the repository's files that determine the program's behaviour, with the `database` in which the mutants were located.
    pub(super) fn hash(&self, database: &Files) -> String {
        let mut hash = Xxh3::new();
        for (file, content) in self.tree.iter().filter(|(file, _)| is_program(file)) {
            hash.update(file.as_bytes());
            hash.update(database.get(file).map_or(content, String::as_bytes));
        }
        format!("{:016x}", hash.digest())
    }

    pub(super) fn program(&self, number: u32) -> PathBuf {
        self.out.join(format!("storm-{number}"))
    }

    /// Builds a program with `mutated` in place of the repository's files, or returns the compiler's errors.
    pub(super) fn build(&self, mutated: &Files, number: u32, profile: &str) -> Result<Vec<Diagnostic>, Failed> {
        remove_others(&self.source, &self.source, &self.tree.keys().cloned().collect())?;
        for (file, content) in &self.tree {
            write_if_changed(&self.source.join(file), mutated.get(file).map_or(content, String::as_bytes))?;
        }
        let target = self.out.join("build");
        let cargo = std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into());
        let built = Command::new(cargo)
            .args(["build", "--quiet", "--profile", profile, "--locked", "--package", "mutants"])
            .args(["--message-format", "json-diagnostic-short"])
            .current_dir(&self.source)
            .env("CARGO_TARGET_DIR", &target)
            .stdin(Stdio::null())
            .output()
            .map_err(|error| Failed::environment(format!("cargo: {error}")))?;
        let errors: Vec<_> = String::from_utf8_lossy(&built.stdout).lines().filter_map(Diagnostic::parse).collect();
        if built.status.success() {
            let storm = target.join(if matches!(profile, "dev" | "test") { "debug" } else { profile }).join("mutants");
            fs::copy(&storm, self.program(number)).map_err(failed_at(&storm))?;
        } else if errors.is_empty() {
            return Err(Failed::environment(format!("cargo: {}", String::from_utf8_lossy(&built.stderr))));
        }
        Ok(errors)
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

/// Leaves an equal file alone, because cargo rebuilds whatever was written.
fn write_if_changed(to: &Path, content: &[u8]) -> Result<(), Failed> {
    if fs::read(to).is_ok_and(|there| there == content) {
        return Ok(());
    }
    if let Some(folder) = to.parent() {
        fs::create_dir_all(folder).map_err(failed_at(folder))?;
    }
    fs::write(to, content).map_err(failed_at(to))
}

/// Removes every file below `folder` that is not among `files`.
fn remove_others(source: &Path, folder: &Path, files: &BTreeSet<String>) -> Result<(), Failed> {
    let Ok(entries) = fs::read_dir(folder) else { return Ok(()) };
    for entry in entries {
        let path = entry.map_err(failed_at(folder))?.path();
        if path.is_dir() {
            remove_others(source, &path, files)?;
            continue;
        }
        let name = path.strip_prefix(source).ok().and_then(Path::to_str).map(|name| name.replace('\\', "/"));
        if !name.is_some_and(|name| files.contains(&name)) {
            fs::remove_file(&path).map_err(failed_at(&path))?;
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
