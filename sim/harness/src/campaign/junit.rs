//! Writes `junit.xml` for CI test reports, with one test case per run.
//!
//! ```text
//!   <testsuites><testsuite name="storm fuzz" tests=".." failures=".." errors="..">
//!     <testcase classname="scenarios/x.yaml" name="seed 17" time="0.052"/>
//!     <testcase ...><failure type="lost_writes" message="..">what was not met, how to replay</failure></testcase>
//! ```
//!
//! The file is streamed from `results.jsonl` after the campaign, so memory use is constant. Undecided runs are reported as
//! `skipped`, the JUnit status for neither passed nor failed.

use std::io::{self, Write};

use stormglass_text::junit::{Case, Status, Suite};

use super::folder::{Folder, FolderError};
use super::outcome::{Judgement, Outcome};
use super::summary::Summary;

/// Writes the file for all results in `folder`. `replay` gives the command that repeats a scenario with a seed.
pub(super) fn write(
    folder: &Folder,
    name: &str,
    summary: &Summary,
    replay: &dyn Fn(&str, u64) -> String,
) -> Result<(), FolderError> {
    let outcomes = folder.outcomes()?;
    folder.write_whole("junit.xml", |file| {
        begin(file, name, summary)?;
        for outcome in outcomes {
            let outcome = outcome?;
            add(file, &outcome, &replay(&outcome.scenario, outcome.seed))?;
        }
        Suite::end(file, "")
    })
}

/// Begins the file.
fn begin(file: &mut impl Write, name: &str, summary: &Summary) -> io::Result<()> {
    let failures = summary.failures();
    let all: u64 = summary.causes.values().map(|cause| cause.count).sum::<u64>() + summary.causes_beyond;
    let skipped = all - failures;
    let seconds = summary.cpu_micros as f64 / 1e6;
    Suite { name, tests: summary.runs, failures, errors: 0, skipped, seconds }.begin(file)
}

/// Adds a run. `replay` is the command that repeats it.
fn add(file: &mut impl Write, outcome: &Outcome, replay: &str) -> io::Result<()> {
    let mut case = Case {
        class: outcome.scenario.to_string(),
        name: format!("seed {}", outcome.seed),
        seconds: outcome.wall_micros as f64 / 1e6,
        ..Case::default()
    };
    // As in the summary, a run without a signature has passed, even if it was vacuous.
    if let Some(signature) = &outcome.signature {
        case.message = format!("{}: {signature}", outcome.verdict.words());
        match outcome.verdict {
            Judgement::Holds => {}
            Judgement::Undecided => case.status = Status::Skipped,
            Judgement::Fails | Judgement::Vacuous | Judgement::NotDeterministic => {
                case.status = Status::Failure;
                case.kind = signature.to_string();
                case.details = format!("{}\nreplay: {replay}", outcome.unmet.join("\n"));
            }
        }
    }
    case.write(file)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::campaign::signature::Signature;
    use crate::campaign::work::Item;

    #[test]
    fn any_failure_text_is_preserved_in_well_formed_xml() {
        let nasty = "a < b && c > \"d\" ]]> 'e' <!-- \u{0}\u{7}\u{b}\u{fffe} \r\n\t \u{1f600}";
        let mut summary = Summary::default();
        let mut outcomes = Vec::new();
        for (seed, verdict) in (1..).zip([Judgement::Holds, Judgement::Fails, Judgement::Undecided, Judgement::Vacuous])
        {
            let outcome = Outcome {
                scenario: nasty.to_string(),
                verdict,
                signature: matches!(verdict, Judgement::Fails | Judgement::Undecided)
                    .then(|| Signature::single(format!("{nasty}{seed}"))),
                unmet: vec![nasty.to_string()],
                ..crate::campaign::fixtures::outcome(seed)
            };
            summary.add(Item { place: 0, seed }, &outcome);
            outcomes.push(outcome);
        }
        let mut file = Vec::new();
        begin(&mut file, nasty, &summary).expect("writing to memory cannot fail");
        outcomes.iter().for_each(|outcome| {
            add(&mut file, outcome, &format!("{nasty} --seed {}", outcome.seed)).expect("writing to memory cannot fail")
        });
        Suite::end(&mut file, "").expect("writing to memory cannot fail");
        let text = String::from_utf8(file).expect("text");
        let document = roxmltree::Document::parse(&text).unwrap_or_else(|error| panic!("{error}\n{text}"));
        let readable = nasty.replace(['\u{0}', '\u{7}', '\u{b}', '\u{fffe}'], "\u{fffd}");
        let cases: Vec<_> = document.descendants().filter(|node| node.has_tag_name("testcase")).collect();
        assert_eq!(cases.len(), 4);
        assert!(cases.iter().all(|case| case.attribute("classname") == Some(readable.as_str())), "{text}");
        let failures: Vec<_> = document.descendants().filter(|node| node.has_tag_name("failure")).collect();
        assert_eq!(failures.len(), 1);
        assert!(failures[0].text().is_some_and(|text| text.contains(&readable) && text.contains("--seed 2")), "{text}");
        let suite = document.descendants().find(|node| node.has_tag_name("testsuite")).expect("a suite");
        let counted = ["tests", "failures", "skipped"].map(|name| suite.attribute(name).expect("counted"));
        assert_eq!(counted, ["4", "1", "1"]);
    }
}
