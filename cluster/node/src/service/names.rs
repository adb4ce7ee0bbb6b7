//! Frees the name of a dropped keyspace for a new table.
//!
//! A member that has not applied the drop would accept writes that vanish, so all members must have applied it first.

use std::time::Duration;

use stormglass_group::Group;
use stormglass_world::{Clock, Instant, World, probe};

use crate::context::{Call, NodeContext};
use crate::metadata::Answer;
use crate::metadata::{Command, Request};
use crate::outcome::{Error, ErrorCode};
use crate::world::NodeId;

const POLL: Duration = Duration::from_millis(10);

/// Does nothing if no keyspace of this name was dropped.
pub(super) async fn release((context, group): (&NodeContext, &Group), call: &Call, name: &str) -> Result<(), Error> {
    let deadline = context.world.clock().now() + call.timeout / 2;
    // The request's own number is for the command that follows.
    let number = (xxhash_rust::xxh3::xxh3_64(&call.client.0.to_le_bytes()), call.request);
    let read = async |prefix: &str| {
        let request = Request::Read { prefix: prefix.to_string(), after: String::new(), stale: false };
        match group.execute(request, number, call.timeout / 4).await? {
            Answer::Documents { applied, documents } => Ok((applied, documents)),
            _ => Err(Error::not_applied(ErrorCode::Internal, "unexpected reply to a metadata read")),
        }
    };
    let document = format!("removed/{name}");
    let (applied, documents) = read(&document).await?;
    let Some(id) = documents.get(&document).and_then(|id| u32::try_from(id.as_u64()?).ok()) else { return Ok(()) };
    for member in read("member/").await?.1.keys().filter_map(|it| it.strip_prefix("member/")?.parse().ok()) {
        while applied_by((context, group), member, deadline).await < Some(applied) {
            if context.world.clock().now() >= deadline {
                let reason =
                    format!("{member} is down or behind: a name can be used again only while all nodes are up");
                return Err(Error::not_applied(ErrorCode::Unavailable, reason));
            }
            context.sleep(POLL).await;
        }
    }
    probe("table: the name of a dropped one is released");
    let release = Request::Change(Command::ReleaseName { keyspace: name.to_string(), id });
    match group.execute(release, number, call.timeout / 4).await {
        // Another request has released it.
        Err(error) if error.code != ErrorCode::KeyspaceNotFound => {
            Err(Error::not_applied(error.code, error.message).with_cause(error.cause))
        }
        _ => Ok(()),
    }
}

async fn applied_by((context, group): (&NodeContext, &Group), member: NodeId, deadline: Instant) -> Option<u64> {
    if member == context.config.node {
        return Some(group.view().status.applied);
    }
    let timeout = deadline.saturating_since(context.world.clock().now()).min(Duration::from_millis(500));
    match context.call_node(member, Box::new(Request::Status), timeout).await?.result {
        Ok(Answer::Status(status)) => Some(status.applied),
        _ => None,
    }
}
