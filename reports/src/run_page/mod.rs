//! report.html: one run as a self-contained HTML page.
//!
//! ```text
//!   verdict      expected and observed values
//!   timeline     faults, nodes and messages, clients and their operations, anomalies and rates on one zoomable time axis
//!   anomalies    each with its description, its minimal sub-history and the replicas' responses
//!   tables       phases, kinds, latencies, faults, counters
//! ```
//!
//! The page works without JavaScript, which adds zooming and a consistency report for each operation. Large runs are sampled, and the
//! page says how much it omits.

mod anomalies;
mod data;
mod lanes;
mod rates;
mod timeline;

use maud::{Markup, html};

use crate::detail::RunDetail;
use crate::error::ReportError;
use crate::facts::{Held, RunFacts, Verdict};
use crate::load::{LoadFacts, load_section};
use crate::markdown::replay;
use crate::numbers::{count, moment};
use crate::page::{data as page_data, page, section, table};
use crate::rows;
use crate::tables::{Column, Rows, plain};
use crate::text::speed;
use lanes::Lanes;

const SCRIPT: &str = include_str!("timeline.js");

/// Renders a run as an HTML page.
pub fn run_page(facts: &RunFacts, detail: &RunDetail) -> Result<String, ReportError> {
    run_page_with_replay(facts, detail, &replay(facts))
}

/// Like [`run_page`], for a run that another command than `storm run` replays.
pub fn run_page_with_replay(facts: &RunFacts, detail: &RunDetail, replay: &str) -> Result<String, ReportError> {
    run_page_with_load(facts, detail, Some(replay), &LoadFacts::default())
}

/// The same, with a section about the load.
pub fn run_page_with_load(
    facts: &RunFacts,
    detail: &RunDetail,
    command: Option<&str>,
    load: &LoadFacts,
) -> Result<String, ReportError> {
    let replay = &command.map_or_else(|| replay(facts), str::to_string);
    let lanes = Lanes::of(facts, detail);
    let body = html! {
        (opening(facts, replay))
        (section("Expectations", true, &expectations(facts)))
        (load_section(load)?)
        (section("Timeline", true, &timeline::timeline(facts, detail, &lanes)))
        (section("Anomalies", !facts.anomalies.is_empty(), &anomalies::anomalies(facts, detail)))
        (section("Operations", true, &operations(facts)))
        (section("Faults", !facts.faults.is_empty(), &faults(facts)))
        (section("Counters", !facts.counters.is_empty(), &counters(facts)))
        (section("What the verdicts mean", true, &meanings()))
        (page_data("facts", &data::page_data(facts, detail, &lanes))?)
    };
    Ok(page(&facts.scenario, &body, Some(SCRIPT)))
}

fn opening(facts: &RunFacts, replay: &str) -> Markup {
    let verdict = facts.verdict;
    html! {
        h1 { (plain(&facts.scenario)) }
        p.lead { (plain(&facts.about)) }
        p { span class={ "verdict " (verdict.word()) } { (verdict.word()) } " " (verdict.meaning()) }
        @if let Some(failure) = &facts.failure { p.failure { (plain(failure)) } }
        dl.facts {
            dt { "cluster" } dd { (plain(&facts.cluster)) }
            dt { "seed" } dd { (facts.seed) }
            dt { "trace" } dd { code { (plain(&facts.trace)) } }
            dt { "speed" } dd { (speed(facts)) }
        }
        p.note { "The same file and seed reproduce the run and its trace hash:" }
        pre { (replay) }
    }
}

fn expectations(facts: &RunFacts) -> Markup {
    html! {
        div.scroll { table {
            thead { tr {
                th { "passed" } th { "expectation" } th { "expected" } th { "observed" } th.number { "examined" } th { "note" }
            } }
            tbody {
                @for fact in &facts.expectations {
                    tr.wanting[fact.held != Held::Yes] {
                        td { (fact.held.word()) }
                        td { (plain(fact.label())) }
                        td { (plain(&fact.demanded)) }
                        td { (plain(&fact.observed)) }
                        td.number { (count(fact.examined)) }
                        td { (plain(&fact.note)) }
                    }
                }
            }
        } }
    }
}

fn operations(facts: &RunFacts) -> Markup {
    html! {
        h3 { "By phase" } (table(&rows::phases(facts)))
        h3 { "By kind" } (table(&rows::operations(facts)))
        h3 { "Latency of acknowledged operations" } (table(&rows::latencies(facts)))
    }
}

fn faults(facts: &RunFacts) -> Markup {
    let columns = [Column::Words("fault"), Column::Words("targets"), Column::Number("from"), Column::Number("until")];
    let mut rows = Rows::new(columns.into_iter().chain([Column::Number("hits")]).collect());
    for fault in &facts.faults {
        let until = fault.until_micros.map_or("-".to_string(), moment);
        rows.push(vec![fault.name.clone(), fault.targets.clone(), moment(fault.at_micros), until, count(fault.met)]);
    }
    html! {
        p.note { "Hits: the messages or operations that a fault affected. A fault with no hits proves nothing." }
        (table(&rows))
    }
}

fn counters(facts: &RunFacts) -> Markup {
    let mut rows = Rows::new(vec![Column::Words("counter"), Column::Number("value")]);
    for counter in &facts.counters {
        rows.push(vec![counter.label().to_string(), count(counter.value)]);
    }
    html! { details { summary { (facts.counters.len()) " counters" } (table(&rows)) } }
}

fn meanings() -> Markup {
    html! {
        dl.facts {
            @for verdict in Verdict::ALL { dt { (verdict.word()) } dd { (verdict.meaning()) } }
        }
    }
}
