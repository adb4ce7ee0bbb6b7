//! PartiQL's SELECT as a get, as one query for each partition key, or as a scan.
//!
//! A `NextToken` is the last key that was read and a digest of the statement, so any node can continue it.

use std::collections::BTreeSet;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value as Json, json};

use super::search::Search;
use super::{Call, object};
use crate::capacity::Capacity;
use crate::error::{Error, Result};
use crate::expression::Projection;
use crate::partiql::{Statement, plan};
use crate::request::Members;
use crate::store::Address;
use crate::table::{Bounds, Table, View};
use crate::value::{self, Item, decode, encode, item_json};

fn invalid_token() -> Error {
    Error::invalid("Invalid NextToken")
}

fn digest(request: Members<'_>) -> [u8; 8] {
    let statement = json!([request.get("Statement"), request.get("Parameters")]);
    xxhash_rust::xxh3::xxh3_64(statement.to_string().as_bytes()).to_be_bytes()
}

fn read_token(request: Members<'_>) -> Result<Option<Item>> {
    let Some(token) = request.text("NextToken")? else { return Ok(None) };
    let bytes = STANDARD.decode(token).map_err(|_| invalid_token())?;
    let (owner, key) = bytes.split_first_chunk().ok_or_else(invalid_token)?;
    let key = decode(key).map_err(|_| invalid_token())?;
    if *owner == digest(request) { Ok(Some(key)) } else { Err(Error::invalid("NextToken does not match request")) }
}

/// Leaves out everything up to and including the item with this key.
fn resume(ranges: &mut Vec<Bounds>, view: View<'_>, key: &Item, is_descending: bool) -> Result<()> {
    let position = view.position(key).map_err(|_| invalid_token())?;
    let has_key = |bounds: &Bounds| bounds.from <= position && (bounds.until.is_empty() || position < bounds.until);
    let current = ranges.iter().position(has_key).ok_or_else(invalid_token)?;
    ranges.drain(..current);
    ranges[0].pass(position, is_descending);
    Ok(())
}

pub(super) async fn get(call: Call<'_>, table: &Table, key: &Item, is_consistent: bool) -> Result<Option<Item>> {
    let address = Address { table: table.name.clone(), key: table.key(key)? };
    call.store.get(&address, is_consistent).await?.map(|(stored, _)| decode(&stored)).transpose()
}

pub(super) async fn run(
    call: Call<'_>,
    request: Members<'_>,
    statement: &Statement,
    mut capacity: Capacity,
) -> Result<Json> {
    let names: BTreeSet<&str> = statement.columns.iter().map(|path| path.attribute.as_str()).collect();
    let names: Vec<&str> = names.into_iter().collect();
    let mut search = Search {
        index: statement.index.as_deref(),
        limit: request.integer("Limit")?.map_or(usize::MAX, |limit| limit as usize),
        is_consistent: request.flag("ConsistentRead")?.unwrap_or(false),
        start: read_token(request)?,
        filter: statement.condition.clone(),
        projection: (!names.is_empty()).then(|| Projection::of_names(&names)).transpose()?,
        ..Search::default()
    };
    let table = search.table(call, &statement.table).await?;
    let view = search.view(&table)?;
    let plan::Ranges { mut bounds, is_descending } = plan::ranges(statement, view)?;
    search.is_descending = is_descending;
    if let Some(start) = &search.start {
        resume(&mut bounds, view, start, is_descending)?;
    } else if let Some(key) = plan::key(statement, &table) {
        let item = get(call, &table, &key, search.is_consistent).await?;
        capacity.read(&table, None, item.as_ref().map_or(0, value::size), search.is_consistent);
        let items = statement.select(item).iter().map(item_json).collect();
        return Ok(object([("Items", Some(items)), ("ConsumedCapacity", capacity.of_one())]));
    }
    let found = search.collect(call, view, bounds, &mut capacity).await?;
    let token = |key| STANDARD.encode([&digest(request)[..], &encode(key)].concat()).into();
    Ok(object([
        ("Items", Some(found.items.into_iter().map(|item| item_json(&statement.project(item))).collect())),
        ("NextToken", found.last_key.as_ref().map(token)),
        ("LastEvaluatedKey", found.last_key.as_ref().map(item_json)),
        ("ConsumedCapacity", capacity.of_one()),
    ]))
}
