//! A bar chart of throughput ratios, as SVG.
//!
//! The scale is logarithmic, so that twice as fast and half as fast have bars of one length. `cargo group-peers` shares this file.

use std::io;
use std::path::Path;

use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};

const ROW_PIXELS: i32 = 18;
const COLUMN_PIXELS: usize = 80;
const WIDTH: i32 = 720;

/// Where a ratio of 1 is drawn, and the length of a factor of 2.
const EVEN: i32 = 420;
const DOUBLING: f64 = 55.0;

/// One ratio, with up to three columns of labels.
pub(crate) struct Bar {
    pub(crate) labels: Vec<String>,
    pub(crate) ratio: f64,
}

/// Writes the chart to `file`.
pub(crate) fn draw(title: &str, bars: &[Bar], file: &Path) -> Result<(), DrawingAreaErrorKind<io::Error>> {
    let height = ROW_PIXELS * (bars.len() as i32 + 3);
    let area = SVGBackend::new(file, (WIDTH as u32, height as u32)).into_drawing_area();
    let text = |side| TextStyle::from(("sans-serif", 15)).pos(Pos::new(side, VPos::Center));
    area.fill(&WHITE)?;
    area.draw_text(&format!("{title} (log scale)"), &text(HPos::Left), (10, ROW_PIXELS))?;
    for (Bar { labels, ratio }, line) in bars.iter().zip(2..) {
        let (y, end) = (ROW_PIXELS * line + ROW_PIXELS / 2, EVEN + (ratio.log2().clamp(-2.5, 4.5) * DOUBLING) as i32);
        let (colour, side, gap) =
            if *ratio < 1.0 { (RGBColor(213, 94, 0), HPos::Right, -5) } else { (RGBColor(0, 114, 178), HPos::Left, 5) };
        for (label, x) in labels.iter().zip((10..).step_by(COLUMN_PIXELS)) {
            area.draw_text(label, &text(HPos::Left), (x, y))?;
        }
        area.draw(&Rectangle::new([(EVEN.min(end), y - 6), (EVEN.max(end), y + 6)], colour.filled()))?;
        area.draw_text(&format!("{ratio:.2}"), &text(side), (end + gap, y))?;
    }
    area.draw(&PathElement::new([(EVEN, 2 * ROW_PIXELS), (EVEN, height - ROW_PIXELS)], BLACK))?;
    area.present()
}
