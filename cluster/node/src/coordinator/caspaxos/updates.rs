//! Turns a command into a function of its register's state, and the result of a proposal into the reply.
//! Nothing here does I/O.

use bytes::Bytes;
use stormglass_model::items::change as items;
use stormglass_model::items::change::Decision;
use stormglass_world::probe;

use super::unexpected;
use super::vote_failures::result_not_kept;
use crate::api::{
    GetReply, ItemReply, KeyOf, RegisterCommand, RegisterOperation, RegisterReply, Returned, Staged, Staging,
    WriteReply,
};
use crate::context::Target;
use crate::data_model::{Rules, Stated};
use crate::limits;
use crate::outcome::{Error, ErrorCode};
use crate::register::{Condition, Current, Effect, Ended, Rejection, Requirement, Update, Upkeep, Wanted, Written};
use crate::versioning::{Expiry, Stamp, Tagged};

type Change = Box<dyn Fn(&Current) -> Effect + Send + Sync>;

/// A whole value is validated at once. `keyspace` is the id of the key's keyspace.
pub(in crate::coordinator) fn wanted(command: &RegisterCommand, keyspace: u32, rules: Rules) -> Result<Wanted, Error> {
    Ok(match (&command.operation, command.staging) {
        (RegisterOperation::Upkeep(upkeep), _) => Wanted::Upkeep(*upkeep),
        (RegisterOperation::Read, None) => Wanted::Read,
        (_, None) => Wanted::Change(update(command, keyspace, rules)?),
        (_, Some(Staging { holder, holds_failure, .. })) => {
            let update = update(command, keyspace, rules)?;
            Wanted::Stage(holder, if holds_failure { holding_failure(update) } else { update })
        }
    })
}

/// Reads the key where `update` fails. The intent keeps the key as it is, so the reply can evaluate `update` again for the reason.
fn holding_failure(update: Update) -> Update {
    Update::new(move |current| match update.effect(current) {
        Effect::Write(written) => Effect::Write(written),
        _ => Effect::Keep,
    })
}

fn update(command: &RegisterCommand, keyspace: u32, rules: Rules) -> Result<Update, Error> {
    let effect = change(command, &rules)?;
    let stated = command.stated();
    let mut requirements = command.requirements.clone();
    requirements.extend(command.condition.clone().map(Requirement::from));
    let cannot_claim = command.staging.is_none() && rules.tracking(keyspace).is_some_and(|it| !it.unique.is_empty());
    let mut update = Update::new(move |current| {
        let is_value = |stored: &Tagged, expected: &Bytes| is_served_as(&rules, stored, expected, stated);
        for requirement in &requirements {
            match requirement.holds(current, is_value, |stored, path| rules.with_path(stored, path, stated)) {
                Ok(true) => {}
                Ok(false) => return Effect::Differs,
                Err(error) => return Effect::Reject(Rejection::Invalid(error)),
            }
        }
        match effect(current) {
            Effect::Write(written) if cannot_claim && !new_claims(&rules, keyspace, current, &written).is_empty() => {
                Effect::Reject(Rejection::NeedsTransaction)
            }
            effect => effect,
        }
    });
    update.is_poll = command.condition == Some(Condition::Absent);
    update.returned = command.returned();
    Ok(update)
}

/// What a command does if its conditions hold.
fn change(command: &RegisterCommand, rules: &Rules) -> Result<Change, Error> {
    let stated = command.stated();
    let expires = command.options.expiry.map(Expiry::time);
    let keeps_expiry = command.options.keeps_expiry;
    let unless_kept =
        move |expires: Option<_>, current: &Current| expires.filter(|_| !keeps_expiry || current.value.is_none());
    Ok(match command.operation.clone() {
        RegisterOperation::Read | RegisterOperation::Upkeep(_) => Box::new(|_| Effect::Keep),
        RegisterOperation::Write(value) => {
            // One change in a feed can have two values of the greatest size.
            value.as_deref().filter(|_| !rules.is_internal()).map_or(Ok(()), limits::check_value)?;
            let written = value.map(|value| rules.accept(value, stated)).transpose()?.unwrap_or_default();
            let expires = expires.or(Some(None));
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
        RegisterOperation::ChangeItem(encoded, returned) => item_change((&encoded, returned), rules.clone(), stated)?,
    })
}

/// A receipt may drop a larger result, and a write that is sent again after a failover could then not return it.
const RETURNED_ITEM_BYTES_MAX: usize = 1 << 10;

/// An item never has an expiry of the node's: the endpoint applies DynamoDB's time to live. If a large item is to be returned, the change
/// is declined, and the endpoint makes it by compare-and-set.
fn item_change((encoded, returned): (&[u8], Returned), rules: Rules, stated: Stated) -> Result<Change, Error> {
    if !rules.holds_items() {
        return Err(Error::invalid(ErrorCode::UnsupportedOperation, "only a DynamoDB table has items"));
    }
    let change = items::Change::decode(encoded).ok_or_else(|| Error::invalid_request("malformed change of an item"))?;
    probe("table: a proposer evaluates a change");
    let is_too_large = move |old: Option<&Tagged>, new: Option<&Bytes>| {
        let image = if returned == Returned::OldValue { old.map(|old| &old.value) } else { new };
        returned != Returned::Nothing && image.is_some_and(|image| image.len() > RETURNED_ITEM_BYTES_MAX)
    };
    Ok(Box::new(move |current| match change.decide(current.value.as_ref().map(|item| &item.value[..])) {
        Decision::Write(item) if is_too_large(current.value.as_ref(), item.as_ref()) => Effect::Differs,
        Decision::Write(item) => match item.map(|item| rules.accept(item, stated)).transpose() {
            Ok(written) => Effect::Write(written.unwrap_or_default()),
            Err(error) => Effect::Reject(Rejection::Invalid(error)),
        },
        Decision::Keep => Effect::Keep,
        Decision::Fail => Effect::Differs,
    }))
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

/// The claims that a write needs, and that the key's current value does not have.
fn new_claims(rules: &Rules, keyspace: u32, current: &Current, written: &Written) -> Vec<(u32, Bytes)> {
    let held = rules.claims(keyspace, current.value.as_ref());
    rules.claims(keyspace, written.value.as_ref()).into_iter().filter(|claim| !held.contains(claim)).collect()
}

fn served(Current { value, version }: Current, rules: &Rules) -> GetReply {
    let expires = value.as_ref().and_then(|value| value.expires);
    let value = value.map(|value| rules.serve(value));
    GetReply { value, version, siblings: None, revision: rules.revision(), expires }
}

pub(in crate::coordinator) fn reply(
    ended: Ended,
    command: &RegisterCommand,
    target: &Target,
    rules: &Rules,
) -> Result<RegisterReply, Error> {
    if let Some(staging) = command.staging {
        let keyspace = target.coordinator.placement().keyspace();
        let item = Item { command, rules, keyspace, staging };
        return item.reply(ended).map(|staged| RegisterReply::Staged(Box::new(staged)));
    }
    let is_stored = command.is_for_scan || matches!(command.operation, RegisterOperation::Upkeep(Upkeep::Rewrite));
    match ended {
        Ended::Holds(current) if is_stored => Ok(RegisterReply::Stored(current)),
        Ended::Holds(current) | Ended::Differs(current) => Ok(RegisterReply::Current(served(current, rules))),
        Ended::Made(version, Written { value, warnings }) => {
            let computed = match command.returned() {
                Returned::Nothing => None,
                _ => Some(rules.serve(value.ok_or_else(|| result_not_kept(version))?)),
            };
            Ok(RegisterReply::Applied(WriteReply { version, warnings }, computed))
        }
        Ended::Rejected(Rejection::Inapplicable(error)) => Ok(RegisterReply::Inapplicable(error)),
        Ended::Rejected(Rejection::Invalid(failure)) => Err(failure),
        Ended::Rejected(Rejection::NeedsTransaction) => {
            Ok(RegisterReply::NeedsTransaction(target.coordinator.hybrid_time()))
        }
        Ended::Changes(changes) => Ok(RegisterReply::Changes(changes)),
        Ended::Done => Ok(RegisterReply::Changes(Vec::new())),
        _ => Err(unexpected()),
    }
}

/// An item of a transaction, at its proposer.
struct Item<'a> {
    command: &'a RegisterCommand,
    rules: &'a Rules,
    keyspace: u32,
    staging: Staging,
}

impl Item<'_> {
    fn reply(&self, ended: Ended) -> Result<Staged, Error> {
        let refused = |before| Staged { before, ..Staged::default() };
        match ended {
            Ended::Staged(current, None) if self.staging.holds_failure => self.held_without_write(current),
            Ended::Staged(current, write) => Ok(self.held(current, write.map(|write| *write))),
            Ended::Differs(current) => Ok(refused(self.before(current).differing())),
            Ended::Unstaged(current, Rejection::Inapplicable(error)) => {
                Ok(refused(self.before(current).inapplicable(&error)))
            }
            Ended::Unstaged(current, Rejection::Invalid(failure)) if failure.code.is_caller_error() => {
                Ok(refused(self.before(current).failed(failure)))
            }
            Ended::Unstaged(_, Rejection::Invalid(failure)) | Ended::Rejected(Rejection::Invalid(failure)) => {
                Err(failure)
            }
            // The receipt of an intent looks like that of a write to an attempt that the keyspace no longer accepts.
            Ended::Lost | Ended::Made(..) => Ok(Staged { is_lost: true, ..refused(ItemReply::unread()) }),
            _ => Err(unexpected()),
        }
    }

    fn held_without_write(&self, current: Current) -> Result<Staged, Error> {
        let ended = match update(self.command, self.keyspace, self.rules.clone()).map(|update| update.effect(&current))
        {
            Ok(Effect::Keep) => return Ok(self.held(current, None)),
            Ok(Effect::Differs) => Ended::Differs(current),
            Ok(Effect::Reject(rejection)) => Ended::Unstaged(current, rejection),
            // The keyspace's rules have changed since the ballot.
            Ok(Effect::Write(_)) | Err(_) => Ended::Lost,
        };
        Ok(Staged { is_failure_held: true, ..self.reply(ended)? })
    }

    fn show(&self, current: Current) -> ItemReply {
        let item = ItemReply::of(served(current, self.rules));
        if self.staging.omits_values { item.without_value() } else { item }
    }

    /// Only a caller with the read grant learns the state of the key.
    fn before(&self, current: Current) -> ItemReply {
        if self.staging.returns_values || self.command.reveals_value() {
            self.show(current)
        } else {
            ItemReply::unread()
        }
    }

    fn held(&self, current: Current, write: Option<(Stamp, Written)>) -> Staged {
        let keys = |claims: Vec<_>| claims.into_iter().map(|(keyspace, key)| KeyOf { keyspace, key }).collect();
        let Some((version, written)) = write else {
            let claims = keys(self.rules.claims(self.keyspace, current.value.as_ref()));
            return Staged { before: self.before(current), claims, ..Staged::default() };
        };
        let claims = keys(self.rules.claims(self.keyspace, written.value.as_ref()));
        let new_claims = keys(new_claims(self.rules, self.keyspace, &current, &written));
        let is_change = current.value.is_some() || written.value.is_some();
        let mut after = self.show(Current { value: written.value, version: Some(version) });
        after.warnings = written.warnings;
        let is_wanted = self.staging.returns_values || matches!(self.command.operation, RegisterOperation::Modify(_));
        let after = Some(if is_wanted { after } else { after.without_value() });
        Staged { before: self.before(current), after, claims, new_claims, is_change, ..Staged::default() }
    }
}
