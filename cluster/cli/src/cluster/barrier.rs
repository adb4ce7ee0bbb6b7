//! Waits until all members have applied a metadata change.
//! A node that has not applied the drop of a keyspace accepts writes that vanish, so reusing the name must wait.

use stormglass_node::metadata::{Answer, Command, Request};
use stormglass_server::members::{members, status_of};

use super::durability::require_upgrade;
use crate::arguments::Asked;
use crate::connection::{commit, connect, document, unexpected_reply, wait_for};
use crate::error::Failed;

/// Frees the name of a dropped keyspace, if it is one.
pub(crate) async fn release_name(name: &str, asked: &Asked) -> Result<(), Failed> {
    let Some(id) = document(&format!("removed/{name}"), asked).await? else { return Ok(()) };
    require_upgrade(asked).await?;
    wait_for_all_nodes(asked, "the name of a dropped keyspace can be used again only while all nodes are up").await?;
    commit(Command::release_keyspace_name(name, id), asked).await.map(drop)
}

/// Waits until every member has applied all changes made so far.
pub(crate) async fn wait_for_all_nodes(asked: &Asked, consequence: &str) -> Result<(), Failed> {
    let mut client = connect(&asked.address).await?;
    let read = Request::Read { prefix: "cluster".to_string(), after: String::new(), stale: false };
    let applied = match client.metadata(&read, asked.timeout).await? {
        Answer::Documents { applied, .. } => applied,
        other => return Err(unexpected_reply(&other)),
    };
    let cluster = status_of(&mut client, asked.timeout).await?.cluster;
    for (node, member) in members(&mut client, asked.timeout).await? {
        let has_applied = wait_for(asked.timeout, async || {
            let status = status_of(&mut connect(&member.address).await.ok()?, asked.timeout).await.ok()?;
            ((status.cluster, status.node) == (cluster, node) && status.applied >= applied).then_some(())
        });
        has_applied.await.ok_or_else(|| Failed::environment(format!("{node} is down or behind: {consequence}")))?;
    }
    Ok(())
}
