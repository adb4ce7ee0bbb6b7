//! A horizontal bar chart with labels and values.
//!
//! ```text
//!   title                                    on a phone, labels go above their bars
//!   name       ▬▬▬▬▬▬ 1.20                   name
//!   long name  ▬▬▬▬▬▬▬▬▬▬▬▬▬▬ 3.14           ▬▬▬▬▬▬ 1.20
//! ```

use plotters::prelude::*;

use super::{LEFT_MIDDLE, RIGHT_MIDDLE, Screen, label, render_for, title, title_height};
use crate::error::ReportError;
use crate::tables::shortened;

/// Pixels from one bar to the next.
const ROW: i32 = 30;
/// Width of the label column.
const NAME: i32 = 220;
/// Width reserved for the value after the longest bar.
const VALUE: i32 = 90;

/// A bar.
pub(crate) struct Bar {
    /// Its label.
    pub(crate) name: String,
    /// Its length; not negative.
    pub(crate) value: f64,
    /// Its colour.
    pub(crate) colour: RGBColor,
}

/// Renders a horizontal bar chart as SVG.
pub(crate) fn bar_chart(
    picture: &'static str,
    named: &str,
    bars: &[Bar],
    screen: Screen,
) -> Result<String, ReportError> {
    let top = title_height(named, screen) + 8;
    let (left, above) = match screen {
        Screen::Desk => (NAME, 0),
        Screen::Phone => (16, 18),
    };
    let row_height = ROW + above;
    let height = top + row_height * bars.len().max(1) as i32 + 10;
    let most = bars.iter().map(|bar| bar.value).fold(f64::MIN_POSITIVE, f64::max);
    render_for(picture, (screen, height as u32), |canvas| {
        title(canvas, named, screen)?;
        for (row, bar) in (0..).zip(bars) {
            let middle = top + row_height * row + above + ROW / 2;
            let length = (f64::from(screen.width() as i32 - left - VALUE) * bar.value / most) as i32;
            match screen {
                Screen::Desk => label(canvas, &shortened(&bar.name, 28), (left - 10, middle), RIGHT_MIDDLE)?,
                Screen::Phone => label(canvas, &shortened(&bar.name, 50), (left, middle - ROW / 2 - 4), LEFT_MIDDLE)?,
            }
            let corners = [(left, middle - 9), (left + length.max(1), middle + 9)];
            canvas.draw(&Rectangle::new(corners, bar.colour.filled()))?;
            label(canvas, &format!("{:.2}", bar.value), (left + length + 8, middle), LEFT_MIDDLE)?;
        }
        Ok(())
    })
}
