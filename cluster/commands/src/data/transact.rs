//! `stormglass transact`: runs a transaction that is given as JSON.
//!
//! ```text
//!   stock   apple   1790000000.000007+0@n1   {"count": 4}
//!   orders  1042    1790000000.000008+0@n2
//! ```

use std::io::Read;
use std::path::PathBuf;
use std::process::ExitCode;

use clap::Args;
use stormglass_client::ItemResult;
use stormglass_node::limits::MAX_BATCH_BYTES;
use stormglass_node::outcome::ErrorCode;
use stormglass_server::parse;
use stormglass_server::render::transacted_json;

use super::keys::warn;
use crate::arguments::{Asked, Once};
use crate::connection::connect_in;
use crate::error::Failed;
use crate::output::{print, say};
use crate::values::row_text;

#[derive(Debug, Args)]
#[command(after_help = r#"Example:
  stormglass transact --idempotency-key checkout-1042 '{"items": [
    {"keyspace": "stock", "key": "apple", "if": ["count>=1"],
     "increment": {"path": "count", "by": -1}},
    {"keyspace": "orders", "key": "1042", "if_absent": true,
     "document": {"item": "apple"}}]}'

An item writes with one of value, document, delete, patch, merge and increment,
or else reads. Its conditions are if, if_absent, if_present, if_version and
if_value. Each line of output has a keyspace, a key, a version, and a value or
the reason of a cancellation.

Exit codes: 1 cancelled, and nothing was written; 4 outcome unknown: repeat it
with the same --idempotency-key."#)]
pub(crate) struct Transact {
    /// The transaction: up to 100 items of linearizable keyspaces.
    #[arg(value_name = "JSON", required_unless_present = "file")]
    text: Option<String>,
    /// Read it from this file instead; `-` is standard input.
    #[arg(long, value_name = "FILE", conflicts_with = "text")]
    file: Option<PathBuf>,
    #[command(flatten)]
    once: Once,
    /// Like --json, but print a value that is JSON in the field `document`, instead of as a string.
    #[arg(long)]
    json_values: bool,
    #[command(flatten)]
    asked: Asked,
}

pub(crate) async fn transact(arguments: &Transact, json: bool) -> Result<ExitCode, Failed> {
    let invalid = |reason| Failed::usage(format!("invalid transaction: {reason}"));
    let transaction = parse::transaction(input(arguments)?).map_err(invalid)?;
    let client = connect_in("", &arguments.asked).await?;
    let result = client.transact(transaction).set_idempotency_key(arguments.once.key()).detailed().await?;
    if json || arguments.json_values {
        print(&transacted_json(&result, arguments.json_values));
        return Ok(ExitCode::from(u8::from(!result.is_committed)));
    }
    for item in &result.items {
        print_item(item);
        item.warnings.iter().for_each(|warning| warn(warning, false));
    }
    if result.is_replay {
        say("this is the result of an earlier request with the same idempotency key");
    }
    result.cancellation().map_or(Ok(ExitCode::SUCCESS), |error| Err(error.into()))
}

fn input(arguments: &Transact) -> Result<Vec<u8>, Failed> {
    let Some(file) = &arguments.file else { return Ok(arguments.text.clone().unwrap_or_default().into()) };
    // Escapes make JSON longer than its values.
    let (mut bytes, most) = (Vec::new(), 4 * MAX_BATCH_BYTES as u64);
    let read = match file.as_os_str() == "-" {
        true => std::io::stdin().lock().take(most + 1).read_to_end(&mut bytes),
        false => std::fs::File::open(file).and_then(|file| file.take(most + 1).read_to_end(&mut bytes)),
    };
    if read.map_err(|error| Failed::usage(format!("{}: {error}", file.display())))? as u64 > most {
        return Err(Failed::new(ErrorCode::ValueTooLarge, format!("{}: longer than {most} bytes", file.display())));
    }
    Ok(bytes)
}

fn print_item(item: &ItemResult) {
    let version =
        item.version.map_or(if item.is_value_omitted { "" } else { "-" }.to_string(), |version| version.to_string());
    let detail = match &item.reason {
        Some(reason) => format!("{} [{}]", reason.message, reason.code).into(),
        None => item.value.clone().unwrap_or_default(),
    };
    let row = row_text(&item.key, &[version.as_bytes(), b"\t", &detail].concat());
    print(&format!("{}\t{}", item.keyspace, row.trim_end_matches('\t')));
}
