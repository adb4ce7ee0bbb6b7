//! The tables of the coverage report, and its 80-column terminal summary.
//!
//! ```text
//!   engine      91.2%  of 12,345 lines were reached
//!   lines  function            where                        the largest unreached functions without an exemption
//!      84  Db::read_only       engine/src/db/open.rs:120
//! ```

use std::collections::BTreeMap;

use super::{CoverageFacts, FunctionFact};
use crate::numbers::{count, share};
use crate::tables::{COLUMNS, Column, Rows, fold, plain, shortened};

/// Limit on the functions listed in a terminal.
const SHOWN: usize = 30;

/// Columns taken by the line count and the padding around a function's name.
const AROUND_NAME: usize = 9;

/// Minimum width of the name column, however long the paths.
const NAME_LEAST: usize = 20;

/// The summary for a terminal.
pub fn coverage_text(facts: &CoverageFacts) -> String {
    let mut lines = crates(facts).terminal();
    let many = facts.unexplained().count();
    lines.push(String::new());
    lines.extend(fold(&opening(facts), COLUMNS));
    if many > 0 {
        let shown = || facts.unexplained().take(SHOWN).map(|function| (function, place(function)));
        let longest = shown().map(|(_, place)| place.chars().count()).max().unwrap_or(0);
        let width = COLUMNS.saturating_sub(AROUND_NAME + longest).max(NAME_LEAST);
        lines.push(String::new());
        lines.extend(shown().map(|(function, place)| {
            format!("{:>5}  {:width$}  {place}", count(function.lines), shortened(&function.name, width))
        }));
    }
    if many > SHOWN {
        lines.push(format!("{:>5}  more, on the page", count((many - SHOWN) as u64)));
    }
    for stale in &facts.stale {
        lines.push(format!("out of date: {}: {}", plain(&stale.code), plain(&stale.why)));
    }
    lines.extend(facts.not_held.iter().map(|command| format!("did not pass: {}", plain(command))));
    lines.join("\n")
}

/// What was found, in sentences.
pub(super) fn opening(facts: &CoverageFacts) -> String {
    let (all, explained) =
        (facts.unexplained().count() as u64, explained(facts).values().map(Vec::len).sum::<usize>() as u64);
    let functions =
        |number: u64| if number == 1 { "1 function".to_string() } else { format!("{} functions", count(number)) };
    let mut told = format!(
        "{} never reached; {} more are exempt. {} of the unreached have {} lines or more.",
        functions(all),
        count(explained),
        count(facts.too_large().count() as u64),
        facts.lines_most
    );
    if facts.left_out > 0 {
        told += &format!(
            " {} of {} runs were skipped for lack of time.",
            count(facts.left_out),
            count(facts.left_out + facts.runs)
        );
    }
    told
}

/// A function's `file:line`.
pub(super) fn place(function: &FunctionFact) -> String {
    format!("{}:{}", plain(&function.file), function.line)
}

/// Lines reached of each crate.
pub(super) fn crates(facts: &CoverageFacts) -> Rows {
    let mut sums: BTreeMap<&str, (u64, u64)> = BTreeMap::new();
    for file in &facts.files {
        let sum = sums.entry(file.file.split('/').next().unwrap_or_default()).or_default();
        *sum = (sum.0 + file.reached, sum.1 + file.lines);
    }
    let columns = [Column::Words("crate"), Column::Number("lines"), Column::Number("reached"), Column::Number("share")];
    let mut rows = Rows::new(columns.into_iter().collect());
    for (name, (reached, lines)) in sums {
        rows.push(vec![name.to_string(), count(lines), count(reached), share(reached, lines)]);
    }
    rows
}

/// Files, the most lines that were not reached first.
pub(super) fn files(facts: &CoverageFacts) -> Rows {
    let mut files: Vec<_> = facts.files.iter().collect();
    files.sort_by_key(|file| std::cmp::Reverse(file.lines - file.reached.min(file.lines)));
    let columns =
        [Column::Words("file"), Column::Number("lines"), Column::Number("not reached"), Column::Number("reached")];
    let mut rows = Rows::new(columns.into_iter().collect());
    for file in files {
        let missing = file.lines - file.reached.min(file.lines);
        rows.push(vec![file.file.clone(), count(file.lines), count(missing), share(file.reached, file.lines)]);
    }
    rows
}

/// Functions that were not reached, by their reasons.
pub(super) fn explained(facts: &CoverageFacts) -> BTreeMap<&str, Vec<&FunctionFact>> {
    let mut reasons: BTreeMap<&str, Vec<&FunctionFact>> = BTreeMap::new();
    for function in facts.functions.iter().filter(|function| function.is_unreached()) {
        if let Some(reason) = &function.reason {
            reasons.entry(reason).or_default().push(function);
        }
    }
    reasons
}
