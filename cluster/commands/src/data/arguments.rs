//! Arguments of `get`, `put` and `delete`.
//! The `document` commands reuse them.

use std::path::PathBuf;

use bytes::Bytes;
use clap::Args;

use crate::arguments::{Once, Target, Ttl};

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass get user1\n  \
    stormglass get portrait > portrait.png   # the exact bytes that were stored\n  \
    stormglass get --key-base64 /wE= --json\n\n\
    On a terminal, control characters are escaped and a newline is added. With --json, a value or key that is not UTF-8 \
    also has a value_base64 or key_base64 field; use that field when it is present.")]
pub(crate) struct Get {
    /// The key.
    #[arg(allow_negative_numbers = true)]
    pub(crate) key: String,
    /// Like --json, but print a value that is JSON in the field `document`, instead of as a string.
    #[arg(long, conflicts_with = "data")]
    pub(crate) json_values: bool,
    #[command(flatten)]
    pub(crate) target: Target,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  stormglass put user1 '{\"name\": \"Ada\"}'\n  stormglass put user1 --file portrait.png \
    --node 10.0.0.7:7101\n  stormglass put session7 token --ttl 30m\n  stormglass put ada '{}' --keyspace users\n  stormglass put leader n1 --keyspace locks --if-absent\n  stormglass put temperature -5\n  stormglass put \
    note -- --json            # after -- nothing is a flag"
)]
#[command(mut_arg("idempotency_key", |key| key.conflicts_with("data")))]
pub(crate) struct Put {
    /// The key: 1 to 32,768 bytes.
    #[arg(allow_negative_numbers = true)]
    pub(crate) key: String,
    /// The value: at most 4 MiB.
    #[arg(required_unless_present = "file", allow_hyphen_values = true)]
    pub(crate) value: Option<String>,
    /// Read the value from this file instead; `-` is standard input.
    #[arg(long, value_name = "FILE", conflicts_with = "value")]
    pub(crate) file: Option<PathBuf>,
    /// Replace the siblings that `get` returned with this causal context. In a keyspace that keeps siblings, a put without a context adds a
    /// sibling.
    #[arg(long, value_name = "CONTEXT", conflicts_with = "data", value_parser = stormglass_server::parse::context)]
    pub(crate) context: Option<Bytes>,
    #[command(flatten)]
    pub(crate) condition: crate::data::conditions::OfPut,
    /// The schema version that a document is written for. During a migration it is inferred by default.
    #[arg(long, value_name = "N", conflicts_with_all = ["data", "context"])]
    pub(crate) schema_version: Option<u32>,
    #[command(flatten)]
    pub(crate) ttl: Ttl,
    #[command(flatten)]
    pub(crate) once: Once,
    #[command(flatten)]
    pub(crate) target: Target,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass delete user1\n  \
    stormglass delete leader --keyspace locks --if-value n1")]
#[command(mut_arg("idempotency_key", |key| key.conflicts_with("data")))]
pub(crate) struct Delete {
    /// The key.
    #[arg(allow_negative_numbers = true)]
    pub(crate) key: String,
    /// Delete only the siblings that `get` returned with this causal context. Required in a keyspace that keeps siblings.
    #[arg(long, value_name = "CONTEXT", conflicts_with = "data", value_parser = stormglass_server::parse::context)]
    pub(crate) context: Option<Bytes>,
    #[command(flatten)]
    pub(crate) condition: crate::data::conditions::Conditions,
    #[command(flatten)]
    pub(crate) once: Once,
    #[command(flatten)]
    pub(crate) target: Target,
}
