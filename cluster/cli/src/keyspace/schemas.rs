//! `stormglass keyspace schema`: the JSON Schema that a keyspace's documents are validated against on write.
//!
//! ```text
//!   set people person.json [--refuse]      show people      remove people
//! ```

use std::path::PathBuf;
use std::process::ExitCode;

use clap::{Args, Subcommand};
use serde_json::json;
use stormglass_node::documents::Schema;
use stormglass_node::metadata::{Command, KeyspaceSchema};
use stormglass_node::outcome::ErrorCode;

use super::arguments::Named;
use crate::arguments::Asked;
use crate::connection::{change, document};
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
    stormglass keyspace schema set people person.json            # warn about invalid documents\n  \
    stormglass keyspace schema set people person.json --refuse   # reject them\n\n\
    Existing documents are not affected. JSON Schema drafts 4 to 2020-12 are supported, without external references.")]
pub(crate) struct SetSchema {
    /// A keyspace created with `--kind document`.
    keyspace: String,
    /// The JSON Schema file.
    file: PathBuf,
    /// Reject documents that do not match. By default, the writer only gets a warning.
    #[arg(long)]
    refuse: bool,
    #[command(flatten)]
    asked: Asked,
}

pub(crate) async fn schemas(command: &Schemas, json: bool) -> Result<ExitCode, Failed> {
    match command {
        Schemas::Set(SetSchema { keyspace, file, refuse, asked }) => {
            let unreadable = |error| Failed::usage(format!("{}: {error}", file.display()));
            let text = std::fs::read_to_string(file).map_err(unreadable)?;
            Schema::new(&text).map_err(|error| Failed::usage(format!("{}: {error}", file.display())))?;
            let schema = Some(KeyspaceSchema { id: 0, refuses: *refuse, text });
            change(Command::SetSchema { keyspace: keyspace.clone(), schema }, asked, json).await
        }
        Schemas::Remove(Named { name, asked }) => {
            change(Command::SetSchema { keyspace: name.clone(), schema: None }, asked, json).await
        }
        Schemas::Show(Named { name, asked }) => {
            let Some(schema) = document::<KeyspaceSchema>(&format!("schema/{name}"), asked).await? else {
                return Err(Failed::negative(ErrorCode::NotFound, format!("keyspace `{name}` has no schema")));
            };
            let KeyspaceSchema { refuses, text, .. } = schema;
            print(&if json { json!({ "refuses": refuses, "schema": text }).to_string() } else { text });
            Ok(ExitCode::SUCCESS)
        }
    }
}
