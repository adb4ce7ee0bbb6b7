//! `get`, `put` and `delete` through a node. Each connects, sends one request and reports the outcome. Nothing is retried, because only the
//! user knows whether a write is safe to apply twice.

use std::io::{IsTerminal, Read};
use std::process::ExitCode;

use bytes::Bytes;
use serde_json::{Map, Value, json};
use stormglass_node::client::{Client, Values};
use stormglass_node::coordinator::{Completed, ConsistencyReport};
use stormglass_node::versioning::Stamp;
use stormglass_node::world::real::RealClusterWorld;

use crate::arguments::{Delete, Get, Put, Target};
use crate::output::{Failed, not_read, print, report_json, report_text, say};
use crate::values::{add_bytes, context_text, object_of_key, typed_key, write_value};

/// A client connected to the node at `address`.
pub(crate) async fn connect(address: &str) -> Result<Client<RealClusterWorld>, Failed> {
    let (world, node) = crate::wiring::dial(address).await?;
    Ok(Client::new(world, node))
}

/// A client for the target's node and keyspace.
pub(crate) async fn connect_to(target: &Target) -> Result<Client<RealClusterWorld>, Failed> {
    Ok(connect(&target.node).await?.in_keyspace(&target.keyspace))
}

pub(crate) async fn get(get: &Get, json: bool) -> Result<ExitCode, Failed> {
    let target = &get.target;
    let key = typed_key(&get.key, target.key_base64)?;
    let mut client = connect_to(target).await?;
    let completed = client.get_all(key.clone(), target.consistency, target.timeout).await;
    show_report(&completed, target, json);
    let read = completed.result.map_err(not_read)?;
    if json {
        print(&Value::Object(read_fields(&key, &read, completed.report.as_ref())).to_string());
        return Ok(if read.values.is_empty() { ExitCode::from(1) } else { ExitCode::SUCCESS });
    }
    if read.values.is_empty() {
        return Err(Failed::check(format!("{} has no value", get.key)));
    }
    let count = read.values.len();
    for (place, value) in read.values.iter().enumerate() {
        if place > 0 && !std::io::stdout().is_terminal() {
            print("");
        }
        write_value(value)?;
    }
    if !read.context.is_empty() {
        let what = match count {
            1 => "to put another value in its place".to_string(),
            _ => format!("{count} values were written without knowing of each other; to put one in their place"),
        };
        say(&format!("{what}: --context {}", context_text(&read.context)));
    }
    Ok(ExitCode::SUCCESS)
}

/// A read result as JSON fields.
pub(crate) fn read_fields(key: &[u8], read: &Values, report: Option<&ConsistencyReport>) -> Map<String, Value> {
    let mut fields = object_of_key(key);
    fields.insert("version".to_string(), read.version.map(|version| version.to_string()).into());
    fields.insert("report".to_string(), report.map(report_json).into());
    if !read.context.is_empty() {
        fields.insert("context".to_string(), context_text(&read.context).into());
        let sibling = |value: &Bytes| {
            let mut fields = Map::new();
            add_bytes(&mut fields, "value", value);
            Value::Object(fields)
        };
        fields.insert("siblings".to_string(), read.values.iter().map(sibling).collect());
    }
    add_value(&mut fields, read.values.first().map(|value| &value[..]));
    fields
}

fn add_value(fields: &mut Map<String, Value>, value: Option<&[u8]>) {
    match value {
        Some(value) => add_bytes(fields, "value", value),
        None => drop(fields.insert("value".to_string(), Value::Null)),
    }
}

/// Prints a read result as JSON. The exit code is 1 if the key has no value.
pub(crate) fn print_read(mut fields: Map<String, Value>, value: Option<&[u8]>) -> ExitCode {
    add_value(&mut fields, value);
    print(&Value::Object(fields).to_string());
    if value.is_some() { ExitCode::SUCCESS } else { ExitCode::from(1) }
}

pub(crate) async fn put(put: &Put, json: bool) -> Result<ExitCode, Failed> {
    let (key, value) = (typed_key(&put.key, put.target.key_base64)?, value_to_put(put)?);
    // Checked before connecting, so that the error needs no running node.
    stormglass_node::limits::check_value(&value).map_err(|error| Failed::usage(error.to_string()))?;
    let mut client = connect_to(&put.target).await?;
    let context = put.context.clone().unwrap_or_default();
    let completed = client.put_knowing(key.clone(), value, context, put.target.consistency, put.target.timeout).await;
    tell_warnings(&mut client, json);
    written(completed, &key, &put.target, json)
}

/// Prints the schema validation warnings for the document just written.
pub(crate) fn tell_warnings(client: &mut Client<RealClusterWorld>, json: bool) {
    for warning in client.take_warnings() {
        say(&if json { json!({ "warning": warning }).to_string() } else { format!("stormglass: warning: {warning}") });
    }
}

/// The value that a put was given, on the command line or in a file.
pub(crate) fn value_to_put(put: &Put) -> Result<Bytes, Failed> {
    let Some(file) = &put.file else { return Ok(Bytes::from(put.value.clone().unwrap_or_default())) };
    let mut value = Vec::new();
    // Reading one byte past the limit is enough to detect an oversized value.
    let most = stormglass_node::limits::MAX_VALUE_BYTES as u64 + 1;
    let read = if file.as_os_str() == "-" {
        std::io::stdin().lock().take(most).read_to_end(&mut value)
    } else {
        std::fs::File::open(file).and_then(|file| file.take(most).read_to_end(&mut value))
    };
    read.map_err(|error| Failed::usage(format!("{}: {error}", file.display())))?;
    Ok(Bytes::from(value))
}

pub(crate) async fn delete(delete: &Delete, json: bool) -> Result<ExitCode, Failed> {
    let target = &delete.target;
    let key = typed_key(&delete.key, target.key_base64)?;
    let mut client = connect_to(target).await?;
    let context = delete.context.clone().unwrap_or_default();
    let completed = client.delete_knowing(key.clone(), context, target.consistency, target.timeout).await;
    written(completed, &key, target, json)
}

pub(crate) fn written(
    completed: Completed<Stamp>,
    key: &[u8],
    target: &Target,
    json: bool,
) -> Result<ExitCode, Failed> {
    show_report(&completed, target, json);
    let report = completed.report.as_ref().map(report_json);
    let version = completed.result?.to_string();
    if json {
        let mut fields = object_of_key(key);
        fields.insert("version".to_string(), version.into());
        fields.insert("report".to_string(), report.into());
        print(&Value::Object(fields).to_string());
    } else {
        print(&format!("ok {version}"));
    }
    Ok(ExitCode::SUCCESS)
}

pub(crate) fn show_report<T>(completed: &Completed<T>, target: &Target, json: bool) {
    let Some(report) = completed.report.as_ref().filter(|_| target.report) else { return };
    if !json {
        say(report_text(report).trim_end());
    } else if completed.result.is_err() {
        print(&report_json(report).to_string());
    }
}
