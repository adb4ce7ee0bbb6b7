//! The header `Idempotency-Key`, and the response header that says whether it was honoured.
//! Only a linearizable keyspace can keep a result together with its write.

use axum::http::{HeaderName, Method};
use axum::response::{IntoResponse, Response};
use bytes::Bytes;
use stormglass_node::Feature;
use stormglass_node::metadata::Conflict;

use super::endpoint::{Endpoint, Handler};
use super::headers::single;
use super::input::Input;
use super::problem::Problem;
use super::{Served, Shared};
use crate::members::Dial;

const KEY: HeaderName = HeaderName::from_static("idempotency-key");

const HONOURED: HeaderName = HeaderName::from_static("stormglass-idempotency");

pub(super) fn is_asked(endpoint: &Endpoint, input: &Input) -> bool {
    endpoint.method != Method::GET && input.headers.contains_key(KEY)
}

/// Handles a request that has the header.
pub(super) async fn serve<W: Dial>(
    endpoint: &Endpoint,
    served: Shared<W>,
    mut input: Input,
    handler: &Handler<W>,
) -> Response {
    input.idempotency_key = match honoured_key(endpoint, &served, &input).await {
        Ok(key) => key,
        Err(problem) => return problem.into_response(),
    };
    let verdict = if input.idempotency_key.is_some() { "honoured" } else { "not-honoured" };
    ([(HONOURED, verdict)], handler(served, input).await).into_response()
}

async fn honoured_key<W: Dial>(
    endpoint: &Endpoint,
    served: &Served<W>,
    input: &Input,
) -> Result<Option<Bytes>, Problem> {
    if !endpoint.takes_idempotency_key() {
        return Ok(None);
    }
    // A transaction names its keyspaces in the body, and fails where it cannot run.
    if endpoint.parameters.iter().any(|parameter| parameter.name == "keyspace") {
        if served.checked_keyspace(input, |_| Ok(())).await?.settings.conflict != Conflict::Linearizable {
            return Ok(None);
        }
        // Another node may have honoured an earlier attempt, so only the leader can say no.
        if !served.node.supports(Feature::Transactions) && !input.admin(served).supports(Feature::Transactions).await? {
            return Ok(None);
        }
    }
    let key = single(&input.headers, KEY)?.unwrap_or_default();
    // The IETF's draft has it in quotes, and most clients send it without.
    let key = key.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')).unwrap_or(key);
    Ok(Some(Bytes::from(key.to_string())))
}
