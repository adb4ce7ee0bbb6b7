//! `stormglass batch`: reads or writes many keys in one request, and prints an outcome for each. Nothing is retried.
//!
//! ```text
//!   ada     ok            1790000000.000007+0@n1
//!   grace   not applied   invalid JSON document: ... [invalid_document]
//! ```

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use bytes::Bytes;
use clap::{Args, Subcommand};
use serde_json::{Map, Value};
use stormglass_client::{BatchPut, Condition, Error, Written};
use stormglass_node::cells::Address;
use stormglass_node::limits::{MAX_BATCH_BYTES, MAX_BATCH_ITEMS};
use stormglass_node::outcome::ErrorCode;
use stormglass_server::admin::{Admin, Description};
use stormglass_server::formats::{InputArguments, Model, Reader};
use stormglass_server::render::{add_bytes, batch_entry_text, batch_write_json, object_of_key};

use super::input::open_input;
use super::keyspace::{KeyspaceArguments, WriteArguments};
use super::progress::notice;
use crate::arguments::Once;
use crate::connection::{connect, connect_in};
use crate::error::{Failed, query_failed};
use crate::output::{print, say};
use crate::values::{row_text, typed_key};

#[derive(Debug, Subcommand)]
pub(crate) enum Batch {
    /// Read up to 1,000 keys or documents.
    Get(GetBatch),
    /// Write up to 1,000 keys, documents or cells.
    Put(Box<PutBatch>),
    /// Delete up to 1,000 keys or documents.
    Delete(DeleteBatch),
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  stormglass batch get ada grace --keyspace users --json\n\n\
    Each line has a key, its outcome, and its value or error, separated by tabs.\n\
    The exit code is the highest of the keys: 1 if one has no value.")]
pub(crate) struct GetBatch {
    /// The keys.
    #[arg(value_name = "KEY", required = true, allow_negative_numbers = true)]
    keys: Vec<String>,
    /// Each KEY is base64.
    #[arg(long)]
    key_base64: bool,
    /// Like --json, but print a value that is JSON in the field `document`, instead of as a string.
    #[arg(long)]
    json_values: bool,
    #[command(flatten)]
    target: KeyspaceArguments,
}

#[derive(Debug, Args)]
#[command(after_help = "Example:\n  stormglass batch delete ada grace --keyspace users\n\n\
    A batch is not atomic. Each line has a key, its outcome, and its version or\n\
    error. The exit code is the highest of the keys.")]
pub(crate) struct DeleteBatch {
    /// The keys.
    #[arg(value_name = "KEY", required = true, allow_negative_numbers = true)]
    keys: Vec<String>,
    /// Each KEY is base64.
    #[arg(long)]
    key_base64: bool,
    #[command(flatten)]
    target: KeyspaceArguments,
    #[command(flatten)]
    once: Once,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass batch put user1 Ada user2 Grace\n  \
    stormglass batch put --file users.jsonl --keyspace users --json\n\n\
    A batch is not atomic. Each line has a key, its outcome (ok, not applied or\n\
    unknown), and its version or error. Writes of one key keep their order.\n\
    The exit code is the highest of the items. For larger files, use `import`.")]
pub(crate) struct PutBatch {
    /// Keys, each followed by its value.
    #[arg(value_name = "KEY VALUE", required_unless_present = "file", allow_negative_numbers = true)]
    #[arg(conflicts_with = "InputArguments")]
    pairs: Vec<String>,
    /// Read the items from a file, as `import` does; `-` is standard input.
    #[arg(long, value_name = "FILE", conflicts_with_all = ["pairs", "key_base64"])]
    file: Option<PathBuf>,
    /// Each KEY is base64.
    #[arg(long)]
    key_base64: bool,
    /// Write only the keys that have no value. Needs a linearizable keyspace.
    #[arg(long)]
    if_absent: bool,
    #[command(flatten)]
    target: KeyspaceArguments,
    #[command(flatten)]
    write: WriteArguments,
    #[command(flatten)]
    once: Once,
    #[command(flatten)]
    input: InputArguments,
}

pub(crate) async fn batch(command: &Batch, json: bool) -> Result<ExitCode, Failed> {
    match command {
        Batch::Get(get) => get_keys(get, json || get.json_values).await,
        Batch::Delete(delete) => delete_keys(delete, json).await,
        Batch::Put(put) => put_items(put, json).await,
    }
}

async fn get_keys(get: &GetBatch, json: bool) -> Result<ExitCode, Failed> {
    let KeyspaceArguments { keyspace, consistency, asked } = &get.target;
    let keys = get.keys.iter().map(|key| typed_key(key, get.key_base64)).collect::<Result<Vec<Bytes>, _>>()?;
    let client = connect_in(keyspace, asked).await?;
    let reads = client.get_batch(&keys).level(*consistency).await?;
    for (key, read) in keys.iter().zip(&reads) {
        match read {
            read if json => print(&batch_entry_text(key, read, get.json_values)),
            Ok(read) if read.values.is_empty() => print_text(key, "no value", b""),
            Ok(read) => read.values.iter().for_each(|value| print_text(key, "ok", value)),
            Err(error) => print_text(key, "not read", failure_text(error).as_bytes()),
        }
    }
    let has_all = reads.iter().flatten().all(|read| !read.values.is_empty());
    Ok(exit_code(&reads).unwrap_or(if has_all { ExitCode::SUCCESS } else { ExitCode::from(1) }))
}

async fn put_items(put: &PutBatch, json: bool) -> Result<ExitCode, Failed> {
    let KeyspaceArguments { keyspace, consistency, asked } = &put.target;
    let mut items = pairs(&put.pairs, put.key_base64)?;
    let client = connect_in(keyspace, asked).await?;
    let mut model = Model::Values;
    if let Some(file) = &put.file {
        model = put.target.look_up().await?.model;
        items = read_items(file, &put.input, model, client.timestamp(), json)?;
    }
    let condition = put.if_absent.then_some(Condition::Absent);
    let items: Vec<BatchPut> = items.into_iter().map(|item| item.with_condition(condition.clone())).collect();
    let batch = client.write_batch(items.clone()).level(*consistency).set_idempotency_key(put.once.key());
    let results = put.write.apply_to(batch).await?;
    Ok(print_writes(&items, results, model, json))
}

async fn delete_keys(delete: &DeleteBatch, json: bool) -> Result<ExitCode, Failed> {
    let KeyspaceArguments { keyspace, consistency, asked } = &delete.target;
    let item = |key: &String| typed_key(key, delete.key_base64).map(BatchPut::delete);
    let items = delete.keys.iter().map(item).collect::<Result<Vec<_>, _>>()?;
    let mut admin = Admin::new(connect(&asked.address).await?, asked.timeout);
    admin.checked_keyspace(keyspace, Description::check_delete_without_context).await.map_err(query_failed)?;
    let client = admin.into_client().keyspace(keyspace);
    let results = client.write_batch(items.clone()).level(*consistency).set_idempotency_key(delete.once.key()).await?;
    Ok(print_writes(&items, results, Model::Values, json))
}

fn print_writes(items: &[BatchPut], results: Vec<Result<Written, Error>>, model: Model, json: bool) -> ExitCode {
    for (item, result) in items.iter().zip(&results) {
        let (name, fields) = describe(&item.key, model);
        match result {
            written if json => print(&batch_write_json(fields, written).to_string()),
            Ok(written) => {
                print_text(&name, "ok", written.version.to_string().as_bytes());
                written.warnings.iter().for_each(|warning| say(&format!("stormglass: warning: {warning}")));
            }
            Err(failure) => {
                let outcome = if failure.is_unknown() { "unknown" } else { "not applied" };
                print_text(&name, outcome, failure_text(failure).as_bytes());
            }
        }
    }
    exit_code(&results).unwrap_or(ExitCode::SUCCESS)
}

fn pairs(words: &[String], is_key_base64: bool) -> Result<Vec<BatchPut>, Failed> {
    let item = |pair: &[String]| match pair {
        [key, value] => Ok(BatchPut::new(typed_key(key, is_key_base64)?, value.clone())),
        _ => Err(Failed::usage(format!("the key `{}` has no value: expected KEY VALUE pairs", pair[0]))),
    };
    words.chunks(2).map(item).collect()
}

/// Nothing is sent if a row cannot be read.
fn read_items(
    file: &Path,
    input: &InputArguments,
    model: Model,
    now_micros: u64,
    json: bool,
) -> Result<Vec<BatchPut>, Failed> {
    let mut reader = Reader::new((open_input(file)?.0, file), input, model, now_micros)?;
    let mut items = Vec::new();
    let mut bytes = 0;
    while let Some(row) = reader.next_row()? {
        reader.take_notices().iter().for_each(|text| notice(text, json));
        let puts = row.puts.map_err(|bad| Failed::new(bad.code, format!("line {}: {}", row.line, bad.message)))?;
        bytes += puts.iter().map(BatchPut::bytes).sum::<usize>();
        items.extend(puts);
        if items.len() > MAX_BATCH_ITEMS || bytes > MAX_BATCH_BYTES {
            let limit = format!("{MAX_BATCH_ITEMS} items and {} MiB", MAX_BATCH_BYTES >> 20);
            return Err(Failed::usage(format!(
                "line {}: a batch has at most {limit}; use `stormglass import`",
                row.line
            )));
        }
    }
    Ok(items)
}

/// An item's name in text output, and the JSON fields that identify it.
fn describe(key: &Bytes, model: Model) -> (Bytes, Map<String, Value>) {
    let Some(address) = Address::of_key(key).ok().filter(|_| model == Model::Cells) else {
        return (key.clone(), object_of_key(key));
    };
    let mut fields = Map::new();
    add_bytes(&mut fields, "row", &address.row);
    add_bytes(&mut fields, "family", address.family.as_bytes());
    add_bytes(&mut fields, "qualifier", &address.qualifier);
    fields.insert("timestamp".to_string(), address.timestamp.into());
    (address.to_string().into(), fields)
}

fn failure_text(failure: &Error) -> String {
    format!("{} [{}]", failure.message, failure.code)
}

fn print_text(key: &[u8], outcome: &str, detail: &[u8]) {
    print(&row_text(key, &[outcome.as_bytes(), b"\t", detail].concat()));
}

/// The highest exit code of the items that failed.
fn exit_code<T>(results: &[Result<T, Error>]) -> Option<ExitCode> {
    let failures = results.iter().filter_map(|result| result.as_ref().err());
    let is_condition =
        |failure: &Error| matches!(failure.code, ErrorCode::ConditionFailed | ErrorCode::UniqueViolation);
    let worst =
        failures.max_by_key(|error| (error.is_unknown(), !error.code.is_caller_error(), !is_condition(error)))?;
    Some(if is_condition(worst) { ExitCode::from(1) } else { Failed::from(worst.clone()).exit_code() })
}
