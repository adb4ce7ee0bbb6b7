//! The requests of an operator, each with what its reply must agree with.
//! They come between any two operations on the data, which they must not change.

use cluster::maintenance::MaintenanceTask;
use stormglass_client::{Bytes, Error};
use stormglass_protocol::api::Kind;

use super::keyspace::{Index, Keyspace};
use super::session::Session;

pub(super) async fn send(session: &mut Session, kind: Kind, keyspace: &Keyspace) -> Result<(), Error> {
    let mut requester = session.client("").requester();
    let Keyspace { name, .. } = keyspace;
    let timeout = session.timeout;
    let result = match kind {
        Kind::IndexStatus => check(requester.indexes(name, timeout).await?, |indexes| {
            indexes.len() == keyspace.indexes.len()
                && indexes.iter().all(|index| index.partitions_built <= index.partitions_to_build)
        }),
        Kind::MigrationReport => check(requester.migration_report(name, timeout).await?, |report| {
            report.schema_version == keyspace.served().number
                && report.other_schema_version.is_some() == keyspace.is_migrating
        }),
        Kind::BuildStatus => {
            let progress = requester.build_progress(name, Some(&Index::Email.name()), timeout).await?;
            check(progress, |progress| (progress.duplicates == 0) == progress.examples.is_empty())
        }
        Kind::NodeStatus => {
            let own = ("node".to_string(), session.node.to_string());
            check(requester.status(timeout).await?, |facts| facts.contains(&own))
        }
        Kind::SystemTable => {
            let partitions = session.cluster.placement().partitions() as usize;
            check(requester.system_table("partitions", Bytes::new(), timeout).await?, |rows| rows.len() == partitions)
        }
        Kind::Hot => check(requester.hot(timeout).await?, |hot| {
            hot.most.iter().all(|count| count.reads + count.writes <= hot.counted)
        }),
        Kind::Repair => check(requester.repair(true, timeout).await?, |state| state.ended < state.begun),
        Kind::NodeBackup => check(requester.backup(0, timeout).await?, |state| !state.folder.is_empty()),
        Kind::Maintenance => {
            let task = if session.rng.chance(1, 2) { MaintenanceTask::Compact } else { MaintenanceTask::Scrub };
            check(requester.maintain(task, timeout).await?, |report| report.bytes_before > 0)
        }
        other => unreachable!("{other:?} is no request of an operator"),
    };
    session.compared(format_args!("{kind:?} of {name}"), result);
    Ok(())
}

fn check<T: std::fmt::Debug>(reply: T, is_right: impl FnOnce(&T) -> bool) -> Result<(), String> {
    if is_right(&reply) { Ok(()) } else { Err(format!("unexpected reply {reply:?}")) }
}
