//! `stormglass keyspace feed`: enables, disables and shows a keyspace's change feed.
//! `stormglass watch` reads it.

use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use engine::quantity::format_bytes;
use stormglass_server::admin::feed_json;
use stormglass_server::parse;

use super::arguments::Named;
use super::building::Building;
use crate::connection::{admin, print_entry};
use crate::error::{Failed, query_failed};
use crate::output::print;

#[derive(Debug, Subcommand)]
pub(crate) enum Feeds {
    /// Record every change of a linearizable keyspace, or change the limits.
    #[command(after_help = "Example:\n  stormglass keyspace feed enable orders --retention 7d --max-size 10GiB")]
    Enable(Enable),
    /// Stop recording, and delete the recorded changes. All cursors expire.
    #[command(after_help = "Example:\n  stormglass keyspace feed disable orders")]
    Disable(Named),
    /// Show the limits, and whether the feed is built.
    #[command(after_help = "Example:\n  stormglass keyspace feed status orders")]
    Status(Named),
}

#[derive(Debug, Args)]
pub(crate) struct Enable {
    #[command(flatten)]
    of: Named,
    /// How long changes are kept, from 1s to 365d [default: 1d, or what the feed has].
    #[arg(long, value_name = "TIME", value_parser = parse::retention)]
    retention: Option<Duration>,
    /// Above this size the oldest changes go early: 1MiB or more, or none [default: none, or what the feed has].
    #[arg(long, value_name = "SIZE", value_parser = parse::size_limit)]
    max_size: Option<parse::SizeLimit>,
    /// Do not wait until the existing rows are prepared, which needs all their replicas.
    #[arg(long)]
    no_wait: bool,
}

pub(crate) async fn feeds(command: &Feeds, json: bool) -> Result<ExitCode, Failed> {
    match command {
        Feeds::Enable(Enable { of: Named { name, asked }, retention, max_size, no_wait }) => {
            let mut admin = admin(asked).await?;
            let entry = admin.enable_limited_feed(name, *retention, *max_size).await?;
            let code = print_entry(&format!("enabled the change feed of keyspace `{name}`"), entry, json);
            let mut building = Building::new(json);
            while !no_wait
                && let Some(feed) = Some(admin.feed(name).await.map_err(query_failed)?).filter(|it| !it.is_built)
            {
                building.show(&feed.progress).await;
            }
            Ok(code)
        }
        Feeds::Disable(Named { name, asked }) => {
            let entry = admin(asked).await?.set_feed(name, None).await?;
            Ok(print_entry(&format!("disabled the change feed of keyspace `{name}`"), entry, json))
        }
        Feeds::Status(Named { name, asked }) => {
            let feed = admin(asked).await?.feed(name).await.map_err(query_failed)?;
            let fields = feed_json(&feed);
            let stage = match (feed.is_built, &feed.progress.obstacle) {
                (true, _) => "built".to_string(),
                (_, Some(obstacle)) => format!("the build is waiting: {obstacle}"),
                _ => format!("being built: {} rows so far", feed.progress.rows_seen),
            };
            let retention = fields["retention"].as_str().unwrap_or_default();
            let limit = feed.max_bytes.map(|bytes| format!("; at most {}", format_bytes(bytes))).unwrap_or_default();
            print(&if json { fields.to_string() } else { format!("retention {retention}{limit}; {stage}") });
            Ok(ExitCode::SUCCESS)
        }
    }
}
