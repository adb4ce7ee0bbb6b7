//! Charts of the amplification report: bytes written by level, compaction debt over time, and the parameter sweep.
//!
//! ```text
//!   memory to level 0    ▬▬ 1.04                          one bar per level pair: its share of write amplification
//!   level 0 to level 5   ▬▬▬▬▬ 2.31
//!   level 5 to level 6   ▬▬▬▬▬▬▬▬▬▬▬▬▬ 6.12
//! ```

use plotters::prelude::*;

use super::AmplificationFacts;
use super::sentences::way;
use crate::error::ReportError;
use crate::svg::{Bar, Chart, Scatter, Screen, Spot, bar_chart, line_chart, scatter_chart};

/// Write amplification by level pair, as SVG.
pub fn ways_svg(facts: &AmplificationFacts, screen: Screen) -> Result<String, ReportError> {
    let colours = [RGBColor(0xE6, 0x9F, 0x00), RGBColor(0x00, 0x72, 0xB2)];
    let bars: Vec<Bar> = facts
        .large_ways()
        .map(|fact| {
            let value = fact.bytes_written as f64 / facts.user_bytes.max(1) as f64;
            Bar { name: way(fact), value, colour: colours[usize::from(fact.from.is_some())] }
        })
        .collect();
    let title = "Write amplification: flushes (orange) and compactions (blue)";
    bar_chart("ways.svg", title, &bars, screen)
}

/// Compaction debt over time, as SVG; `None` if no disk was specified.
pub fn debt_svg(facts: &AmplificationFacts, screen: Screen) -> Option<Result<String, ReportError>> {
    let samples = &facts.budget.as_ref()?.samples;
    let last = samples.last()?.seconds;
    let (unit, name) = match last {
        _ if last < 120.0 => (1.0, "time (s)"),
        _ if last < 7_200.0 => (60.0, "time (min)"),
        _ => (3_600.0, "time (h)"),
    };
    let (bytes, upright) = match samples.iter().map(|sample| sample.debt_bytes).max()? {
        0..2_000_000 => (1e3, "debt (kB)"),
        2_000_000..2_000_000_000 => (1e6, "debt (MB)"),
        _ => (1e9, "debt (GB)"),
    };
    let points: Vec<(f64, f64)> =
        samples.iter().map(|sample| (sample.seconds / unit, sample.debt_bytes as f64 / bytes)).collect();
    let chart = Chart {
        picture: "debt.svg",
        title: "Compaction debt: bytes that pending compactions will read and write",
        flat: name,
        upright,
        screen,
    };
    Some(line_chart(&chart, &points))
}

/// Write against seek cost for each setting of the sweep, as SVG; `None` without a sweep.
pub fn sweep_svg(facts: &AmplificationFacts, screen: Screen) -> Option<Result<String, ReportError>> {
    let compared = facts.compared();
    let spots: Vec<Spot> =
        compared.iter().map(|(fact, is_best)| Spot { at: (fact.write, fact.seek_blocks), is_best: *is_best }).collect();
    let scatter = Scatter {
        picture: "sweep.svg",
        title: "Write amplification and range read cost of other settings",
        axes: ("write amplification", "sorted runs per range read"),
        here: (facts.write(), facts.reads.seek_blocks),
        screen,
    };
    (!spots.is_empty()).then(|| scatter_chart(&scatter, &spots))
}
