//! The amplification report for an 80-column terminal and as Markdown.
//! A summary comes first, then the tables, which the HTML page also uses.

use super::sentences::{budget, cause, headline, way};
use super::{AmplificationFacts, ChangeFact, ReadFact};
use crate::numbers::{bytes, count};
use crate::tables::{Column, Rows, escape, fold};

const COLUMNS: usize = 80;

/// Renders the amplification report for a terminal.
pub fn amplification_text(facts: &AmplificationFacts) -> String {
    let mut lines = Vec::new();
    if !facts.name.is_empty() {
        lines.extend([facts.name.clone(), String::new()]);
    }
    for sentence in [&facts.workload, &facts.strategy] {
        lines.extend(fold(sentence, COLUMNS));
    }
    lines.push(String::new());
    lines.extend(fold(&totals(facts), COLUMNS));
    lines.extend(fold(&headline(facts), COLUMNS));
    if let Some(of_disk) = &facts.budget {
        lines.extend(fold(&budget(of_disk), COLUMNS));
    }
    for (heading, rows) in tables(facts) {
        if !rows.cells().is_empty() {
            lines.extend([String::new(), heading.to_string()]);
            lines.extend(rows.terminal());
        }
    }
    lines.join("\n")
}

/// Renders the amplification report as Markdown.
pub fn amplification_markdown(facts: &AmplificationFacts) -> String {
    let name = if facts.name.is_empty() { "Amplification report" } else { &facts.name };
    let mut text = format!("# {}\n\n{}\n\n{}\n\n", escape(name), escape(&facts.workload), escape(&facts.strategy));
    text += &format!("{}\n\n{}\n", escape(&totals(facts)), escape(&headline(facts)));
    if let Some(of_disk) = &facts.budget {
        text += &format!("\n{}\n", escape(&budget(of_disk)));
    }
    for (heading, rows) in tables(facts) {
        if !rows.cells().is_empty() {
            text += &format!("\n## {heading}\n\n{}", rows.markdown());
        }
    }
    text + &format!("\n```\n{}\n```\n", facts.command)
}

/// The three amplifications in a sentence.
pub(super) fn totals(facts: &AmplificationFacts) -> String {
    let ReadFact { hit_blocks, miss_blocks, .. } = facts.reads;
    format!(
        "Each byte is written {:.2} times and takes {:.2} bytes on disk. A point read costs {hit_blocks:.2} blocks \
         for an existing key and {miss_blocks:.2} for a missing one.",
        facts.write(),
        facts.space()
    )
}

/// The tables below the sentences.
pub(super) fn tables(facts: &AmplificationFacts) -> [(&'static str, Rows); 5] {
    [
        ("Write amplification by source", ways(facts)),
        ("Final level sizes", levels(facts)),
        ("Read amplification", reads(&facts.reads)),
        ("Alternative settings", changes(facts)),
        ("Best settings tried", best(facts)),
    ]
}

fn ways(facts: &AmplificationFacts) -> Rows {
    let mut rows = Rows::new(vec![
        Column::Words("source"),
        Column::Number("share"),
        Column::Number("amp."),
        Column::Words("because"),
    ]);
    let figures = |bytes_written: u64| {
        let share = bytes_written as f64 / facts.written().max(1) as f64 * 100.0;
        [format!("{share:.0}%"), format!("{:.2}", bytes_written as f64 / facts.user_bytes.max(1) as f64)]
    };
    for fact in facts.large_ways() {
        let [share, a_byte] = figures(fact.bytes_written);
        rows.push(vec![way(fact), share, a_byte, cause(fact)]);
    }
    let others = facts.written() - facts.large_ways().map(|fact| fact.bytes_written).sum::<u64>();
    if others > 0 {
        let [share, a_byte] = figures(others);
        rows.push(vec!["others".to_string(), share, a_byte, "1% or less each".to_string()]);
    }
    rows
}

fn levels(facts: &AmplificationFacts) -> Rows {
    let mut rows = Rows::new(vec![
        Column::Words("level"),
        Column::Number("sorted runs"),
        Column::Number("tables"),
        Column::Number("size"),
    ]);
    for fact in facts.levels.iter().filter(|fact| fact.bytes > 0) {
        rows.push(vec![fact.level.to_string(), count(fact.runs), count(fact.tables), bytes(fact.bytes as f64)]);
    }
    rows
}

fn reads(fact: &ReadFact) -> Rows {
    let mut rows = Rows::new(vec![Column::Words("of"), Column::Number("blocks from disk")]);
    for (what, blocks) in [
        ("existing key", fact.hit_blocks),
        ("missing key", fact.miss_blocks),
        ("the first key of a range", fact.seek_blocks),
        ("each further block of a range", fact.scan_bytes),
    ] {
        rows.push(vec![what.to_string(), format!("{blocks:.2}")]);
    }
    rows
}

fn changes(facts: &AmplificationFacts) -> Rows {
    compared(facts, &facts.changes.iter().collect::<Vec<_>>())
}

/// The Pareto-optimal settings of a sweep.
fn best(facts: &AmplificationFacts) -> Rows {
    let mut best: Vec<&ChangeFact> =
        facts.compared().into_iter().filter_map(|(fact, is_best)| is_best.then_some(fact)).collect();
    best.sort_by(|one, other| one.write.total_cmp(&other.write));
    compared(facts, &best)
}

fn compared(facts: &AmplificationFacts, others: &[&ChangeFact]) -> Rows {
    let names = ["writes", "space", "read", "range"].map(Column::Number);
    let disk = facts.budget.is_some().then_some(Column::Number("disk"));
    let mut rows = Rows::new([Column::Words("change")].into_iter().chain(names).chain(disk).collect());
    if others.is_empty() {
        return rows;
    }
    let now = ChangeFact {
        change: "current".to_string(),
        write: facts.write(),
        space: facts.space(),
        hit_blocks: facts.reads.hit_blocks,
        seek_blocks: facts.reads.seek_blocks,
        needed_bytes_per_second: facts.budget.as_ref().map_or(0, |budget| budget.needed_bytes_per_second),
    };
    for fact in [&now].into_iter().chain(others.iter().copied()) {
        let figures = [fact.write, fact.space, fact.hit_blocks, fact.seek_blocks].map(|value| format!("{value:.2}"));
        let part = facts.budget.as_ref().map(|budget| budget.part(fact.needed_bytes_per_second) * 100.0);
        let of_disk = part.map(|part| format!("{part:.0}%"));
        rows.push([fact.change.clone()].into_iter().chain(figures).chain(of_disk).collect());
    }
    rows
}
