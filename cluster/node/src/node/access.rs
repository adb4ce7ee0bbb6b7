//! Turns on access control, and lets front ends ask for its decisions.
//!
//! The service checks every request itself. A front end asks early to refuse a caller cheaply, or for what it serves without the service.

use std::sync::Arc;

use super::Node;
use crate::access::{Caller, Credential, Need, Origin, Policy, Security, SecurityHooks};
use crate::outcome::Error;
use crate::world::NodeId;

impl Node {
    /// Denies every request that no grant allows. Call it once, before [`Node::serve`].
    pub fn secure(&self, policy: Policy, hooks: Arc<dyn SecurityHooks>) {
        let is_first = self.context().access.security.set(Security { policy, hooks }).is_ok();
        assert!(is_first, "a node is secured once");
    }

    /// Identifies a caller. `action` names the request in the audit log.
    ///
    /// # Errors
    ///
    /// `unauthenticated`, or `unavailable` while the node may have missed a revocation.
    pub fn authenticate(&self, credential: &Credential, action: &str) -> Result<Caller, Error> {
        self.authenticate_from(&credential.clone().into(), action)
    }

    /// Like [`Node::authenticate`], with the client's address for the audit log.
    ///
    /// # Errors
    ///
    /// The same.
    pub fn authenticate_from(&self, origin: &Origin, action: &str) -> Result<Caller, Error> {
        self.context().authenticate(origin, action)
    }

    /// Checks the certificate of another node, which was issued at this time. The metadata group needs a removed voter until it has
    /// given up its vote.
    ///
    /// # Errors
    ///
    /// `unauthenticated` if it was revoked.
    pub fn authenticate_peer(&self, node: NodeId, issued_micros: u64) -> Result<(), Error> {
        let status = &self.context().group.view().status;
        let is_removed_voter = status.voters.contains(&node) && !status.disks.contains_key(&node);
        let credential = Credential::NodeCertificate { nodes: [node].into(), issued_micros };
        if is_removed_voter { Ok(()) } else { self.authenticate(&credential, "connect").map(drop) }
    }

    /// Checks a permission.
    ///
    /// # Errors
    ///
    /// `permission_denied`.
    pub fn authorize(&self, caller: &Caller, need: Need<'_>, action: &str) -> Result<(), Error> {
        self.context().access.authorize(caller, need, action)
    }
}
