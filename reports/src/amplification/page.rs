//! amplification.html: explains a workload's write amplification to a reader who is new to LSM trees.
//!
//! ```text
//!   the three amplification factors · the main cause · a short introduction to LSM trees
//!   bytes written by level (chart, table) · disk bandwidth · read cost · alternative settings
//! ```

use maud::{Markup, html};

use super::charts::{debt_svg, sweep_svg, ways_svg};
use super::sentences::{budget, headline, sum};
use super::text::{tables, totals};
use super::{AmplificationFacts, LevelFact};
use crate::error::ReportError;
use crate::page::{figure, page, section, table};
use crate::svg::Screen;
use crate::tables::{Column, Rows};

/// Renders the amplification report as an HTML page.
pub fn amplification_page(facts: &AmplificationFacts) -> Result<String, ReportError> {
    let ways = figure(|screen| ways_svg(facts, screen))?;
    let debt = drawn(|screen| debt_svg(facts, screen))?;
    let sweep = drawn(|screen| sweep_svg(facts, screen))?;
    let [(_, by_way), (_, by_level), (_, reads), (_, changes), (_, best)] = tables(facts);
    let deepest = facts.levels.iter().filter(|level| level.bytes > 0).map(|level: &LevelFact| level.level).max();
    let body = html! {
        h1 { @if facts.name.is_empty() { "Amplification report" } @else { (facts.name) ": amplification report" } }
        p.lead { (facts.workload) }
        p { (facts.strategy) }
        p { strong { (totals(facts)) } }
        p { strong { (headline(facts)) } }
        (section("How to read this", true, &html! {
            p { "New data is buffered in the memtable. A full memtable is flushed to a sorted table in level 0. \
                Many small tables would slow reads and retain obsolete values, so compaction merges several tables \
                into one sorted run in a lower level, keeping only the newest value of each key. Every compaction \
                rewrites its data, so the engine writes more bytes than its clients did." }
            p { "Each level may be several times larger than the one above. Levels that are not needed yet stay \
                empty, and compaction skips them. Incoming data is merged with the data already in the level, so a \
                fuller level costs more."
                @if let Some(deepest) = deepest { " Here data ends up in level " (deepest) ", the deepest." } }
            (table(&words()))
        }))
        (section("Write amplification by source", true, &html! {
            (ways)
            p { (sum(facts)) }
            (table(&by_way))
        }))
        @if let Some(of_disk) = &facts.budget {
            (section("Disk utilization", true, &html! {
                p { (budget(of_disk)) }
                @if let Some(debt) = &debt { (debt) }
                p.note { "Stalled writers are slowed or stopped until compaction catches up. A byte counts once for \
                    each pending compaction, so the debt can exceed the data size. All debt is cleared after writes \
                    end." }
            }))
        }
        (section("Final level sizes", true, &table(&by_level)))
        (section("Read amplification", true, &html! {
            (table(&reads))
            p.note { "Uncached blocks per read. Filters let point reads skip most tables that lack the key; range \
                reads must search every sorted run." }
        }))
        (section("Alternative settings", !facts.changes.is_empty(), &html! {
            (table(&changes))
            p.note { "The same workload with one setting changed: write and space amplification, and blocks read \
                for a point read and for the first key of a range. No setting is best on all of them."
                @if facts.budget.is_some() { " Above 100% disk utilization, compaction never catches up." } }
        }))
        @if let Some(sweep) = &sweep {
            (section("The trade-off", true, &html! {
                (sweep)
                (table(&best))
                p.note { "The Pareto-optimal settings for write, space and range read cost, among those tried." }
            }))
        }
        (section("How to reproduce", true, &html! { pre { (facts.command) } }))
    };
    Ok(page("Amplification report", &body, None))
}

/// A glossary of LSM terms.
fn words() -> Rows {
    let mut rows = Rows::new(vec![Column::Words("word"), Column::Words("meaning")]);
    for (word, meaning) in [
        ("memtable", "the in-memory write buffer; a flush writes it to a table"),
        ("sorted run", "non-overlapping tables: a key is in at most one of them"),
        ("fan-out", "the size ratio between a level and the one above it"),
        ("leveled", "each level is one sorted run, and incoming data is merged into it"),
        ("tiered", "runs accumulate in a level and are merged together: fewer writes, more runs to search"),
        ("lazy leveled", "tiered, but with one run in the last level"),
        ("filter", "a few bits per key that rule out most tables that lack the key"),
    ] {
        rows.push(vec![word.to_string(), meaning.to_string()]);
    }
    rows
}

/// A chart, or `None` if there is no data.
fn drawn(draw: impl Fn(Screen) -> Option<Result<String, ReportError>>) -> Result<Option<Markup>, ReportError> {
    if draw(Screen::Desk).is_none() {
        return Ok(None);
    }
    figure(|screen| draw(screen).expect("the chart has data")).map(Some)
}
