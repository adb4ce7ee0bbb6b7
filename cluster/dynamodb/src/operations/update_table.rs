//! UpdateTable: global indexes, the stream, and the settings that are only reported.
//! Every replica builds a new index beside the writes. Until this node has, the index is `CREATING`.

use std::collections::BTreeSet;

use serde_json::{Value as Json, json};
use stormglass_node::tables::KeyAttribute;

use super::create::{await_indexes, check_limits};
use super::definition::change_table;
use super::describe::{Status, table_json, table_name};
use super::echoed::Settings;
use super::schema::{self, IndexDraft};
use super::{Call, sizes};
use crate::error::{Error, ErrorKind, Result};
use crate::request::{Constraints, Members};
use crate::table::{Description, OnDemand, Throughput};

enum IndexChange<'r> {
    Create(IndexDraft<'r>),
    Update(&'r str, Option<Throughput>, OnDemand),
    Delete(&'r str),
}

struct Changes<'r> {
    name: &'r str,
    definitions: Vec<KeyAttribute>,
    indexes: Vec<IndexChange<'r>>,
    billing: Option<&'r str>,
    throughput: Option<Throughput>,
    on_demand: OnDemand,
    class: Option<String>,
    is_protected: Option<bool>,
    stream: Option<(bool, Option<&'r str>)>,
}

impl<'r> IndexChange<'r> {
    fn read(entry: Members<'r>, prefix: &str, constraints: &mut Constraints) -> Result<Option<Self>> {
        let mut name = |action: Members<'r>, path| {
            Ok::<_, Error>(constraints.name(&format!("{prefix}{path}.indexName"), action.text("IndexName")?))
        };
        Ok(Some(match (entry.object("Create")?, entry.object("Update")?, entry.object("Delete")?) {
            (None, None, None) => return Ok(None),
            (Some(create), None, None) => {
                Self::Create(IndexDraft::read(create, &format!("{prefix}create."), false, constraints)?)
            }
            (None, None, Some(delete)) => Self::Delete(name(delete, "delete")?),
            (None, Some(update), None) => {
                let name = name(update, "update")?;
                if !update.has("OnDemandThroughput") && !update.has("WarmThroughput") {
                    constraints.required(
                        &format!("{prefix}update.provisionedThroughput"),
                        update.get("ProvisionedThroughput"),
                    );
                }
                let throughput = schema::read_throughput(update, &format!("{prefix}update."), constraints)?;
                Self::Update(name, throughput, schema::read_on_demand(update)?)
            }
            _ => {
                return Err(Error::parameter(
                    "Only one global secondary index action is allowed per GlobalSecondaryIndexUpdate object",
                ));
            }
        }))
    }

    fn name(&self) -> &'r str {
        let (Self::Create(IndexDraft { name, .. }) | Self::Update(name, ..) | Self::Delete(name)) = self;
        name
    }

    fn apply(&self, description: &mut Description, definitions: &[KeyAttribute]) -> Result<()> {
        let name = self.name();
        let place = description.indexes.iter().position(|index| index.name == name);
        match (self, place.filter(|place| matches!(self, Self::Create(_)) || !description.indexes[*place].is_local)) {
            (Self::Create(_), Some(_)) => return Err(Error::parameter(format!("Index already exists: {name}"))),
            (Self::Create(draft), None) => {
                let index = draft.finish(definitions, None)?;
                if let Some(other) = index
                    .key
                    .attributes()
                    .find(|attribute| description.attribute(&attribute.name).is_some_and(|known| known != *attribute))
                {
                    return Err(Error::parameter(format!(
                        "Attributes cannot be redefined. Please check that your attribute has the same type as previously defined. \
                         Attribute: {}",
                        other.name
                    )));
                }
                if description.throughput.is_some() && index.throughput.read == 0 {
                    let problem =
                        format!("Both ReadCapacityUnits and WriteCapacityUnits must be specified for index: {name}");
                    return Err(Error::parameter(problem));
                }
                let new = definitions.iter().filter(|attribute| {
                    index.key.has(&attribute.name) && !description.defined.contains(&attribute.name)
                });
                let new: Vec<_> = new.map(|attribute| attribute.name.clone()).collect();
                description.defined.extend(new);
                description.indexes.push(index);
            }
            (Self::Update(_, throughput, on_demand), Some(place)) => {
                let index = &mut description.indexes[place];
                index.throughput = throughput.unwrap_or(index.throughput);
                merge(&mut index.on_demand, *on_demand);
            }
            (Self::Update(..), None) => {
                return Err(Error::invalid(
                    "This operation cannot be performed with given input values. Please contact DynamoDB service team for more info: \
                     Action Blocked: IndexUpdate",
                ));
            }
            (Self::Delete(_), Some(place)) => drop(description.indexes.remove(place)),
            (Self::Delete(_), None) => return Err(Error::not_found(Some(format!("Table: {name}")))),
        }
        let defined = std::mem::take(&mut description.defined);
        description.defined = defined.into_iter().filter(|name| description.attribute(name).is_some()).collect();
        check_limits(&description.indexes)
    }
}

fn merge(stored: &mut OnDemand, given: OnDemand) {
    stored.iter_mut().zip(given).for_each(|(stored, given)| *stored = given.or(*stored).filter(|units| *units != -1));
}

impl<'r> Changes<'r> {
    fn read(request: Members<'r>) -> Result<Self> {
        let name = table_name(request)?;
        let mut constraints = Constraints::default();
        let throughput = schema::read_throughput(request, "", &mut constraints)?;
        let mut indexes = Vec::new();
        for (place, entry) in (1..).zip(request.objects("GlobalSecondaryIndexUpdates")?.unwrap_or_default()) {
            indexes.push(IndexChange::read(
                entry,
                &format!("globalSecondaryIndexUpdates.{place}.member."),
                &mut constraints,
            )?);
        }
        let definitions = schema::read_definitions(request, &mut constraints)?;
        let billing = schema::read_billing(request, &mut constraints)?;
        let class = schema::read_class(request, &mut constraints)?;
        let stream = schema::read_stream(request, &mut constraints)?;
        constraints.finish()?;
        schema::refuse_unsupported(request)?;
        schema::check_throughput(throughput, billing == Some("PAY_PER_REQUEST"))?;
        let on_demand = schema::read_on_demand(request)?;
        let settings = [
            "ProvisionedThroughput",
            "BillingMode",
            "StreamSpecification",
            "DeletionProtectionEnabled",
            "TableClass",
            "SSESpecification",
            "WarmThroughput",
        ];
        if indexes.is_empty() && on_demand == [None; 2] && !settings.iter().any(|member| request.has(member)) {
            return Err(Error::invalid(
                "At least one of ProvisionedThroughput, BillingMode, UpdateStreamEnabled, GlobalSecondaryIndexUpdates or SSESpecification \
                 or ReplicaUpdates is required",
            ));
        }
        let indexes: Vec<IndexChange<'_>> = indexes.into_iter().collect::<Option<_>>().ok_or_else(|| {
            Error::parameter(
                "One of GlobalSecondaryIndexUpdate.Update, GlobalSecondaryIndexUpdate.Create, GlobalSecondaryIndexUpdate.Delete must not be null",
            )
        })?;
        let mut seen = BTreeSet::new();
        if let Some(name) = indexes.iter().map(IndexChange::name).find(|name| !seen.insert(*name)) {
            return Err(Error::parameter(format!(
                "Only one global secondary index update per index is allowed simultaneously. Index: {name}"
            )));
        }
        let is_protected = request.flag("DeletionProtectionEnabled")?;
        Ok(Self { name, definitions, indexes, billing, throughput, on_demand, class, is_protected, stream })
    }

    fn apply_billing(&self, description: &mut Description, now_seconds: u64) -> Result<()> {
        let is_provisioned = self.billing.map_or(description.throughput.is_some(), |mode| mode == "PROVISIONED");
        schema::check_throughput(self.throughput, !is_provisioned)?;
        if self.billing == Some("PROVISIONED") && self.throughput.is_none() {
            return Err(Error::parameter("ProvisionedThroughput must be specified when BillingMode is PROVISIONED"));
        }
        schema::check_on_demand(self.on_demand, is_provisioned, true)?;
        merge(&mut description.on_demand, if is_provisioned { [Some(-1); 2] } else { self.on_demand });
        if !is_provisioned {
            description.throughput = None;
            description.indexes.iter_mut().for_each(|index| index.throughput = Throughput::default());
        }
        let Some(Throughput { read, write, .. }) = self.throughput else { return Ok(()) };
        let now = description.throughput.get_or_insert_default();
        if (read, write) == (now.read, now.write) {
            return Err(Error::invalid(format!(
                "The provisioned throughput for the table will not change. The requested value equals the current value. \
                 Current ReadCapacityUnits provisioned for the table: {read}. Requested ReadCapacityUnits: {read}. \
                 Current WriteCapacityUnits provisioned for the table: {write}. Requested WriteCapacityUnits: {write}. \
                 Refer to the Amazon DynamoDB Developer Guide for current limits and how to request higher limits."
            )));
        }
        if read > now.read || write > now.write {
            now.increased_seconds = Some(now_seconds);
        }
        if read < now.read || write < now.write {
            (now.decreased_seconds, now.decreases) = (Some(now_seconds), now.decreases.saturating_add(1));
        }
        (now.read, now.write) = (read, write);
        Ok(())
    }

    fn apply(&self, description: &mut Description, now_micros: u64) -> Result<()> {
        self.apply_billing(description, now_micros / 1_000_000)?;
        if self.indexes.iter().filter(|change| !matches!(change, IndexChange::Update(..))).count() > 1 {
            let reason =
                "Subscriber limit exceeded: Only 1 online index can be created or deleted simultaneously per table";
            return Err(Error::new(ErrorKind::LimitExceeded, reason));
        }
        self.indexes.iter().try_for_each(|change| change.apply(description, &self.definitions))?;
        description.class = self.class.clone().or(description.class.take());
        description.is_protected = self.is_protected.unwrap_or(description.is_protected);
        match (self.stream, description.stream.as_mut().filter(|stream| stream.is_enabled)) {
            (None, _) => {}
            (Some((true, view)), None) => description.stream = Some(schema::new_stream(view, now_micros)?),
            (Some((false, _)), Some(stream)) => stream.is_enabled = false,
            (Some((true, _)), Some(_)) => {
                return Err(Error::invalid(format!("Table already has an enabled stream: TableName: {}", self.name)));
            }
            (Some((false, _)), None) => {
                return Err(Error::invalid(format!("Table has no stream to disable: TableName: {}", self.name)));
            }
        }
        Ok(())
    }
}

pub(super) async fn update_table(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let changes = Changes::read(request)?;
    let settings = Settings::read(request, call.echoes())?;
    let change = |description: &mut Description| {
        changes.apply(description, call.store.now_micros())?;
        settings.apply(description);
        if changes.class.is_some() {
            description.class_changed_seconds = Some(call.now_seconds());
        }
        Ok(())
    };
    let (before, mut after) = change_table(call, changes.name, change).await?;
    settings.log(changes.name);
    // The change is made, so nothing may fail the request any more.
    let sizes = sizes::of(call, &after).await.unwrap_or_default();
    // The index of a small table is ready by the time of the response.
    let unbuilt = await_indexes(call, &after, 50).await;
    // The response shows a removed maximum as it was given, and the throughput as it was.
    let shown = &mut after.description;
    shown.on_demand.iter_mut().zip(changes.on_demand).for_each(|(shown, given)| *shown = given.or(*shown));
    if let Some(throughput) = shown.throughput.as_mut() {
        let was = before.description.throughput.unwrap_or_default();
        (throughput.read, throughput.write) = (was.read, was.write);
    }
    let status = if changes.throughput.is_some() { Status::Updating } else { Status::Active };
    Ok(json!({ "TableDescription": table_json(&after, status, &unbuilt, &sizes) }))
}
