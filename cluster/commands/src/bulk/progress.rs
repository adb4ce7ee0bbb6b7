//! Progress and notices of a long transfer, on standard error.
//! A terminal gets a bar. Anything else gets a line every few seconds, which is JSON with `--json`.

use std::io::{self, IsTerminal};
use std::time::{Duration, Instant};

use indicatif::{ProgressBar, ProgressStyle};
use serde_json::json;
use tokio::signal::unix::{SignalKind, signal};

use crate::error::Failed;
use crate::output::{counted, say};

const LINE_INTERVAL: Duration = Duration::from_secs(5);

pub(super) struct Progress {
    bar: ProgressBar,
    json: bool,
    last_line: Instant,
    started: Instant,
}

impl Progress {
    /// `bytes` is the size of the input, if it is known.
    pub(super) fn new(bytes: Option<u64>, json: bool) -> Self {
        let bar = if json || !io::stderr().is_terminal() { ProgressBar::hidden() } else { ProgressBar::no_length() };
        let template = if bytes.is_some() { "{msg} {wide_bar} {percent}%, {eta} left" } else { "{msg}, {elapsed}" };
        bar.set_style(ProgressStyle::with_template(template).expect("the template is fixed"));
        bytes.into_iter().for_each(|bytes| bar.set_length(bytes));
        Self { bar, json, last_line: Instant::now(), started: Instant::now() }
    }

    pub(super) fn advance(&mut self, rows: u64, bytes: u64) {
        let text = counted(rows, "row", "rows");
        self.bar.set_position(bytes);
        if !self.bar.is_hidden() {
            self.bar.set_message(text);
        } else if self.last_line.elapsed() >= LINE_INTERVAL {
            self.last_line = Instant::now();
            let percent = self.bar.length().map(|length| 100.min(bytes * 100 / length.max(1)));
            say(&match percent {
                _ if self.json => json!({ "rows": rows, "percent": percent }).to_string(),
                Some(percent) => format!("stormglass: {text} so far ({percent}%)"),
                None => format!("stormglass: {text} so far"),
            });
        }
    }

    pub(super) fn seconds(&self) -> f64 {
        (self.started.elapsed().as_secs_f64() * 1_000.0).round() / 1_000.0
    }

    /// Runs `print` with the bar out of the way.
    pub(super) fn suspend(&self, print: impl FnOnce()) {
        self.bar.suspend(print);
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

pub(super) fn notice(text: &str, json: bool) {
    say(&if json { json!({ "notice": text }).to_string() } else { format!("stormglass: {text}") });
}

/// Runs `work` until it ends, or until SIGINT or SIGTERM arrives.
pub(super) async fn interruptible<T>(work: impl Future<Output = Result<T, Failed>>) -> Result<T, Failed> {
    let listen = |kind| signal(kind).map_err(|error| Failed::environment(format!("cannot handle signals: {error}")));
    let mut interrupt = listen(SignalKind::interrupt())?;
    let mut terminate = listen(SignalKind::terminate())?;
    tokio::select! {
        biased;
        _ = interrupt.recv() => Err(Failed::environment("interrupted by SIGINT")),
        _ = terminate.recv() => Err(Failed::environment("interrupted by SIGTERM")),
        result = work => result,
    }
}
