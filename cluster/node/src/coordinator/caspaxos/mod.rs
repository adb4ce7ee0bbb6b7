//! Linearizable replication: every read and write is a CASPaxos proposal (`proposal.rs`).
//!
//! A condition, a patch or an increment is evaluated inside the proposal, so concurrent ones never conflict. A retry in a newer epoch
//! remembers the earlier proposals, because another proposer may have completed one of them.

mod batches;
pub(super) mod leaderships;
mod liveness;
mod partition_proposer;
pub(super) mod proposal;
pub(super) mod proposal_queue;
pub(super) mod proposers;
mod routing;
pub(super) mod store;
pub(super) mod unpublished;
mod updates;
pub(crate) mod vote_failures;
pub(super) mod votes;

use std::ops::ControlFlow;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, Instant, World, invariant, probe};

use self::routing::KeyAge;
pub(crate) use self::store::Store;
use self::store::blame_contention;
use self::updates::{reply, wanted};
use self::vote_failures::outlived_by_ballots;
use super::modes::{Read, Replication, Write};
use super::transactions;
use super::transactions::intents::{self, Approach};
use crate::api::{GetReply, RegisterCommand, RegisterOperation, RegisterReply, WriteReply};
use crate::context::{NodeContext, Operation, Outcome, Target};
use crate::coordinator::{Agreement, Coordinator, Late, Tried};
use crate::data_model::Rules;
use crate::outcome::{Error, ErrorCode, Level, Reported};
use crate::register::{Current, Effect, Ended, Rejection, Update, Wanted};
use crate::rpc::Numbered;

pub(super) struct Linearizable;

impl Replication for Linearizable {
    async fn read(context: &NodeContext, target: &Target, read: Read) -> Outcome<GetReply> {
        let command = RegisterCommand::new(read.key, RegisterOperation::Read);
        execute(context, target, command).await.and_then(|reply| match reply {
            RegisterReply::Current(current) => Ok(current),
            _ => Err(unexpected()),
        })
    }

    async fn write(context: &NodeContext, target: &Target, write: Write) -> Outcome<WriteReply> {
        let command = RegisterCommand::new(write.key, RegisterOperation::Write(write.value));
        let command = RegisterCommand { options: write.options, ..command };
        execute(context, target, command).await.and_then(|reply| match reply {
            RegisterReply::Applied(written, _) => Ok(written),
            _ => Err(unexpected()),
        })
    }
}

/// The failure for a reply that the operation cannot have.
pub(crate) fn unexpected() -> Error {
    Error::unknown(ErrorCode::Internal, "the result does not match the request")
}

/// Runs a client's command here, or on the key's proposer.
pub(crate) async fn execute(
    context: &NodeContext,
    target: &Target,
    command: RegisterCommand,
) -> Outcome<RegisterReply> {
    let started = context.world.clock().now();
    let outcome = routing::route(context, target, &command, KeyAge::Any).await;
    // A client that has numbered its write chooses another way to repeat it.
    if !matches!(outcome.completed.result, Ok(RegisterReply::NeedsTransaction(_))) || command.id.is_some() {
        return outcome;
    }
    context.detach(outcome);
    let deadline = started + target.timeout;
    Outcome::of(Box::pin(transactions::run_one(context, (target.clone(), command), None, deadline)).await)
}

/// Runs a command that another node has chosen this one to propose.
pub(crate) async fn execute_forwarded(
    context: &NodeContext,
    target: &Target,
    command: RegisterCommand,
) -> Outcome<RegisterReply> {
    let may_lead = !context.flow.slow_nodes.has(context.config.node)
        || target.coordinator.remote_proposer(&command.key, &[]).is_none();
    execute_as(context, target, command, Role { may_lead, ..Role::default() }).await
}

/// In which capacity this node proposes.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Role {
    /// Whether it may claim the key's partition.
    pub(super) may_lead: bool,
    /// Whether it has numbered the request itself.
    pub(super) is_coordinator: bool,
    /// Whether it is the first node to learn of the key.
    pub(super) is_new_key: bool,
}

/// Runs a command with this node as the proposer.
pub(super) async fn execute_as(
    context: &NodeContext,
    target: &Target,
    command: RegisterCommand,
    role: Role,
) -> Outcome<RegisterReply> {
    let keyspace = target.coordinator.placement().keyspace();
    let mut proposal = Proposal::new(context, target, command.key.clone(), |rules| wanted(&command, keyspace, rules));
    proposal.agreement.set_id(command.id);
    proposal.agreement.may_lead = role.may_lead;
    proposal.agreement.is_new_key = role.is_new_key;
    proposal.may_renumber = role.is_coordinator;
    let outcome = proposal.run(Approach::of(&command)).await;
    outcome.and_then(|ended| {
        let mut reply = reply(ended, &command, target, &target.rules(context))?;
        if let RegisterReply::Staged(staged) = &mut reply {
            staged.has_waited = !proposal.waited.is_zero();
        }
        Ok(reply)
    })
}

/// Reads a key without proposing; `None` if its replicas disagree, or a transaction holds it.
pub(super) async fn look(
    context: &NodeContext,
    target: &Target,
    command: &RegisterCommand,
) -> Option<Outcome<RegisterReply>> {
    let look = Look(Proposal::new(context, target, command.key.clone(), ()));
    let outcome = context.across_epochs(target, look).await;
    if matches!(outcome.completed.result, Ok(None | Some(Ended::Covered(..)))) {
        return None;
    }
    Some(outcome.and_then(|ended| reply(ended.ok_or_else(unexpected)?, command, target, &target.rules(context))))
}

/// Runs CASPaxos for one request without an id. `wanted` is called in each epoch, because a new one may bring another schema version.
pub(crate) async fn propose(
    context: &NodeContext,
    target: &Target,
    key: Bytes,
    wanted: impl Fn(Rules) -> Result<Wanted, Error> + Send + Sync,
) -> Outcome<Ended> {
    Proposal::new(context, target, key, wanted).run(Approach::Waiting).await
}

struct Proposal<'a, F> {
    context: &'a NodeContext,
    target: &'a Target,
    key: Bytes,
    wanted: F,
    agreement: Agreement,
    deadline: Instant,
    /// Whether a write may get a new id if the key's ballots are ahead of the clock.
    may_renumber: bool,
    renumbered: Option<Numbered>,
    /// The time until it passed the last intent of another transaction. The ballots that met an intent were in vain.
    waited: Duration,
}

impl<'a, F> Proposal<'a, F> {
    fn new(context: &'a NodeContext, target: &'a Target, key: Bytes, wanted: F) -> Self {
        let started = context.world.clock().now();
        let agreement = Agreement::new(key.clone(), Wanted::Read, target.level, (started, target.timeout));
        let deadline = started + target.timeout;
        Self {
            context,
            target,
            key,
            wanted,
            agreement,
            deadline,
            may_renumber: false,
            renumbered: None,
            waited: Duration::ZERO,
        }
    }
}

impl<F: Fn(Rules) -> Result<Wanted, Error> + Send + Sync> Proposal<'_, F> {
    /// Proposes until no intent and no full outbox is in the way.
    async fn run(&mut self, mut approach: Approach) -> Outcome<Ended> {
        let (context, mut later) = (self.context, None);
        loop {
            let target = later.as_ref().unwrap_or(self.target);
            let mut outcome = context.across_epochs(target, &mut *self).await;
            if !matches!(outcome.completed.result, Ok(Ended::Blocked(_) | Ended::Covered(..))) {
                if let Err(error) = &mut outcome.completed.result {
                    *error = blame_contention(error.clone(), self.waited, self.target.timeout);
                }
                return outcome;
            }
            let Reported { result, report, .. } = context.detach(outcome);
            let obstacle = result.expect("it was just matched");
            let is_intent = !matches!(obstacle, Ended::Blocked(None));
            let passing = intents::pass(context, (self.target, &self.key), obstacle, &mut approach, self.deadline);
            let passed = passing.await;
            if is_intent {
                let left = self.deadline.saturating_since(context.world.clock().now());
                self.waited = self.target.timeout.saturating_sub(left);
            }
            let result = match passed {
                Ok(ControlFlow::Break(current)) => Ok(Ended::Holds(current)),
                Ok(ControlFlow::Continue(resolution)) => {
                    self.agreement.resume(resolution);
                    later = Some(self.target.until(context, self.deadline));
                    continue;
                }
                Err(failure) => Err(blame_contention(self.agreement.failed(failure), self.waited, self.target.timeout)),
            };
            return Outcome { completed: Reported::new(result, report), follow_up: None };
        }
    }
}

impl<F: Fn(Rules) -> Result<Wanted, Error> + Send + Sync> Operation for Proposal<'_, F> {
    type Output = Ended;

    async fn attempt(&mut self, coordinator: &Coordinator, _: Level, _: Duration) -> (Tried<Ended>, Option<Late>) {
        let rules = self.target.current_rules(self.context, self.deadline).await;
        let placement = coordinator.placement();
        let tracking = rules.as_ref().ok().and_then(|rules| rules.tracking(placement.keyspace()));
        self.agreement.feed = tracking.and_then(|tracking| tracking.feed_in(placement.epoch()));
        match rules.and_then(&self.wanted) {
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
struct Look<'a>(Proposal<'a, ()>);

impl Operation for Look<'_> {
    type Output = Option<Ended>;

    async fn attempt(
        &mut self,
        coordinator: &Coordinator,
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
