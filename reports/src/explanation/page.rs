//! An explanation as a standalone HTML page.
//!
//! The steps are a sequence diagram with one row each, so their distances say nothing about time.

use maud::{Markup, html};

use super::{Explanation, Need, StepKind, time};
use crate::error::ReportError;
use crate::page::{figure, page, section, table};
use crate::svg::{Chart, line_chart};
use crate::tables::{Column, Rows, plain};

const ROW: usize = 22;
const LANE: usize = 56;
const TIME: usize = 120;

impl Explanation {
    /// The page.
    pub fn page(&self) -> Result<String, ReportError> {
        let points =
            self.moments.iter().map(|it| (it.at_micros as f64 / 1e6, 100.0 * it.failing as f64 / it.replays as f64));
        let points: Vec<_> = points.collect();
        let title = "Replays with other random choices from this moment on";
        let chart = |screen| {
            line_chart(
                &Chart { picture: "moments", title, flat: "moment (s)", upright: "still fail (%)", screen },
                &points,
            )
        };
        let mut faults = Rows::new(vec![Column::Number("from"), Column::Number("until"), Column::Words("fault")]);
        for fault in &self.faults {
            let until = fault.until_micros.map(time).unwrap_or_default();
            faults.push(vec![time(fault.at_micros), until, format!("{} {}", fault.name, fault.targets)]);
        }
        let body = html! {
            h1 { (plain(&self.violated)) }
            p.lead { (plain(&self.scenario)) ", seed " (self.seed) }
            @if !self.detail.is_empty() { p.failure { (plain(&self.detail)) } }
            (section("Cause", !self.parts.is_empty() || self.shrunk.is_some(), &self.parts_list()))
            (section("What led to it", !self.steps.is_empty(), &self.diagram()))
            @if !points.is_empty() {
                (section("When it became inevitable", true, &html! { p { (plain(&self.conclusion())) } (figure(chart)?) }))
            }
            (section(&plain(&self.history_title()), !self.history.is_empty(), &self.history_table()))
            (section("Faults", !self.faults.is_empty(), &table(&faults)))
        };
        Ok(page("Explanation", &body, None))
    }

    fn parts_list(&self) -> Markup {
        let list = |parts: &[String]| html! { ul { @for part in parts { li { code { (plain(part)) } } } } };
        let removed = self.parts_with(Need::Removed);
        html! {
            @for (introduction, parts) in self.remaining_parts() { p { (introduction) } (list(&parts)) }
            p { (plain(&self.shrinking_summary().join(" "))) }
            @if !removed.is_empty() { details { summary { "Removed faults and settings" } (list(&removed)) } }
        }
    }

    fn history_table(&self) -> Markup {
        html! { div.scroll { table {
            tr { th.number { "began" } th.number { "took" } th { "client" } th { "node" } th { "operation or fault" } }
            @for entry in self.history_entries() {
                tr.wanting[entry.is_involved] {
                    td.number { (time(entry.at_micros)) } td.number { (entry.took) }
                    td { (plain(&entry.client)) } td { (plain(&entry.coordinator)) }
                    td { @if entry.is_involved { strong { (plain(&entry.text)) } } @else { (plain(&entry.text)) } }
                }
            }
        } } }
    }

    fn diagram(&self) -> Markup {
        let lanes = self.lanes();
        let x = |name: &str| TIME + LANE * lanes.iter().position(|lane| *lane == name).unwrap_or(0);
        let (text_x, height) = (TIME + LANE * lanes.len() - LANE / 2, ROW * (self.steps.len() + 1) + 8);
        html! { div.scroll { svg width=(text_x + 560) height=(height) font-size="13" role="img" aria-label="Sequence diagram" {
            @for lane in &lanes {
                text x=(x(lane)) y="14" text-anchor="middle" font-weight="600" { (if *lane == "c" { "clients" } else { lane }) }
                line x1=(x(lane)) x2=(x(lane)) y1="20" y2=(height) stroke="var(--line)" stroke-width="2" {}
            }
            @for (row, step) in self.steps.iter().enumerate() {
                @let (y, to) = (ROW * (row + 1) + 12, x(&step.lane));
                g fill=(if step.kind == StepKind::Violation { "var(--fail)" } else { "var(--ink)" }) dominant-baseline="middle" {
                    text x="84" y=(y) text-anchor="end" fill="var(--soft)" { (time(step.at_micros)) }
                    @if let Some(from) = step.sender().map(x).filter(|from| *from != to) {
                        line x1=(from) x2=(to) y1=(y) y2=(y) stroke="var(--link)" stroke-width="1.5" {}
                        path d={ "M" (to) " " (y) (if from < to { "l-8 -4v8z" } else { "l8 -4v8z" }) } fill="var(--link)" {}
                    } @else {
                        text x=(to) y=(y) text-anchor="middle" { (step.mark()) }
                    }
                    text x=(text_x) y=(y) { (plain(&step.text)) }
                }
            }
        } } }
    }
}
