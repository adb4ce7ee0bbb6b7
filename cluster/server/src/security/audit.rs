//! The audit log: administrative actions and denials, in the node's log or as JSON lines in a file.
//!
//! ```text
//!   {"action":"drop_keyspace","denied":false,"outcome":"ok","principal":"root","target":"orders","time":"2026-05-04T03:02:01.000Z"}
//! ```
//!
//! Denials are limited in rate, so that a flood can neither fill the disk nor displace the record of an action. The file is opened for
//! each batch, so it can be rotated by renaming. An entry that cannot be written goes to the node's log.

use std::fs::{File, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::time::{Duration, Instant, SystemTime};

use parking_lot::Mutex;
use serde_json::json;
use stormglass_node::access::AuditEvent;

/// At most this many denials are recorded in each period. The next one that is recorded counts those omitted.
const DENIALS_MAX: u64 = 100;
const PERIOD: Duration = Duration::from_secs(10);

const QUEUE_LINES: usize = 4_096;
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

enum Entry {
    Line(String),
    Flushed(SyncSender<()>),
}

/// See the module. Clones write to the same log.
#[derive(Clone)]
pub struct AuditLog {
    file: Option<SyncSender<Entry>>,
    /// The start of the period, and the denials since.
    denials: Arc<Mutex<(Instant, u64)>>,
}

impl AuditLog {
    /// Opens the file, if one is given, and starts the thread that writes it.
    ///
    /// # Errors
    ///
    /// The file cannot be opened.
    pub fn start(file: Option<PathBuf>) -> io::Result<Self> {
        let start = |path: PathBuf| {
            open(&path)?;
            let (queue, entries) = sync_channel(QUEUE_LINES);
            std::thread::Builder::new().name("audit".into()).spawn(move || write(&path, &entries)).map(|_| queue)
        };
        Ok(Self { file: file.map(start).transpose()?, denials: Arc::new(Mutex::new((Instant::now(), 0))) })
    }

    /// Waits briefly for the recorded entries to be written.
    pub fn flush(&self) {
        let (done, flushed) = sync_channel(1);
        if self.file.as_ref().is_some_and(|queue| queue.try_send(Entry::Flushed(done)).is_ok()) {
            // A hung disk must not keep the process from ending.
            let _ = flushed.recv_timeout(FLUSH_TIMEOUT);
        }
    }

    pub(crate) fn record(&self, event: &AuditEvent) {
        let AuditEvent { principal, action, target, outcome, is_denied, address, .. } = event;
        let Some(omitted) = (if *is_denied { self.count_denial() } else { Some(0) }) else { return };
        let time = humantime::format_rfc3339_millis(SystemTime::now()).to_string();
        let mut line = json!({
            "time": time, "principal": principal, "action": action, "target": target, "outcome": outcome, "denied": is_denied,
        });
        if let Some(address) = address {
            line["address"] = address.to_string().into();
        }
        if omitted > 0 {
            line["denials_omitted"] = omitted.into();
        }
        if self.file.as_ref().is_none_or(|queue| queue.try_send(Entry::Line(line.to_string())).is_err()) {
            tracing::info!("audit: {line}");
        }
    }

    /// `None` if this denial is omitted; otherwise how many were before it.
    fn count_denial(&self) -> Option<u64> {
        let mut denials = self.denials.lock();
        if denials.0.elapsed() >= PERIOD {
            return Some(std::mem::replace(&mut *denials, (Instant::now(), 1)).1.saturating_sub(DENIALS_MAX));
        }
        denials.1 += 1;
        (denials.1 <= DENIALS_MAX).then_some(0)
    }
}

fn open(path: &Path) -> io::Result<File> {
    OpenOptions::new().append(true).create(true).mode(0o600).open(path)
}

fn write(path: &Path, entries: &Receiver<Entry>) {
    while let Ok(first) = entries.recv() {
        let (mut text, mut waiting) = (String::new(), Vec::new());
        for entry in [first].into_iter().chain(entries.try_iter().take(QUEUE_LINES)) {
            match entry {
                Entry::Line(line) => text += &(line + "\n"),
                Entry::Flushed(done) => waiting.push(done),
            }
        }
        let written = open(path).and_then(|mut file| file.write_all(text.as_bytes()).map(|()| file));
        match written {
            // A pipe or a terminal cannot be synced.
            Ok(file) => drop(file.sync_data()),
            Err(error) => {
                tracing::error!("cannot write the audit log {}: {error}", path.display());
                text.lines().for_each(|line| tracing::info!("audit: {line}"));
            }
        }
        waiting.into_iter().for_each(|done| _ = done.send(()));
    }
}
