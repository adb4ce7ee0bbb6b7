//! A node's access control state: its policy, and how recently the metadata leader confirmed its principals.
//!
//! Every front end authenticates and authorizes through these methods, so that each denial is counted and audited once.

use std::net::SocketAddr;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use arc_swap::ArcSwapOption;
use stormglass_world::{Clock, Instant, World};

use super::NodeContext;
use crate::access::{AuditEvent, Caller, Credential, Need, Origin, Principals, Security};
use crate::outcome::Error;
use crate::world::ClientId;

/// See the module.
#[derive(Default)]
pub(crate) struct Access {
    /// Unset on a node that allows everything.
    pub(crate) security: OnceLock<Security>,
    /// A time, and an applied metadata index that includes every change committed before it.
    confirmed: ArcSwapOption<(Instant, u64)>,
    pub(crate) denials: AtomicU64,
    /// Requests without a credential that a permissive node has served.
    pub(crate) anonymous: AtomicU64,
}

impl Access {
    pub(crate) fn confirm(&self, at: Instant, applied: u64) {
        self.confirmed.store(Some(Arc::new((at, applied))));
    }

    pub(crate) fn origin(&self, client: ClientId) -> Origin {
        self.security.get().map_or(Credential::None.into(), |security| security.hooks.origin(client))
    }

    pub(crate) fn audit(&self, event: impl FnOnce() -> AuditEvent) {
        if let Some(security) = self.security.get() {
            security.hooks.audit(event());
        }
    }

    fn deny(
        &self,
        (principal, address): (String, Option<SocketAddr>),
        (action, target): (&str, &str),
        failure: &Error,
    ) {
        self.denials.fetch_add(1, Ordering::Relaxed);
        let action = action.to_string();
        let target = format!("{target:.255}");
        let outcome = failure.code.as_str();
        self.audit(|| AuditEvent::denied(principal, action, target, outcome, address));
    }

    /// Checks a permission. `action` names the request in the audit log.
    pub(crate) fn authorize(&self, caller: &Caller, need: Need<'_>, action: &str) -> Result<(), Error> {
        caller.require(need).inspect_err(|failure| {
            self.deny((caller.name().into(), caller.address), (action, need.keyspace()), failure)
        })
    }
}

impl NodeContext {
    /// Identifies a caller. `action` names the request in the audit log.
    pub(crate) fn authenticate(&self, origin: &Origin, action: &str) -> Result<Caller, Error> {
        let Origin { credential, address, .. } = origin;
        let Some(security) = self.access.security.get() else { return Ok(Caller::NODE) };
        let stored = || Some((self.confirmed_principals()?, self.coordinator.load().replica().guarded_time()));
        let latest = || self.group.principals();
        let caller = security.policy.authenticate(credential, stored, latest).map(|caller| caller.at(*address));
        caller.inspect_err(|failure| self.access.deny((credential.to_string(), *address), (action, ""), failure))
    }

    /// The stored principals; `None` if a revocation may have been missed for longer than the policy allows.
    pub(crate) fn confirmed_principals(&self) -> Option<Arc<Principals>> {
        let group = &self.group;
        let Some(security) = self.access.security.get() else {
            return Some(Arc::default());
        };
        let (at, applied) = **self.access.confirmed.load().as_ref()?;
        let is_recent = self.world.clock().now().saturating_since(at) < security.policy.revocation_timeout;
        // The index goes back when a stale copy of a disk is discarded.
        (is_recent && group.view().status.applied >= applied).then(|| group.principals())
    }
}
