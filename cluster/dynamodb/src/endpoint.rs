//! The endpoint of one node: turns the target and the body of an HTTP request into a response.
//!
//! The caller owns the sockets, and has verified the request's signature.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use engine::world::{Clock, World};
use serde_json::Value as Json;
use stormglass_node::access::{Credential, Origin};
use stormglass_node::node::Node;
use stormglass_world::any::BoxFuture;

use crate::error::{Error, ErrorKind, Result};
use crate::operations::{self, Call, Shared, definition, expiry, sizes};
use crate::request::Members;
use crate::store::{NodeStore, Store};
use crate::value::NESTING_MESSAGE;

/// The largest request.
pub const BODY_BYTES_MAX: usize = 16 << 20;

/// The pause between two searches for expired items.
const SWEEP_INTERVAL: Duration = Duration::from_secs(30);

/// What the requests to one node share.
#[derive(Default)]
pub struct Endpoint {
    shared: Shared,
    responses: AtomicU64,
}

/// An HTTP response.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Response {
    /// 200, 400, 500 or 503.
    pub status: u16,
    /// Names and values.
    pub headers: [(&'static str, String); 3],
    /// JSON.
    pub body: Vec<u8>,
    /// The type of the error in the body.
    pub error: Option<ErrorKind>,
}

impl Endpoint {
    /// For development: it counts items at once, and accepts and echoes settings that it does not implement, such as encryption.
    pub fn local() -> Self {
        let mut endpoint = Self::default();
        endpoint.shared.is_local = true;
        endpoint
    }

    /// Executes a request on `node`. `target` is its header `X-Amz-Target`.
    pub async fn serve(&self, node: &Node, origin: Origin, target: &str, body: &[u8]) -> Response {
        self.serve_at(None, node, origin, target, body).await
    }

    /// Like [`Endpoint::serve`], with the request's header `Host`, which `DescribeEndpoints` returns.
    pub async fn serve_at(
        &self,
        host: Option<&str>,
        node: &Node,
        origin: Origin,
        target: &str,
        body: &[u8],
    ) -> Response {
        match NodeStore::new(node, origin) {
            Ok(store) => self.answer(Call { host, ..self.call(&store) }, target, body).await,
            Err(error) => self.refuse(error),
        }
    }

    /// Like [`Endpoint::serve`], on any store.
    pub fn serve_from<'a>(&'a self, store: &'a dyn Store, target: &'a str, body: &'a [u8]) -> BoxFuture<'a, Response> {
        self.answer(self.call(store), target, body)
    }

    fn call<'a>(&'a self, store: &'a dyn Store) -> Call<'a> {
        Call { store, shared: &self.shared, host: None }
    }

    fn answer<'a>(&'a self, call: Call<'a>, target: &'a str, body: &'a [u8]) -> BoxFuture<'a, Response> {
        Box::pin(async move {
            match Self::execute(call, target, body).await {
                Ok(reply) => self.respond(200, &reply),
                Err(error) => self.refuse(error),
            }
        })
    }

    /// The response to a request that has failed.
    pub fn refuse(&self, error: Error) -> Response {
        Response { error: Some(error.kind()), ..self.respond(error.status(), &error.into_json()) }
    }

    /// Deletes expired items and streams, estimates the sizes of tables, and never returns. Any number of nodes may do that at once.
    pub async fn expire_items(&self, node: &Node) {
        let clock = node.world().clock();
        loop {
            clock.sleep_until(clock.now() + SWEEP_INTERVAL).await;
            self.sweep(node).await;
            self.estimate_sizes(node).await;
        }
    }

    fn estimate_sizes<'a>(&'a self, node: &'a Node) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let store = || NodeStore::new(node, Credential::Node.into());
            for name in store().map(|store| sizes::outdated(self.call(&store))).unwrap_or_default() {
                if let Err(error) = async { sizes::refresh(self.call(&store()?), &name).await }.await {
                    tracing::debug!("cannot count the items of `{name}` now: {}", error.message);
                }
            }
        })
    }

    /// Like [`Endpoint::sweep`], on any store.
    pub fn sweep_from<'a>(&'a self, store: &'a dyn Store) -> BoxFuture<'a, Result<()>> {
        Box::pin(async move {
            for name in store.table_names() {
                let mut next = Some(None);
                while let Some(from) = next {
                    next = expiry::sweep_page(self.call(store), &name, from).await?.map(Some);
                }
            }
            Ok(())
        })
    }

    /// The deletions of one round of [`Endpoint::expire_items`].
    pub fn sweep<'a>(&'a self, node: &'a Node) -> BoxFuture<'a, ()> {
        Box::pin(async move {
            let store = || NodeStore::new(node, Credential::Node.into());
            for name in store().map(|store| store.table_names()).unwrap_or_default() {
                if let Err(error) = async { definition::settle(self.call(&store()?), &name).await }.await {
                    tracing::debug!("cannot update the streams of `{name}` now: {}", error.message);
                }
                let mut next = Some(None);
                while let (Some(from), Ok(store)) = (next.take(), store()) {
                    match expiry::sweep_page(self.call(&store), &name, from).await {
                        Ok(boundary) => next = boundary.map(Some),
                        Err(error) => {
                            tracing::debug!("cannot delete the expired items of `{name}` now: {}", error.message)
                        }
                    }
                }
            }
        })
    }

    async fn execute(call: Call<'_>, target: &str, body: &[u8]) -> Result<Json> {
        let unknown = || Error::new(ErrorKind::UnknownOperation, "");
        let (service, operation) = target.split_once('.').ok_or_else(unknown)?;
        if !matches!(service, "DynamoDB_20120810" | "DynamoDBStreams_20120810") {
            return Err(unknown());
        }
        let request: Json = serde_json::from_slice(body).map_err(|error| match error.to_string() {
            reason if reason.starts_with("recursion limit") => Error::invalid(NESTING_MESSAGE),
            _ => Error::new(ErrorKind::Serialization, ""),
        })?;
        operations::execute(call, operation, Members::of(&request)?).await
    }

    fn respond(&self, status: u16, body: &Json) -> Response {
        let body = serde_json::to_vec(body).expect("JSON values serialize");
        let checksum = crc32fast::hash(&body);
        let id = format!("{checksum:08X}{:044X}", self.responses.fetch_add(1, Ordering::Relaxed));
        let headers = [
            ("content-type", "application/x-amz-json-1.0".to_string()),
            ("x-amz-crc32", checksum.to_string()),
            ("x-amzn-requestid", id),
        ];
        Response { status, headers, body, error: None }
    }
}
