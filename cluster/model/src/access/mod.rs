//! Access control: who is calling, and what they may do. Everything here is a pure decision.
//!
//! ```text
//!   Credential ── Policy::authenticate, with the Principals from the metadata ─▶ Caller ── Caller::may(Need) ─▶ allowed or denied
//! ```
//!
//! The transport verifies certificates and hashes tokens, so no secret gets here. `service/rules.rs` states what each request needs.
//! A node on which `Node::secure` was not called allows everything.

mod grants;
mod hosts;
mod policy;
mod principals;
mod visibility;

use std::net::SocketAddr;
use std::sync::Arc;

use stormglass_world::ClientId;

pub use self::grants::{ALL_KEYSPACES, Grants, Need};
pub use self::hosts::can_be_rebound;
pub use self::policy::{Caller, Credential, Origin, Policy, TraceId};
pub use self::principals::{Principal, Principals, Token, check_principal_name};

/// What a node needs from the program that secures it.
pub trait SecurityHooks: Send + Sync + 'static {
    /// The credential that a client presented when it connected.
    fn credential(&self, client: ClientId) -> Credential;

    /// That credential, with the client's address if it is known.
    fn origin(&self, client: ClientId) -> Origin {
        self.credential(client).into()
    }
    /// Records an administrative action or a denial. It must not block.
    fn audit(&self, event: AuditEvent);
}

/// A node's access control settings.
#[derive(Clone)]
pub struct Security {
    pub policy: Policy,
    pub hooks: Arc<dyn SecurityHooks>,
}

/// An entry of the audit log. It contains no key, value or token.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct AuditEvent {
    /// The caller's name, or a description of a credential that was not accepted.
    pub principal: String,
    /// The type of request.
    pub action: String,
    /// The keyspace, node or principal that it concerns; may be empty.
    pub target: String,
    /// `ok`, `unknown`, or an error code.
    pub outcome: &'static str,
    /// Whether access control refused it.
    pub is_denied: bool,
    /// Where the client connected from.
    pub address: Option<SocketAddr>,
}

impl AuditEvent {
    /// An action that access control allowed.
    pub fn allowed(
        principal: String,
        action: String,
        target: String,
        outcome: &'static str,
        address: Option<SocketAddr>,
    ) -> Self {
        Self { principal, action, target, outcome, is_denied: false, address }
    }

    /// An action that access control refused.
    pub fn denied(
        principal: String,
        action: String,
        target: String,
        outcome: &'static str,
        address: Option<SocketAddr>,
    ) -> Self {
        Self { principal, action, target, outcome, is_denied: true, address }
    }

    /// A connection that was refused before any request.
    pub fn refused_connection(from: String, reason: String) -> Self {
        let (action, outcome) = ("connect".to_string(), crate::outcome::ErrorCode::Unauthenticated.as_str());
        Self { address: from.parse().ok(), principal: from, action, target: reason, outcome, is_denied: true }
    }
}
