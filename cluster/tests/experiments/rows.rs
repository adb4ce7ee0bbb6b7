//! Runs an experiment, and reads its JSON output.

use std::process::Command;

use serde_json::Value;

/// The rows of an experiment whose claim held.
pub(crate) fn rows_of(arguments: &str) -> Vec<Value> {
    let mut command = Command::new(env!("CARGO_BIN_EXE_stormglass"));
    let output = command.args(["experiment", "--json"]).args(arguments.split(' ')).output().unwrap();
    assert!(output.status.success() && output.stderr.is_empty(), "{output:?}");
    let printed = String::from_utf8(output.stdout).unwrap();
    let mut lines: Vec<Value> = printed.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let conclusion = lines.pop().unwrap();
    assert_eq!((&conclusion["line"], &conclusion["holds"]), (&"conclusion".into(), &true.into()), "{conclusion}");
    assert!(lines.iter().all(|line| line["line"] == "row"), "{lines:?}");
    lines
}

pub(crate) fn number(row: &Value, name: &str) -> f64 {
    row[name].as_f64().unwrap_or_else(|| panic!("no number `{name}` in {row}"))
}
