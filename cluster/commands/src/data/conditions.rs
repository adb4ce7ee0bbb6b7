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
use stormglass_client::{Condition, ConsistencyReport, Stamp, Versioned};
use stormglass_server::render::{add_bytes, object_of_key, readable, report_json};

use crate::error::Failed;
use crate::output::print;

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

/// Reports the state of a key that has failed a condition.
pub(super) fn not_changed(
    key: &[u8],
    current: Versioned,
    report: Option<&ConsistencyReport>,
    json: bool,
) -> Result<ExitCode, Failed> {
    let Versioned { value, version } = current;
    let version = version.map(|version| version.to_string());
    if !json {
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
    fields.insert("report".to_string(), report.map(report_json).into());
    print(&Value::Object(fields).to_string());
    Ok(ExitCode::from(1))
}
