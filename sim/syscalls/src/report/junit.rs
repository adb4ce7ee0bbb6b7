//! The JUnit report: one test case per finding, or a single one if there is none.
//! An undecided test is an `error`, so that CI does not show it as passed.

use maud::{PreEscaped, html};

use super::facts::{Report, Verdict};

const SUITE: &str = "storm syscalls";

impl Report {
    /// The report as JUnit XML.
    pub fn junit(&self) -> String {
        let mut cases: Vec<_> = self.findings.iter().map(|finding| (finding.cause.clone(), finding.text())).collect();
        if cases.is_empty() {
            cases.push(("crash states".into(), self.text()));
        }
        let (tests, headline) = (cases.len(), self.headline());
        let failures = if matches!(self.verdict, Verdict::Fails | Verdict::Vacuous) { tests } else { 0 };
        let errors = if self.verdict == Verdict::Undecided { tests } else { 0 };
        let xml = html! {
            (PreEscaped(r#"<?xml version="1.0" encoding="UTF-8"?>"#))
            testsuites name=(SUITE) tests=(tests) failures=(failures) errors=(errors) {
                testsuite name=(SUITE) tests=(tests) failures=(failures) errors=(errors)
                    time=(format!("{:.3}", self.seconds)) {
                    @for (name, details) in &cases {
                        testcase classname=(SUITE) name=(name) {
                            @if failures > 0 { failure message=(headline) { (details) } }
                            @if errors > 0 { error message=(headline) { (details) } }
                        }
                    }
                    system-out { (self.text()) }
                }
            }
        };
        xml.into_string() + "\n"
    }
}
