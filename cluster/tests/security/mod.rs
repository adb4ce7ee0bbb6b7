//! TLS and access control on real nodes, with `curl` and OpenSSL as independent clients and issuers.
//! `requests.rs` and `routes.rs` try every request type and every route with every kind of credential.

mod certificates;
mod client;
mod counting;
mod monitoring;
mod operation;
mod requests;
mod routes;
pub(crate) mod secured;
