//! `stormglass keyspace schema`: the JSON Schema that a keyspace's documents are validated against on write.
//!
//! ```text
//!   set people person.json [--warn]      show people      remove people
//! ```

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, Subcommand};
use serde_json::json;
use stormglass_node::documents::MAX_SCHEMA_BYTES;
use stormglass_node::metadata::{Command, KeyspaceSchema};
use stormglass_node::outcome::ErrorCode;
use stormglass_server::admin::schema;

use super::arguments::Named;
use crate::arguments::Asked;
use crate::connection::{change, document, require_keyspace};
use crate::error::Failed;
use crate::output::print;

#[derive(Debug, Subcommand)]
pub(crate) enum Schemas {
    /// Validate future writes against a JSON Schema.
    Set(SetSchema),
    /// Show a keyspace's schema.
    #[command(after_help = "Example:\n  stormglass keyspace schema show people")]
    Show(Named),
    /// Remove a keyspace's schema, so that any document is accepted.
    #[command(after_help = "Example:\n  stormglass keyspace schema remove people")]
    Remove(Named),
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass keyspace schema set people person.json          # reject invalid documents\n  \
    stormglass keyspace schema set people person.json --warn   # store them, and warn\n\n\
    Existing documents are not affected. JSON Schema drafts 4 to 2020-12 are supported, without external references.")]
pub(crate) struct SetSchema {
    /// A keyspace created with `--kind document`.
    keyspace: String,
    /// The JSON Schema file.
    file: PathBuf,
    /// Store documents that do not match, and only warn the writer.
    #[arg(long)]
    warn: bool,
    /// Reject documents that do not match (the default).
    #[arg(long, conflicts_with = "warn")]
    refuse: bool,
    #[command(flatten)]
    asked: Asked,
}

pub(crate) async fn schemas(command: &Schemas, json: bool) -> Result<ExitCode, Failed> {
    match command {
        Schemas::Set(SetSchema { keyspace, file, warn, asked, .. }) => {
            let schema = read(file).and_then(|bytes| schema(bytes, !warn));
            let schema = Some(schema.map_err(|error| Failed::usage(format!("{}: {error}", file.display())))?);
            change(Command::SetSchema { keyspace: keyspace.clone(), schema }, asked, json).await
        }
        Schemas::Remove(Named { name, asked }) => {
            change(Command::SetSchema { keyspace: name.clone(), schema: None }, asked, json).await
        }
        Schemas::Show(Named { name, asked }) => {
            let Some(schema) = document::<KeyspaceSchema>(&format!("schema/{name}"), asked).await? else {
                require_keyspace(name, asked).await?;
                return Err(Failed::negative(ErrorCode::NotFound, format!("keyspace `{name}` has no schema")));
            };
            let KeyspaceSchema { refuses, text, .. } = schema;
            print(&if json { json!({ "refuses": refuses, "schema": text }).to_string() } else { text });
            Ok(ExitCode::SUCCESS)
        }
    }
}

/// Reads a schema file, but not far beyond the size limit.
fn read(file: &Path) -> Result<Vec<u8>, String> {
    let mut bytes = Vec::new();
    let most = 2 * MAX_SCHEMA_BYTES as u64;
    let read = File::open(file).and_then(|file| file.take(most).read_to_end(&mut bytes));
    match read.map_err(|error| error.to_string())? as u64 {
        length if length < most => Ok(bytes),
        _ => Err(format!("the schema is above the limit of {MAX_SCHEMA_BYTES} bytes")),
    }
}
