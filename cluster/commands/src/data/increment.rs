//! `stormglass increment`: atomically adds to a number in a linearizable keyspace.
//! An unknown outcome is not retried, because that could add twice.

use std::process::ExitCode;

use clap::Args;

use stormglass_node::client::{Patched, Versioned};
use stormglass_node::documents::{Decimal, DocumentError};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::versioning::Stamp;
use stormglass_server::render::{fields_json, object_of_key, readable, report_json};

use super::keys::{show_report, tell_warnings};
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
    let mut client = connect_to(target).await?;
    client.set_schema_version(*schema_version);
    ttl.apply_to(&mut client);
    once.apply_to(&mut client);
    let completed = client.add(key.clone(), (path, *by), *if_version, target.consistency, target.timeout).await;
    tell_warnings(&mut client, json);
    show_report(&completed, target, json);
    match completed.result? {
        Patched::Made { version, document, .. } if json => {
            let mut fields = object_of_key(&key);
            fields.insert("value".to_string(), readable(&document).into());
            fields.insert("version".to_string(), version.to_string().into());
            fields.insert("report".to_string(), completed.report.as_ref().map(report_json).into());
            print(&fields_json(fields, *json_values));
        }
        Patched::Made { document, .. } => print(&harmless(&readable(&document))),
        Patched::Differs(Versioned { version, .. }) => {
            let there = version.map_or("was never written".to_string(), |version| format!("has version {version}"));
            return Err(Failed::check(format!("not changed: {} {there}", readable(&key))));
        }
        Patched::Refused(error @ DocumentError::Conflict(_)) => {
            return Err(Failed::check(format!("not changed: {error}")));
        }
        Patched::Refused(error) => return Err(error.into()),
    }
    Ok(ExitCode::SUCCESS)
}
