//! DescribeTable, DeleteTable and ListTables, and the description that they return.
//! DescribeLimits and DescribeEndpoints are here too.

use serde_json::{Value as Json, json};
use stormglass_node::access::Need;
use stormglass_node::metadata::TableDefinition;
use stormglass_node::tables::index_name;

use super::create::await_indexes;
use super::echoed::{encryption_json, warm_json};
use super::schema::on_demand_json;
use super::sizes::{self, Sizes};
use super::{Call, definition, object};
use crate::error::{Error, Result};
use crate::request::{Constraints, Members};
use crate::table::{Index, Table, Throughput};

pub(super) const NO_TABLE_NAME: &str = "The parameter 'TableName' is required but was not present in the request";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Status {
    Creating,
    Active,
    Updating,
    Deleting,
}

/// The table of an operation on a table.
pub(super) fn table_name(request: Members<'_>) -> Result<&str> {
    let name = request.table_name()?.ok_or_else(|| Error::invalid(NO_TABLE_NAME))?;
    if !(3..=255).contains(&name.len()) {
        return Err(Error::invalid("TableName must be at least 3 characters long and at most 255 characters long"));
    }
    let mut constraints = Constraints::default();
    constraints.name_letters("tableName", name);
    constraints.finish().map(|()| name)
}

fn throughput_json(throughput: Throughput) -> Json {
    object([
        ("ReadCapacityUnits", Some(throughput.read.into())),
        ("WriteCapacityUnits", Some(throughput.write.into())),
        ("NumberOfDecreasesToday", Some(throughput.decreases.into())),
        ("LastIncreaseDateTime", throughput.increased_seconds.map(Json::from)),
        ("LastDecreaseDateTime", throughput.decreased_seconds.map(Json::from)),
    ])
}

fn index_json(table: &Table, index: &Index, status: Status, unbuilt: &[String], sizes: &Sizes) -> Json {
    let size = sizes.indexes.get(&index.name).copied().unwrap_or_default();
    let projection = match index.included.as_deref() {
        None => json!({ "ProjectionType": "ALL" }),
        Some([]) => json!({ "ProjectionType": "KEYS_ONLY" }),
        Some(names) => json!({ "ProjectionType": "INCLUDE", "NonKeyAttributes": names }),
    };
    let is_backfilling = unbuilt.contains(&index_name(&index.key.attributes().cloned().collect::<Vec<_>>()));
    let status = if is_backfilling || status == Status::Creating { "CREATING" } else { "ACTIVE" };
    let if_global = |value: Json| (!index.is_local).then_some(value);
    object([
        ("IndexName", Some(index.name.as_str().into())),
        ("IndexArn", Some(format!("{}/index/{}", table.arn(), index.name).into())),
        ("KeySchema", Some(index.key.json())),
        ("Projection", Some(projection)),
        ("ItemCount", Some(size.items.into())),
        ("IndexSizeBytes", Some(size.bytes.into())),
        ("IndexStatus", if_global(status.into())),
        ("Backfilling", if_global(true.into()).filter(|_| is_backfilling)),
        ("ProvisionedThroughput", if_global(throughput_json(index.throughput))),
        ("OnDemandThroughput", on_demand_json(index.on_demand)),
        ("WarmThroughput", if_global(warm_json(index.warm, index.throughput))),
    ])
}

/// `unbuilt` has the node's names of the indexes that it is building.
pub(super) fn table_json(table: &Table, status: Status, unbuilt: &[String], sizes: &Sizes) -> Json {
    let description = &table.description;
    let indexes = |is_local| {
        let own = description.indexes.iter().filter(|index| index.is_local == is_local);
        Some(own.map(|index| index_json(table, index, status, unbuilt, sizes)).collect::<Vec<_>>())
            .filter(|all| !all.is_empty())
            .map(Json::from)
    };
    let definitions = description.defined.iter().filter_map(|name| description.attribute(name));
    let definitions =
        definitions.map(|attribute| json!({ "AttributeName": attribute.name, "AttributeType": attribute.kind }));
    let created_seconds = description.created_micros / 1_000_000;
    let mode = |member: &str| {
        let summary = || json!({ member: "PAY_PER_REQUEST", "LastUpdateToPayPerRequestDateTime": created_seconds });
        description.throughput.is_none().then(summary)
    };
    let class = |class: &str| {
        object([
            ("TableClass", Some(class.into())),
            ("LastUpdateDateTime", description.class_changed_seconds.map(Json::from)),
        ])
    };
    let stream = description.stream.as_ref();
    let enabled = description.enabled_stream();
    object([
        ("TableName", Some(table.name.as_str().into())),
        ("TableId", Some(table.id().into())),
        ("TableArn", Some(table.arn().into())),
        ("TableStatus", Some(format!("{status:?}").to_uppercase().into())),
        ("CreationDateTime", Some(created_seconds.into())),
        ("KeySchema", Some(description.key.json())),
        ("AttributeDefinitions", Some(definitions.collect())),
        ("ItemCount", Some(sizes.table.items.into())),
        ("TableSizeBytes", Some(sizes.table.bytes.into())),
        ("ProvisionedThroughput", Some(throughput_json(description.throughput.unwrap_or_default()))),
        ("BillingModeSummary", mode("BillingMode")),
        ("TableThroughputModeSummary", mode("TableThroughputMode")),
        ("OnDemandThroughput", on_demand_json(description.on_demand)),
        ("WarmThroughput", Some(warm_json(description.echoed.warm, description.throughput.unwrap_or_default()))),
        ("SSEDescription", encryption_json(description)),
        ("GlobalSecondaryIndexes", indexes(false)),
        ("LocalSecondaryIndexes", indexes(true)),
        ("StreamSpecification", enabled.map(|stream| json!({ "StreamEnabled": true, "StreamViewType": stream.view }))),
        ("LatestStreamArn", stream.map(|stream| table.stream_arn(stream).into())),
        ("LatestStreamLabel", stream.map(|stream| stream.label.as_str().into())),
        ("TableClassSummary", description.class.as_deref().map(class)),
        ("DeletionProtectionEnabled", Some(description.is_protected.into())),
    ])
}

pub(super) async fn describe_table(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let table = call.latest_table(table_name(request)?).await?;
    let sizes = sizes::of(call, &table).await?;
    let status = if table.description.is_deleting { Status::Deleting } else { Status::Active };
    Ok(json!({ "Table": table_json(&table, status, &await_indexes(call, &table, 1).await, &sizes) }))
}

pub(super) async fn delete_table(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let name = table_name(request)?;
    call.store.authorize(Need::Admin(name))?;
    loop {
        let table = call.latest_table(name).await?;
        if table.description.is_protected {
            let reason = "Resource cannot be deleted as it is currently protected against deletion. Disable deletion protection first.";
            return Err(Error::invalid(reason));
        }
        let sizes = sizes::of(call, &table).await.unwrap_or_default();
        if definition::delete(call, &table).await? {
            return Ok(json!({ "TableDescription": table_json(&table, Status::Deleting, &[], &sizes) }));
        }
    }
}

pub(super) async fn list_tables(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let mut constraints = Constraints::default();
    let after =
        request.text("ExclusiveStartTableName")?.map(|name| constraints.name("exclusiveStartTableName", Some(name)));
    let limit = constraints.within("limit", request.integer("Limit")?, 1..=100).unwrap_or(100) as usize;
    constraints.finish()?;
    call.store.catch_up().await?;
    let mut names = call.store.table_names();
    names.retain(|name| Some(name.as_str()) > after && !TableDefinition::is_archive(name));
    let last = names.get(limit - 1).filter(|_| names.len() > limit).cloned();
    names.truncate(limit);
    Ok(object([("TableNames", Some(names.into())), ("LastEvaluatedTableName", last.map(Json::from))]))
}

/// DynamoDB's default quotas. Nothing here enforces them.
pub(super) fn limits() -> Json {
    json!({
        "AccountMaxReadCapacityUnits": 80_000, "AccountMaxWriteCapacityUnits": 80_000,
        "TableMaxReadCapacityUnits": 40_000, "TableMaxWriteCapacityUnits": 40_000,
    })
}

/// Sends a client back to the address that it has used, which may be a load balancer's.
pub(super) fn endpoints(call: Call<'_>) -> Json {
    json!({ "Endpoints": [{ "Address": call.host, "CachePeriodInMinutes": 1_440 }] })
}
