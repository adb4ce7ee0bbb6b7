//! The CLI contract of `storm check` and `storm generate`: exit codes, messages and output files.

use crate::program::{Printed, storm, write};

/// In the style of Porcupine's test data.
const LEGAL: &str = "{:process 0, :type :invoke, :f :put, :key \"0\", :value \"a\"}
{:process 1, :type :invoke, :f :get, :key \"0\", :value nil}
{:process 0, :type :ok, :f :put, :key \"0\", :value \"a\"}
{:process 2, :type :invoke, :f :append, :key \"0\", :value \"b\"}
{:process 1, :type :ok, :f :get, :key \"0\", :value \"\"}
{:process 2, :type :ok, :f :append, :key \"0\", :value \"b\"}
{:process 0, :type :invoke, :f :get, :key \"0\", :value nil}
{:process 0, :type :ok, :f :get, :key \"0\", :value \"ab\"}
";

#[test]
fn a_linearizable_history_ends_with_zero_and_tells_both_times() {
    let folder = tempfile::tempdir().unwrap();
    let Printed { stdout: printed, stderr } = storm(&["check", &write(&folder, "good.edn", LEGAL), "--model", "kv"], 0);
    assert_eq!(stderr, "");
    assert!(printed.starts_with("LINEARIZABLE") && printed.contains("4 calls on 1 keys"), "{printed}");
    let last = printed.lines().last().unwrap();
    assert!(last.starts_with("read ") && last.contains(", checked in "), "{last}");
}

#[test]
fn a_non_linearizable_history_exits_with_one_and_names_and_draws_the_violation() {
    let folder = tempfile::tempdir().unwrap();
    let evil = LEGAL.replace("\"ab\"", "\"b<script>\"");
    let file = write(&folder, "bad.edn", &evil);
    let out = folder.path().join("out");
    let Printed { stdout: printed, stderr } =
        storm(&["check", &file, "--model", "kv", "--out", out.to_str().unwrap()], 1);
    assert_eq!(stderr, "");
    assert!(printed.starts_with("NOT LINEARIZABLE"), "{printed}");
    assert!(printed.contains("read b<script> of key 0 by process 0 (lines 7 and 8) cannot be linearized"), "{printed}");
    assert!(printed.contains("3 of 4 acknowledged calls") && printed.contains("✗ process 0"), "{printed}");
    let page = std::fs::read_to_string(out.join("verdict.html")).unwrap();
    assert!(page.contains("<svg") && page.contains("b&lt;script&gt;") && !page.contains("<script"), "{page}");
    let facts: serde_json::Value = serde_json::from_slice(&std::fs::read(out.join("verdict.json")).unwrap()).unwrap();
    assert_eq!(facts["violations"][0]["key"], "key 0");
    assert_eq!(storm(&["check", &file, "--model", "kv", "--json"], 1).json()["failed_keys"], 1);
    storm(&["check", &file, "--model", "kv", "--out", "/proc/nowhere/out"], 3);
}

#[test]
fn what_cannot_be_read_ends_with_two_and_names_file_line_and_column() {
    let folder = tempfile::tempdir().unwrap();
    let cases = [
        (LEGAL.replace(":process 2, :type :invoke", ":process 3, :type :invoke"), "kv", ":6:1: process 2 completes"),
        (
            LEGAL
                .replace(":process 2", ":process 0")
                .replace("{:process 0, :type :ok, :f :put", "{:process 7, :type :ok, :f :put"),
            "kv",
            ":3:1: process 7",
        ),
        (LEGAL[..LEGAL.len() - 10].to_string(), "kv", ":8:1: unexpected end of file"),
        (LEGAL.to_string(), "register", ":4:1: the model `register` has no function `append`"),
        ("\u{1}garbage".to_string(), "kv", ":1:1: expected an event"),
        ("\u{0}garbage".to_string(), "kv", ":1:1: the file is compressed, binary"),
        (String::new(), "kv", ":1:1: the file contains no events"),
    ];
    for (text, model, complaint) in cases {
        let file = write(&folder, "x.edn", &text);
        let errors = storm(&["check", &file, "--model", model], 2).stderr;
        assert!(errors.contains("x.edn") && errors.contains(complaint), "{complaint}: {errors}");
    }
    for arguments in [&["--model", "frobnicate"][..], &[], &["--model", "kv", "--memory", "much"]] {
        storm(&[&["check", &write(&folder, "x.edn", LEGAL)], arguments].concat(), 2);
    }
    storm(&["check", "/no/such/history.edn", "--model", "kv"], 2);
}

#[test]
fn too_little_memory_ends_with_four_and_says_what_to_do() {
    let folder = tempfile::tempdir().unwrap();
    let mut text = String::new();
    for process in 0..24 {
        text += &format!("{{\"process\":{process},\"type\":\"invoke\",\"f\":\"add\",\"value\":{}}}\n", 2 << process);
    }
    text += "{\"process\":99,\"type\":\"invoke\",\"f\":\"read\"}\n{\"process\":99,\"type\":\"ok\",\"f\":\"read\",\"value\":3}\n";
    let file = write(&folder, "hard.jsonl", &text);
    let printed = storm(&["check", &file, "--model", "counter", "--memory", "1MiB"], 4).stdout;
    assert!(printed.starts_with("UNDECIDED") && printed.contains("--memory"), "{printed}");
}

#[test]
fn generated_histories_get_their_intended_verdict() {
    let folder = tempfile::tempdir().unwrap();
    for model in ["register", "cas-register", "kv", "set", "counter", "queue", "lock"] {
        for (format, illegal) in [("edn", false), ("jsonl", true)] {
            let file = folder.path().join(format!("{model}.{format}"));
            let name = file.to_str().unwrap();
            let mut arguments =
                vec!["generate", "--model", model, "--operations", "3000", "--keys", "3", "--out", name];
            arguments.extend(["--format", format]);
            arguments.extend(illegal.then_some("--illegal"));
            let printed = storm(&arguments, 0).stdout;
            assert_eq!(printed.contains("one violation, in line"), illegal, "{printed}");
            storm(&["check", name, "--model", model], i32::from(illegal));
        }
    }
    // There is no place for a violation.
    storm(&["generate", "--model", "register", "--operations", "10", "--illegal", "--seed", "3", "--keys", "100"], 2);
}

#[test]
fn a_number_of_ten_digits_is_read() {
    let folder = tempfile::tempdir().unwrap();
    let history = LEGAL.replace(":process 2", ":process 9999999999");
    let printed = storm(&["check", &write(&folder, "large.edn", &history), "--model", "kv"], 0).stdout;
    assert!(printed.contains("4 calls on 1 keys"), "{printed}");
}
