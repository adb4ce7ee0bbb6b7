//! The changes and reads that wait for the Raft group, each with its caller.
//!
//! ```text
//!   read ─▶ confirm leadership ─▶ answered once applied      change ─▶ queued ─▶ proposed with the others ─▶ answered once applied
//! ```
//!
//! A retry of a change that is still waiting shares its entry. A slow log would otherwise grow with retries faster than it commits.

use std::collections::BTreeMap;

use bytes::Bytes;
use stormglass_metadata::{Answer, Command, Proposal, Rejection, Response, for_clients};
use stormglass_model::outcome::ErrorCode;
use stormglass_raft::Refusal;
use stormglass_world::{Clock, Instant, NodeId, World, probe};
use tokio::sync::oneshot;

use super::backlog::Backlog;
use super::local::Local;

/// Limits on one response: document count and bytes. A single document may exceed the byte limit.
const DOCUMENTS_MAX: usize = 10_000;
const DOCUMENTS_BYTES_MAX: usize = 4 << 20;

/// Maximum command size in bytes. It fits the longest setting value plus its expected previous value, fully JSON-escaped.
/// Checked before proposing, because a logged entry must fit every later stage.
const COMMAND_BYTES_MAX: usize = 1 << 20;

/// The retries that wait for one change. The callers of older ones have given up.
const RETRIES_MAX: usize = 4;

const FORGOTTEN: &str =
    "the request is too old to deduplicate and may already have been applied; check the current state before retrying";

/// Who waits for a response, and how the state machine recognizes its retries.
pub(crate) struct Caller {
    pub client: u64,
    pub sequence: u64,
    /// The applied index of the node that received the request, at that time.
    pub since: u64,
    pub reply: oneshot::Sender<Response>,
}

impl Caller {
    pub(super) fn respond(self, response: Response) {
        // The caller may have stopped waiting.
        let _ = self.reply.send(response);
    }
}

/// A read that is waiting for its read index to be confirmed or applied.
struct Read {
    prefix: String,
    after: String,
    caller: Caller,
}

/// A change that is in the log.
struct Proposed {
    term: u64,
    at: Instant,
    caller: Caller,
}

#[derive(Default)]
pub(super) struct Requests {
    /// Changes to be proposed together.
    queued: Vec<(Bytes, Caller)>,
    /// Proposed changes by log index.
    proposed: BTreeMap<u64, Proposed>,
    /// For the client id and sequence number of each queued or proposed change, its later callers.
    retries: BTreeMap<(u64, u64), Vec<Caller>>,
    last_applied: Option<Instant>,
    reads: BTreeMap<u64, Read>,
    reads_begun: u64,
}

impl Requests {
    /// Queues a change for the next call of [`Requests::propose`].
    pub(super) fn queue(&mut self, local: &Local, command: Command, caller: Caller) {
        if let Some(retries) = self.retries.get_mut(&(caller.client, caller.sequence)) {
            probe("metadata: a retry waits for its first attempt");
            retries.push(caller);
            if retries.len() > RETRIES_MAX {
                retries.remove(0).respond(Response::Unknown("the change has not been committed yet".to_string()));
            }
            return;
        }
        if matches!(command, Command::Set { .. }) && self.backlog().is_some_and(|it| it.is_overloaded(local.now())) {
            probe("metadata: a change of a setting is shed");
            return caller.respond(Response::not_started(ErrorCode::Overloaded, "the metadata leader is overloaded"));
        }
        let at_micros = local.world.clock().wall().micros;
        let proposal =
            Proposal { client: caller.client, sequence: caller.sequence, since: caller.since, at_micros, command };
        let entry = proposal.encode();
        if entry.len() > COMMAND_BYTES_MAX {
            let message = format!(
                "the metadata change is {} bytes, above the limit of {COMMAND_BYTES_MAX}; store large values in a keyspace",
                entry.len()
            );
            return caller.respond(Response::rejected(ErrorCode::ValueTooLarge, message));
        }
        self.retries.insert((caller.client, caller.sequence), Vec::new());
        self.queued.push((entry, caller));
    }

    fn backlog(&self) -> Option<Backlog> {
        let (_, oldest) = self.proposed.first_key_value()?;
        Some(Backlog { changes: self.proposed.len(), oldest_proposed: oldest.at, last_applied: self.last_applied? })
    }

    pub(super) fn propose(&mut self, local: &mut Local) {
        if self.queued.is_empty() {
            return;
        }
        let (entries, callers): (Vec<Bytes>, Vec<Caller>) = std::mem::take(&mut self.queued).into_iter().unzip();
        match local.machine.propose(entries) {
            Ok((first, outputs)) => {
                local.outputs.and_then(outputs);
                let term = local.machine.status().term;
                let at = local.now();
                self.proposed.extend((first..).zip(callers.into_iter().map(|caller| Proposed { term, at, caller })));
            }
            Err(refusal) => callers.into_iter().for_each(|caller| self.finish(caller, refused(refusal))),
        }
    }

    /// Answers the change that was proposed at `index`, now that the entry of `term` was applied there.
    pub(super) fn answer_change(&mut self, (index, term): (u64, u64), result: Result<u64, Rejection>, now: Instant) {
        let Some(Proposed { term: proposed_term, caller, .. }) = self.proposed.remove(&index) else { return };
        self.last_applied = Some(now);
        let response = match result {
            _ if proposed_term != term => Response::Unknown("a new metadata leader replaced the log entry".to_string()),
            Ok(index) => Response::Done(Answer::Changed { index }),
            Err(Rejection::Refused(error)) => Response::Rejected(error),
            Err(Rejection::Forgotten) => Response::not_started(ErrorCode::Unavailable, FORGOTTEN),
        };
        self.finish(caller, response);
    }

    /// Answers a queued or proposed change, and its retries.
    fn finish(&mut self, caller: Caller, response: Response) {
        let retries = self.retries.remove(&(caller.client, caller.sequence)).unwrap_or_default();
        // The first attempt is answered first, so that its sender learns how long the change took.
        for caller in std::iter::once(caller).chain(retries) {
            caller.respond(response.clone());
        }
    }

    /// The next leader may or may not keep the proposed entries. Clients retry with the same sequence number.
    pub(super) fn abandon_changes(&mut self) {
        for Proposed { caller, .. } in std::mem::take(&mut self.proposed).into_values() {
            self.finish(caller, Response::Unknown("the metadata leader changed".to_string()));
        }
    }

    /// Begins a linearizable read.
    pub(super) fn begin_read(&mut self, local: &mut Local, prefix: String, after: String, caller: Caller) {
        self.reads_begun += 1;
        match local.machine.read(self.reads_begun) {
            Ok(outputs) => {
                local.outputs.and_then(outputs);
                self.reads.insert(self.reads_begun, Read { prefix, after, caller });
            }
            Err(refusal) => caller.respond(refused(refusal)),
        }
    }

    /// Answers the reads whose read index has been applied.
    pub(super) fn answer_reads(&mut self, local: &mut Local) {
        for ready in std::mem::take(&mut local.outputs.reads) {
            if ready.index.is_some_and(|index| index > local.applied) {
                local.outputs.reads.push(ready);
                continue;
            }
            let Some(Read { prefix, after, caller }) = self.reads.remove(&ready.read) else { continue };
            caller.respond(match ready.index {
                Some(_) => read_page(local, &prefix, &after),
                None => Response::NotLeader { leader: local.machine.status().leader },
            });
        }
    }

    /// Drops the reads, because the machine that would confirm them was replaced.
    pub(super) fn abandon_reads(&mut self) {
        self.reads.clear();
    }
}

/// Reads a page of documents from local state.
pub(super) fn read_page(local: &Local, prefix: &str, after: &str) -> Response {
    let mut bytes = 0;
    let page = local.metadata.documents(prefix, after).take(DOCUMENTS_MAX).take_while(|(_, document)| {
        let is_first = bytes == 0;
        bytes += document.len();
        is_first || bytes <= DOCUMENTS_BYTES_MAX
    });
    let documents = page.map(|(name, document)| {
        let document = serde_json::from_slice(document).expect("documents were written as JSON");
        (name.to_string(), for_clients(name, document))
    });
    Response::Done(Answer::Documents { applied: local.applied, documents: documents.collect() })
}

pub(super) fn transfer_leadership(local: &mut Local, to: NodeId) -> Response {
    local.machine.transfer(to).map_or_else(refused, |outputs| {
        local.outputs.and_then(outputs);
        Response::Done(Answer::Transferring)
    })
}

/// Converts a Raft refusal into a client reply.
fn refused(refusal: Refusal) -> Response {
    let unable = |code: ErrorCode| Response::not_started(code, refusal.to_string());
    match refusal {
        Refusal::NotLeader { leader } => Response::NotLeader { leader },
        Refusal::Transferring { to } => Response::NotLeader { leader: Some(to) },
        Refusal::ChangeUnderWay | Refusal::NotSettled => unable(ErrorCode::Conflict),
        Refusal::NoVoters | Refusal::NoSuccessor { .. } => unable(ErrorCode::InvalidState),
    }
}
