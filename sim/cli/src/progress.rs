//! Progress bars for long-running commands.
//! They are drawn only on a terminal, never into a pipe or a file, or with `--json`.

use std::io::IsTerminal;
use std::time::Duration;

use indicatif::{ProgressBar, ProgressStyle};

/// A bar of `length` steps, or of unknown length. `template` uses indicatif's syntax.
pub fn bar(is_json: bool, length: Option<u64>, template: &str) -> ProgressBar {
    if is_json || !std::io::stderr().is_terminal() {
        return ProgressBar::hidden();
    }
    let style = ProgressStyle::with_template(template).expect("the template is well-formed");
    length.map_or_else(ProgressBar::no_length, ProgressBar::new).with_style(style)
}

/// A bar of unknown length that keeps moving between updates.
pub(crate) fn spinner(is_json: bool, template: &str) -> ProgressBar {
    let bar = bar(is_json, None, template);
    if !bar.is_hidden() {
        bar.enable_steady_tick(Duration::from_millis(100));
    }
    bar
}

/// A bar for work that learns its length late, and the function that takes its position and length.
pub(crate) fn steps(is_json: bool) -> (ProgressBar, impl Fn(usize, usize)) {
    let bar = bar(is_json, Some(0), "{wide_bar} {pos}/{len}");
    (bar.clone(), move |done, all| {
        bar.set_length(all as u64);
        bar.set_position(done as u64);
    })
}
