//! coverage.html: the code that no simulated run reached.
//!
//! ```text
//!   line coverage per crate
//!   unreached functions · exempt functions, grouped by reason · partly covered functions · files
//! ```

use maud::{Markup, html};

use super::tables::{crates, explained, files, opening, place};
use super::{CoverageFacts, FunctionFact};
use crate::numbers::count;
use crate::page::{page, section, table};
use crate::tables::plain;

/// Limit on the partly covered functions listed, to keep the page small.
const PARTS_MOST: usize = 200;

/// Renders the coverage report as an HTML page.
pub fn coverage_page(facts: &CoverageFacts) -> String {
    let parts = || facts.functions.iter().filter(|function| !function.is_unreached());
    let body = html! {
        h1 { "Code not reached in simulation" }
        p.lead { (opening(facts)) }
        (table(&crates(facts)))
        @if !facts.stale.is_empty() {
            h2 { "Outdated exemptions" }
            ul.sentences { @for stale in &facts.stale { li { code { (plain(&stale.code)) } ": " (plain(&stale.why)) } } }
        }
        (section("Not reached", facts.unexplained().next().is_some(), &html! {
            p { "Each of these needs a workload, fault or option that reaches it, or an exemption in \
                sim/coverage.yaml." }
            (functions(facts.unexplained()))
        }))
        (section("Not reached, exempt", !explained(facts).is_empty(), &html! {
            @for (reason, of) in explained(facts) {
                details {
                    summary { (plain(reason)) " (" (count(of.len() as u64)) ")" }
                    (functions(of.into_iter()))
                }
            }
        }))
        (section("Partly reached", parts().next().is_some(), &html! {
            p { "Unexecuted lines in functions that ran: often error paths." }
            (functions(parts().take(PARTS_MOST)))
            @if parts().count() > PARTS_MOST { p.note { "And " (count((parts().count() - PARTS_MOST) as u64)) " more with fewer such lines." } }
        }))
        (section("Files", !facts.files.is_empty(), &table(&files(facts))))
        (section("How it was measured", true, &html! {
            p { (count(facts.runs)) " runs of an instrumented build. Code used only by tests or binaries is excluded." }
            pre { (plain(&facts.command)) }
            @if !facts.not_held.is_empty() {
                p { "These runs did not pass:" }
                pre { @for command in &facts.not_held { (plain(command)) "\n" } }
            }
        }))
    };
    page("Code not reached in simulation", &body, None)
}

/// One row per function. Name and location share a cell, so that a narrow screen can wrap between them.
fn functions<'a>(functions: impl Iterator<Item = &'a FunctionFact>) -> Markup {
    html! {
        table {
            tr { th.number { "lines" } th { "function" } }
            @for function in functions {
                tr {
                    td.number {
                        (count(function.unreached))
                        @if !function.is_unreached() { " of " (count(function.lines)) }
                    }
                    td { b { (plain(&function.name)) } " " (place(function)) }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::super::{FileFact, StaleFact, coverage_text};
    use super::*;

    fn facts() -> CoverageFacts {
        let function = |name: &str, lines, unreached, reason: Option<&str>| FunctionFact {
            file: "engine/src/a/rather/long/path/of/folders.rs".to_string(),
            line: 1_234,
            name: name.to_string(),
            lines,
            unreached,
            reason: reason.map(str::to_string),
        };
        CoverageFacts {
            command: "cargo coverage".to_string(),
            runs: 7,
            left_out: 1,
            not_held: vec!["storm run <i>".to_string()],
            lines_most: 10,
            files: vec![FileFact { file: "engine/src/a.rs".to_string(), lines: 200, reached: 150 }],
            functions: vec![
                function("AVeryLongTypeNameIndeed::and_a_function", 40, 40, None),
                function("real", 30, 30, Some("production only: <script>")),
                function("Db::small", 9, 9, None),
                function("Db::part", 20, 5, None),
            ],
            stale: vec![StaleFact {
                code: "engine/src/b.rs".to_string(),
                why: "there is no such function".to_string(),
            }],
        }
    }

    #[test]
    fn the_summary_shows_what_nobody_has_explained_in_80_columns() {
        let text = coverage_text(&facts());
        assert!(text.lines().all(|line| line.chars().count() <= 80), "{text}");
        assert!(text.contains("75") && text.contains("Db::small") && !text.contains("Db::part"), "{text}");
        assert!(text.contains("1 of the unreached have 10") && text.contains("out of date: engine/src/b.rs"), "{text}");
    }

    #[test]
    fn it_holds_when_all_that_is_large_is_explained_and_no_reason_is_out_of_date() {
        let mut facts = facts();
        assert!(!facts.holds());
        facts.stale.clear();
        assert!(!facts.holds());
        facts.functions[0].reason = Some("cannot happen".to_string());
        assert!(facts.holds());
    }

    #[test]
    fn names_and_reasons_stay_text_on_the_page() {
        let page = coverage_page(&facts());
        assert!(!page.contains("<script>") && !page.contains("<i>") && page.contains("5 of 20"), "{page}");
    }
}
