//! Backs the cluster up, and restores one keyspace into it under another name.
//! The driver writes nothing meanwhile, so the copy must equal the reference.

use cluster::backup::back_up_cluster;
use cluster::client::requester::Requester;
use cluster::restore::Options;

use super::super::workstation::Workstation;
use super::session::{Session, TIMEOUT};

/// A backup or a restore keeps trying while a node is down.
const PATIENCE_MICROS: u64 = 3_000_000;

/// Returns the name of the copy. The judge decides about the errors of the requests behind a failure.
pub(super) async fn copy(session: &mut Session, keyspace: &str) -> Result<String, String> {
    let impatient = session.simulator.sleep_micros(PATIENCE_MICROS.max(session.timeout.as_micros() as u64));
    tokio::select! {
        biased;
        copy = Box::pin(attempt(session, keyspace)) => copy,
        () = impatient => Err("it does not end".to_string()),
    }
}

async fn attempt(session: &mut Session, keyspace: &str) -> Result<String, String> {
    let cluster = session.cluster.clone();
    let mut clients = cluster.nodes().map(|node| (node, Requester::new(session.new_world(node), node))).collect();
    let backup = back_up_cluster(cluster.placement().cluster(), &mut clients, &[], TIMEOUT, |_, _| ()).await;
    let number = backup.map_err(|failure| failure.to_reason())?.manifest.number;
    let mut workstation =
        Workstation::fetch(session.new_world(session.node), &cluster, cluster.nodes().collect(), number).await?;
    let name = format!("restored-{}", session.simulator.now_micros());
    let mut options = Options::default();
    options.keyspaces = vec![keyspace.to_string()];
    options.rename = Some(name.clone());
    options.timeout = TIMEOUT;
    workstation.restore(clients.into_values().collect(), &options).await?;
    session.require_current_metadata();
    Ok(name)
}
