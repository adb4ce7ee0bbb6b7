//! The keys `backup_interval`, `backup_keep` and `backup_store`, and the task that acts on them.
//! A node starts while its bucket is unreachable, so only `--check` tries the bucket in advance.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_node::config::{ServeConfig, parse_duration};
use stormglass_node::node::Node;
use stormglass_node::world::NodeId;
use stormglass_server::archive::{Connect, Error, Policy, Status};
use stormglass_server::members;
use stormglass_world::any::AnyClusterWorld;
use tokio::sync::watch;

use crate::bucket::{Bucket, as_url};
use crate::error::Failed;

/// For connecting to a member, and for checking the bucket.
const TIMEOUT: Duration = Duration::from_secs(10);

pub(super) fn policy(config: &ServeConfig) -> Result<Policy, Failed> {
    if config.backups.as_deref().and_then(as_url).is_some() {
        return Err(Failed::usage("backups: expected a folder; a bucket belongs under `backup_store`"));
    }
    let mut policy = Policy::default();
    if let Some(text) = &config.backup_interval {
        let interval = parse_duration(text).ok().filter(|interval| interval.as_secs() >= 1);
        let invalid = || Failed::usage(format!("backup_interval: expected 1s or more, such as 6h, got `{text}`"));
        policy.interval = Some(interval.ok_or_else(invalid)?);
    }
    if let Some(text) = &config.backup_keep {
        let invalid = || Failed::usage(format!("backup_keep: expected a number of backups, 2 or more, got `{text}`"));
        policy.keep = Some(text.parse().ok().filter(|keep| *keep >= 2).ok_or_else(invalid)?);
    }
    if let Some(url) = &config.backup_store {
        let bucket = Bucket::open(url).map_err(|failed| failed.reworded(|reason| format!("backup_store: {reason}")))?;
        policy.store = Some(Arc::new(bucket));
    }
    Ok(policy)
}

pub(super) fn unbounded(policy: &Policy) -> Option<String> {
    (policy.interval.is_some() && policy.keep.is_none())
        .then(|| "scheduled backups will fill the disk unless you set `backup_keep`".to_string())
}

/// Tries each kind of request that the node will send.
pub(super) async fn unusable_store(policy: &Policy, node: NodeId) -> Option<String> {
    let store = policy.store.as_ref()?;
    let name = format!("checks/{node}");
    let requests = async {
        store.list("checks/").await?;
        store.put(&name, Bytes::from_static(b"stormglass serve --check")).await?;
        store.get(&name).await?.ok_or_else(|| Error::Store("it lost a new object".to_string()))?;
        let deleted = store.delete(&name).await;
        // Without a retention, the credentials need not allow deletes.
        if policy.keep.is_some() { deleted } else { Ok(()) }
    };
    let late = Error::Store(format!("no response within {TIMEOUT:?}"));
    let error = tokio::time::timeout(TIMEOUT, requests).await.unwrap_or(Err(late)).err()?;
    Some(format!("`backup_store` does not work from here: {error}"))
}

/// Spawns the task, which ends when `stop` changes.
pub(super) fn spawn(node: &Node, policy: &Policy, mut stop: watch::Receiver<()>) -> Status {
    let connect: Connect = Arc::new(|_, address| {
        Box::pin(async move {
            let dialled = tokio::time::timeout(TIMEOUT, members::dial(&address)).await;
            let dialled = dialled.map_err(|_| format!("no node answers at {address}"))?;
            dialled.map(|(world, _)| AnyClusterWorld::new(world)).map_err(|error| error.to_string())
        })
    });
    let status = Status::default();
    let running = stormglass_server::archive::run(node.clone(), policy.clone(), connect, status.clone());
    tokio::spawn(async move {
        tokio::select! {
            biased;
            _ = stop.changed() => {}
            () = running => {}
        }
    });
    status
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(lines: &str) -> Result<Policy, Failed> {
        let text = format!("node: n1\ndata: data\nlisten: 127.0.0.1:7101\n{lines}\n");
        policy(&ServeConfig::parse("etc/node.yaml".as_ref(), &text).unwrap())
    }

    #[test]
    fn a_key_that_is_empty_or_out_of_range_is_refused_by_name() {
        let policy = parse("backup_interval: 6h\nbackup_keep: 28").unwrap();
        assert_eq!((policy.interval, policy.keep), (Some(Duration::from_secs(6 * 3600)), Some(28)));
        for (key, values) in [
            ("backup_interval", &["", "0s", "daily"][..]),
            ("backup_keep", &["", "1", "7d"]),
            ("backup_store", &["", "/mnt/backups"]),
            ("backups", &["s3://bucket"]),
        ] {
            for value in values {
                let failed = parse(&format!("{key}: {value}")).err().unwrap();
                assert!(failed.message().starts_with(&format!("{key}: expected")), "{failed:?}");
            }
        }
    }
}
