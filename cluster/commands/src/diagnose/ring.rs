//! `stormglass ring explain KEY`: hash -> token -> partition -> nodes.
//!
//! ```text
//!   a node.yaml         queries its node, or the one given by --node, because membership can change
//!   no node.yaml        queries the node given by --node
//! ```
//!
//! If the configured node is down, its `nodes:` list gives the cluster's initial placement. Without that list, only the token is printed,
//! since it depends on the key alone.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::Duration;

use clap::{Args, Subcommand};
use serde_json::{Value, json};
use stormglass_node::coordinator::{Level, Said};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::ring::{Placement, Token};
use stormglass_node::world::NodeId;
use stormglass_server::members::members;
use stormglass_server::render::{object_of_key, readable};

use crate::arguments::{load_config, usual_node};
use crate::connection::connect;
use crate::error::Failed;
use crate::output::{print, said_text};
use crate::values::typed_key;

#[derive(Debug, Subcommand)]
pub(crate) enum Ring {
    /// Show a key's placement: hash -> token -> partition -> nodes.
    Explain(Explain),
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass ring explain user1 --node 10.0.0.7:7101\n  \
    stormglass ring explain user1 --config n1.yaml\n\n\
    With --config, the node in that file is queried, unless --node names another. If it is down and the file has \
    `nodes:`, the cluster's initial placement is shown. Keyspaces with their own replication factor use more or fewer of \
    these replicas.")]
pub(crate) struct Explain {
    /// The key.
    #[arg(allow_negative_numbers = true)]
    pub(crate) key: String,
    /// KEY is base64, as in the key_base64 field of --json output.
    #[arg(long)]
    pub(crate) key_base64: bool,
    /// The node.yaml of any node in the cluster.
    #[arg(long, value_name = "FILE")]
    pub(crate) config: Option<PathBuf>,
    /// The node to connect to [env: STORMGLASS_NODE] [default: 127.0.0.1:7101].
    #[arg(long, value_name = "HOST:PORT")]
    pub(crate) node: Option<String>,
}

/// The consistency levels whose availability is reported.
const LEVELS: [Level; 3] = [Level::Number(1), Level::Quorum, Level::All];

/// Timeout of each request.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The placement and the known node addresses.
struct Topology {
    placement: Placement,
    addresses: BTreeMap<NodeId, String>,
}

pub(crate) async fn explain(explain: &Explain, json: bool) -> Result<ExitCode, Failed> {
    let key = typed_key(&explain.key, explain.key_base64)?;
    stormglass_node::limits::check_key(&key)?;
    let Topology { placement, addresses } = match ring(explain).await {
        Ok(ring) => ring,
        Err(failed) if explain.config.is_some() && explain.node.is_none() && failed.is_of_environment() => {
            return Ok(token_alone(&key, failed.message(), json));
        }
        Err(failed) => return Err(failed),
    };
    let place = placement.explain(&key);
    let held = held(&addresses, &place.replicas, &key).await;
    let arriving: Vec<NodeId> =
        placement.concerned(place.partition).iter().copied().filter(|node| !place.replicas.contains(node)).collect();
    if json {
        let mut facts = object_of_key(&key);
        let replicas: Vec<String> = place.replicas.iter().map(ToString::to_string).collect();
        let mut add = |name: &str, value: Value| drop(facts.insert(name.to_string(), value));
        add("token", place.token.to_string().into());
        add("partition", place.partition.0.into());
        add("partitions", placement.partitions().into());
        add("first_token", place.bounds.0.to_string().into());
        add("last_token", place.bounds.1.to_string().into());
        add("replicas", replicas.into());
        add("epoch", placement.epoch().into());
        if let Some(held) = &held {
            add("held", held.iter().map(|(node, said)| (node.to_string(), said_json(said))).collect());
            let answers = LEVELS.map(|level| (level.to_string(), Value::from(answers(held, level))));
            add("answers", answers.into_iter().collect());
        }
        if !arriving.is_empty() {
            add("moves_to", arriving.iter().map(ToString::to_string).collect::<Vec<_>>().into());
        }
        print(&Value::Object(facts).to_string());
        return Ok(ExitCode::SUCCESS);
    }
    let partition = place.partition;
    let partitions = placement.partitions();
    print(&format!("key        {}", readable(&key)));
    print(&format!("token      {}  (XXH3 of the key)", place.token));
    print(&format!("partition  {partition} of {partitions}  ({} to {})", place.bounds.0, place.bounds.1));
    for (rank, node) in place.replicas.iter().enumerate() {
        let at = addresses.get(node).map_or(String::new(), |address| format!(" at {address}"));
        print(&format!("{}  {node}{at}", if rank == 0 { "replicas " } else { "         " }));
    }
    for node in arriving {
        print(&format!("           {node} is a pending replica (streaming)"));
    }
    for (rank, (node, said)) in held.iter().flatten().enumerate() {
        print(&format!("{}  {node} {}", if rank == 0 { "held     " } else { "         " }, said_text(said, false)));
    }
    if let Some(held) = &held {
        let (there, lacking): (Vec<Level>, Vec<Level>) = LEVELS.iter().partition(|level| answers(held, **level));
        let list = |levels: &[Level]| levels.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
        let too_few =
            if lacking.is_empty() { String::new() } else { format!("; too few replicas for {}", list(&lacking)) };
        print(&format!(
            "reads      answered at {}{too_few}",
            if there.is_empty() { "no level".into() } else { list(&there) }
        ));
    }
    Ok(ExitCode::SUCCESS)
}

/// Each replica's response for a key, in preference order; `None` if no replica is reachable. Like any read, this triggers read repair.
async fn held(addresses: &BTreeMap<NodeId, String>, replicas: &[NodeId], key: &[u8]) -> Option<Vec<(NodeId, Said)>> {
    for address in replicas.iter().filter_map(|node| addresses.get(node)) {
        let Ok(client) = connect(address).await else { continue };
        let read = client.entry(key).level(Level::All).timeout(TIMEOUT).detailed().await;
        let Some(mut report) = read.report else { continue };
        let said = |node: &NodeId| (*node, report.answers.remove(node).map_or(Said::Nothing, |answer| answer.said));
        return Some(replicas.iter().map(said).collect());
    }
    None
}

/// Whether enough replicas answer for a read at this level.
fn answers(held: &[(NodeId, Said)], level: Level) -> bool {
    let there = held.iter().filter(|(_, said)| matches!(said, Said::Holds(_))).count();
    level.required(held.len()).is_ok_and(|required| there >= required)
}

fn said_json(said: &Said) -> Value {
    match said {
        Said::Holds(version) => json!({ "version": version.map(|version| version.to_string()) }),
        other => json!({ "error": said_text(other, false) }),
    }
}

/// Prints only the token, which needs no running node.
fn token_alone(key: &[u8], why: &str, json: bool) -> ExitCode {
    let token = Token::of(key).to_string();
    if json {
        let mut facts = object_of_key(key);
        facts.insert("token".to_string(), token.into());
        facts.insert("replicas".to_string(), Value::Null);
        facts.insert("reason".to_string(), why.into());
        print(&Value::Object(facts).to_string());
    } else {
        print(&format!("key        {}", readable(key)));
        print(&format!("token      {token}  (XXH3 of the key)"));
        print(&format!("replicas   unknown ({why}); start the node, or choose another one with --node"));
    }
    ExitCode::SUCCESS
}

async fn ring(explain: &Explain) -> Result<Topology, Failed> {
    let config = explain.config.as_deref().map(load_config).transpose()?;
    match config {
        Some(config) => {
            let own = config.nodes.get(&config.node).cloned();
            match ring_of(&explain.node.clone().or(own).unwrap_or_else(usual_node)).await {
                Err(failed) if !config.is_in_group && explain.node.is_none() && failed.is_of_environment() => {
                    let placement = config.placement().map_err(|error| Failed::usage(error.to_string()))?;
                    Ok(Topology { placement, addresses: config.nodes })
                }
                ring => ring,
            }
        }
        None => ring_of(&explain.node.clone().unwrap_or_else(usual_node)).await,
    }
}

/// The ring of the cluster that a node belongs to.
async fn ring_of(address: &str) -> Result<Topology, Failed> {
    let client = connect(address).await?;
    let facts: BTreeMap<String, String> = client.admin().timeout(TIMEOUT).status().await?.into_iter().collect();
    // Partitions move, so only the metadata has the current placement. A cluster with fixed members has no metadata group.
    let told = client.admin().timeout(TIMEOUT).topology(true).await.ok().and_then(|metadata| metadata.placement());
    let placement = told.or_else(|| placement(&facts)).ok_or_else(|| {
        Failed::new(
            ErrorCode::UpgradeRequired,
            format!("the node at {address} does not report its placement; upgrade it"),
        )
    })?;
    if placement.epoch() == 0 {
        let reason = format!(
            "the node at {address} is not a member of a cluster yet; ask a member, or start a new cluster with \
             `stormglass cluster init`"
        );
        return Err(Failed::new(ErrorCode::NoCluster, reason));
    }
    // In a cluster with fixed members only the configuration knows the addresses.
    let members = members(&client, TIMEOUT).await.unwrap_or_default();
    Ok(Topology { placement, addresses: members.into_iter().map(|(node, member)| (node, member.address)).collect() })
}

/// Derives the placement from a node's status.
fn placement(facts: &BTreeMap<String, String>) -> Option<Placement> {
    let number = |name: &str| facts.get(name)?.parse::<u64>().ok();
    let epoch = number("epoch")?;
    if epoch == 0 {
        return Some(Placement::nowhere());
    }
    let members: Option<Vec<NodeId>> =
        facts.get("members")?.split_whitespace().map(|member| member.parse().ok()).collect();
    let partitions = u32::try_from(number("partitions")?).ok()?;
    Placement::new(epoch, &members?, usize::try_from(number("replication")?).ok()?, partitions).ok()
}
