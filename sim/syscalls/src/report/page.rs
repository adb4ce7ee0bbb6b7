//! The HTML report: one self-contained file without scripts.
//! Everything but the style sheet goes through maud, which escapes it.

use maud::{DOCTYPE, Markup, PreEscaped, html};

use super::facts::{Fate, Finding, Report};
use crate::describe::printable;

impl Report {
    /// The report as an HTML page.
    pub fn page(&self) -> String {
        let verdict = self.verdict.word();
        let page = html! {
            (DOCTYPE)
            html lang="en" {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width, initial-scale=1";
                    meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'";
                    title { (verdict) ": crash test" }
                    style { (PreEscaped(include_str!("page.css"))) }
                }
                body { main {
                    h1 { "Crash test" }
                    p.lead { span class={ "verdict " (verdict.to_lowercase()) } { (verdict) } " " (self.headline()) }
                    dl {
                        dt { "workload" } dd { (verbatim(&self.workload)) }
                        dt { "check" } dd { (verbatim(&self.check)) }
                        @for (label, value) in self.scope() { dt { (label) } dd { (value) } }
                    }
                    @if !self.notes.is_empty() {
                        h2 { "Notes" }
                        ul { @for note in &self.notes { li { (prose(&printable(note))) } } }
                    }
                    @for (finding, number) in self.findings.iter().zip(1..) { (section(finding, number)) }
                } }
            }
        };
        page.into_string() + "\n"
    }
}

fn section(finding: &Finding, number: usize) -> Markup {
    html! {
        section id={ "finding-" (number) } {
            h2 { (number) ". " (prose(&finding.cause)) }
            dl {
                @for (label, value) in finding.details() { dt { (label) } dd { (prose(&value)) } }
                dt { "output" }
                dd { @if finding.workload_output.is_empty() { "none yet" } @else { (verbatim(&finding.workload_output)) } }
                dt { "check" }
                dd {
                    (finding.ending())
                    @if !finding.check_output.is_empty() { (verbatim(&finding.check_output)) }
                }
                dt { "replay" } dd { code { (printable(&finding.kept)) "/replay" } }
            }
            table {
                caption { "The lost operations, and the last events before the crash" }
                thead { tr { th.number { "trace line" } th { "event" } th { "outcome" } } }
                tbody {
                    @for event in &finding.timeline {
                        @let (class, outcome) = fate(event.fate);
                        tr class=(class) {
                            td.number { (event.line) }
                            td { (prose(event.what.strip_prefix("the ").unwrap_or(&event.what))) }
                            td { (outcome) }
                        }
                    }
                    tr.crash { td {} td colspan="2" { "crash" } }
                }
            }
        }
    }
}

/// The CSS class and the label of a fate.
fn fate(fate: Fate) -> (&'static str, &'static str) {
    match fate {
        Fate::Durable => ("durable", "durable"),
        Fate::Kept => ("kept", "unsynced, kept"),
        Fate::Lost => ("lost", "lost"),
        Fate::Dependent => ("dependent", "lost as a result"),
        Fate::Completed => ("durable", "completed"),
        Fate::Interrupted => ("kept", "not completed"),
        Fate::Printed => ("printed", "printed"),
    }
}

fn verbatim(text: &str) -> Markup {
    html! { pre { (text.lines().map(printable).collect::<Vec<_>>().join("\n")) } }
}

/// Sets the parts between backticks as code, if the backticks pair up.
fn prose(text: &str) -> Markup {
    if !text.matches('`').count().is_multiple_of(2) {
        return html! { (text) };
    }
    html! { @for (index, part) in text.split('`').enumerate() { @if index % 2 == 1 { code { (part) } } @else { (part) } } }
}
