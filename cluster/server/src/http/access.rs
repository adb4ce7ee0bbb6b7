//! Finds a request's credential, and asks the node about it before the body is read.
//!
//! The node's service checks every operation again, with the precise permission. The rule here refuses strangers cheaply, and covers what a
//! route serves without the service: metrics, and the answers of other nodes.

use std::sync::atomic::Ordering;

use axum::http::HeaderMap;
use axum::http::header::AUTHORIZATION;
use axum::http::request::Parts;
use stormglass_client::tls::BearerToken;
use stormglass_node::access::{AuditEvent, Caller, Credential, Need, Origin};
use stormglass_node::outcome::ErrorCode;

use super::connection::Connection;
use super::endpoint::Endpoint;
use super::problem::Problem;
use super::{Served, headers};

/// Who may call an endpoint.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Rule {
    /// Anyone. It reveals nothing about the data or the cluster.
    Public,
    /// A principal with the monitor grant.
    Monitor,
    /// A principal with some grant on the keyspace, if the endpoint takes one. The handler must do everything through its client,
    /// and itself hide the keys in what it asks of other nodes.
    Service,
    /// The same with this grant, for a handler that would report the service's denial late or per item.
    Read,
    Write,
    Admin,
}

/// A request's credential, and whose it is.
#[derive(Debug)]
pub(super) struct Identity {
    pub(super) origin: Origin,
    /// `None` for a public endpoint.
    pub(super) caller: Option<Caller>,
}

impl Served {
    pub(super) fn identify(&self, endpoint: &Endpoint, head: &Parts) -> Result<Identity, Problem> {
        let connection: &Connection = head.extensions.get().expect("every request has its connection");
        let credential = match &self.security {
            // A proxy in front of the node may have an `Authorization` header of its own.
            None => Credential::None,
            Some(_) if endpoint.rule == Rule::Public => Credential::None,
            Some(security) => match bearer(&head.headers) {
                Ok(token) => token.unwrap_or_else(|| connection.credential.clone()),
                // That header is the proxy's until the move to TLS is complete.
                Err(_) if security.policy.is_permissive && !connection.is_tls => Credential::None,
                Err(reason) => {
                    let mut event = AuditEvent::refused_connection("anonymous".into(), reason.clone());
                    event.address = Some(connection.remote);
                    security.audit.record(&event);
                    return Err(Problem::new(ErrorCode::Unauthenticated, reason));
                }
            },
        };
        let mut origin = Origin::new(credential, connection.remote);
        origin.trace_id = head.extensions.get().copied();
        if endpoint.rule == Rule::Public {
            return Ok(Identity { origin, caller: None });
        }
        let caller =
            self.node.authenticate_from(&origin, endpoint.name).map_err(|failure| Problem::of(failure, None))?;
        if let Some(security) = &self.security
            && origin.credential == Credential::None
            && endpoint.rule == Rule::Monitor
        {
            security.plaintext.anonymous.fetch_add(1, Ordering::Relaxed);
        }
        connection.slot.iter().for_each(|slot| slot.authenticate());
        Ok(Identity { origin, caller: Some(caller) })
    }

    pub(super) fn authorize(&self, identity: &Identity, need: Need<'_>, action: &str) -> Result<(), Problem> {
        let caller = identity.caller.as_ref().expect("a public endpoint needs no permission");
        self.node.authorize(caller, need, action).map_err(|failure| Problem::of(failure, None))
    }
}

impl Endpoint {
    /// What its rule needs, for a request in this keyspace.
    pub(super) fn need<'k>(&self, keyspace: &'k str) -> Option<Need<'k>> {
        let takes_keyspace = self.parameters.iter().any(|parameter| parameter.name == "keyspace");
        match self.rule {
            Rule::Public => None,
            Rule::Monitor => Some(Need::Monitor),
            Rule::Read => Some(Need::Read(keyspace)),
            Rule::Write => Some(Need::Write(keyspace)),
            Rule::Admin => Some(Need::Admin(keyspace)),
            Rule::Service => takes_keyspace.then_some(Need::Describe(keyspace)),
        }
    }
}

fn bearer(headers: &HeaderMap) -> Result<Option<Credential>, String> {
    let invalid = || "invalid Authorization header: expected `Bearer TOKEN`".to_string();
    let Some(value) = headers::single(headers, AUTHORIZATION).map_err(|_| invalid())? else { return Ok(None) };
    let (_, token) =
        value.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer")).ok_or_else(invalid)?;
    Ok(Some(Credential::Token(BearerToken::parse(token)?.digest().into())))
}
