//! Client request latencies, and a slow request log that shows where the time went.
//!
//! ```text
//!   get k3 at quorum    182 ms    n1 2 ms, n2 180 ms, n3 no answer    "n2 answered after 180 ms, and 2 answers were needed"
//! ```

use std::collections::VecDeque;
use std::sync::atomic::{AtomicU64, Ordering};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use engine::latencies::{Counts, Latencies, LatencyHistogram};
use engine::world::WallTime;
use parking_lot::Mutex;
use serde_json::{Map, Value, json};

use crate::access::TraceId;
use crate::outcome::{ConsistencyReport, Error, Said};

/// The slow request threshold, in microseconds.
const SLOW_MICROS: u64 = 100_000;

/// How long the reason of a failure is shown.
const FAILURE_MICROS: u64 = 15_000_000;

/// Limits of the slow request log: entries, and bytes kept of each key.
const KEPT_MAX: usize = 256;
const KEY_BYTES_MAX: usize = 256;

/// The slow requests that are logged between two samples.
const LOGGED_MAX: u64 = 10;

/// A request that has ended.
pub(crate) struct Ended<'a> {
    pub(crate) operation: &'static str,
    pub(crate) is_write: bool,
    pub(crate) keyspace: &'a str,
    /// A scan has no key, and no report.
    pub(crate) key: Option<&'a Bytes>,
    pub(crate) trace_id: TraceId,
    /// The part of its time in which it waited for admission.
    pub(crate) queued_micros: u64,
    pub(crate) took_micros: u64,
    pub(crate) report: Option<&'a ConsistencyReport>,
    pub(crate) failure: Option<&'a Error>,
    pub(crate) at: WallTime,
}

impl Ended<'_> {
    /// It has neither the key nor the error's message, which may quote a value.
    fn log_line(&self) -> String {
        let Self { operation, trace_id, queued_micros, took_micros, .. } = *self;
        let running = took_micros.saturating_sub(queued_micros);
        let mut stages = vec![format!("admission {}", millis(queued_micros))];
        if let Some(report) = self.report {
            let replicas = report.decisive().map_or(running, |(micros, _)| micros.min(running));
            let answers = report.answers.iter().map(|(node, answer)| match answer.after_micros {
                // A shared ballot may have begun before this request.
                Some(micros) => format!("{node} {}", millis(micros.min(running))),
                None => format!("{node} no answer"),
            });
            stages.push(format!("replicas {} ({})", millis(replicas), answers.collect::<Vec<_>>().join(", ")));
            stages.push(format!("coordinator {}", millis(running - replicas)));
        } else {
            stages.push(format!("execution {}", millis(running)));
        }
        let place = if self.keyspace.is_empty() { String::new() } else { format!(" in {}", self.keyspace) };
        let outcome = self.failure.map_or("ok", |failure| failure.code.as_str());
        let took = millis(took_micros);
        format!("slow request {trace_id}: {operation}{place}: {outcome} after {took}: {}", stages.join(", "))
    }
}

fn millis(micros: u64) -> String {
    format!("{:.1} ms", micros as f64 / 1_000.0)
}

#[derive(Debug)]
struct Slow {
    operation: &'static str,
    is_write: bool,
    keyspace: String,
    key: Option<Bytes>,
    trace_id: TraceId,
    queued_micros: u64,
    took_micros: u64,
    report: Option<ConsistencyReport>,
    failure: Option<String>,
    at: WallTime,
}

/// Latency histograms and the slow request log.
#[derive(Debug, Default)]
pub(crate) struct Requests {
    reads: Latencies,
    writes: Latencies,
    slow: Mutex<VecDeque<Slow>>,
    slow_in_interval: AtomicU64,
    /// The time and reason of the last failure.
    failure: Mutex<Option<(WallTime, String)>>,
}

impl Requests {
    /// Keeps the reason of a failure.
    #[cold]
    pub(crate) fn note_failure(&self, reason: &str, at: WallTime) {
        *self.failure.lock() = Some((at, reason.to_string()));
    }

    /// The last failure of the last few seconds.
    pub(crate) fn last_failure(&self, now: WallTime) -> Option<String> {
        let failure = self.failure.lock().clone();
        failure.filter(|(at, _)| at.micros + FAILURE_MICROS >= now.micros).map(|(_, reason)| reason)
    }

    /// Records how long a request took; returns whether it was slow, and is to be kept.
    pub(crate) fn note(&self, is_write: bool, took_micros: u64) -> bool {
        let latencies = if is_write { &self.writes } else { &self.reads };
        latencies.note(took_micros);
        took_micros >= SLOW_MICROS
    }

    /// Keeps a slow request.
    #[cold]
    pub(crate) fn keep(&self, ended: &Ended<'_>) {
        let Ended { operation, is_write, trace_id, queued_micros, took_micros, at, .. } = *ended;
        let key = ended.key.map(|key| Bytes::copy_from_slice(&key[..key.len().min(KEY_BYTES_MAX)]));
        let keyspace = ended.keyspace.to_string();
        let report = ended.report.cloned();
        let failure = ended.failure.map(|failure| failure.message.to_string());
        let mut slow = self.slow.lock();
        if slow.len() == KEPT_MAX {
            slow.pop_front();
        }
        slow.push_back(Slow {
            operation,
            is_write,
            keyspace,
            key,
            trace_id,
            queued_micros,
            took_micros,
            report,
            failure,
            at,
        });
        drop(slow);
        if self.slow_in_interval.fetch_add(1, Ordering::Relaxed) < LOGGED_MAX {
            tracing::info!("{}", ended.log_line());
        }
    }

    /// Lets further slow requests into the log.
    pub(crate) fn end_interval(&self) {
        let omitted = self.slow_in_interval.swap(0, Ordering::Relaxed).saturating_sub(LOGGED_MAX);
        if omitted > 0 {
            tracing::info!("{omitted} more requests were slow; `stormglass system requests` lists the latest");
        }
    }

    /// How long reads and writes have taken so far.
    pub(crate) fn counts(&self) -> (Counts, Counts) {
        (self.reads.counts(), self.writes.counts())
    }

    /// The latencies of reads and of writes.
    pub(crate) fn histograms(&self) -> (LatencyHistogram, LatencyHistogram) {
        (self.reads.histogram(), self.writes.histogram())
    }

    /// The slow requests, the latest first.
    pub(crate) fn rows(&self) -> Vec<Value> {
        self.slow.lock().iter().rev().map(Slow::row).collect()
    }
}

impl Slow {
    fn row(&self) -> Value {
        let report = self.report.as_ref();
        let answers = report.iter().flat_map(|report| &report.answers).map(|(node, answer)| {
            json!({ "node": node.to_string(), "after_micros": answer.after_micros, "said": said(&answer.said) })
        });
        let mut row = Map::new();
        row.insert("ended_micros".to_string(), self.at.micros.into());
        row.insert("kind".to_string(), if self.is_write { "write" } else { "read" }.into());
        row.insert("keyspace".to_string(), self.keyspace.as_str().into());
        row.insert("operation".to_string(), self.operation.into());
        // A row with a key has its failure hidden from those who may not read the keyspace.
        add_key(&mut row, self.key.as_deref().unwrap_or_default());
        row.insert("level".to_string(), report.map(|report| report.level.to_string()).unwrap_or_default().into());
        row.insert("took_micros".to_string(), self.took_micros.into());
        let unreported = || "the request has no report of its replicas".to_string();
        row.insert("because".to_string(), report.map_or_else(unreported, because).into());
        row.insert("failure".to_string(), self.failure.clone().into());
        row.insert("answers".to_string(), answers.collect());
        row.insert("request_id".to_string(), self.trace_id.to_string().into());
        row.insert("queued_micros".to_string(), self.queued_micros.into());
        Value::Object(row)
    }
}

fn said(said: &Said) -> &'static str {
    match said {
        Said::Nothing => "nothing",
        Said::Holds(_) => "holds",
        Said::Applied => "applied",
        Said::Superseded(_) => "superseded",
        Said::Refused(_) => "refused",
    }
}

/// Adds a key to a row, as text or, if it is not UTF-8, as base64.
pub(crate) fn add_key(row: &mut Map<String, Value>, key: &[u8]) {
    match std::str::from_utf8(key) {
        Ok(text) => row.insert("key".to_string(), text.into()),
        Err(_) => row.insert("key_base64".to_string(), STANDARD.encode(key).into()),
    };
}

/// Explains what a request waited for.
pub(crate) fn because(report: &ConsistencyReport) -> String {
    let Some((decisive, node)) = report.decisive() else {
        let (answered, missing): (Vec<_>, Vec<_>) =
            report.answers.iter().partition(|(_, answer)| answer.has_answered());
        let missing: Vec<String> = missing.into_iter().map(|(node, _)| node.to_string()).collect();
        let count = answered.len();
        let required = report.required;
        return format!("received {count} of {required} required responses; none from {}", missing.join(", "));
    };
    let rest = report.took_micros.saturating_sub(decisive);
    if rest > decisive {
        let repaired: Vec<String> = report.repaired().iter().map(ToString::to_string).collect();
        return match repaired.is_empty() {
            true => format!(
                "responses arrived after {}; another {} was spent on {}",
                millis(decisive),
                millis(rest),
                report.coordinator
            ),
            false => format!("read repair of {} took {}", repaired.join(", "), millis(rest)),
        };
    }
    match report.required {
        1 => format!("{node} responded after {}", millis(decisive)),
        required => format!("{node} responded after {}; {required} responses were required", millis(decisive)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::outcome::Level;
    use crate::world::NodeId;

    fn report(took_micros: u64, answers: &[(u16, Option<u64>)]) -> ConsistencyReport {
        let nodes: Vec<NodeId> = answers.iter().map(|(node, _)| NodeId(*node)).collect();
        let mut report = ConsistencyReport::new(NodeId(1), Level::Quorum, 2, &nodes);
        for (node, after) in answers {
            after.iter().for_each(|after| report.note(NodeId(*node), Said::Applied, *after));
        }
        report.took_micros = took_micros;
        report
    }

    #[test]
    fn a_slow_request_names_the_answer_that_it_waited_for() {
        for (took, answers, expected) in [
            (180_000, [Some(2_000), Some(179_000), None], "n2 responded after 179.0 ms; 2 responses were required"),
            (500_000, [Some(2_000), None, None], "received 1 of 2 required responses; none from n2, n3"),
            (
                300_000,
                [Some(2_000), Some(3_000), None],
                "responses arrived after 3.0 ms; another 297.0 ms was spent on n1",
            ),
        ] {
            let [first, second, third] = answers;
            assert_eq!(because(&report(took, &[(1, first), (2, second), (3, third)])), expected);
        }
    }

    #[test]
    fn the_stages_in_the_log_add_up_and_no_key_is_named() {
        let ended = Ended {
            operation: "put",
            is_write: true,
            keyspace: "orders",
            key: Some(&Bytes::from_static(b"secret")),
            trace_id: TraceId::new(0xab, 7),
            queued_micros: 20_000,
            took_micros: 200_000,
            report: Some(&report(200_000, &[(1, Some(2_000)), (2, Some(179_000)), (3, None)])),
            failure: None,
            at: WallTime::default(),
        };
        let expected = "slow request 00000000000000ab-7: put in orders: ok after 200.0 ms: admission 20.0 ms, \
                        replicas 179.0 ms (n1 2.0 ms, n2 179.0 ms, n3 no answer), coordinator 1.0 ms";
        assert_eq!(ended.log_line(), expected);
    }

    #[test]
    fn only_slow_requests_are_kept_and_only_the_latest() {
        let requests = Requests::default();
        let key = Bytes::from_static(b"\xffk");
        for took_micros in (0..300).map(|number| 100_000 + number).chain([99_999]) {
            let report = report(took_micros, &[(1, Some(1)), (2, Some(2)), (3, None)]);
            let at = WallTime { micros: took_micros };
            if requests.note(true, took_micros) {
                requests.keep(&Ended {
                    operation: "put",
                    is_write: true,
                    keyspace: "",
                    key: Some(&key),
                    trace_id: TraceId::default(),
                    queued_micros: 0,
                    took_micros,
                    report: Some(&report),
                    failure: None,
                    at,
                });
            }
        }
        let rows = requests.rows();
        assert_eq!((rows.len(), rows[0]["took_micros"].as_u64()), (KEPT_MAX, Some(100_299)));
        assert_eq!(rows[0]["key_base64"], "/2s=");
        assert_eq!(requests.counts().1.all(), 301);
    }
}
