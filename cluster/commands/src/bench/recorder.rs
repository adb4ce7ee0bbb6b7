//! Records a benchmark's history as Jepsen-style JSON lines, two per operation, so that the simulator's checkers can also check real nodes.
//!
//! ```text
//!   {"type":"invoke","process":3,"f":"write","key":"k","value":"v","time_micros":123,"node":"n1", ...}
//!   {"type":"ok" | "fail" | "info", ...}
//! ```

use std::path::Path;
use std::time::Duration;

use serde_json::json;
use stormglass_node::coordinator::Level;
use stormglass_node::outcome::Error;
use stormglass_node::world::NodeId;

use super::line_file::LineFile;
use crate::error::Failed;

/// Writes the history.
pub(super) struct Recorder {
    file: LineFile,
}

/// The fields shared by an operation's two lines.
pub(super) struct Event {
    pub(super) process: u64,
    pub(super) kind: Kind,
    pub(super) key: String,
    pub(super) node: NodeId,
    pub(super) level: Level,
}

/// The kind of operation.
#[derive(Debug, Clone, Copy)]
pub(super) enum Kind {
    Read,
    Write,
}

impl Recorder {
    pub(super) fn create(path: &Path) -> Result<Self, Failed> {
        Ok(Self { file: LineFile::create(path)? })
    }

    pub(super) fn invoked(&self, event: &Event, value: Option<&str>, at: Duration) -> Result<(), Failed> {
        self.line(event, "invoke", value, None, at)
    }

    pub(super) fn completed(
        &self,
        event: &Event,
        value: Option<&str>,
        result: &Result<(), Error>,
        at: Duration,
    ) -> Result<(), Failed> {
        let (kind, error) = match result {
            Ok(()) => ("ok", None),
            Err(failure) if failure.is_unknown() => ("info", Some(failure.message.as_str())),
            Err(failure) => ("fail", Some(failure.message.as_str())),
        };
        self.line(event, kind, value, error, at)
    }

    fn line(
        &self,
        event: &Event,
        kind: &str,
        value: Option<&str>,
        error: Option<&str>,
        at: Duration,
    ) -> Result<(), Failed> {
        let function = match event.kind {
            Kind::Read => "read",
            Kind::Write => "write",
        };
        let line = json!({
            "type": kind, "process": event.process, "f": function, "key": event.key, "value": value,
            "time_micros": u64::try_from(at.as_micros()).unwrap_or(u64::MAX), "node": event.node.to_string(),
            "consistency": event.level.to_string(), "error": error,
        });
        self.file.append(line.to_string())
    }
}
