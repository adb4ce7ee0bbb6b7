//! What a trace shows to be wrong without any assertion.
//! Each rule looks at a request that a fault has hit, and at the requests after it.

use super::cause::{Cause, REPEATED_WRITE, UNPROCESSED};
use crate::request::Origin;
use crate::trace::Exchange;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Evidence {
    AppliedTwice,
    Dropped,
    /// This alone proves nothing: a condition is also how an application makes a write safe to repeat.
    OwnCondition,
}

impl Evidence {
    /// The strongest in a trace, with the request that the fault has hit.
    pub(super) fn find(trace: &[Exchange]) -> Option<(Self, &Exchange)> {
        let hit = trace.iter().enumerate().filter(|(_, exchange)| !exchange.attempt.struck.is_empty());
        let found = hit.filter_map(|(place, exchange)| Some((Self::of(exchange, &trace[place + 1..])?, exchange)));
        found.min_by_key(|(evidence, _)| *evidence)
    }

    fn of(hit: &Exchange, later: &[Exchange]) -> Option<Self> {
        if is_applied_twice(hit, later) {
            Some(Self::AppliedTwice)
        } else if drops_unprocessed(hit, later) {
            Some(Self::Dropped)
        } else {
            fails_own_condition(hit, later).then_some(Self::OwnCondition)
        }
    }

    pub(super) fn cause(self) -> Cause {
        if self == Self::Dropped { UNPROCESSED } else { REPEATED_WRITE }
    }

    pub(super) fn text(self) -> &'static str {
        match self {
            Self::AppliedTwice => "One call changed the item twice.",
            Self::Dropped => "The unprocessed items were never sent again.",
            Self::OwnCondition => "The retry failed its condition, because the first attempt was applied.",
        }
    }
}

fn is_applied_twice(hit: &Exchange, later: &[Exchange]) -> bool {
    let attempts = [hit].into_iter().chain(later).filter(|exchange| exchange.call.id == hit.call.id);
    let mut writes = attempts.map(|exchange| &exchange.attempt.written).filter(|written| !written.is_empty());
    let (Some(first), Some(second)) = (writes.next(), writes.next()) else { return false };
    first
        .iter()
        .any(|(key, once)| second.get(key).is_some_and(|twice| twice.before == once.after && twice.after != once.after))
}

fn drops_unprocessed(hit: &Exchange, later: &[Exchange]) -> bool {
    let is_read = hit.attempt.written.is_empty();
    let is_sent_again = |key| {
        later
            .iter()
            .filter(|exchange| exchange.request.caller.origin != Origin::Fixture)
            .map(|exchange| &exchange.attempt)
            .any(|attempt| {
                attempt.written.contains_key(key)
                    || attempt.unprocessed.contains(key)
                    || (is_read && attempt.touches(key))
            })
    };
    let is_interrupted = [hit].into_iter().chain(later).any(|exchange| exchange.attempt.error().is_some());
    !is_interrupted && !hit.attempt.unprocessed.iter().all(is_sent_again)
}

fn fails_own_condition(hit: &Exchange, later: &[Exchange]) -> bool {
    let is_refused = |retry: &Exchange| retry.status == 400 && retry.returned.contains("ConditionalCheckFailed");
    !hit.attempt.written.is_empty() && later.iter().any(|retry| retry.call.id == hit.call.id && is_refused(retry))
}
