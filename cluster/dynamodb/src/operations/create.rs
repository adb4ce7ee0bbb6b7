//! CreateTable. One command creates the keyspace, its indexes and its feed.
//! The response waits until this node has built the empty indexes, so the table can be used at once.

use std::time::Duration;

use serde_json::{Value as Json, json};
use stormglass_node::tables::KeyAttribute;

use super::describe::{NO_TABLE_NAME, Status, table_json};
use super::echoed::Settings;
use super::schema::{self, Elements, GLOBAL_INDEXES_MAX, IndexDraft, NO_DEFINITION, in_java_order};
use super::sizes::Sizes;
use super::{Call, definition, tags};
use crate::error::{Error, ErrorKind, Result};
use crate::request::{Constraints, Members};
use crate::table::{Description, Index, KeySchema, Table};

const LOCAL_INDEXES_MAX: usize = 5;
const INCLUDED_MAX: usize = 100;
const POLL: Duration = Duration::from_millis(3);

fn read_indexes<'r>(
    request: Members<'r>,
    is_local: bool,
    constraints: &mut Constraints,
) -> Result<Option<Vec<IndexDraft<'r>>>> {
    let (member, path) = if is_local {
        ("LocalSecondaryIndexes", "localSecondaryIndexes")
    } else {
        ("GlobalSecondaryIndexes", "globalSecondaryIndexes")
    };
    let Some(entries) = request.objects(member)? else { return Ok(None) };
    let read = |(place, entry)| IndexDraft::read(entry, &format!("{path}.{place}.member."), is_local, constraints);
    (1..).zip(entries).map(read).collect::<Result<_>>().map(Some)
}

fn primary_key(elements: &Elements<'_>, definitions: &[KeyAttribute]) -> Result<KeySchema> {
    let is_defined = |(name, _): &(&str, bool)| definitions.iter().any(|attribute| attribute.name == *name);
    match elements[..] {
        [one, other] if one.0 == other.0 || !is_defined(&one) || !is_defined(&other) => {
            Err(Error::invalid(NO_DEFINITION))
        }
        [only] if !is_defined(&only) && !definitions.is_empty() => Err(Error::parameter(format!(
            "Some index key attributes are not defined in AttributeDefinitions. Keys: [{}], AttributeDefinitions: [{}]",
            only.0,
            definitions.iter().map(|attribute| attribute.name.as_str()).collect::<Vec<_>>().join(", ")
        ))),
        _ => schema::key_schema(elements, definitions).and_then(|key| schema::check_simple_key(elements).map(|()| key)),
    }
}

pub(super) fn check_limits(indexes: &[Index]) -> Result<()> {
    let locals = indexes.iter().filter(|index| index.is_local).count();
    let is_repeated = |(place, index): &(usize, &Index)| indexes[..*place].iter().any(|other| other.name == index.name);
    Err(Error::parameter(match indexes.iter().enumerate().take(100).find(is_repeated) {
        Some((_, index)) => format!("Duplicate index name: {}", index.name),
        None if locals > LOCAL_INDEXES_MAX => {
            format!("Number of LocalSecondaryIndexes exceeds per-table limit of {LOCAL_INDEXES_MAX}")
        }
        None if indexes.len() - locals > GLOBAL_INDEXES_MAX => {
            format!("GlobalSecondaryIndex count exceeds the per-table limit of {GLOBAL_INDEXES_MAX}")
        }
        None if indexes.iter().flat_map(|index| &index.included).flatten().count() > INCLUDED_MAX => {
            format!("The number of projected attributes in all indexes exceeds the limit of {INCLUDED_MAX}")
        }
        None => return Ok(()),
    }))
}

fn check_all_used(description: &Description) -> Result<()> {
    let keys = [&description.key].into_iter().chain(description.indexes.iter().map(|index| &index.key));
    let used: Vec<_> = keys.flat_map(KeySchema::attributes).map(|attribute| attribute.name.as_str()).collect();
    if std::collections::BTreeSet::from_iter(&used).len() == description.defined.len() {
        return Ok(());
    }
    let mut seen = std::collections::BTreeSet::new();
    if let Some(name) = description.defined.iter().find(|name| !seen.insert(*name)) {
        return Err(Error::parameter(format!("Duplicate AttributeName in AttributeDefinitions: {name}")));
    }
    Err(Error::parameter(if description.indexes.is_empty() {
        "Number of attributes in KeySchema does not exactly match number of attributes defined in AttributeDefinitions"
            .to_string()
    } else {
        format!(
            "Some AttributeDefinitions are not used. AttributeDefinitions: [{}], keys used: [{}]",
            in_java_order(description.defined.iter().map(String::as_str), 1),
            in_java_order(used, 16)
        )
    }))
}

fn read(request: Members<'_>, now_micros: u64) -> Result<Table> {
    let mut constraints = Constraints::default();
    let name = constraints.name("tableName", Some(request.table_name()?.ok_or_else(|| Error::invalid(NO_TABLE_NAME))?));
    constraints.finish()?;
    let billing = schema::read_billing(request, &mut constraints)?;
    let throughput = schema::read_throughput(request, "", &mut constraints)?;
    let elements = schema::read_elements(request, "", 2, &mut constraints)?;
    constraints.required("attributeDefinitions", request.get("AttributeDefinitions"));
    let definitions = schema::read_definitions(request, &mut constraints)?;
    let globals = read_indexes(request, false, &mut constraints)?;
    let locals = read_indexes(request, true, &mut constraints)?;
    let stream = schema::read_stream(request, &mut constraints)?;
    let class = schema::read_class(request, &mut constraints)?;
    constraints.finish()?;
    schema::refuse_unsupported(request)?;
    let is_on_demand = billing == Some("PAY_PER_REQUEST");
    schema::check_throughput(throughput, is_on_demand)?;
    let no_throughput = || {
        Error::parameter(
            "ReadCapacityUnits and WriteCapacityUnits must both be specified when BillingMode is PROVISIONED",
        )
    };
    if billing == Some("PROVISIONED") && throughput.is_none() {
        return Err(no_throughput());
    }
    let key = primary_key(&elements, &definitions)?;
    for (kind, drafts) in [("Local", &locals), ("Global", &globals)] {
        if drafts.as_ref().is_some_and(Vec::is_empty) {
            return Err(Error::parameter(format!("List of {kind}SecondaryIndexes is empty")));
        }
    }
    if locals.is_some() && key.range.is_empty() {
        return Err(Error::parameter(
            "Table KeySchema does not have a range key, which is required when specifying a LocalSecondaryIndex",
        ));
    }
    let of_locals = locals.iter().flatten().map(|draft| draft.finish(&definitions, Some(&key)));
    let indexes = of_locals
        .chain(globals.iter().flatten().map(|draft| draft.finish(&definitions, None)))
        .collect::<Result<Vec<_>>>()?;
    check_limits(&indexes)?;
    if let Some(IndexDraft { name, .. }) =
        globals.iter().flatten().find(|draft| is_on_demand && draft.throughput.is_some())
    {
        let problem = format!(
            "ProvisionedThroughput should not be specified for index: {name} when BillingMode is PAY_PER_REQUEST"
        );
        return Err(Error::parameter(problem));
    }
    let mut description = Description {
        created_micros: now_micros,
        key,
        defined: definitions.into_iter().map(|attribute| attribute.name).collect(),
        indexes,
        throughput,
        on_demand: schema::read_on_demand(request)?,
        class,
        is_protected: request.flag("DeletionProtectionEnabled")?.unwrap_or(false),
        stream: stream
            .filter(|(is_enabled, _)| *is_enabled)
            .map(|(_, view)| schema::new_stream(view, now_micros))
            .transpose()?,
        ..Description::default()
    };
    check_all_used(&description)?;
    if matches!(stream, Some((false, Some(_)))) {
        return Err(Error::parameter(
            "Table is being created with a stream disabled, UpdateViewType should not be specified",
        ));
    }
    schema::check_on_demand(description.on_demand, !is_on_demand, false)?;
    tags::add(&mut description, &tags::read(request)?)?;
    match globals.iter().flatten().find(|draft| !is_on_demand && draft.throughput.is_none()) {
        _ if !is_on_demand && throughput.is_none() => Err(no_throughput()),
        Some(index) => {
            Err(Error::parameter(format!("ProvisionedThroughput must be specified for index: {}", index.name)))
        }
        None => Ok(Table { name: name.to_string(), revision: 0, feed: None, description }),
    }
}

/// Waits a moment for this node's indexes, and returns those that it is still building.
pub(super) async fn await_indexes(call: Call<'_>, table: &Table, attempts: u32) -> Vec<String> {
    let mut unbuilt = Vec::new();
    for attempt in (0..attempts).take_while(|_| !table.description.indexes.is_empty() && !call.store.is_late()) {
        call.store.sleep(POLL * attempt.min(1)).await;
        unbuilt = call.store.unbuilt_indexes(&table.name).await.unwrap_or_default();
        if unbuilt.is_empty() {
            break;
        }
    }
    unbuilt
}

pub(super) async fn create_table(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let mut table = read(request, call.store.now_micros())?;
    let settings = Settings::read(request, call.echoes())?;
    settings.apply(&mut table.description);
    let name = table.name.clone();
    let table = definition::create(call, table).await.map_err(|error| match error.kind {
        ErrorKind::ResourceInUse => Error::new(error.kind, format!("Table already exists: {name}")),
        _ => error,
    })?;
    settings.log(&name);
    await_indexes(call, &table, 1_000).await;
    Ok(json!({ "TableDescription": table_json(&table, Status::Creating, &[], &Sizes::default()) }))
}
