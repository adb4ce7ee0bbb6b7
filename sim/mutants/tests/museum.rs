//! Every mutant still applies, and `cargo museum` names one that does not. Draws of mechanical mutants are repeatable.
//! The other commands are those of `storm`.
#![allow(clippy::unwrap_used, reason = "a panic fails the test")]
#![allow(clippy::disallowed_methods, reason = "tests write files and start programs")]

use std::path::{Path, PathBuf};
use std::process::Command;

struct Printed {
    stdout: String,
    stderr: String,
}

#[track_caller]
fn exits(command: &mut Command, code: i32) -> Printed {
    let output = command.output().unwrap();
    let stdout = String::from_utf8(output.stdout).unwrap();
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(code), "{command:?}\n{stdout}{stderr}");
    Printed { stdout, stderr }
}

fn mutants() -> Command {
    Command::new(env!("CARGO_BIN_EXE_mutants"))
}

#[track_caller]
fn museum(folder: &Path, arguments: &[&str], code: i32) -> Printed {
    exits(mutants().arg("museum").args(arguments).current_dir(folder), code)
}

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn write(folder: &Path, name: &str, content: impl AsRef<[u8]>) {
    let file = folder.join(name);
    std::fs::create_dir_all(file.parent().unwrap()).unwrap();
    std::fs::write(file, content).unwrap();
}

fn empty_repository() -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    exits(Command::new("git").args(["init", "--quiet"]).current_dir(&folder), 0);
    folder
}

#[test]
fn every_mutant_applies() {
    let said = museum(&root(), &["--check"], 0).stdout;
    let bugs: usize = said.split_whitespace().next().unwrap().parse().unwrap();
    assert!(bugs >= 30, "{said}");
}

#[test]
#[ignore = "slow"]
fn the_canary_is_among_the_mutants() {
    assert_eq!(museum(&root(), &["--check", "--only", "canary*", "--json"], 0).stdout.trim(), "{\"apply\":1}");
}

#[test]
fn a_mutant_survives_a_move_and_is_refused_by_name_once_its_code_has_changed() {
    let folder = empty_repository();
    let write = |file: &str, text: &str| write(folder.path(), file, text);
    let notes = "title: a\norigin: b\nmechanism: c\ncheck: d\ncampaign: e\n";
    write("sim/museum/001-a.yaml", &format!("{notes}edits: [{{ item: close, replace: sync();, with: '' }}]"));
    write("engine/lsm/src/a.rs", "fn close() { sync(); }");
    museum(folder.path(), &["--check"], 0);
    write("engine/lsm/src/a.rs", "");
    write("cluster/node/src/b.rs", "fn close() {\n    // Durable.\n    sync();\n}");
    museum(folder.path(), &["--check"], 0);
    write("cluster/node/src/b.rs", "fn close() { flush(); }");
    let errors = museum(folder.path(), &[], 2).stderr;
    assert!(errors.contains("001-a.yaml no longer applies") && errors.contains("sync();"), "{errors}");
}

#[test]
fn a_draw_survives_edits_and_leaves_out_other_draws_and_harmless_mutants() {
    let folder = empty_repository();
    let list = |more: &[&str], code| museum(folder.path(), &[&["--list", "--json", "--draw"], more].concat(), code);
    let numbers = |more: &[&str]| -> Vec<u64> {
        let number = |line: &str| serde_json::from_str::<serde_json::Value>(line).unwrap()["number"].as_u64();
        list(more, 0).stdout.lines().filter_map(number).collect()
    };
    let code = format!("fn close() {{ {} }}", "sync();".repeat(30));
    write(folder.path(), "sim/museum/harmless.txt", "# None yet.\n");
    write(folder.path(), "engine/lsm/src/a.rs", &code);
    write(folder.path(), "engine/lsm/src/a_tests.rs", &code);
    let drawn = numbers(&["7:5"]);
    assert_eq!((drawn.len(), numbers(&["7:99"]).len(), numbers(&["7:5", "--except", "7:2"]).len()), (5, 30, 3));
    assert_ne!(numbers(&["8:5"]), drawn);
    write(folder.path(), "engine/lsm/src/a.rs", format!("fn open() {{}}\n{}", code.replace(';', ";\n")));
    write(folder.path(), "sim/museum/harmless.txt", format!("{} It is synced again.\n", drawn[0]));
    assert_eq!(numbers(&["7:5"]), drawn[1..]);
    write(folder.path(), "sim/museum/harmless.txt", drawn[0].to_string());
    // A label needs a reason.
    list(&["7:5"], 2);
}

#[test]
fn bad_usage_ends_with_two() {
    for arguments in
        [&["--only", "no-such-bug*"][..], &["--shard", "4/3"], &["--time", "long"], &["--runs", "0"], &["--draw", "7"]]
    {
        museum(&root(), arguments, 2);
    }
    exits(mutants().args(["coverage", "--lines", "0"]), 2);
    exits(mutants().args(["coverage", "--again", "--time", "1m"]), 2);
}

#[test]
fn a_mutated_program_has_the_commands_of_storm() {
    assert!(exits(mutants().arg("list"), 0).stdout.contains("network-minority-partition"));
}
