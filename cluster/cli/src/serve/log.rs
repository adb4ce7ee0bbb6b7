//! The log of `serve`, on standard error.
//!
//! ```text
//!   2026-05-04T03:02:01.000Z INFO stormglass: n1 serves on 127.0.0.1:7101, ...
//!   {"level":"INFO","message":"n1 serves on 127.0.0.1:7101, ...","time":"2026-05-04T03:02:01.000Z"}      with --json
//!
//!   any task ─▶ queue ─▶ one thread ─▶ standard error
//! ```
//!
//! A dedicated thread writes the log, so a slow or closed reader or a full disk neither blocks requests nor stops the node. Lines are
//! dropped when the queue is full, and a later line reports how many.

use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::{Duration, SystemTime};

use serde_json::json;

use crate::output::harmless;

/// Queue capacity, in lines.
const WAITING_MAX: usize = 1_024;

/// How long the process waits for queued lines when it exits.
const LAST_WORDS: Duration = Duration::from_millis(500);

#[derive(Debug, Clone, Copy)]
enum Level {
    Info,
    Warn,
    Error,
}

enum Entry {
    Line(String),
    /// Signals that all earlier entries have been written.
    Flushed(SyncSender<()>),
}

/// A handle to the log. Clones write to the same one.
#[derive(Clone)]
pub(crate) struct Log {
    queue: SyncSender<Entry>,
    lost: Arc<AtomicU64>,
    json: bool,
}

impl Log {
    /// Starts the writer thread.
    pub(crate) fn start(json: bool) -> io::Result<Self> {
        let (queue, entries) = sync_channel(WAITING_MAX);
        let log = Self { queue, lost: Arc::default(), json };
        let lost = log.lost.clone();
        std::thread::Builder::new().name("log".to_string()).spawn(move || write(&entries, &lost, json))?;
        Ok(log)
    }

    /// Logs a routine event.
    pub(crate) fn info(&self, message: &str) {
        self.add(Level::Info, message);
    }

    /// Logs something that an operator should investigate.
    pub(crate) fn warn(&self, message: &str) {
        self.add(Level::Warn, message);
    }

    /// Logs something that an operator must fix.
    pub(crate) fn error(&self, message: &str) {
        self.add(Level::Error, message);
    }

    fn add(&self, level: Level, message: &str) {
        if self.queue.try_send(Entry::Line(line(level, message, self.json))).is_err() {
            self.lost.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Waits up to `LAST_WORDS` for queued lines to be written.
    pub(crate) fn flush(&self) {
        let (done, flushed) = sync_channel(1);
        if self.queue.try_send(Entry::Flushed(done)).is_ok() {
            // Give up if the reader is stalled.
            let _ = flushed.recv_timeout(LAST_WORDS);
        }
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
            put(&line(Level::Warn, &format!("{lost} lines of this log are missing: its reader is too slow"), json));
        }
    }
}

/// Ignores write errors: there is nowhere to report them.
fn put(line: &str) {
    let _ = io::stderr().lock().write_all(line.as_bytes());
}

/// Formats one entry, including the newline.
fn line(level: Level, message: &str, json: bool) -> String {
    let time = humantime::format_rfc3339_millis(SystemTime::now());
    let level = match level {
        Level::Info => "INFO",
        Level::Warn => "WARN",
        Level::Error => "ERROR",
    };
    if json {
        return format!("{}\n", json!({ "time": time.to_string(), "level": level, "message": message }));
    }
    let message = harmless(message).replace('\n', "\\n");
    format!("{time} {level} stormglass: {message}\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_is_one_line_with_time_level_and_reason() {
        let text = line(Level::Error, "two\nlines \x1b[2J", false);
        let (time, rest) = text.split_once(' ').unwrap();
        assert!(humantime::parse_rfc3339(time).is_ok(), "{text}");
        assert_eq!(rest, "ERROR stormglass: two\\nlines \\u001b[2J\n");
        let json: serde_json::Value = serde_json::from_str(&line(Level::Warn, "a\nb", true)).unwrap();
        assert_eq!((&json["level"], &json["message"]), (&"WARN".into(), &"a\nb".into()));
    }
}
