//! `stormglass cluster`: initialization and membership. The submodules have the other commands that administer a cluster.
//! Slow steps report progress on standard error; results go to standard output.

pub(crate) mod arguments;
mod backup;
mod condition;
mod download;
pub(crate) mod durability;
mod loss;
pub(crate) mod metadata;
mod ok_to_stop;
mod rebalance;
mod recovery;
pub(crate) mod repair;
mod restore;
mod status;

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use engine::world::World;
use engine::world::real::RealWorld;
use serde_json::{Value, json};
use stormglass_node::client::Client;
use stormglass_node::metadata::{Command, Founding, Member, Request};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::world::NodeId;
use stormglass_server::members::{dial, members, pinned, status_of};

use self::arguments::{Add, Cluster, Drain, Init, Move, OfNode, Replication, Weigh, Zone};
use self::status::status;
use crate::arguments::Asked;
use crate::boxed::boxed;
use crate::connection::{change, connect, document, print_entry, wait_for};
use crate::error::Failed;
use crate::output::{print, say};

/// Timeout of one status request, when it is one of several.
pub(crate) const STATUS: Duration = Duration::from_secs(1);

pub(crate) async fn cluster(command: &Cluster, json: bool) -> Result<ExitCode, Failed> {
    match command {
        Cluster::Init(init) => boxed(found(init, json)).await,
        Cluster::Status(asked) => boxed(status(asked, json)).await,
        Cluster::OkToStop(wanted) => boxed(ok_to_stop::ok_to_stop(wanted, json)).await,
        Cluster::Add(add) => boxed(self::add(add, json)).await,
        Cluster::Rebalance(rebalance) => boxed(rebalance::rebalance(rebalance, json)).await,
        Cluster::Replace(replace) => boxed(rebalance::replace(replace, json)).await,
        Cluster::Readmit(OfNode { member, asked }) => boxed(readmit(*member, asked, json)).await,
        Cluster::AcceptLoss(accept) => boxed(loss::accept_loss(accept, json)).await,
        Cluster::Replication(Replication { replication, asked }) => Ok(print_entry(
            &format!("set the replication factor to {replication}"),
            durability::set_replication("", *replication, asked).await?,
            json,
        )),
        Cluster::Upgrade(asked) => boxed(durability::upgrade(asked, json)).await,
        Cluster::Recover(recover) => boxed(recovery::recover(recover, json)).await,
        Cluster::Rejoin(rejoin) => boxed(recovery::rejoin(rejoin, json)).await,
        Cluster::Move(Move { member, to, asked }) => {
            let known: Option<Member> = document(&format!("member/{member}"), asked).await?;
            if let Some(known) = &known {
                refuse_empty_twin(*member, known, to).await?;
            }
            let instead_of = known.map_or_else(String::new, |known| known.address);
            change(Command::MoveNode { node: *member, address: to.clone(), instead_of }, asked, json).await
        }
        Cluster::Zone(Zone { member, zone, asked }) => {
            match change(Command::SetZone { node: *member, zone: zone.clone() }, asked, json).await {
                Err(failed) => Err(durability::unless_draining(failed, *member, asked).await),
                done => done,
            }
        }
        Cluster::Drain(Drain { member, abort, asked }) => {
            let node = *member;
            let done =
                change(if *abort { Command::ResumeNode { node } } else { Command::DrainNode { node } }, asked, json)
                    .await;
            if done.is_ok() && !abort {
                rebalance::warn_if_paused(asked).await;
            }
            done
        }
        Cluster::Weigh(Weigh { member, percent, asked }) => {
            change(Command::Weigh { node: *member, percent: *percent }, asked, json).await
        }
        Cluster::Remove(OfNode { member, asked }) => {
            let done = print_entry(&format!("removed {member}"), durability::remove(*member, asked).await?, json);
            if !json {
                print(&format!("stop {member} now: it no longer learns of changes, such as revoked tokens"));
            }
            Ok(done)
        }
        Cluster::TransferLeader(OfNode { member, asked }) => boxed(transfer(*member, asked, json)).await,
        Cluster::Backup(backup) => boxed(backup::backup(backup, json)).await,
        Cluster::Restore(restore) => boxed(crate::cluster::restore::restore(restore, json)).await,
    }
}

async fn found(init: &Init, json: bool) -> Result<ExitCode, Failed> {
    warn_of_absent_members(init, json).await?;
    say("initializing the cluster; waiting for a leader election");
    let (cluster, leader) = found_cluster(init).await?;
    let members: Vec<String> = init.members.iter().map(|(node, _)| node.to_string()).collect();
    print(&if json {
        json!({ "cluster": format!("{cluster:016x}"), "leader": leader, "members": members }).to_string()
    } else {
        format!("cluster {cluster:016x}: {}; {leader} leads", members.join(" "))
    });
    Ok(ExitCode::SUCCESS)
}

/// A member that has lost its disk cannot tell that while its peers are down. Only its file still names them.
async fn warn_of_absent_members(init: &Init, json: bool) -> Result<(), Failed> {
    let founders: Vec<String> = init.members.iter().map(|(node, _)| node.to_string()).collect();
    for (node, address) in &init.members {
        let facts = connect(address).await?.admin().timeout(init.timeout).status().await?;
        let listed =
            facts.iter().filter(|(name, _)| name == "configured_nodes").flat_map(|(_, nodes)| nodes.split(' '));
        let absent: Vec<&str> = listed.filter(|listed| !founders.iter().any(|founder| founder == listed)).collect();
        if !absent.is_empty() && facts.contains(&("node".to_string(), node.to_string())) {
            let absent = absent.join(", ");
            let warning = format!(
                "the file of {node} also lists {absent}, which will not be members. If {node} was in a cluster with \
                 them, this creates a second, empty one: stop {node}, delete its data, and start them all instead"
            );
            crate::data::keys::warn(&warning, json);
        }
    }
    Ok(())
}

/// Initializes a cluster and waits for a leader. Returns the cluster id and the leader.
pub(crate) async fn found_cluster(init: &Init) -> Result<(u64, NodeId), Failed> {
    let mut members = BTreeMap::new();
    for (node, address) in &init.members {
        let client = connect(address).await?;
        let status = status_of(&client, init.timeout).await?;
        if status.node != *node {
            return Err(Failed::usage(format!("{address} is {}, not {node}", status.node)));
        }
        if status.cluster != 0 {
            let reason =
                format!("{node} belongs to cluster {:016x} already; no cluster was initialized", status.cluster);
            return Err(Failed::new(ErrorCode::InvalidState, reason));
        }
        let member = Member { address: address.clone(), disk: status.disk, speaks: status.speaks, ..Member::default() };
        if members.insert(*node, member).is_some() {
            return Err(Failed::usage(format!("{node} is listed twice")));
        }
    }
    for (node, zone) in &init.zones {
        let member = members
            .get_mut(node)
            .ok_or_else(|| Failed::usage(format!("--zone names {node}, which is not among the members")))?;
        member.zone.clone_from(zone);
    }
    let founding = Founding {
        cluster: RealWorld::new().rng("cluster").next_u64().max(1),
        replication: init.replication.unwrap_or(members.len().min(3)),
        follows_nodes: init.replication.is_none(),
        partitions: init.partitions,
        members,
    };
    stormglass_node::metadata::Metadata::found(&founding).map_err(|error| Failed::usage(error.to_string()))?;
    let mut accepted = Vec::new();
    for (node, member) in &founding.members {
        let asked = async {
            Ok::<_, Failed>(
                connect(&member.address)
                    .await?
                    .admin()
                    .timeout(init.timeout)
                    .metadata(Request::Bootstrap(founding.clone()))
                    .await?,
            )
        };
        match asked.await {
            Ok(_) => accepted.push(node.to_string()),
            Err(failed) if accepted.is_empty() => {
                return Err(Failed::new(failed.code(), format!("cannot initialize {node}: {}", failed.message())));
            }
            Err(failed) => {
                let so_far = accepted.join(" ");
                return Err(Failed::new(
                    failed.code(),
                    format!(
                        "cannot initialize {node}: {}; initialized so far: {so_far}. If those are not a majority, stop them, \
                         remove their data and start over; otherwise start {node} and see `stormglass cluster status`",
                        failed.message()
                    ),
                ));
            }
        }
    }
    let address = founding.members.values().next().map(|member| member.address.clone()).expect("an init names members");
    let client = connect(&address).await?;
    let leader = wait_for(init.timeout, async || status_of(&client, STATUS).await.ok()?.leader).await;
    let leader =
        leader.ok_or_else(|| Failed::environment("no leader was elected yet; see `stormglass cluster status`"))?;
    Ok((founding.cluster, leader))
}

async fn add(add: &Add, json: bool) -> Result<ExitCode, Failed> {
    let Add { member, listens, zone, unchecked, asked } = add;
    let client = connect(&asked.address).await?;
    // For an existing member, the cluster reports the error.
    if !members(&client, asked.timeout).await?.contains_key(member) {
        check_newcomer(&client, *member, listens, *unchecked, asked).await?;
    }
    let done = change(added(*member, listens, zone), asked, json).await?;
    if !json && let Ok(own) = status_of(&client, STATUS).await {
        say(&format!(
            "put `cluster: {:016x}` into every node's configuration,\nso that none starts a new cluster on an empty disk",
            own.cluster
        ));
    }
    Ok(done)
}

/// The metadata command that adds a node.
pub(crate) fn added(node: NodeId, address: &str, zone: &str) -> Command {
    let address = address.to_string();
    let zone = zone.to_string();
    if zone.is_empty() { Command::AddNode { node, address } } else { Command::AddNodeInZone { node, address, zone } }
}

/// Fails unless the node to be added answers at `address`, runs a compatible build and belongs to no other cluster.
pub(crate) async fn check_newcomer(
    client: &Client,
    node: NodeId,
    address: &str,
    is_unchecked: bool,
    Asked { timeout, .. }: &Asked,
) -> Result<(), Failed> {
    if is_unchecked {
        return Ok(());
    }
    let own_cluster = status_of(client, *timeout).await?.cluster;
    let (world, found) = dial(address).await.map_err(|error| {
        if matches!(error, stormglass_server::Error::Refused(ErrorCode::Unavailable, _)) {
            return Failed::usage(format!(
                "{node} knows no principals until it is a member: use an administrator certificate, or --unchecked"
            ));
        }
        Failed::new(error.code(), format!(
            "{error}; nothing was changed. Start {node} there first, or use --unchecked if the cluster can reach it but this machine cannot"
        ))
    })?;
    if found != node {
        return Err(Failed::usage(format!("{found} answers at {address}, not {node}: nothing was changed")));
    }
    let elsewhere = |cluster: String| {
        Failed::new(
            ErrorCode::InvalidState,
            format!(
                "{node} at {address} belongs to {cluster}: nothing was changed. Start it with an empty data directory and `listen:` \
             in its node.yaml, then add it"
            ),
        )
    };
    match status_of(&pinned(world, found), *timeout).await {
        Ok(status) if !client.admin().timeout(*timeout).topology(true).await?.admits_build(status.speaks) => {
            Err(Failed::usage(format!("{node} runs a build that is too old for this cluster: nothing was changed")))
        }
        Ok(status) if status.cluster == 0 || status.cluster == own_cluster => Ok(()),
        Ok(status) => Err(elsewhere(format!("cluster {:016x}", status.cluster))),
        Err(failed) => Err(Failed::new(failed.code(), format!("{node} at {address}: {}: nothing was changed", failed))),
    }
}

/// Fails if a move would replace the disk of a running member with an empty one.
async fn refuse_empty_twin(node: NodeId, member: &Member, to: &str) -> Result<(), Failed> {
    let status_at = async |address: &str| {
        let client = tokio::time::timeout(STATUS, connect(address)).await.ok()?.ok()?;
        status_of(&client, STATUS).await.ok().filter(|status| status.node == node)
    };
    let Member { address, disk, .. } = member;
    if status_at(address).await.is_some_and(|old| old.disk == *disk)
        && status_at(to).await.is_some_and(|new| new.cluster == 0 && new.disk != *disk)
    {
        let reason = format!("{node} still runs at {address}, and the one at {to} is empty; stop one of them");
        return Err(Failed::new(ErrorCode::Conflict, reason));
    }
    Ok(())
}

/// Waits until the cluster has readmitted a node with its new disk.
async fn readmit(node: NodeId, asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    let client = connect(&asked.address).await?;
    let members = members(&client, asked.timeout).await?;
    let member =
        members.get(&node).ok_or_else(|| Failed::new(ErrorCode::NotFound, format!("{node} is not a member")))?;
    let new = status_of(&connect(&member.address).await?, asked.timeout).await?;
    let name = format!("placement-disk/{node}");
    let has_new_disk = document::<Value>(&name, asked).await?.is_some();
    if new.node != node || (new.disk == member.disk && !has_new_disk) || (new.disk != member.disk && new.cluster != 0) {
        return Err(Failed::new(
            ErrorCode::InvalidState,
            format!("{node} has not lost its disk: there is nothing to readmit"),
        ));
    }
    say("waiting for a majority to commit without the old disk");
    let is_back = wait_for(asked.timeout, async || {
        let found = self::members(&client, asked.timeout).await.ok()?;
        found.get(&node).filter(|found| found.disk == new.disk).map(|_| ())
    });
    is_back.await.ok_or_else(|| {
        Failed::environment(format!(
            "{node} has not been readmitted yet; see `stormglass cluster status` for which nodes are up"
        ))
    })?;
    let text = format!("readmitted {node}; it serves reads after its rebuild: see `stormglass cluster status`");
    print(&if json { json!({ "node": node, "disk": new.disk }).to_string() } else { text });
    Ok(ExitCode::SUCCESS)
}

async fn transfer(to: NodeId, asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    let client = connect(&asked.address).await?;
    // Repeating the command succeeds.
    if status_of(&client, asked.timeout).await?.leader != Some(to) {
        client.admin().timeout(asked.timeout).metadata(Request::Transfer { to }).await?;
    }
    let led = wait_for(asked.timeout, async || {
        status_of(&client, STATUS).await.ok().filter(|status| status.leader == Some(to))
    });
    let status = led
        .await
        .ok_or_else(|| Failed::environment(format!("{to} has not become the leader yet; retry the command")))?;
    let term = status.term;
    print(&if json {
        json!({ "leader": to, "term": term }).to_string()
    } else {
        format!("{to} is the leader in term {term}")
    });
    Ok(ExitCode::SUCCESS)
}
