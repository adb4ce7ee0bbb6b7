//! Authentication: turns a credential into a caller.
//!
//! Stored principals count only while the node knows that its copy of them is recent, which bounds the time that a revocation takes on a
//! node that is cut off. Administrator certificates are named in the node's own configuration, and work without the metadata.

use std::collections::BTreeSet;
use std::fmt;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use stormglass_world::{NodeId, WallTime};

use super::principals::Named;
use super::{Need, Principals, Token};
use crate::outcome::{Error, ErrorCode};

/// What a caller has proved.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Credential {
    /// Nothing.
    None,
    /// It is a member, or code in this node's process.
    Node,
    /// It holds a valid certificate of a node.
    NodeCertificate {
        /// The nodes that it names.
        nodes: Arc<[NodeId]>,
        /// When it was issued, in microseconds since 1970.
        issued_micros: u64,
    },
    /// It holds a valid client certificate.
    Certificate {
        /// Its common name.
        name: Arc<str>,
        /// When it was issued, in microseconds since 1970.
        issued_micros: u64,
    },
    /// It knows the token with this hexadecimal SHA-256 digest.
    Token(Arc<str>),
}

impl fmt::Display for Credential {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::None => formatter.write_str("anonymous"),
            Self::Node => formatter.write_str("node"),
            Self::NodeCertificate { nodes, .. } => {
                formatter.write_str("certificate")?;
                nodes.iter().try_for_each(|node| write!(formatter, " {node}"))
            }
            Self::Certificate { name, .. } => write!(formatter, "certificate {name:.64}"),
            Self::Token(digest) => write!(formatter, "token {}", Token::id(digest)),
        }
    }
}

/// Where a request comes from.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Origin {
    /// What the client has proved.
    pub credential: Credential,
    /// The other end of its connection, for the audit log.
    pub address: Option<SocketAddr>,
    /// The id of the HTTP request that it serves.
    pub trace_id: Option<TraceId>,
}

/// Identifies a client's request in logs and replies.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TraceId {
    source: u64,
    number: u64,
}

impl TraceId {
    /// The request with this number, of a client or a listener with a random id.
    pub fn new(source: u64, number: u64) -> Self {
        Self { source, number }
    }
}

impl fmt::Display for TraceId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:016x}-{}", self.source, self.number)
    }
}

impl Origin {
    /// A client at this address.
    pub fn new(credential: Credential, address: SocketAddr) -> Self {
        Self { credential, address: Some(address), trace_id: None }
    }
}

impl From<Credential> for Origin {
    fn from(credential: Credential) -> Self {
        Self { credential, address: None, trace_id: None }
    }
}

/// How a node authenticates.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Policy {
    /// Whether plaintext connections and callers without a credential are allowed everything, during a move to TLS. Default: no.
    pub is_permissive: bool,
    /// The common names of the client certificates that administer the cluster. Default: `root`.
    pub admin_certificates: BTreeSet<String>,
    /// How long stored principals stay valid without a confirmation from the metadata leader. Default: 15 minutes.
    pub revocation_timeout: Duration,
}

impl Default for Policy {
    fn default() -> Self {
        let admin_certificates = ["root".to_string()].into();
        Self { is_permissive: false, admin_certificates, revocation_timeout: Duration::from_secs(15 * 60) }
    }
}

impl Policy {
    /// Identifies the caller. `stored` returns the principals and the time, or `None` if the principals may be too old. `latest`
    /// returns them however old they are, because a node's certificate must work without a metadata quorum.
    pub fn authenticate(
        &self,
        credential: &Credential,
        stored: impl FnOnce() -> Option<(Arc<Principals>, WallTime)>,
        latest: impl FnOnce() -> Arc<Principals>,
    ) -> Result<Caller, Error> {
        let refused = |reason: String| Err(Error::invalid(ErrorCode::Unauthenticated, reason));
        let stored = || stored().ok_or_else(unconfirmed);
        match credential {
            Credential::Node => Ok(Caller::NODE),
            Credential::None if self.is_permissive => Ok(Caller::of(Who::Anonymous)),
            Credential::None => refused("authentication is required: present a token or a client certificate".into()),
            Credential::NodeCertificate { nodes, issued_micros } => {
                let principals = latest();
                match nodes.iter().find(|node| !principals.is_revoked(&node.to_string(), *issued_micros)) {
                    Some(_) => Ok(Caller::NODE),
                    None => refused(format!(
                        "the {credential} was revoked when that node was removed; a new node of that name needs a new \
                         certificate, from `stormglass cert node`"
                    )),
                }
            }
            Credential::Certificate { name, .. } if self.admin_certificates.contains(&**name) => {
                Ok(Caller::of(Who::Administrator(name.clone())))
            }
            Credential::Certificate { name, issued_micros } => {
                let (principals, _) = stored()?;
                match principals.named(name) {
                    None => refused(format!("the certificate names `{name:.64}`, and there is no such principal")),
                    Some(_) if principals.is_revoked(name, *issued_micros) => refused(format!(
                        "the certificate was revoked when an earlier principal `{name}` was dropped; issue a new one \
                         with `stormglass cert client {name}`"
                    )),
                    Some(named) => Ok(Caller::of(Who::Stored(named.clone()))),
                }
            }
            Credential::Token(digest) => {
                let (principals, now) = stored()?;
                match principals.with_token(digest) {
                    Some((token, _)) if token.expires_micros.is_some_and(|end| end <= now.micros) => {
                        refused("the token has expired".into())
                    }
                    Some((_, named)) => Ok(Caller::of(Who::Stored(named.clone()))),
                    None => refused("the token is unknown or was revoked".into()),
                }
            }
        }
    }
}

fn unconfirmed() -> Error {
    let reason = "this node cannot check credentials until it reaches the metadata leader; use another node, \
                  or an administrator certificate";
    Error::not_applied(ErrorCode::Unavailable, reason)
}

/// An authenticated caller.
#[derive(Debug, Clone)]
pub struct Caller {
    who: Who,
    pub address: Option<SocketAddr>,
}

#[derive(Debug, Clone)]
enum Who {
    Node,
    Anonymous,
    Administrator(Arc<str>),
    Stored(Arc<Named>),
}

impl Caller {
    pub const NODE: Self = Self::of(Who::Node);

    const fn of(who: Who) -> Self {
        Self { who, address: None }
    }

    pub fn at(self, address: Option<SocketAddr>) -> Self {
        Self { address, ..self }
    }

    /// Its name in messages and in the audit log.
    pub fn name(&self) -> &str {
        match &self.who {
            Who::Node => "node",
            Who::Anonymous => "anonymous",
            Who::Administrator(name) => name,
            Who::Stored(named) => &named.name,
        }
    }

    pub fn is_anonymous(&self) -> bool {
        matches!(self.who, Who::Anonymous)
    }

    /// Whether it has this permission.
    pub fn may(&self, need: Need<'_>) -> bool {
        match &self.who {
            Who::Node | Who::Anonymous | Who::Administrator(_) => true,
            Who::Stored(named) => named.grants.allow(need),
        }
    }

    pub fn require(&self, need: Need<'_>) -> Result<(), Error> {
        let denied = || {
            Error::invalid(ErrorCode::PermissionDenied, format!("permission denied: `{}` needs {need}", self.name()))
        };
        if self.may(need) { Ok(()) } else { Err(denied()) }
    }
}
