//! The text and tables of the validation report, shared by HTML and Markdown.
//! Also renders the comparison with the engine as CSV.

use super::{CaseFact, EvidenceFacts, GROWTH_OFF_MOST, OFF_MOST, StructureFact};
use crate::numbers::{bytes, count};
use crate::tables::{Column, Rows, escape};

/// A section of the report: heading, introduction and table.
pub(super) struct Part {
    pub(super) heading: &'static str,
    pub(super) says: String,
    pub(super) rows: Rows,
}

/// Summarises the simulator's accuracy.
pub fn evidence_summary(facts: &EvidenceFacts) -> String {
    let mut off: Vec<f64> = facts.cases.iter().flat_map(CaseFact::off).map(f64::abs).collect();
    off.sort_by(f64::total_cmp);
    let (Some(median), Some(worst)) = (off.get(off.len() / 2), off.last()) else {
        return "Nothing was compared.".to_string();
    };
    let flagged = facts.cases.iter().filter(|case| case.off_most() > OFF_MOST).count();
    let met = facts.growths.iter().filter(|growth| (growth.simulated / growth.expected - 1.0).abs() <= GROWTH_OFF_MOST);
    format!(
        "Over {} workloads, half of the predictions are within {:.1}% of the real engine's bytes written and \
         stored, and the worst is {:.1}% off; {flagged} of them are more than {:.0}% off. The simulator matches {} \
         of {} formulas for growing trees.",
        facts.cases.len(),
        median * 100.0,
        worst * 100.0,
        OFF_MOST * 100.0,
        met.count(),
        facts.growths.len()
    )
}

/// Renders the validation report as Markdown.
pub fn evidence_markdown(facts: &EvidenceFacts) -> String {
    let mut text = format!("# {TITLE}\n\n{}\n", escape(&evidence_summary(facts)));
    for Part { heading, says, rows } in parts(facts) {
        text += &format!("\n## {heading}\n\n{}\n\n{}", escape(&says), rows.markdown());
    }
    text + &format!("\n```\n{}\n```\n", facts.command)
}

/// Renders the comparison with the engine as CSV, one line per workload.
pub fn evidence_csv(facts: &EvidenceFacts) -> String {
    let mut text = "strategy,workload,simulated_write,engine_write,simulated_bytes,engine_bytes\n".to_string();
    for CaseFact { strategy, workload, simulated_write, engine_write, simulated_bytes, engine_bytes } in &facts.cases {
        text += &format!(
            "\"{strategy}\",\"{workload}\",{simulated_write:.4},{engine_write:.4},{simulated_bytes},{engine_bytes}\n"
        );
    }
    text
}

pub(super) const TITLE: &str = "Amplification: simulator, engine and theory";

/// The parts, in their order.
pub(super) fn parts(facts: &EvidenceFacts) -> [Part; 5] {
    let by_measure = |text: &str, command: &str| format!("{text} Measured on this machine by: {command}.");
    [
        Part {
            heading: "Simulator and engine",
            says: "The same workloads in the amplification simulator and in the real engine under deterministic \
                   simulation. Written: write amplification from flushes and compactions. Kept: final size of all \
                   tables."
                .to_string(),
            rows: cases(&facts.cases),
        },
        Part {
            heading: "Simulator and theory",
            says: "Insert-only trees of three levels, whose write amplification has a closed form (Dostoevsky, \
                   SIGMOD 2018; Lim, FAST 2016)."
                .to_string(),
            rows: growths(facts),
        },
        Part {
            heading: "Filter savings",
            says: by_measure(&facts.filters.conclusion, &facts.filters.command),
            rows: filters(facts),
        },
        Part {
            heading: "Cache scan resistance",
            says: by_measure(&facts.cache.conclusion, &facts.cache.command),
            rows: cache(facts),
        },
        Part { heading: "Metadata overhead", says: facts.structures.workload.clone(), rows: structures(facts) },
    ]
}

fn cases(cases: &[CaseFact]) -> Rows {
    let mut rows = Rows::new(vec![
        Column::Words("strategy"),
        Column::Words("workload"),
        Column::Number("written, simulated"),
        Column::Number("engine"),
        Column::Number("off"),
        Column::Number("kept, simulated"),
        Column::Number("engine"),
        Column::Number("off"),
        Column::Words(""),
    ]);
    for case in cases {
        let [write_off, space_off] = case.off().map(|off| format!("{:+.1}%", off * 100.0));
        let flag = if case.off_most() > OFF_MOST { format!("over {:.0}%", OFF_MOST * 100.0) } else { String::new() };
        rows.push(vec![
            case.strategy.clone(),
            case.workload.clone(),
            format!("{:.2}", case.simulated_write),
            format!("{:.2}", case.engine_write),
            write_off,
            bytes(case.simulated_bytes as f64),
            bytes(case.engine_bytes as f64),
            space_off,
            flag,
        ]);
    }
    rows
}

fn growths(facts: &EvidenceFacts) -> Rows {
    let mut rows = Rows::new(vec![
        Column::Number("fan-out"),
        Column::Words("tree"),
        Column::Words("levels go down"),
        Column::Number("simulated"),
        Column::Number("theory"),
        Column::Words(""),
    ]);
    for growth in &facts.growths {
        let is_met = (growth.simulated / growth.expected - 1.0).abs() <= GROWTH_OFF_MOST;
        rows.push(vec![
            growth.fanout.to_string(),
            growth.tree.clone(),
            growth.spills.clone(),
            format!("{:.3}", growth.simulated),
            format!("{:.3}", growth.expected),
            if is_met { "matches" } else { "DIFFERS" }.to_string(),
        ]);
    }
    rows
}

fn filters(facts: &EvidenceFacts) -> Rows {
    let mut rows = Rows::new(vec![
        Column::Words("filters"),
        Column::Number("bits per key"),
        Column::Number("blocks per read"),
        Column::Number("false positives"),
        Column::Number("disk reads per read"),
        Column::Number("saved"),
    ]);
    let without = facts.filters.rows.first().map_or(0.0, |row| row.disk_reads);
    for row in &facts.filters.rows {
        let saved = if without > 0.0 { 1.0 - row.disk_reads / without } else { 0.0 };
        rows.push(vec![
            row.filters.clone(),
            format!("{:.2}", row.bits_per_key),
            format!("{:.2}", row.blocks),
            format!("{:.3}", row.false_positives),
            format!("{:.2}", row.disk_reads),
            format!("{:.0}%", saved * 100.0),
        ]);
    }
    rows
}

fn cache(facts: &EvidenceFacts) -> Rows {
    let mut rows = Rows::new(vec![
        Column::Words("cache and scan"),
        Column::Words("phase"),
        Column::Number("hit rate"),
        Column::Number("disk reads"),
    ]);
    for row in &facts.cache.rows {
        let hits = format!("{:.1}%", row.hit_rate_percent);
        rows.push(vec![row.mitigation.clone(), row.phase.clone(), hits, count(row.disk_reads)]);
    }
    rows
}

fn structures(facts: &EvidenceFacts) -> Rows {
    let mut rows = Rows::new(vec![
        Column::Words("structure"),
        Column::Words("purpose"),
        Column::Number("on disk"),
        Column::Number("bytes per key"),
        Column::Number("written"),
        Column::Number("in memory"),
    ]);
    let keys = facts.structures.keys.max(1) as f64;
    let perhaps = |amount: Option<u64>| amount.map_or_else(|| "-".to_string(), |amount| bytes(amount as f64));
    for StructureFact { name, purpose, disk_bytes, written_bytes, memory_bytes } in &facts.structures.structures {
        let on_disk = Some(*disk_bytes).filter(|bytes| *bytes > 0);
        rows.push(vec![
            name.clone(),
            purpose.clone(),
            perhaps(on_disk),
            on_disk.map_or_else(|| "-".to_string(), |bytes| format!("{:.2}", bytes as f64 / keys)),
            perhaps(*written_bytes),
            perhaps(*memory_bytes),
        ]);
    }
    rows
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::evidence::{CacheFact, Experiment, FilterFact, GrowthFact, StructureFacts, evidence_page};

    fn case(simulated_write: f64, simulated_bytes: u64) -> CaseFact {
        let (strategy, workload) = ("leveled 4".to_string(), "<zipf>".to_string());
        CaseFact { strategy, workload, simulated_write, engine_write: 4.0, simulated_bytes, engine_bytes: 1_000 }
    }

    fn facts() -> EvidenceFacts {
        let growth = |simulated| GrowthFact {
            fanout: 4,
            tree: "tiered".to_string(),
            spills: "when full".to_string(),
            simulated,
            expected: 3.0,
        };
        let filter = |filters: &str, disk_reads| FilterFact {
            filters: filters.to_string(),
            bits_per_key: 10.0,
            false_positives: 0.01,
            blocks: 2.0,
            disk_reads,
        };
        let conclusion = "A sentence.".to_string();
        let command = "stormglass experiment".to_string();
        EvidenceFacts {
            cases: vec![case(4.04, 1_000), case(4.0, 940)],
            growths: vec![growth(3.0), growth(3.1)],
            filters: Experiment {
                command: command.clone(),
                rows: vec![filter("none", 4.0), filter("even bits", 1.0)],
                holds: true,
                conclusion: conclusion.clone(),
            },
            cache: Experiment::<CacheFact> { command, rows: Vec::new(), holds: true, conclusion },
            structures: StructureFacts { workload: "A workload.".to_string(), keys: 1, structures: Vec::new() },
            command: "storm report amplification".to_string(),
        }
    }

    #[test]
    fn what_is_far_off_is_flagged_and_counted() {
        let facts = facts();
        let summary = evidence_summary(&facts);
        assert!(
            summary.contains("the worst is 6.0% off; 1 of them") && summary.contains("1 of 2 formulas"),
            "{summary}"
        );
        let [engine, theory, filters, ..] = parts(&facts);
        let last = |rows: &Rows| rows.cells().iter().map(|row| row[row.len() - 1].clone()).collect::<Vec<_>>();
        assert_eq!(last(&engine.rows), ["", "over 5%"]);
        assert_eq!(last(&theory.rows), ["matches", "DIFFERS"]);
        assert_eq!(last(&filters.rows), ["0%", "75%"]);
    }

    #[test]
    fn the_page_and_markdown_show_words_from_outside_as_words() {
        let page = evidence_page(&facts()).expect("it can be drawn");
        assert!(!page.contains("<zipf>") && page.contains("&lt;zipf&gt;"));
        assert!(evidence_markdown(&facts()).contains("\\<zipf\\>"));
    }
}
