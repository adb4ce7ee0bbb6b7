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
        h1 { @if facts.name.is_empty() { "Where the bytes go" } @else { (facts.name) ": where the bytes go" } }
        p.lead { (facts.workload) }
        p { (facts.strategy) }
        p { strong { (totals(facts)) } }
        p { strong { (headline(facts)) } }
        (section("How to read this", true, &html! {
            p { "New data is collected in memory. When the memory is full it is written to a file, a sorted table of level 0. Many \
                small tables would make reads slow and keep old values for ever, so tables are merged: several go in, one sorted run \
                comes out further down, and of each key only the newest value is left. Every merge writes its data again. That is \
                where more bytes are written than callers wrote." }
            p { "Each level may hold several times as much as the one above it. Levels that there is too little data for stay empty, \
                and merges pass over them. What comes down is merged with what lies there already: the more, the fuller the level."
                @if let Some(deepest) = deepest { " Here data ends up in level " (deepest) ", the deepest." } }
            (table(&words()))
        }))
        (section("Who writes the bytes", true, &html! {
            (ways)
            p { (sum(facts)) }
            (table(&by_way))
        }))
        @if let Some(of_disk) = &facts.budget {
            (section("Whether the disk keeps up", true, &html! {
                p { (budget(of_disk)) }
                @if let Some(debt) = &debt { (debt) }
                p.note { "Writers that are held back write more slowly, or not at all, until merges have caught up. A byte counts for each \
                    merge that it waits for, so that this can be more than all data. Once writing has ended, all of it is done." }
            }))
        }
        (section("What lies where in the end", true, &table(&by_level)))
        (section("What a read costs", true, &html! {
            (table(&reads))
            p.note { "Blocks that nobody has in memory. Filters keep reads away from most tables that do not have their key; ranges \
                have to look into each sorted run." }
        }))
        (section("What else could be chosen", !facts.changes.is_empty(), &html! {
            (table(&changes))
            p.note { "The same workload with one thing changed: bytes written and kept for each byte, blocks for a read of a key and \
                for the first key of a range. Nothing is best at all of them."
                @if facts.budget.is_some() { " Above 100% of the disk, compaction never catches up." } }
        }))
        @if let Some(sweep) = &sweep {
            (section("The trade-off", true, &html! {
                (sweep)
                (table(&best))
                p.note { "Of all settings tried, those that no other beats at writes, space and ranges at once." }
            }))
        }
        (section("How to make this page again", true, &html! { pre { (facts.command) } }))
    };
    Ok(page("Where the bytes go", &body, None))
}

/// A glossary of LSM terms.
fn words() -> Rows {
    let mut rows = Rows::new(vec![Column::Words("word"), Column::Words("what it means")]);
    for (word, meaning) in [
        ("memtable", "the memory in which new data is collected; a flush writes it to a table"),
        ("sorted run", "tables that do not overlap: a key is in one of them at most"),
        ("fan-out", "how many times as much a level may hold as the one above it"),
        ("leveled", "each level is one sorted run, and whatever comes down is merged into it"),
        ("tiered", "runs gather in a level and are merged together: fewer writes, more places to look in"),
        ("lazy leveled", "tiered, but with one run in the last level"),
        ("filter", "a few bits for each key that tell, nearly always, that a table does not have it"),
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
    figure(|screen| draw(screen).expect("there was something to draw")).map(Some)
}
