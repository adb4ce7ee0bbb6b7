//! `stormglass cluster recover` and `rejoin`: a new metadata group after permanent quorum loss, and the other survivors' move into it.
//! Both say what they discard. The nodes decide whether they may.

use std::process::ExitCode;

use serde_json::json;
use stormglass_node::metadata::{Answer, Change, GroupStatus};
use stormglass_node::metadata::{RejoinMode, Request};
use stormglass_node::world::NodeId;
use stormglass_server::members::{Roster, status_of};

use super::STATUS;
use super::arguments::{Recover, Rejoin};
use crate::arguments::Asked;
use crate::connection::{connect, connect_to_one, wait_for};
use crate::error::Failed;
use crate::output::{counted, harmless, print, say, wrapped};

pub(super) async fn recover(Recover { dry_run, asked }: &Recover, json: bool) -> Result<ExitCode, Failed> {
    let client = connect_to_one(&asked.address).await?;
    if *dry_run {
        client.admin().timeout(asked.timeout).metadata(Request::CheckRecovery).await?;
    }
    let before = status_of(&client, asked.timeout).await?;
    let node = before.node;
    let (survivors, lost) = others(&before, asked).await;
    let names = |nodes: &[NodeId]| nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
    let discarded = match lost.is_empty() {
        true => "no metadata change".to_string(),
        false => format!("the metadata changes that {node} lacks and only {} had", names(&lost)),
    };
    if *dry_run {
        let text = format!("dry run: {node} would form a new cluster, and discard {discarded}");
        let facts = json!({ "dry_run": true, "node": node, "survivors": survivors, "lost": lost });
        print(&if json { facts.to_string() } else { wrapped(&text).join("\n") });
        return Ok(ExitCode::SUCCESS);
    }
    client.admin().timeout(asked.timeout).metadata(Request::Recover).await?;
    let cluster = format!("{:016x}", status_of(&client, asked.timeout).await?.cluster);
    let text = format!("recovered the metadata on {node} as cluster {cluster}; see `stormglass cluster status`");
    print(&if json {
        json!({ "cluster": cluster, "node": node, "survivors": survivors, "lost": lost }).to_string()
    } else {
        text
    });
    if !json {
        say(&format!("discarded {discarded}"));
        say(&format!(
            "unless this is a restore drill: on each other node that kept its disk, run `stormglass cluster rejoin {cluster}`"
        ));
    }
    Ok(ExitCode::SUCCESS)
}

/// The other members that respond with their metadata, and those that do not.
async fn others(own: &GroupStatus, asked: &Asked) -> (Vec<NodeId>, Vec<NodeId>) {
    let roster = async { Roster::read(&connect(&asked.address).await.ok()?, asked.timeout).await.ok() }.await;
    let has_survived = async |node| {
        let client = roster.as_ref()?.connect(node, STATUS).await.ok()?;
        Some(status_of(&client, STATUS).await.ok()?.cluster == own.cluster)
    };
    let mut survivors = Vec::new();
    let mut lost = Vec::new();
    for node in own.disks.keys().copied().filter(|node| *node != own.node) {
        if has_survived(node).await == Some(true) { &mut survivors } else { &mut lost }.push(node);
    }
    (survivors, lost)
}

/// Returns once the node follows the recovered cluster's leader, because a restart before then would undo it.
pub(super) async fn rejoin(rejoin: &Rejoin, json: bool) -> Result<ExitCode, Failed> {
    let Rejoin { cluster, dry_run, discard_changes, asked } = rejoin;
    let client = connect_to_one(&asked.address).await?;
    let was_member = status_of(&client, asked.timeout).await?.cluster == *cluster;
    let ask =
        async |mode| client.admin().timeout(asked.timeout).metadata(Request::Rejoin { cluster: *cluster, mode }).await;
    if *dry_run {
        print_changes(&changes_in(ask(RejoinMode::List).await?), json);
        return Ok(ExitCode::SUCCESS);
    }
    if *discard_changes {
        let changes = ask(RejoinMode::List).await.map(changes_in).unwrap_or_default();
        ask(RejoinMode::Discard).await?;
        changes.iter().for_each(|change| say(&format!("discarded: {}", harmless(&change.what))));
    } else {
        ask(RejoinMode::Refuse).await?;
    }
    // The node starts with an empty log. It applies the entries after the leader's snapshot only once that is durable.
    let joined = wait_for(asked.timeout, async || {
        let own = status_of(&client, STATUS).await.ok()?;
        (own.cluster == *cluster && own.last > 0 && own.applied == own.last).then_some(own.node)
    });
    let cluster = format!("{cluster:016x}");
    let node = joined.await.ok_or_else(|| {
        Failed::environment(format!("the node has not received the metadata of cluster {cluster} yet; retry"))
    })?;
    let text = format!("{node} {} cluster {cluster}", if was_member { "already belongs to" } else { "joined" });
    print(&if json { json!({ "cluster": cluster, "node": node }).to_string() } else { text });
    Ok(ExitCode::SUCCESS)
}

fn changes_in(answer: Answer) -> Vec<Change> {
    let Answer::Documents { documents, .. } = answer else { return Vec::new() };
    documents.into_values().filter_map(|change| serde_json::from_value(change).ok()).collect()
}

fn print_changes(changes: &[Change], json: bool) {
    if json {
        return print(&json!({ "dry_run": true, "discarded": changes }).to_string());
    }
    let count = counted(changes.len() as u64, "metadata change", "metadata changes");
    print(&format!("dry run: rejoining would discard {count}"));
    changes.iter().for_each(|change| print(&format!("  {}", harmless(&change.what))));
}
