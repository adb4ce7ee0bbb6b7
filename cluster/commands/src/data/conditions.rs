//! Conditional `put` and `delete` (compare-and-set): of two conflicting writes, one fails.
//!
//! ```text
//!   put leader n1 --if-absent             ok 1790000000.123456+0@n2                                        exit code 0
//!   put leader n3 --if-absent             not changed: leader has the version 1790000000.123456+0@n2       exit code 1
//! ```

use std::process::ExitCode;

use bytes::Bytes;
use clap::Args;
use serde_json::Value;
use stormglass_node::client::{Changed, Condition, Versioned};
use stormglass_node::coordinator::Completed;
use stormglass_node::versioning::Stamp;
use stormglass_server::render::{add_bytes, object_of_key, readable, report_json};

use super::arguments::{Delete, Put};
use super::keys::{show_report, tell_warnings, value_to_put, written};
use crate::arguments::Target;
use crate::connection::connect_to;
use crate::error::Failed;
use crate::output::print;
use crate::values::typed_key;

/// Conditions on an existing key.
#[derive(Debug, Clone, Args)]
#[group(id = "conditions", multiple = false)]
pub(crate) struct Conditions {
    /// Only if the key still has this version, as printed by get --json, put and delete. Requires a keyspace with --conflict linearizable.
    #[arg(long, value_name = "VERSION", conflicts_with_all = ["data", "context"])]
    if_version: Option<Stamp>,
    /// Only if the key has this value.
    #[arg(long, value_name = "VALUE", conflicts_with_all = ["data", "context"], allow_hyphen_values = true)]
    if_value: Option<String>,
}

/// Conditions for a put, which can also require the key to be absent.
#[derive(Debug, Clone, Args)]
pub(crate) struct OfPut {
    /// Only if the key has no value. Requires a keyspace with --conflict linearizable.
    #[arg(long, conflicts_with_all = ["data", "context", "conditions"])]
    if_absent: bool,
    #[command(flatten)]
    conditions: Conditions,
}

impl Conditions {
    pub(crate) fn condition(&self) -> Option<Condition> {
        let value = || self.if_value.clone().map(|value| Condition::Value(Bytes::from(value)));
        self.if_version.map(Condition::Version).or_else(value)
    }
}

impl OfPut {
    pub(crate) fn condition(&self) -> Option<Condition> {
        if self.if_absent { Some(Condition::Absent) } else { self.conditions.condition() }
    }
}

pub(crate) async fn put(put: &Put, json: bool) -> Result<ExitCode, Failed> {
    let key = typed_key(&put.key, put.target.key_base64)?;
    let value = value_to_put(put)?;
    // Checked before connecting, so that the error needs no running node.
    stormglass_node::limits::check_value(&value)?;
    let mut client = connect_to(&put.target).await?;
    let target = &put.target;
    client.set_schema_version(put.schema_version);
    put.ttl.apply_to(&mut client);
    put.once.apply_to(&mut client);
    let condition = put.condition.condition();
    let completed = client.put_if(key.clone(), value, condition, target.consistency, target.timeout).await;
    tell_warnings(&mut client, json);
    changed(completed, &key, target, json)
}

pub(crate) async fn delete(delete: &Delete, json: bool) -> Result<ExitCode, Failed> {
    let target = &delete.target;
    let key = typed_key(&delete.key, target.key_base64)?;
    let mut client = connect_to(target).await?;
    delete.once.apply_to(&mut client);
    let condition = delete.condition.condition();
    let completed = client.delete_if(key.clone(), condition, target.consistency, target.timeout).await;
    changed(completed, &key, target, json)
}

fn changed(completed: Completed<Changed>, key: &[u8], target: &Target, json: bool) -> Result<ExitCode, Failed> {
    let Completed { result, report } = completed;
    let there = match result {
        Ok(Changed::Made(version)) => return written(Completed { result: Ok(version), report }, key, target, json),
        Err(failure) => return written(Completed { result: Err(failure), report }, key, target, json),
        Ok(Changed::Differs(there)) => there,
    };
    let Versioned { value, version } = there;
    let version = version.map(|version| version.to_string());
    if !json {
        show_report(&Completed { result: Ok(()), report }, target, json);
        let key = readable(key);
        return Err(Failed::check(match (value, version) {
            (Some(_), Some(version)) => format!("not changed: {key} has version {version}"),
            (None, Some(version)) => {
                format!("not changed: {key} has no value; it was deleted at version {version}")
            }
            _ => format!("not changed: {key} has no value"),
        }));
    }
    let mut fields = object_of_key(key);
    fields.insert("changed".to_string(), false.into());
    fields.insert("version".to_string(), version.into());
    match value {
        Some(value) => add_bytes(&mut fields, "value", &value),
        None => drop(fields.insert("value".to_string(), Value::Null)),
    }
    fields.insert("report".to_string(), report.as_ref().map(report_json).into());
    print(&Value::Object(fields).to_string());
    Ok(ExitCode::from(1))
}
