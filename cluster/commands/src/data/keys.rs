//! `get`, `put` and `delete` through a node. Each connects, sends one request and reports the outcome. Nothing is retried, because only the
//! user knows whether a write is safe to apply twice.

use std::io::{IsTerminal, Read};
use std::process::ExitCode;

use bytes::Bytes;
use serde_json::{Map, Value, json};
use stormglass_client::{Detailed, ErrorCode, Written};
use stormglass_server::admin::Description;
use stormglass_server::render::{
    add_value, context_text, fields_json, object_of_key, read_fields, report_json, with_expiry,
};

use super::arguments::{Delete, Get, Put};
use super::conditions::not_changed;
use crate::arguments::Target;
use crate::connection::{connect_checked, connect_to};
use crate::error::{Failed, not_read};
use crate::output::{print, report_text, say};
use crate::values::{typed_key, write_value};

pub(crate) async fn get(get: &Get, json: bool) -> Result<ExitCode, Failed> {
    let target = &get.target;
    let json = json || get.json_values;
    let key = typed_key(&get.key, target.key_base64)?;
    let client = connect_to(target).await?;
    let completed = client.entry(&key).level(target.consistency).detailed().await;
    show_report(&completed, target, json);
    let read = completed.result.map_err(not_read)?;
    if json {
        let fields = with_expiry(read_fields(&key, &read, completed.report.as_ref()), read.expires);
        print(&fields_json(fields, get.json_values));
        return Ok(if read.values.is_empty() { ExitCode::from(1) } else { ExitCode::SUCCESS });
    }
    if read.values.is_empty() {
        return Err(Failed::negative(ErrorCode::NotFound, format!("{} has no value", get.key)));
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
            1 => "to replace this value".to_string(),
            _ => format!("{count} siblings were written concurrently; to replace them"),
        };
        say(&format!("{what}: --context {}", context_text(&read.context)));
    }
    Ok(ExitCode::SUCCESS)
}

/// Prints a read result as JSON. The exit code is 1 if the key has no value.
pub(crate) fn print_read(mut fields: Map<String, Value>, value: Option<&[u8]>) -> ExitCode {
    add_value(&mut fields, value);
    print(&Value::Object(fields).to_string());
    if value.is_some() { ExitCode::SUCCESS } else { ExitCode::from(1) }
}

pub(crate) async fn put(put: &Put, json: bool) -> Result<ExitCode, Failed> {
    let key = typed_key(&put.key, put.target.key_base64)?;
    let value = value_to_put(put)?;
    // Checked before connecting, so that the error needs no running node.
    stormglass_node::limits::check_value(&value)?;
    let client = connect_to(&put.target).await?;
    let call = client
        .put(&key, value)
        .level(put.target.consistency)
        .condition(put.condition.condition())
        .context(put.context.clone().unwrap_or_default())
        .schema_version(put.schema_version)
        .expiry(put.ttl.ttl)
        .keep_ttl(put.ttl.keep_ttl)
        .set_idempotency_key(put.once.key());
    written(call.detailed().await, &key, &put.target, json)
}

pub(crate) fn warn(warning: &str, json: bool) {
    say(&if json { json!({ "warning": warning }).to_string() } else { format!("stormglass: warning: {warning}") });
}

/// The value that a put was given, on the command line or in a file.
pub(crate) fn value_to_put(put: &Put) -> Result<Bytes, Failed> {
    let Some(file) = &put.file else { return Ok(Bytes::from(put.value.clone().unwrap_or_default())) };
    let mut value = Vec::new();
    // Reading one byte past the limit is enough to detect an oversized value.
    let limit = stormglass_node::limits::MAX_VALUE_BYTES;
    let most = limit as u64 + 1;
    let read = if file.as_os_str() == "-" {
        std::io::stdin().lock().take(most).read_to_end(&mut value)
    } else {
        std::fs::File::open(file).and_then(|file| file.take(most).read_to_end(&mut value))
    };
    read.map_err(|error| Failed::usage(format!("{}: {error}", file.display())))?;
    if value.len() > limit {
        let reason = format!("the value is more than {limit} bytes, which is the limit; split it across several keys");
        return Err(Failed::new(ErrorCode::ValueTooLarge, reason));
    }
    Ok(Bytes::from(value))
}

pub(crate) async fn delete(delete: &Delete, json: bool) -> Result<ExitCode, Failed> {
    let target = &delete.target;
    let key = typed_key(&delete.key, target.key_base64)?;
    let condition = delete.condition.condition();
    let client = if delete.context.is_some() || condition.is_some() {
        connect_to(target).await?
    } else {
        connect_checked(target, &Description::check_delete_without_context).await?.0
    };
    let call = client
        .delete(&key)
        .level(target.consistency)
        .condition(condition)
        .context(delete.context.clone().unwrap_or_default())
        .set_idempotency_key(delete.once.key());
    written(call.detailed().await, &key, target, json)
}

pub(crate) fn written(
    completed: Detailed<Written>,
    key: &[u8],
    target: &Target,
    json: bool,
) -> Result<ExitCode, Failed> {
    if let Ok(written) = &completed.result {
        written.warnings.iter().for_each(|warning| warn(warning, json));
    }
    show_report(&completed, target, json);
    if let Some(current) = completed.current {
        return not_changed(key, current, completed.report.as_ref(), json);
    }
    let report = completed.report.as_ref().map(report_json);
    let version = completed.result?.version.to_string();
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

pub(crate) fn show_report<T>(completed: &Detailed<T>, target: &Target, json: bool) {
    let Some(report) = completed.report.as_ref().filter(|_| target.report) else { return };
    if !json {
        say(report_text(report).trim_end());
    } else if completed.result.is_err() && completed.current.is_none() && completed.inapplicable.is_none() {
        print(&report_json(report).to_string());
    }
}
