//! Stands in for TLS in runs with access control: a client's id says which credential it has.
//! The clients of `access.rs` have tokens, and all others the administrator's certificate.

use std::sync::Arc;
use std::time::Duration;

use cluster::access::{AuditEvent, Credential, Policy, SecurityHooks};
use cluster::node::Node;
use cluster::world::{ClientId, NodeId};

/// The shortest that a configuration may set.
pub(super) const REVOCATION_TIMEOUT: Duration = Duration::from_secs(5);

const FIRST_CLIENT: u64 = 7 << 45;

/// The id of the client that presents a token to a node.
pub(super) fn client(token: u32, node: NodeId) -> ClientId {
    ClientId(FIRST_CLIENT | u64::from(token) << 16 | u64::from(node.0))
}

pub(super) fn digest(token: u32) -> String {
    format!("{token:064x}")
}

pub(super) fn secure(node: &Node) {
    let mut policy = Policy::default();
    policy.revocation_timeout = REVOCATION_TIMEOUT;
    node.secure(policy, Arc::new(ByClientId));
}

struct ByClientId;

impl SecurityHooks for ByClientId {
    fn credential(&self, ClientId(id): ClientId) -> Credential {
        match id
            .checked_sub(FIRST_CLIENT)
            .and_then(|rest| u32::try_from(rest >> 16).ok())
            .filter(|token| *token < 1 << 24)
        {
            Some(token) => Credential::Token(digest(token).into()),
            None => Credential::Certificate { name: "root".into(), issued_micros: 0 },
        }
    }

    fn audit(&self, _: AuditEvent) {}
}
