//! The header `Idempotency-Key`. A request is applied at most once with it, or refused.
//! Only a linearizable keyspace can keep a result together with its write.

use axum::http::{HeaderName, Method};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use stormglass_node::metadata::Conflict;
use stormglass_node::outcome::ErrorCode;

use super::endpoint::{Endpoint, Handler};
use super::headers::single;
use super::input::Input;
use super::problem::Problem;
use super::{Served, Shared};

const KEY: HeaderName = HeaderName::from_static("idempotency-key");

const HONOURED: HeaderName = HeaderName::from_static("stormglass-idempotency");

pub(super) fn is_asked(endpoint: &Endpoint, input: &Input) -> bool {
    endpoint.method != Method::GET && input.headers.contains_key(KEY)
}

/// Handles a request that has the header.
pub(super) async fn serve(endpoint: &Endpoint, served: Shared, mut input: Input, handler: &Handler) -> Response {
    input.idempotency_key = match honoured_key(endpoint, &served, &input).await {
        Ok(key) => Some(key),
        Err(problem) => return problem.into_response(),
    };
    ([(HONOURED, "honoured")], handler(served, input).await).into_response()
}

async fn honoured_key(endpoint: &Endpoint, served: &Served, input: &Input) -> Result<Bytes, Problem> {
    let refused =
        |reason: &str| Problem::new(ErrorCode::UnsupportedOperation, format!("{reason}; leave the header out"));
    if !endpoint.takes_idempotency_key() {
        return Err(refused("this request cannot honour an Idempotency-Key"));
    }
    // A transaction names its keyspaces in the body, and fails where it cannot run.
    if endpoint.parameters.iter().any(|parameter| parameter.name == "keyspace")
        && served.checked_keyspace(input, |_| Ok(())).await?.settings.conflict != Conflict::Linearizable
    {
        return Err(refused("only a linearizable keyspace can honour an Idempotency-Key"));
    }
    let key = single(&input.headers, KEY)?.unwrap_or_default();
    // The IETF's draft has it in quotes, and most clients send it without.
    let key = key.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).unwrap_or(key);
    Ok(Bytes::from(key.to_string()))
}
