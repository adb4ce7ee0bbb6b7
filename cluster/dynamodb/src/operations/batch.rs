//! BatchGetItem and BatchWriteItem. All items are validated first, and then run concurrently.
//!
//! An item that was throttled or unavailable comes back as unprocessed, unless all were.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::future::join_all;
use serde_json::{Value as Json, json};

use super::get::{projection, shown};
use super::mutation::{Draft, Mutation, Verb, wanted_image};
use super::{Call, object};
use crate::capacity::{Capacity, asks_for_metrics, collection_metrics};
use crate::error::{Error, Result};
use crate::expression::Projection;
use crate::request::{self, Constraints, Members, is_name, table_of_arn};
use crate::store::Address;
use crate::table::{Refusal, Table, mismatch};
use crate::value::{self, Dialect, Item, Problem, decode, read_item};

const KEYS_MAX: usize = 100;
const WRITES_MAX: usize = 25;
const RESPONSE_BYTES_MAX: usize = 16 << 20;

fn duplicates() -> Error {
    Error::invalid("Provided list of item keys contains duplicates")
}

fn table_name(given: &str) -> &str {
    table_of_arn(given).unwrap_or(given)
}

/// A violated constraint of the whole map. DynamoDB quotes all its items, and this only counts them.
fn violate(constraints: &mut Constraints, sizes: &[(&str, usize)], rule: &str) {
    let shown: Vec<_> = sizes
        .iter()
        .map(|(name, size)| match size {
            0 => format!("{name}=[]"),
            _ => format!("{name}=[{size} requests]"),
        })
        .collect();
    constraints.add(format!("Value '{{{}}}' at 'requestItems' failed to satisfy constraint: {rule}", shown.join(", ")));
}

fn check_names(constraints: &mut Constraints, sizes: &[(&str, usize)]) {
    if !sizes.iter().all(|(name, _)| is_name(table_name(name))) {
        let rule = "Map keys must satisfy constraint: [Member must have length less than or equal to 255, Member must have length \
                    greater than or equal to 3, Member must satisfy regular expression pattern: [a-zA-Z0-9_.-]+]";
        violate(constraints, sizes, rule);
    }
}

/// Fails the batch for an error that a retry cannot cure, or if nothing was processed.
fn check_results<T>(results: &[Result<T>]) -> Result<()> {
    let mut errors = results.iter().filter_map(|result| result.as_ref().err());
    let is_hopeless = results.iter().all(Result::is_err);
    let fatal = errors.clone().find(|error| !error.is_transient()).or_else(|| errors.next().filter(|_| is_hopeless));
    fatal.cloned().map_or(Ok(()), Err)
}

fn push(list: &mut Json, element: Json) {
    match list.as_array_mut() {
        Some(list) => list.push(element),
        None => *list = json!([element]),
    }
}

/// The reads of one table.
struct Reads<'r> {
    name: &'r str,
    request: Members<'r>,
    keys: Vec<(Members<'r>, Item)>,
    projection: Option<Projection>,
    is_consistent: bool,
}

fn read_gets(request: Members<'_>) -> Result<(Vec<Reads<'_>>, Capacity)> {
    let mut constraints = Constraints::default();
    let mut tables = Vec::new();
    for (name, asked) in
        constraints.required("requestItems", request.object("RequestItems")?).into_iter().flat_map(|tables| tables.0)
    {
        let asked = Members::of(asked)?;
        let keys = constraints.required(&format!("requestItems.{name}.member.keys"), asked.objects("Keys")?);
        tables.push((name.as_str(), asked, keys.unwrap_or_default()));
    }
    constraints.finish()?;
    let sizes: Vec<_> = tables.iter().map(|(name, _, keys)| (*name, keys.len())).collect();
    let path = |name: &str| format!("RequestItems.{name}.member.Keys");
    match (sizes.iter().min_by_key(|(_, size)| *size), sizes.iter().max_by_key(|(_, size)| *size)) {
        (None, _) => constraints.violate_unquoted("RequestItems", "have length greater than or equal to 1"),
        (Some((name, 0)), _) => constraints.violate_unquoted(&path(name), "have length greater than or equal to 1"),
        (_, Some((name, _))) if sizes.iter().map(|(_, size)| size).sum::<usize>() > KEYS_MAX => {
            constraints.violate_unquoted(&path(name), format!("have length less than or equal to {KEYS_MAX}"));
        }
        _ => {}
    }
    constraints.finish()?;
    check_names(&mut constraints, &sizes);
    let capacity = Capacity::asked(request, &mut constraints)?;
    constraints.finish()?;
    let any_has = |member| tables.iter().any(|(_, asked, _)| asked.has(member));
    if any_has("ProjectionExpression") && any_has("AttributesToGet") {
        return Err(Error::invalid(
            "Can not use both expression and non-expression parameters in the same request: \
             Non-expression parameters: {AttributesToGet} Expression parameters: {ProjectionExpression}",
        ));
    }
    let mut all = Vec::new();
    for (name, request, keys) in tables {
        let projection = projection(request, Dialect::Single)?;
        let keys =
            keys.into_iter().map(|key| Ok((key, read_item(key, Dialect::Single)?))).collect::<Result<Vec<_>>>()?;
        if BTreeSet::from_iter(keys.iter().map(|(_, key)| key)).len() < keys.len() {
            return Err(duplicates());
        }
        all.push(Reads {
            name,
            request,
            keys,
            projection,
            is_consistent: request.flag("ConsistentRead")?.unwrap_or(false),
        });
    }
    Ok((all, capacity))
}

pub(super) async fn get(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let (tables, mut capacity) = read_gets(request)?;
    let mut gets: Vec<(&Reads<'_>, Arc<Table>, Members<'_>, Address)> = Vec::new();
    let mut responses = json!({});
    let mut unprocessed = json!({});
    for reads in &tables {
        let table = call.table(table_name(reads.name)).await?;
        for (given, key) in &reads.keys {
            gets.push((reads, table.clone(), *given, Address { table: table.name.clone(), key: table.key(key)? }));
        }
        responses[reads.name] = json!([]);
    }
    let mut pending = Vec::new();
    for (reads, _, _, address) in &gets {
        pending.push(call.store.get(address, reads.is_consistent));
    }
    let results = join_all(pending).await;
    check_results(&results)?;
    let mut bytes = 0;
    for ((reads, table, given, _), result) in gets.into_iter().zip(results) {
        if let Ok(stored) = result {
            let item = stored.map(|(item, _)| decode(&item)).transpose()?;
            let size = item.as_ref().map_or(0, value::size);
            bytes += size;
            if bytes <= RESPONSE_BYTES_MAX {
                capacity.read(&table, None, size, reads.is_consistent);
                item.iter().for_each(|item| push(&mut responses[reads.name], shown(item, reads.projection.as_ref())));
                continue;
            }
        }
        let rest = &mut unprocessed[reads.name];
        if rest.is_null() {
            *rest = reads
                .request
                .0
                .iter()
                .filter(|(name, _)| *name != "Keys")
                .map(|(name, value)| (name.clone(), value.clone()))
                .collect();
        }
        push(&mut rest["Keys"], given.0.clone().into());
    }
    Ok(object([
        ("Responses", Some(responses)),
        ("UnprocessedKeys", Some(unprocessed)),
        ("ConsumedCapacity", capacity.of_all()),
    ]))
}

/// `place` counts the entries of `table` from 1.
fn read_write(table: &str, place: usize, entry: &Json) -> Result<Draft> {
    let entry = Members::of(entry)?;
    let (verb, kind, request) = match (entry.object("PutRequest")?, entry.object("DeleteRequest")?) {
        (Some(put), None) => (Verb::Put, "putRequest", put),
        (None, Some(delete)) => (Verb::Delete, "deleteRequest", delete),
        _ => return Err(Problem::Types("has more than one datatypes set").error()),
    };
    let ((member, path), mut constraints) = (verb.subject(), Constraints::default());
    constraints.required(&format!("requestItems.{table}.member.{place}.member.{kind}.{path}"), request.get(member));
    constraints.finish()?;
    let draft = Draft::plain(verb, request, Dialect::Multiple)?;
    draft.check_size().map(|()| draft)
}

pub(super) async fn write(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let tables = request.object("RequestItems")?.into_iter().flat_map(|tables| tables.0);
    let tables = tables.map(|(name, list)| Ok((name.as_str(), request::list(list)?))).collect::<Result<Vec<_>>>()?;
    if tables.is_empty() {
        return Err(Error::invalid("The requestItems parameter is required for BatchWriteItem"));
    }
    let sizes: Vec<_> = tables.iter().map(|(name, list)| (*name, list.len())).collect();
    let mut constraints = Constraints::default();
    if sizes.iter().map(|(_, size)| size).sum::<usize>() > WRITES_MAX || sizes.iter().any(|(_, size)| *size == 0) {
        let rule = "Map value must satisfy constraint: [Member must have length less than or equal to 25, \
                    Member must have length greater than or equal to 1]";
        violate(&mut constraints, &sizes, rule);
    }
    let mut capacity = Capacity::asked(request, &mut constraints)?;
    let has_metrics = asks_for_metrics(request, &mut constraints)?;
    constraints.finish()?;
    check_names(&mut constraints, &sizes);
    constraints.finish()?;
    let entries: Vec<_> = tables.iter().flat_map(|(name, list)| list.iter().map(|entry| (*name, entry))).collect();
    let drafts =
        tables.iter().flat_map(|(name, list)| (1..).zip(*list).map(|(place, entry)| read_write(name, place, entry)));
    let drafts = drafts.collect::<Result<Vec<_>>>()?;
    let mut mutations: Vec<Mutation> = Vec::new();
    for ((name, _), draft) in entries.iter().zip(drafts) {
        let mutation = Mutation::new(draft, call.table(table_name(name)).await?);
        let mutation =
            mutation.map_err(|fault| if let Refusal::Mismatch(_) = fault { mismatch() } else { fault.into() })?;
        if mutations.iter().any(|other| other.address == mutation.address) {
            return Err(duplicates());
        }
        call.store.authorize(mutation.need())?;
        mutations.push(mutation);
    }
    let mut pending = Vec::new();
    for mutation in &mutations {
        pending.push(mutation.apply(call, wanted_image("NONE", capacity.is_wanted())));
    }
    let results = join_all(pending).await;
    check_results(&results)?;
    let mut unprocessed = json!({});
    for (((name, entry), mutation), result) in entries.into_iter().zip(&mutations).zip(results) {
        match result {
            Ok(images) => capacity.write(&mutation.table, images.old.as_ref(), images.new.as_ref()),
            Err(_) => push(&mut unprocessed[name], entry.clone()),
        }
    }
    Ok(object([
        ("UnprocessedItems", Some(unprocessed)),
        ("ConsumedCapacity", capacity.of_all()),
        ("ItemCollectionMetrics", has_metrics.then(|| metrics(&mutations)).flatten()),
    ]))
}

/// The metrics of each item collection that is written, by table.
pub(super) fn metrics(mutations: &[Mutation]) -> Option<Json> {
    let mut all = Json::Null;
    for Mutation { table, draft, .. } in mutations.iter().filter(|mutation| mutation.draft.verb != Verb::Check) {
        if let Some(metrics) = collection_metrics(table, &draft.given)
            && all[&table.name].as_array().is_none_or(|known| !known.contains(&metrics))
        {
            push(&mut all[&table.name], metrics);
        }
    }
    Some(all).filter(|all| !all.is_null())
}
