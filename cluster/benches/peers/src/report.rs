//! The results, as a table of 80 columns, as JSON and as a chart.
//!
//! A ratio is the throughput of Stormglass divided by that of the row's system.

use std::fmt;
use std::path::Path;

use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};
use serde::Serialize;

use crate::Failure;

pub(crate) const HEADER: &str = "load       clients system        ops/s  ratio  CPU us  at ops/s  p50 us  p99 us";

const ROW_PIXELS: i32 = 18;
const WIDTH: i32 = 720;

/// Where a ratio of 1 is drawn, and the length of a factor of 2.
const EVEN: i32 = 420;
const DOUBLING: f64 = 55.0;

#[derive(Debug, Serialize)]
pub(crate) struct Row {
    pub(crate) load: String,
    pub(crate) clients: u64,
    pub(crate) system: &'static str,
    pub(crate) version: String,
    pub(crate) per_second: f64,
    pub(crate) ratio: Option<f64>,
    pub(crate) cpu_micros: f64,
    /// The rate at which the latencies were measured.
    pub(crate) arrival_rate: f64,
    pub(crate) p50_micros: u64,
    pub(crate) p99_micros: u64,
}

impl fmt::Display for Row {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { load, clients, system, per_second, cpu_micros, arrival_rate, p50_micros, p99_micros, .. } = self;
        let ratio = self.ratio.map(|ratio| format!("{ratio:.2}")).unwrap_or_default();
        write!(formatter, "{load:<11}{clients:>7} {system:<11}{per_second:>8.0}{ratio:>7}{cpu_micros:>8.0}")?;
        write!(formatter, "{arrival_rate:>10.0}{p50_micros:>8}{p99_micros:>8}")
    }
}

/// Draws one bar for each ratio, on a logarithmic scale.
pub(crate) fn chart(rows: &[Row], file: &Path) -> Result<(), Failure> {
    let mut bars: Vec<(&Row, f64)> = rows.iter().filter_map(|row| Some((row, row.ratio?))).collect();
    bars.sort_by_key(|(row, _)| row.system);
    let height = ROW_PIXELS * (bars.len() as i32 + 3);
    let area = SVGBackend::new(file, (WIDTH as u32, height as u32)).into_drawing_area();
    let text = |side| TextStyle::from(("sans-serif", 15)).pos(Pos::new(side, VPos::Center));
    area.fill(&WHITE)?;
    area.draw_text(
        "Throughput of Stormglass, as a multiple of each peer's (log scale)",
        &text(HPos::Left),
        (10, ROW_PIXELS),
    )?;
    for ((row, ratio), line) in bars.into_iter().zip(2..) {
        let (y, end) = (ROW_PIXELS * line + ROW_PIXELS / 2, EVEN + (ratio.log2().clamp(-2.5, 4.5) * DOUBLING) as i32);
        let (colour, side, gap) =
            if ratio < 1.0 { (RGBColor(213, 94, 0), HPos::Right, -5) } else { (RGBColor(0, 114, 178), HPos::Left, 5) };
        area.draw_text(row.system, &text(HPos::Left), (10, y))?;
        area.draw_text(&row.load, &text(HPos::Left), (80, y))?;
        let clients = format!("{} client{}", row.clients, if row.clients == 1 { "" } else { "s" });
        area.draw_text(&clients, &text(HPos::Left), (165, y))?;
        area.draw(&Rectangle::new([(EVEN.min(end), y - 6), (EVEN.max(end), y + 6)], colour.filled()))?;
        area.draw_text(&format!("{ratio:.2}"), &text(side), (end + gap, y))?;
    }
    area.draw(&PathElement::new([(EVEN, 2 * ROW_PIXELS), (EVEN, height - ROW_PIXELS)], BLACK))?;
    Ok(area.present()?)
}
