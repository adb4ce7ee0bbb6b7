//! Records administrative actions with their outcomes. Denials are recorded where they are decided, in `context/access.rs`.
//! A request that is repeated to poll is recorded once.

use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

use super::rules::Action;
use crate::access::{AuditEvent, Caller};
use crate::outcome::Error;
use crate::wire::ClientReply;

/// How many polled actions are remembered.
const POLLED_MAX: usize = 64;

#[derive(Default)]
pub(super) struct Auditor {
    polled: Mutex<VecDeque<Action>>,
}

impl Auditor {
    /// The event for a finished action, unless it only polled.
    pub(super) fn event(&self, caller: &Caller, action: Action, reply: &ClientReply) -> Option<AuditEvent> {
        if action.is_polled {
            let mut polled = self.polled.lock().unwrap_or_else(PoisonError::into_inner);
            if polled.contains(&action) {
                return None;
            }
            polled.truncate(POLLED_MAX - 1);
            polled.push_front(action.clone());
        }
        let outcome = match reply.failure.clone().map(Error::from_wire) {
            None => "ok",
            Some(failure) if failure.is_unknown() => "unknown",
            Some(failure) => failure.code.as_str(),
        };
        let Action { name, target, .. } = action;
        Some(AuditEvent { principal: caller.name().to_string(), action: name, target, outcome, is_denied: false })
    }
}
