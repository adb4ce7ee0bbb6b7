//! The offline tools on directories in a bad state: without write access, and without a manifest pointer.
//! Following the advice of a message must lead to an end.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::support::{Printed, STORMGLASS, printed};

/// Runs the program in `folder`. Root gives up its right to ignore permissions.
fn run(folder: &Path, words: &str) -> Printed {
    let is_root = rustix::process::geteuid().is_root();
    let mut command = Command::new(if is_root { "setpriv" } else { STORMGLASS });
    if is_root {
        command.args(["--bounding-set=-dac_override", "--inh-caps=-dac_override", STORMGLASS]);
    }
    printed(command.args(words.split(' ')).current_dir(folder).output().unwrap())
}

#[track_caller]
fn expect(folder: &Path, words: &str, code: i32, text: &str) {
    let printed = run(folder, words);
    assert!(printed.code == code && (printed.out.contains(text) || printed.err.contains(text)), "{words}: {printed:?}");
}

/// The directory `d`, with one key in a table and one in the WAL only.
fn filled() -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for words in ["put flushed one --data d", "flush --data d", "put logged two --data d"] {
        expect(folder.path(), words, 0, "");
    }
    folder
}

#[test]
fn a_read_only_directory_is_read_and_backed_up() {
    let folder = filled();
    let folder = folder.path();
    let chmod = |mode, path| {
        assert!(Command::new("chmod").args(["-R", mode, path]).current_dir(folder).status().unwrap().success())
    };
    chmod("a-w", "d");
    expect(folder, "get logged --data d", 0, "two");
    expect(folder, "scan --data d", 0, "one");
    for words in ["verify d", "statistics --data d", "explain logged --data d", "inspect tree d", "backup d backups"] {
        expect(folder, words, 0, "");
    }
    for words in ["put key value --data d", "flush --data d", "compact --data d", "checkpoint d copy"] {
        expect(folder, words, 3, "make it writable, or work on a copy");
    }
    let lock = fs::File::open(folder.join("d/LOCK")).unwrap();
    lock.lock().unwrap();
    expect(folder, "backup d backups", 3, "d: in use");
    chmod("a-w", "backups");
    expect(folder, "backups backups --verify", 0, "");
    expect(folder, "restore backups restored", 0, "");
    chmod("u+w", ".");
    expect(folder, "get logged --data restored", 0, "two");
    expect(folder, "get flushed --data restored", 0, "one");
}

#[test]
fn a_lost_manifest_pointer_is_rewritten() {
    let folder = filled();
    let folder = folder.path();
    fs::write(folder.join("d/CURRENT"), "").unwrap();
    expect(folder, "get flushed --data d", 3, "stormglass relink");
    expect(folder, "verify d", 1, "stormglass relink");
    expect(folder, "inspect manifest d", 1, "+ table 1");
    expect(folder, "relink d", 0, "CURRENT now names d/manifest-");
    expect(folder, "relink d --json", 0, r#"{"relinked":[]}"#);
    expect(folder, "get flushed --data d", 0, "one");
    expect(folder, "get logged --data d", 0, "two");
    expect(folder, "relink nowhere", 2, "not found");
}
