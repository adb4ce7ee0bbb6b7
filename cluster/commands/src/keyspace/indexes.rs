//! `stormglass keyspace index`: creates, drops and lists the indexes of a document keyspace.
//!
//! ```text
//!   create people by-city --on address.city     waits until every node has built it
//!   list people                                 the write overhead and usage of each, summed over all nodes
//! ```

use std::io::IsTerminal;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use engine::quantity::format_bytes;
use indicatif::{ProgressBar, ProgressStyle};
use stormglass_node::client::{BuildProgress, Client};
use stormglass_node::documents::IndexDefinition;
use stormglass_node::metadata::Command;
use stormglass_node::outcome::ErrorCode;
use stormglass_node::wire::IndexState;
use stormglass_node::world::NodeId;
use stormglass_server::admin::unique_index_json;
use stormglass_server::render::{index_overhead_percent, readable};

use super::building::Building;
use crate::arguments::Asked;
use crate::connection::{admin, change, nodes, print_entry};
use crate::error::{Failed, not_read, query_failed};
use crate::output::{counted, is_unread, print, say};

/// Polling interval.
const LOOK: Duration = Duration::from_millis(100);

#[derive(Debug, Subcommand)]
pub(crate) enum Indexes {
    /// Create an index and wait until every node has built it. Reads and writes continue meanwhile.
    Create(Create),
    /// Drop an index.
    #[command(after_help = "Example:\n  stormglass keyspace index drop people by-city")]
    Drop(OfIndex),
    /// List a keyspace's indexes with their write overhead and usage.
    #[command(after_help = "Example:\n  stormglass keyspace index list people")]
    List(List),
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass keyspace index create people by-city --on address.city\n  \
    stormglass keyspace index create people by-age --on age --range\n  \
    stormglass keyspace index create people by-both --on city --on age --range\n  \
    stormglass keyspace index create people by-email --on email --unique\n  \
    stormglass keyspace index create people by-tag --on tags --each\n\n\
    Strings, numbers, true, false and null are indexed. With --each, so is every element of an array. Objects are not \
    indexed.")]
pub(crate) struct Create {
    #[command(flatten)]
    of: OfIndex,
    /// The path of the field: address.city, or /address/city if a name contains dots. Repeat it for a compound index.
    #[arg(long, value_name = "PATH", required = true)]
    on: Vec<String>,
    /// Also support ordered range queries. Index entries are then as long as the values.
    #[arg(long)]
    range: bool,
    /// Index each element of the arrays on the path.
    #[arg(long)]
    each: bool,
    /// Refuse a write that gives a document the value of another. Documents where it is missing or null are exempt.
    #[arg(long, conflicts_with = "each")]
    unique: bool,
    /// Return immediately. Queries are rejected until enough nodes have built the index.
    #[arg(long)]
    no_wait: bool,
}

#[derive(Debug, Args)]
pub(crate) struct OfIndex {
    /// A keyspace created with `--kind document`.
    keyspace: String,
    /// The name of the index.
    name: String,
    #[command(flatten)]
    asked: Asked,
}

#[derive(Debug, Args)]
pub(crate) struct List {
    /// The keyspace.
    keyspace: String,
    #[command(flatten)]
    asked: Asked,
}

pub(crate) async fn indexes(command: &Indexes, json: bool) -> Result<ExitCode, Failed> {
    match command {
        Indexes::Create(create) => {
            let Create { of, on, range, each, unique, no_wait } = create;
            let on = IndexDefinition::new(on, *range, *each).map_err(|error| Failed::usage(error.to_string()))?;
            let keyspace = of.keyspace.clone();
            let name = of.name.clone();
            let made = if *unique {
                let entry = admin(&of.asked).await?.create_unique_index(&keyspace, &name, on).await?;
                print_entry(&format!("created unique index `{name}` on keyspace `{keyspace}`"), entry, json)
            } else {
                change(Command::CreateIndex { keyspace, name, on }, &of.asked, json).await?
            };
            if !no_wait {
                built(of, json).await?;
            }
            if *unique && !no_wait {
                without_duplicates(of, json).await?;
            }
            Ok(made)
        }
        Indexes::Drop(OfIndex { keyspace, name, asked }) => {
            change(Command::DropIndex { keyspace: keyspace.clone(), name: name.clone() }, asked, json).await
        }
        Indexes::List(list) => show(list, json).await,
    }
}

/// Waits until every reachable node has built the index.
async fn built(of: &OfIndex, json: bool) -> Result<(), Failed> {
    let (mut nodes, away) = nodes(&of.asked).await?;
    let bar = if json || !std::io::stderr().is_terminal() { ProgressBar::hidden() } else { ProgressBar::new(0) };
    let style = ProgressStyle::with_template("building {bar:30} {pos} of {len} partitions, {eta} left");
    bar.set_style(style.unwrap_or_else(|_| ProgressStyle::default_bar()));
    let mut left: Vec<NodeId> = nodes.keys().copied().collect();
    while !left.is_empty() {
        let mut done = 0;
        let mut all = 0;
        for (node, client) in &mut nodes {
            let states = indexes_of(client, of).await.map_err(|failed| {
                Failed::new(
                    failed.code(),
                    format!("{node}: {}; the build continues: see `stormglass keyspace index list`", failed.message()),
                )
            })?;
            let state = states.iter().find(|state| state.name == of.name);
            // A node that does not know the index yet still has to build it.
            let (built, to_build) = state.map_or((0, 1), |state| (state.partitions_built, state.partitions_to_build));
            (done, all) = (done + u64::from(built), all + u64::from(to_build));
            left.retain(|other| other != node || to_build > 0);
        }
        bar.set_length(all);
        bar.set_position(done);
        tokio::time::sleep(LOOK).await;
    }
    bar.finish_and_clear();
    for node in away {
        say(&format!("{node} is unreachable; it will build the index when it returns"));
    }
    Ok(())
}

/// Waits until a unique index covers the existing documents, or has found duplicates among them.
async fn without_duplicates(of: &OfIndex, json: bool) -> Result<(), Failed> {
    let (mut admin, mut building) = (admin(&of.asked).await?, Building::new(json));
    while let Some(unique) =
        admin.uniqueness(&of.keyspace, &of.name).await.map_err(query_failed)?.filter(|it| !it.is_built)
    {
        if unique.progress.duplicates > 0 {
            let advice = "new duplicates are refused, and the build finishes once these are changed or deleted";
            return Err(Failed::new(ErrorCode::UniqueViolation, format!("{}\n{advice}", duplicates(&unique.progress))));
        }
        building.show(&unique.progress).await;
    }
    Ok(())
}

fn duplicates(progress: &BuildProgress) -> String {
    let pairs = progress
        .examples
        .iter()
        .map(|(first, second)| format!("\n    {:?} and {:?}", readable(first), readable(second)));
    let count = counted(progress.duplicates, "document has", "documents have");
    format!("{count} the value of another{}", String::from_iter(pairs))
}

async fn indexes_of(client: &Client, of: &OfIndex) -> Result<Vec<IndexState>, Failed> {
    client.admin().timeout(of.asked.timeout).indexes(&of.keyspace).await.map_err(not_read)
}

async fn show(list: &List, json: bool) -> Result<ExitCode, Failed> {
    let mut admin = admin(&list.asked).await?;
    let (indexes, away) = admin.indexes(&list.keyspace).await.map_err(query_failed)?;
    for state in indexes.into_iter().take_while(|_| !is_unread()) {
        let unique = admin.uniqueness(&list.keyspace, &state.name).await.map_err(query_failed)?;
        if json {
            print(&unique_index_json(&state, unique.as_ref()).to_string());
            continue;
        }
        let IndexState { name, path, partitions_built, partitions_to_build, .. } = &state;
        let kind = [(state.range, ", ranges"), (state.each, ", each element"), (unique.is_some(), ", unique")];
        let kind: String = kind.iter().filter(|(has, _)| *has).map(|(_, kind)| *kind).collect();
        let stage = match (partitions_to_build, unique.filter(|it| !it.is_built).map(|it| it.progress)) {
            (_, Some(progress)) if progress.duplicates > 0 => format!("blocked: {}", duplicates(&progress)),
            (_, Some(BuildProgress { obstacle: Some(obstacle), .. })) => format!("the build is waiting: {obstacle}"),
            (0, Some(progress)) => format!("looking for duplicates: {} documents so far", progress.rows_seen),
            (0, None) => "built".to_string(),
            (all, _) => format!("being built: {partitions_built} of {all} partitions"),
        };
        print(&format!("{name}  on {path}{kind}; {stage}"));
        let asked = match state.pages {
            0 => "never queried".to_string(),
            pages => format!("{pages} query pages served"),
        };
        let cost = match index_overhead_percent(&state) {
            None => "no writes yet".to_string(),
            Some(percent) => format!(
                "write overhead {percent:.0}%: {} entries, {}, for {} rows, {}",
                state.entries,
                format_bytes(state.entry_bytes),
                state.rows,
                format_bytes(state.row_bytes)
            ),
        };
        print(&format!("    {asked}; {cost}"));
    }
    for node in away {
        say(&format!("{node} is unreachable and is not included"));
    }
    Ok(ExitCode::SUCCESS)
}
