//! campaign.html: pass rate, failure causes, coverage and cost of a campaign.
//!
//! ```text
//!   totals    runs · passed · failed · seeds per second · states
//!   causes    each with its number of runs and the command that replays the first
//!   charts    coverage, speed          tables: scenarios, slowest runs
//! ```

use maud::{Markup, PreEscaped, html};

use super::figures::{causes, cost, scenarios, slowest};
use super::{CampaignFacts, Extras, ResultLine, coverage_svg, speed_svg};
use crate::error::ReportError;
use crate::markdown::shell_word;
use crate::numbers::{count, duration, seconds_short, share};
use crate::page::{page, section, table};
use crate::tables::{Column, Rows, plain, shortened};

/// Limits on the slowest runs and on the causes that are listed.
pub(super) const SLOWEST: usize = 20;
const CAUSES_MOST: usize = 200;

/// Renders a campaign as an HTML page.
pub fn campaign_page(facts: &CampaignFacts) -> Result<String, ReportError> {
    page_with(facts, &Extras::default())
}

pub(crate) fn page_with(
    facts: &CampaignFacts,
    Extras { matrix, probes, tally }: &Extras,
) -> Result<String, ReportError> {
    let causes_shown = causes(facts);
    let (coverage, speed) = (coverage_svg(facts).transpose()?, speed_svg(facts).transpose()?);
    let body = html! {
        h1 { "Campaign" }
        p.lead { (plain(&facts.source)) ": " (summary(facts)) }
        @if facts.torn { p.note { "The last line is truncated, possibly by an interruption, and was ignored." } }
        (figures(facts))
        @for note in tally.notes(facts.cpu_micros()) { p.note { (note) } }
        (section("Failures by cause", true, &html! {
            @if causes_shown.is_empty() { p { "Every run passed." } }
            @for cause in causes_shown.iter().take(CAUSES_MOST) {
                details.anomaly open[causes_shown.len() <= 5] {
                    summary {
                        span.kind { (count(cause.runs)) " × " (plain(cause.verdict)) } " " (shortened(&cause.name, 220))
                    }
                    p.note { "In " (cause.scenarios.len()) " scenario" @if cause.scenarios.len() != 1 { "s" } ": "
                        (cause.scenarios.iter().take(8).map(|name| plain(name)).collect::<Vec<_>>().join(", "))
                        @if cause.scenarios.len() > 8 { ", …" } }
                    @for unmet in cause.first.unmet.iter().take(12) { p.note { (plain(unmet)) } }
                    pre { (replay(cause.first)) }
                }
            }
            @if causes_shown.len() > CAUSES_MOST { p.note { "And " (causes_shown.len() - CAUSES_MOST) " more causes." } }
        }))
        @if !tally.excused.is_empty() { (section("Excused errors", true, &table(&tally.rows()))) }
        @if let Some(matrix) = matrix {
            (section("Faults and features", true, &html! {
                @for note in matrix.notes() { p.note { (note) } }
                (table(&matrix.rows()))
            }))
        }
        @if let Some(probes) = probes {
            (section("Probes", true, &html! { p.note { (probes.note()) } (table(&probes.rows())) }))
        }
        (section("Coverage", true, &picture(coverage.as_deref(), "This campaign has no coverage data.")))
        (section("Speed", true, &picture(speed.as_deref(), "This campaign has no timing data.")))
        (section("Scenarios", !facts.runs.is_empty(), &table(&scenario_rows(facts))))
        (section("Slowest runs", facts.runs.iter().any(|run| cost(run) > 0), &table(&slowest_rows(facts))))
    };
    Ok(page("Campaign", &body, None))
}

/// The command that replays a run. A generated scenario has no file, so only its name and seed are given.
pub(super) fn replay(run: &ResultLine) -> String {
    if run.scenario.ends_with(".yaml") || run.scenario.ends_with(".yml") {
        return format!("storm run {} --seed {}", shell_word(&plain(&run.scenario)), run.seed);
    }
    format!("{} seed {}", plain(&run.scenario), run.seed)
}

/// A one-sentence summary of the campaign.
pub(super) fn summary(facts: &CampaignFacts) -> String {
    let (runs, held) = (facts.runs.len() as u64, facts.runs.iter().filter(|run| run.holds()).count() as u64);
    match (runs, runs - held) {
        (0, _) => "no runs were recorded.".to_string(),
        (_, 0) => format!("all {} runs passed.", count(runs)),
        (_, failed) => {
            let causes = causes(facts).len();
            let causes = if causes == 1 { "one cause".to_string() } else { format!("{causes} causes") };
            format!("{} of {} runs did not pass, with {causes}.", count(failed), count(runs))
        }
    }
}

fn figures(facts: &CampaignFacts) -> Markup {
    let (runs, held) = (facts.runs.len() as u64, facts.runs.iter().filter(|run| run.holds()).count() as u64);
    let spent = facts.cpu_micros();
    let states = facts.runs.iter().map(|run| run.coverage).max().unwrap_or(0);
    let per_second = (u128::from(runs) * 10_000_000).checked_div(u128::from(spent)).unwrap_or(0);
    html! {
        div.figures {
            div { b { (count(runs)) } span { "runs" } }
            div { b { (share(held, runs)) } span { "passed" } }
            div { b { (count(runs - held)) } span { "did not pass" } }
            @if spent > 0 {
                div { b { (per_second / 10) "." (per_second % 10) } span { "seeds per CPU second" } }
                div { b { (seconds_short(spent)) " s" } span { "CPU time" } }
            }
            @if states > 0 { div { b { (count(states)) } span { "states reached" } } }
        }
    }
}

fn picture(svg: Option<&str>, missing: &str) -> Markup {
    html! {
        @match svg {
            // Safe: this crate generated the SVG, and the chart library escaped its text.
            Some(svg) => figure { (PreEscaped(svg)) },
            None => p.note { (missing) },
        }
    }
}

pub(super) fn scenario_rows(facts: &CampaignFacts) -> Rows {
    let columns =
        [Column::Words("scenario"), Column::Number("runs"), Column::Number("passed"), Column::Number("share")];
    let mut rows = Rows::new(columns.into_iter().chain([Column::Number("time per run")]).collect());
    for of in scenarios(facts) {
        let each = if of.cpu_micros == 0 { "-".to_string() } else { duration(of.cpu_micros / of.runs.max(1)) };
        rows.push(vec![of.scenario.to_string(), count(of.runs), count(of.held), share(of.held, of.runs), each]);
    }
    rows
}

pub(super) fn slowest_rows(facts: &CampaignFacts) -> Rows {
    let columns = [Column::Words("scenario"), Column::Number("seed"), Column::Words("verdict"), Column::Number("time")];
    let mut rows = Rows::new(columns.into_iter().collect());
    for run in slowest(facts, SLOWEST) {
        rows.push(vec![run.scenario.clone(), run.seed.to_string(), run.verdict.clone(), duration(cost(run))]);
    }
    rows
}
