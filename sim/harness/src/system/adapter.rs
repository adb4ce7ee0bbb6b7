//! Makes a `Workload` of a `CustomWorkload`.
//!
//! The typed requests and replies stay in a table, which outlives the run. The rest of the harness knows them by their row.

use std::fmt::Debug;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use serde_json::Value;
use stormglass_check::check::custom::{Decision, Span, decide};
use stormglass_world::NodeId;

use super::custom::{Call, CustomWorkload, Draw};
use super::{Error, Model, Operation, Reply, Request, System, Workload};

/// The steps that the search may take for one key, and in addition for each of its calls.
const STEPS_MAX: usize = 300_000;
const STEPS_PER_CALL: usize = 20;

/// Longer texts are cut in reports.
const TEXT_CHARACTERS_MAX: usize = 200;

/// The [`CustomWorkload`] `W` of the system `S`, as a [`Workload`].
pub struct Custom<S: System, W: CustomWorkload<S> = S> {
    workload: W,
    table: Arc<Table<S, W>>,
}

struct Table<S: System, W: CustomWorkload<S>>(Mutex<Vec<Row<S, W>>>);

struct Row<S: System, W: CustomWorkload<S>> {
    request: W::Request,
    reply: Option<W::Reply>,
}

/// An entry of one key's history.
pub enum Entry {
    /// Its request is its row.
    Call(Call<usize, ()>),
    Crash(NodeId),
}

/// The verdict on one key. The numbers are places in its history.
pub enum KeyVerdict {
    Holds,
    Undecided,
    NotLinearizable { entry: usize, states: Vec<String> },
    Rejected { entry: usize, reason: String },
}

/// A table without its types.
pub trait CustomModel: Send + Sync {
    fn request_text(&self, row: usize) -> String;
    fn reply_text(&self, row: usize) -> String;
    /// Calls `beat` before each call of the user's code.
    fn judge(&self, history: &[(Span, Entry)], beat: &dyn Fn()) -> KeyVerdict;
}

fn text(value: &impl Debug) -> String {
    let mut text = format!("{value:?}");
    if let Some((end, _)) = text.char_indices().nth(TEXT_CHARACTERS_MAX) {
        text.replace_range(end.., "…");
    }
    text
}

impl<S: System, W: CustomWorkload<S>> Table<S, W> {
    fn rows(&self) -> MutexGuard<'_, Vec<Row<S, W>>> {
        self.0.lock()
    }

    fn operation(&self, Operation { key, request, value_bytes, client }: Operation) -> (usize, Operation<W::Request>) {
        let Request::Custom { row } = request else { panic!("a custom workload gets only its own requests") };
        (row, Operation { key, request: self.rows()[row].request.clone(), value_bytes, client })
    }

    fn complete(&self, row: usize, reply: W::Reply) -> Reply {
        self.rows()[row].reply = Some(reply);
        Reply::Done
    }

    fn call(&self, call: &Call<usize, ()>) -> Call<W::Request, W::Reply> {
        let Call { request: row, reply, client, node, invoked, completed } = *call;
        let row = &self.rows()[row];
        // The table also has replies that came after their client's timeout.
        Call { request: row.request.clone(), reply: reply.and(row.reply.clone()), client, node, invoked, completed }
    }
}

impl<S: System, W: CustomWorkload<S>> CustomModel for Table<S, W> {
    fn request_text(&self, row: usize) -> String {
        text(&self.rows()[row].request)
    }

    fn reply_text(&self, row: usize) -> String {
        self.rows()[row].reply.as_ref().map(text).unwrap_or_default()
    }

    fn judge(&self, history: &[(Span, Entry)], beat: &dyn Fn()) -> KeyVerdict {
        let mut calls = Vec::new();
        let mut entries = Vec::new();
        for (place, (_, entry)) in history.iter().enumerate() {
            if let Entry::Call(call) = entry {
                calls.push(self.call(call));
                entries.push(place);
            }
        }
        for (call, entry) in calls.iter().zip(&entries) {
            beat();
            if let Err(reason) = W::check_history(call, &calls) {
                return KeyVerdict::Rejected { entry: *entry, reason };
            }
        }
        let step = |state: &W::State, entry: usize| {
            beat();
            let Entry::Crash(node) = history[entry].1 else {
                return W::step(state, &calls[entries.partition_point(|other| *other < entry)]);
            };
            let states = W::after_crash(state, node);
            assert!(!states.is_empty(), "CustomWorkload::after_crash must return a state");
            states
        };
        let spans: Vec<Span> = history.iter().map(|(span, _)| *span).collect();
        match decide(&spans, W::State::default(), &step, STEPS_MAX + STEPS_PER_CALL * spans.len()) {
            Decision::Holds => KeyVerdict::Holds,
            Decision::Undecided => KeyVerdict::Undecided,
            Decision::Fails { call, states } => {
                KeyVerdict::NotLinearizable { entry: call, states: states.iter().map(text).collect() }
            }
        }
    }
}

impl<S: System, W: CustomWorkload<S>> Default for Custom<S, W> {
    fn default() -> Self {
        Self { workload: W::default(), table: Arc::new(Table(Mutex::default())) }
    }
}

impl<S: System, W: CustomWorkload<S>> Workload<S> for Custom<S, W> {
    const MODEL: Model = Model::Custom;
    const REMOTE: bool = W::REMOTE;

    async fn invoke(&self, node: &S::Node, operation: Operation) -> Result<Reply, Error> {
        let (row, operation) = self.table.operation(operation);
        self.workload.invoke(node, operation).await.map(|reply| self.table.complete(row, reply))
    }

    async fn request(&self, node: NodeId, operation: Operation) -> Result<Reply, Error> {
        let (row, operation) = self.table.operation(operation);
        self.workload.request(node, operation).await.map(|reply| self.table.complete(row, reply))
    }

    async fn state(&self, node: &S::Node) -> Result<Value, Error> {
        self.workload.state(node).await
    }

    fn check(&self, states: &[Value]) -> Result<(), String> {
        self.workload.check(states)
    }

    fn node_for(&self, operation: &Operation) -> Option<NodeId> {
        self.workload.node_for(&self.table.operation(*operation).1)
    }

    fn custom_request(&self, draw: &mut Draw<'_>, is_final: bool) -> Request {
        let request = if is_final { self.workload.final_request(draw) } else { self.workload.generate(draw) };
        let mut rows = self.table.rows();
        rows.push(Row { request, reply: None });
        Request::Custom { row: rows.len() - 1 }
    }

    fn custom_may_wait(&self, request: Request) -> bool {
        matches!(request, Request::Custom { row } if W::may_wait(&self.table.rows()[row].request))
    }

    fn custom_model(&self) -> Option<Arc<dyn CustomModel>> {
        Some(self.table.clone())
    }
}
