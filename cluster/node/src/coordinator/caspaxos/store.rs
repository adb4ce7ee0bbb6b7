//! The registers of one linearizable keyspace, for the node's own protocols.
//! Every operation takes the way of a client's, through the key's proposer, in the current epoch.

use std::pin::Pin;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, Instant, World};

use super::routing::{self, KeyAge};
use super::unexpected;
use crate::api::{GetReply, RegisterCommand, RegisterOperation, RegisterReply};
use crate::context::{Access, NodeContext, Route, Target};
use crate::outcome::{Cause, Error, ErrorCode, Level};
use crate::register::{Condition, Upkeep};
use crate::versioning::Stamp;

/// The time for one step of background work. It suffices for the largest row on a slow link, where a step that timed out would be
/// repeated for ever. A lost message or a dead node does not take this long to notice.
const BACKGROUND_TIMEOUT_MICROS: u64 = 60_000_000;

/// Boxed, because an operation that meets an intent runs further ones.
type Running<'a> = Pin<Box<dyn Future<Output = Result<RegisterReply, Error>> + Send + 'a>>;

pub(crate) struct Store<'a> {
    pub(in crate::coordinator) context: &'a NodeContext,
    pub(crate) target: Target,
    /// `None` is for background work.
    deadline: Option<Instant>,
}

pub(in crate::coordinator) fn out_of_time() -> Error {
    Error::not_applied(ErrorCode::Timeout, "timed out competing with concurrent transactions; try again")
        .with_cause(Cause::Contention)
}

/// Blames a timeout on other transactions if they took most of the time. The replicas that it names then had too little.
pub(in crate::coordinator) fn blame_contention(mut error: Error, competed: Duration, timeout: Duration) -> Error {
    if error.code != ErrorCode::Timeout || error.cause.is_some() || competed <= timeout / 2 {
        return error;
    }
    error.message = format!("timed out competing with concurrent transactions; its last step {}", error.message);
    error.with_cause(Cause::Contention)
}

impl<'a> Store<'a> {
    pub(crate) fn of(context: &'a NodeContext, target: Target, deadline: Option<Instant>) -> Self {
        Self { context, target, deadline }
    }

    /// At quorum.
    pub(crate) async fn named(context: &'a NodeContext, name: &str, deadline: Option<Instant>) -> Result<Self, Error> {
        let timeout = time_left(context, deadline);
        let level = Level::Quorum.to_wire();
        let route = Route {
            caller: (0, 0),
            keyspace: name.to_string(),
            keyspace_id: None,
            level,
            timeout,
            access: Access::Write,
        };
        Ok(Self::of(context, context.resolve(route).await?, deadline))
    }

    /// The keyspace with this id; `None` if it was dropped or truncated.
    pub(crate) async fn numbered(
        context: &'a NodeContext,
        id: u32,
        deadline: Option<Instant>,
    ) -> Result<Option<Self>, Error> {
        let is_known = || context.keyspaces().name_of(id).is_some() || context.keyspaces().is_removed(id);
        context.wait_until(context.world.clock().now() + time_left(context, deadline), is_known).await?;
        let catalog = context.keyspaces();
        let Some(name) = catalog.name_of(id) else { return Ok(None) };
        Ok(Some(Self::named(context, name, deadline).await?).filter(|store| store.id() == id))
    }

    pub(crate) fn id(&self) -> u32 {
        self.target.coordinator.placement().keyspace()
    }

    pub(crate) fn run(&self, command: RegisterCommand) -> Running<'_> {
        self.route(command, KeyAge::Any)
    }

    fn route(&self, mut command: RegisterCommand, age: KeyAge) -> Running<'_> {
        Box::pin(async move {
            let timeout = if self.deadline.is_some() {
                time_left(self.context, self.deadline)
            } else {
                self.context.timeout(BACKGROUND_TIMEOUT_MICROS)
            };
            if timeout.is_zero() {
                return Err(out_of_time());
            }
            let mut target = self.target.clone();
            target.timeout = timeout;
            target.coordinator = self.context.successor(target.coordinator.placement())?;
            command.keyspace_id = Some(self.id());
            self.context.detach(routing::route(self.context, &target, &command, age).await).result
        })
    }

    pub(crate) async fn get(&self, key: Bytes) -> Result<GetReply, Error> {
        match self.run(RegisterCommand::new(key, RegisterOperation::Read)).await? {
            RegisterReply::Current(current) => Ok(current),
            _ => Err(unexpected()),
        }
    }

    /// Writes, or with `None` deletes. Returns the new version; `None` if the condition fails.
    pub(crate) async fn write(
        &self,
        key: Bytes,
        value: Option<Bytes>,
        condition: Option<Condition>,
    ) -> Result<Option<Stamp>, Error> {
        let command = RegisterCommand::new(key, RegisterOperation::Write(value));
        // As a `condition`, absence would be read first.
        match self.run(RegisterCommand { requirements: Vec::from_iter(condition.map(Into::into)), ..command }).await? {
            RegisterReply::Applied(written, _) => Ok(Some(written.version)),
            RegisterReply::Current(_) => Ok(None),
            _ => Err(unexpected()),
        }
    }

    /// Writes a key that no request has ever named, which saves reading it. Returns its version.
    pub(in crate::coordinator) async fn create_unique(&self, key: Bytes, value: Bytes) -> Result<Stamp, Error> {
        match self.route(RegisterCommand::new(key, RegisterOperation::Write(Some(value))), KeyAge::New).await? {
            RegisterReply::Applied(written, _) => Ok(written.version),
            _ => Err(unexpected()),
        }
    }

    /// Like `write`, if the key is still as it was read.
    pub(crate) async fn replace(
        &self,
        key: Bytes,
        read: &GetReply,
        value: Option<Bytes>,
    ) -> Result<Option<Stamp>, Error> {
        let version = read.version.filter(|_| read.value.is_some());
        self.write(key, value, Some(version.map_or(Condition::Absent, Condition::Version))).await
    }

    pub(crate) async fn upkeep(&self, key: Bytes, upkeep: Upkeep) -> Result<(), Error> {
        self.run(RegisterCommand::upkeep(key, upkeep)).await.map(drop)
    }
}

fn time_left(context: &NodeContext, deadline: Option<Instant>) -> Duration {
    deadline.map_or_else(|| context.timeout(0), |deadline| deadline.saturating_since(context.world.clock().now()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timeout_is_blamed_on_contention_only_if_that_took_most_of_the_time() {
        let timeout = Duration::from_secs(1);
        let blame = |code, competed| blame_contention(Error::unknown(code, "timed out"), competed, timeout);
        let blamed = blame(ErrorCode::Timeout, timeout * 3 / 4);
        assert!(blamed.cause == Some(Cause::Contention) && blamed.is_unknown());
        assert_eq!(blame(ErrorCode::Timeout, timeout / 4).cause, None);
        assert_eq!(blame(ErrorCode::Unavailable, timeout).cause, None);
    }
}
