//! `stormglass metadata`: reads the cluster metadata and its history, and changes settings.
//! Documents are read page by page.

use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use clap::{Args, Subcommand};
use serde_json::json;
use stormglass_node::client::Client;
use stormglass_node::metadata::{Answer, Change, Command, ExpectedSetting, Request};
use stormglass_node::outcome::ErrorCode;

use crate::arguments::Asked;
use crate::connection::{LOOK, change, connect};
use crate::error::{Failed, not_read};
use crate::output::{is_unread, print};

#[derive(Debug, Subcommand)]
pub(crate) enum Metadata {
    /// Print the cluster metadata, including all committed changes.
    #[command(after_help = "Examples:\n  stormglass metadata get member/\n  stormglass metadata get setting/ --stale")]
    Get(GetMetadata),
    /// Change a cluster-wide setting.
    Set(Set),
    /// Print past metadata changes with their time and epoch.
    #[command(after_help = "Example:\n  stormglass metadata history --after 20")]
    History(History),
    /// Print metadata changes as they happen, until interrupted.
    #[command(after_help = "Example:\n  stormglass metadata watch --json")]
    Watch(History),
}

#[derive(Debug, Args)]
pub(crate) struct GetMetadata {
    /// Only names with this prefix, such as member/, placement, keyspace/ or setting/.
    #[arg(default_value = "")]
    pub(crate) prefix: String,
    /// Read the node's local copy, which may be out of date but is available without a leader.
    #[arg(long)]
    pub(crate) stale: bool,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass metadata set motd 'back at noon'\n  \
    stormglass metadata set owner me --if-absent   # take an advisory lock\n  \
    stormglass metadata set owner --if-value me    # release it")]
pub(crate) struct Set {
    /// The setting's name.
    pub(crate) name: String,
    /// The new value; omit it to remove the setting.
    #[arg(allow_negative_numbers = true)]
    pub(crate) value: Option<String>,
    /// Only if the setting does not exist.
    #[arg(long)]
    pub(crate) if_absent: bool,
    /// Only if the setting has this value.
    #[arg(long, value_name = "VALUE", conflicts_with = "if_absent")]
    pub(crate) if_value: Option<String>,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct History {
    /// Only changes after this Raft log index.
    #[arg(long, value_name = "ENTRY", default_value_t = 0)]
    pub(crate) after: u64,
    #[command(flatten)]
    pub(crate) asked: Asked,
}

pub(crate) async fn metadata(command: &Metadata, json: bool) -> Result<ExitCode, Failed> {
    match command {
        Metadata::Get(get) => match documents(get, json).await? {
            0 if !get.prefix.is_empty() => {
                let reason = format!("no metadata with prefix `{}`; settings are under setting/", get.prefix);
                Err(Failed::negative(ErrorCode::NotFound, reason))
            }
            _ => Ok(ExitCode::SUCCESS),
        },
        Metadata::Set(Set { name, value, if_absent, if_value, asked }) => {
            let expected = match if_value {
                Some(value) => Some(ExpectedSetting::Value(value.clone())),
                None => if_absent.then_some(ExpectedSetting::Absent),
            };
            change(Command::Set { name: name.clone(), value: value.clone(), expected }, asked, json).await
        }
        Metadata::History(History { after, asked }) => {
            let client = connect(&asked.address).await?;
            history(&client, *after, false, asked, json).await.map(|_| ExitCode::SUCCESS)
        }
        Metadata::Watch(History { after, asked }) => {
            let client = connect(&asked.address).await?;
            let mut after = *after;
            while !is_unread() {
                after = history(&client, after, true, asked, json).await?;
                tokio::time::sleep(LOOK).await;
            }
            Ok(ExitCode::SUCCESS)
        }
    }
}

/// Prints metadata documents page by page and returns their count.
pub(crate) async fn documents(get: &GetMetadata, json: bool) -> Result<usize, Failed> {
    let client = connect(&get.asked.address).await?;
    let mut after = String::new();
    let mut printed = 0;
    loop {
        let read = Request::Read { prefix: get.prefix.clone(), after, stale: get.stale };
        let Answer::Documents { applied, documents } =
            client.admin().timeout(get.asked.timeout).metadata(read).await.map_err(not_read)?
        else {
            return Err(Failed::new(ErrorCode::Internal, "unexpected reply from the node"));
        };
        let Some(last) = documents.keys().next_back().cloned() else { return Ok(printed) };
        for (name, document) in documents {
            // `client/` documents only deduplicate retries.
            if name.starts_with("client/") && !get.prefix.starts_with("client/") {
                continue;
            }
            print(&if json {
                json!({ "name": name, "document": document, "applied": applied }).to_string()
            } else {
                format!("{name}  {document}")
            });
            printed += 1;
        }
        after = last;
    }
}

/// Prints the changes after a Raft log index and returns the last index.
async fn history(client: &Client, after: u64, stale: bool, asked: &Asked, json: bool) -> Result<u64, Failed> {
    let mut last = after;
    loop {
        let read = Request::Read { prefix: "change/".to_string(), after: format!("change/{last:016}"), stale };
        let Answer::Documents { documents, .. } =
            client.admin().timeout(asked.timeout).metadata(read).await.map_err(not_read)?
        else {
            return Ok(last);
        };
        if documents.is_empty() {
            return Ok(last);
        }
        for (name, document) in documents {
            let entry: u64 = name.trim_start_matches("change/").parse().unwrap_or(last + 1);
            last = last.max(entry);
            let Ok(change) = serde_json::from_value::<Change>(document) else { continue };
            let at = SystemTime::UNIX_EPOCH + Duration::from_micros(change.at_micros);
            let at = humantime::format_rfc3339_millis(at);
            print(&if json {
                json!({ "entry": entry, "at": at.to_string(), "epoch": change.epoch, "what": change.what }).to_string()
            } else {
                format!("{entry:>8}  {at}  epoch {:<4} {}", change.epoch, change.what)
            });
        }
    }
}
