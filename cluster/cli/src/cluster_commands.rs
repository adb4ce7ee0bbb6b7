//! The `cluster` and `metadata` commands: initialization, status, membership and settings. Slow steps report what they are waiting for on
//! standard error; results go to standard output.

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use engine::world::World;
use engine::world::real::RealWorld;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use stormglass_node::client::Client;
use stormglass_node::metadata::{
    Answer, Change, Command, ExpectedSetting, Founding, GroupStatus, Member, Request, Stranger,
};
use stormglass_node::world::NodeId;
use stormglass_node::world::real::RealClusterWorld;

use crate::client_commands::connect;
use crate::cluster_arguments::{
    Add, Asked, Cluster, Drain, GetMetadata, History, Init, Metadata, Move, OfNode, Replication, Set, Weigh, Zone,
};
use crate::cluster_durability::{self, Transitions};
use crate::output::{Failed, is_unread, print, say};
use crate::roster::Roster;
use crate::wiring::dial;
use crate::{cluster_backups, cluster_moving};

/// Polling interval.
const LOOK: Duration = Duration::from_millis(20);

/// Timeout of one status request, when it is one of several.
const STATUS: Duration = Duration::from_secs(1);

pub(crate) async fn cluster(command: &Cluster, json: bool) -> Result<ExitCode, Failed> {
    match command {
        Cluster::Init(init) => found(init, json).await,
        Cluster::Status(asked) => status(asked, json).await,
        Cluster::Add(add) => self::add(add, json).await,
        Cluster::Rebalance(rebalance) => cluster_moving::rebalance(rebalance, json).await,
        Cluster::Replace(replace) => cluster_moving::replace(replace, json).await,
        Cluster::Readmit(OfNode { member, asked }) => readmit(*member, asked, json).await,
        Cluster::AcceptLoss(OfNode { member, asked }) => {
            Ok(print_entry(cluster_durability::accept_loss(*member, asked).await?, json))
        }
        Cluster::Replication(Replication { replication, asked }) => {
            cluster_durability::require_upgrade(asked).await?;
            Ok(print_entry(cluster_durability::set_replication("", *replication, asked).await?, json))
        }
        Cluster::Upgrade(asked) => cluster_durability::upgrade(asked, json).await,
        Cluster::Recover(asked) => {
            let mut client = connect(&asked.address).await?;
            client.metadata(&Request::Recover, asked.timeout).await?;
            let own = status_of(&mut client, asked.timeout).await?;
            let (cluster, node) = (format!("{:016x}", own.cluster), own.node);
            let text = format!("{node} goes on as cluster {cluster}: see `stormglass cluster status`");
            print(&if json { json!({ "cluster": cluster, "node": node }).to_string() } else { text });
            Ok(ExitCode::SUCCESS)
        }
        Cluster::Move(Move { member, to, asked }) => {
            let known: Option<Member> = document(&format!("member/{member}"), asked).await?;
            let instead_of = known.map_or_else(String::new, |known| known.address);
            change(Command::MoveNode { node: *member, address: to.clone(), instead_of }, asked, json).await
        }
        Cluster::Zone(Zone { member, zone, asked }) => {
            change(Command::SetZone { node: *member, zone: zone.clone() }, asked, json).await
        }
        Cluster::Drain(Drain { member, abort, asked }) => {
            let node = *member;
            let done =
                change(if *abort { Command::ResumeNode { node } } else { Command::DrainNode { node } }, asked, json)
                    .await;
            if done.is_ok() && !abort {
                cluster_moving::warn_if_paused(asked).await;
            }
            done
        }
        Cluster::Weigh(Weigh { member, percent, asked }) => {
            change(Command::Weigh { node: *member, percent: *percent }, asked, json).await
        }
        Cluster::Remove(OfNode { member, asked }) => {
            Ok(print_entry(cluster_durability::remove(*member, asked).await?, json))
        }
        Cluster::TransferLeader(OfNode { member, asked }) => transfer(*member, asked, json).await,
        Cluster::Backup(backup) => cluster_backups::backup(backup, json).await,
        Cluster::Restore(restore) => crate::cluster_restore::restore(restore, json).await,
    }
}

pub(crate) async fn metadata(command: &Metadata, json: bool) -> Result<ExitCode, Failed> {
    match command {
        Metadata::Get(get) => match documents(get, json).await? {
            0 if !get.prefix.is_empty() => {
                let reason =
                    format!("no name begins with `{}`; what `metadata set` sets is under setting/", get.prefix);
                Err(Failed::check(reason))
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
            let mut client = connect(&asked.address).await?;
            history(&mut client, *after, false, asked, json).await.map(|_| ExitCode::SUCCESS)
        }
        Metadata::Watch(History { after, asked }) => {
            let (mut client, mut after) = (connect(&asked.address).await?, *after);
            while !is_unread() {
                after = history(&mut client, after, true, asked, json).await?;
                tokio::time::sleep(LOOK).await;
            }
            Ok(ExitCode::SUCCESS)
        }
    }
}

/// Reads one metadata document.
pub(crate) async fn document<T: DeserializeOwned>(name: &str, asked: &Asked) -> Result<Option<T>, Failed> {
    let read = Request::Read { prefix: name.to_string(), after: String::new(), stale: false };
    match connect(&asked.address).await?.metadata(&read, asked.timeout).await? {
        Answer::Documents { mut documents, .. } => {
            let found = documents.remove(name).map(serde_json::from_value).transpose();
            found.map_err(|error| Failed::environment(format!("{name}: {error}: upgrade this build")))
        }
        other => Err(strange(&other)),
    }
}

/// Commits a metadata change and prints its Raft log index.
pub(crate) async fn change(command: Command, asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    Ok(print_entry(commit(command, asked).await?, json))
}

/// Commits a metadata change and returns its Raft log index.
pub(crate) async fn commit(command: Command, asked: &Asked) -> Result<u64, Failed> {
    match connect(&asked.address).await?.metadata(&Request::Change(command), asked.timeout).await? {
        Answer::Changed { index } => Ok(index),
        other => Err(strange(&other)),
    }
}

pub(crate) fn print_entry(index: u64, json: bool) -> ExitCode {
    print(&if json { json!({ "entry": index }).to_string() } else { format!("done, by entry {index}") });
    ExitCode::SUCCESS
}

pub(crate) fn strange(answer: &Answer) -> Failed {
    Failed::environment(format!("the node's answer makes no sense here: {answer:?}"))
}

pub(crate) async fn status_of(client: &mut Client<RealClusterWorld>, timeout: Duration) -> Result<GroupStatus, Failed> {
    match client.metadata(&Request::Status, timeout).await? {
        Answer::Status(status) => Ok(*status),
        other => Err(strange(&other)),
    }
}

async fn found(init: &Init, json: bool) -> Result<ExitCode, Failed> {
    say("founding; a leader follows within seconds");
    let (cluster, leader) = found_cluster(init).await?;
    let members: Vec<String> = init.members.iter().map(|(node, _)| node.to_string()).collect();
    print(&if json {
        json!({ "cluster": format!("{cluster:016x}"), "leader": leader, "members": members }).to_string()
    } else {
        format!("cluster {cluster:016x}: {}; {leader} leads", members.join(" "))
    });
    Ok(ExitCode::SUCCESS)
}

/// Initializes a cluster and waits for a leader. Returns the cluster id and the leader.
pub(crate) async fn found_cluster(init: &Init) -> Result<(u64, NodeId), Failed> {
    let mut members = BTreeMap::new();
    for (node, address) in &init.members {
        let mut client = connect(address).await?;
        let status = status_of(&mut client, init.timeout).await?;
        if status.node != *node {
            return Err(Failed::usage(format!("{address} is {}, not {node}", status.node)));
        }
        if status.cluster != 0 {
            let reason = format!("{node} belongs to cluster {:016x} already: nothing was founded", status.cluster);
            return Err(Failed::usage(reason));
        }
        let member = Member { address: address.clone(), disk: status.disk, speaks: status.speaks, ..Member::default() };
        if members.insert(*node, member).is_some() {
            return Err(Failed::usage(format!("{node} is named twice")));
        }
    }
    for (node, zone) in &init.zones {
        let member = members.get_mut(node).ok_or_else(|| Failed::usage(format!("{node} has a zone and no address")))?;
        member.zone.clone_from(zone);
    }
    let founding = Founding {
        cluster: RealWorld::new().rng("cluster").next_u64().max(1),
        replication: init.replication.unwrap_or(members.len().min(3)),
        partitions: init.partitions,
        members,
    };
    stormglass_node::metadata::Metadata::found(&founding).map_err(|error| Failed::usage(error.to_string()))?;
    let mut accepted = Vec::new();
    for (node, member) in &founding.members {
        let asked = async {
            Ok::<_, Failed>(
                connect(&member.address).await?.metadata(&Request::Found(founding.clone()), init.timeout).await?,
            )
        };
        match asked.await {
            Ok(_) => accepted.push(node.to_string()),
            Err(failed) => {
                let so_far = if accepted.is_empty() { "nobody else".to_string() } else { accepted.join(" ") };
                return Err(Failed::environment(format!(
                    "{node} did not accept ({}); {so_far} did. If they are no majority, stop them, remove their data and \
                     begin again; else start {node} and see `stormglass cluster status`",
                    failed.message()
                )));
            }
        }
    }
    let address = founding.members.values().next().map(|member| member.address.clone()).expect("an init names members");
    let mut client = connect(&address).await?;
    let leader = wait_for(init.timeout, async || status_of(&mut client, STATUS).await.ok()?.leader).await;
    let leader =
        leader.ok_or_else(|| Failed::environment("there is no leader yet: see `stormglass cluster status`"))?;
    Ok((founding.cluster, leader))
}

/// Polls until `look` returns a value or the timeout expires.
pub(crate) async fn wait_for<T>(timeout: Duration, mut look: impl AsyncFnMut() -> Option<T>) -> Option<T> {
    let until = tokio::time::Instant::now() + timeout;
    loop {
        let found = look().await;
        if found.is_some() || tokio::time::Instant::now() >= until {
            return found;
        }
        tokio::time::sleep(LOOK).await;
    }
}

/// The members according to the connected node's local metadata, which may be stale.
pub(crate) async fn members(
    client: &mut Client<RealClusterWorld>,
    timeout: Duration,
) -> Result<BTreeMap<NodeId, Member>, Failed> {
    let read = Request::Read { prefix: "member/".to_string(), after: String::new(), stale: true };
    let Answer::Documents { documents, .. } = client.metadata(&read, timeout).await? else {
        return Ok(BTreeMap::new());
    };
    let member = |(name, member): (String, Value)| {
        Some((name.strip_prefix("member/")?.parse().ok()?, serde_json::from_value(member).ok()?))
    };
    Ok(documents.into_iter().filter_map(member).collect())
}

async fn status(asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    let mut client = connect(&asked.address).await?;
    let own = status_of(&mut client, asked.timeout).await?;
    let members = members(&mut client, asked.timeout).await?;
    // Query every node: only the leader knows the followers' log positions, and only each node its applied index and rebuild progress.
    let mut all: BTreeMap<NodeId, GroupStatus> = BTreeMap::new();
    let mut filling: BTreeMap<NodeId, String> = BTreeMap::new();
    let mut corruption: BTreeMap<NodeId, String> = BTreeMap::new();
    let roster = Roster::read(&mut client, asked.timeout).await?;
    for node in members.keys() {
        if let Ok(mut client) = roster.connect(*node, STATUS).await
            && let Ok(status) = status_of(&mut client, STATUS).await
        {
            all.insert(*node, status);
            let facts = client.status(STATUS).await.unwrap_or_default();
            corruption
                .extend(facts.iter().find(|(name, _)| name == "corruption").map(|(_, what)| (*node, what.clone())));
            filling
                .extend(facts.into_iter().find(|(name, _)| name == "filling").map(|(_, progress)| (*node, progress)));
        }
    }
    let leads = |status: &&GroupStatus| status.role == "leader" && status.cluster == own.cluster;
    let leader = all.values().filter(leads).max_by_key(|status| status.term).cloned();
    let topology = client.topology(asked.timeout, true).await.unwrap_or_default();
    let transitions = Transitions::of(&topology);
    if json {
        let status = json!({
            "asked": own, "members": members, "nodes": all, "filling": filling, "corruption": corruption,
            "transitions": transitions,
        });
        print(&status.to_string());
        return Ok(ExitCode::SUCCESS);
    }
    if own.cluster == 0 {
        print(&format!("{} belongs to no cluster yet: found one with `stormglass cluster init`", own.node));
        return Ok(ExitCode::SUCCESS);
    }
    let seen = leader.as_ref().unwrap_or(&own);
    let leads = leader.as_ref().map_or("nobody leads".to_string(), |leader| format!("{} leads", leader.node));
    print(&format!("cluster {:016x}, epoch {}, term {}: {leads}", seen.cluster, seen.epoch, seen.term));
    seen.elected.iter().for_each(|elected| print(&format!("last election: {elected}")));
    // Omit the zone column if no member has a zone.
    let widest = members.values().map(|member| member.zone.len()).max().unwrap_or(0);
    let zone =
        |name: &str| if widest == 0 { String::new() } else { format!("{name:<width$}", width = widest.max(4) + 2) };
    print(&format!(
        "\n{:<6}{:<22}{}{:<9}{:>9}{:>9}{:>8}  state",
        "node",
        "address",
        zone("zone"),
        "part",
        "log",
        "applied",
        "behind"
    ));
    for (node, member) in &members {
        let part = match node {
            _ if leader.as_ref().is_some_and(|leader| leader.node == *node) => "leader",
            _ if seen.voters.contains(node) => "voter",
            _ if seen.learners.contains(node) => "learner",
            _ => "-",
        };
        let own = all.get(node);
        let held = own.map(|own| own.last).or(seen.held.get(node).copied());
        let text = |number: Option<u64>| number.map_or("?".to_string(), |number| number.to_string());
        let behind = held.map(|held| seen.last.saturating_sub(held));
        let state = match filling.get(node) {
            _ if own.is_some_and(|own| !topology.admits_build(own.speaks)) => "runs too old a build".to_string(),
            Some(progress) => format!("is being filled: {progress}"),
            None if corruption.contains_key(node) => format!("has {}", corruption[node]),
            None => state((*node, seen.cluster), member, own, seen.strangers.get(node)),
        };
        let (log, applied, behind) = (text(held), text(own.map(|own| own.applied)), text(behind));
        print(&format!(
            "{:<6}{:<22}{}{part:<9}{log:>9}{applied:>9}{behind:>8}  {state}",
            node.to_string(),
            member.address,
            zone(&member.zone)
        ));
    }
    transitions.print();
    Ok(ExitCode::SUCCESS)
}

fn state(
    (node, cluster): (NodeId, u64),
    member: &Member,
    own: Option<&GroupStatus>,
    stranger: Option<&Stranger>,
) -> String {
    match (own, stranger) {
        (_, Some(stranger)) if ![0, cluster].contains(&stranger.cluster) => {
            format!("belongs to cluster {:016x}", stranger.cluster)
        }
        (_, Some(_)) => {
            format!("{node} has a new disk, and is taken back when a majority has gone on without the old one")
        }
        (None, _) if member.is_draining => "is leaving, and does not answer".to_string(),
        (None, _) => "does not answer".to_string(),
        (Some(own), _) if own.cluster == 0 => "has an empty disk, and is about to be taken back".to_string(),
        (Some(own), _) if own.stopped.is_some() => own.stopped.clone().unwrap_or_default(),
        _ if member.disk == 0 => "not met yet".to_string(),
        (Some(own), _) if own.disk != member.disk => {
            "was restored, or has another disk, and waits until the cluster takes it in".to_string()
        }
        _ if member.is_draining => "is leaving".to_string(),
        _ => "well".to_string(),
    }
}

async fn add(add: &Add, json: bool) -> Result<ExitCode, Failed> {
    let Add { member, listens, zone, unchecked, asked } = add;
    let mut client = connect(&asked.address).await?;
    // For an existing member, the cluster reports the error.
    if !members(&mut client, asked.timeout).await?.contains_key(member) {
        check_newcomer(&mut client, *member, listens, *unchecked, asked).await?;
    }
    change(added(*member, listens, zone), asked, json).await
}

/// The metadata command that adds a node.
pub(crate) fn added(node: NodeId, address: &str, zone: &str) -> Command {
    let (address, zone) = (address.to_string(), zone.to_string());
    if zone.is_empty() { Command::AddNode { node, address } } else { Command::AddNodeInZone { node, address, zone } }
}

/// Fails unless the node to be added answers at `address`, runs a compatible build and belongs to no other cluster.
pub(crate) async fn check_newcomer(
    client: &mut Client<RealClusterWorld>,
    node: NodeId,
    address: &str,
    is_unchecked: bool,
    Asked { timeout, .. }: &Asked,
) -> Result<(), Failed> {
    if is_unchecked {
        return Ok(());
    }
    let own_cluster = status_of(client, *timeout).await?.cluster;
    let (world, found) = dial(address).await.map_err(|failed| {
        Failed::environment(format!(
            "{}: start {node} there, then add it. Nothing was changed. (If only the cluster can reach it, and not this machine: \
             --unchecked)",
            failed.message()
        ))
    })?;
    if found != node {
        return Err(Failed::usage(format!("{found} answers at {address}, not {node}: nothing was changed")));
    }
    let elsewhere = |cluster: String| {
        Failed::usage(format!(
            "{node} at {address} belongs to {cluster}: nothing was changed. Start it with an empty data directory and `listen:` \
             in its node.yaml, then add it"
        ))
    };
    match status_of(&mut Client::new(world, found), *timeout).await {
        Ok(status) if !client.topology(*timeout, true).await?.admits_build(status.speaks) => {
            Err(Failed::usage(format!("{node} runs a build that is too old for this cluster: nothing was changed")))
        }
        Ok(status) if status.cluster == 0 || status.cluster == own_cluster => Ok(()),
        Ok(status) => Err(elsewhere(format!("cluster {:016x}", status.cluster))),
        Err(failed) => {
            Err(Failed::environment(format!("{node} at {address}: {}: nothing was changed", failed.message())))
        }
    }
}

/// Waits until the cluster has readmitted a node with its new disk.
async fn readmit(node: NodeId, asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    let mut client = connect(&asked.address).await?;
    let members = members(&mut client, asked.timeout).await?;
    let member = members.get(&node).ok_or_else(|| Failed::usage(format!("{node} is not a member")))?;
    let new = status_of(&mut connect(&member.address).await?, asked.timeout).await?;
    let name = format!("placement-disk/{node}");
    let has_new_disk = document::<Value>(&name, asked).await?.is_some();
    if new.node != node || (new.disk == member.disk && !has_new_disk) || (new.disk != member.disk && new.cluster != 0) {
        return Err(Failed::usage(format!("{node} has not lost its disk: there is nothing to take back")));
    }
    say("waiting until the others have gone on without the old disk");
    let is_back = wait_for(asked.timeout, async || {
        let found = self::members(&mut client, asked.timeout).await.ok()?;
        found.get(&node).filter(|found| found.disk == new.disk).map(|_| ())
    });
    is_back.await.ok_or_else(|| {
        Failed::environment(format!("{node} is not back yet: see `stormglass cluster status` for who answers"))
    })?;
    let text = format!("{node} is back; its disk is filled before it answers reads: see `stormglass cluster status`");
    print(&if json { json!({ "node": node, "disk": new.disk }).to_string() } else { text });
    Ok(ExitCode::SUCCESS)
}

async fn transfer(to: NodeId, asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    let mut client = connect(&asked.address).await?;
    // Repeating the command succeeds.
    if status_of(&mut client, asked.timeout).await?.leader != Some(to) {
        client.metadata(&Request::Transfer { to }, asked.timeout).await?;
    }
    let led = wait_for(asked.timeout, async || {
        status_of(&mut client, STATUS).await.ok().filter(|status| status.leader == Some(to))
    });
    let status = led.await.ok_or_else(|| Failed::environment(format!("{to} does not lead yet: ask again")))?;
    let term = status.term;
    print(&if json { json!({ "leader": to, "term": term }).to_string() } else { format!("{to} leads in term {term}") });
    Ok(ExitCode::SUCCESS)
}

/// Prints metadata documents page by page and returns their count.
pub(crate) async fn documents(get: &GetMetadata, json: bool) -> Result<usize, Failed> {
    let mut client = connect(&get.asked.address).await?;
    let (mut after, mut printed) = (String::new(), 0);
    loop {
        let read = Request::Read { prefix: get.prefix.clone(), after, stale: get.stale };
        let Answer::Documents { applied, documents } = client.metadata(&read, get.asked.timeout).await? else {
            return Err(Failed::environment("the node's answer makes no sense here"));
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
async fn history(
    client: &mut Client<RealClusterWorld>,
    after: u64,
    stale: bool,
    asked: &Asked,
    json: bool,
) -> Result<u64, Failed> {
    let mut last = after;
    loop {
        let read = Request::Read { prefix: "change/".to_string(), after: format!("change/{last:016}"), stale };
        let Answer::Documents { documents, .. } = client.metadata(&read, asked.timeout).await? else { return Ok(last) };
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
