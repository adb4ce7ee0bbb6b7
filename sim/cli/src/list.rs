//! `storm list`: prints the scenario library by topic, or as one JSON object per scenario.
//! Invalid files are reported with their errors, and do not stop the listing.
//!
//! ```text
//!   Hinted handoff
//!     hints-handoff           hinted handoff delivers every missed write
//!     hints-node-marked-down  hints are stored for a node that is marked down
//! ```

use std::path::Path;
use std::process::ExitCode;

use scenarios::{TOPICS, Topic};
use serde_json::json;
use stormglass_runner::scenario::{self, LibraryEntry};

use crate::arguments;
use crate::{Failed, print};

const LINE_COLUMNS: usize = 80;

/// A longer argument gets a line of its own.
const ARGUMENT_COLUMNS_MAX: usize = 32;

/// One scenario in the listing.
struct Row<'a> {
    topic: Option<&'static Topic>,
    /// What to pass to `storm run`.
    argument: &'a str,
    title: &'a str,
}

pub(crate) fn list(arguments: &arguments::List, json: bool) -> Result<ExitCode, Failed> {
    let loaded = match &arguments.directory {
        Some(directory) => scenario::library(directory),
        None => scenario::library_at_hand(),
    };
    let loaded = loaded.map_err(Failed::usage)?;
    let entries = loaded.iter().flatten();
    let lines = if json {
        entries.map(as_json).collect()
    } else {
        let mut rows: Vec<Row<'_>> = entries.map(|entry| Row::of(entry, arguments.directory.is_some())).collect();
        rows.sort_by_key(|row| row.argument);
        by_topic(&rows)
    };
    for line in lines {
        print(&line);
    }
    for error in loaded.iter().filter_map(|entry| entry.as_ref().err()) {
        eprintln!("storm: {error}");
    }
    Ok(ExitCode::from(if loaded.iter().all(Result::is_ok) { 0 } else { 2 }))
}

/// The file name without its extension.
fn stem(entry: &LibraryEntry) -> &str {
    Path::new(&entry.file).file_stem().and_then(|stem| stem.to_str()).unwrap_or(&entry.file)
}

fn as_json(entry: &LibraryEntry) -> String {
    let topic = scenarios::topic(stem(entry)).map(|topic| topic.name);
    json!({ "file": entry.file, "name": entry.name, "summary": entry.summary, "topic": topic }).to_string()
}

impl<'a> Row<'a> {
    /// A scenario outside the library `needs_path`, because `storm run` does not find it by name.
    fn of(entry: &'a LibraryEntry, needs_path: bool) -> Self {
        let name = stem(entry);
        let argument = if needs_path { entry.file.as_str() } else { name };
        Self { topic: scenarios::topic(name), argument, title: &entry.name }
    }
}

/// The lines of the listing: each topic that has scenarios, and then the scenarios without a topic.
fn by_topic(rows: &[Row<'_>]) -> Vec<String> {
    let mut lines = Vec::new();
    for topic in TOPICS.iter().map(Some).chain([None]) {
        let group: Vec<&Row<'_>> = rows.iter().filter(|row| row.topic == topic).collect();
        if group.is_empty() {
            continue;
        }
        if !lines.is_empty() {
            lines.push(String::new());
        }
        lines.push(topic.map_or("Other", |topic| topic.title).to_string());
        let widths = group.iter().map(|row| row.argument.chars().count());
        let width = widths.filter(|width| *width <= ARGUMENT_COLUMNS_MAX).max().unwrap_or(0);
        lines.extend(group.iter().flat_map(|row| row_lines(row, width)));
    }
    lines
}

/// The argument in a column of `width`, and the wrapped title beside it.
fn row_lines(row: &Row<'_>, width: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut argument = row.argument;
    if argument.chars().count() > width {
        lines.push(format!("  {argument}"));
        argument = "";
    }
    for part in wrapped(row.title, LINE_COLUMNS - width - 4) {
        lines.push(format!("  {argument:width$}  {part}"));
        argument = "";
    }
    lines
}

/// Breaks `text` between words into at least one line. Only a single word can exceed `width`.
fn wrapped(text: &str, width: usize) -> Vec<String> {
    let mut words = text.split_whitespace();
    let mut lines = Vec::new();
    let mut line = words.next().unwrap_or_default().to_string();
    for word in words {
        if line.chars().count() + 1 + word.chars().count() > width {
            lines.push(std::mem::take(&mut line));
        } else {
            line.push(' ');
        }
        line.push_str(word);
    }
    lines.push(line);
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn listing(scenarios: &[(&str, &str)], needs_path: bool) -> Vec<String> {
        let entry = |(file, title): &(&str, &str)| LibraryEntry {
            file: file.to_string(),
            name: title.to_string(),
            summary: String::new(),
        };
        let entries: Vec<LibraryEntry> = scenarios.iter().map(entry).collect();
        let rows: Vec<Row<'_>> = entries.iter().map(|entry| Row::of(entry, needs_path)).collect();
        by_topic(&rows)
    }

    #[test]
    fn scenarios_are_grouped_by_topic_and_titles_wrap_at_80_columns() {
        let long = "hints are kept until the target's full disk has space, and are then replayed";
        let scenarios = [
            ("scenarios/hints-a.yaml", "short"),
            ("scenarios/hints-full-disk.yaml", long),
            ("scenarios/mine.yaml", "my own"),
            ("scenarios/standard.yaml", "the baseline"),
        ];
        let expected = [
            "Baselines",
            "  standard  the baseline",
            "",
            "Hinted handoff",
            "  hints-a          short",
            "  hints-full-disk  hints are kept until the target's full disk has space, and",
            "                   are then replayed",
            "",
            "Other",
            "  mine  my own",
        ];
        assert_eq!(listing(&scenarios, false), expected);
    }

    #[test]
    fn another_directory_is_listed_by_path_and_a_long_path_gets_its_own_line() {
        let scenarios = [("out/a.yaml", "first"), ("out/a-name-that-does-not-fit-the-column.yaml", "second")];
        let expected =
            ["Other", "  out/a.yaml  first", "  out/a-name-that-does-not-fit-the-column.yaml", "              second"];
        assert_eq!(listing(&scenarios, true), expected);
        assert!(listing(&[], true).is_empty());
    }
}
