//! The extra data for a run's HTML page: every operation with its consistency report, and a sample of the messages.
//!
//! ```text
//!   facts.anomalies[..].operations ──ids──▶ detail.operations ── report ──▶ each replica's response and its timing
//! ```
//!
//! It is much larger than the run's results, so `report.json` omits it and campaigns never build it. Times are virtual microseconds
//! since the workload began, as in the results.

use serde::{Deserialize, Serialize};

/// The detail of one run.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunDetail {
    /// The nodes, in the order in which they are to be shown.
    pub nodes: Vec<String>,
    /// Every operation, ordered by invocation.
    pub operations: Vec<OperationFact>,
    /// The messages that are to be shown.
    pub messages: MessagesFact,
}

/// One operation of a client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OperationFact {
    /// The id that anomalies refer to.
    pub id: u64,
    /// The client session, which has one operation in flight at a time.
    pub session: u64,
    /// The coordinator node.
    pub coordinator: String,
    /// The key.
    pub key: String,
    /// `read`, `write`, `delete`, ...
    pub kind: String,
    /// The requested consistency level.
    pub consistency: String,
    /// What it wrote.
    pub written: Option<String>,
    /// How it ended.
    pub outcome: OutcomeFact,
    /// When it began.
    pub invoked_micros: u64,
    /// When it ended; `None` when it never did.
    pub completed_micros: Option<u64>,
    /// The coordinator's consistency report; `None` if the client timed out first.
    pub report: Option<ConsistencyFact>,
}

/// How an operation ended.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OutcomeFact {
    /// Acknowledged.
    Ok {
        /// The value read; `None` if the key was absent or the operation is not a read.
        value: Option<String>,
    },
    /// Failed without effect.
    Fail {
        /// The error.
        reason: String,
    },
    /// Indeterminate: it may or may not have taken effect.
    Unknown {
        /// The error.
        reason: String,
    },
}

impl OutcomeFact {
    /// The outcome in one lower-case word.
    pub fn word(&self) -> &'static str {
        match self {
            Self::Ok { .. } => "ok",
            Self::Fail { .. } => "fail",
            Self::Unknown { .. } => "unknown",
        }
    }
}

/// The consistency report of one operation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConsistencyFact {
    /// How many replicas had to answer.
    pub required: u64,
    /// From the request's arrival at the coordinator to its decision.
    pub took_micros: u64,
    /// One entry per replica contacted, in order.
    pub answers: Vec<AnswerFact>,
}

/// One replica's part in an operation.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnswerFact {
    /// The replica.
    pub node: String,
    /// Its response: `holds`, `stored`, `nothing in time`, ...
    pub said: String,
    /// The version in its response.
    pub version: Option<String>,
    /// Response time, from the request's arrival at the coordinator; `None` if it had not responded.
    pub after_micros: Option<u64>,
    /// Whether it was repaired before the client got its response.
    pub repaired: bool,
}

/// A sample of a run's messages between nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessagesFact {
    /// The sampled messages, ordered by send time.
    pub shown: Vec<MessageFact>,
    /// How many there were in all.
    pub total: u64,
    /// Describes the sample, as the end of a sentence: `those sent from 5 s to 5.2 s, around the first fault`.
    pub chosen: String,
}

/// One message between two nodes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageFact {
    /// The sender.
    pub from: String,
    /// The receiver.
    pub to: String,
    /// What it was: `replica put`.
    pub what: String,
    /// When it was sent.
    pub sent_micros: u64,
    /// When it arrived or was lost; `None` if it was still in flight at the end.
    pub ended_micros: Option<u64>,
    /// Why it was lost; `None` when it was not.
    pub lost: Option<String>,
}
