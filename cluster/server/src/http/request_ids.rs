//! Gives each HTTP request an id, which its response and the node's log lines about it carry.
//! A client's own `X-Request-Id` is not adopted, so no client can write into the log.

use std::hash::BuildHasher;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::http::{HeaderMap, HeaderValue};
use stormglass_node::access::TraceId;

pub(super) fn next() -> TraceId {
    #[allow(clippy::disallowed_types, clippy::disallowed_methods, reason = "ids must differ between processes")]
    static PROCESS: LazyLock<u64> = LazyLock::new(|| std::hash::RandomState::new().hash_one(0));
    static NUMBER: AtomicU64 = AtomicU64::new(1);
    TraceId::new(*PROCESS, NUMBER.fetch_add(1, Ordering::Relaxed))
}

/// AWS's SDKs report the id from a header of their own.
pub(super) fn add_to(headers: &mut HeaderMap, id: TraceId) {
    let name = if headers.contains_key("x-amzn-requestid") { "x-amzn-requestid" } else { "x-request-id" };
    headers.insert(name, HeaderValue::try_from(id.to_string()).expect("an id is ASCII"));
}
