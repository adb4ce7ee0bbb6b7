//! The results of all tests: one finding for each cause, the worst first, and how much was tried.
//! It does not depend on the order in which workers finish their tests.

use std::collections::{BTreeMap, BTreeSet};

use reports::facts::Verdict;
use serde_json::{Value as Json, json};
use stormglass_syscalls::supervise::printable;
use stormglass_text::junit::{self, Case, Status};

use super::{Accepted, Finding, Severity};
use crate::text::field;

const NO_FAULT: &str = "No fault struck. Faults spare the calls that fixtures and tests make themselves:\n\
                        mark a block with `faults`, or name a package with --storm-app or\n--storm-library.";
const PARTIAL: &str = "Some tests were not fully searched. Correct the cause, or leave them out with\nstorm_skip.";
const RUNNER_FAILED: &str = "The test runner has failed outside the searched tests: see its output.";

/// What the search of one test has found.
#[derive(Default)]
pub(crate) struct TestResult {
    pub(crate) findings: Vec<Finding>,
    pub(crate) runs: usize,
    /// The run whose outcome is the test's own.
    pub(crate) shown_run: usize,
    pub(crate) fails_without_faults: bool,
    pub(crate) is_unrepeatable: bool,
    /// Whether a race was not traced to one call, so that it may hide other findings.
    pub(crate) has_unisolated_race: bool,
    /// Whether a call did not come again when its fault was planned.
    pub(crate) has_missed_calls: bool,
    pub(crate) is_out_of_runs: bool,
    /// Whether a replay has followed only a part of its plan.
    pub(crate) has_diverged: bool,
    /// Pairs of a call site and a kind of fault.
    pub(crate) possible: usize,
    pub(crate) tried: usize,
    /// Orders of competing requests.
    pub(crate) orders: usize,
}

impl TestResult {
    /// Why the test was not fully searched.
    fn gap(&self) -> Option<&'static str> {
        let reasons = [
            (self.is_unrepeatable, "equal runs gave different results"),
            (self.has_unisolated_race, "a race could not be isolated"),
            (self.is_out_of_runs, "--storm-runs was reached"),
            (self.has_missed_calls, "calls did not recur, as with a cache in memory"),
            (self.has_diverged, "the test no longer follows the replay's plan"),
        ];
        reasons.into_iter().find(|(applies, _)| *applies).map(|(_, reason)| reason)
    }
}

/// Nothing if there are no names.
fn listing<'a>(heading: &str, names: impl IntoIterator<Item = &'a str>) -> String {
    let lines: Vec<_> = names.into_iter().map(printable).collect();
    if lines.is_empty() { String::new() } else { format!("{heading}:\n  {}\n\n", lines.join("\n  ")) }
}

/// The findings of a test suite.
#[derive(Default)]
pub struct Report {
    accepted: Accepted,
    expects_faults: bool,
    pub(crate) has_runner_failed: bool,
    /// Several tests may have one name.
    tests: BTreeMap<String, Vec<TestResult>>,
    /// The tests whose search has begun, and has no result.
    unfinished: Vec<String>,
}

impl Report {
    pub(crate) fn new(accepted: Accepted, expects_faults: bool) -> Self {
        Self { accepted, expects_faults, ..Self::default() }
    }

    fn is_accepted(&self, finding: &Finding) -> bool {
        self.accepted.takes_all || self.accepted.ids.contains(&finding.id)
    }

    fn fails(&self, finding: &Finding) -> bool {
        finding.severity != Severity::Note && !self.is_accepted(finding)
    }

    pub(crate) fn begin(&mut self, name: String) {
        self.unfinished.push(name);
    }

    /// Returns the message with which the test fails, if it does.
    pub(crate) fn add(&mut self, name: String, result: TestResult) -> Option<String> {
        let place = self.unfinished.iter().position(|begun| *begun == name).expect("its search has begun");
        self.unfinished.remove(place);
        let failing = result.findings.iter().filter(|finding| self.fails(finding));
        let lines: Vec<_> =
            failing.map(|finding| format!("{}\n{}", finding.title(), printable(&finding.replay))).collect();
        self.tests.entry(name).or_default().push(result);
        (!lines.is_empty()).then(|| lines.join("\n"))
    }

    fn findings(&self) -> Vec<Finding> {
        let mut all = Vec::new();
        for finding in self.tests.values().flatten().flat_map(|test| &test.findings) {
            finding.clone().merge_into(&mut all);
        }
        all.sort_by_key(|finding| (finding.severity, finding.site.clone()));
        all
    }

    fn sum(&self, count: fn(&TestResult) -> usize) -> usize {
        self.tests.values().flatten().map(count).sum()
    }

    fn names(&self, is_wanted: fn(&TestResult) -> bool) -> Vec<&str> {
        self.tests.iter().filter(|(_, results)| results.iter().any(is_wanted)).map(|(name, _)| name.as_str()).collect()
    }

    /// The tests that were not fully searched, by reason.
    fn gaps(&self) -> BTreeMap<&'static str, BTreeSet<&str>> {
        let mut gaps = BTreeMap::<_, BTreeSet<_>>::new();
        for (name, results) in &self.tests {
            for reason in results.iter().filter_map(TestResult::gap) {
                gaps.entry(reason).or_default().insert(name.as_str());
            }
        }
        for name in &self.unfinished {
            gaps.entry("the search was interrupted").or_default().insert(name.as_str());
        }
        gaps
    }

    fn has_failed_tests(&self) -> bool {
        let has_broken_tests = !self.names(|test| test.fails_without_faults).is_empty();
        has_broken_tests || self.findings().iter().any(|finding| self.fails(finding))
    }

    /// Why the run does not hold, if no test shows that.
    fn run_failure(&self) -> Option<&'static str> {
        match self.verdict() {
            Verdict::Vacuous => Some(NO_FAULT),
            Verdict::Undecided => Some(PARTIAL),
            Verdict::Fails if !self.has_failed_tests() => Some(RUNNER_FAILED),
            _ => None,
        }
    }

    /// It holds only if something was tried, and every search was completed.
    pub fn verdict(&self) -> Verdict {
        if self.has_runner_failed || self.has_failed_tests() {
            Verdict::Fails
        } else if !self.gaps().is_empty() {
            Verdict::Undecided
        } else if self.expects_faults && self.sum(|test| test.tried + test.orders) == 0 {
            Verdict::Vacuous
        } else {
            Verdict::Holds
        }
    }

    /// The lines that the file of accepted findings lacks.
    pub fn new_ids(&self) -> BTreeSet<String> {
        let findings = self.findings().into_iter().filter(|finding| finding.severity != Severity::Note);
        findings.map(|finding| finding.id).filter(|id| !self.accepted.ids.contains(id)).collect()
    }

    fn unused_ids(&self) -> Vec<&str> {
        let found: BTreeSet<_> = self.findings().into_iter().map(|finding| finding.id).collect();
        self.accepted.ids.iter().filter(|id| !found.contains(*id)).map(String::as_str).collect()
    }

    /// For a terminal.
    pub fn text(&self) -> String {
        let (accepted, new): (Vec<_>, Vec<_>) =
            self.findings().into_iter().partition(|finding| self.is_accepted(finding));
        let (failing, notes): (Vec<_>, Vec<_>) = new.iter().partition(|finding| self.fails(finding));
        let mut text: String = failing.iter().map(|finding| finding.text() + "\n").collect();
        for note in notes {
            text += &format!("{}\n{}\n", note.title(), field("passed", &note.events.join("\n")));
        }
        text +=
            &listing("Not searched, because they fail without faults", self.names(|test| test.fails_without_faults));
        for (reason, names) in self.gaps() {
            text += &listing(&format!("Not fully searched, because {reason}"), names);
        }
        text += &listing("Accepted, but not found in this run", self.unused_ids());
        text += &format!(
            "tests: {}, runs: {}, orders of competing requests: {}\npairs of call site and fault: {} tried of {} possible\n",
            self.sum(|_| 1),
            self.sum(|test| test.runs),
            self.sum(|test| test.orders),
            self.sum(|test| test.tried),
            self.sum(|test| test.possible),
        );
        if let Some(reason) = self.run_failure() {
            text += &format!("{reason}\n");
        }
        let verdict = self.verdict().word().to_uppercase();
        format!("{text}{verdict}  findings: {}, accepted: {}", failing.len(), accepted.len())
    }

    /// For programs.
    pub fn json(&self) -> Json {
        let (accepted, new): (Vec<_>, Vec<_>) =
            self.findings().into_iter().partition(|finding| self.is_accepted(finding));
        let (failing, notes): (Vec<_>, Vec<_>) = new.iter().partition(|finding| self.fails(finding));
        json!({
            "verdict": self.verdict(),
            "findings": failing,
            "notes": notes,
            "accepted": accepted,
            "accepted_but_not_found": self.unused_ids(),
            "failing_without_faults": self.names(|test| test.fails_without_faults),
            "not_repeatable": self.names(|test| test.is_unrepeatable),
            "not_fully_searched": self.gaps().into_values().flatten().collect::<BTreeSet<_>>(),
            "run_failure": self.run_failure(),
            "tests": self.sum(|_| 1),
            "runs": self.sum(|test| test.runs),
            "orders": self.sum(|test| test.orders),
            "tried": self.sum(|test| test.tried),
            "possible": self.sum(|test| test.possible),
            "text": self.text(),
        })
    }

    /// One test case for each finding, one for each test that has none or was not fully searched, and one for a failure of the run.
    pub fn junit(&self) -> String {
        let case = |name: &str, status, message: &str| Case {
            class: "storm".to_string(),
            name: printable(name),
            status,
            message: printable(message),
            ..Case::default()
        };
        let mut cases = Vec::new();
        for finding in self.findings() {
            let status = if self.fails(&finding) { Status::Failure } else { Status::Skipped };
            let lines: Vec<String> = finding.text().lines().map(printable).collect();
            cases.push(Case { details: lines.join("\n"), ..case(&finding.id, status, &finding.title()) });
        }
        for (name, results) in &self.tests {
            for result in results.iter().filter(|result| result.findings.is_empty() || result.gap().is_some()) {
                cases.push(match result {
                    TestResult { fails_without_faults: true, .. } => {
                        case(name, Status::Failure, "fails without faults")
                    }
                    TestResult { is_unrepeatable: true, .. } => case(name, Status::Skipped, "not repeatable"),
                    _ if result.gap().is_some() => case(name, Status::Skipped, "not fully searched"),
                    TestResult { tried: 0, orders: 0, .. } => case(name, Status::Skipped, "no fault struck"),
                    _ => case(name, Status::Passed, ""),
                });
            }
        }
        if let Some(reason) = self.run_failure() {
            cases.push(case("run", Status::Failure, reason));
        }
        junit::document("storm dynamodb", 0.0, &cases, "")
    }
}
