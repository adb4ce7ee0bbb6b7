//! amplification-report.html: a summary, then one section and table per comparison.
//!
//! The Markdown report has the same tables.

use maud::html;

use super::EvidenceFacts;
use super::charts::deviations_svg;
use super::tables::{Part, TITLE, evidence_summary, parts};
use crate::error::ReportError;
use crate::page::{figure, page, section, table};

/// Renders the validation report as an HTML page.
pub fn evidence_page(facts: &EvidenceFacts) -> Result<String, ReportError> {
    let deviations = figure(|screen| deviations_svg(facts, screen))?;
    let body = html! {
        h1 { (TITLE) }
        p { strong { (evidence_summary(facts)) } }
        p.lead { "An LSM tree writes every byte several times. storm amplify predicts this write amplification \
            without real data. This page compares its predictions with the engine and with theory, and shows the \
            costs and savings of the auxiliary structures." }
        @for (place, Part { heading, says, rows }) in parts(facts).iter().enumerate() {
            (section(heading, true, &html! {
                p { (says) }
                @if place == 0 { (deviations) }
                (table(rows))
            }))
        }
        (section("How to reproduce", true, &html! { pre { (facts.command) } }))
    };
    Ok(page(TITLE, &body, None))
}
