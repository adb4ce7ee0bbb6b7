//! The log of `serve`, on standard error.
//!
//! ```text
//!   2026-05-04T03:02:01.000Z INFO stormglass: n1 serves on 127.0.0.1:7101, ...
//!   {"level":"INFO","message":"n1 serves on 127.0.0.1:7101, ...","time":"2026-05-04T03:02:01.000Z"}      with --json
//!
//!   `tracing` event of a `stormglass*` target ─▶ queue ─▶ one thread ─▶ standard error
//! ```
//!
//! A dedicated thread writes the log, so a slow or closed reader or a full disk neither blocks requests nor stops the node. Lines are
//! dropped when the queue is full, and a later line reports how many.

use std::fmt;
use std::io::{self, Write};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime};

use serde_json::{Map, Value};
use tracing::field::{Field, Visit};
use tracing::level_filters::LevelFilter;
use tracing::{Event, Level, Metadata, Subscriber};
use tracing_subscriber::layer::{Context, Layer, SubscriberExt};

use crate::output::harmless;

/// Queue capacity, in lines.
const QUEUE_LINES: usize = 1_024;

/// How long the process waits for queued lines when it exits.
const FLUSH_TIMEOUT: Duration = Duration::from_millis(500);

/// The queue of the installed log, for `flush`.
static QUEUE: OnceLock<SyncSender<Entry>> = OnceLock::new();

enum Entry {
    Line(String),
    /// Signals that all earlier entries have been written.
    Flushed(SyncSender<()>),
}

/// The names of the levels, the most severe first.
pub(super) const LEVELS: [&str; 4] = ["error", "warn", "info", "debug"];

pub(super) fn parse_level(name: &str) -> Result<Level, String> {
    let level = name.parse().ok().filter(|_| LEVELS.contains(&name.to_ascii_lowercase().as_str()));
    level.ok_or_else(|| format!("log_level: expected one of {}, got `{name}`", LEVELS.join(", ")))
}

/// Starts the writer thread and makes it the destination of this process's events.
pub(super) fn start(level: Level, json: bool) -> io::Result<()> {
    let (queue, entries) = sync_channel(QUEUE_LINES);
    let layer = QueueLayer { queue: queue.clone(), lost: Arc::default(), level, json };
    let lost = layer.lost.clone();
    std::thread::Builder::new().name("log".to_string()).spawn(move || write(&entries, &lost, json))?;
    tracing::subscriber::set_global_default(tracing_subscriber::registry().with(layer)).map_err(io::Error::other)?;
    QUEUE.get_or_init(|| queue);
    Ok(())
}

/// Waits up to `FLUSH_TIMEOUT` for queued lines to be written.
pub(super) fn flush() {
    let (done, flushed) = sync_channel(1);
    if QUEUE.get().is_some_and(|queue| queue.try_send(Entry::Flushed(done)).is_ok()) {
        // Give up if the reader is stalled.
        let _ = flushed.recv_timeout(FLUSH_TIMEOUT);
    }
}

/// Formats events and queues them without blocking.
struct QueueLayer {
    queue: SyncSender<Entry>,
    lost: Arc<AtomicU64>,
    level: Level,
    json: bool,
}

impl<S: Subscriber> Layer<S> for QueueLayer {
    fn enabled(&self, metadata: &Metadata<'_>, _: Context<'_, S>) -> bool {
        metadata.is_event() && *metadata.level() <= self.level && metadata.target().starts_with("stormglass")
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(LevelFilter::from_level(self.level))
    }

    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        let mut fields = Fields::default();
        event.record(&mut fields);
        if self.queue.try_send(Entry::Line(line(*event.metadata().level(), fields, self.json))).is_err() {
            self.lost.fetch_add(1, Ordering::Relaxed);
        }
    }
}

/// An event's message and its other fields.
#[derive(Default)]
struct Fields {
    message: String,
    extra: Map<String, Value>,
}

impl Fields {
    fn add(&mut self, field: &Field, value: impl Into<Value>) {
        match (field.name(), value.into()) {
            ("message", Value::String(message)) => self.message = message,
            (name, value) => drop(self.extra.insert(name.to_string(), value)),
        }
    }
}

impl Visit for Fields {
    fn record_debug(&mut self, field: &Field, value: &dyn fmt::Debug) {
        self.add(field, format!("{value:?}"));
    }

    fn record_str(&mut self, field: &Field, value: &str) {
        self.add(field, value);
    }

    fn record_u64(&mut self, field: &Field, value: u64) {
        self.add(field, value);
    }

    fn record_i64(&mut self, field: &Field, value: i64) {
        self.add(field, value);
    }

    fn record_bool(&mut self, field: &Field, value: bool) {
        self.add(field, value);
    }
}

fn write(entries: &Receiver<Entry>, lost: &AtomicU64, json: bool) {
    while let Ok(entry) = entries.recv() {
        match entry {
            Entry::Line(line) => put(&line),
            Entry::Flushed(done) => drop(done.send(())),
        }
        let lost = lost.swap(0, Ordering::Relaxed);
        if lost > 0 {
            let message = format!("dropped {lost} log lines: the reader is too slow");
            put(&line(Level::WARN, Fields { message, ..Fields::default() }, json));
        }
    }
}

/// Ignores write errors: there is nowhere to report them.
fn put(line: &str) {
    let _ = io::stderr().lock().write_all(line.as_bytes());
}

/// Formats one entry, including the newline.
fn line(level: Level, Fields { mut message, mut extra }: Fields, json: bool) -> String {
    let time = humantime::format_rfc3339_millis(SystemTime::now());
    if json {
        for (name, value) in [("time", time.to_string()), ("level", level.to_string()), ("message", message)] {
            extra.insert(name.to_string(), value.into());
        }
        return format!("{}\n", Value::Object(extra));
    }
    for (name, value) in extra {
        message += &format!(" {name}={}", value.as_str().map_or_else(|| value.to_string(), str::to_string));
    }
    let message = harmless(&message).replace('\n', "\\n");
    format!("{time} {level} stormglass: {message}\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The lines that fit in a queue of two, and the number dropped.
    fn logged(json: bool, events: impl FnOnce()) -> (Vec<String>, u64) {
        let (queue, entries) = sync_channel(2);
        let lost = Arc::<AtomicU64>::default();
        let layer = QueueLayer { queue, lost: lost.clone(), level: Level::INFO, json };
        tracing::subscriber::with_default(tracing_subscriber::registry().with(layer), events);
        let lines =
            entries.try_iter().filter_map(|entry| if let Entry::Line(line) = entry { Some(line) } else { None });
        (lines.collect(), lost.load(Ordering::Relaxed))
    }

    #[test]
    fn an_event_is_one_line_with_time_level_message_and_fields() {
        let (lines, _) = logged(false, || tracing::error!(node = "n1", "two\nlines \x1b[2J"));
        let (time, rest) = lines[0].split_once(' ').unwrap();
        assert!(humantime::parse_rfc3339(time).is_ok(), "{lines:?}");
        assert_eq!(rest, "ERROR stormglass: two\\nlines \\u001b[2J node=n1\n");
        let (lines, _) = logged(true, || tracing::warn!(term = 7_u64, level = 0, "a\nb"));
        let json: Value = serde_json::from_str(&lines[0]).unwrap();
        assert_eq!((&json["level"], &json["message"], &json["term"]), (&"WARN".into(), &"a\nb".into(), &7.into()));
    }

    #[test]
    fn foreign_and_debug_events_are_ignored_and_a_full_queue_counts_dropped_lines() {
        let (lines, lost) = logged(false, || {
            tracing::warn!(target: "hyper", "foreign");
            tracing::debug!("detail");
            (0..5).for_each(|number| tracing::info!(target: "stormglass_node::metadata", "event {number}"));
        });
        assert!(lines[0].ends_with(" INFO stormglass: event 0\n"), "{lines:?}");
        assert_eq!((lines.len(), lost), (2, 3));
    }
}
