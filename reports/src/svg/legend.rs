//! Chart legends: a row of markers with their labels, outside the plot area.
//!
//! ```text
//!   ■ ok   ■ unknown   ■ fail   ▬ fault   ◆ anomaly   ─●─ read
//! ```
//!
//! The charts use the same markers, so a series can be identified by shape as well as by colour.

use plotters::prelude::*;

use super::{Canvas, Drawing, LEFT_MIDDLE, TIME_LEFT, TIME_RIGHT, label};

/// Row height and estimated character width, in pixels.
const ROW: i32 = 20;
const LETTER: i32 = 7;

/// A marker style.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mark {
    /// A filled square.
    Area,
    /// A horizontal bar.
    Bar,
    /// A diamond.
    Diamond,
    /// A line with points of the `n`th shape.
    Line(usize),
}

/// Draws the entries from `TIME_LEFT`, centred vertically on `y` and wrapping if needed.
pub(super) fn draw(canvas: &Canvas<'_>, entries: &[(Mark, RGBColor, String)], y: i32) -> Drawing {
    draw_between(canvas, entries, (TIME_LEFT, TIME_RIGHT), y)
}

/// Like `draw`, between the given edges.
pub(super) fn draw_between(
    canvas: &Canvas<'_>,
    entries: &[(Mark, RGBColor, String)],
    (left, right): (i32, i32),
    y: i32,
) -> Drawing {
    let (mut x, mut y) = (left, y);
    for (mark, colour, meaning) in entries {
        let width = 44 + LETTER * meaning.chars().count() as i32;
        if x > left && x + width > right {
            (x, y) = (left, y + ROW);
        }
        draw_mark(canvas, *mark, *colour, (x + 10, y))?;
        label(canvas, meaning, (x + 24, y), LEFT_MIDDLE)?;
        x += width;
    }
    Ok(())
}

/// Draws one mark centred on a point.
pub(super) fn draw_mark(canvas: &Canvas<'_>, mark: Mark, colour: RGBColor, (x, y): (i32, i32)) -> Drawing {
    match mark {
        Mark::Area => canvas.draw(&Rectangle::new([(x - 6, y - 6), (x + 6, y + 6)], colour.filled())),
        Mark::Bar => canvas.draw(&Rectangle::new([(x - 9, y - 4), (x + 9, y + 4)], colour.filled())),
        Mark::Diamond => canvas.draw(&Polygon::new([(x, y - 6), (x + 5, y), (x, y + 6), (x - 5, y)], colour.filled())),
        Mark::Line(shape) => {
            canvas.draw(&PathElement::new([(x - 10, y), (x + 10, y)], colour.stroke_width(2)))?;
            draw_point(canvas, shape, colour, (x, y))
        }
    }
}

/// Draws a point of one of four shapes.
pub(super) fn draw_point(canvas: &Canvas<'_>, shape: usize, colour: RGBColor, (x, y): (i32, i32)) -> Drawing {
    match shape % 4 {
        0 => canvas.draw(&Circle::new((x, y), 4, colour.filled())),
        1 => canvas.draw(&Rectangle::new([(x - 4, y - 4), (x + 4, y + 4)], colour.filled())),
        2 => canvas.draw(&Polygon::new([(x, y - 5), (x + 5, y + 4), (x - 5, y + 4)], colour.filled())),
        _ => canvas.draw(&Cross::new((x, y), 4, colour.stroke_width(2))),
    }
}
