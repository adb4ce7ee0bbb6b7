//! The chart of the simulator's deviation from the engine, one bar per workload.
//!
//! Each bar is the larger of the errors in bytes written and in final size. Errors above the threshold are highlighted.

use plotters::prelude::*;

use super::{EvidenceFacts, OFF_MOST};
use crate::error::ReportError;
use crate::svg::{Bar, Screen, bar_chart};

/// Renders the deviation chart as SVG.
pub fn deviations_svg(facts: &EvidenceFacts, screen: Screen) -> Result<String, ReportError> {
    let colours = [RGBColor(0x00, 0x72, 0xB2), RGBColor(0xD5, 0x5E, 0x00)];
    let bars: Vec<Bar> = facts
        .cases
        .iter()
        .map(|case| Bar {
            name: format!("{}, {}", case.strategy, case.workload),
            value: case.off_most() * 100.0,
            colour: colours[usize::from(case.off_most() > OFF_MOST)],
        })
        .collect();
    let title = "Simulator error relative to the engine, in %: the larger of write and space error";
    bar_chart("deviations.svg", title, &bars, screen)
}
