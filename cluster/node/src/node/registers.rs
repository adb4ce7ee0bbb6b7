//! Client requests for linearizable keys, retried across epoch changes.
//!
//! ```text
//!   get, put, delete, change ─▶ propose in this epoch ─▶ a replica is in a newer one? retry there, remembering earlier proposals
//! ```

use std::sync::Arc;

use bytes::Bytes;
use engine::world::Clock;

use super::Shared;
use super::clients::failed;
use super::epochs::LeftOver;
use super::keyspaces::{Addressed, Asked};
use crate::coordinator::{Agreement, Completed, Failure, Late};
use crate::register::{Condition, Ended, Wanted};
use crate::versioning::{ReadRow, Stamp};
use crate::wire::{ClientChange, ClientReply, DocumentReply};
use crate::world::{ClientId, ClusterWorld, NodeId};

/// A version that no write gets.
const NEVER: Stamp = Stamp { time: 0, node: NodeId(0) };

impl<W: ClusterWorld> Shared<W> {
    /// Runs CASPaxos for one request, following epoch changes.
    pub(super) async fn agree(
        &self,
        addressed: Addressed<W>,
        key: Bytes,
        wanted: Wanted,
    ) -> (Completed<Ended>, Option<LeftOver<W>>) {
        let Addressed { mut coordinator, level, timeout, waited, .. } = addressed;
        let mut agreement = Agreement::new(key, wanted, level, (self.world.clock().now(), timeout));
        loop {
            let (tried, late) = coordinator.agree(&mut agreement).await;
            let answered = self.world.clock().now();
            match self.follow(&coordinator, tried.newer_epoch, agreement.deadline()).await {
                Some(next) => coordinator = next,
                None => {
                    let in_vain = self.world.clock().now().saturating_since(answered);
                    let late = late.map(|late| (Arc::clone(&coordinator), Late::Write(late)));
                    return (tried.completed.after(waited + in_vain), late);
                }
            }
        }
    }

    /// Reads a linearizable key.
    pub(super) async fn read_agreed(
        &self,
        addressed: Addressed<W>,
        key: Bytes,
    ) -> (Completed<Option<ReadRow>>, Option<LeftOver<W>>) {
        let (Completed { result, report }, late) = self.agree(addressed, key, Wanted::Read).await;
        let held = |ended| match ended {
            Ended::Holds(row) | Ended::Differs(row) => row,
            Ended::Made(_) => None,
        };
        (Completed { result: result.map(held), report }, late)
    }

    /// Writes or deletes a linearizable key unconditionally.
    pub(super) async fn store_agreed(
        &self,
        addressed: Addressed<W>,
        key: Bytes,
        value: Option<Bytes>,
    ) -> (Completed<Stamp>, Option<LeftOver<W>>) {
        let (Completed { result, report }, late) = self.agree(addressed, key, Wanted::Change(value, None)).await;
        let made = |ended| match ended {
            Ended::Made(version) => Ok(version),
            Ended::Holds(_) | Ended::Differs(_) => Err(Failure::bad_request("a write without a condition has none")),
        };
        (Completed { result: result.and_then(made), report }, late)
    }

    /// Executes a conditional write and replies to the client.
    pub(super) async fn change(&self, (client, request): (ClientId, u64), change: ClientChange) -> Option<LeftOver<W>> {
        let ClientChange { key, value, level, timeout_micros, keyspace, condition, shape: served } = change;
        let refuse = |failure: Failure| {
            self.reply(client, request, failed(&failure));
            None
        };
        let condition = match condition.map(Condition::from_wire) {
            Some(None) => return refuse(Failure::bad_request("the condition makes no sense")),
            condition => condition.flatten(),
        };
        let timeout = self.timeout(timeout_micros);
        let asked = Asked { client, request, keyspace, level, timeout, is_write: true };
        let addressed = self.address_or_reply(asked).await?;
        if !addressed.is_linearizable {
            let reason = "only a keyspace made with `--conflict linearizable` takes writes with a condition";
            return refuse(Failure::bad_request(reason));
        }
        let (shape, name) = (self.shape(&addressed), addressed.name.clone());
        let value = value.map(|value| shape.of(value));
        let warnings = match self.check_value(&addressed, value.as_ref()) {
            Ok(warnings) => warnings,
            Err(failure) => return refuse(failure),
        };
        self.note_hot(&addressed, &key, true);
        // If the schema version has changed, use a condition that always fails, so that the client gets the current document.
        let is_outdated = served.is_some_and(|served| served != shape.number());
        let condition = if is_outdated { Some(Condition::Version(NEVER)) } else { condition };
        let compared = match &condition {
            Some(Condition::Value(compared)) if shape.number() > 0 => Some(compared.clone()),
            _ => None,
        };
        let wanted = Wanted::Change(value.clone(), condition);
        let (mut completed, mut late) = self.agree(addressed, key.clone(), wanted).await;
        // The stored document may be the expected one in the other schema version, and the backfill may rewrite it at any time.
        let mut tried = compared.clone();
        while let (Some(compared), Ok(Ended::Differs(Some(row)))) = (&compared, &completed.result)
            && let Some(stored) = &row.row.value
            && Some(stored) != tried.as_ref()
            && shape.of(stored.clone()) == shape.of(compared.clone())
        {
            tried = Some(stored.clone());
            let again = Asked { client, request, keyspace: name.clone(), level, timeout, is_write: true };
            let addressed = self.address_or_reply(again).await?;
            let wanted = Wanted::Change(value.clone(), Some(Condition::Value(stored.clone())));
            (completed, late) = Box::pin(self.agree(addressed, key.clone(), wanted)).await;
        }
        let mut made = DocumentReply { shape: shape.number(), ..Default::default() };
        let reply = match &completed.result {
            Ok(Ended::Made(version)) => {
                made.warnings = warnings;
                ClientReply { version: Some((*version).into()), ..Default::default() }
            }
            Ok(Ended::Holds(row) | Ended::Differs(row)) => {
                let version = row.as_ref().map(|row| row.version().into());
                let value = row.as_ref().and_then(|row| row.row.value.clone());
                let value = value.map(|value| shape.of(value));
                ClientReply { version, value, differs: true, ..Default::default() }
            }
            Err(failure) => failed(failure),
        };
        let report = completed.report.map(|report| report.to_wire());
        self.reply(client, request, ClientReply { report, documents: made.boxed(), ..reply });
        late
    }
}
