//! The JUnit report: one test case per finding, or a single one if there is none.
//! An undecided test is `skipped`, the JUnit status for neither passed nor failed.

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
        let skipped = if self.verdict == Verdict::Undecided { tests } else { 0 };
        let xml = html! {
            (PreEscaped(r#"<?xml version="1.0" encoding="UTF-8"?>"#))
            testsuites name=(SUITE) tests=(tests) failures=(failures) errors="0" {
                testsuite name=(SUITE) tests=(tests) failures=(failures) errors="0" skipped=(skipped)
                    time=(format!("{:.3}", self.seconds)) {
                    @for (name, details) in &cases {
                        testcase classname=(SUITE) name=(name) {
                            @if failures > 0 { failure message=(headline) { (details) } }
                            @if skipped > 0 { skipped message=(headline) { (details) } }
                        }
                    }
                    system-out { (self.text()) }
                }
            }
        };
        xml.into_string() + "\n"
    }
}
