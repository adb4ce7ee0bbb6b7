//! The results, as a table of 80 columns, as JSON and as a chart.
//!
//! A ratio is the throughput of Stormglass divided by that of the row's system. The spread is the difference between the
//! fastest and the slowest round, as a share of the median.

use std::fmt;
use std::path::Path;

use serde::Serialize;

use crate::Failure;
use crate::chart::{Bar, draw};

pub(crate) const HEADER: &str = "load           clients system       ops/s spread  ratio CPU us at ops/s  p99 us";

#[derive(Debug, Serialize)]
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
    pub(crate) arrival_rate: f64,
    pub(crate) p50_micros: u64,
    pub(crate) p99_micros: u64,
}

impl fmt::Display for Row {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { load, clients, system, per_second, cpu_micros, arrival_rate, p99_micros, .. } = self;
        let spread = 100.0 * (self.fastest_per_second - self.slowest_per_second) / per_second;
        let ratio = self.ratio.map(|ratio| format!("{ratio:.2}")).unwrap_or_default();
        write!(formatter, "{load:<17}{clients:>5} {system:<10}{per_second:>8.0}{spread:>6.0}%{ratio:>7}")?;
        write!(formatter, "{cpu_micros:>7.0}{arrival_rate:>9.0}{p99_micros:>8}")
    }
}

/// Draws one bar for each ratio, grouped by peer.
pub(crate) fn chart(rows: &[Row], file: &Path) -> Result<(), Failure> {
    let bar = |row: &Row| {
        let clients = format!("{} client{}", row.clients, if row.clients == 1 { "" } else { "s" });
        Some(Bar { labels: vec![row.system.to_owned(), row.load.clone(), clients], ratio: row.ratio? })
    };
    let mut bars: Vec<Bar> = rows.iter().filter_map(bar).collect();
    bars.sort_by(|one, other| one.labels[0].cmp(&other.labels[0]));
    Ok(draw("Throughput of Stormglass, as a multiple of each peer's", &bars, file)?)
}
