//! Explanations for uncovered code. sim/coverage.yaml is checked against the results, so that it stays current.
//!
//! ```text
//!   - reason: "production only: calls the operating system"
//!     code:
//!       - engine/lsm/src/wal/*                    one or more files; `*` matches any characters
//!       - engine/lsm/src/db/mod.rs Db::forget     one function of a file
//! ```
//!
//! An entry that explains nothing is out of date: its function was removed, renamed or covered.

use std::path::Path;

use reports::coverage::{FunctionFact, StaleFact};
use serde::Deserialize;

use super::export::Function;
use crate::museum::matches;

#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Reason {
    reason: String,
    code: Vec<String>,
}

/// Reads the explanations. Syntax errors include the line number.
pub(super) fn read(path: &Path) -> Result<Vec<Reason>, String> {
    let text = std::fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))?;
    parse(&text).map_err(|why| format!("{}: {why}", path.display()))
}

fn parse(text: &str) -> Result<Vec<Reason>, String> {
    if text.lines().all(|line| line.trim().is_empty() || line.starts_with('#')) {
        return Ok(Vec::new());
    }
    let reasons: Vec<Reason> = serde_yaml::from_str(text).map_err(|error| error.to_string())?;
    match reasons.iter().find(|reason| reason.reason.trim().is_empty() || reason.code.is_empty()) {
        Some(empty) => Err(format!("incomplete entry {empty:?}: it needs a reason and the code that it applies to")),
        None => Ok(reasons),
    }
}

/// Whether an entry matches a function.
fn means(line: &str, function: &Function) -> bool {
    let (file, name) = line.split_once(' ').unwrap_or((line, "*"));
    matches(file.as_bytes(), function.file.as_bytes()) && matches(name.trim().as_bytes(), function.name.as_bytes())
}

/// Returns the functions with uncovered lines, largest first and with their explanations, and the out-of-date entries.
pub(super) fn judge(functions: &[Function], reasons: &[Reason]) -> (Vec<FunctionFact>, Vec<StaleFact>) {
    let reason_of = |function: &Function| {
        let reason = reasons.iter().find(|reason| reason.code.iter().any(|line| means(line, function)));
        reason.map(|reason| reason.reason.clone())
    };
    let unreached = functions.iter().filter(|function| function.unreached() > 0);
    let mut facts: Vec<FunctionFact> = unreached
        .map(|function| FunctionFact {
            file: function.file.clone(),
            line: function.line,
            name: function.name.clone(),
            lines: function.lines.len() as u64,
            unreached: function.unreached(),
            reason: reason_of(function).filter(|_| !function.is_reached()),
        })
        .collect();
    facts.sort_by_key(|fact| (std::cmp::Reverse(fact.unreached), fact.file.clone(), fact.line));
    let lines = reasons.iter().flat_map(|reason| &reason.code);
    let stale = lines.filter_map(|line| {
        let meant: Vec<&Function> = functions.iter().filter(|function| means(line, function)).collect();
        let why = match meant.iter().all(|function| function.is_reached()) {
            _ if meant.is_empty() => "no such function",
            true => "it is now covered",
            false => return None,
        };
        Some(StaleFact { code: line.clone(), why: why.to_string() })
    });
    (facts, stale.collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn function(file: &str, line: u64, name: &str, lines: &[bool]) -> Function {
        let lines = lines.iter().enumerate().map(|(at, is_reached)| (line + at as u64, *is_reached)).collect();
        Function { file: file.to_string(), line, name: name.to_string(), lines }
    }

    fn judged(reasons: &str) -> (Vec<FunctionFact>, Vec<StaleFact>) {
        let functions = [
            function("engine/src/a.rs", 1, "A::small", &[false]),
            function("engine/src/a.rs", 5, "A::part", &[true, false, false]),
            function("engine/src/a.rs", 9, "A::whole", &[true]),
            function("engine/src/real/b.rs", 1, "large", &[false; 9]),
        ];
        judge(&functions, &parse(reasons).expect("reasons"))
    }

    #[test]
    fn the_largest_comes_first_and_a_reason_is_for_what_was_not_reached_at_all() {
        let (facts, stale) = judged("- { reason: real, code: [engine/src/real/*, engine/src/a.rs] }");
        let told: Vec<(&str, u64, Option<&str>)> =
            facts.iter().map(|fact| (fact.name.as_str(), fact.unreached, fact.reason.as_deref())).collect();
        assert_eq!(told, [("large", 9, Some("real")), ("A::part", 2, None), ("A::small", 1, Some("real"))]);
        assert_eq!(stale, []);
    }

    #[test]
    fn a_line_is_out_of_date_when_its_function_is_gone_or_was_reached() {
        let code = "[engine/src/a.rs A::whole, engine/src/a.rs A::gone, 'engine/src/a.rs A::s*', engine/src/c/*]";
        let (_, stale) = judged(&format!("- {{ reason: x, code: {code} }}"));
        let told: Vec<(&str, &str)> = stale.iter().map(|stale| (stale.code.as_str(), stale.why.as_str())).collect();
        let gone = "no such function";
        let expected = [
            ("engine/src/a.rs A::whole", "it is now covered"),
            ("engine/src/a.rs A::gone", gone),
            ("engine/src/c/*", gone),
        ];
        assert_eq!(told, expected);
    }

    #[test]
    fn a_file_without_reasons_is_empty_and_a_reason_without_code_is_refused() {
        assert_eq!(parse("# none\n"), Ok(Vec::new()));
        for wrong in ["- { reason: x, code: [] }", "- { reason: '', code: [a] }", "- { why: x }", "x: y", "- ["] {
            assert!(parse(wrong).is_err(), "{wrong}");
        }
    }
}
