//! Text and JSON output, and the mapping from every library error to a stable exit code.
//!
//! Nothing here panics when standard output or standard error is closed or full. A closed pipe (`| head`) is not an error; output lost to a
//! full disk is, and the exit code reports it.

use std::io::{self, IsTerminal, Write};
use std::process::ExitCode;
use std::sync::OnceLock;

use serde_json::{Value, json};
use stormglass_node::coordinator::{ConsistencyReport, Failure, FailureKind, Level, Said};
use stormglass_node::node::StartError;

/// The first failure to write to standard output.
static UNWRITTEN: OnceLock<io::Error> = OnceLock::new();

/// A command failure, with its exit code.
#[derive(Debug)]
pub(crate) struct Failed {
    code: u8,
    message: String,
}

impl Failed {
    /// 1: a check failed, or nothing was found.
    pub(crate) fn check(message: impl Into<String>) -> Self {
        Self { code: 1, message: message.into() }
    }

    /// 2: bad input or usage.
    pub(crate) fn usage(message: impl Into<String>) -> Self {
        Self { code: 2, message: message.into() }
    }

    /// 3: the environment failed.
    pub(crate) fn environment(message: impl Into<String>) -> Self {
        Self { code: 3, message: message.into() }
    }

    /// What went wrong.
    pub(crate) fn message(&self) -> &str {
        &self.message
    }

    /// Its exit code.
    pub(crate) fn code(&self) -> ExitCode {
        ExitCode::from(self.code)
    }

    /// Whether this is an environment failure, such as an unreachable node.
    pub(crate) fn is_of_environment(&self) -> bool {
        self.code == 3
    }

    /// Prints the message and gives the exit code.
    pub(crate) fn report(self, json: bool) -> ExitCode {
        if json && !is_unread() {
            print(&json!({ "error": self.message, "exit_code": self.code }).to_string());
        } else {
            say(&format!("stormglass: {}", self.message));
        }
        ExitCode::from(self.code)
    }
}

/// Converts the failure of a read. The message does not say whether it was applied, because a read changes nothing.
pub(crate) fn not_read(failure: Failure) -> Failed {
    let message = format!("not read: {}", failure.reason);
    Failed { message, ..Failed::from(failure) }
}

impl From<Failure> for Failed {
    fn from(failure: Failure) -> Self {
        let code = match failure.kind {
            _ if failure.unknown => 4,
            FailureKind::BadRequest => 2,
            _ => 3,
        };
        Self { code, message: failure.to_string() }
    }
}

impl From<engine::Error> for Failed {
    fn from(error: engine::Error) -> Self {
        use engine::Error;
        let code = match &error {
            Error::Disk(disk) if is_a_wrong_path(disk.kind) => 2,
            Error::NotOurs { .. }
            | Error::NotThis { .. }
            | Error::BadOptions { .. }
            | Error::EmptyKey
            | Error::KeyTooLong { .. }
            | Error::ValueTooLong { .. }
            | Error::BatchTooLarge { .. }
            | Error::Missing { .. }
            | Error::NotALog { .. }
            | Error::NewerFormat { .. } => 2,
            _ if error.outcome() == engine::Outcome::Unknown => 4,
            _ => 3,
        };
        Self { code, message: error.to_string() }
    }
}

/// Whether the error means that the user gave a wrong path.
fn is_a_wrong_path(kind: engine::world::DiskErrorKind) -> bool {
    use engine::world::DiskErrorKind::{AlreadyExists, IsADirectory, NotADirectory, NotFound};
    matches!(kind, NotFound | NotADirectory | IsADirectory | AlreadyExists)
}

/// Converts an engine error for a command that verifies data: corruption counts as a failed check.
pub(crate) fn checked(error: engine::Error) -> Failed {
    match error {
        engine::Error::Corrupt { .. } | engine::Error::MarkerDamaged { .. } => Failed::check(error.to_string()),
        other => other.into(),
    }
}

impl From<StartError> for Failed {
    fn from(error: StartError) -> Self {
        match error {
            StartError::Engine(error) => error.into(),
            other => Self::usage(other.to_string()),
        }
    }
}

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

/// Whether standard output has failed: the pipe is closed or the disk is full.
pub(crate) fn is_unread() -> bool {
    UNWRITTEN.get().is_some()
}

/// The final exit code of a completed command: 3 if its output was lost.
pub(crate) fn conclude(code: ExitCode) -> Result<ExitCode, Failed> {
    match UNWRITTEN.get() {
        Some(error) if error.kind() != io::ErrorKind::BrokenPipe => {
            Err(Failed::environment(format!("done, but standard output did not take all of the answer: {error}")))
        }
        _ => Ok(code),
    }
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
        Said::Nothing if decided => "was not waited for".to_string(),
        Said::Nothing => "did not answer".to_string(),
        Said::Holds(None) => "holds nothing".to_string(),
        Said::Holds(Some(version)) => format!("holds {version}"),
        Said::Applied => "stored it".to_string(),
        Said::Superseded(version) => format!("holds the newer {version}: this write has lost"),
        Said::Refused(reason) => format!("refused: {reason}"),
    }
}

/// The consistency report as JSON.
pub(crate) fn report_json(report: &ConsistencyReport) -> Value {
    let answers = report.answers.iter().map(|(node, answer)| {
        let (said, version) = match &answer.said {
            Said::Nothing => ("nothing", None),
            Said::Holds(version) => ("holds", *version),
            Said::Applied => ("applied", None),
            Said::Superseded(version) => ("superseded", Some(*version)),
            Said::Refused(_) => ("refused", None),
        };
        json!({
            "node": node.to_string(),
            "said": said,
            "version": version.map(|version| version.to_string()),
            "after_micros": answer.after_micros,
            "repaired": answer.repaired,
            "reason": if let Said::Refused(reason) = &answer.said { Some(reason) } else { None },
        })
    });
    json!({
        "level": report.level.to_string(),
        "required": report.required,
        "coordinator": report.coordinator.to_string(),
        "took_micros": report.took_micros,
        "answers": answers.collect::<Vec<_>>(),
    })
}

/// Bytes for display: unchanged if they are UTF-8, otherwise escaped.
pub(crate) fn readable(bytes: &[u8]) -> String {
    std::str::from_utf8(bytes).map_or_else(|_| bytes.escape_ascii().to_string(), str::to_string)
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

/// Wraps text at 80 columns.
pub(crate) fn wrapped(text: &str) -> Vec<String> {
    let mut lines = vec![String::new()];
    for word in text.split(' ') {
        let last = lines.last_mut().expect("there is always a line");
        if last.len() + word.len() >= 80 {
            lines.push(word.to_string());
        } else {
            last.push_str(if last.is_empty() { "" } else { " " });
            last.push_str(word);
        }
    }
    lines
}

/// Formats a byte count with a binary unit.
pub(crate) fn size(bytes: u64) -> String {
    let units = [(1_u64 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")];
    match units.iter().find(|(unit, _)| bytes >= *unit) {
        Some((unit, name)) => format!("{:.1} {name}", bytes as f64 / *unit as f64),
        None => format!("{bytes} B"),
    }
}

/// `part / whole`, rounded to three decimals; `None` if `whole` is 0.
pub(crate) fn ratio(part: u64, whole: u64) -> Option<f64> {
    (whole > 0).then(|| (part as f64 / whole as f64 * 1000.0).round() / 1000.0)
}
