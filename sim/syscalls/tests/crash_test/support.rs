//! Hand-written traces, and real runs in temporary directories.

use std::collections::BTreeSet;
use std::io::Write;
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::AtomicBool;

use stormglass_syscalls::{
    Disk, Error, FileSystem, History, Model, Options, Place, Report, Sectors, Tree, crash_test, trace,
};
use tempfile::TempDir;

pub(crate) const POSIX: Model = Model::new(FileSystem::Posix, Sectors::Atomic);
pub(crate) const TORN: Model = Model::new(FileSystem::Posix, Sectors::Torn);
pub(crate) const EXT4: Model = Model::new(FileSystem::Ext4, Sectors::Atomic);

/// Formats calls as `strace -f -xx` does. Lines without a thread belong to thread 7.
pub(crate) fn escaped(calls: &str) -> String {
    let mut text = String::new();
    for line in calls.lines().map(str::trim).filter(|line| !line.is_empty()) {
        text += if line.starts_with(|char: char| char.is_ascii_digit()) { "" } else { "7 " };
        for (index, part) in line.split('"').enumerate() {
            let hex: String = part.bytes().map(|byte| format!("\\x{byte:02x}")).collect();
            text += &if index % 2 == 0 { part.to_string() } else { format!("\"{hex}\"") };
        }
        text.push('\n');
    }
    text
}

/// The directory under test is `/r`, which is also the working directory.
pub(crate) fn place() -> Place {
    let mut place = Place::new("/r".into(), "/scratch/out".into());
    place.umask = 0o022;
    place
}

pub(crate) fn replayed(history: &mut History, calls: &str) -> Result<(), Error> {
    history.replay(&trace::parse(&escaped(calls))?, &place())
}

/// The history of `calls`, starting from these durable files. A name that ends in `/` is a directory.
pub(crate) fn history(files: &[(&str, &str)], calls: &str) -> Result<History, Error> {
    let mut setup = History::new(&Tree::default());
    for (path, text) in files {
        let length = text.len();
        let calls = match path.ends_with('/') {
            true => format!("mkdir(\"{path}\", 0777) = 0"),
            false => format!("creat(\"{path}\", 0666) = 3\nwrite(3, \"{text}\", {length}) = {length}"),
        };
        replayed(&mut setup, &calls)?;
    }
    let mut history = History::new(&setup.tree());
    replayed(&mut history, calls).map(|()| history)
}

/// A tree as `name=contents` words, with `0` for a zero byte.
pub(crate) fn shown(tree: &Tree) -> String {
    let entry = |path: &std::path::Path| match tree.file(path) {
        Some(bytes) => format!("{}={}", path.display(), String::from_utf8_lossy(bytes).replace('\0', "0")),
        None => path.display().to_string(),
    };
    tree.paths().map(entry).collect::<Vec<_>>().join(" ")
}

/// The states after a power loss at the end of a history, over several seeds.
pub(crate) fn final_states(history: &History, model: Model) -> Vec<Tree> {
    let disk = Disk::new(history, model);
    let end = disk.crash_points().pop_last().unwrap();
    let samples = (0..8).flat_map(|seed| disk.sample(end, 4096, seed).iter().collect::<Vec<_>>());
    samples.map(|losses| disk.state(end, &losses)).collect()
}

#[track_caller]
pub(crate) fn assert_states(model: Model, files: &[(&str, &str)], calls: &str, expected: &[&str]) {
    let found: BTreeSet<String> = final_states(&history(files, calls).unwrap(), model).iter().map(shown).collect();
    assert_eq!(found, expected.iter().map(ToString::to_string).collect());
}

/// Whether strace and these programs can run.
pub(crate) fn has_tools(tools: &[&str]) -> bool {
    let probe = tools.iter().fold("true".to_string(), |probe, tool| format!("{probe} && command -v {tool}"));
    let output = Command::new("strace").args(["-o", "/dev/null", "sh", "-c", &probe]).output();
    let has_tools = output.is_ok_and(|output| output.status.success());
    if !has_tools {
        assert!(std::env::var_os("CI").is_none(), "needs a working strace and {tools:?}");
        // Not `eprintln!`, which is shown only when a test fails.
        let _ = writeln!(std::io::stderr(), "skipped: needs a working strace and {tools:?}");
    }
    has_tools
}

/// A crash test in a temporary directory.
pub(crate) struct Case {
    pub(crate) options: Options,
    pub(crate) base: PathBuf,
    _temporary: TempDir,
}

impl Case {
    /// Runs `setup` in the directory under test.
    pub(crate) fn new(setup: &str, workload: &str, check: &str) -> Self {
        let temporary = tempfile::tempdir().unwrap();
        let base = temporary.path().canonicalize().unwrap();
        let mut options = Options::new(base.join("dir"), workload, check);
        options.out = Some(base.join("out"));
        std::fs::create_dir(&options.dir).unwrap();
        let output = Command::new("sh").args(["-ec", setup]).current_dir(&options.dir).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        Self { options, base, _temporary: temporary }
    }

    pub(crate) fn with(mut self, change: impl FnOnce(&mut Options)) -> Self {
        change(&mut self.options);
        self
    }

    pub(crate) fn run(&self) -> Result<Report, Error> {
        crash_test(&self.options, &AtomicBool::new(false), &mut |_| ())
    }
}
