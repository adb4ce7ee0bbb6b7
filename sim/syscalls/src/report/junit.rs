//! The JUnit report: one test case per finding, or a single one if there is none.
//! An undecided test is an `error`, so that CI does not show it as passed.

use stormglass_text::junit::{self, Case, Status};

use super::facts::{Report, Verdict};

const SUITE: &str = "storm syscalls";

impl Report {
    /// The report as JUnit XML.
    pub fn junit(&self) -> String {
        let status = match self.verdict {
            Verdict::Fails | Verdict::Vacuous => Status::Failure,
            Verdict::Undecided => Status::Error,
            Verdict::Holds => Status::Passed,
        };
        let case = |name, details| Case {
            class: SUITE.to_string(),
            name,
            status,
            message: self.headline(),
            details,
            ..Case::default()
        };
        let mut cases: Vec<Case> =
            self.findings.iter().map(|finding| case(finding.cause.clone(), finding.text())).collect();
        if cases.is_empty() {
            cases.push(case("crash states".to_string(), self.text()));
        }
        junit::document(SUITE, self.seconds, &cases, &self.text())
    }
}
