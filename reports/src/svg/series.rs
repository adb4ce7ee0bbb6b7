//! Line charts with one series, or with a few named ones.
//!
//! ```text
//!   title
//!    y axis │        ___---
//!           │  __---/
//!           └───────────────
//!                x axis
//! ```

use plotters::coord::types::RangedCoordf64;
use plotters::prelude::*;

use super::legend::{self, Mark};
use super::{AXIS_FOOT, AXIS_ROOM, Canvas, Drawing, FAINT, INK, Screen, render_for, title, title_height};
use crate::error::ReportError;
use crate::numbers::count_short;

const HEIGHT: u32 = 340;
const LINE: RGBColor = RGBColor(0x00, 0x72, 0xB2);

/// The labels and target screen of a line chart.
pub(crate) struct Chart<'c> {
    /// The file name, for error messages.
    pub(crate) picture: &'static str,
    /// The chart's title.
    pub(crate) title: &'c str,
    /// Label of the x axis, with its unit.
    pub(crate) flat: &'c str,
    /// Label of the y axis, with its unit.
    pub(crate) upright: &'c str,
    /// The target screen size.
    pub(crate) screen: Screen,
}

/// Renders a line chart as SVG. The points must be sorted by x and non-negative. Both axes start at 0.
pub(crate) fn line_chart(chart: &Chart<'_>, points: &[(f64, f64)]) -> Result<String, ReportError> {
    render_for(chart.picture, (chart.screen, HEIGHT), |canvas| draw(canvas, chart, points))
}

fn draw(canvas: &Canvas<'_>, named: &Chart<'_>, points: &[(f64, f64)]) -> Drawing {
    title(canvas, named.title, named.screen)?;
    let right = points.last().map_or(1.0, |point| point.0).max(f64::MIN_POSITIVE);
    let top = points.iter().fold(0.0_f64, |top, point| top.max(point.1)).max(1.0) * 1.08;
    let begins = title_height(named.title, named.screen) + 2;
    let area = canvas.clone().shrink((0, begins), (named.screen.width(), HEIGHT - begins as u32));
    let mut chart = plane(&area, (right, top), (named.flat, named.upright))?;
    if points.len() < 60 {
        chart.draw_series(points.iter().map(|point| Circle::new(*point, 2, LINE.filled())))?;
    }
    chart.draw_series([PathElement::new(points.to_vec(), LINE.stroke_width(2))])?;
    Ok(())
}

/// A line with more points than this has a marker on only some.
const MARKED_POINTS_MAX: usize = 16;

/// Like [`line_chart`], for up to four named series. Each has its own colour and marker.
pub(crate) fn lines_chart(named: &Chart<'_>, lines: &[(&str, Vec<(f64, f64)>)]) -> Result<String, ReportError> {
    let colours = [LINE, RGBColor(0x00, 0x9E, 0x73), RGBColor(0xE6, 0x9F, 0x00), RGBColor(0xD5, 0x5E, 0x00)];
    render_for(named.picture, (named.screen, HEIGHT), |canvas| {
        title(canvas, named.title, named.screen)?;
        let width = named.screen.width();
        let below_title = title_height(named.title, named.screen);
        let entries: Vec<_> = lines
            .iter()
            .enumerate()
            .map(|(place, (name, _))| (Mark::Line(place), colours[place], name.to_string()))
            .collect();
        legend::draw_between(canvas, &entries, (20, width as i32), below_title + 10)?;
        let begins = below_title + 40;
        let area = canvas.clone().shrink((0, begins), (width, HEIGHT - begins as u32));
        let points = lines.iter().flat_map(|(_, points)| points);
        let (right, top) = points.fold((0.1_f64, 1.0_f64), |(right, top), (x, y)| (right.max(*x), top.max(*y)));
        let mut chart = plane(&area, (right, top * 1.08), (named.flat, named.upright))?;
        for (place, (_, points)) in lines.iter().enumerate() {
            chart.draw_series([PathElement::new(points.clone(), colours[place].stroke_width(2))])?;
            let (first, step) = if points.len() <= MARKED_POINTS_MAX { (0, 1) } else { (2 * place, 8) };
            for point in points.iter().skip(first).step_by(step) {
                legend::draw_point(canvas, place, colours[place], chart.backend_coord(point))?;
            }
        }
        Ok(())
    })
}

/// An empty chart whose axes start at 0.
pub(super) type Plane<'a, 'b> = ChartContext<'a, SVGBackend<'b>, Cartesian2d<RangedCoordf64, RangedCoordf64>>;

/// Draws the axes. `ends` and `names` are (x, y) pairs.
pub(super) fn plane<'a, 'b>(
    area: &'a Canvas<'b>,
    ends: (f64, f64),
    names: (&str, &str),
) -> Result<Plane<'a, 'b>, DrawingAreaErrorKind<std::io::Error>> {
    let mut chart = ChartBuilder::on(area)
        .margin_left(10)
        .margin_right(40)
        .margin_top(10)
        .set_label_area_size(LabelAreaPosition::Left, AXIS_ROOM)
        .set_label_area_size(LabelAreaPosition::Bottom, AXIS_FOOT)
        .build_cartesian_2d(0.0..ends.0, 0.0..ends.1)?;
    chart
        .configure_mesh()
        .disable_x_mesh()
        .light_line_style(TRANSPARENT)
        .bold_line_style(FAINT)
        .axis_style(INK)
        .label_style(("sans-serif", 13).into_font().color(&INK))
        .axis_desc_style(("sans-serif", 14).into_font().color(&INK))
        .x_desc(names.0)
        .y_desc(names.1)
        .x_label_formatter(&|value| at_axis(*value))
        .y_label_formatter(&|value| at_axis(*value))
        .y_labels(6)
        .draw()?;
    Ok(chart)
}

/// Formats a tick label: an integer, or up to two decimals below 10.
fn at_axis(value: f64) -> String {
    if value.abs() >= 10.0 || (value - value.round()).abs() < 1e-9 {
        return count_short(value.round().max(0.0) as u64);
    }
    format!("{value:.2}").trim_end_matches('0').trim_end_matches('.').to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_at_an_axis_are_short() {
        assert_eq!([0.0, 0.5, 2.25, 12.4, 1_500.0].map(at_axis), ["0", "0.5", "2.25", "12", "1,500"]);
    }
}
