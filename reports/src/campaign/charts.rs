//! The two charts of a campaign: coverage growth and seeds per second.
//!
//! ```text
//!   states  │      ___----      runs a second  │ __--__-__
//!           └──────── runs                     └────────── processor seconds spent
//! ```

use super::CampaignFacts;
use super::figures::{growth, speed};
use crate::error::ReportError;
use crate::svg::{Chart, Screen, line_chart};

/// The coverage chart as SVG; `None` if no result has coverage data.
pub fn coverage_svg(facts: &CampaignFacts) -> Option<Result<String, ReportError>> {
    let points = growth(facts);
    let chart = Chart {
        picture: "coverage.svg",
        title: "Coverage: abstract states reached",
        flat: "runs",
        upright: "states reached",
        screen: Screen::Desk,
    };
    (!points.is_empty()).then(|| line_chart(&chart, &points))
}

/// The chart of seeds per second as SVG; `None` if no result has timing data.
pub fn speed_svg(facts: &CampaignFacts) -> Option<Result<String, ReportError>> {
    let points = speed(facts);
    let chart = Chart {
        picture: "speed.svg",
        title: "Speed: seeds per CPU second",
        flat: "CPU time (s)",
        upright: "seeds per second",
        screen: Screen::Desk,
    };
    (!points.is_empty()).then(|| line_chart(&chart, &points))
}
