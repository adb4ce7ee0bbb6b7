//! The parts of CreateTable and UpdateTable that describe keys, indexes and throughput.
//!
//! Each is read in two steps: the constraints of the API model first, and what depends on other parts afterwards.

use std::collections::BTreeSet;

use stormglass_node::tables::KeyAttribute;

use crate::error::{Error, Result};
use crate::request::{Constraints, Members};
use crate::table::{Index, KeySchema, OnDemand, Stream, Throughput};

const UNITS_MAX: i64 = 1_000_000_000_000;
const ON_DEMAND: [&str; 2] = ["MaxReadRequestUnits", "MaxWriteRequestUnits"];
pub(super) const GLOBAL_INDEXES_MAX: usize = 20;
pub(super) const NO_DEFINITION: &str = "Invalid KeySchema: Some index key attribute have no definition";

/// A key schema as it was given: each name, and whether it is of the type `HASH`.
pub(super) type Elements<'r> = Vec<(&'r str, bool)>;

/// An index as it was given.
pub(super) struct IndexDraft<'r> {
    pub(super) name: &'r str,
    pub(super) elements: Elements<'r>,
    projection: Option<&'r str>,
    included: Option<Vec<&'r str>>,
    pub(super) throughput: Option<Throughput>,
    on_demand: OnDemand,
}

/// DynamoDB lists some names in the order of a Java hash set with at least this many buckets.
pub(super) fn in_java_order<'n>(names: impl IntoIterator<Item = &'n str>, buckets: usize) -> String {
    let mut seen = BTreeSet::new();
    let mut names: Vec<_> = names.into_iter().filter(|name| seen.insert(*name)).collect();
    let buckets = buckets.max((names.len() * 4).div_ceil(3)).next_power_of_two();
    names.sort_by_key(|name| {
        let hash = name.encode_utf16().fold(0u32, |hash, unit| hash.wrapping_mul(31).wrapping_add(unit.into()));
        (hash ^ hash >> 16) as usize % buckets
    });
    names.join(", ")
}

fn attribute_name<'r>(entry: Members<'r>, prefix: &str, constraints: &mut Constraints) -> Result<&'r str> {
    let path = format!("{prefix}attributeName");
    let name = constraints.required(&path, entry.text("AttributeName")?);
    name.into_iter().for_each(|name| constraints.length(&path, name, name.len(), 1..=255));
    Ok(name.unwrap_or_default())
}

fn choice<'r>(
    entry: Members<'r>,
    member: &str,
    path: &str,
    allowed: &[&str],
    constraints: &mut Constraints,
) -> Result<&'r str> {
    let given = constraints.required(path, entry.text(member)?);
    Ok(constraints.one_of(path, given, allowed).unwrap_or_default())
}

pub(super) fn read_definitions(request: Members<'_>, constraints: &mut Constraints) -> Result<Vec<KeyAttribute>> {
    let mut all = Vec::new();
    for (place, entry) in (1..).zip(request.objects("AttributeDefinitions")?.unwrap_or_default()) {
        let prefix = format!("attributeDefinitions.{place}.member.");
        let name = attribute_name(entry, &prefix, constraints)?.to_string();
        let kind = choice(entry, "AttributeType", &format!("{prefix}attributeType"), &["B", "N", "S"], constraints)?;
        all.push(KeyAttribute { name, kind: kind.chars().next().unwrap_or_default() });
    }
    Ok(all)
}

pub(super) fn read_elements<'r>(
    owner: Members<'r>,
    prefix: &str,
    most: i64,
    constraints: &mut Constraints,
) -> Result<Elements<'r>> {
    let path = format!("{prefix}keySchema");
    let Some(entries) = constraints.required(&path, owner.objects("KeySchema")?) else { return Ok(Vec::new()) };
    let quote = |entry: &Members<'_>| {
        let [name, kind] =
            ["AttributeName", "KeyType"].map(|member| entry.text(member).ok().flatten().unwrap_or_default());
        format!("KeySchemaElement(attributeName={name}, keyType={kind})")
    };
    let shown = format!("[{}]", entries.iter().map(quote).collect::<Vec<_>>().join(", "));
    constraints.length(if entries.is_empty() { &path } else { "keySchema" }, shown, entries.len(), 1..=most);
    let mut elements = Vec::new();
    for (place, entry) in (1..).zip(entries) {
        let prefix = format!("{path}.{place}.member.");
        let name = attribute_name(entry, &prefix, constraints)?;
        elements.push((
            name,
            choice(entry, "KeyType", &format!("{prefix}keyType"), &["HASH", "RANGE"], constraints)? == "HASH",
        ));
    }
    Ok(elements)
}

pub(super) fn read_throughput(
    owner: Members<'_>,
    prefix: &str,
    constraints: &mut Constraints,
) -> Result<Option<Throughput>> {
    let Some(given) = owner.object("ProvisionedThroughput")? else { return Ok(None) };
    let mut units = |member, path| {
        let path = format!("{prefix}provisionedThroughput.{path}");
        let units = constraints.required(&path, given.integer(member)?);
        Ok::<_, Error>(constraints.within(&path, units, 1..=i64::MAX).unwrap_or_default())
    };
    let write = units("WriteCapacityUnits", "writeCapacityUnits")?;
    let read = units("ReadCapacityUnits", "readCapacityUnits")?;
    Ok(Some(Throughput { read, write, ..Throughput::default() }))
}

pub(super) fn check_throughput(throughput: Option<Throughput>, is_on_demand: bool) -> Result<()> {
    let Some(Throughput { read, write, .. }) = throughput else { return Ok(()) };
    if is_on_demand {
        return Err(Error::parameter(
            "Neither ReadCapacityUnits nor WriteCapacityUnits can be specified when BillingMode is PAY_PER_REQUEST",
        ));
    }
    match [("Read", read), ("Write", write)].into_iter().find(|(_, units)| *units > UNITS_MAX) {
        Some((kind, units)) => {
            Err(Error::invalid(format!("Given value {units} for {kind}CapacityUnits is out of bounds")))
        }
        None => Ok(()),
    }
}

pub(super) fn read_on_demand(owner: Members<'_>) -> Result<OnDemand> {
    let Some(given) = owner.object("OnDemandThroughput")? else { return Ok([None; 2]) };
    Ok([given.integer(ON_DEMAND[0])?, given.integer(ON_DEMAND[1])?])
}

/// In an update, -1 removes a maximum.
pub(super) fn check_on_demand(on_demand: OnDemand, is_provisioned: bool, is_update: bool) -> Result<()> {
    for (member, units) in ON_DEMAND.into_iter().zip(on_demand) {
        let mode = if is_update { "the table BillingMode is PROVISIONED" } else { "table BillingMode is PROVISIONED." };
        return Err(Error::parameter(match units {
            Some(_) if is_provisioned => format!("{member} for OnDemandThroughput cannot be specified when {mode}"),
            Some(units) if units < 1 && !(is_update && units == -1) => {
                format!("Requested {member} for OnDemandThroughput for table is outside of valid range")
            }
            _ => continue,
        }));
    }
    Ok(())
}

pub(super) fn on_demand_json(on_demand: OnDemand) -> Option<serde_json::Value> {
    let members = ON_DEMAND.into_iter().zip(on_demand).filter_map(|(member, units)| Some((member, units?)));
    on_demand.iter().any(Option::is_some).then(|| members.collect())
}

pub(super) fn read_billing<'r>(request: Members<'r>, constraints: &mut Constraints) -> Result<Option<&'r str>> {
    Ok(constraints.one_of("billingMode", request.text("BillingMode")?, &["PROVISIONED", "PAY_PER_REQUEST"]))
}

pub(super) fn read_class(request: Members<'_>, constraints: &mut Constraints) -> Result<Option<String>> {
    Ok(constraints
        .one_of("tableClass", request.text("TableClass")?, &["STANDARD", "STANDARD_INFREQUENT_ACCESS"])
        .map(str::to_string))
}

/// Whether a stream is wanted, and its view type.
pub(super) fn read_stream<'r>(
    request: Members<'r>,
    constraints: &mut Constraints,
) -> Result<Option<(bool, Option<&'r str>)>> {
    let Some(given) = request.object("StreamSpecification")? else { return Ok(None) };
    let is_enabled = constraints.required("streamSpecification.streamEnabled", given.flag("StreamEnabled")?);
    let views = ["OLD_IMAGE", "KEYS_ONLY", "NEW_AND_OLD_IMAGES", "NEW_IMAGE"];
    Ok(Some((
        is_enabled == Some(true),
        constraints.one_of("streamSpecification.streamViewType", given.text("StreamViewType")?, &views),
    )))
}

/// It gets its label when it is stored.
pub(super) fn new_stream(view: Option<&str>, now_micros: u64) -> Result<Stream> {
    let view =
        view.ok_or_else(|| Error::parameter("If StreamEnabled is true then StreamViewType must be specified as well"))?;
    Ok(Stream {
        label: String::new(),
        view: view.to_string(),
        created_seconds: now_micros / 1_000_000,
        is_enabled: true,
        span: None,
    })
}

/// Refuses the settings that would promise what a table here does not have.
pub(super) fn refuse_unsupported(request: Members<'_>) -> Result<()> {
    if request.text("GlobalTableSettingsReplicationMode")?.is_some_and(|mode| mode != "DISABLED") {
        return Err(Error::unsupported("GlobalTableSettingsReplicationMode"));
    }
    request.refuse(&[
        "VectorIndexes",
        "VectorIndexUpdates",
        "ReplicaUpdates",
        "GlobalTableWitnessUpdates",
        "MultiRegionConsistency",
        "GlobalTableSourceArn",
        "DisassociationProtectionEnabled",
    ])
}

/// The key of a table or of a local index.
pub(super) fn check_simple_key(elements: &Elements<'_>) -> Result<()> {
    Err(Error::invalid(match elements[..] {
        [(_, false), ..] => "Invalid KeySchema: The first KeySchemaElement is not a HASH key type",
        [(hash, _), (range, _)] if hash == range => {
            "Both the Hash Key and the Range Key element in the KeySchema have the same name"
        }
        [_, (_, true)] => "Invalid KeySchema: The second KeySchemaElement is not a RANGE key type",
        _ => return Ok(()),
    }))
}

fn check_global_key(elements: &Elements<'_>) -> Result<()> {
    if !elements[0].1 || matches!(elements[..], [_, (_, false)]) {
        return check_simple_key(elements);
    }
    if BTreeSet::from_iter(elements.iter().map(|(name, _)| name)).len() < elements.len() {
        return Err(Error::invalid("The KeySchema contains multiple key attributes with the same name"));
    }
    if !elements.is_sorted_by_key(|(_, is_hash)| !is_hash) {
        return Err(Error::parameter("All HASH key attributes must precede RANGE key attributes in the KeySchema"));
    }
    let hashes = elements.iter().filter(|(_, is_hash)| *is_hash).count();
    match [("HASH", hashes), ("RANGE", elements.len() - hashes)].into_iter().find(|(_, count)| *count > 4) {
        Some((kind, _)) => {
            Err(Error::parameter(format!("The KeySchema exceeds the maximum allowed number of {kind} key attributes")))
        }
        None => Ok(()),
    }
}

/// Gives each element its type.
pub(super) fn key_schema(elements: &Elements<'_>, definitions: &[KeyAttribute]) -> Result<KeySchema> {
    let mut key = KeySchema::default();
    for (name, is_hash) in elements {
        let Some(attribute) = definitions.iter().find(|attribute| attribute.name == *name) else {
            return Err(if definitions.len() < elements.len() {
                Error::invalid(NO_DEFINITION)
            } else {
                Error::parameter(format!(
                    "Some index key attributes are not defined in AttributeDefinitions. Keys: [{}], AttributeDefinitions: [{}]",
                    in_java_order(elements.iter().map(|(name, _)| *name), 1),
                    in_java_order(definitions.iter().map(|attribute| attribute.name.as_str()), 1)
                ))
            });
        };
        if *is_hash { &mut key.hash } else { &mut key.range }.push(attribute.clone());
    }
    Ok(key)
}

impl<'r> IndexDraft<'r> {
    pub(super) fn read(
        given: Members<'r>,
        prefix: &str,
        is_local: bool,
        constraints: &mut Constraints,
    ) -> Result<Self> {
        if is_local {
            given.refuse(&["WarmThroughput"])?;
        }
        let name_path = format!("{prefix}indexName");
        let local_name = if is_local { constraints.name(&name_path, given.text("IndexName")?) } else { "" };
        let elements = read_elements(given, prefix, if is_local { 2 } else { 8 }, constraints)?;
        let mut projection = None;
        let mut included = None;
        if let Some(given) = constraints.required(&format!("{prefix}projection"), given.object("Projection")?) {
            let path = format!("{prefix}projection.projectionType");
            projection = constraints.one_of(&path, given.text("ProjectionType")?, &["ALL", "INCLUDE", "KEYS_ONLY"]);
            included = given.texts("NonKeyAttributes")?;
            if let Some(names) = &included {
                let shown = format!("[{}]", names.join(", "));
                constraints.length(&format!("{prefix}projection.nonKeyAttributes"), shown, names.len(), 1..=20);
                for (place, name) in (1..).zip(names) {
                    let path = format!("{prefix}projection.nonKeyAttributes.{place}.member");
                    constraints.length(&path, name, name.chars().count(), 1..=255);
                }
            }
        }
        let name = if is_local { local_name } else { constraints.name(&name_path, given.text("IndexName")?) };
        let throughput = read_throughput(given, prefix, constraints)?;
        Ok(Self { name, elements, projection, included, throughput, on_demand: read_on_demand(given)? })
    }

    /// `table_key` is given for a local index.
    pub(super) fn finish(&self, definitions: &[KeyAttribute], table_key: Option<&KeySchema>) -> Result<Index> {
        let name = self.name;
        let key = key_schema(&self.elements, definitions)?;
        match table_key.map(|key| &key.hash[0].name) {
            None => check_global_key(&self.elements)?,
            Some(table_hash) => {
                check_simple_key(&self.elements)?;
                let hash = &key.hash[0].name;
                if key.range.is_empty() {
                    return Err(Error::parameter(format!(
                        "Index KeySchema does not have a range key for index: {name}"
                    )));
                } else if hash != table_hash {
                    return Err(Error::parameter(format!(
                        "Index KeySchema does not have the same leading hash key as table KeySchema for index: {name}. \
                         index hash key: {hash}, table hash key: {table_hash}"
                    )));
                }
            }
        }
        let mut seen = BTreeSet::new();
        if let Some(repeated) = self.included.iter().flatten().find(|name| !seen.insert(**name)) {
            return Err(Error::parameter(format!("Duplicate element in NonKeyAttributes: {repeated}")));
        }
        let included = match (self.projection, &self.included) {
            (Some("ALL"), None) => None,
            (Some("KEYS_ONLY"), None) => Some(Vec::new()),
            (Some("INCLUDE"), Some(names)) => Some(names.iter().map(|name| name.to_string()).collect()),
            (None, _) => return Err(Error::parameter("Unknown ProjectionType: null")),
            (Some(kind), names) => {
                let not = if names.is_some() { "" } else { "not " };
                return Err(Error::parameter(format!(
                    "ProjectionType is {kind}, but NonKeyAttributes is {not}specified"
                )));
            }
        };
        let is_local = table_key.is_some();
        let throughput = self.throughput.unwrap_or_default();
        Ok(Index {
            name: name.to_string(),
            is_local,
            key,
            included,
            throughput,
            on_demand: self.on_demand,
            warm: [None; 2],
        })
    }
}
