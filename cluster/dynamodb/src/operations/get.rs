//! GetItem, and what the other reads by key share with it.
//! Capacity is charged for the whole item, whatever the projection.

use serde_json::Value as Json;

use super::{Call, object};
use crate::capacity::Capacity;
use crate::error::Result;
use crate::expression::{Projection, Scope};
use crate::request::{Constraints, Members};
use crate::store::Address;
use crate::value::{self, Dialect, Item, decode, item_json, read_key};

pub(super) fn projection(request: Members<'_>, dialect: Dialect) -> Result<Option<Projection>> {
    let mut scope = Scope::new(request, &["AttributesToGet"], &["ProjectionExpression"], dialect)?;
    let projection = scope.projection()?;
    scope.finish().map(|()| projection)
}

pub(super) fn shown(item: &Item, projection: Option<&Projection>) -> Json {
    projection.map_or_else(|| item_json(item), |projection| item_json(&projection.apply(item)))
}

pub(super) fn require_attributes(request: Members<'_>, constraints: &mut Constraints) -> Result<()> {
    if request.texts("AttributesToGet")?.is_some_and(|names| names.is_empty()) {
        constraints.length("attributesToGet", "[]", 0, 1..=i64::MAX);
    }
    Ok(())
}

pub(super) async fn get_item(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let mut constraints = Constraints::default();
    if request.table_name()? != Some("") {
        constraints.required("key", request.get("Key"));
    }
    let name = constraints.item_table(request)?;
    let mut capacity = Capacity::asked(request, &mut constraints)?;
    require_attributes(request, &mut constraints)?;
    let is_consistent = request.flag("ConsistentRead")?.unwrap_or(false);
    constraints.finish()?;
    let key = request.object("Key")?.map(|key| read_key(key, Dialect::Single)).transpose()?.unwrap_or_default();
    let projection = projection(request, Dialect::Single)?;
    let table = call.table(name).await?;
    let address = Address { table: name.to_string(), key: table.key(&key)? };
    let item = call.store.get(&address, is_consistent).await?.map(|(stored, _)| decode(&stored)).transpose()?;
    capacity.read(&table, None, item.as_ref().map_or(0, value::size), is_consistent);
    Ok(object([("Item", item.map(|item| shown(&item, projection.as_ref()))), ("ConsumedCapacity", capacity.of_one())]))
}
