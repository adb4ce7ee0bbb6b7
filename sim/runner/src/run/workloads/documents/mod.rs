//! The document workload, in a linearizable keyspace: documents are read by key or by index, and written whole or patched.
//!
//! ```text
//!   write v17 to k3   {"of":"k3","group":2,"items":[3,2,3,26],"value":"v17:40....."}     put │ conditional put │ either kind of patch
//!   read k3           get │ query of = "k3" │ query group >= 0 or any item: k3 must be in the result, on one page or several
//!   meanwhile         by-group and by-item are created at 1/4 of the run; some runs drop and recreate by-group repeatedly
//!                     half of the runs start without indexes, then create and drop all of them repeatedly
//!                     a schema is added that some writes violate
//!                     at 1/3 of the run a migration moves `value` into `inner`; half of the runs roll it back, and some do so
//!                     only after the backfill has finished
//! ```
//!
//! Every read method has the same guarantees, so the register checks also cover queries.

mod at_rest;
mod changes;
mod patches;

use std::time::Duration;

use bytes::Bytes;
use cluster::client::requester::{Patched, Requester};
use cluster::client::{Search, Wanted};
use cluster::coordinator::Level;
use cluster::documents::{DocumentError, Patch};
use cluster::metadata::Command;
use cluster::outcome::ErrorCode;
use cluster::world::NodeId;
use engine::world::Rng;
use serde_json::{Value, json};

use super::values::{key_name, stored_value, value_text};
use super::{Asked, AtRest, Boxed, Context, Found, Operations, Read, Workload, outcome, registers, rows};
use crate::history::{OperationKind, Outcome};
use crate::run::arrivals::Order;
use crate::run::nodes::Cluster;
use crate::scenario::{DataModel, Scenario};
use crate::world::Simulator;

const KEYSPACE: &str = "documents";

/// A session that finds documents by the index of their keys.
const SESSION_BY_KEY: u32 = 1;

const BY_KEY: &str = "by-key";
const BY_GROUP: &str = "by-group";
const BY_ITEM: &str = "by-item";

/// The number of `group` values: few, so that most writes move a document relative to others in the index.
const GROUPS: u64 = 5;

/// The size of a small query page.
const PAGE: usize = 3;

pub(super) struct Documents;

impl Workload for Documents {
    fn keyspace(&self) -> &'static str {
        KEYSPACE
    }

    fn stored(&self, key: u32, (number, length): (u64, usize), _: bool) -> Bytes {
        document(key, number, length)
    }

    fn probe(&self, name: Bytes) -> (Bytes, Bytes) {
        (name, Bytes::from_static(b"\"rest\""))
    }

    fn may_scan(&self) -> bool {
        true
    }

    fn prepare<'a>(&self, simulator: &'a Simulator, cluster: &'a Cluster, deadline: u64) -> Boxed<'a, ()> {
        Box::pin(changes::prepare(simulator, cluster, deadline))
    }

    fn model(&self) -> Option<DataModel> {
        Some(DataModel::Documents)
    }

    fn change<'a>(
        &self,
        simulator: &'a Simulator,
        cluster: &'a Cluster,
        plan: &'a Scenario,
        zero: u64,
    ) -> Boxed<'a, Vec<String>> {
        Box::pin(changes::change_all(simulator, cluster, zero, plan.workload.duration_micros))
    }

    fn first_commands(&self) -> Vec<Command> {
        vec![changes::index_by_key()]
    }

    fn timed_commands(&self, plan: &Scenario, rng: &Rng) -> Vec<(u64, Command)> {
        let drawn = |what| rng.fork(what).chance(1, 2);
        changes::changes(plan.workload.duration_micros, drawn("indexes"), drawn("migrations"))
    }

    fn check_at_rest<'a>(&self, rest: AtRest<'a>) -> Boxed<'a, Vec<String>> {
        Box::pin(at_rest::check(rest))
    }
}

impl Operations for Documents {
    fn perform<'a>(&self, client: &'a mut Requester, order: &'a Order, context: Context<'a>) -> Boxed<'a, Asked> {
        let Context { session, timeout, .. } = context;
        Box::pin(perform(client, order, context.levels(order), timeout, session))
    }

    fn read_versions<'a>(&'a self, client: &'a mut Requester, _: NodeId, read: Read<'a>) -> Boxed<'a, Found> {
        Box::pin(async move {
            let (value, versions) = super::read_versions(client, read, |values| self.contents(values)).await?;
            let value = match find(client, read.key, read.level, read.timeout, SESSION_BY_KEY).await {
                Some(Outcome::Ok { value: by_index }) if by_index != value => {
                    let [value, by_index] = [value, by_index].map(|it| it.unwrap_or_else(|| "nothing".to_string()));
                    Some(format!("{value}, but an index query returned {by_index}"))
                }
                _ => value,
            };
            Ok((value, versions))
        })
    }
}

fn fields(number: u64, length: usize) -> Value {
    let value = stored_value(number, length, true);
    json!({ "group": number % GROUPS, "items": patches::items(number), "value": String::from_utf8_lossy(&value) })
}

/// The document that a write stores under a key.
pub(in crate::run) fn document(key: u32, number: u64, length: usize) -> Bytes {
    let mut document = fields(number, length);
    document["of"] = key_name(key).into();
    Bytes::from(document.to_string())
}

/// The name of the value in a document, if its fields are consistent with each other.
pub(super) fn name_in(document: &[u8]) -> Option<String> {
    let document: Value = serde_json::from_slice(document).ok()?;
    let (old, new) = (&document["value"], &document["inner"]["value"]);
    // Having both fields would mean that two writes were mixed.
    let value = if new.is_null() { old } else { old.is_null().then_some(new)? };
    let name = value_text(value.as_str()?.as_bytes());
    let number: u64 = name.strip_prefix('v')?.parse().ok()?;
    (document["group"] == number % GROUPS && document["items"] == json!(patches::items(number))).then_some(name)
}

/// Performs one operation. For a compare-and-set, also returns the expected value.
async fn perform(
    client: &mut Requester,
    order: &Order,
    (read, write): (Level, Level),
    timeout: Duration,
    session: u32,
) -> Asked {
    match (order.kind, order.value) {
        (OperationKind::Read, _) if !session.is_multiple_of(3) => {
            let found = find(client, &key_name(order.key), read, timeout, session).await;
            match found {
                Some(outcome) => outcome.into(),
                // The query was inconclusive, for example because the index is not built yet. Fall back to a get.
                None => rows::perform(client, order, Some(read), timeout, true).await,
            }
        }
        (OperationKind::Write, Some((number, length))) if matches!(number % 8, 2 | 4) => {
            let mut changes = fields(number, length);
            changes["of"] = key_name(order.key).into();
            patch(client, order.key, (changes, number), write, timeout).await
        }
        _ => {
            let asked = registers::perform(client, order, (read, write), timeout).await;
            if let Outcome::Fail { reason } = &asked.outcome
                && ErrorCode::of_reason(reason) == Some(ErrorCode::SchemaViolation)
            {
                let rejected = Asked::wrongly_rejected(format!("the document is valid: {reason}"));
                return Asked { report: asked.report, swap: asked.swap, ..rejected };
            }
            asked
        }
    }
}

/// Changes a document in one of several ways. Returns no report: it would cover only the last request, which had a shorter timeout.
async fn patch(
    client: &mut Requester,
    key: u32,
    (mut changes, number): (Value, u64),
    level: Level,
    timeout: Duration,
) -> Asked {
    let key = Bytes::from(key_name(key));
    let (patch, timeout) = match number % 32 {
        2 => {
            let in_vain = Patch::Operations(Bytes::from(patches::in_vain(number)));
            match client.patch(key.clone(), &in_vain, None, Some(level), timeout / 2).await.result {
                Ok(Patched::Refused(_)) => {}
                // The patch should have been rejected. It wrote an invalid value, which any later read exposes.
                Ok(_) => return Outcome::acknowledged().into(),
                Err(failure) => return outcome(failure).into(),
            }
            (Patch::Operations(Bytes::from(patches::operations(&changes, number))), timeout / 2)
        }
        10 => {
            // Nodes accept this until they learn of the schema.
            changes[patches::NOTE] = "matches no schema".into();
            let put = client.put(key, Bytes::from(changes.to_string()), Some(level), timeout).await;
            return put.result.map_or_else(outcome, |_| Outcome::acknowledged()).into();
        }
        18 | 26 => (Patch::Operations(Bytes::from(patches::operations(&changes, number))), timeout),
        _ => {
            // The previous version may have a `note`.
            changes[patches::NOTE] = Value::Null;
            (Patch::Merge(Bytes::from(changes.to_string())), timeout)
        }
    };
    match client.patch(key, &patch, None, Some(level), timeout).await.result {
        Ok(Patched::Made { .. }) => Outcome::acknowledged().into(),
        // A maximum-size value can make the document too large.
        Ok(Patched::Refused(error)) if error != nothing_to_change() && !matches!(error, DocumentError::TooLarge(_)) => {
            Asked::wrongly_rejected(format!("the patch is applicable: {error}"))
        }
        Ok(other) => super::declined(format!("{other:?}")).into(),
        Err(failure) => outcome(failure).into(),
    }
}

/// The expected error for a JSON Patch on a missing or deleted document.
fn nothing_to_change() -> DocumentError {
    Patch::Operations(Bytes::from_static(b"[]")).apply(None).expect_err("only a merge patch creates a document")
}

/// Reads a document through an index; `None` if the query is inconclusive.
async fn find(client: &mut Requester, name: &str, level: Level, timeout: Duration, session: u32) -> Option<Outcome> {
    let by_key = session % 3 == 1;
    let on = if session % 6 == 5 { BY_ITEM } else { BY_GROUP };
    let wanted = match by_key {
        true => Wanted { on: BY_KEY.to_string(), equals: Some(json!(name).to_string()), ..Wanted::default() },
        false => Wanted { on: on.to_string(), from: Some("0".to_string()), ..Wanted::default() },
    };
    let limit = if by_key || (session / 6).is_multiple_of(2) { 1_000 } else { PAGE };
    let (mut from, mut place) = (Bytes::new(), 0);
    loop {
        let found = match client
            .search_unversioned(&Search::index(wanted.clone()), from.clone(), limit, Some(level), timeout)
            .await
            .result
        {
            Ok(found) => found,
            Err(failure) if failure.is_unknown() => return Some(outcome(failure)),
            Err(_) => return None,
        };
        let wrong = |what: String| {
            Some(Outcome::Ok { value: Some(format!("{what} in the result of a query on {}", wanted.on)) })
        };
        let mut same = found.rows.iter().filter(|row| row.key == name.as_bytes());
        let document = same.next();
        if let Some(other) = same.next().or_else(|| found.rows.iter().find(|row| by_key && row.key != name.as_bytes()))
        {
            return wrong(format!("{} in addition to {name}", String::from_utf8_lossy(&other.key)));
        }
        for row in found.rows.iter().filter(|_| !by_key) {
            let before = std::mem::replace(&mut place, place_of(&row.value, on));
            if place < before {
                return wrong(format!("{place} listed after {before}"));
            }
        }
        match (document, found.next) {
            (Some(row), _) => return Some(Outcome::Ok { value: Some(value_text(&row.value)) }),
            (None, None) if from.is_empty() => return Some(Outcome::Ok { value: None }),
            // The document may have moved from an unread page to one already read.
            (None, None) => return None,
            (None, Some(next)) => from = next,
        }
    }
}

/// A document's sort key in an index. In `by-item`, that is its smallest item.
fn place_of(document: &[u8], on: &str) -> u64 {
    let document: Value = serde_json::from_slice(document).unwrap_or_default();
    let place = match on {
        BY_ITEM => document["items"].as_array().and_then(|items| items.iter().filter_map(Value::as_u64).min()),
        _ => document["group"].as_u64(),
    };
    place.unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_document_is_its_value_only_while_all_of_it_is() {
        let whole = document(3, 17, 40);
        assert_eq!(value_text(&whole), "v17");
        let other = String::from_utf8(whole.to_vec()).unwrap().replace("\"group\":2", "\"group\":3");
        assert_ne!(value_text(other.as_bytes()), "v17");
    }
}
