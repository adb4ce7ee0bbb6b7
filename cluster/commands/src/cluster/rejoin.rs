//! `stormglass cluster rejoin`: moves a surviving node into the cluster that was recovered from its own.
//! It returns once the node follows that cluster's leader, because a restart before then would undo it.

use std::process::ExitCode;

use serde_json::json;
use stormglass_node::metadata::command::Request;
use stormglass_server::members::status_of;

use super::STATUS;
use super::arguments::Rejoin;
use crate::connection::{connect, wait_for};
use crate::error::Failed;
use crate::output::print;

pub(super) fn cluster_id(text: &str) -> Result<u64, String> {
    let id = u64::from_str_radix(text, 16).ok().filter(|id| *id != 0);
    id.ok_or_else(|| "expected 16 hexadecimal digits, as in `stormglass cluster status`".to_string())
}

pub(super) async fn rejoin(Rejoin { cluster, asked }: &Rejoin, json: bool) -> Result<ExitCode, Failed> {
    let mut client = connect(&asked.address).await?;
    client.administer(Request::Rejoin { cluster: *cluster }, asked.timeout).await?;
    // The node starts with an empty log. It applies the entries after the leader's snapshot only once that is durable.
    let joined = wait_for(asked.timeout, async || {
        let own = status_of(&mut client, STATUS).await.ok()?;
        (own.cluster == *cluster && own.last > 0 && own.applied == own.last).then_some(own.node)
    });
    let cluster = format!("{cluster:016x}");
    let node = joined.await.ok_or_else(|| {
        Failed::environment(format!("the node has not received the metadata of cluster {cluster} yet; retry"))
    })?;
    let text = format!("{node} joined cluster {cluster}");
    print(&if json { json!({ "cluster": cluster, "node": node }).to_string() } else { text });
    Ok(ExitCode::SUCCESS)
}
