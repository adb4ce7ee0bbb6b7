//! TLS and access control on real nodes, with `curl` and OpenSSL as independent clients and issuers.
//! `requests.rs` and `routes.rs` try every request type and every route with every kind of credential.
#![allow(clippy::unwrap_used, clippy::disallowed_methods, reason = "a failed step is a failed test")]
#![allow(clippy::disallowed_types, reason = "tests of real processes need the real world")]

mod certificates;
mod operation;
mod requests;
mod routes;
mod secured;
#[path = "../support/mod.rs"]
mod support;
