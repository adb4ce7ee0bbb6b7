//! Executes client requests and sends their replies.
//!
//! ```text
//!   get, put, delete, scan ──▶ resolve the keyspace (keyspaces.rs) ──▶ run in the current epoch (epochs.rs) ──▶ ClientReply
//!   metadata ────────────────▶ the metadata group
//! ```

use std::time::Duration;

use bytes::Bytes;
use engine::world::Clock;
use tokio::sync::SemaphorePermit;

use super::Shared;
use super::epochs::LeftOver;
use super::keyspaces::{Addressed, Asked};
use super::schemas::check_command;
use crate::coordinator::{Completed, Failure, FailureKind};
use crate::limits::MAX_TIMEOUT_MICROS;
use crate::metadata::Request;
use crate::metrics::Metrics;
use crate::rpc::Answers;
use crate::versioning::{ReadRow, Stamp};
use crate::wire::{self, Body, ClientReply, DocumentReply, Message, SiblingValues};
use crate::world::{ClientId, ClusterWorld, Network, NodeId, Peer};

const NO_TOKEN: &str = "the token is not a version that any node has given out";

impl<W: ClusterWorld> Shared<W> {
    /// Executes a client request and replies. Returns any follow-up work for replicas that missed it.
    pub(super) async fn coordinate(&self, client: ClientId, message: Message) -> Option<LeftOver<W>> {
        let request = message.request;
        match message.body {
            Body::ClientMetadata(ask) => {
                let reply = self.ask_group(ask, (client.0, request)).await;
                self.reply(client, request, reply);
            }
            Body::ClientGet(get) => {
                let (level, timeout) = (get.level, self.timeout(get.timeout_micros));
                let asked = Asked { client, request, keyspace: get.keyspace, level, timeout, is_write: false };
                let addressed = self.address_or_reply(asked).await?;
                let replicas = addressed.coordinator.placement().replication();
                let (addressed, _room) =
                    self.room_or_reply((client, request), addressed, &self.answers, replicas).await?;
                self.note_hot(&addressed, &get.key, false);
                let Ok(token) = get.token.map(Stamp::try_from).transpose() else {
                    self.reply(client, request, failed(&Failure::bad_request(NO_TOKEN)));
                    return None;
                };
                let shape = self.shape(&addressed);
                let (name, key) = (addressed.name.clone(), get.key.clone());
                let (completed, late) = self.read(addressed, get.key, token).await;
                self.note_ended((&name, &key), false, &completed);
                if let Ok(Some(row)) = &completed.result {
                    self.answers.note(row.stored.len());
                }
                let reply = answer(completed, |row, reply| {
                    reply.documents = DocumentReply { shape: shape.number(), ..Default::default() }.boxed();
                    let Some(row) = row else { return };
                    reply.version = Some(row.version().into());
                    let ReadRow { row, siblings, .. } = row;
                    reply.value = row.value.map(|value| shape.of(value));
                    reply.siblings = siblings.map(|siblings| {
                        Box::new(SiblingValues { values: siblings.values(), context: siblings.seen().encode() })
                    });
                });
                self.reply(client, request, reply);
                return late;
            }
            Body::ClientPut(put) => {
                let (level, timeout) = (put.level, self.timeout(put.timeout_micros));
                let asked = Asked { client, request, keyspace: put.keyspace, level, timeout, is_write: true };
                return self.write(asked, put.key, Some(put.value), (put.token, put.context)).await;
            }
            Body::ClientDelete(delete) => {
                let (level, timeout) = (delete.level, self.timeout(delete.timeout_micros));
                let asked = Asked { client, request, keyspace: delete.keyspace, level, timeout, is_write: true };
                return self.write(asked, delete.key, None, (delete.token, delete.context)).await;
            }
            // Boxed to keep the future of every other request small.
            Body::ClientChange(change) => return Box::pin(self.change((client, request), *change)).await,
            Body::ClientCells(ask) => Box::pin(self.read_cells((client, request), *ask)).await,
            Body::ClientScan(scan) => {
                let (level, timeout) = (scan.level, self.timeout(scan.timeout_micros));
                let keyspace = scan.keyspace.clone();
                let asked = Asked { client, request, keyspace, level, timeout, is_write: false };
                let addressed = self.address_or_reply(asked).await?;
                let sought = match self.sought(scan, addressed.is_linearizable) {
                    Ok(sought) => sought,
                    Err(failure) => {
                        self.reply(client, request, failed(&failure));
                        return None;
                    }
                };
                let members = addressed.coordinator.placement().members().len();
                let (addressed, _room) = self.room_or_reply((client, request), addressed, &self.pages, members).await?;
                let shape = self.shape(&addressed);
                // Boxed to keep the future of every other request small.
                let mut page = Box::pin(self.scan(addressed, &sought.listing)).await;
                if let Ok(page) = &mut page.result {
                    page.rows.iter_mut().for_each(|(_, value)| *value = shape.of(std::mem::take(value)));
                }
                if let Ok(page) = &page.result {
                    self.pages.note(page.rows.iter().map(|(key, value)| key.len() + value.len()).sum());
                }
                let reply = answer(page, |page, reply| {
                    let query_cost = sought.cost(&page);
                    reply.documents = DocumentReply { query_cost, ..Default::default() }.boxed();
                    reply.rows = page.rows.into_iter().map(|(key, value)| wire::KeyValue { key, value }).collect();
                    reply.next = page.next.unwrap_or_default();
                });
                self.reply(client, request, reply);
            }
            _ => {
                let failure = Failure::bad_request("a client may get, put, delete, scan and ask for the status");
                self.reply(client, request, failed(&failure));
            }
        }
        None
    }

    /// Executes a client's metadata request.
    async fn ask_group(&self, ask: wire::ClientMetadata, number: (u64, u64)) -> ClientReply {
        let Some(group) = &self.group else {
            return failed(&Failure::bad_request("the members of this cluster are fixed: it has no metadata group"));
        };
        let request: Request = match serde_json::from_slice(&ask.request) {
            Ok(request) => request,
            Err(error) => return failed(&Failure::bad_request(format!("the request makes no sense: {error}"))),
        };
        if let Err(failure) = check_command(&request) {
            return failed(&failure);
        }
        match group.request(request, number, self.timeout(ask.timeout_micros)).await {
            Ok(answer) => {
                let metadata = serde_json::to_vec(&answer).expect("an answer is plain values").into();
                ClientReply { metadata, ..Default::default() }
            }
            Err(failure) => failed(&failure),
        }
    }

    pub(super) fn cluster_and_epoch(&self) -> (u64, u64) {
        let coordinator = self.coordinator.load();
        (coordinator.placement().cluster(), coordinator.placement().epoch())
    }

    /// Rejects a coordinator's request before any work starts.
    pub(super) fn refuse(&self, node: NodeId, request: u64, kind: FailureKind, reason: String) {
        let refused = Some(Failure::not_applied(kind, reason).to_wire());
        let reply = wire::ReplicaReply { refused, wall_micros: self.world.clock().wall().micros, ..Default::default() };
        let (cluster, epoch) = self.cluster_and_epoch();
        let frame = wire::encode_in(cluster, request, epoch, Body::ReplicaReply(reply));
        self.world.network().send(Peer::Node(node), frame);
    }

    async fn write(
        &self,
        asked: Asked,
        key: Bytes,
        value: Option<Bytes>,
        (token, context): (Option<wire::Version>, Bytes),
    ) -> Option<LeftOver<W>> {
        let (client, request) = (asked.client, asked.request);
        let addressed = self.address_or_reply(asked).await?;
        let token = match token.map(Stamp::try_from).transpose() {
            Ok(token) => token,
            Err(_) => {
                let failure = Failure::bad_request(NO_TOKEN);
                self.reply(client, request, failed(&failure));
                return None;
            }
        };
        let shape = self.shape(&addressed);
        let value = value.map(|value| shape.of(value));
        let warnings = match self.check_value(&addressed, value.as_ref()) {
            Ok(warnings) => warnings,
            Err(failure) => {
                self.reply(client, request, failed(&failure));
                return None;
            }
        };
        self.note_hot(&addressed, &key, true);
        let (name, noted) = (addressed.name.clone(), key.clone());
        let (completed, late) = self.store(addressed, key, value, (token, context)).await;
        self.note_ended((&name, &noted), true, &completed);
        let reply = answer(completed, |stamp, reply| {
            reply.version = Some(stamp.into());
            reply.documents = DocumentReply { warnings, ..Default::default() }.boxed();
        });
        self.reply(client, request, reply);
        late
    }

    /// Resolves a request's keyspace and coordinator. On failure, replies to the client and returns `None`.
    pub(super) async fn address_or_reply(&self, asked: Asked) -> Option<Addressed<W>> {
        let (client, request) = (asked.client, asked.request);
        let addressed = self.address(asked).await;
        addressed.inspect_err(|failure| self.reply(client, request, failed(failure))).ok()
    }

    /// Reserves memory for `count` responses within the request's timeout. On failure, replies to the client and returns `None`.
    async fn room_or_reply<'a>(
        &self,
        (client, request): (ClientId, u64),
        addressed: Addressed<W>,
        answers: &'a Answers,
        count: usize,
    ) -> Option<(Addressed<W>, SemaphorePermit<'a>)> {
        let Some((room, took)) = answers.hold(count, addressed.timeout, self.world.clock()).await else {
            let reason = "other reads of large values are in progress: wait and try again";
            self.reply(client, request, failed(&Failure::not_applied(FailureKind::Overloaded, reason)));
            return None;
        };
        let (timeout, waited) = (addressed.timeout.saturating_sub(took), addressed.waited + took);
        Some((Addressed { timeout, waited, ..addressed }, room))
    }

    pub(super) fn timeout(&self, asked_micros: u64) -> Duration {
        let asked = match asked_micros {
            0 => self.config.request_timeout,
            micros => Duration::from_micros(micros.min(MAX_TIMEOUT_MICROS)),
        };
        // A request must not outlive the tombstones that it could have missed.
        asked.min(self.coordinator.load().replica().floors().kept() / 4)
    }

    pub(super) fn reply(&self, client: ClientId, request: u64, reply: ClientReply) {
        let counter = match &reply.failure {
            None => &self.metrics.operations_ok,
            Some(failure) if !failure.certainly_not_applied => &self.metrics.operations_unknown,
            Some(_) => &self.metrics.operations_not_applied,
        };
        Metrics::add(counter, 1);
        if let Some(failure) = &reply.failure {
            self.requests.note_failure(&failure.reason, self.world.clock().wall());
        }
        let Some(reply) = self.inside.deliver((client, request), reply) else { return };
        let (cluster, epoch) = self.cluster_and_epoch();
        let frame = wire::encode_in(cluster, request, epoch, Body::ClientReply(reply));
        self.world.network().send(Peer::Client(client), frame);
    }
}

fn answer<T>(completed: Completed<T>, fill: impl FnOnce(T, &mut ClientReply)) -> ClientReply {
    let mut reply = match completed.result {
        Ok(value) => {
            let mut reply = ClientReply::default();
            fill(value, &mut reply);
            reply
        }
        Err(failure) => failed(&failure),
    };
    reply.report = completed.report.map(|report| report.to_wire());
    reply
}

pub(super) fn failed(failure: &Failure) -> ClientReply {
    ClientReply { failure: Some(failure.to_wire()), ..Default::default() }
}
