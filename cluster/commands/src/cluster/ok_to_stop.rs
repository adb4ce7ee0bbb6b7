//! `stormglass cluster ok-to-stop`: whether the cluster can do without a node now.
//! The exit code is the answer, so that a script can wait for it.

use std::process::ExitCode;

use clap::Args;
use serde_json::json;
use stormglass_node::world::NodeId;
use stormglass_server::diagnostics::{self, Connections};

use crate::arguments::Asked;
use crate::connection::{Grant, connect_with};
use crate::error::{Failed, query_failed};
use crate::output::{print, wrapped_at};

#[derive(Debug, Args)]
#[command(after_help = "Without the node, every partition of every keyspace must reach its read and\n\
    write levels, and the voters a majority. Nodes that are down, rebuilding, hung\n\
    or corrupt do not count. Nothing is reserved: stop one node at a time.\n\n\
    Exit codes: 0 the node can be stopped; 1 it cannot, and the reasons are printed;\n\
    2 it is not a member; 3 the node that was asked does not respond.\n\n\
    Example:\n  \
    until stormglass cluster ok-to-stop n2; do sleep 5; done")]
pub(crate) struct OkToStop {
    /// The node to be stopped.
    #[arg(value_name = "NODE")]
    member: NodeId,
    /// Let this keyspace become unavailable (repeatable).
    #[arg(long, value_name = "NAME")]
    ignore_keyspace: Vec<String>,
    #[command(flatten)]
    asked: Asked,
}

pub(crate) async fn ok_to_stop(wanted: &OkToStop, json: bool) -> Result<ExitCode, Failed> {
    let OkToStop { member, ignore_keyspace, asked } = wanted;
    let client = connect_with(Grant::Monitor, asked).await?;
    let connections = Connections::with_timeout(asked.timeout);
    let verdict = diagnostics::ok_to_stop(&client, &connections, (*member, ignore_keyspace), asked.timeout).await;
    let verdict = verdict.map_err(query_failed)?;
    if json {
        print(&json!(verdict).to_string());
    } else if verdict.ok_to_stop {
        print(&format!("{member} can be stopped"));
    } else {
        print(&format!("{member} cannot be stopped now:"));
        verdict.reasons.iter().for_each(|reason| print(&format!("- {}", wrapped_at(reason, 78).join("\n  "))));
    }
    Ok(ExitCode::from(u8::from(!verdict.ok_to_stop)))
}
