//! Request handling: local answers, requests that need a quorum, and preconditions that only the leader can check.
//!
//! ```text
//!   status, stale read ─▶ answered locally      read ─▶ confirm leadership ─▶ answered once applied      change ─▶ the log
//! ```

use std::collections::BTreeSet;
use std::time::Duration;

use engine::world::Clock;

use super::{Ask, Participant, Read};
use crate::Feature;
use crate::compat::metadata::encode_entry;
use crate::metadata::command::{Command, Proposal, Request, Response};
use crate::metadata::outcome::{Refused, told};
use crate::metadata::records::{Answer, GroupStatus};
use crate::outcome::ErrorCode;
use crate::raft::Refusal;
use crate::wire::SPEAK_VERSION;
use crate::world::{ClusterWorld, NodeId};

/// A member that is silent for this long counts as down.
const AWAY: Duration = Duration::from_secs(3);

/// Limits on one response: document count and bytes. A single document may exceed the byte limit.
const DOCUMENTS_MAX: usize = 10_000;
const DOCUMENTS_BYTES_MAX: usize = 4 << 20;

/// Maximum command size in bytes. It fits the longest setting value plus its expected previous value, fully JSON-escaped.
/// Checked before proposing, because a logged entry must fit every later stage.
const COMMAND_BYTES_MAX: usize = 1 << 20;

impl<W: ClusterWorld> Participant<W> {
    pub(super) fn ask(&mut self, ask: Ask) {
        let Ask { request, client, sequence, since, reply } = ask;
        let answer = match request {
            Request::Status => Response::Done(Answer::Status(Box::new(self.status()))),
            Request::Rejoin { cluster } => {
                self.successors.asked = Some((cluster, reply));
                return;
            }
            Request::Bootstrap(founding) => {
                self.founding = Some((founding, reply));
                return;
            }
            Request::Recover => {
                self.recovering = Some(reply);
                return;
            }
            Request::Read { prefix, after, stale: true } => self.read(&prefix, &after),
            _ if !self.machine.is_leader() => Response::NotLeader { leader: self.machine.status().leader },
            Request::Read { prefix, after, stale: false } => {
                self.reads_begun += 1;
                match self.machine.read(self.reads_begun) {
                    Ok(outputs) => {
                        self.outputs.and_then(outputs);
                        self.reads.insert(self.reads_begun, Read { prefix, after, reply });
                        return;
                    }
                    Err(refusal) => refused(refusal),
                }
            }
            Request::Transfer { to } => match self.machine.transfer(to) {
                Ok(outputs) => {
                    self.outputs.and_then(outputs);
                    Response::Done(Answer::Transferring)
                }
                Err(refusal) => refused(refusal),
            },
            Request::Change(command) => match self.check(&command) {
                Err((code, message)) => Response::not_started(code, message),
                Ok(()) => {
                    // Translate the command of older builds, so that the new disk is rebuilt before it serves.
                    let command = match command {
                        Command::KnowDisk { node, disk, instead_of, speaks } if instead_of != 0 => {
                            Command::ReplaceDisk { node, disk, instead_of, speaks }
                        }
                        command => command,
                    };
                    let at_micros = self.world.clock().wall().micros;
                    let proposal = Proposal { client, sequence, since, at_micros, command };
                    let entry =
                        encode_entry(proposal, self.metadata.version()).expect("the cluster supports the command");
                    if entry.len() <= COMMAND_BYTES_MAX {
                        self.proposals.push((entry, reply));
                        return;
                    }
                    Response::rejected(
                        ErrorCode::ValueTooLarge,
                        format!(
                            "the metadata change is {} bytes, above the limit of {COMMAND_BYTES_MAX}; store \
                                 large values in a keyspace",
                            entry.len()
                        ),
                    )
                }
            },
        };
        // The caller may have stopped waiting.
        let _ = reply.send(answer);
    }

    /// Checks the preconditions that depend on leader-only state.
    fn check(&self, command: &Command) -> Result<(), (ErrorCode, String)> {
        if let Some(feature) = command.feature().filter(|feature| !self.metadata.supports(*feature)) {
            return Err((ErrorCode::UpgradeRequired, feature.needs_upgrade()));
        }
        let membership = &self.machine.status().membership;
        match command {
            Command::RemoveNode { node } if !self.is_silent(*node) && self.is_handing_over(*node) => {
                Err((ErrorCode::Conflict, format!("{node} is still handing over its rows; retry shortly")))
            }
            Command::AcceptLoss { node } if !self.is_silent(*node) && self.metadata.filling(*node).is_err() => {
                Err((ErrorCode::InvalidState, format!("no loss to accept: {node} is up and is not being rebuilt")))
            }
            Command::RemoveNode { node } if membership.is_voter(*node) => {
                let left: BTreeSet<NodeId> = membership.voters.iter().copied().filter(|voter| voter != node).collect();
                let alive = left.iter().filter(|voter| !self.is_silent(**voter)).count();
                if left.is_empty() || alive <= left.len() / 2 {
                    let left = left.len();
                    return Err((
                        if left == 0 { ErrorCode::InvalidState } else { ErrorCode::Unavailable },
                        format!(
                            "removing {node} would lose the metadata quorum: {alive} of the {left} remaining \
                                 voters are up"
                        ),
                    ));
                }
                Ok(())
            }
            Command::MoveNode { node, address, .. } if self.metadata.supports(Feature::AddressSwaps) => {
                let mut others = self.members.iter().filter(|(other, _)| *other != node);
                match others.find(|(other, member)| member.address == *address && self.is_at_its_address(**other)) {
                    Some((other, _)) => {
                        let taken = Refused::AddressTaken(*other, address.clone());
                        Err((taken.code(), taken.to_string()))
                    }
                    None => Ok(()),
                }
            }
            Command::KnowDisk { node, instead_of, .. } | Command::ReplaceDisk { node, instead_of, .. }
                if *instead_of != 0 && membership.nodes().contains(node) =>
            {
                Err((
                    ErrorCode::Conflict,
                    format!("the old disk of {node} is still a member of the metadata group; retry shortly"),
                ))
            }
            _ => Ok(()),
        }
    }

    fn is_handing_over(&self, node: NodeId) -> bool {
        let is_pending = self.metadata.handover().is_some_and(|handover| handover.sources().contains_key(&node));
        is_pending && self.metadata.held(node) == Ok(0)
    }

    /// Whether another node has not been heard from recently.
    pub(super) fn is_silent(&self, node: NodeId) -> bool {
        let now = self.world.clock().now();
        let heard = self.heard.get(&node).is_some_and(|(at, _)| now.saturating_since(*at) < AWAY);
        node != self.node && !heard
    }

    /// Reads a page of documents from local state.
    pub(super) fn read(&self, prefix: &str, after: &str) -> Response {
        let mut bytes = 0;
        let page = self.metadata.documents(prefix, after).take(DOCUMENTS_MAX).take_while(|(_, document)| {
            let is_first = bytes == 0;
            bytes += document.len();
            is_first || bytes <= DOCUMENTS_BYTES_MAX
        });
        let documents = page.map(|(name, document)| {
            let document = serde_json::from_slice(document).expect("documents were written as JSON");
            (name.to_string(), told(name, document))
        });
        Response::Done(Answer::Documents { applied: self.applied, documents: documents.collect() })
    }

    pub(in crate::metadata) fn outgoing_voters(&self) -> Vec<NodeId> {
        self.machine.log().membership().0.outgoing.iter().copied().collect()
    }

    /// This node's view of the group.
    pub(in crate::metadata) fn status(&self) -> GroupStatus {
        let status = self.machine.status();
        GroupStatus {
            node: self.node,
            cluster: self.identity.cluster,
            disk: self.identity.disk,
            speaks: SPEAK_VERSION,
            role: status.role.to_string(),
            term: status.term,
            leader: status.leader,
            epoch: self.metadata.plan().map_or(0, |plan| plan.epoch),
            last: status.last_index,
            committed: status.committed,
            applied: self.applied,
            voters: status.membership.voters.iter().copied().collect(),
            learners: status.membership.learners.iter().copied().collect(),
            disks: self.members.iter().map(|(node, member)| (*node, member.disk)).collect(),
            held: status.held,
            silent: if self.machine.is_leader() {
                status.membership.voters.iter().copied().filter(|voter| self.is_silent(*voter)).collect()
            } else {
                Vec::new()
            },
            strangers: self.strangers.clone(),
            elected: self.elected.clone(),
            stopped: None,
        }
    }
}

/// Converts a Raft refusal into a client reply.
pub(super) fn refused(refusal: Refusal) -> Response {
    let unable = |code: ErrorCode| Response::not_started(code, refusal.to_string());
    match refusal {
        Refusal::NotLeader { leader } => Response::NotLeader { leader },
        Refusal::Transferring { to } => Response::NotLeader { leader: Some(to) },
        Refusal::ChangeUnderWay | Refusal::NotSettled => unable(ErrorCode::Conflict),
        Refusal::NoVoters | Refusal::NoSuccessor { .. } => unable(ErrorCode::InvalidState),
    }
}
