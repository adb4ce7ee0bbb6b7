//! Puts an application's text into a terminal, a shell command or XML.
//! Control characters are always escaped.

use stormglass_syscalls::supervise::printable;

const LABEL_COLUMNS: usize = 12;
const TEXT_COLUMNS: usize = 66;
const LINES_MAX: usize = 8;

/// A command that a shell splits into these words.
pub fn shell_command(words: &[String]) -> String {
    let quote = |word: &String| {
        let is_plain = word.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_./,@=:+".contains(letter));
        if is_plain && !word.is_empty() { word.clone() } else { format!("'{}'", word.replace('\'', r"'\''")) }
    };
    words.iter().map(quote).collect::<Vec<_>>().join(" ")
}

/// A label, and beside it a text on one line, so that it can be copied.
pub(crate) fn unwrapped(label: &str, text: &str) -> String {
    format!("{:LABEL_COLUMNS$}{}\n", format!("  {label}"), printable(text))
}

/// A label, and beside it the first lines of a text.
pub(crate) fn field(label: &str, text: &str) -> String {
    let mut lines = Vec::new();
    for line in text.lines().filter(|line| !line.trim().is_empty()).map(printable) {
        let mut rest = line.as_str();
        while let Some((limit, _)) = rest.char_indices().nth(TEXT_COLUMNS) {
            let end = rest[..limit].rfind(' ').filter(|space| *space > limit / 2).unwrap_or(limit);
            lines.push(rest[..end].to_string());
            rest = rest[end..].trim_start();
        }
        lines.push(rest.to_string());
    }
    if lines.len() > LINES_MAX {
        lines.truncate(LINES_MAX - 1);
        lines.push("...".to_string());
    }
    lines.iter().enumerate().map(|(place, line)| unwrapped(if place == 0 { label } else { "" }, line)).collect()
}
