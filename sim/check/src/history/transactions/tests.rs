//! Reading and writing histories of transactions, and rejecting invalid ones.

use std::assert_matches;
use std::io::Read;

use super::specimen::TransactionSpecimen;
use super::*;

const EDN: &str = r#"; a comment
{:type :invoke, :f :txn, :value [[:append 1 2] [:r :k nil]], :process 0, :time 1, :index 0}
{:process :nemesis, :type :info, :f :start-partition, :value {:n1 #{"n2" "n3"}}, :time 2}
#jepsen.history.Op{:type :invoke, :f :txn, :value [[:r 1 nil]], :process 1, :time 3}
{:type :ok, :f :txn, :value [[:append 1 2] [:r :k [4 5]]], :process 0, :time 4, :error #_ nope nil}
{:type :fail, :f :txn, :value [[:r 1 nil]], :process 1, :error [:conflict "x \" y"]}
{:type :invoke, :f :txn, :value [[:append 1 3]], :process 0}
"#;

fn read(text: &str) -> TransactionHistory {
    read_transactions(text.as_bytes()).expect("this is a valid history")
}

fn refusal(text: &str) -> String {
    read_transactions(text.as_bytes()).expect_err("this is not a valid history").to_string()
}

fn written(history: &TransactionHistory) -> String {
    let mut output = Vec::new();
    write_transactions(history, &mut output).expect("memory accepts every write");
    String::from_utf8(output).expect("JSON is UTF-8")
}

#[test]
fn jepsens_events_are_joined_into_transactions() {
    let history = read(EDN);
    let [first, second, third] = history.transactions() else { panic!("{:?}", history.transactions()) };
    assert_eq!((first.outcome, first.line, first.process), (TransactionOutcome::Committed, 2, 0));
    assert_eq!((first.invoked, first.completed), (0, Some(2)), "nemesis events are ignored");
    let [append, MicroOperation::ReadList { key, first: from, end }] = history.operations_of(first) else {
        panic!("{:?}", history.operations_of(first))
    };
    assert_eq!(append.written().map(|value| history.value_name(value)), Some("2"));
    let values: Vec<&str> = history.elements(*from, *end).iter().map(|value| history.value_name(*value)).collect();
    assert_eq!((history.key_name(*key), values), ("k", vec!["4", "5"]));
    assert_eq!((second.outcome, second.completed), (TransactionOutcome::Aborted, Some(3)));
    assert_matches!(history.operations_of(second), [MicroOperation::ReadUnknown { .. }]);
    assert_eq!((third.outcome, third.completed), (TransactionOutcome::Unknown, None));
    assert_eq!(history.model(), Some(TransactionModel::ListAppend));
}

#[test]
fn a_vector_of_events_and_json_lines_are_read_the_same() {
    let events: String = EDN.lines().skip(1).collect::<Vec<_>>().join(" ");
    assert_eq!(written(&read(&format!("[{events}]"))), written(&read(EDN)));
    let lines = concat!(
        r#"{"type":"invoke","process":0,"f":"txn","value":[["w",1,2],["r","k",null]],"index":0}"#,
        "\n\n",
        r#"{"type":"ok","process":0,"f":"txn","value":[["w",1,2],["r","k",null]],"index":1}"#,
        "\n",
    );
    let history = read(lines);
    assert_matches!(history.operations_of(&history.transactions()[0])[1], MicroOperation::ReadNothing { .. });
    assert_eq!(written(&history), lines.replace("\n\n", "\n"));
}

#[test]
fn what_is_written_is_read_back_the_same() {
    for model in [TransactionModel::ListAppend, TransactionModel::RwRegister] {
        let history = TransactionSpecimen::new(model, 500).draw();
        let text = written(&history);
        assert_eq!(written(&read(&text)), text);
    }
}

#[test]
fn bad_events_are_refused_with_their_line_and_what_is_wrong() {
    let first = "{:type :invoke, :f :txn, :value [[:append 1 2]], :process 0}\n";
    let cases = [
        (
            "{:type :ok, :f :txn, :value [[:append 1 3]], :process 0}",
            "completes operations that differ from those it invoked on line 1",
        ),
        ("{:type :ok, :f :txn, :value [], :process 0}", "completes operations that differ"),
        (
            "{:type :ok, :f :txn, :value [[:append 1 2]], :process 5}",
            "process 5 completes a transaction that it did not begin",
        ),
        ("{:type :invoke, :f :txn, :value [[:append 1 3]], :process 0}", "while the one on line 1 is in flight"),
        ("{:type :invoke, :f :txn, :value [[:append 1 2]], :process 1}", "value 2 is written to key 1 twice"),
        ("{:type :invoke, :f :txn, :value [[:w 1 3]], :process 1}", "`w` is an operation of rw-register"),
        ("{:type :done, :f :txn, :value [], :process 0}", "`type` must be invoke, ok, fail or info; found `done`"),
        ("{:type :invoke, :f :write, :value 3, :process 1}", "`value` must be a list of operations"),
        ("{:type :invoke, :f :txn, :value nil, :process 1}", "`value` must be a list of operations"),
        (
            "{:type :invoke, :f :txn, :value [[:append 1]], :process 1}",
            "operation 1 of the transaction must have three elements",
        ),
        (
            "{:type :invoke, :f :txn, :value [[:r 1 nil] [:cas 1 2]], :process 1}",
            "operation 2 of the transaction has an unknown function",
        ),
        ("{:type :invoke, :f :txn, :value [[:append 1 nil]], :process 1}", "writes nil"),
        ("{:type :invoke, :f :txn, :value [[:append [1] 3]], :process 1}", "a composite key"),
        ("{:type :invoke, :f :txn, :value [[:append 1 3]], :process -1}", "`process` must be a non-negative integer"),
        ("{:type :invoke, :f :txn, :value [[:append 1 3]]}", "`process` is missing"),
        ("{:type :invoke, :f :txn, :value", "truncated"),
        ("{:type :invoke, :f}", "expected a value"),
        (":nonsense", "expected an event"),
        ("}", "expected an event"),
    ];
    for (second, expected) in cases {
        let refusal = refusal(&format!("{first}{second}"));
        assert!(refusal.starts_with("line 2: ") && refusal.contains(expected), "{second}: {refusal}");
    }
    let json = r#"{"type":"invoke","process":0,"f":"txn","value":[["w",1,2]]}"#;
    assert!(refusal(&format!("{json}\n{}", &json[..20])).contains("truncated"));
    assert!(refusal("[{:type :invoke, :f :txn, :value [[:r 1 nil]], :process 0}").contains("truncated"));
}

#[test]
fn garbage_of_any_length_is_refused_early() {
    for byte in [b'[', b'{', b'a', b'"', b'1', b'(', b':', b'#', b'\\', 0, 0xff] {
        let garbage = std::io::repeat(byte).take(100 << 20);
        let refused = read_transactions(std::io::BufReader::new(garbage)).expect_err("the input is not a history");
        assert_eq!(refused.line, 1, "{}", char::from(byte));
    }
    let objects = format!("{{\"a\":{}", "[".repeat(5 << 20));
    assert!(refusal(&objects).contains("the input is not a history"));
}

#[test]
fn a_transaction_may_have_any_function_name() {
    for name in [":read", ":write", ":transfer"] {
        assert_eq!(written(&read(&EDN.replace(":txn", name))), written(&read(EDN)));
    }
}

#[test]
fn events_without_a_process_are_joined_by_their_operations_unless_that_is_ambiguous() {
    let pending = "{:type :invoke :value [[:w :a 5]]} {:type :invoke :value [[:r :a nil]]}";
    let history = read(&format!("{pending} {{:type :ok :value [[:r :a 5]]}} {{:type :fail}}"));
    let [writer, reader] = history.transactions() else { panic!("{history:?}") };
    assert_eq!((writer.outcome, writer.completed), (TransactionOutcome::Aborted, Some(3)));
    assert_eq!((reader.outcome, reader.completed), (TransactionOutcome::Committed, Some(2)));
    assert_ne!(writer.process, reader.process);
    for last in ["{:type :fail}", "{:type :ok :value [[:w :a 6]]}", "{:type :invoke :value [[:r :a nil]]}"] {
        assert!(refusal(&format!("{pending} {last}")).contains("`process` is missing"), "{last}");
    }
}
