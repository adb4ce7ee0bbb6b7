//! Tells one failure of a command from another, so that shrinking does not trade a bug for a different one.
//! A symptom is a failed test in the output of a common runner, or else the exit status with the start of the last error.

use std::collections::BTreeSet;

/// What precedes a failed test in unittest, pytest, Go, Vitest, Jest and RSpec.
const MARKERS: [&str; 8] = ["FAIL: ", "ERROR: test", "FAILED ", "ERROR test", "--- FAIL: ", "FAIL  ", "● ", "rspec ./"];

const WORDS_COMPARED: usize = 4;

pub(super) fn symptoms(outcome: &str, output: &str) -> BTreeSet<String> {
    let lines = || output.lines().map(str::trim).filter(|line| !line.is_empty());
    let tests: BTreeSet<_> = lines().filter_map(failed_test).map(String::from).collect();
    if !tests.is_empty() {
        return tests;
    }
    let is_error = |line: &&str| line.split([':', ' ']).next().is_some_and(|word| word.ends_with("Error"));
    let last = lines().rfind(is_error).or_else(|| lines().next_back()).unwrap_or_default();
    // Values change as faults are left out, and ids with every run.
    let prose = last.split(['[', '{', '(', '\'', '"']).next().unwrap_or_default();
    let is_word = |word: &&str| word.starts_with(char::is_alphabetic) && !word.contains(char::is_numeric);
    let words: Vec<_> = prose.split_whitespace().filter(is_word).take(WORDS_COMPARED).collect();
    let frame = lines().rfind(|line| line.starts_with("File \"")).and_then(|line| line.rsplit('"').next());
    [format!("{outcome}: {}{}", words.join(" "), frame.unwrap_or_default())].into()
}

fn failed_test(line: &str) -> Option<&str> {
    if line.starts_with("not ok ") || (line.starts_with("test ") && line.ends_with("... FAILED")) {
        return Some(line);
    }
    let rest = MARKERS.iter().find_map(|marker| line.strip_prefix(marker))?;
    if rest.starts_with(['(', '[']) || rest == "Console" {
        return None;
    }
    // Go appends the time, and pytest the message.
    line.split(if line.starts_with("---") { " (" } else { " - " }).next()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_failed_test_is_a_symptom_without_its_time_or_message() {
        let output = "FAIL: test_a (T.test_a)\nFAILED (failures=1)\nFAILED t.py::b - assert 1\n--- FAIL: TestC (0.1s)";
        let expected = ["FAIL: test_a (T.test_a)", "FAILED t.py::b", "--- FAIL: TestC"];
        assert_eq!(symptoms("", output), expected.map(String::from).into());
    }

    #[test]
    fn other_failures_differ_by_status_and_words_but_not_by_values() {
        assert_eq!(symptoms("1", "charged 3 times ['a']"), symptoms("1", "charged 2 times ['b']"));
        assert_ne!(symptoms("1", "Error: charged twice\nNode.js"), symptoms("1", "Error: no profile\nNode.js"));
        assert_ne!(symptoms("1", ""), symptoms("2", ""));
    }
}
