//! Helpers for single-line (flow style) YAML: `{ node: n1, files: [wal, table] }`.
//!
//! All plan serialization uses them, so that the output is formatted consistently.

use std::fmt::Display;

/// `a: 1`.
pub fn field(key: &str, value: impl Display) -> String {
    format!("{key}: {value}")
}

/// `{ a: 1, b: 2 }`.
pub fn map(fields: impl IntoIterator<Item = String>) -> String {
    let fields: Vec<String> = fields.into_iter().collect();
    if fields.is_empty() { "{}".to_string() } else { format!("{{ {} }}", fields.join(", ")) }
}

/// `[a, b]`.
pub fn list<T: Display>(items: impl IntoIterator<Item = T>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    format!("[{}]", items.join(", "))
}
