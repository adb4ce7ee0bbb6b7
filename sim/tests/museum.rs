//! Every mutant still applies, and `storm museum` names one that does not. Draws of mechanical mutants are repeatable.

use std::path::Path;
use std::process::{Command, Output};

use crate::program::root;

fn museum(folder: &Path, arguments: &[&str]) -> Output {
    let storm = env!("CARGO_BIN_EXE_storm");
    Command::new(storm).arg("museum").args(arguments).current_dir(folder).output().unwrap()
}

fn write(folder: &Path, file: &str, text: &str) {
    std::fs::create_dir_all(folder.join(file).parent().unwrap()).unwrap();
    std::fs::write(folder.join(file), text).unwrap();
}

fn git(folder: &Path, arguments: &[&str]) {
    assert!(Command::new("git").args(arguments).current_dir(folder).status().unwrap().success());
}

#[test]
fn every_mutant_applies_and_the_canary_is_among_them() {
    let output = museum(&root(), &["--check"]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let said = String::from_utf8(output.stdout).unwrap();
    let bugs: usize = said.split_whitespace().next().unwrap().parse().unwrap();
    assert!(bugs >= 30, "{said}");
    let output = museum(&root(), &["--check", "--only", "canary*", "--json"]);
    assert_eq!(String::from_utf8(output.stdout).unwrap().trim(), "{\"apply\":1}");
}

#[test]
fn a_mutant_survives_a_move_and_is_refused_by_name_once_its_code_has_changed() {
    let folder = tempfile::tempdir().unwrap();
    git(folder.path(), &["init", "--quiet"]);
    let write = |file: &str, text: &str| write(folder.path(), file, text);
    let notes = "title: a\norigin: b\nmechanism: c\ncheck: d\ncampaign: e\n";
    write("sim/museum/001-a.yaml", &format!("{notes}edits: [{{ item: close, replace: sync();, with: '' }}]"));
    write("engine/lsm/src/a.rs", "fn close() { sync(); }");
    assert!(museum(folder.path(), &["--check"]).status.success());
    write("engine/lsm/src/a.rs", "");
    write("cluster/node/src/b.rs", "fn close() {\n    // Durable.\n    sync();\n}");
    assert!(museum(folder.path(), &["--check"]).status.success());
    write("cluster/node/src/b.rs", "fn close() { flush(); }");
    let output = museum(folder.path(), &[]);
    let errors = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(2), "{errors}");
    assert!(errors.contains("001-a.yaml no longer applies") && errors.contains("sync();"), "{errors}");
}

#[test]
fn a_draw_survives_edits_and_leaves_out_other_draws_and_harmless_mutants() {
    let folder = tempfile::tempdir().unwrap();
    git(folder.path(), &["init", "--quiet"]);
    let list = |more: &[&str]| museum(folder.path(), &[&["--list", "--json", "--draw"], more].concat());
    let numbers = |more: &[&str]| -> Vec<u64> {
        let number = |line: &str| serde_json::from_str::<serde_json::Value>(line).unwrap()["number"].as_u64();
        String::from_utf8(list(more).stdout).unwrap().lines().filter_map(number).collect()
    };
    let code = format!("fn close() {{ {} }}", "sync();".repeat(30));
    write(folder.path(), "sim/museum/harmless.txt", "# None yet.\n");
    write(folder.path(), "engine/lsm/src/a.rs", &code);
    write(folder.path(), "engine/lsm/src/a_tests.rs", &code);
    let drawn = numbers(&["7:5"]);
    assert_eq!((drawn.len(), numbers(&["7:99"]).len(), numbers(&["7:5", "--except", "7:2"]).len()), (5, 30, 3));
    assert_ne!(numbers(&["8:5"]), drawn);
    write(folder.path(), "engine/lsm/src/a.rs", &format!("fn open() {{}}\n{}", code.replace(';', ";\n")));
    write(folder.path(), "sim/museum/harmless.txt", &format!("{} It is synced again.\n", drawn[0]));
    assert_eq!(numbers(&["7:5"]), drawn[1..]);
    write(folder.path(), "sim/museum/harmless.txt", &drawn[0].to_string());
    assert_eq!(list(&["7:5"]).status.code(), Some(2), "a label needs a reason");
}

#[test]
fn bad_usage_ends_with_two() {
    for arguments in
        [&["--only", "no-such-bug*"][..], &["--shard", "4/3"], &["--time", "long"], &["--runs", "0"], &["--draw", "7"]]
    {
        let output = museum(&root(), arguments);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{arguments:?}: {errors}");
        assert!(!errors.contains("panicked"), "{errors}");
    }
}
