//! Every mutant still applies, and `storm museum` names one that does not.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().to_path_buf()
}

fn museum(folder: &Path, arguments: &[&str]) -> Output {
    let storm = env!("CARGO_BIN_EXE_storm");
    Command::new(storm).arg("museum").args(arguments).current_dir(folder).output().unwrap()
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
    let write = |file: &str, text: &str| {
        std::fs::create_dir_all(folder.path().join(file).parent().unwrap()).unwrap();
        std::fs::write(folder.path().join(file), text).unwrap();
    };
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
fn bad_usage_ends_with_two() {
    for arguments in [&["--only", "no-such-bug*"][..], &["--shard", "4/3"], &["--time", "long"], &["--runs", "0"]] {
        let output = museum(&root(), arguments);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{arguments:?}: {errors}");
        assert!(!errors.contains("panicked"), "{errors}");
    }
}
