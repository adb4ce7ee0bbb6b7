//! The metadata workload: each key is a cluster setting, and every operation, including reads, goes through Raft.
//!
//! The history gets the usual checks, and no read may ever be stale.

use std::time::Duration;

use cluster::client::Client;
use cluster::coordinator::Failure;
use cluster::metadata::{Answer, Command, Request};
use cluster::world::{ClusterWorld, NodeId};

use super::nodes::Cluster;
use super::sessions::{Order, key_name, outcome, stored_value, value_text};
use crate::history::{OperationKind, Outcome};

/// Sends one operation; returns how it ended.
pub(super) async fn perform<W: ClusterWorld>(
    client: &mut Client<W>,
    order: &Order,
    timeout: Duration,
    compressible: bool,
) -> Outcome {
    let name = key_name(order.key);
    if order.kind == OperationKind::Read {
        let read = read(client, &name, timeout).await;
        return read.map_or_else(outcome, |value| Outcome::Ok { value });
    }
    let value = order.value.map(|(number, length)| stored_value(number, length, compressible));
    let value = value.map(|value| String::from_utf8_lossy(&value).into_owned());
    let request = Request::Change(Command::Set { name, value, expected: None });
    client.metadata(&request, timeout).await.map_or_else(outcome, |_| Outcome::acknowledged())
}

/// A linearizable read of a setting. Returns the name of its value.
pub(crate) async fn read<W: ClusterWorld>(
    client: &mut Client<W>,
    name: &str,
    timeout: Duration,
) -> Result<Option<String>, Failure> {
    ask(client, name, timeout, false).await
}

/// A possibly stale read of a setting from the contacted node.
#[cfg(feature = "tools")]
pub(crate) async fn held_by<W: ClusterWorld>(
    client: &mut Client<W>,
    name: &str,
    timeout: Duration,
) -> Result<Option<String>, Failure> {
    ask(client, name, timeout, true).await
}

async fn ask<W: ClusterWorld>(
    client: &mut Client<W>,
    name: &str,
    timeout: Duration,
    stale: bool,
) -> Result<Option<String>, Failure> {
    let request = Request::Read { prefix: format!("setting/{name}"), after: String::new(), stale };
    client.metadata(&request, timeout).await.map(|answer| value_of(answer, name))
}

/// A possibly stale read of a setting, directly from one simulated node.
pub(super) async fn held(cluster: &Cluster, node: NodeId, name: &str) -> Result<Option<String>, String> {
    let serving = cluster.member(node).serving().ok_or("the node is not serving")?;
    let group = serving.group().ok_or("the node has no metadata group")?;
    let request = Request::Read { prefix: format!("setting/{name}"), after: String::new(), stale: true };
    let patience = Duration::from_secs(1);
    let answer = cluster.unless_it_dies(group.request(request, (0, 0), patience), patience).await;
    let answer = answer.ok_or("the node does not answer")?;
    answer.map(|answer| value_of(answer, name)).map_err(|failure| failure.reason)
}

fn value_of(answer: Answer, name: &str) -> Option<String> {
    let Answer::Documents { mut documents, .. } = answer else { return None };
    let setting = documents.remove(&format!("setting/{name}"))?;
    setting["value"].as_str().map(|value| value_text(value.as_bytes()))
}
