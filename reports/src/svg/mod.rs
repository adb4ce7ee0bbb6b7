//! Charts, rendered by plotters' SVG back end. No font is loaded, so the same input gives the same bytes.
//!
//! ```text
//!   title, seed                                   both run charts are 1,200 pixels wide with the same 950-pixel
//!   legend                                        time axis, so they line up
//!   n3 power lost   ▬▬▬     ▬▬                    timeline.rs: one lane per fault, anomalies as diamonds
//!   operations    ▂▃▃▅▅▃▂▂▃▃▅▅                    stacked ok, unknown, fail, with the faults shaded
//!   latency       ──╱╲──────                      latency.rs: p99 over time, then percentiles per kind, log scale
//!   coverage      __---                           series.rs: line chart;  bars.rs: horizontal bars;  scatter.rs: scatter plot
//! ```
//!
//! Colours come from Okabe and Ito's palette or differ in brightness as well as hue, and shape or position repeats their meaning.
//! Measuring text would need a font, so its width is estimated generously per character.

mod bars;
mod latency;
mod legend;
mod scatter;
mod series;
mod timeline;

pub(crate) use bars::{Bar, bar_chart};
pub(crate) use scatter::{Scatter, Spot, scatter_chart};
pub(crate) use series::{Chart, line_chart, lines_chart};

use plotters::coord::Shift;
use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};

use crate::band::Lane;
use crate::error::ReportError;
use crate::facts::RunFacts;
use crate::tables::{fold, shortened};

/// Width of a chart and extent of its time axis, in pixels.
const WIDTH: u32 = 1_200;
const TIME_LEFT: i32 = 220;
const TIME_RIGHT: i32 = 1_170;
/// Width of the y axis labels, left of `TIME_LEFT`.
const AXIS_ROOM: i32 = 75;
/// Height of the x axis labels.
const AXIS_FOOT: i32 = 50;

const INK: RGBColor = RGBColor(0x33, 0x33, 0x33);
const FAINT: RGBColor = RGBColor(0xDD, 0xDD, 0xDD);
/// The colour of faults, also used translucently to shade the plot area.
const FAULT: RGBColor = RGBColor(0x55, 0x55, 0x55);
const ANOMALY: RGBColor = RGBColor(0xCC, 0x00, 0x6E);

/// The screen size that a chart is rendered for, so that its text stays readable at full width.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Screen {
    /// 1,200 pixels wide.
    Desk,
    /// 440 pixels wide.
    Phone,
}

impl Screen {
    fn width(self) -> u32 {
        match self {
            Self::Desk => WIDTH,
            Self::Phone => 440,
        }
    }
}

type Canvas<'a> = DrawingArea<SVGBackend<'a>, Shift>;
type Drawing = Result<(), DrawingAreaErrorKind<std::io::Error>>;

/// Renders the chart of operations and faults over virtual time as SVG.
pub fn timeline_svg(facts: &RunFacts) -> Result<String, ReportError> {
    render("timeline.svg", timeline::height(facts), |canvas| timeline::draw(canvas, facts))
}

/// Renders the latency chart as SVG: p99 over virtual time, and percentiles per kind of operation.
pub fn latency_svg(facts: &RunFacts) -> Result<String, ReportError> {
    render("latency.svg", latency::HEIGHT, |canvas| latency::draw(canvas, facts))
}

fn render(
    picture: &'static str,
    height: u32,
    draw: impl FnOnce(&Canvas<'_>) -> Drawing,
) -> Result<String, ReportError> {
    render_for(picture, (Screen::Desk, height), draw)
}

fn render_for(
    picture: &'static str,
    (screen, height): (Screen, u32),
    draw: impl FnOnce(&Canvas<'_>) -> Drawing,
) -> Result<String, ReportError> {
    let mut svg = String::new();
    {
        let canvas = SVGBackend::with_string(&mut svg, (screen.width(), height)).into_drawing_area();
        let drawn = canvas.fill(&WHITE).and_then(|()| draw(&canvas)).and_then(|()| canvas.present());
        drawn.map_err(|error| ReportError::Draw { picture, detail: error.to_string() })?;
    }
    Ok(svg)
}

/// The lines of a title that fit a screen.
fn title_lines(text: &str, screen: Screen) -> Vec<String> {
    fold(text, screen.width() as usize / 8)
}

/// Pixels that a title takes.
fn title_height(text: &str, screen: Screen) -> i32 {
    22 + 20 * title_lines(text, screen).len() as i32
}

/// Draws a title at the top.
fn title(canvas: &Canvas<'_>, text: &str, screen: Screen) -> Drawing {
    for (line, text) in (0..).zip(title_lines(text, screen)) {
        canvas.draw(&Text::new(text, (16, 12 + 20 * line), ("sans-serif", 17).into_font().color(&INK)))?;
    }
    Ok(())
}

/// Title and subtitle at the top of a picture; they take the first 56 pixels.
fn heading(canvas: &Canvas<'_>, facts: &RunFacts, what: &str) -> Drawing {
    let title = shortened(&facts.scenario, 115);
    canvas.draw(&Text::new(title, (16, 10), ("sans-serif", 19).into_font().color(&INK)))?;
    let subtitle = shortened(&format!("{what}; {}; seed {}; {}", facts.verdict, facts.seed, facts.cluster), 165);
    canvas.draw(&Text::new(subtitle, (16, 35), ("sans-serif", 14).into_font().color(&INK)))
}

/// Draws small text anchored at a point.
fn label(canvas: &Canvas<'_>, text: &str, at: (i32, i32), anchor: Pos) -> Drawing {
    let style = ("sans-serif", 13).into_font().color(&INK).pos(anchor);
    canvas.draw(&Text::new(text.to_string(), at, style))
}

const LEFT_MIDDLE: Pos = Pos { h_pos: HPos::Left, v_pos: VPos::Center };
const RIGHT_MIDDLE: Pos = Pos { h_pos: HPos::Right, v_pos: VPos::Center };
const CENTRE: Pos = Pos { h_pos: HPos::Center, v_pos: VPos::Center };

/// The x coordinate of a time.
fn time_pixel(at_micros: u64, axis_micros: u64) -> i32 {
    let width = i128::from(TIME_RIGHT - TIME_LEFT);
    let offset = i128::from(at_micros.min(axis_micros)) * width / i128::from(axis_micros.max(1));
    TIME_LEFT + i32::try_from(offset).unwrap_or(0)
}

/// The x range of a fault, widened to three pixels so that short faults are visible.
fn span_pixels(span: (u64, Option<u64>), axis_micros: u64) -> (i32, i32) {
    let from = time_pixel(span.0, axis_micros);
    let until = time_pixel(span.1.unwrap_or(span.0), axis_micros);
    if until - from >= 3 { (from, until) } else { ((from - 1).max(TIME_LEFT), (from + 2).min(TIME_RIGHT)) }
}

/// Draws translucent shading between two y coordinates wherever a fault was active.
fn shade_faults(canvas: &Canvas<'_>, lanes: &[Lane], axis_micros: u64, heights: (i32, i32)) -> Drawing {
    let mut spans: Vec<(i32, i32)> =
        lanes.iter().flat_map(|lane| &lane.spans).map(|span| span_pixels(*span, axis_micros)).collect();
    spans.sort_unstable();
    // Merge overlapping faults so that the shading stays uniform.
    let mut reached = TIME_LEFT;
    for (from, until) in spans {
        let from = from.max(reached);
        if from < until {
            canvas.draw(&Rectangle::new([(from, heights.0), (until, heights.1)], FAULT.mix(0.15).filled()))?;
            reached = until;
        }
    }
    Ok(())
}

/// Formats a tick label in seconds, without trailing zeros.
fn seconds_at_axis(seconds: &f64) -> String {
    let text = format!("{seconds:.6}");
    text.trim_end_matches('0').trim_end_matches('.').to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_moment_beyond_the_axis_is_drawn_at_its_end() {
        assert_eq!(time_pixel(0, 100), TIME_LEFT);
        assert_eq!(time_pixel(100, 100), TIME_RIGHT);
        assert_eq!(time_pixel(u64::MAX, 100), TIME_RIGHT);
    }

    #[test]
    fn the_shortest_fault_is_three_pixels_wide_and_stays_within_the_axis() {
        assert_eq!(span_pixels((0, Some(1)), 1_000_000), (TIME_LEFT, TIME_LEFT + 2));
        assert_eq!(span_pixels((500_000, None), 1_000_000), (694, 697));
        assert_eq!(span_pixels((1_000_000, None), 1_000_000), (TIME_RIGHT - 1, TIME_RIGHT));
    }
}
