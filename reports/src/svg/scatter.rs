//! A scatter plot that highlights the Pareto-optimal points and the current setting.
//!
//! ```text
//!    y axis │ ●            ● Pareto-optimal    · others    ◆ current
//!           │  ╲  ·  ·
//!           │   ●───●  ◆
//!           └───────────────
//!                x axis
//! ```

use plotters::prelude::*;

use super::legend::{self, Mark};
use super::series::plane;
use super::{Screen, TIME_LEFT, TIME_RIGHT, render_for, title, title_height};
use crate::error::ReportError;

const HEIGHT: u32 = 460;
const BEST: RGBColor = RGBColor(0x00, 0x72, 0xB2);
const OTHER: RGBColor = RGBColor(0xAA, 0xAA, 0xAA);
const HERE: RGBColor = RGBColor(0xD5, 0x5E, 0x00);

/// A point.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Spot {
    /// Its coordinates.
    pub(crate) at: (f64, f64),
    /// Whether it is Pareto-optimal.
    pub(crate) is_best: bool,
}

/// The labels, current point and target screen of a scatter plot.
pub(crate) struct Scatter<'s> {
    /// The file name, for error messages.
    pub(crate) picture: &'static str,
    /// The chart's title.
    pub(crate) title: &'s str,
    /// Labels of the x and y axes.
    pub(crate) axes: (&'s str, &'s str),
    /// The point of the current setting.
    pub(crate) here: (f64, f64),
    /// The target screen size.
    pub(crate) screen: Screen,
}

/// Draws the points, none of which is negative, as SVG.
pub(crate) fn scatter_chart(scatter: &Scatter<'_>, spots: &[Spot]) -> Result<String, ReportError> {
    let Scatter { screen, .. } = *scatter;
    let below_title = title_height(scatter.title, screen) + 6;
    let (edges, legend_height) = match screen {
        Screen::Desk => ((TIME_LEFT, TIME_RIGHT), 22),
        Screen::Phone => ((16, screen.width() as i32), 62),
    };
    let top = below_title + legend_height;
    render_for(scatter.picture, (screen, HEIGHT), |canvas| {
        title(canvas, scatter.title, screen)?;
        let entries =
            [(Mark::Line(0), BEST, "Pareto-optimal"), (Mark::Area, OTHER, "others"), (Mark::Diamond, HERE, "current")];
        let entries = entries.map(|(mark, colour, text)| (mark, colour, text.to_string()));
        legend::draw_between(canvas, &entries, edges, below_title)?;
        let all = || spots.iter().map(|spot| spot.at).chain([scatter.here]);
        let right = all().map(|at| at.0).fold(1.0, f64::max) * 1.05;
        let highest = all().map(|at| at.1).fold(1.0, f64::max) * 1.08;
        let area = canvas.clone().shrink((0, top), (screen.width(), HEIGHT - top as u32));
        let mut chart = plane(&area, (right, highest), scatter.axes)?;
        let (best, others): (Vec<&Spot>, Vec<&Spot>) = spots.iter().partition(|spot| spot.is_best);
        chart.draw_series(others.iter().map(|spot| Circle::new(spot.at, 4, OTHER.filled())))?;
        chart.draw_series(best.iter().map(|spot| Circle::new(spot.at, 5, BEST.filled())))?;
        let (x, y) = chart.backend_coord(&scatter.here);
        canvas.draw(&Polygon::new([(x, y - 8), (x + 7, y), (x, y + 8), (x - 7, y)], HERE.filled()))
    })
}
