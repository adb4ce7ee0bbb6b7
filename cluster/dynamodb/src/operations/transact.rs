//! TransactGetItems and TransactWriteItems.
//!
//! ```text
//!   read the items ─▶ decide ─▶ one transaction, on condition that they are unchanged ─┬─ committed
//!        ▲                                                                             │
//!        ╰──────────────────────────── one has changed ◀───────────────────────────────╯
//! ```
//!
//! From the second attempt on, the proposers of the items decide again, and only a condition that fails there repeats it.
//!
//! The node stores a `ClientRequestToken` with the commit. A repeat may find its own conditions false, so it asks before it is cancelled.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::join_all;
use serde_json::{Value as Json, json};
use stormglass_node::limits::MAX_TRANSACTION_BYTES;
use stormglass_node::versioning::Stamp;
use stormglass_node::world::NodeId;

use super::batch::metrics;
use super::get::projection;
use super::mutation::{Draft, Images, Mutation, Verb, back_off};
use super::write::check_on_failure;
use super::{Call, object};
use crate::capacity::{Capacity, asks_for_metrics};
use crate::error::{Error, ErrorKind, Result};
use crate::request::{Constraints, Members};
use crate::store::{Address, Effect, Stored, Token, Transacted, Write};
use crate::table::{Refusal, Table};
use crate::value::{self, Dialect, Item, decode, item_json, read_key};

const ACTIONS: [(&str, &str, Verb); 4] = [
    ("Put", "put", Verb::Put),
    ("Update", "update", Verb::Update),
    ("Delete", "delete", Verb::Delete),
    ("ConditionCheck", "conditionCheck", Verb::Check),
];

fn cancelled(faults: impl IntoIterator<Item = Option<Error>>) -> Error {
    let reasons: Vec<_> =
        faults.into_iter().map(|fault| fault.map_or_else(|| json!({ "Code": "None" }), Error::into_reason)).collect();
    let codes = reasons.iter().filter_map(|reason| reason["Code"].as_str()).collect::<Vec<_>>().join(", ");
    let message = format!("Transaction cancelled, please refer cancellation reasons for specific reasons [{codes}]");
    Error::new(ErrorKind::TransactionCanceled, message).with("CancellationReasons", Some(reasons.into()))
}

fn conflict(count: usize, places: &[usize]) -> Error {
    let reason = || Error::new(ErrorKind::TransactionConflict, "Transaction is ongoing for the item");
    cancelled((0..count).map(|place| places.contains(&place).then(reason)))
}

fn entries(request: Members<'_>) -> Result<Vec<Members<'_>>> {
    let mut constraints = Constraints::default();
    let entries = constraints.required("transactItems", request.objects("TransactItems")?);
    if let Some(count) = entries.as_ref().map(Vec::len) {
        let shown = if count == 0 { "[]".to_string() } else { format!("[{count} items]") };
        constraints.length("transactItems", shown, count, 1..=100);
    }
    constraints.finish().map(|()| entries.unwrap_or_default())
}

fn table_of<'r>(action: Members<'r>, prefix: &str, constraints: &mut Constraints) -> Result<&'r str> {
    let path = format!("{prefix}tableName");
    let name = constraints.required(&path, action.table_name()?);
    if let Some(name) = name {
        constraints.length(&path, name, name.len(), 3..=255);
        constraints.name_letters(&path, name);
    }
    Ok(name.unwrap_or_default())
}

fn check_distinct<'a>(addresses: impl Iterator<Item = &'a Address>) -> Result<()> {
    let mut seen = BTreeSet::new();
    let is_distinct = addresses.into_iter().all(|address| seen.insert(address));
    is_distinct
        .then_some(())
        .ok_or_else(|| Error::invalid("Transaction request cannot include multiple operations on one item"))
}

pub(super) async fn get(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let mut constraints = Constraints::default();
    let mut gets = Vec::new();
    for (place, entry) in (1..).zip(entries(request)?) {
        gets.extend(constraints.required(&format!("transactItems.{place}.member.get"), entry.object("Get")?));
    }
    let mut capacity = Capacity::asked(request, &mut constraints)?;
    constraints.finish()?;
    let mut names = Vec::new();
    for (place, get) in (1..).zip(&gets) {
        let prefix = format!("transactItems.{place}.member.get.");
        names.push(table_of(*get, &prefix, &mut constraints)?);
        constraints.required(&format!("{prefix}key"), get.get("Key"));
    }
    constraints.finish()?;
    let read = |get: &Members<'_>| {
        let key = get.object("Key")?.map(|key| read_key(key, Dialect::Multiple)).transpose()?.unwrap_or_default();
        Ok((key, projection(*get, Dialect::Multiple)?))
    };
    let gets = gets.iter().map(read).collect::<Result<Vec<_>>>()?;
    let mut keys = Vec::new();
    for (name, (key, _)) in names.into_iter().zip(&gets) {
        keys.push((call.table(name).await?, key.clone()));
    }
    let mut responses = Vec::new();
    for ((_, projection), item) in gets.iter().zip(read_together(call, &keys, &mut capacity).await?) {
        let item = item.map(|item| projection.as_ref().map(|projection| projection.apply(&item)).unwrap_or(item));
        responses.push(object([("Item", item.filter(|item| !item.is_empty()).as_ref().map(item_json))]));
    }
    Ok(object([("Responses", Some(responses.into())), ("ConsumedCapacity", capacity.of_all())]))
}

/// Reads the items with these keys at one moment.
pub(super) async fn read_together(
    call: Call<'_>,
    keys: &[(Arc<Table>, Item)],
    capacity: &mut Capacity,
) -> Result<Vec<Option<Item>>> {
    let addresses: Vec<Result<Address>> =
        keys.iter().map(|(table, key)| Ok(Address { table: table.name.clone(), key: table.key(key)? })).collect();
    if addresses.iter().any(Result::is_err) {
        return Err(cancelled(addresses.into_iter().map(Result::err)));
    }
    let addresses: Vec<_> = addresses.into_iter().flatten().collect();
    check_distinct(addresses.iter())?;
    let stored = call.store.get_together(&addresses).await;
    let stored = stored.map_err(|error| {
        if error.kind == ErrorKind::TransactionConflict { conflict(keys.len(), &[0]) } else { error }
    })?;
    capacity.begin_transaction(false);
    let mut items = Vec::new();
    for ((table, _), stored) in keys.iter().zip(stored) {
        let item = stored.map(|item| decode(&item)).transpose()?;
        capacity.read(table, None, item.as_ref().map_or(0, value::size), true);
        items.push(item);
    }
    Ok(items)
}

/// The `ClientRequestToken`, for the actions in `member`.
pub(super) fn read_token(request: Members<'_>, member: &str, constraints: &mut Constraints) -> Result<Option<Token>> {
    let Some((token, actions)) = request.text("ClientRequestToken")?.zip(request.get(member)) else { return Ok(None) };
    constraints.length("clientRequestToken", token, token.chars().count(), 1..=36);
    let digest = xxhash_rust::xxh3::xxh3_128(actions.to_string().as_bytes());
    Ok(Some((Bytes::from(token.to_string()), Bytes::copy_from_slice(&digest.to_be_bytes()))))
}

/// A validated TransactWriteItems, before its tables are known.
struct Writes<'r> {
    drafts: Vec<(&'r str, Draft)>,
    token: Option<Token>,
    capacity: Capacity,
    has_metrics: bool,
}

fn read_writes(request: Members<'_>) -> Result<Writes<'_>> {
    let mut constraints = Constraints::default();
    let mut entries_actions = Vec::new();
    for (place, entry) in (1..).zip(entries(request)?) {
        let mut actions = Vec::new();
        for (member, path, verb) in ACTIONS {
            let Some(action) = entry.object(member)? else { continue };
            let prefix = format!("transactItems.{place}.member.{path}.");
            check_on_failure(action, &prefix, &mut constraints)?;
            actions.push((verb, action, prefix));
        }
        entries_actions.push(actions);
    }
    let token = read_token(request, "TransactItems", &mut constraints)?;
    let capacity = Capacity::asked(request, &mut constraints)?;
    let has_metrics = asks_for_metrics(request, &mut constraints)?;
    constraints.finish()?;
    let mut named = Vec::new();
    for actions in &entries_actions {
        let (verb, action, prefix) = match &actions[..] {
            [only] => only,
            [] => {
                return Err(Error::invalid(
                    "Invalid Request: TransactWriteRequest should contain Delete or Put or Update request",
                ));
            }
            _ => return Err(Error::invalid("TransactItems can only contain one of Check, Put, Update or Delete")),
        };
        named.push((table_of(*action, prefix, &mut constraints)?, *verb, *action));
        let expression = match verb {
            Verb::Update => Some(("UpdateExpression", "updateExpression")),
            Verb::Check => Some(("ConditionExpression", "conditionExpression")),
            _ => None,
        };
        for (member, path) in [verb.subject()].into_iter().chain(expression) {
            constraints.required(&format!("{prefix}{path}"), action.get(member));
        }
    }
    constraints.finish()?;
    let drafts =
        named.into_iter().map(|(name, verb, action)| Ok((name, Draft::read(verb, action, Dialect::Multiple)?)));
    Ok(Writes { drafts: drafts.collect::<Result<_>>()?, token, capacity, has_metrics })
}

fn too_large() -> Error {
    Error::invalid(
        "Collection size of items exceeded, which can also be caused by the aggregate size of the items in the transaction \
         exceeding the 4MB limit",
    )
}

/// The reason for which an action cancels its transaction. Some faults fail the request instead.
fn reason<T>(result: std::result::Result<T, Refusal>) -> Result<Result<T>> {
    match result {
        Err(Refusal::Fatal(error)) => Err(error),
        result => Ok(result.map_err(Error::from)),
    }
}

pub(super) async fn write(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let Writes { drafts, token, mut capacity, has_metrics } = read_writes(request)?;
    let mutations = write_together(call, drafts, token, &mut capacity).await?;
    Ok(object([
        ("ConsumedCapacity", capacity.of_all()),
        ("ItemCollectionMetrics", has_metrics.then(|| metrics(&mutations)).flatten()),
    ]))
}

/// Applies all drafts, each to the table that it names, or none.
pub(super) async fn write_together(
    call: Call<'_>,
    drafts: Vec<(&str, Draft)>,
    token: Option<Token>,
    capacity: &mut Capacity,
) -> Result<Vec<Mutation>> {
    let bytes: usize = drafts.iter().map(|(_, draft)| value::size(&draft.given)).sum();
    let mut actions = Vec::new();
    for (name, draft) in drafts {
        actions.push(reason(Mutation::new(draft, call.table(name).await?))?);
    }
    check_distinct(actions.iter().flatten().map(|mutation| &mutation.address))?;
    if bytes > MAX_TRANSACTION_BYTES {
        return Err(too_large());
    }
    actions.iter().flatten().try_for_each(|mutation| call.store.authorize(mutation.need()))?;
    let (is_replay, images) =
        Attempts { call, actions: &actions, token, needs_old: capacity.is_wanted() }.run().await?;
    let mutations: Vec<_> = actions.into_iter().flatten().collect();
    capacity.begin_transaction(!is_replay);
    for (Mutation { table, .. }, Images { old, new }) in mutations.iter().zip(&images) {
        if is_replay {
            capacity.read(table, None, [old, new].into_iter().flatten().map(value::size).max().unwrap_or(0), true)
        } else {
            capacity.write(table, old.as_ref(), new.as_ref())
        }
    }
    Ok(mutations)
}

struct Attempts<'a> {
    call: Call<'a>,
    /// One with a wrong key is its reason already.
    actions: &'a [Result<Mutation>],
    token: Option<Token>,
    needs_old: bool,
}

impl Attempts<'_> {
    /// Returns whether an earlier request has committed it, and each item's images.
    async fn run(&self) -> Result<(bool, Vec<Images>)> {
        let store = self.call.store;
        let addresses: Vec<_> = self.actions.iter().flatten().map(|mutation| mutation.address.clone()).collect();
        let _turn =
            self.call.shared.locks.take(store, addresses).await.map_err(|_| conflict(self.actions.len(), &[0]))?;
        let mut attempt = 0;
        loop {
            let mut pending = Vec::new();
            for action in self.actions {
                pending.push(self.decide(action));
            }
            let decided = join_all(pending).await.into_iter().collect::<Result<Vec<_>>>()?;
            if decided.iter().any(Result::is_err) {
                if !self.was_committed().await? {
                    return Err(cancelled(decided.into_iter().map(Result::err)));
                }
                let images = decided.into_iter().map(|decision| decision.map(|(images, _)| images).unwrap_or_default());
                return Ok((true, images.collect()));
            }
            let (images, mut writes): (Vec<Images>, Vec<Write>) = decided.into_iter().flatten().unzip();
            let written = images.iter().filter(|images| images.old != images.new).flat_map(|images| &images.new);
            let bytes: usize = written.map(value::size).sum();
            if bytes > MAX_TRANSACTION_BYTES {
                return Err(too_large());
            }
            if attempt > 0 && bytes < MAX_TRANSACTION_BYTES / 2 {
                self.leave_to_proposers(&mut writes);
            }
            match store.transact(writes, self.token.clone()).await? {
                Transacted::Committed => return Ok((false, images)),
                Transacted::Replayed => return Ok((true, images)),
                Transacted::Outdated(_) if !store.is_late() => back_off(self.call, attempt).await,
                Transacted::Outdated(places) | Transacted::Conflict(places) => {
                    return Err(conflict(images.len(), &places));
                }
            }
            attempt += 1;
        }
    }

    /// Replaces the expected versions by changes. An item that others update all the time would never be unchanged.
    fn leave_to_proposers(&self, writes: &mut [Write]) {
        let bytes_max = MAX_TRANSACTION_BYTES / 4 / writes.len().max(1);
        for (write, mutation) in writes.iter_mut().zip(self.actions.iter().flatten()) {
            if write.expected.is_some()
                && let Some(change) = mutation.change(self.call).filter(|change| change.len() <= bytes_max)
            {
                write.effect = Effect::Change(change);
                write.expected = None;
            }
        }
    }

    /// The inner error cancels the transaction.
    async fn decide(&self, action: &Result<Mutation>) -> Result<Result<(Images, Write)>> {
        let mutation = match action {
            Ok(mutation) => mutation,
            Err(reason) => return Ok(Err(reason.clone())),
        };
        let read: Option<Stored> = if mutation.reads() || self.needs_old {
            Some(self.call.store.get(&mutation.address, true).await?)
        } else {
            None
        };
        let decided = reason(mutation.decide(read.as_ref().unwrap_or(&None)))?;
        Ok(decided.map(|images| {
            let write = mutation.write(&images, read.as_ref());
            (images, write)
        }))
    }

    /// Asks with a transaction that cannot commit: no item has the version that it expects.
    async fn was_committed(&self) -> Result<bool> {
        let Some((token, first)) =
            self.token.clone().zip(self.actions.iter().flatten().find(|mutation| mutation.reads()))
        else {
            return Ok(false);
        };
        let expected = Some(Some(Stamp { time: 1, node: NodeId(1) }));
        let question = Write { address: first.address.clone(), effect: Effect::Keep, expected };
        Ok(self.call.store.transact(vec![question], Some(token)).await? == Transacted::Replayed)
    }
}
