//! The results, as a table of 80 columns, as JSON and as a chart.
//!
//! A ratio is the throughput of Stormglass divided by that of the row's system. The spread is the difference between the
//! fastest and the slowest round, as a share of the median.

use std::path::Path;

use crate::chart::{Bar, draw};
use crate::error::Failed;
use crate::table::{Cell, Column};

pub(crate) const ABOUT: &str = "Throughput at full speed, and latency at half of the slowest system's.";

pub(crate) const COLUMNS: &[Column] = &[
    ("load", "load", 16),
    ("clients", "clients", 7),
    ("system", "system", 10),
    ("version", "", 0),
    ("per_second", "per/second", 7),
    ("slowest_per_second", "", 0),
    ("fastest_per_second", "", 0),
    ("spread_percent", "spread", 6),
    ("ratio", "ratio", 6),
    ("cpu_micros", "CPU/us", 5),
    ("arrival_rate", "at/rate", 7),
    ("p50_micros", "", 0),
    ("p99_micros", "p99/us", 8),
];

#[derive(Debug)]
pub(crate) struct Row {
    pub(crate) load: String,
    pub(crate) clients: u64,
    pub(crate) system: &'static str,
    pub(crate) version: String,
    pub(crate) per_second: f64,
    pub(crate) slowest_per_second: f64,
    pub(crate) fastest_per_second: f64,
    pub(crate) ratio: Option<f64>,
    pub(crate) cpu_micros: f64,
    /// The rate at which the latencies were measured.
    pub(crate) arrival_rate: u64,
    pub(crate) p50_micros: u64,
    pub(crate) p99_micros: u64,
}

impl Row {
    pub(crate) fn cells(&self) -> [Cell; COLUMNS.len()] {
        [
            Cell::text(&self.load),
            Cell::count(self.clients),
            Cell::text(self.system),
            Cell::text(&self.version),
            Cell::count(self.per_second as u64),
            Cell::count(self.slowest_per_second as u64),
            Cell::count(self.fastest_per_second as u64),
            Cell::percent((self.fastest_per_second - self.slowest_per_second) / self.per_second, 0),
            self.ratio.map_or_else(Cell::none, |ratio| Cell::number(ratio, 2)),
            Cell::number(self.cpu_micros, 0),
            Cell::count(self.arrival_rate),
            Cell::count(self.p50_micros),
            Cell::count(self.p99_micros),
        ]
    }
}

/// Draws one bar for each ratio, grouped by peer.
pub(crate) fn chart(rows: &[Row], file: &Path) -> Result<(), Failed> {
    let bar = |row: &Row| {
        let clients = format!("{} client{}", row.clients, if row.clients == 1 { "" } else { "s" });
        Some(Bar { labels: vec![row.system.to_owned(), row.load.clone(), clients], ratio: row.ratio? })
    };
    let mut bars: Vec<Bar> = rows.iter().filter_map(bar).collect();
    bars.sort_by(|one, other| one.labels[0].cmp(&other.labels[0]));
    Ok(draw("Throughput of Stormglass, as a multiple of each peer's", &bars, file)?)
}
