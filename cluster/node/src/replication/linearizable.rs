//! Linearizable replication: every read and write is a CASPaxos proposal (`coordinator/caspaxos.rs`).
//!
//! A condition, a patch or an increment is evaluated inside the proposal, so concurrent ones never conflict. A retry in a newer epoch
//! remembers the earlier proposals, because another proposer may have completed one of them.

use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant, invariant, probe};

use super::{Read, Replication, Write, forwarding, routing};
use crate::Feature;
use crate::api::{GetReply, RegisterCommand, RegisterOperation, RegisterReply, WriteReply};
use crate::context::{NodeContext, Operation, Outcome, Target};
use crate::coordinator::vote_failures::{outlived_by_ballots, result_not_kept};
use crate::coordinator::{Agreement, Coordinator, Late, Numbered, Tried};
use crate::data_model::{Rules, Stated};
use crate::limits;
use crate::outcome::{Error, ErrorCode, Level};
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
pub(super) fn unexpected() -> Error {
    Error::unknown(ErrorCode::Internal, "the result does not match the request")
}

/// Runs a client's command here, or on the key's proposer.
pub(crate) async fn execute<W: ClusterWorld>(
    context: &NodeContext<W>,
    target: &Target<W>,
    command: RegisterCommand,
) -> Outcome<RegisterReply, W> {
    if target.coordinator.placement().supports(Feature::PartitionProposers) {
        return routing::route(context, target, command).await;
    }
    let mut target = target.clone();
    // An older node would convert the value.
    if let Some(proposer) = forwarding::proposer(&target, &command.key).filter(|_| !command.is_for_scan) {
        let started = context.world.clock().now();
        if let Some(completed) = Box::pin(forwarding::forward(context, &target, proposer, &command)).await {
            return Outcome { completed, follow_up: None };
        }
        target.spend(context.world.clock().now().saturating_since(started));
    }
    Box::pin(execute_as(context, &target, command, Role::default())).await
}

/// Runs a command that another node has chosen this one to propose.
pub(crate) async fn execute_forwarded<W: ClusterWorld>(
    context: &NodeContext<W>,
    target: &Target<W>,
    command: RegisterCommand,
) -> Outcome<RegisterReply, W> {
    execute_as(context, target, command, Role { may_lead: true, is_coordinator: false }).await
}

/// In which capacity this node proposes.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Role {
    /// Whether it may claim the key's partition.
    pub(super) may_lead: bool,
    /// Whether it has numbered the request itself.
    pub(super) is_coordinator: bool,
}

/// Runs a command with this node as the proposer.
pub(super) async fn execute_as<W: ClusterWorld>(
    context: &NodeContext<W>,
    target: &Target<W>,
    command: RegisterCommand,
    role: Role,
) -> Outcome<RegisterReply, W> {
    let mut proposal = Proposal::new(context, target, command.key.clone(), |rules| wanted(&command, rules));
    proposal.agreement.set_id(command.id);
    proposal.agreement.may_lead = role.may_lead;
    proposal.may_renumber = role.is_coordinator;
    let outcome = context.across_epochs(target, proposal).await;
    outcome.and_then(|ended| reply(ended, &command, &target.rules(context)))
}

/// Reads a key without proposing; `None` if its replicas disagree.
pub(super) async fn look<W: ClusterWorld>(
    context: &NodeContext<W>,
    target: &Target<W>,
    command: &RegisterCommand,
) -> Option<Outcome<RegisterReply, W>> {
    let look = Look(Proposal::new(context, target, command.key.clone(), ()));
    let outcome = context.across_epochs(target, look).await;
    if matches!(outcome.completed.result, Ok(None)) {
        return None;
    }
    Some(outcome.and_then(|ended| reply(ended.ok_or_else(unexpected)?, command, &target.rules(context))))
}

fn reply(ended: Ended, command: &RegisterCommand, rules: &Rules) -> Result<RegisterReply, Error> {
    match ended {
        Ended::Holds(current) if command.is_for_scan => Ok(RegisterReply::Stored(current)),
        Ended::Holds(Current { value, version }) | Ended::Differs(Current { value, version }) => {
            let expires = value.as_ref().and_then(|value| value.expires);
            let value = value.map(|value| rules.serve(value));
            let revision = rules.revision();
            Ok(RegisterReply::Current(GetReply { value, version, siblings: None, revision, expires }))
        }
        Ended::Made(version, Written { value, warnings }) => {
            let computed = match command.operation {
                RegisterOperation::Modify(_) => Some(rules.serve(value.ok_or_else(|| result_not_kept(version))?)),
                _ => None,
            };
            Ok(RegisterReply::Applied(WriteReply { version, warnings }, computed))
        }
        Ended::Rejected(Rejection::Inapplicable(error)) => Ok(RegisterReply::Inapplicable(error)),
        Ended::Rejected(Rejection::Invalid(failure)) => Err(failure),
        Ended::Void(_) => Err(unexpected()),
    }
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
    update.returns_value = matches!(command.operation, RegisterOperation::Modify(_));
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

/// Runs CASPaxos for one request without an id. `wanted` is called in each epoch, because a new one may bring another schema version.
pub(crate) async fn propose<W: ClusterWorld>(
    context: &NodeContext<W>,
    target: &Target<W>,
    key: Bytes,
    wanted: impl Fn(Rules) -> Result<Wanted, Error> + Send + Sync,
) -> Outcome<Ended, W> {
    context.across_epochs(target, Proposal::new(context, target, key, wanted)).await
}

struct Proposal<'a, W: ClusterWorld, F> {
    context: &'a NodeContext<W>,
    target: &'a Target<W>,
    key: Bytes,
    wanted: F,
    agreement: Agreement,
    deadline: Instant,
    /// Whether a write may get a new id if the key's ballots are ahead of the clock.
    may_renumber: bool,
    renumbered: Option<Numbered>,
}

impl<'a, W: ClusterWorld, F> Proposal<'a, W, F> {
    fn new(context: &'a NodeContext<W>, target: &'a Target<W>, key: Bytes, wanted: F) -> Self {
        let started = context.world.clock().now();
        let agreement = Agreement::new(key.clone(), Wanted::Read, target.level, (started, target.timeout));
        let deadline = started + target.timeout;
        Self { context, target, key, wanted, agreement, deadline, may_renumber: false, renumbered: None }
    }
}

impl<W: ClusterWorld, F: Fn(Rules) -> Result<Wanted, Error> + Send + Sync> Operation<W> for Proposal<'_, W, F> {
    type Output = Ended;

    async fn attempt(&mut self, coordinator: &Coordinator<W>, _: Level, _: Duration) -> (Tried<Ended>, Option<Late>) {
        match self.target.current_rules(self.context, self.deadline).await.and_then(&self.wanted) {
            Ok(wanted) => self.agreement.set_wanted(wanted),
            // Only a ballot can tell whether an earlier proposal was applied, and keep it from being applied later.
            Err(failure) if failure.code.is_caller_error() && self.agreement.may_have_applied() => {
                let reject = move |_: &Current| Effect::Reject(Rejection::Invalid(failure.clone()));
                self.agreement.set_wanted(Wanted::Change(Update::new(reject)));
            }
            Err(failure) => return (Tried::refused(self.agreement.failed(failure)), None),
        }
        loop {
            let (mut tried, late) = coordinator.agree(&mut self.agreement).await;
            if let Ok(Ended::Void(ballot_time)) = tried.completed.result {
                invariant("a write is valid until it is answered or its deadline passes", || {
                    match self.agreement.id().filter(|id| self.may_renumber && ballot_time <= id.deadline) {
                        Some(id) => Err(format!("write {} was refused while its coordinator waited", id.number)),
                        None => Ok(()),
                    }
                });
                let left = self.deadline.saturating_since(self.context.world.clock().now());
                if self.may_renumber && !self.agreement.may_have_applied() && !left.is_zero() {
                    probe("paxos: a write is numbered again for ballots ahead of the clock");
                    let numbered = self.renumbered.insert(coordinator.number_write(&self.key, left, ballot_time));
                    self.agreement.set_id(Some(numbered.id));
                    continue;
                }
                tried.completed.result = Err(self.agreement.failed(outlived_by_ballots()));
            }
            return (tried, late.map(Late::Write));
        }
    }
}

/// A read that proposes nothing.
struct Look<'a, W: ClusterWorld>(Proposal<'a, W, ()>);

impl<W: ClusterWorld> Operation<W> for Look<'_, W> {
    type Output = Option<Ended>;

    async fn attempt(
        &mut self,
        coordinator: &Coordinator<W>,
        _: Level,
        _: Duration,
    ) -> (Tried<Self::Output>, Option<Late>) {
        let Proposal { context, target, agreement, deadline, .. } = &mut self.0;
        match target.current_rules(context, *deadline).await {
            Ok(_) => (coordinator.look_only(agreement).await, None),
            Err(failure) => (Tried::refused(failure), None),
        }
    }
}
