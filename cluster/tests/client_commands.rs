//! The data commands on a node and on a directory: exact bytes, binary keys, resuming scans, and the choice of node.

use std::fs::{self, File};
use std::path::Path;
use std::process::{Command, Output};

use serde_json::{Value, json};

use crate::support::{ClusterFiles, Printed, STORMGLASS, stormglass};

/// A node and a directory, which must behave the same.
struct Places {
    folder: tempfile::TempDir,
    cluster: ClusterFiles,
    _server: crate::support::Server,
}

impl Places {
    fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let cluster = ClusterFiles::new(folder.path(), 1, "");
        let _server = cluster.serve(1);
        Self { folder, cluster, _server }
    }

    /// The flags that name each place.
    fn flags(&self) -> [[String; 2]; 2] {
        let data = self.folder.path().join("embedded");
        [["--node".to_string(), self.cluster.address(1)], ["--data".to_string(), data.to_str().unwrap().to_string()]]
    }
}

fn run(place: &[String; 2], words: &[&str]) -> Output {
    Command::new(STORMGLASS).args(words).args(place).output().unwrap()
}

/// Runs a command that must succeed; returns its output as it is.
#[track_caller]
fn done(place: &[String; 2], words: &[&str]) -> Vec<u8> {
    let output = run(place, words);
    assert!(output.status.success(), "{words:?}: {}", String::from_utf8_lossy(&output.stderr));
    output.stdout
}

#[track_caller]
fn rows(bytes: &[u8]) -> Vec<Value> {
    std::str::from_utf8(bytes).unwrap().lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

#[test]
fn a_value_comes_back_byte_for_byte() {
    let places = Places::new();
    let file = places.folder.path().join("value");
    let all_bytes: Vec<u8> = (0..=u8::MAX).collect();
    for place in &places.flags() {
        for value in [&all_bytes[..], b"", b"text", b"a line\n", b"\x1b[2J"] {
            fs::write(&file, value).unwrap();
            done(place, &["put", "k", "--file", file.to_str().unwrap()]);
            assert_eq!(done(place, &["get", "k"]), value, "{place:?}");
        }
    }
}

#[test]
fn json_distinguishes_text_from_bytes_and_its_keys_round_trip() {
    let places = Places::new();
    let file = places.folder.path().join("value");
    fs::write(&file, b"\xff").unwrap();
    for place in &places.flags() {
        done(place, &["put", "--key-base64", "AP8=", "--file", file.to_str().unwrap()]);
        done(place, &["put", "text", r"\xff"]);
        let read = rows(&done(place, &["get", "--key-base64", "AP8=", "--json"])).remove(0);
        let expected = [("key", r"\x00\xff"), ("key_base64", "AP8="), ("value", r"\xff"), ("value_base64", "/w==")];
        expected.iter().for_each(|(name, value)| assert_eq!(read[*name], *value, "{read}"));
        let text = rows(&done(place, &["get", "text", "--json"])).remove(0);
        assert_eq!((&text["value"], &text["value_base64"]), (&json!(r"\xff"), &Value::Null), "{text}");

        let scanned = rows(&done(place, &["scan", "--json"]));
        assert_eq!(scanned.iter().map(|row| &row["key_base64"]).collect::<Vec<_>>(), [&json!("AP8="), &Value::Null]);
        assert_eq!(rows(&done(place, &["scan", "--json", "--key-base64", "--prefix", "AP8="])).len(), 1);
        done(place, &["delete", "--key-base64", "AP8="]);
        assert_eq!(run(place, &["get", "--key-base64", "AP8="]).status.code(), Some(1));
        assert_eq!(run(place, &["get", "--key-base64", "no base64"]).status.code(), Some(2));
    }
}

#[test]
fn values_may_begin_with_a_hyphen_and_flags_behind_them_still_count() {
    let places = Places::new();
    for place in &places.flags() {
        for value in ["-5", "-0.5e3", "-x", "--not-a-flag"] {
            done(place, &["put", "temp", value]);
            assert_eq!(done(place, &["get", "temp"]), value.as_bytes());
        }
        done(place, &["put", "-7", "negative key"]);
        assert_eq!(rows(&done(place, &["get", "-7", "--json"]))[0]["value"], "negative key");
        let mistyped = run(place, &["put", "temp", "5", "--reprot"]);
        assert_eq!(mistyped.status.code(), Some(2), "an unknown flag after the value is rejected");
    }
}

#[test]
fn a_truncated_scan_prints_its_resume_key() {
    let places = Places::new();
    for place in &places.flags() {
        for number in 0..102 {
            done(place, &["put", &format!("k{number:03}"), "v"]);
        }
        let cut = run(place, &["scan", "--json"]);
        assert_eq!(rows(&cut.stdout).len(), 100, "only rows are on standard output");
        assert_eq!(rows(&cut.stderr), [json!({ "more": true, "from": "k100" })]);
        let rest = run(place, &["scan", "--from", "k100"]);
        assert_eq!((rest.stdout.as_slice(), rest.stderr.as_slice()), (&b"k100\tv\nk101\tv\n"[..], &b""[..]));
        let all = run(place, &["scan", "--all"]);
        assert_eq!((all.stdout.split(|byte| *byte == b'\n').count() - 1, all.stderr.len()), (102, 0));
        // Only tombstones follow the limit.
        done(place, &["delete", "k101"]);
        assert!(run(place, &["scan", "--from", "k099", "--limit", "2"]).stderr.is_empty());
    }
}

#[test]
fn output_lost_to_a_full_disk_is_a_failure() {
    let places = Places::new();
    let Ok(full) = File::options().write(true).open("/dev/full") else { return };
    for place in &places.flags() {
        done(place, &["put", "k", "v"]);
        for words in [&["get", "k"][..], &["get", "k", "--json"], &["scan"]] {
            let mut command = Command::new(STORMGLASS);
            let output = command.args(words).args(place).stdout(full.try_clone().unwrap()).output().unwrap();
            let told = String::from_utf8(output.stderr).unwrap();
            assert_eq!(output.status.code(), Some(3), "{words:?}: {told}");
            assert!(told.contains("standard output") && !told.contains("panicked"), "{words:?}: {told}");
        }
    }
}

/// Runs a command for which the environment names a node.
fn with_node(node: &str, words: &[&str]) -> Printed {
    crate::support::printed(Command::new(STORMGLASS).args(words).env("STORMGLASS_NODE", node).output().unwrap())
}

#[test]
fn the_environment_names_the_node_and_a_flag_wins() {
    let places = Places::new();
    let [[_, node], [_, data]] = &places.flags();
    let nobody = format!("127.0.0.1:{}", crate::support::free_ports(1)[0]);
    let ledger = places.folder.path().join("ledger");
    assert_eq!(with_node(node, &["put", "k", "v"]).code, 0);
    let load = ["bench", "--operations", "5", "--acked", ledger.to_str().unwrap()];
    for words in [&["get", "k"][..], &["scan"], &["status"], &["health"], &["ring", "explain", "k"], &load] {
        let named = with_node(node, words);
        assert_eq!(named.code, 0, "{words:?}: {named:?}");
        let named = with_node(&nobody, words);
        assert_eq!(named.code, 3, "{words:?}: {named:?}");
        let flag = with_node(&nobody, &[words, &["--node", node]].concat());
        assert_eq!(flag.code, 0, "{words:?}: {flag:?}");
    }
    let asked = with_node(&nobody, &["cluster", "status"]);
    assert!(asked.code == 3 && asked.err.contains(&nobody), "{asked:?}");
    let embedded = with_node(&nobody, &["bench", "--data", data, "--operations", "5"]);
    assert_eq!(embedded.code, 0, "a directory needs no node: {embedded:?}");
}

#[test]
fn a_load_on_nodes_ends_when_its_time_is_over() {
    let places = Places::new();
    let [[_, node], _] = &places.flags();
    let load = ["bench", "--node", node, "--time", "300ms", "--clients", "2", "--json"];
    let facts: Value = serde_json::from_str(&stormglass(&load).out).unwrap();
    assert!(facts["ok"].as_u64() > Some(0) && facts["seconds"].as_f64() >= Some(0.3), "{facts}");
    let both = stormglass(&["bench", "--node", node, "--time", "1s", "--operations", "5"]);
    assert_eq!(both.code, 2, "{both:?}");
}

#[test]
fn a_placement_is_explained_by_the_configuration_or_by_the_node() {
    let places = Places::new();
    let config = places.cluster.config(1);
    let explain = |words: &[&str]| {
        let printed = stormglass(&[&["ring", "explain", "k", "--json"], words].concat());
        assert_eq!(printed.code, 0, "{printed:?}");
        printed.out
    };
    let told = explain(&["--config", path(&config)]);
    assert_eq!(told, explain(&["--node", &places.cluster.address(1)]));
}

#[test]
fn ring_explain_accepts_bom_and_crlf_and_prints_the_token_without_a_node() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("n1.yaml");
    let explained = |text: &str| {
        fs::write(&file, text).unwrap();
        stormglass(&["ring", "explain", "k", "--config", path(&file)])
    };
    let alone = explained("node: n1\ndata: n1\nlisten: 127.0.0.1:1\nmemory_bytes: 256MiB\n");
    assert_eq!(alone.code, 0, "{alone:?}");
    assert!(alone.out.contains("token") && alone.out.contains("replicas   unknown"), "{alone:?}");
    let fixed = "node: n1\ndata: n1\nnodes:\n  n1: 127.0.0.1:1\n  n2: 127.0.0.1:2\n";
    assert_eq!(explained(&format!("\u{feff}{}", fixed.replace('\n', "\r\n"))).code, 0);
    let twice = explained(&format!("{fixed}  n2: 127.0.0.1:3\n"));
    assert!(twice.code == 2 && twice.err.contains("duplicate node n2"), "{twice:?}");
}

fn path(path: &Path) -> &str {
    path.to_str().unwrap()
}
