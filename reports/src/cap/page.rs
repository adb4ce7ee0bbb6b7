//! cap.html: four heat maps, a prose summary, and all measurements with their confidence intervals.
//!
//! ```text
//!   the setup, and whether any result contradicts theory
//!   unavailability · stale reads · lost writes · latency
//!   other keyspace types compared with quorums · summary per fault · staleness against the PBS bound · theory · tables · method
//! ```

use maud::{Markup, html};

use super::figures::{CellFigures, figures, stale_by_age};
use super::heat::{Picture, drawing};
use super::sentences::{interval, percent, sentence};
use super::{AGE_EDGES_MICROS, CapCell, CapFacts, CapFault, CapRun};
use crate::numbers::{count, duration, seconds_to_tenths};
use crate::page::{page, section, table};
use crate::statistics::{Median, Share};
use crate::tables::{Column, Rows};

/// Renders the CAP report as an HTML page.
pub fn cap_page(facts: &CapFacts) -> String {
    let body = html! {
        h1 { "CAP report: guarantees and costs of each quorum" }
        p.lead { (opening(facts)) }
        p { (facts.setting) }
        (headline(facts))
        @for picture in Picture::ALL {
            figure { (drawing(facts, picture)) figcaption { (picture.caption()) } }
        }
        @let kinds = kinds(facts);
        @if !kinds.cells().is_empty() {
            (section("Other keyspace kinds", true, &html! { p { (KINDS) } (table(&kinds)) }))
        }
        (section("Summary by fault", true, &sentences(facts)))
        (section("Staleness compared with the closed-form bound", true, &ages(facts)))
        (section("Comparison with theory", true, &theory(facts)))
        (section("Full results", true, &tables(facts)))
        (section("How it was measured", true, &method(facts)))
    };
    page("CAP report", &body, None)
}

/// A one-sentence description of the experiment.
pub(super) fn opening(facts: &CapFacts) -> String {
    let runs: usize = facts.cells.iter().map(|cell| cell.runs.len()).sum();
    let asked: u64 = facts.cells.iter().flat_map(|cell| &cell.runs).map(asked).sum();
    format!(
        "{} runs of {} virtual seconds in {} cells, {} operations measured under \
         {} of fault.",
        count(runs as u64),
        seconds_to_tenths(facts.duration_micros).trim_end_matches(".0"),
        count(facts.cells.len() as u64),
        count(asked),
        if facts.faults.len() == 1 { "one kind".to_string() } else { format!("{} kinds", facts.faults.len()) },
    )
}

fn asked(run: &CapRun) -> u64 {
    run.reads.iter().chain(&run.writes).map(|(_, asked)| asked).sum()
}

/// The main findings, computed from the cells.
pub(super) fn findings(facts: &CapFacts) -> Vec<String> {
    let mut told = Vec::new();
    let meet = || {
        facts
            .cells
            .iter()
            .filter(|cell| cell.quorums_meet() && ![SKEWED, CLOCK_ORDER, LOST_DISK].contains(&cell.fault.as_str()))
    };
    let examined: u64 = meet().flat_map(|cell| &cell.runs).map(|run| run.examined_whole).sum();
    let stale: u64 = meet().flat_map(|cell| &cell.runs).map(|run| run.stale_whole).sum();
    if examined > 0 {
        let seen = if stale == 0 { "none was stale".to_string() } else { format!("{} were stale", count(stale)) };
        told.push(format!(
            "With R + W > N, synchronized clocks and intact disks: of {} reads, {seen}.",
            count(examined)
        ));
    }
    let worst =
        facts.cells.iter().filter(|cell| !cell.quorums_meet()).filter_map(|cell| Some((cell, figures(cell).stale?)));
    if let Some((cell, share)) = worst.max_by(|one, other| one.1.value.total_cmp(&other.1.value))
        && share.part > 0
    {
        let under = under(facts, cell);
        told.push(format!(
            "Where R + W <= N, most stale reads came {under} with N = {} at R {}, W {}: {} of them ({}).",
            cell.nodes,
            cell.read,
            cell.write,
            percent(share.value),
            interval(&share)
        ));
    }
    told.extend(loss_findings(facts));
    told
}

/// One sentence for each group of cells that has the same reason to lose writes, or none.
fn loss_findings(facts: &CapFacts) -> Vec<String> {
    let mut groups: Vec<(&str, Vec<&CapRun>)> = Vec::new();
    for cell in &facts.cells {
        let group = match (cell.read.as_str(), cell.fault.as_str()) {
            ("registers" | "group", _) => "With linearizable keys",
            ("siblings", _) => "With siblings",
            (_, SKEWED) if cell.write_replicas == 1 => "With skewed clocks at W = one",
            (_, SKEWED) => "With skewed clocks at a higher W",
            (_, CLOCK_ORDER) => "With skewed clocks and `order: clock`",
            (_, LOST_DISK) if cell.write_replicas == 1 => "After a lost disk at W = one",
            (_, LOST_DISK) => "After a lost disk at a higher W",
            _ => "With last-write-wins, synchronized clocks and intact disks",
        };
        match groups.iter_mut().find(|(known, _)| *known == group) {
            Some((_, runs)) => runs.extend(&cell.runs),
            None => groups.push((group, cell.runs.iter().collect())),
        }
    }
    let sentence = |(group, runs): (&str, Vec<&CapRun>)| {
        let lost = runs.iter().map(|run| run.lost).sum();
        let acknowledged = runs.iter().map(|run| run.kept).sum();
        format!("{group}, these runs lost {} of {} acknowledged writes.", count(lost), count(acknowledged))
    };
    groups.into_iter().map(sentence).collect()
}

/// The key of the fault that empties a disk.
const LOST_DISK: &str = "lost-disk";

/// The key of the clock skew fault.
const SKEWED: &str = "skewed-clocks";

/// The key of that fault in a keyspace that lets clocks order its writes.
const CLOCK_ORDER: &str = "clock-order";

fn under(facts: &CapFacts, cell: &CapCell) -> String {
    let fault = facts.faults.iter().find(|fault| fault.key == cell.fault);
    let under = fault.map_or(cell.fault.clone(), |fault| fault.under.clone());
    let mut letters = under.chars();
    letters.next().map_or(String::new(), |first| first.to_lowercase().chain(letters).collect())
}

fn headline(facts: &CapFacts) -> Markup {
    let contradictions: Vec<&CapCell> = facts.cells.iter().filter(|cell| cell.contradicts()).collect();
    html! {
        @if contradictions.is_empty() {
            p { span.verdict.holds { "agrees with theory" } " "
                (count(facts.cells.iter().map(|cell| cell.theory.len() as u64).sum()))
                " theoretical predictions, none contradicted." }
        } @else {
            p { span.verdict.fails { "contradicts theory" } " " (contradictions.len()) " cells do; see below." }
        }
        ul.sentences { @for finding in findings(facts) { li { (finding) } } }
    }
}

fn cells_of<'f>(facts: &'f CapFacts, fault: &CapFault) -> Vec<&'f CapCell> {
    facts.cells.iter().filter(|cell| cell.fault == fault.key).collect()
}

fn sentences(facts: &CapFacts) -> Markup {
    html! {
        @for fault in &facts.faults {
            h3 { (fault.title) }
            p.note { (fault.about) }
            @let cells = cells_of(facts, fault);
            ul.sentences {
                @for cell in cells.iter().filter(|cell| is_typical(cell)) { li { (sentence(cell, fault, &figures(cell))) } }
            }
            details {
                summary { "The other combinations" }
                ul.sentences {
                    @for cell in cells.iter().filter(|cell| !is_typical(cell)) { li { (sentence(cell, fault, &figures(cell))) } }
                }
            }
        }
    }
}

/// Whether the cell is a common configuration: R = W, other than `all`.
pub(super) fn is_typical(cell: &CapCell) -> bool {
    cell.read == cell.write && cell.read != "all"
}

fn ages(facts: &CapFacts) -> Markup {
    let cells = facts.cells.iter().filter(|cell| cell.fault == "none" && !cell.quorums_meet());
    let mut columns = vec![Column::Number("N"), Column::Words("R, W"), Column::Number("bound at age 0")];
    columns.extend(AGE_NAMES.map(Column::Number));
    let mut rows = Rows::new(columns);
    for cell in cells {
        let mut row = vec![cell.nodes.to_string(), format!("{}, {}", cell.read, cell.write)];
        row.push(percent(never_meet(cell.nodes, cell.read_replicas, cell.write_replicas)));
        row.extend(
            stale_by_age(cell).iter().map(|share| share.as_ref().map_or("-".to_string(), |share| percent(share.value))),
        );
        rows.push(row);
    }
    html! {
        p { "Share of stale reads without faults, by the time since the key's newest write was acknowledged. \
            Probabilistically Bounded Staleness (Bailis et al. 2012, equation 1) bounds it by the probability that \
            R random replicas miss the W that have the write, C(N - W, R) / C(N, R). Writes propagate to all \
            replicas, so the share falls to zero within one message delay." }
        (table(&rows))
    }
}

/// Labels of the age buckets.
const AGE_NAMES: [&str; AGE_EDGES_MICROS.len() + 1] =
    ["< 1 ms", "1-2 ms", "2-5 ms", "5-10 ms", "10-20 ms", "20-50 ms", "50-100 ms", "0.1-0.5 s", "0.5-1 s", "> 1 s"];

/// The chance that R of N replicas, chosen at random, miss W given ones: C(N - W, R) / C(N, R).
pub(super) fn never_meet(nodes: u64, read: u64, write: u64) -> f64 {
    (0..read).fold(1.0, |chance, place| {
        let (left, all) = (nodes.saturating_sub(write + place), nodes.saturating_sub(place));
        if all == 0 { 0.0 } else { chance * left as f64 / all as f64 }
    })
}

fn theory(facts: &CapFacts) -> Markup {
    let mut against = Rows::new(vec![Column::Words("cell"), Column::Words("theory"), Column::Words("seen")]);
    let mut all =
        Rows::new(vec![Column::Words("agrees"), Column::Words("cell"), Column::Words("theory"), Column::Words("seen")]);
    for cell in &facts.cells {
        for fact in &cell.theory {
            let agrees = if fact.holds { "yes" } else { "no" };
            all.push(vec![agrees.to_string(), cell.key.clone(), fact.claim.clone(), fact.seen.clone()]);
            if !fact.holds {
                against.push(vec![cell.key.clone(), fact.claim.clone(), fact.seen.clone()]);
            }
        }
    }
    html! {
        @if against.cells().is_empty() { p { "No cell contradicts its theoretical predictions." } }
        @else { p.failure { "These cells contradict theory:" } (table(&against)) }
        details { summary { "All " (all.cells().len()) " demands" } (table(&all)) }
    }
}

fn tables(facts: &CapFacts) -> Markup {
    html! {
        @for fault in &facts.faults {
            details {
                summary { (fault.title) }
                (table(&rows(facts, fault)))
            }
        }
        p.note { "Percentages with 95% confidence intervals; cap.csv has the full data." }
    }
}

/// The text that introduces the table of [`kinds`].
pub(super) const KINDS: &str = "Compared with last-write-wins rows (quorum): siblings are sets that clients add to, \
    with concurrent versions retained; registers are linearizable compare-and-set keys, with consensus per key; \
    group is settings in the metadata Raft group, with consensus on every read and write. None of these three \
    depends on clocks. All four need a majority of nodes. Registers and group do not reject requests without a \
    quorum: clients wait, and requests from the last second of a fault are answered after it and are not counted.";

/// Rows at quorum, keys with siblings or compare-and-set, and settings of the Raft group, side by side under each fault.
pub(super) fn kinds(facts: &CapFacts) -> Rows {
    let mut columns = vec![Column::Words("fault"), Column::Number("N"), Column::Words("keys")];
    columns.extend(["reads answered", "writes answered", "stale", "lost", "read p99", "write p99"].map(Column::Number));
    let mut rows = Rows::new(columns);
    let is_other = |cell: &CapCell| matches!(cell.read.as_str(), "siblings" | "registers" | "group");
    let compared = |cell: &&CapCell| is_other(cell) || (cell.read == "quorum" && cell.write == "quorum");
    for fault in &facts.faults {
        let mut cells: Vec<&CapCell> = cells_of(facts, fault).into_iter().filter(compared).collect();
        cells.sort_by_key(|cell| cell.nodes);
        for cell in cells.iter().filter(|_| cells.iter().any(|cell| is_other(cell))) {
            let figures = figures(cell);
            let share = |share: &Option<Share>| share.as_ref().map_or("-".to_string(), |share| percent(share.value));
            let middle = |median: &Option<Median>| median.as_ref().map_or("-".to_string(), |one| duration(one.value));
            rows.push(vec![
                fault.title.clone(),
                cell.nodes.to_string(),
                cell.read.clone(),
                share(&figures.reads.all),
                share(&figures.writes.all),
                share(&figures.stale),
                share(&figures.lost),
                middle(&figures.read_p99),
                middle(&figures.write_p99),
            ]);
        }
    }
    rows
}

/// The table of one fault.
pub(super) fn rows(facts: &CapFacts, fault: &CapFault) -> Rows {
    let names = ["N", "R", "W"].map(Column::Words);
    let mut columns: Vec<Column> = names.into_iter().collect();
    columns
        .extend(["reads answered", "affected", "others", "writes answered", "affected", "others"].map(Column::Number));
    columns.extend(["stale", "of reads", "typical age", "greatest age", "lost", "of writes"].map(Column::Number));
    columns.extend(["read p50", "read p99", "write p50", "write p99"].map(Column::Number));
    let mut rows = Rows::new(columns);
    for cell in cells_of(facts, fault) {
        rows.push(row(cell, &figures(cell)));
    }
    rows
}

fn row(cell: &CapCell, figures: &CellFigures) -> Vec<String> {
    let of = |share: &Option<Share>| share.as_ref().map_or("-".to_string(), with_interval);
    let whole = |share: &Option<Share>| share.as_ref().map_or("-".to_string(), |share| count(share.whole));
    let middle = |median: &Option<Median>| median.as_ref().map_or("-".to_string(), median_words);
    let (reads, writes) = (&figures.reads, &figures.writes);
    vec![
        cell.nodes.to_string(),
        cell.read.clone(),
        cell.write.clone(),
        of(&reads.all),
        of(&reads.struck),
        of(&reads.others),
        of(&writes.all),
        of(&writes.struck),
        of(&writes.others),
        of(&figures.stale),
        whole(&figures.stale),
        middle(&figures.stale_age),
        figures.stale_age_max_micros.map_or("-".to_string(), duration),
        of(&figures.lost),
        whole(&figures.lost),
        middle(&figures.read_p50),
        middle(&figures.read_p99),
        middle(&figures.write_p50),
        middle(&figures.write_p99),
    ]
}

fn with_interval(share: &Share) -> String {
    let percent = |share: f64| format!("{:.1}", share * 100.0);
    format!("{} ({}-{})", percent(share.value), percent(share.low), percent(share.high))
}

fn median_words(median: &Median) -> String {
    match median.interval {
        Some((low, high)) if low != high => {
            format!("{} ({}-{})", duration(median.value), duration(low), duration(high))
        }
        _ => duration(median.value),
    }
}

fn method(facts: &CapFacts) -> Markup {
    html! {
        p { "Faults are active from " (seconds_to_tenths(facts.fault_from_micros)) " s to "
            (seconds_to_tenths(facts.fault_until_micros)) " s; operations invoked in that window are counted, \
            except in its first 0.1 s and its last 0.225 s (1.1 s for registers and group). An unavailable operation was rejected or timed out. An operation's \
            side is that of the node it was sent to, and all nodes have equal weight." }
        p { "Runs are independent, but operations within a run are not: a partition fails a hundred at once. \
            Intervals for shares are therefore Wilson intervals with an effective sample size derived from the \
            variance between runs (Korn and Graubard 1998). If the share is 0% or 100% in every run, each run \
            counts as one sample, which gives the widest interval that the data allow. Percentiles are those of the \
            median run, bounded by two order statistics. All intervals are 95%." }
        p { "Staleness and age are computed from client observations in true time. A write is lost if it is on no disk \
             before it is overwritten, or has a lower timestamp than one that completed before it began. Lost writes are \
             counted over the whole run." }
        p.note { "The same command gives the same results on every machine:" }
        pre { (facts.command) }
        details {
            summary { "How to replay one run of each cell" }
            pre { @for cell in &facts.cells { (cell.replay) "\n" } }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_closed_form_has_the_values_of_the_paper() {
        // Bailis et al. 2012, section 3.1: N = 3, R = W = 1 gives 2/3; N = 3 with R or W of 2 gives 1/3; R + W > N gives 0.
        for (nodes, read, write, expected) in [
            (3, 1, 1, 2.0 / 3.0),
            (3, 2, 1, 1.0 / 3.0),
            (3, 1, 2, 1.0 / 3.0),
            (3, 2, 2, 0.0),
            (5, 1, 3, 0.4),
            (5, 3, 1, 0.4),
            (5, 5, 1, 0.0),
        ] {
            let found = never_meet(nodes, read, write);
            assert!((found - expected).abs() < 1e-12, "N {nodes} R {read} W {write}: {found}");
        }
    }
}
