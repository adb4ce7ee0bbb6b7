//! Linearizable replication: every read and write is a CASPaxos proposal (`coordinator/caspaxos.rs`).
//!
//! A condition, a patch or an increment is evaluated inside the proposal, so concurrent ones never conflict. A retry in a newer epoch
//! remembers the earlier proposals, because another proposer may have completed one of them.

use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant};

use super::{Read, Replication, Write, forwarding};
use crate::api::{GetReply, RegisterCommand, RegisterOperation, RegisterReply, WriteReply};
use crate::context::{NodeContext, Operation, Outcome, Target};
use crate::coordinator::{Agreement, Coordinator, Late, Tried};
use crate::data_model::{Rules, Stated};
use crate::limits;
use crate::outcome::{Error, ErrorCode, Level, Reported};
use crate::register::{Condition, Current, Effect, Ended, Rejection, Update, Wanted, Written};
use crate::versioning::{Expiry, Tagged};
use crate::world::ClusterWorld;

pub(super) struct Linearizable;

impl Replication for Linearizable {
    async fn read<W: ClusterWorld>(context: &NodeContext<W>, target: &Target<W>, read: Read) -> Outcome<GetReply, W> {
        let command = RegisterCommand::new(read.key, RegisterOperation::Read);
        execute(context, target, command).await.and_then(|reply| match reply {
            RegisterReply::Current(current) => Ok(current),
            _ => Err(unexpected()),
        })
    }

    async fn write<W: ClusterWorld>(
        context: &NodeContext<W>,
        target: &Target<W>,
        write: Write,
    ) -> Outcome<WriteReply, W> {
        let command = RegisterCommand::new(write.key, RegisterOperation::Write(write.value));
        let command = RegisterCommand { options: write.options, ..command };
        execute(context, target, command).await.and_then(|reply| match reply {
            RegisterReply::Applied(written, _) => Ok(written),
            _ => Err(unexpected()),
        })
    }
}

/// The failure for a reply that the operation cannot have.
fn unexpected() -> Error {
    Error::unknown(ErrorCode::Internal, "the result does not match the request")
}

/// Runs a command here, or on the key's preferred proposer.
pub(crate) async fn execute<W: ClusterWorld>(
    context: &NodeContext<W>,
    target: &Target<W>,
    command: RegisterCommand,
) -> Outcome<RegisterReply, W> {
    let Some(proposer) = forwarding::proposer(target, &command.key) else {
        return execute_here(context, target, command).await;
    };
    let started = context.world.clock().now();
    match Box::pin(forwarding::forward(context, target, proposer, &command)).await {
        Some(completed) => Outcome { completed, follow_up: None },
        None => {
            let mut target = target.clone();
            target.spend(context.world.clock().now().saturating_since(started));
            execute_here(context, &target, command).await
        }
    }
}

/// Runs a command with this node as the proposer.
pub(crate) async fn execute_here<W: ClusterWorld>(
    context: &NodeContext<W>,
    target: &Target<W>,
    command: RegisterCommand,
) -> Outcome<RegisterReply, W> {
    let outcome = propose(context, target, command.key.clone(), |rules| wanted(&command, rules)).await;
    let rules = target.rules(context);
    outcome.and_then(|ended| match ended {
        Ended::Holds(Current { value, version }) | Ended::Differs(Current { value, version }) => {
            let expires = value.as_ref().and_then(|value| value.expires);
            let value = value.map(|value| rules.serve(value));
            let revision = rules.revision();
            Ok(RegisterReply::Current(GetReply { value, version, siblings: None, revision, expires }))
        }
        Ended::Made(version, Written { value, warnings }) => {
            let computed = value.filter(|_| matches!(command.operation, RegisterOperation::Modify(_)));
            Ok(RegisterReply::Applied(WriteReply { version, warnings }, computed.map(|value| rules.serve(value))))
        }
        Ended::Rejected(Rejection::Inapplicable(error)) => Ok(RegisterReply::Inapplicable(error)),
        Ended::Rejected(Rejection::Invalid(failure)) => Err(failure),
    })
}

/// Turns a command into a function of the register's state. A whole value is validated at once.
fn wanted(command: &RegisterCommand, rules: Rules) -> Result<Wanted, Error> {
    let stated = command.stated();
    let expires = command.options.expiry.map(Expiry::time);
    let keeps_expiry = command.options.keeps_expiry;
    let unless_kept =
        move |expires: Option<_>, current: &Current| expires.filter(|_| !keeps_expiry || current.value.is_none());
    let effect: Box<dyn Fn(&Current) -> Effect + Send + Sync> = match command.operation.clone() {
        RegisterOperation::Read => return Ok(Wanted::Read),
        RegisterOperation::Write(value) => {
            value.as_deref().map_or(Ok(()), limits::check_value)?;
            let written = value.map(|value| rules.accept(value, stated)).transpose()?.unwrap_or_default();
            // An older client patches by writing the whole document with the revision that it read.
            let expires = expires.or(command.revision.is_none().then_some(None));
            Box::new(move |current| Effect::Write(written.clone().expiring(unless_kept(expires, current), current)))
        }
        RegisterOperation::Modify(modification) => {
            let rules = rules.clone();
            Box::new(move |current| {
                let modified = rules.modify(current.value.as_ref(), &modification, stated);
                modified.map_or_else(Effect::Reject, |written| {
                    Effect::Write(written.expiring(unless_kept(expires, current), current))
                })
            })
        }
    };
    let is_outdated = command.revision.is_some_and(|revision| revision != rules.revision());
    let condition = command.condition.clone();
    let is_poll = condition == Some(Condition::Absent);
    let mut update = Update::new(move |current| {
        let is_value = |stored: &Tagged, expected: &Bytes| is_served_as(&rules, stored, expected, stated);
        let holds = condition.as_ref().is_none_or(|condition| condition.holds(current, is_value));
        if holds && !is_outdated { effect(current) } else { Effect::Differs }
    });
    update.is_poll = is_poll;
    Ok(Wanted::Change(update))
}

/// Whether a stored value is the expected one, which may be in the schema version that is not served.
fn is_served_as(rules: &Rules, stored: &Tagged, expected: &Bytes, stated: Stated) -> bool {
    let served = rules.serve(stored.clone());
    let converted = || rules.as_served(expected.clone(), stated);
    match stated {
        _ if rules.revision() == 0 => served == expected,
        Stated::Version(_) => converted() == Some(served),
        _ => served == expected || converted() == Some(served),
    }
}

/// Runs CASPaxos for one request. `wanted` is called in each epoch, because a new one may bring another schema version.
pub(crate) async fn propose<W: ClusterWorld>(
    context: &NodeContext<W>,
    target: &Target<W>,
    key: Bytes,
    wanted: impl Fn(Rules) -> Result<Wanted, Error> + Send + Sync,
) -> Outcome<Ended, W> {
    let started = context.world.clock().now();
    let agreement = Agreement::new(key, Wanted::Read, target.level, (started, target.timeout));
    let deadline = started + target.timeout;
    context.across_epochs(target, Proposal { context, target, wanted, agreement, deadline }).await
}

struct Proposal<'a, W: ClusterWorld, F> {
    context: &'a NodeContext<W>,
    target: &'a Target<W>,
    wanted: F,
    agreement: Agreement,
    deadline: Instant,
}

impl<W: ClusterWorld, F: Fn(Rules) -> Result<Wanted, Error> + Send + Sync> Operation<W> for Proposal<'_, W, F> {
    type Output = Ended;

    async fn attempt(&mut self, coordinator: &Coordinator<W>, _: Level, _: Duration) -> (Tried<Ended>, Option<Late>) {
        match self.target.current_rules(self.context, self.deadline).await.and_then(&self.wanted) {
            Ok(wanted) => self.agreement.set_wanted(wanted),
            Err(failure) => {
                let completed = Reported { result: Err(self.agreement.failed(failure)), report: None };
                return (Tried { completed, newer_epoch: None }, None);
            }
        }
        let (tried, late) = coordinator.agree(&mut self.agreement).await;
        (tried, late.map(Late::Write))
    }
}
