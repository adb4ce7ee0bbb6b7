//! Histories in the formats of other tools, and their expected verdicts.

use std::io::Write;
use std::process::{Command, Stdio};

/// Runs `storm` with a history on stdin. Returns the exit code and all output.
fn judged(command: &[&str], history: &[u8]) -> (i32, String) {
    let mut child = Command::new(env!("CARGO_BIN_EXE_storm"))
        .args(command)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    // A history that is rejected early is not read to the end.
    let _ = child.stdin.take().unwrap().write_all(history);
    let output = child.wait_with_output().unwrap();
    let printed = [output.stdout, output.stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).concat();
    (output.status.code().unwrap(), printed)
}

/// Checks each case: the history, the model and options, the exit code, and the expected output.
fn check(cases: &[(&str, &str, i32, &str)]) {
    for (arguments, history, code, said) in cases {
        let arguments: Vec<&str> = ["check", "-", "--model"].into_iter().chain(arguments.split(' ')).collect();
        let (found, printed) = judged(&arguments, history.as_bytes());
        assert_eq!(found, *code, "{arguments:?}\n{history}\n{printed}");
        assert!(printed.contains(said), "{said} is missing from the output of {arguments:?}\n{history}\n{printed}");
    }
}

/// Sequential calls in JSON: client, function, argument, result.
fn json(calls: &[(&str, &str, &str, &str)]) -> String {
    let event = |kind: &str, client: &str, f: &str, value: &str| {
        format!("{{\"process\": {client}, \"type\": \"{kind}\", \"f\": \"{f}\", \"value\": {value}}}\n")
    };
    let both = |&(client, f, given, returned): &(&str, &str, &str, &str)| {
        event("invoke", client, f, given) + &event("ok", client, f, returned)
    };
    calls.iter().map(both).collect()
}

/// The same in EDN.
fn edn(calls: &[(&str, &str, &str, &str)]) -> String {
    let event = |kind: &str, client: &str, f: &str, value: &str| {
        format!("{{:process {client}, :type :{kind}, :f :{f}, :value {value}}}\n")
    };
    let both = |&(client, f, given, returned): &(&str, &str, &str, &str)| {
        event("invoke", client, f, given) + &event("ok", client, f, returned)
    };
    calls.iter().map(both).collect()
}

#[test]
fn clients_with_names_are_clients_and_the_nemesis_is_none() {
    let wrong = |writer, reader| json(&[(writer, "write", "3", "3"), (reader, "read", "null", "99")]);
    let named = edn(&[("0", "write", "3", "3"), (":reader", "read", "nil", "99")]);
    let nemesis = "{:process :nemesis, :type :info, :f :start, :value {:n1 #{\"n2\"}}}\n";
    let chaos = "{\"process\": \"chaos\", \"type\": \"info\", \"f\": \"kill\", \"value\": \"n1\"}\n";
    check(&[
        ("register", &wrong("\"client-0\"", "\"client-1\""), 1, "read 99 of the object by client-1"),
        ("register", &wrong("0", "\"r\\u00e9ader\""), 1, "99 was never written"),
        ("register", &wrong("0.0", "1.0"), 1, "by process 1"),
        ("register", &wrong("\"0\"", "\"1\""), 1, "by process 1"),
        ("register", &wrong("0", "1").replace("\"ok\"", "\":OK\"").replace("\"read\"", "\"Read\""), 1, "by process 1"),
        ("register", &format!("# of Monday\n{}", wrong("0", "1")), 1, "lines 4 and 5"),
        ("register", &named, 1, "by reader (lines 3 and 4)"),
        ("register", &(nemesis.to_string() + &edn(&[("0", "write", "3", "3"), ("1", "read", "nil", "3")])), 0, ""),
        ("register", &(chaos.to_string() + &wrong("0", "1")), 1, "99"),
        ("register", &(wrong("\"a\"", "\"b\"") + &wrong("\"a\"", "\"b\"")[..50]), 2, "is truncated"),
    ]);
}

#[test]
fn where_nothing_was_judged_the_verdict_says_so() {
    let failed = "{:process 0, :type :invoke, :f :read}\n{:process 0, :type :fail, :f :read}\n";
    check(&[
        ("register", "{:process :nemesis, :type :info, :f :kill}\n", 1, "NOTHING JUDGED"),
        ("register", failed, 1, "no client call that may have taken effect"),
        ("register", &edn(&[("0", "write", "3", "3")]), 1, "no acknowledged call returned a result"),
        ("lock", &edn(&[("0", "acquire", "nil", "nil")]), 0, "LINEARIZABLE"),
    ]);
}

#[test]
fn files_put_together_client_by_client_are_ordered_by_their_times() {
    let event = |process: u32, kind: &str, f: &str, value: &str, time: &str| {
        format!("{{\"process\":{process},\"type\":\"{kind}\",\"f\":\"{f}\",\"value\":{value}{time}}}\n")
    };
    let call = |process, f: &str, value: &str, from: &str, until: &str| {
        event(process, "invoke", f, value, from) + &event(process, "ok", f, value, until)
    };
    let time = |time: &str| format!(",\"time\":{time}");
    let at = |process, f, value, from, until| call(process, f, value, &time(from), &time(until));
    let good = at(0, "write", "1", "50", "60") + &at(1, "read", "null", "10", "20") + &at(1, "read", "1", "70", "80");
    let hidden = at(1, "read", "null", "100", "110") + &at(0, "write", "1", "10", "20");
    let seconds = good.replace(",\"time\":", ",\"time\":1766282400.0").replace("1766282400.010", "1766282400.01");
    let overlapping =
        at(0, "write", "1", "10", "90") + &at(1, "read", "null", "20", "30") + &at(1, "read", "1", "40", "50");
    let in_dates = at(1, "read", "null", "\"2026-12-21T08:00:02Z\"", "\"2026-12-21T08:00:03.5Z\"")
        + &at(0, "write", "1", "\"2026-12-21T08:00:00Z\"", "\"2026-12-21T08:00:01Z\"");
    let half = at(1, "read", "null", "100", "110") + &at(0, "write", "1", "10", "20") + &call(2, "read", "1", "", "");
    check(&[
        ("register", &good, 0, ""),
        ("register", &hidden, 1, "can only have held 1"),
        ("register", &seconds, 0, ""),
        ("register", &overlapping, 0, ""),
        ("register", &in_dates, 1, "can only have held 1"),
        ("register", &half, 2, "give every event a `time`"),
    ]);
}

#[test]
fn objects_may_begin_with_a_value() {
    let calls = [("0", "read", "nil", "0"), ("1", "cas", "[0 7]", "[0 7]"), ("0", "read", "nil", "7")];
    let texts =
        json(&[("0", "read", "null", "\"a\""), ("0", "append", "\"b\"", "\"b\""), ("0", "read", "null", "\"ab\"")]);
    let both = edn(&[
        ("0", "txn", "[[:read :x nil] [:write :y 2]]", "[[:read :x 0] [:write :y 2]]"),
        ("1", "txn", "[[:read :y nil]]", "[[:read :y 2]]"),
    ]);
    check(&[
        ("cas-register --initial 0", &edn(&calls), 0, ""),
        ("cas-register", &edn(&calls), 1, "0 was never written, and the register can only have held nil"),
        ("cas-register --initial 1", &edn(&calls), 1, "can only have held 1"),
        ("kv --initial a", &texts, 0, ""),
        ("kv --initial x", &texts, 1, ""),
        ("counter --initial -5", &edn(&[("0", "add", "3", "3"), ("0", "read", "nil", "-2")]), 0, ""),
        ("counter --initial 1", &edn(&[("0", "add", "3", "3"), ("0", "read", "nil", "3")]), 1, "can only have been 4"),
        ("counter --initial much", &edn(&[("0", "read", "nil", "3")]), 2, "an integer"),
        ("queue --initial 1", &edn(&[("0", "dequeue", "nil", "1")]), 2, "starts empty"),
        ("multi-register --initial 0", &both, 0, ""),
        ("multi-register --initial 1", &both, 1, "cannot be linearized"),
    ]);
}

#[test]
fn the_reason_for_a_violation_is_true() {
    let later = json(&[("0", "write", "3", "3"), ("1", "read", "null", "7"), ("0", "write", "7", "7")]);
    let failed = "{:process 2, :type :invoke, :f :write, :value 99}\n{:process 2, :type :fail, :f :write, :value 99}\n";
    let stale = [("0", "write", "3", "3"), ("0", "write", "4", "4"), ("1", "read", "nil", "3")];
    let never = [("0", "write", "3", "3"), ("1", "read", "nil", "99")];
    check(&[
        ("register", &edn(&never), 1, "99 was never written, and the register can only have held 3"),
        (
            "register",
            &(failed.to_string() + &edn(&never)),
            1,
            "99 was written only by an operation that failed (line 2)",
        ),
        ("register", &later, 1, "7 was written only later (line 5)"),
        ("register", &edn(&stale), 1, "the register can only have held 4"),
        (
            "queue",
            &edn(&[("0", "enqueue", "5", "5"), ("1", "dequeue", "nil", "7")]),
            1,
            "7 was never enqueued, and the queue can only have held [5]",
        ),
        (
            "set",
            &edn(&[("0", "add", "5", "5"), ("1", "read", "nil", "[5 7]")]),
            1,
            "7 was never added, and the set can only have held",
        ),
    ]);
}

#[test]
fn values_are_compared_by_their_meaning() {
    let same = |written: &str, read: &str| json(&[("0", "write", written, written), ("1", "read", "null", read)]);
    let forms = |written: &str, read: &str| edn(&[("0", "write", written, written), ("1", "read", "nil", read)]);
    check(&[
        ("register", &same("3", "\"3\""), 1, "read \"3\""),
        ("register", &same("3", "3.0"), 0, ""),
        ("register", &same("1500", "1.5e3"), 0, ""),
        ("register", &same("{\"a\": 1, \"b\": [2, null]}", "{\"b\":[2.0,null],\"a\":1}"), 0, ""),
        ("register", &same("[1, 2, 3]", "[1, 3, 2]"), 1, ""),
        ("register", &same("\"caf\\u00e9 \\ud83d\\ude00\"", "\"caf\u{e9} \u{1f600}\""), 0, ""),
        ("register", &forms("{:a 1, :b 2}", "{:b 2, :a 1}"), 0, ""),
        ("register", &forms("#{1 2 3}", "#{3 2 1}"), 0, ""),
        ("register", &forms("{:a 1}", "{:a 2}"), 1, ""),
        ("register --keys none", &forms("(1 2)", "[1 2]"), 0, ""),
        ("register", &forms("1", "1.0"), 1, ""),
        ("register", &forms("\\(", "\\("), 0, ""),
        ("register", &forms("\\newline", "\\newline"), 0, ""),
        ("register", &forms("\\{", "\\}"), 1, ""),
        ("register", &forms("##Inf", "##Inf"), 0, ""),
        ("register", &forms("5", "5N"), 0, ""),
    ]);
}

#[test]
fn a_verdict_that_depends_on_nil_reads_says_so() {
    let calls = [("0", "write", "3", "3"), ("0", "read", "nil", "nil"), ("0", "read", "nil", "3")];
    let deleted = [("0", "write", "3", "3"), ("0", "delete", "nil", "nil"), ("0", "read", "nil", "nil")];
    let lost = [
        ("0", "write", "3", "3"),
        ("0", "delete", "nil", "nil"),
        ("0", "write", "4", "4"),
        ("0", "read", "nil", "nil"),
    ];
    let json = json(&[("0", "write", "3", "3"), ("0", "read", "null", "null")]);
    let cas = edn(&[("0", "write", "3", "3")])
        + "{:process 0, :type :invoke, :f :cas, :value [3 4]}\n{:process 0, :type :fail, :f :cas, :value [3 4]}\n"
        + &edn(&[("0", "read", "nil", "3")]);
    check(&[
        ("register", &edn(&calls), 4, "--nil-reads unknown"),
        ("register --nil-reads unknown", &edn(&calls), 0, "--nil-reads absent"),
        ("register --nil-reads absent", &edn(&calls), 1, "--nil-reads unknown"),
        ("register", &edn(&deleted), 0, "LINEARIZABLE"),
        ("register", &edn(&lost), 1, "can only have held 4"),
        ("register", &json, 1, "--nil-reads unknown"),
        ("register --nil-reads unknown", &json, 1, "NOTHING JUDGED"),
        ("cas-register", &cas, 0, "--failed-cas-differed"),
        ("cas-register --failed-cas-differed", &cas, 1, "cannot be linearized"),
    ]);
}

#[test]
fn jepsen_log_events_are_read_and_other_lines_are_ignored() {
    let history = "0\t:invoke\t:write\t5\n0\t:ok\t:write\t5\n1\t:invoke\t:read\tnil\n1\t:ok\t:read\t5\n";
    let log = history
        .replace("\n0\t", "\nINFO  jepsen.util - 0\t")
        .replace("\n1\t", "\n2026-12-21 INFO [worker 1] jepsen.util: 1\t");
    let log = format!(
        "{log}INFO  jepsen.core - Analyzing...\n:nemesis\t:info\t:start\t\"Cut off {{...}}\"\n2\t:invoke\t:write\t6\n2\t:info\t:write\t:timed-out\n"
    );
    let keys =
        "0\t:invoke\t:write\t[:x 5]\n0\t:ok\t:write\t[:x 5]\n1\t:invoke\t:read\t[:x nil]\n1\t:ok\t:read\t[:x 6]\n";
    check(&[
        ("register", history, 0, ""),
        ("register", &history.replace('\n', "\r\n"), 0, ""),
        ("register", &log, 0, "3 calls on 1 keys"),
        ("register", &history.replace(":read\t5", ":read\t6"), 1, "lines 3 and 4"),
        ("register", keys, 1, "of key x"),
    ]);
}

#[test]
fn the_operations_of_porcupine_and_of_etcds_tests_are_read() {
    let operation = |client: u32, input: &str, call: u32, output: &str, end: u64| {
        format!("{{\"ClientId\":{client},\"Input\":{input},\"Call\":{call},\"Output\":{output},\"Return\":{end}}}")
    };
    let put = operation(0, r#"{"Op":"put","Key":"a","Value":"1"}"#, 0, "{}", 10);
    let get = |value: &str| operation(1, r#"{"Op":"get","Key":"a"}"#, 12, &format!("{{\"Value\":\"{value}\"}}"), 15);
    let lab = operation(0, r#"{"Op":1,"Key":"a","Value":"x"}"#, 0, r#"{"Value":""}"#, 5)
        + &operation(0, r#"{"Op":2,"Key":"a","Value":"y"}"#, 6, r#"{"Value":""}"#, 8)
        + &operation(1, r#"{"Op":0,"Key":"a","Value":""}"#, 9, r#"{"Value":"xy"}"#, 10);
    let range = |found: &str, call, end| {
        let output = format!(r#"{{"Txn":null,"Range":{{"KVs":[{found}],"Count":0}},"Revision":6,"Error":""}}"#);
        operation(
            13,
            r#"{"Type":"range","Range":{"Start":"k","End":"","Limit":0,"Revision":0},"Txn":null}"#,
            call,
            &output,
            end,
        )
    };
    let txn = |error: &str| {
        let put = r#"{"Type":"put-operation","Put":{"Key":"k","Value":{"Value":"8","Hash":0},"LeaseID":0},"Delete":{"Key":""}}"#;
        let input = format!(
            r#"{{"Type":"txn","Range":null,"Txn":{{"Conditions":null,"OperationsOnSuccess":[{put}],"OperationsOnFailure":null}}}}"#
        );
        operation(
            4,
            &input,
            20,
            &format!(r#"{{"Txn":{{"Failure":false,"Results":[{{"KVs":null}}]}},"Error":"{error}"}}"#),
            30,
        )
    };
    let row = r#"{"Key":"k","Value":{"Value":"8","Hash":0},"ModRevision":2}"#;
    check(&[
        ("kv", &format!("[{put},\n {}]", get("1")), 0, "2 calls on 1 keys"),
        ("kv", &format!("[{put},\n {}]", get("2")), 1, "read 2"),
        ("kv", &lab, 0, "3 calls"),
        ("register", &(range("", 1, 5) + &txn("") + &range(row, 31, 32)), 0, "3 calls"),
        ("register", &(txn("") + "\n" + &range("", 31, 32)), 1, "can only have held \"8\""),
        ("register", &(txn("timeout") + "\n" + &range("", 31, 32)), 0, ""),
        ("kv", &put.replace("put", "frobnicate"), 2, "get, put, append, delete or cas"),
        ("kv", &put.replace("\"Return\"", "\"End\""), 2, "needs the field `Return`"),
    ]);
}

#[test]
fn drains_and_mutexes_are_what_jepsen_and_knossos_have() {
    let two = [("0", "enqueue", "1", "1"), ("1", "enqueue", "2", "2")];
    let drained = |elements: &str| edn(&two) + &edn(&[("1", "drain", "nil", elements)]);
    let together = edn(&two)
        + "{:process 0, :type :invoke, :f :drain}\n{:process 1, :type :invoke, :f :drain}\n\
           {:process 1, :type :ok, :f :drain, :value [2]}\n{:process 0, :type :ok, :f :drain, :value [1]}\n";
    let crashed = edn(&two) + "{:process 0, :type :invoke, :f :drain}\n{:process 0, :type :info, :f :drain}\n";
    let handed_over = edn(&[("0", "acquire", "nil", "nil"), ("1", "release", "nil", "nil")]);
    check(&[
        ("queue", &drained("[1 2]"), 0, "4 calls"),
        ("queue", &drained("[2 1]"), 1, ""),
        ("queue", &drained("[1 2 2]"), 1, ""),
        ("queue", &together, 0, ""),
        ("queue", &crashed, 2, "the outcome of this drain is unknown"),
        ("mutex", &handed_over, 0, ""),
        ("lock", &handed_over, 1, "held by process 0"),
        (
            "mutex",
            &edn(&[("0", "acquire", "nil", "nil"), ("1", "acquire", "nil", "nil")]),
            1,
            "can only have been held",
        ),
    ]);
}

#[test]
fn files_come_with_marks_line_ends_and_other_encodings() {
    let wrong = edn(&[("0", "write", "3", "3"), ("1", "read", "nil", "99")]);
    let as_utf_16: Vec<u8> = wrong.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let cases: [(Vec<u8>, i32, &str); 6] = [
        (["\u{feff}", &wrong].concat().into(), 1, "99"),
        (wrong.replace('\n', "\r\n").into(), 1, "99"),
        ([&[0xff, 0xfe], as_utf_16.as_slice()].concat(), 1, "99"),
        (as_utf_16, 2, "UTF-16 without a byte order mark"),
        (vec![0x1f, 0x8b, 8, 0], 2, "compressed"),
        (json(&[("0", "write", "'a'", "'a'")]).into(), 2, "json.dumps"),
    ];
    for (history, code, said) in cases {
        let (found, printed) = judged(&["check", "-", "--model", "register"], &history);
        assert!(found == code && printed.contains(said), "{found}, not {code}, and {said}: {printed}");
    }
}

#[test]
fn a_hard_history_stops_at_the_time_limit() {
    let mut history = String::new();
    for process in 0..30 {
        history +=
            &format!("{{\"process\":{process},\"type\":\"invoke\",\"f\":\"add\",\"value\":{}}}\n", 2_u64 << process);
    }
    history += &json(&[("99", "read", "null", "3")]);
    check(&[("counter --time 200ms --memory 8GiB", &history, 4, "raise it with --time")]);
}

#[test]
fn transactions_are_read_in_every_notation_and_judged_as_elle_judges_them() {
    let good = "{:type :invoke, :f :txn, :value [[:append 1 2]], :process 0, :latency ##Inf}
{:type :ok, :f :txn, :value [[:append 1 2]], :process 0, :latency 1.5}
{:type :invoke, :f :txn, :value [[:r 1 nil]], :process \"reader\"}
{:type :ok, :f :txn, :value [[:r 1 [2]]], :process \"reader\"}
";
    let json = r#"{"type":"invoke","f":"txn","value":[["append","x",1]],"process":0},
{"type":"ok","f":"txn","value":[["append","x",1]],"process":0},
{"type":"invoke","f":"txn","value":[["r","x",null]],"process":1},
{"type":"ok","f":"txn","value":[["r","x",[1]]],"process":1}"#;
    // The examples from Elle's README and tests: completions only, without invocations.
    let circular = "{:type :ok, :value [[:append :x 1] [:r :y [1]]]}
{:type :ok, :value [[:append :x 2] [:append :y 1]]}
{:type :ok, :value [[:r :x [1 2]]]}";
    let ok = |transactions: &[&str]| -> String {
        transactions.iter().map(|value| format!("{{:process 0, :type :ok, :f :txn, :value {value}}}\n")).collect()
    };
    let cases = [
        (good.to_string(), 0, "HOLDS"),
        (format!("({good})"), 0, "HOLDS"),
        (format!("[{good}]"), 0, "HOLDS"),
        (["\u{feff}", good].concat(), 0, "HOLDS"),
        (format!("[\n{json}\n]\n"), 0, "HOLDS"),
        (json.replace("},\n", "}\n").replace("[1]", "[1.0]"), 0, "HOLDS"),
        (json.replace("[1]", "[\"1\"]"), 1, "FAILS"),
        (circular.to_string(), 1, "FAILS"),
        (
            ok(&[
                "[[:append :x 1] [:append :y 1]]",
                "[[:append :x 2] [:append :y 2]]",
                "[[:r :x [1 2]] [:r :y [2 1]]]",
            ]),
            1,
            "FAILS",
        ),
        (
            ok(&["[[:r :x nil] [:append :y 1]]", "[[:r :y nil] [:append :x 1]]", "[[:r :x [1]] [:r :y [1]]]"]),
            1,
            "FAILS",
        ),
        (ok(&["[[:append :x 1]]", "[[:r :x [1]]]", "[[:append :x 2]]", "[[:r :x [1 2]]]"]), 0, "HOLDS"),
        (ok(&["[[:append :x 3] [:r :x [1 2 3 4]]]"]), 1, "FAILS"),
        (ok(&["[[:w :x 1] [:w :x 2]]", "[[:r :x 1]]"]), 1, "FAILS"),
        (ok(&["[[:w :x 1]]", "[[:r :x 1]]"]), 0, "HOLDS"),
    ];
    for (history, code, said) in cases {
        let (found, printed) = judged(&["transactions", "check", "-"], history.as_bytes());
        assert!(found == code && printed.contains(said), "{found}, not {code} and {said}:\n{history}\n{printed}");
    }
}
