//! `stormglass document`: reads, writes and patches of JSON documents.
//!
//! ```text
//!   document put ada '{"name": "Ada", "visits": 1}'      rejects invalid JSON; reads return the same bytes
//!   document patch ada --merge '{"visits": 2}'           ok VERSION; --report adds the cost
//! ```

use std::process::ExitCode;

use bytes::Bytes;
use clap::{Args, Subcommand};
use serde_json::Value;
use stormglass_client::Updated;
use stormglass_node::documents::{Patch, check};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::versioning::Stamp;
use stormglass_server::admin::Description;
use stormglass_server::render::{object_of_key, patch_cost_json, report_json};

use super::arguments::{Delete, Get, Put};
use super::increment::update;
use super::keys::{self, value_to_put};
use super::queries::{QueryDocuments, query};
use crate::arguments::{Once, Target, Ttl};
use crate::connection::connect_checked;
use crate::error::Failed;
use crate::output::{print, say};
use crate::values::typed_key;

/// Read and change documents.
#[derive(Debug, Subcommand)]
pub(crate) enum Document {
    /// Read a document exactly as it was written.
    #[command(after_help = "Example:\n  stormglass document get ada --keyspace users")]
    Get(Get),
    /// Store a document under a key, replacing any existing one.
    #[command(after_help = "Examples:\n  \
        stormglass document put ada '{\"name\": \"Ada\"}' --keyspace users\n  \
        stormglass document put ada --file ada.json --keyspace users --if-absent")]
    Put(Put),
    /// Change part of a document atomically, even with concurrent writers.
    Patch(PatchDocument),
    /// Delete a document.
    #[command(after_help = "Example:\n  stormglass document delete ada --keyspace users")]
    Delete(Delete),
    /// Find documents by their fields, with or without an index.
    Query(QueryDocuments),
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass document patch ada --merge '{\"city\": \"London\", \"fax\": null}' --keyspace users\n  \
    stormglass document patch ada '[{\"op\": \"add\", \"path\": \"/tags/-\", \"value\": \"new\"}]' --keyspace users\n\n\
    The operations (JSON Patch, RFC 6902) are add, remove, replace, move, copy and test; either all are applied or none. \
    --merge (RFC 7396) sets the given fields, and removes those that are null.\n\n\
    Exit codes: 1 the patch does not apply, and the document is unchanged; 2 the patch is malformed; 4 outcome unknown.")]
pub(crate) struct PatchDocument {
    /// The document's key.
    #[arg(allow_negative_numbers = true)]
    key: String,
    /// JSON Patch operations.
    #[arg(required_unless_present = "merge")]
    operations: Option<String>,
    /// A JSON Merge Patch to apply instead of operations.
    #[arg(long, value_name = "JSON", conflicts_with = "operations")]
    merge: Option<String>,
    /// Only if the document still has this version.
    #[arg(long, value_name = "VERSION")]
    if_version: Option<Stamp>,
    /// The schema version that the patch is written for. During a migration it is inferred by default.
    #[arg(long, value_name = "N")]
    schema_version: Option<u32>,
    #[command(flatten)]
    ttl: Ttl,
    #[command(flatten)]
    once: Once,
    #[command(flatten)]
    target: Target,
}

pub(crate) async fn document(command: Document, json: bool) -> Result<ExitCode, Failed> {
    let target = match &command {
        Document::Get(Get { target, .. }) | Document::Put(Put { target, .. }) => target,
        Document::Patch(PatchDocument { target, .. }) | Document::Delete(Delete { target, .. }) => target,
        Document::Query(QueryDocuments { target, .. }) => target,
    };
    if target.data.is_some() {
        return Err(Failed::new(
            ErrorCode::UnsupportedOperation,
            "document commands need a running node and cannot be used with --data",
        ));
    }
    match command {
        Document::Get(get) => {
            require_documents(&get.target).await?;
            keys::get(&get, json).await
        }
        Document::Put(put) => {
            // Standard input can be read only once.
            let document = value_to_put(&put)?;
            check(&document)?;
            require_documents(&put.target).await?;
            let document = String::from_utf8(document.to_vec()).expect("a valid document is UTF-8");
            let put = Put { value: Some(document), file: None, ..put };
            keys::put(&put, json).await
        }
        Document::Patch(wanted) => patch(&wanted, json).await,
        Document::Query(wanted) if wanted.target.key_base64 => {
            Err(Failed::usage("--key-base64 cannot be used with a query, which takes no key"))
        }
        Document::Query(mut wanted) => {
            wanted.explain |= wanted.target.report;
            query(&wanted, json).await
        }
        Document::Delete(delete) => {
            require_documents(&delete.target).await?;
            keys::delete(&delete, json).await
        }
    }
}

async fn require_documents(target: &Target) -> Result<(), Failed> {
    connect_checked(target, &Description::check_documents).await.map(drop)
}

async fn patch(wanted: &PatchDocument, json: bool) -> Result<ExitCode, Failed> {
    let target = &wanted.target;
    let key = typed_key(&wanted.key, target.key_base64)?;
    let patch = match (&wanted.merge, &wanted.operations) {
        (Some(merge), _) => Patch::Merge(Bytes::from(merge.clone())),
        (None, operations) => Patch::Operations(Bytes::from(operations.clone().unwrap_or_default())),
    };
    patch.check()?;
    let (client, _) = connect_checked(target, &Description::check_documents).await?;
    let call = client
        .patch(&key, patch.clone())
        .schema_version(wanted.schema_version)
        .expiry(wanted.ttl.ttl)
        .keep_ttl(wanted.ttl.keep_ttl)
        .set_idempotency_key(wanted.once.key());
    let (Updated { version, value: document, .. }, report) =
        update(call, &key, wanted.if_version, target, json).await?;
    let cost = patch_cost_json(&patch, &document);
    if json {
        let mut fields = object_of_key(&key);
        fields.insert("version".to_string(), version.to_string().into());
        fields.insert("cost".to_string(), cost);
        fields.insert("report".to_string(), report.as_ref().map(report_json).into());
        print(&Value::Object(fields).to_string());
    } else {
        print(&format!("ok {version}"));
        if target.report {
            say(&format!("patch size: {} bytes; written to each replica: {} bytes", patch.bytes(), document.len()));
        }
    }
    Ok(ExitCode::SUCCESS)
}
