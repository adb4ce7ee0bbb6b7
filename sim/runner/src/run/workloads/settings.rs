//! The metadata workload: each key is a cluster setting, and every operation, including reads, goes through Raft.
//!
//! The history gets the usual checks, and no read may ever be stale.

use std::time::Duration;

use cluster::client::requester::Requester;
use cluster::metadata::{Answer, Command, Request};
use cluster::outcome::Error;
use cluster::world::NodeId;

use super::values::{key_name, stored_value, value_text};
use super::{Asked, Boxed, Context, Found, Held, Operations, Read, Versions, Workload, outcome};
use crate::history::{OperationKind, Outcome};
use crate::run::arrivals::Order;
use crate::run::nodes::Cluster;

pub(super) struct Settings;

impl Workload for Settings {
    fn keyspace(&self) -> &'static str {
        ""
    }

    fn has_own_levels(&self) -> bool {
        true
    }

    /// A delayed change may still be applied.
    fn may_change_at_rest(&self) -> bool {
        true
    }

    fn replicas<'a>(&self, cluster: &'a Cluster, key: &'a str) -> Boxed<'a, Vec<(NodeId, Held)>> {
        Box::pin(async move {
            let mut values = Vec::new();
            for node in cluster.nodes() {
                let value = held(cluster, node, key).await;
                values.push((node, value.map_err(|reason| format!("cannot read setting {key}: {reason}"))));
            }
            values
        })
    }
}

impl Operations for Settings {
    fn perform<'a>(&self, client: &'a mut Requester, order: &'a Order, context: Context<'a>) -> Boxed<'a, Asked> {
        let compressible = context.plan.workload.compressible;
        Box::pin(async move { (perform(client, order, context.timeout, compressible).await, None).into() })
    }

    fn read<'a>(&'a self, client: &'a mut Requester, of: Read<'a>) -> Boxed<'a, Result<Option<String>, Error>> {
        Box::pin(read(client, of.key, of.timeout, false))
    }

    /// The linearizable read comes first, and ensures that the node has applied all earlier changes.
    fn read_versions<'a>(&'a self, client: &'a mut Requester, node: NodeId, of: Read<'a>) -> Boxed<'a, Found> {
        Box::pin(async move {
            let agreed = read(client, of.key, of.timeout, false).await?;
            Ok((agreed, Versions::from([(node.to_string(), read(client, of.key, of.timeout, true).await?)])))
        })
    }
}

/// Sends one operation; returns how it ended.
async fn perform(client: &mut Requester, order: &Order, timeout: Duration, compressible: bool) -> Outcome {
    let name = key_name(order.key);
    if order.kind == OperationKind::Read {
        let read = read(client, &name, timeout, false).await;
        return read.map_or_else(outcome, |value| Outcome::Ok { value });
    }
    let value = order.value.map(|(number, length)| stored_value(number, length, compressible));
    let value = value.map(|value| String::from_utf8_lossy(&value).into_owned());
    let request = Request::Change(Command::Set { name, value, expected: None });
    client.administer(request, timeout).await.map_or_else(outcome, |_| Outcome::acknowledged())
}

/// Returns the name of a setting's value. A `stale` read takes it from the contacted node.
async fn read(client: &mut Requester, name: &str, timeout: Duration, stale: bool) -> Result<Option<String>, Error> {
    let request = Request::Read { prefix: format!("setting/{name}"), after: String::new(), stale };
    client.administer(request, timeout).await.map(|answer| value_of(answer, name))
}

/// A possibly stale read of a setting, directly from one simulated node.
async fn held(cluster: &Cluster, node: NodeId, name: &str) -> Result<Option<String>, String> {
    let serving = cluster.member(node).serving().ok_or("the node is not serving")?;
    let group = serving.group();
    let request = Request::Read { prefix: format!("setting/{name}"), after: String::new(), stale: true };
    let patience = Duration::from_secs(1);
    let answer = cluster.unless_it_dies(group.execute(request, (0, 0), patience), patience).await;
    let answer = answer.ok_or("the node does not answer")?;
    answer.map(|answer| value_of(answer, name)).map_err(|failure| failure.to_reason())
}

fn value_of(answer: Answer, name: &str) -> Option<String> {
    let Answer::Documents { mut documents, .. } = answer else { return None };
    let setting = documents.remove(&format!("setting/{name}"))?;
    setting["value"].as_str().map(|value| value_text(value.as_bytes()))
}
