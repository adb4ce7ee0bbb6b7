//! Text output to standard output and standard error.
//!
//! Nothing here panics when a stream is closed or full. A closed pipe (`| head`) is not an error; output lost to a full disk is, and the
//! exit code reports it.

use std::io::{self, IsTerminal, Write};
use std::sync::OnceLock;

use stormglass_node::coordinator::{ConsistencyReport, Level, Said};

pub(crate) use stormglass_text::help::wrapped_at;

/// The first failure to write to standard output.
static UNWRITTEN: OnceLock<io::Error> = OnceLock::new();

/// Prints one line of results to standard output.
pub(crate) fn print(line: &str) {
    if let Err(error) = write_line(&mut io::stdout().lock(), line) {
        // Keep only the first error.
        let _ = UNWRITTEN.set(error);
    }
}

/// Prints one diagnostic line to standard error, ignoring write errors.
pub(crate) fn say(line: &str) {
    let _ = write_line(&mut io::stderr().lock(), line);
}

/// Uses a single write, so that lines from several processes do not interleave.
fn write_line(out: &mut (impl Write + IsTerminal), line: &str) -> io::Result<()> {
    let mut line = if out.is_terminal() { harmless(line) } else { line.to_string() };
    line.push('\n');
    out.write_all(line.as_bytes())
}

/// The first failure to write to standard output, if any.
pub(crate) fn write_error() -> Option<&'static io::Error> {
    UNWRITTEN.get()
}

/// Whether standard output has failed: the pipe is closed or the disk is full.
pub(crate) fn is_unread() -> bool {
    UNWRITTEN.get().is_some()
}

/// The consistency report as text, one line per replica.
pub(crate) fn report_text(report: &ConsistencyReport) -> String {
    let of = match report.level {
        Level::LocalQuorum => "replicas in its data centre".to_string(),
        _ => format!("of {} replicas", report.answers.len()),
    };
    let mut text = format!(
        "{} through {}: {} {of} needed, {:.1} ms\n",
        report.level,
        report.coordinator,
        report.required,
        report.took_micros as f64 / 1_000.0
    );
    let decided = report.answers.len() - report.silent().len() >= report.required;
    for (node, answer) in &report.answers {
        let after =
            answer.after_micros.map_or(String::new(), |micros| format!("after {:.1} ms ", micros as f64 / 1_000.0));
        let repaired = if answer.repaired { ", repaired" } else { "" };
        text.push_str(&format!("  {node}  {after}{}{repaired}\n", said_text(&answer.said, decided)));
    }
    text
}

pub(crate) fn said_text(said: &Said, decided: bool) -> String {
    match said {
        Said::Nothing if decided => "not awaited".to_string(),
        Said::Nothing => "did not answer".to_string(),
        Said::Holds(None) => "has no value".to_string(),
        Said::Holds(Some(version)) => format!("has version {version}"),
        Said::Applied => "applied".to_string(),
        Said::Superseded(version) => format!("has the newer version {version}, which supersedes this write"),
        Said::Refused(reason) => format!("refused: {reason}"),
    }
}

/// Escapes terminal control characters and bidirectional overrides, except newlines and tabs.
pub(crate) fn harmless(text: &str) -> String {
    let obeyed = |letter: char| {
        let reorders = matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        reorders || (letter.is_control() && !matches!(letter, '\n' | '\t'))
    };
    let mut shown = String::with_capacity(text.len());
    for letter in text.chars() {
        if obeyed(letter) {
            // Use JSON's escape syntax, so that JSON output stays valid.
            shown.push_str(&format!("\\u{:04x}", u32::from(letter)));
        } else {
            shown.push(letter);
        }
    }
    shown
}

/// A count with its noun: "1 table", "2 tables".
pub(crate) fn counted(count: u64, one: &str, many: &str) -> String {
    format!("{count} {}", if count == 1 { one } else { many })
}

/// Wraps text at 80 columns.
pub(crate) fn wrapped(text: &str) -> Vec<String> {
    wrapped_at(text, 80)
}

/// `part / whole`, rounded to three decimals; `None` if `whole` is 0.
pub(crate) fn ratio(part: u64, whole: u64) -> Option<f64> {
    (whole > 0).then(|| (part as f64 / whole as f64 * 1000.0).round() / 1000.0)
}
