//! Writes JUnit XML, which CI systems show as test reports.
//!
//! The totals come first and the cases one by one, so a campaign of millions of runs needs no memory for them.

use std::io::{self, Write};

/// The totals of a file.
#[derive(Debug, Default)]
pub struct Suite<'a> {
    pub name: &'a str,
    pub tests: u64,
    pub failures: u64,
    pub errors: u64,
    pub skipped: u64,
    pub seconds: f64,
}

/// How a case ended.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Status {
    #[default]
    Passed,
    Failure,
    Error,
    Skipped,
}

/// One test.
#[derive(Debug, Default)]
pub struct Case {
    pub class: String,
    pub name: String,
    pub seconds: f64,
    pub status: Status,
    /// Unless it has passed: the class of its failure, one line about it, and the details.
    pub kind: String,
    pub message: String,
    pub details: String,
}

impl Suite<'_> {
    /// Begins the file. The cases and [`Suite::end`] follow.
    pub fn begin(&self, file: &mut impl Write) -> io::Result<()> {
        let Self { tests, failures, errors, skipped, seconds, .. } = self;
        let totals =
            format!(r#"name="{}" tests="{tests}" failures="{failures}" errors="{errors}""#, escaped(self.name));
        writeln!(file, r#"<?xml version="1.0" encoding="UTF-8"?>"#)?;
        writeln!(file, "<testsuites {totals}>")?;
        writeln!(file, r#"  <testsuite {totals} skipped="{skipped}" time="{seconds:.3}">"#)
    }

    /// Ends the file with what the whole suite has printed.
    pub fn end(file: &mut impl Write, output: &str) -> io::Result<()> {
        if !output.is_empty() {
            writeln!(file, "    <system-out>{}</system-out>", escaped(output))?;
        }
        writeln!(file, "  </testsuite>\n</testsuites>")
    }
}

impl Case {
    pub fn write(&self, file: &mut impl Write) -> io::Result<()> {
        let [class, name, kind, message, details] =
            [&self.class, &self.name, &self.kind, &self.message, &self.details].map(|text| escaped(text));
        write!(file, r#"    <testcase classname="{class}" name="{name}" time="{:.3}""#, self.seconds)?;
        let tag = match self.status {
            Status::Passed => return writeln!(file, "/>"),
            Status::Failure => "failure",
            Status::Error => "error",
            Status::Skipped => "skipped",
        };
        let kind = if kind.is_empty() { kind } else { format!(r#" type="{kind}""#) };
        writeln!(file, r#"><{tag}{kind} message="{message}">{details}</{tag}></testcase>"#)
    }
}

/// A whole file with these cases.
pub fn document(name: &str, seconds: f64, cases: &[Case], output: &str) -> String {
    let count = |status| cases.iter().filter(|case| case.status == status).count() as u64;
    let [failures, errors, skipped] = [Status::Failure, Status::Error, Status::Skipped].map(count);
    let suite = Suite { name, tests: cases.len() as u64, failures, errors, skipped, seconds };
    let mut file = Vec::new();
    let written = suite
        .begin(&mut file)
        .and_then(|()| cases.iter().try_for_each(|case| case.write(&mut file)))
        .and_then(|()| Suite::end(&mut file, output));
    written.expect("writing to memory cannot fail");
    String::from_utf8(file).expect("only text was written")
}

/// Escapes XML text or an attribute value. Characters that XML cannot represent become U+FFFD.
fn escaped(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in text.chars() {
        match letter {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\'' => escaped.push_str("&apos;"),
            '\n' => escaped.push_str("&#10;"),
            '\r' => escaped.push_str("&#13;"),
            '\t' => escaped.push_str("&#9;"),
            '\0'..='\u{1f}' | '\u{fffe}' | '\u{ffff}' => escaped.push('\u{fffd}'),
            letter => escaped.push(letter),
        }
    }
    escaped
}
