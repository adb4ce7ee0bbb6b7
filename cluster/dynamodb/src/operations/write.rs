//! PutItem, UpdateItem and DeleteItem.
//! A put or a delete without a condition that asks for nothing about the old item is one write, and needs no read.

use serde_json::Value as Json;

use super::mutation::{Draft, Mutation, Verb, wanted_image};
use super::{Call, object};
use crate::capacity::{Capacity, asks_for_metrics, collection_metrics};
use crate::error::{Error, Result};
use crate::request::{Constraints, Members};
use crate::value::{Dialect, item_json};

const ON_FAILURE: &str = "ReturnValuesOnConditionCheckFailure";

pub(super) fn check_on_failure(request: Members<'_>, prefix: &str, constraints: &mut Constraints) -> Result<()> {
    let path = format!("{prefix}returnValuesOnConditionCheckFailure");
    constraints.one_of(&path, request.text(ON_FAILURE)?, &["ALL_OLD", "NONE"]);
    Ok(())
}

fn return_values<'r>(request: Members<'r>, constraints: &mut Constraints) -> Result<&'r str> {
    let returned = request.text("ReturnValues")?.unwrap_or("NONE");
    if !matches!(returned, "NONE" | "ALL_OLD" | "ALL_NEW" | "UPDATED_OLD" | "UPDATED_NEW") {
        constraints.add("Failed to satisfy constraint: Member must satisfy enum value set: [ALL_OLD, UPDATED_OLD, ALL_NEW, UPDATE_NEW, NONE]");
    }
    Ok(returned)
}

/// What a request wants back.
struct Wanted<'r> {
    table: &'r str,
    values: &'r str,
    capacity: Capacity,
    has_metrics: bool,
}

fn of_put_or_delete(verb: Verb, request: Members<'_>) -> Result<Wanted<'_>> {
    let mut constraints = Constraints::default();
    let table = constraints.item_table(request)?;
    constraints.required(verb.subject().1, request.get(verb.subject().0));
    let capacity = Capacity::asked(request, &mut constraints)?;
    let values = return_values(request, &mut constraints)?;
    let has_metrics = asks_for_metrics(request, &mut constraints)?;
    check_on_failure(request, "", &mut constraints)?;
    if verb == Verb::Put {
        constraints.finish()?;
    }
    if matches!(values, "ALL_NEW" | "UPDATED_OLD" | "UPDATED_NEW") && request.has(verb.subject().0) {
        constraints.add("ReturnValues can only be ALL_OLD or NONE");
    }
    constraints.finish().map(|()| Wanted { table, values, capacity, has_metrics })
}

/// UpdateItem reports its table's name alone, and after that only the first violation.
fn of_update(request: Members<'_>) -> Result<Wanted<'_>> {
    let mut constraints = Constraints::default();
    let table = match request.table_name()? {
        Some(name) if !name.is_empty() => constraints.name("tableName", Some(name)),
        _ => constraints.item_table(request)?,
    };
    if !table.is_empty() {
        constraints.finish()?;
    }
    constraints.required("key", request.get("Key"));
    let values = return_values(request, &mut constraints)?;
    constraints.finish()?;
    check_on_failure(request, "", &mut constraints)?;
    constraints.finish_bare()?;
    let has_metrics = asks_for_metrics(request, &mut constraints)?;
    constraints.finish()?;
    let capacity = Capacity::asked(request, &mut constraints)?;
    constraints.finish_bare().map(|()| Wanted { table, values, capacity, has_metrics })
}

pub(super) async fn write_item(call: Call<'_>, verb: Verb, request: Members<'_>) -> Result<Json> {
    let Wanted { table, values, mut capacity, has_metrics } =
        if verb == Verb::Update { of_update(request) } else { of_put_or_delete(verb, request) }?;
    let draft = Draft::read(verb, request, Dialect::Single).map_err(Error::of_single_write)?;
    let mutation = Mutation::new(draft, call.table(table).await?)?;
    let table = &mutation.table;
    let update = &mutation.draft.update;
    update.check_size()?;
    let images = mutation.apply(call, wanted_image(values, capacity.is_wanted())).await?;
    capacity.write(table, images.old.as_ref(), images.new.as_ref());
    Ok(object([
        ("Attributes", images.returned(values, update).as_ref().map(item_json)),
        ("ConsumedCapacity", capacity.of_one()),
        ("ItemCollectionMetrics", has_metrics.then(|| collection_metrics(table, &mutation.draft.given)).flatten()),
    ]))
}
