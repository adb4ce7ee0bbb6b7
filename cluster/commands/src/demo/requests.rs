//! One read or write through one node, with the details that the page displays.
//!
//! ```text
//!   n1, key, ONE ─▶ n1's own port ─▶ Client ─▶ v1 + the replicas that answered ─▶ ledger: v2 was acknowledged ─▶ "v1, stale"
//! ```
//!
//! There are no retries and no session guarantees, so reads at ONE can go back in time. Showing that is the purpose.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use bytes::Bytes;
use parking_lot::Mutex;
use serde::Serialize;
use stormglass_node::client::{Client, Detailed, Written};
use stormglass_node::coordinator::{ConsistencyReport, FailureKind, Level};
use stormglass_node::outcome::{Error, ErrorCode};
use stormglass_node::world::NodeId;
use stormglass_server::render::readable;

use super::ledger::{Acknowledged, Ledger, Verdict, judge};

/// How long a request may take.
const TIMEOUT: Duration = Duration::from_secs(1);

/// How much of a value is shown.
const SHOWN_MOST: usize = 400;

/// How a request ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Outcome {
    /// Read, or acknowledged.
    Done,
    /// Not read, or certainly not written.
    Refused,
    /// A write that may have been applied.
    Unknown,
    /// The node did not respond.
    Unreachable,
}

/// A request.
#[derive(Debug, Clone)]
pub(super) struct Asked {
    pub(super) node: NodeId,
    pub(super) key: Bytes,
    /// The value to write; `None` for a read.
    pub(super) value: Option<Bytes>,
    pub(super) level: Level,
}

impl Asked {
    /// A read at QUORUM.
    pub(super) fn read(node: NodeId, key: &'static str) -> Self {
        Self { node, key: Bytes::from_static(key.as_bytes()), value: None, level: Level::Quorum }
    }
}

/// The result of a request.
#[derive(Debug, Clone, Serialize)]
pub(super) struct Answer {
    node: NodeId,
    key: String,
    level: String,
    is_write: bool,
    pub(super) outcome: Outcome,
    /// What was read or written; `None` when the key has no value.
    pub(super) value: Option<String>,
    /// A newer write had been acknowledged before this read began.
    pub(super) is_stale: bool,
    /// That write's value.
    latest: Option<String>,
    /// Why it was refused.
    reason: Option<String>,
    /// How many replicas the level needs.
    needed: usize,
    /// Every replica contacted, and whether it had responded in time.
    pub(super) replicas: BTreeMap<NodeId, bool>,
    took_ms: u64,
}

/// Connects to a node. The request timeout applies, because the node may be paused.
pub(super) async fn connect(address: &str) -> Result<Client, Error> {
    let connected = tokio::time::timeout(TIMEOUT, crate::connection::connect(address)).await;
    let refused = |reason: &str| Error::not_applied(ErrorCode::Timeout, reason);
    match connected {
        Ok(Ok(client)) => Ok(client),
        Ok(Err(failed)) => Err(refused(failed.message())),
        Err(_) => Err(refused("the node accepts connections but does not respond")),
    }
}

/// Sends one request over a new connection.
pub(super) async fn ask_once(address: &str, ledger: &Mutex<Ledger>, asked: &Asked) -> Answer {
    let began = Instant::now();
    match connect(address).await {
        Ok(client) => ask(&client, ledger, asked).await,
        Err(failure) => {
            let outcome = Outcome::Unreachable;
            Answer { outcome, reason: Some(failure.message), ..Answer::new(asked, None, began) }
        }
    }
}

/// Sends a request, and compares the result with the writes acknowledged earlier.
pub(super) async fn ask(client: &Client, ledger: &Mutex<Ledger>, asked: &Asked) -> Answer {
    let ledger = || ledger.lock();
    let began = Instant::now();
    let key = asked.key.clone();
    if let Some(value) = asked.value.clone() {
        let Detailed { result, report, .. } =
            client.put(key, value.clone()).level(asked.level).timeout(TIMEOUT).detailed().await;
        let answer = Answer::new(asked, report.as_ref(), began);
        return match result {
            Ok(Written { version, .. }) => {
                ledger().note(&asked.key, Acknowledged { version, value });
                answer
            }
            Err(failure) => answer.failed(failure),
        };
    }
    let latest = ledger().latest(&key);
    let Detailed { result, report, .. } = client.entry(key).level(asked.level).timeout(TIMEOUT).detailed().await;
    let answer = Answer::new(asked, report.as_ref(), began);
    match result {
        Ok(entry) => {
            let is_stale = judge(entry.version, latest.as_ref()) == Verdict::Stale;
            let latest = latest.filter(|_| is_stale).map(|latest| shown(&latest.value));
            Answer { value: entry.value().map(|value| shown(value)), is_stale, latest, ..answer }
        }
        Err(failure) => answer.failed(failure),
    }
}

impl Answer {
    /// A successful result.
    fn new(asked: &Asked, report: Option<&ConsistencyReport>, began: Instant) -> Self {
        let replicas = report.map(|report| &report.answers).into_iter().flatten();
        Self {
            node: asked.node,
            key: readable(&asked.key),
            level: asked.level.to_string(),
            is_write: asked.value.is_some(),
            outcome: Outcome::Done,
            value: asked.value.as_deref().map(shown),
            is_stale: false,
            latest: None,
            reason: None,
            needed: report.map_or(0, |report| report.required),
            replicas: replicas.map(|(node, answer)| (*node, answer.has_answered())).collect(),
            took_ms: began.elapsed().as_millis() as u64,
        }
    }

    fn failed(self, failure: Error) -> Self {
        let outcome = match failure.kind {
            _ if failure.is_unknown() && self.is_write => Outcome::Unknown,
            // A coordinator that times out reports its replicas, so an empty list means that it never responded.
            FailureKind::Timeout if self.replicas.is_empty() => Outcome::Unreachable,
            _ => Outcome::Refused,
        };
        Self { outcome, reason: Some(failure.message), ..self }
    }
}

fn shown(value: &[u8]) -> String {
    let text = readable(value);
    match text.char_indices().nth(SHOWN_MOST) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_coordinator_that_refuses_is_told_from_one_that_is_silent() {
        let asked = |value: Option<&'static str>| Asked {
            node: NodeId(1),
            key: "a".into(),
            value: value.map(Bytes::from),
            level: Level::Quorum,
        };
        let silence = || Error::unknown(ErrorCode::Timeout, "no answer");
        let report = ConsistencyReport::new(NodeId(1), Level::Quorum, 2, &[NodeId(1), NodeId(2)]);
        let outcome = |value, report| Answer::new(&asked(value), report, Instant::now()).failed(silence()).outcome;
        assert_eq!(outcome(None, Some(&report)), Outcome::Refused);
        assert_eq!(outcome(None, None), Outcome::Unreachable);
        assert_eq!(outcome(Some("v"), None), Outcome::Unknown);
    }

    #[test]
    fn long_values_are_shown_in_part_and_cut_between_letters() {
        assert_eq!(shown("é".repeat(SHOWN_MOST).as_bytes()), "é".repeat(SHOWN_MOST));
        assert_eq!(shown("é".repeat(SHOWN_MOST + 1).as_bytes()), "é".repeat(SHOWN_MOST) + "…");
    }
}
