//! What a run records: operations, faults and the final reads. It is kept outside the simulation, so that it survives a panic.
//!
//! Its history has Jepsen's JSON format, which is the checker's input and which `storm check` reads too.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use reports::facts::FaultFact;
use serde_json::{Value, json};
use stormglass_world::NodeId;

use crate::load::{Attempt, Ending, Episode, LoadRecord};
use crate::system::{CustomModel, Error, Operation, Reply, Request};

/// One operation, as its client saw it.
#[derive(Debug, Clone, Hash)]
pub(super) struct Call {
    pub(super) client: u32,
    /// A client becomes a new process after an unknown outcome, because that operation may still be running.
    pub(super) process: u64,
    pub(super) node: NodeId,
    pub(super) operation: Operation,
    pub(super) invoked_micros: u64,
    pub(super) ended: Option<(u64, Result<Reply, Error>)>,
    /// Only of a custom workload.
    pub(super) request_text: Option<String>,
    pub(super) reply_text: Option<String>,
}

#[derive(Default)]
pub(super) struct Record {
    pub(super) probes: stormglass_runtime::ProbeHits,
    pub(super) calls: Vec<Call>,
    /// The indices of the calls that repeat a failed one.
    pub(super) retries: BTreeSet<usize>,
    /// The lines of the history: a call's index, and whether this is its completion.
    pub(super) lines: Vec<(usize, bool)>,
    /// With the position of each in the scenario.
    pub(super) faults: Vec<(usize, FaultFact)>,
    /// The keys that were read after all faults had healed.
    pub(super) keys_recovered: u64,
    /// The nodes whose states were compared after that.
    pub(super) states_checked: u64,
    pub(super) episodes: Vec<Episode>,
    pub(super) load: LoadRecord,
    pub(super) actions_done: u64,
    pub(super) actions_failed: u64,
    /// Whether each action that ended has ever succeeded.
    pub(super) actions: BTreeMap<String, bool>,
    /// What else may explain a failure, and when it happened.
    pub(super) notes: Vec<(u64, String)>,
    /// Only of a custom workload.
    pub(super) model: Option<Arc<dyn CustomModel>>,
    /// Each end of a process, after so many lines.
    pub(super) crashes: Vec<(usize, NodeId)>,
    /// What the system did that the verdict does not cover.
    pub(super) escapes: BTreeSet<String>,
    pub(super) has_read_wall_clock: bool,
    /// The nodes were asked for their states, and have none.
    pub(super) has_no_states: bool,
    /// The calls from this one on are the final requests.
    workload_calls: Option<usize>,
}

impl Record {
    /// The calls that count as load.
    pub(super) fn attempts(&self) -> Vec<Attempt> {
        self.calls.iter().enumerate().filter_map(|(index, call)| call.attempt(self.retries.contains(&index))).collect()
    }

    pub(super) fn end_workload(&mut self) {
        self.workload_calls = Some(self.calls.len());
    }

    /// The changes, or custom requests, that succeeded before the final requests.
    pub(super) fn acknowledged(&self) -> usize {
        self.calls.iter().take(self.workload_calls.unwrap_or(usize::MAX)).filter(|call| call.is_acknowledged()).count()
    }

    /// Whether each kind of request has ever succeeded, by its name in the history.
    pub(super) fn requests(&self) -> BTreeMap<String, bool> {
        let mut requests = BTreeMap::new();
        for call in &self.calls {
            *requests.entry(call.request().0.to_string()).or_default() |= matches!(call.ended, Some((_, Ok(_))));
        }
        requests
    }

    pub(super) fn invoke(&mut self, mut call: Call) -> usize {
        if let (Some(model), Request::Custom { row }) = (&self.model, call.operation.request) {
            call.request_text = Some(model.request_text(row));
        }
        self.lines.push((self.calls.len(), false));
        self.calls.push(call);
        self.calls.len() - 1
    }

    pub(super) fn complete(&mut self, call: usize, micros: u64, result: Result<Reply, Error>) {
        if let (Some(model), Request::Custom { row }, Ok(_)) =
            (&self.model, self.calls[call].operation.request, &result)
        {
            self.calls[call].reply_text = Some(model.reply_text(row));
        }
        self.lines.push((call, true));
        self.calls[call].ended = Some((micros, result));
    }

    pub(super) fn history(&self) -> String {
        self.lines.iter().map(|(call, is_end)| format!("{}\n", self.calls[*call].event(*is_end))).collect()
    }
}

impl Call {
    pub(super) fn is_acknowledged(&self) -> bool {
        matches!(self.ended, Some((_, Ok(Reply::Done))))
    }

    fn attempt(&self, is_retry: bool) -> Option<Attempt> {
        let (micros, result) = self.ended.as_ref()?;
        let ending = match result {
            Ok(_) => Ending::Served,
            Err(error) if error.may_have_applied => Ending::Unknown,
            Err(_) => Ending::Refused,
        };
        // A failed comparison cannot be told from a refusal.
        let counts = !matches!(self.operation.request, Request::Cas { .. });
        counts.then_some(Attempt {
            during: self.invoked_micros..*micros,
            node: self.node,
            ending,
            is_continued: false,
            operation_began_micros: self.invoked_micros,
            is_retry,
        })
    }

    /// The function's name in a history, and its argument.
    pub(super) fn request(&self) -> (&str, Value) {
        match self.operation.request {
            Request::Read => ("read", Value::Null),
            Request::Write(value) => ("write", value.into()),
            Request::Cas { expected, new } => ("cas", json!([expected, new])),
            Request::Add(value) => ("add", value.into()),
            Request::Enqueue(value) => ("enqueue", value.into()),
            Request::Dequeue => ("dequeue", Value::Null),
            Request::Custom { .. } => {
                let text = self.request_text.as_deref().unwrap_or_default();
                let (name, rest) = text.split_at(text.find(['(', ' ']).unwrap_or(text.len()));
                if name.starts_with(char::is_alphabetic) {
                    (name, Some(rest.trim()).filter(|rest| !rest.is_empty()).into())
                } else {
                    ("request", text.into())
                }
            }
        }
    }

    /// What it returned, if anything.
    pub(super) fn returned(&self) -> Option<Value> {
        match self.ended.as_ref()?.1.as_ref().ok()? {
            Reply::Done => self.reply_text.as_deref().map(Value::from),
            Reply::Value(value) => Some(json!(value)),
            Reply::Values(values) => Some(json!(values)),
        }
    }

    pub(super) fn key(&self) -> String {
        format!("k{}", self.operation.key)
    }

    fn event(&self, is_end: bool) -> Value {
        let (function, argument) = self.request();
        let (kind, micros, value) = match self.ended.as_ref().filter(|_| is_end) {
            None => ("invoke", self.invoked_micros, argument),
            Some((micros, Ok(_))) => ("ok", *micros, self.returned().unwrap_or(argument)),
            Some((micros, Err(error))) => (if error.may_have_applied { "info" } else { "fail" }, *micros, argument),
        };
        json!({
            "type": kind, "process": self.process, "f": function, "key": self.key(), "value": value, "time_micros": micros,
            "node": self.node.to_string(),
        })
    }
}
