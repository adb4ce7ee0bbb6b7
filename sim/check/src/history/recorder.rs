//! Records a history during a run and validates that it is well-formed.
//!
//! ```text
//!   invoke(session 3, write k1 v17, at 120) ──▶ OperationId(0) ──▶ complete(OperationId(0), at 340, Ok)
//! ```
//!
//! The checkers rely on these rules: a session has at most one operation in flight, its time never decreases, no value is
//! written twice, and only writes carry a value. The file reader enforces them through `try_invoke` and `try_complete`.
//! A workload that breaks one has a bug, so `invoke` and `complete` panic.

use std::collections::{BTreeMap, BTreeSet};

use super::{History, NEVER_COMPLETED, Operation, OperationKind, Outcome};

/// Identifies a recorded operation. Valid until the recorder finishes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct OperationId(pub u32);

/// A client request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Invocation {
    /// The client session.
    pub session: u32,
    /// The node that receives the request.
    pub coordinator: String,
    /// The key.
    pub key: String,
    /// The type of operation.
    pub kind: OperationKind,
    /// The value to write; `None` for reads and deletes.
    pub written: Option<String>,
    /// The requested consistency level.
    pub consistency: String,
    /// True time, in microseconds since the run began.
    pub invoked_micros: u64,
}

/// Why a history is impossible or cannot be checked.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum HistoryFault {
    /// A session invoked an operation while its previous one was in flight.
    #[error(
        "process {session} already has operation {in_flight} in flight; give every concurrent operation its own process"
    )]
    TwoInFlight {
        /// The session.
        session: u32,
        /// Its operation in flight, by order of invocation.
        in_flight: u32,
    },
    /// A session's time went backwards.
    #[error(
        "process {session} is at {micros} microseconds after it was at {before_micros}; timestamps must not decrease"
    )]
    TimeWentBack {
        /// The session.
        session: u32,
        /// Its latest time so far.
        before_micros: u64,
        /// The time given now.
        micros: u64,
    },
    /// A value that was written before.
    #[error("value `{value}` was written before; values must be unique so that each read identifies its write")]
    ValueWrittenTwice {
        /// The value.
        value: String,
    },
    /// A write without a value.
    #[error("a write needs a value")]
    WriteWithoutValue,
    /// A read or delete with a value to write.
    #[error("a {kind} writes no value")]
    ValueNotWritten {
        /// The type of operation.
        kind: OperationKind,
    },
    /// A write or delete returned a value; only reads may.
    #[error("a {kind} returns no value")]
    ValueNotRead {
        /// The type of operation.
        kind: OperationKind,
    },
    /// A completion of an operation that is not in flight.
    #[error("operation {operation} is not in flight")]
    NotInFlight {
        /// The operation, by order of invocation.
        operation: u32,
    },
}

/// A session's latest time, and its operation in flight.
#[derive(Debug, Clone, Copy)]
struct Session {
    at_micros: u64,
    in_flight: Option<u32>,
}

/// Collects operations into a [`History`].
#[derive(Debug, Clone, Default)]
pub struct Recorder {
    operations: Vec<Operation>,
    sessions: BTreeMap<u32, Session>,
    written: BTreeSet<String>,
    /// Operations that have not completed.
    open: usize,
}

impl Recorder {
    /// An empty recorder.
    pub fn new() -> Self {
        Self::default()
    }

    /// An empty recorder with capacity for `operations`, which avoids copying the history as it grows.
    pub fn with_room_for(operations: usize) -> Self {
        Self { operations: Vec::with_capacity(operations), ..Self::default() }
    }

    /// Records that an operation began.
    ///
    /// # Panics
    /// If the invocation breaks a rule of [`HistoryFault`], which is a bug in the workload.
    pub fn invoke(&mut self, invocation: Invocation) -> OperationId {
        self.try_invoke(invocation).unwrap_or_else(|fault| panic!("a workload recorded an invalid history: {fault}"))
    }

    /// Records that an operation ended.
    ///
    /// # Panics
    /// If the completion breaks a rule of [`HistoryFault`], which is a bug in the workload.
    pub fn complete(&mut self, id: OperationId, micros: u64, outcome: Outcome) {
        if let Err(fault) = self.try_complete(id, micros, outcome) {
            panic!("a workload recorded an invalid history: {fault}");
        }
    }

    /// Records an invocation. On error, nothing is recorded.
    pub fn try_invoke(&mut self, invocation: Invocation) -> Result<OperationId, HistoryFault> {
        let Invocation { session, coordinator, key, kind, written, consistency, invoked_micros } = invocation;
        let known = self.sessions.get(&session).copied().unwrap_or(Session { at_micros: 0, in_flight: None });
        if let Some(in_flight) = known.in_flight {
            return Err(HistoryFault::TwoInFlight { session, in_flight });
        }
        if invoked_micros < known.at_micros {
            let before_micros = known.at_micros;
            return Err(HistoryFault::TimeWentBack { session, before_micros, micros: invoked_micros });
        }
        match (kind, &written) {
            (OperationKind::Write, None) => return Err(HistoryFault::WriteWithoutValue),
            (OperationKind::Write, Some(value)) => {
                if !self.written.insert(value.clone()) {
                    return Err(HistoryFault::ValueWrittenTwice { value: value.clone() });
                }
            }
            (kind, Some(_)) => return Err(HistoryFault::ValueNotWritten { kind }),
            (_, None) => {}
        }
        let id = u32::try_from(self.operations.len()).expect("a history has fewer than 2^32 operations");
        self.sessions.insert(session, Session { at_micros: invoked_micros, in_flight: Some(id) });
        self.open += 1;
        self.operations.push(Operation {
            id,
            session,
            coordinator,
            key,
            kind,
            written,
            consistency,
            invoked_micros,
            completed_micros: None,
            outcome: Outcome::Unknown { reason: NEVER_COMPLETED.to_string() },
        });
        Ok(OperationId(id))
    }

    /// Records a completion. On error, nothing is recorded.
    pub fn try_complete(&mut self, id: OperationId, micros: u64, outcome: Outcome) -> Result<(), HistoryFault> {
        let not_in_flight = HistoryFault::NotInFlight { operation: id.0 };
        let Some(operation) = self.operations.get_mut(id.0 as usize) else { return Err(not_in_flight) };
        let session = operation.session;
        let Some(known) = self.sessions.get_mut(&session).filter(|known| known.in_flight == Some(id.0)) else {
            return Err(not_in_flight);
        };
        if micros < known.at_micros {
            return Err(HistoryFault::TimeWentBack { session, before_micros: known.at_micros, micros });
        }
        if matches!(outcome, Outcome::Ok { value: Some(_) }) && operation.kind != OperationKind::Read {
            return Err(HistoryFault::ValueNotRead { kind: operation.kind });
        }
        *known = Session { at_micros: micros, in_flight: None };
        self.open -= 1;
        operation.completed_micros = Some(micros);
        operation.outcome = outcome;
        Ok(())
    }

    /// The operation that a session has in flight.
    pub fn in_flight(&self, session: u32) -> Option<OperationId> {
        self.sessions.get(&session).and_then(|session| session.in_flight).map(OperationId)
    }

    /// Whether any session has an operation in flight.
    pub fn is_any_in_flight(&self) -> bool {
        self.open > 0
    }

    /// The operation as recorded so far.
    ///
    /// # Panics
    /// If `id` did not come from this recorder.
    pub fn operation(&self, id: OperationId) -> &Operation {
        &self.operations[id.0 as usize]
    }

    /// Returns the history. Operations still in flight count as never completed. If invocations were recorded out of time order,
    /// which happens only when sessions are recorded separately, they are sorted and renumbered.
    pub fn finish(mut self) -> History {
        // A stable sort allocates its buffer even if the input is already sorted.
        if !self.operations.is_sorted_by_key(|operation| operation.invoked_micros) {
            self.operations.sort_by_key(|operation| operation.invoked_micros);
        }
        for (position, operation) in self.operations.iter_mut().enumerate() {
            operation.id = position as u32;
        }
        History { operations: self.operations }
    }
}
