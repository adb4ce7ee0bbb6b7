//! `stormglass increment`: atomically adds to a number in a linearizable keyspace.
//! An unknown outcome is not retried, because that could add twice.

use std::process::ExitCode;

use clap::Args;

use stormglass_client::calls::Update;
use stormglass_client::{ConsistencyReport, Decimal, DocumentError, ErrorCode, Stamp, Updated, Versioned};
use stormglass_server::render::{fields_json, object_of_key, readable, report_json};

use super::keys::{show_report, warn};
use crate::arguments::{Once, Target, Ttl};
use crate::connection::connect_to;
use crate::error::Failed;
use crate::output::{harmless, print};
use crate::values::typed_key;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass increment visits --keyspace counters\n  \
    stormglass increment ada --path stock.apples --by -3 --keyspace users\n\n\
    Prints the key's new value. A missing key or member counts as 0. The keyspace must be linearizable.\n\n\
    Exit codes: 1 the value is not a number, or would overflow; 4 outcome unknown: a retry may add twice, unless both have the same --idempotency-key.")]
pub(crate) struct Increment {
    /// The key.
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// The amount to add, such as -3 or 0.25. Decimal sums are exact.
    #[arg(long, value_name = "N", default_value = "1", allow_negative_numbers = true)]
    by: Decimal,
    /// The member of a JSON document to change, such as stock.apples [default: the whole value].
    #[arg(long, value_name = "PATH", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    path: Option<String>,
    /// Only if the key still has this version.
    #[arg(long, value_name = "VERSION")]
    if_version: Option<Stamp>,
    /// The schema version that the path belongs to, during a migration.
    #[arg(long, value_name = "N")]
    schema_version: Option<u32>,
    #[command(flatten)]
    ttl: Ttl,
    #[command(flatten)]
    once: Once,
    /// Like --json, but print a value that is JSON in the field `document`, instead of as a string.
    #[arg(long)]
    json_values: bool,
    #[command(flatten)]
    target: Target,
}

pub(crate) async fn increment(arguments: &Increment, json: bool) -> Result<ExitCode, Failed> {
    let Increment { key, by, path, if_version, schema_version, ttl, once, json_values, target } = arguments;
    let json = json || *json_values;
    if target.data.is_some() {
        return Err(Failed::new(ErrorCode::UnsupportedOperation, "increment needs a running node, not --data"));
    }
    let key = typed_key(key, target.key_base64)?;
    let path = path.as_deref().unwrap_or_default();
    let call = connect_to(target)
        .await?
        .increment_field(&key, path, *by)
        .schema_version(*schema_version)
        .expiry(ttl.ttl)
        .keep_ttl(ttl.keep_ttl)
        .set_idempotency_key(once.key());
    let (Updated { version, value, .. }, report) = update(call, &key, *if_version, target, json).await?;
    if json {
        let mut fields = object_of_key(&key);
        fields.insert("value".to_string(), readable(&value).into());
        fields.insert("version".to_string(), version.to_string().into());
        fields.insert("report".to_string(), report.as_ref().map(report_json).into());
        print(&fields_json(fields, *json_values));
    } else {
        print(&harmless(&readable(&value)));
    }
    Ok(ExitCode::SUCCESS)
}

/// Runs an increment or a patch, and prints its warnings and its report.
pub(super) async fn update(
    mut call: Update,
    key: &[u8],
    if_version: Option<Stamp>,
    target: &Target,
    json: bool,
) -> Result<(Updated, Option<ConsistencyReport>), Failed> {
    if let Some(version) = if_version {
        call = call.if_version(version);
    }
    let completed = call.level(target.consistency).detailed().await;
    if let Ok(updated) = &completed.result {
        updated.warnings.iter().for_each(|warning| warn(warning, json));
    }
    show_report(&completed, target, json);
    if let Some(Versioned { version, .. }) = completed.current {
        let there = version.map_or("was never written".to_string(), |version| format!("has version {version}"));
        return Err(Failed::check(format!("not changed: {} {there}", readable(key))));
    }
    match completed.inapplicable {
        Some(error @ DocumentError::Conflict(_)) => Err(Failed::check(format!("not changed: {error}"))),
        Some(error) => Err(error.into()),
        None => Ok((completed.result?, completed.report)),
    }
}
