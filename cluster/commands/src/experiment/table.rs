//! The output of the experiments and of `cargo group-peers`: a table printed row by row and a one-sentence conclusion, or one JSON
//! object for each.
//!
//! ```text
//!                    disk
//!   filters         reads     p99          {"line":"row","filters":"none","disk_reads":5.1,...}
//!   none             5.10   31 us
//!   Filters cut disk reads by 80%.         {"line":"conclusion","holds":true,"text":"Filters cut ..."}
//! ```

use std::process::ExitCode;

use serde_json::{Map, Value, json};

use crate::output::{print, wrapped};

/// One table cell, as text and as JSON.
pub(super) struct Cell {
    text: String,
    value: Value,
}

impl Cell {
    pub(super) fn new(text: String, value: Value) -> Self {
        Self { text, value }
    }

    pub(super) fn text(text: impl Into<String>) -> Self {
        let text = text.into();
        Self { value: Value::from(text.clone()), text }
    }

    pub(super) fn count(count: u64) -> Self {
        Self { text: grouped(count), value: count.into() }
    }

    pub(super) fn number(number: f64, decimals: usize) -> Self {
        let factor = [1.0, 10.0, 100.0, 1_000.0][decimals.min(3)];
        Self { text: format!("{number:.decimals$}"), value: json!((number * factor).round() / factor) }
    }

    pub(super) fn percent(part: f64, decimals: usize) -> Self {
        Self { text: format!("{:.decimals$}%", part * 100.0), value: json!((part * 100_000.0).round() / 1_000.0) }
    }

    /// A byte count, displayed in MiB.
    pub(super) fn mib(bytes: u64) -> Self {
        Self { text: format!("{:.1}", bytes as f64 / (1 << 20) as f64), value: bytes.into() }
    }

    /// An empty cell.
    pub(super) fn none() -> Self {
        Self { text: "-".to_string(), value: Value::Null }
    }

    /// Nanoseconds, displayed in microseconds.
    pub(super) fn micros(nanos: u64) -> Self {
        Self::number(nanos as f64 / 1_000.0, 1)
    }
}

/// A column: its JSON name, its heading (`/` separates lines) and its width. One of width 0 appears only in JSON.
pub(super) type Column = (&'static str, &'static str, usize);

/// Rows that appear one by one.
pub(super) struct Table<'a> {
    columns: &'a [Column],
    json: bool,
}

impl<'a> Table<'a> {
    /// Prints the description and the heading.
    pub(super) fn new(about: &str, columns: &'a [Column], json: bool) -> Self {
        if !json {
            print(about);
            print("");
            let depth = columns.iter().map(|(_, heading, _)| heading.split('/').count()).max().unwrap_or(0);
            for line in 0..depth {
                let words = columns.iter().map(|(_, heading, _)| {
                    let words: Vec<&str> = heading.split('/').collect();
                    (line + words.len()).checked_sub(depth).map_or("", |word| words[word])
                });
                print(&aligned(columns, words));
            }
        }
        Self { columns, json }
    }

    pub(super) fn row(&self, cells: &[Cell]) {
        assert_eq!(cells.len(), self.columns.len(), "a cell for each column");
        if !self.json {
            return print(&aligned(self.columns, cells.iter().map(|cell| &cell.text[..])));
        }
        let mut facts = Map::new();
        facts.insert("line".to_string(), "row".into());
        for ((name, ..), cell) in self.columns.iter().zip(cells) {
            facts.insert((*name).to_string(), cell.value.clone());
        }
        print(&Value::Object(facts).to_string());
    }

    /// Prints the conclusion and returns the exit code.
    pub(super) fn conclude(&self, holds: bool, text: &str) -> ExitCode {
        if self.json {
            print(&json!({ "line": "conclusion", "holds": holds, "text": text }).to_string());
        } else {
            print("");
            for line in wrapped(&if holds { text.to_string() } else { format!("DOES NOT HOLD: {text}") }) {
                print(&line);
            }
        }
        if holds { ExitCode::SUCCESS } else { ExitCode::from(1) }
    }
}

/// Left-aligns the first column and right-aligns the others.
fn aligned<'t>(columns: &[Column], texts: impl Iterator<Item = &'t str>) -> String {
    let mut line = String::new();
    let shown = columns.iter().zip(texts).filter(|((.., width), _)| *width > 0);
    for (place, ((.., width), text)) in shown.enumerate() {
        line.push_str(&if place == 0 { format!("{text:width$}") } else { format!(" {text:>width$}") });
    }
    line.trim_end().to_string()
}

/// Digits in groups of three.
pub(super) fn grouped(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (place, digit) in digits.char_indices() {
        if place > 0 && (digits.len() - place).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}
