//! Records administrative actions with their outcomes. Denials are recorded where they are decided, in `context/access.rs`.
//! A request that is repeated to poll is recorded once. A node without access control has no audit log, and uses its own.

use std::collections::VecDeque;

use parking_lot::Mutex;

use super::rules::with_rule;
use crate::access::{AuditEvent, Caller, Token, TraceId};
use crate::api::Request;
use crate::backup::{BackupRequest, Manifest};
use crate::context::NodeContext;
use crate::metadata::{self, Command};
use crate::outcome::Error;

/// How many polled actions are remembered.
const POLLED_MAX: usize = 64;

/// An administrative action, for the audit log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Action {
    pub(super) name: String,
    pub(super) target: String,
    /// Whether the client repeats the request to poll, so that only the first is recorded.
    pub(super) is_polled: bool,
}

/// `Some` for a request that changes the cluster or starts maintenance.
pub(super) fn action(request: &Request) -> Option<Action> {
    let (target, is_polled) = match request {
        Request::Metadata(request) => match &**request {
            metadata::Request::Change(command) => return Some(command_action(command)),
            metadata::Request::Status
            | metadata::Request::Read { .. }
            | metadata::Request::CheckRecovery
            | metadata::Request::Rejoin { mode: metadata::RejoinMode::List, .. } => return None,
            metadata::Request::Transfer { to } => (to.to_string(), false),
            metadata::Request::Bootstrap(_) | metadata::Request::Rejoin { .. } | metadata::Request::Recover => {
                (String::new(), false)
            }
        },
        Request::ClusterBackup(backup) => {
            let BackupRequest::Checkpoint { manifest } = &**backup else { return None };
            (format!("{:016x}", Manifest::from_json(manifest).ok()?.id), true)
        }
        Request::NodeBackup(backup) if backup.number != 0 => (backup.number.to_string(), false),
        Request::Maintenance(request) => (format!("{:?} {:016x}", request.maintenance, request.id), true),
        Request::Repair(repair) if repair.begin => (String::new(), false),
        _ => return None,
    };
    Some(Action { name: with_rule(request, |name, _| name.to_string()), target, is_polled })
}

/// Names a command as the log does, with the names among its fields. Other fields may hold users' values.
pub(super) fn command_action(command: &Command) -> Action {
    let encoded = serde_json::to_value(command).expect("a command serializes to JSON");
    let tagged = encoded.as_object().and_then(|fields| fields.iter().next());
    let name = tagged.map_or_else(|| encoded.as_str().unwrap_or_default(), |(name, _)| name).to_string();
    let names = ["node", "keyspace", "name"].into_iter().filter_map(|field| tagged?.1[field].as_str());
    let mut target = names.map(|name| format!("{name:.255}")).collect::<Vec<_>>().join(" ");
    match command {
        Command::SetPrincipal { principal: Some(principal), .. } => {
            let tokens: Vec<&str> = principal.tokens.keys().map(|digest| Token::id(digest)).collect();
            target += &format!(": {}; tokens [{}]", principal.grants, tokens.join(", "));
        }
        Command::SetPrincipal { principal: None, .. } => target += ": dropped",
        _ => {}
    }
    Action { name, target, is_polled: false }
}

pub(super) fn record(context: &NodeContext, event: AuditEvent, trace_id: TraceId) {
    if context.access.security.get().is_some() {
        return context.access.audit(|| event);
    }
    let AuditEvent { action, target, outcome, .. } = event;
    let what = format!("{action} {target}");
    // Applications change settings at any rate.
    if action == "set" {
        tracing::debug!("administration: {}: {outcome} (request {trace_id})", what.trim_end());
    } else {
        tracing::info!("administration: {}: {outcome} (request {trace_id})", what.trim_end());
    }
}

#[derive(Default)]
pub(super) struct Auditor {
    polled: Mutex<VecDeque<Action>>,
}

impl Auditor {
    /// The event for a finished action, unless it only polled.
    pub(super) fn event(&self, caller: &Caller, action: Action, error: Option<&Error>) -> Option<AuditEvent> {
        if action.is_polled {
            let mut polled = self.polled.lock();
            if polled.contains(&action) {
                return None;
            }
            polled.truncate(POLLED_MAX - 1);
            polled.push_front(action.clone());
        }
        let outcome = match error {
            None => "ok",
            Some(error) if error.is_unknown() => "unknown",
            Some(error) => error.code.as_str(),
        };
        let Action { name, target, .. } = action;
        let principal = caller.name().to_string();
        Some(AuditEvent::allowed(principal, name, target, outcome, caller.address))
    }
}
