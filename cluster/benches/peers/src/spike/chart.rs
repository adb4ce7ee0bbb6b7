//! One panel for each run: arrivals and outcomes over time, as multiples of that system's peak.
//! All panels have the same scale.

use std::path::Path;

use plotters::prelude::*;

use super::{AFTER, Run, Second};
use crate::error::Failed;

type Count = fn(&Second) -> u64;

const LINES: [(&str, RGBColor, Count); 4] = [
    ("offered", RGBColor(150, 150, 150), |second| second.offered),
    ("refused, unsent", RGBColor(0, 158, 115), |second| second.refused + second.unsent),
    ("unknown", RGBColor(213, 94, 0), |second| second.unknown),
    ("served", RGBColor(0, 114, 178), |second| second.served),
];

pub(super) fn draw(runs: &[Run], file: &Path) -> Result<(), Failed> {
    let rows = runs.len().div_ceil(2);
    let area = SVGBackend::new(file, (880, 260 * rows as u32)).into_drawing_area();
    area.fill(&WHITE)?;
    for (run, panel) in runs.iter().zip(area.split_evenly((rows, 2))) {
        let title = format!("{}: peak {:.0}/s ({})", run.traffic, run.peak_per_second, run.version);
        let mut chart = ChartBuilder::on(&panel)
            .caption(title, ("sans-serif", 17))
            .margin(10)
            .x_label_area_size(35)
            .y_label_area_size(45)
            .build_cartesian_2d(0..AFTER.end, 0.0..3.5)?;
        chart
            .configure_mesh()
            .light_line_style(plotters::style::TRANSPARENT)
            .x_labels(6)
            .y_labels(4)
            .x_desc("seconds")
            .y_desc("times the peak")
            .draw()?;
        for (name, colour, count) in LINES {
            let points: Vec<_> =
                run.seconds.iter().map(|second| count(second) as f64 / run.peak_per_second).enumerate().collect();
            let style = colour.stroke_width(2);
            chart
                .draw_series([PathElement::new(points, style)])?
                .label(name)
                .legend(move |(x, y)| PathElement::new([(x, y), (x + 16, y)], style));
        }
        chart.configure_series_labels().position(SeriesLabelPosition::UpperRight).background_style(WHITE).draw()?;
    }
    Ok(area.present()?)
}
