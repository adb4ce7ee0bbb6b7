//! Builds requests and reads their replies: one request in flight, and an explicit outcome for each.
//! Every call of a [`Client`](crate::Client) runs on one. The simulator and the load generators keep one for each session.
//!
//! ```text
//!   request 41 ──▶ node        reply 41 ──▶ Ok | NotApplied | Unknown        timeout ──▶ Unknown
//! ```
//!
//! A requester of one node never retries. One of a [`Pool`] does when that is safe, which includes every write of one linearizable key.
//! Late replies to timed-out requests are dropped. A request without a consistency level uses the keyspace's default.
//!
//! The body of an `async fn` is compiled in every crate that awaits it, so public methods return boxed futures and are never inlined.

mod batch;
mod cells;
mod changes;
mod direct;
mod documents;
mod feed;
mod follower;
mod maintenance;
mod pool;
mod queries;
mod reads;
mod search;
mod session;
mod system;
mod topology;
mod transactions;

use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_metadata as metadata;
use stormglass_metadata::{Answer, Keyspace};
use stormglass_model::limits;
use stormglass_model::outcome::{Cause, Error, ErrorCode, Level, Reported};
use stormglass_model::versioning::{Expiry, Stamp};
use stormglass_protocol::api::{self, NodeStatus, Put, Rpc, WriteOptions, WriteReply, malformed};
use stormglass_protocol::wire::{self, BackupState, HotState, RepairState};
use stormglass_world::any::BoxFuture;
use stormglass_world::{AnyClusterWorld, Clock, ClusterWorld, NodeId, World};

pub use batch::{BatchPut, Written};
pub use cells::{Cell, CellPage};
pub use changes::Changed;
use direct::Direct;
pub use documents::Patched;
pub use feed::{BuildProgress, Events, Start, Watch};
pub use follower::{Event, Follower};
pub(crate) use pool::WeakPool;
pub use pool::{Pool, Routing};
pub use queries::Wanted;
pub use reads::Entry;
pub use search::{Row, Rows, Search};
pub(crate) use session::Session;
pub use transactions::{Item, ItemResult, Transacted, Transaction};

/// A value with the version it was read at.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Versioned {
    /// The value; `None` when the key has none.
    pub value: Option<Bytes>,
    /// The version read. A tombstone has a version; a key that was never written has none.
    pub version: Option<Stamp>,
}

/// A node in this process, which is reached without the network.
pub trait LocalNode: Send + Sync {
    /// The world that it runs in.
    fn world(&self) -> &AnyClusterWorld;

    /// Its name.
    fn id(&self) -> NodeId;

    /// The settings of a keyspace, if the node has learned of it.
    fn keyspace(&self, name: &str) -> Option<Keyspace>;

    /// Runs a request.
    fn execute(&self, request: api::Request, timeout_micros: u64) -> BoxFuture<'_, Reported<api::Reply>>;
}

/// Sends one request at a time to a node, or through a pool.
pub struct Requester {
    world: AnyClusterWorld,
    node: NodeId,
    /// Set if the network is bypassed.
    local: Option<Arc<dyn LocalNode>>,
    /// The pool that chooses the node, if any.
    pool: Option<Pool>,
    direct: Direct,
    last_request: u64,
    last_error: Option<(ErrorCode, Option<Cause>)>,
    /// Empty for the default keyspace.
    keyspace: String,
    /// `None` if session guarantees are disabled.
    session: Option<Session>,
    /// Added to the coordinator's timeout to allow for the round trip.
    patience: Duration,
    /// Schema warnings from the last reply.
    warnings: Vec<String>,
    /// What writes state.
    options: WriteOptions,
    /// For the next write.
    idempotency_key: Option<Bytes>,
}

impl Requester {
    /// A requester that sends its requests to `node`. It receives all frames of the world's network.
    pub fn new(world: impl ClusterWorld, node: NodeId) -> Self {
        Self::in_session(AnyClusterWorld::new(world), node, Some(Session::default()))
    }

    fn in_session(world: AnyClusterWorld, node: NodeId, session: Option<Session>) -> Self {
        Self {
            world,
            node,
            local: None,
            pool: None,
            direct: Direct::default(),
            last_request: 0,
            last_error: None,
            keyspace: String::new(),
            session,
            patience: Duration::from_millis(500),
            warnings: Vec::new(),
            options: WriteOptions::default(),
            idempotency_key: None,
        }
    }

    /// A requester of a node that runs in this process.
    pub fn local(node: Arc<dyn LocalNode>) -> Self {
        Self::local_in(node, Some(Session::default()))
    }

    pub(crate) fn local_in(node: Arc<dyn LocalNode>, session: Option<Session>) -> Self {
        let requester = Self::in_session(node.world().clone(), node.id(), session);
        Self { local: Some(node), ..requester }
    }

    /// The world that it runs in.
    pub fn world(&self) -> &AnyClusterWorld {
        &self.world
    }

    /// The number of requests so far.
    pub fn last_request(&self) -> u64 {
        self.last_request
    }

    /// Takes the code and the cause of the last request that failed.
    pub fn take_last_error(&mut self) -> Option<(ErrorCode, Option<Cause>)> {
        self.last_error.take()
    }

    /// How much longer than the coordinator's timeout to wait for its answer (500 ms unless set).
    pub fn with_patience(mut self, patience: Duration) -> Self {
        self.patience = patience;
        self
    }

    /// Disables session guarantees: a read below quorum may return an older version than this client has already read or written.
    /// By default the client tracks the versions of the last 10,000 keys.
    pub fn without_session(mut self) -> Self {
        self.session = None;
        self
    }

    /// Uses the named keyspace instead of the default keyspace.
    pub fn in_keyspace(mut self, name: impl Into<String>) -> Self {
        self.keyspace = name.into();
        self
    }

    /// Sets the expiry of this client's later puts, patches and increments. With `None`, a put never expires, and a patch or an increment
    /// keeps the key's expiry.
    pub fn set_expiry(&mut self, expiry: Option<Expiry>) {
        self.options.expiry = expiry;
    }

    /// Lets this client's later writes leave the expiry of an existing value as it is. The expiry of [`Requester::set_expiry`] then applies
    /// only when the key has no value. Needs a linearizable keyspace.
    pub fn set_keeps_expiry(&mut self, keeps_expiry: bool) {
        self.options.keeps_expiry = keeps_expiry;
    }

    /// Sends the next requests to `node`.
    pub fn ask_node(&mut self, node: NodeId) {
        self.node = node;
    }

    /// Writes a value without a causal context.
    pub fn put(
        &mut self,
        key: Bytes,
        value: Bytes,
        level: Option<Level>,
        timeout: Duration,
    ) -> BoxFuture<'_, Reported<Stamp>> {
        self.put_knowing(key, value, Bytes::new(), level, timeout)
    }

    /// Writes a value that replaces the siblings covered by `context`. Concurrent values remain as siblings.
    #[inline(never)]
    pub fn put_knowing(
        &mut self,
        key: Bytes,
        value: Bytes,
        context: Bytes,
        level: Option<Level>,
        timeout: Duration,
    ) -> BoxFuture<'_, Reported<Stamp>> {
        Box::pin(async move {
            if let Err(error) = limits::check_key(&key).and_then(|()| limits::check_value(&value)) {
                return Reported::new(Err(error.into()), None);
            }
            if self.needs_proposal(self.options.keeps_expiry)
                && let Some(written) =
                    Box::pin(self.write_by_proposal((key.clone(), Some(value.clone())), &context, level, timeout)).await
            {
                return written;
            }
            let (level, timeout_micros, keyspace) = self.common(level, timeout);
            let token = self.token(&key);
            let known = key.clone();
            let message = wire::ClientPut { key, value, level, timeout_micros, token, keyspace, context };
            self.execute(Put::new(message, self.options), timeout).await.map(|written| self.note_write(&known, written))
        })
    }

    /// Deletes the siblings covered by `context`.
    #[inline(never)]
    pub fn delete_knowing(
        &mut self,
        key: Bytes,
        context: Bytes,
        level: Option<Level>,
        timeout: Duration,
    ) -> BoxFuture<'_, Reported<Stamp>> {
        Box::pin(async move {
            if let Err(error) = limits::check_key(&key) {
                return Reported::new(Err(error.into()), None);
            }
            if self.needs_proposal(false)
                && let Some(deleted) =
                    Box::pin(self.write_by_proposal((key.clone(), None), &context, level, timeout)).await
            {
                return deleted;
            }
            let (level, timeout_micros, keyspace) = self.common(level, timeout);
            let token = self.token(&key);
            let known = key.clone();
            let delete = wire::ClientDelete { key, level, timeout_micros, token, keyspace, context };
            self.execute(delete, timeout).await.map(|deleted| self.note_write(&known, deleted))
        })
    }

    /// Returns the node's status as name-value pairs, in the order the node reports them.
    #[inline(never)]
    pub fn status(&mut self, timeout: Duration) -> BoxFuture<'_, Result<Vec<(String, String)>, Error>> {
        Box::pin(self.facts(NodeStatus { probe_micros: 0 }, timeout))
    }

    /// Like `status`, and also checks whether the node can write at the default consistency level. `can_write` is `yes` or `no`; if `no`,
    /// `cannot_write_reason` says why. The node waits up to `timeout` for the other replicas.
    #[inline(never)]
    pub fn health(&mut self, timeout: Duration) -> BoxFuture<'_, Result<Vec<(String, String)>, Error>> {
        Box::pin(self.facts(NodeStatus { probe_micros: micros(timeout) }, timeout))
    }

    async fn facts(&mut self, request: NodeStatus, timeout: Duration) -> Result<Vec<(String, String)>, Error> {
        let facts = self.execute(request, timeout).await.result?;
        Ok(facts.into_iter().map(|fact| (fact.name, fact.value)).collect())
    }

    /// Sends a read or change request to the metadata Raft group.
    #[inline(never)]
    pub fn administer(
        &mut self,
        request: metadata::Request,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Answer, Error>> {
        Box::pin(async move { self.execute(Box::new(request), timeout).await.result })
    }

    /// Starts a backup of the node with this number and returns the backup status. Number 0 only returns the status.
    #[inline(never)]
    pub fn backup(&mut self, number: u32, timeout: Duration) -> BoxFuture<'_, Result<BackupState, Error>> {
        Box::pin(async move { self.execute(wire::ClientBackup { number }, timeout).await.result })
    }

    /// Sends one step of a cluster backup.
    #[inline(never)]
    pub fn backup_step(
        &mut self,
        request: api::BackupRequest,
        timeout: Duration,
    ) -> BoxFuture<'_, Result<(api::BackupReply, BackupState), Error>> {
        Box::pin(async move { self.execute(Box::new(request), timeout).await.result })
    }

    /// Returns the node's repair status. With `begin`, first starts an unthrottled repair of all partitions that the node leads.
    #[inline(never)]
    pub fn repair(&mut self, begin: bool, timeout: Duration) -> BoxFuture<'_, Result<RepairState, Error>> {
        Box::pin(async move { self.execute(wire::ClientRepair { begin }, timeout).await.result })
    }

    /// Returns the node's hot keys and partitions.
    #[inline(never)]
    pub fn hot(&mut self, timeout: Duration) -> BoxFuture<'_, Result<HotState, Error>> {
        Box::pin(async move { self.execute(wire::ClientHot {}, timeout).await.result })
    }

    /// Takes the schema validation warnings for the last document written.
    pub fn take_warnings(&mut self) -> Vec<String> {
        std::mem::take(&mut self.warnings)
    }

    fn token(&self, key: &Bytes) -> Option<wire::Version> {
        self.session.as_ref()?.token(key).map(Into::into)
    }

    fn note(&mut self, key: &Bytes, version: Option<Stamp>) {
        if let Some(session) = &self.session {
            session.note(key, version);
        }
    }

    /// Records an applied write in the session, and returns its version.
    fn note_write(&mut self, key: &Bytes, WriteReply { version, warnings }: WriteReply) -> Stamp {
        self.note(key, Some(version));
        self.warnings = warnings;
        version
    }

    /// The fields common to all key requests: consistency level, timeout in microseconds, keyspace.
    fn common(&self, level: Option<Level>, timeout: Duration) -> (u32, u64, String) {
        (level.map_or(Level::OF_KEYSPACE, Level::to_wire), micros(timeout), self.keyspace.clone())
    }

    /// Sends one request and waits for its reply.
    async fn execute<R: Rpc>(&mut self, request: R, timeout: Duration) -> Reported<R::Reply> {
        self.exchange(R::KIND, request.into(), timeout).await.and_then(R::from_reply)
    }

    async fn exchange(&mut self, kind: api::Kind, request: api::Request, timeout: Duration) -> Reported<api::Reply> {
        self.last_request += 1;
        self.warnings.clear();
        let clock = self.world.clock();
        let deadline = clock.sleep_until(clock.now() + timeout + self.patience);
        tokio::pin!(deadline);
        let mut asked = self.node;
        let timeout_micros = micros(timeout);
        let reply = {
            // Pinned here, because `select!` would copy the future and store it twice.
            let replying = pin!(async {
                if let Some(pool) = &self.pool {
                    pool.execute(kind, request, timeout_micros, &mut asked).await
                } else if let Some(node) = &self.local {
                    node.execute(request, timeout_micros).await
                } else {
                    let request = request.encode(timeout_micros);
                    self.direct.execute(&self.world, self.node, kind, request).await
                }
            });
            tokio::select! {
                biased;
                reply = replying => Some(reply),
                () = &mut deadline => None,
            }
        };
        let reply = reply.unwrap_or_else(|| {
            Reported::new(Err(Error::unknown(ErrorCode::Timeout, format!("timed out waiting for {asked}"))), None)
        });
        if let Err(error) = &reply.result {
            self.last_error = Some((error.code, error.cause));
        }
        reply
    }
}

fn micros(timeout: Duration) -> u64 {
    u64::try_from(timeout.as_micros()).unwrap_or(u64::MAX).max(1)
}
