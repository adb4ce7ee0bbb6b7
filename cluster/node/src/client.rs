//! The cluster client: one identity, one request in flight, and an explicit outcome for each request.
//!
//! ```text
//!   request 41 ──▶ node        reply 41 ──▶ Ok | NotApplied | Unknown        timeout ──▶ Unknown
//! ```
//!
//! A client of one node never retries. One of a [`Pool`] does when that is safe, which includes every write of one linearizable key.
//! Late replies to timed-out requests are dropped. A request without a consistency level uses the keyspace's default.

mod backups;
mod batch;
mod cells;
mod changes;
mod compat;
mod documents;
mod feed;
mod maintenance;
mod pool;
mod queries;
mod reads;
mod search;
mod session;
mod system;
mod topology;
mod transactions;

use std::time::Duration;

use bytes::Bytes;
use engine::world::Clock;

use self::compat::LastExpiries;
use crate::access::{Credential, Origin};
use crate::api::{self, Encoding, NodeStatus, Put, Rpc, WriteOptions, WriteReply, malformed};
use crate::coordinator::{Completed, Failure, Level};
use crate::limits;
use crate::message::{Header, Message};
use crate::metadata::{Answer, Request, command};
use crate::node::Node;
use crate::outcome::{Error, ErrorCode, Reported};
use crate::versioning::Stamp;
use crate::wire::{self, BackupState, HotState, RepairState};
use crate::world::{ClientId, ClusterWorld, Network, NodeId, Peer};
use session::Session;

pub use crate::api::{Change, MigrationReport, Unconverted};
pub use crate::feed::{Cursor, NotACursor};
pub use crate::register::Requirement;
pub use crate::versioning::{Expiry, TransactionId};
pub use backups::{ClusterBackup, back_up_cluster};
pub use batch::{BatchPut, Written};
pub use cells::{Cell, CellPage};
pub use changes::{Changed, Condition};
pub use documents::Patched;
pub use feed::{BuildProgress, Events, Start, Watch};
pub use pool::Pool;
pub use queries::{Found, Wanted};
pub use reads::Entry;
pub use search::{Row, Rows, Search};
pub use transactions::{Item, ItemResult, Transacted, Transaction};

/// A value with the version it was read at.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Versioned {
    /// The value; `None` when the key has none.
    pub value: Option<Bytes>,
    /// The version read. A tombstone has a version; a key that was never written has none.
    pub version: Option<Stamp>,
}

/// All values of a key.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Values {
    /// The values, newest first. At most one unless the keyspace keeps siblings.
    pub values: Vec<Bytes>,
    /// The version read.
    pub version: Option<Stamp>,
    /// The causal context to pass to [`Client::put_knowing`]. Empty in last-write-wins keyspaces.
    pub context: Bytes,
}

/// A client. Not for use by two tasks at once: a session has one operation in flight.
///
/// `cluster/docs/rust-client.md` is a guide.
///
/// ```no_run
/// # use stormglass_node as cluster;
/// use std::time::Duration;
///
/// use cluster::client::Client;
/// use cluster::world::real::RealClusterWorld;
///
/// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
/// let (world, node) = RealClusterWorld::connect("127.0.0.1:7101").await?;
/// let mut client = Client::new(world, node);
/// let timeout = Duration::from_secs(5);
/// client.put("user:1".into(), "Ada".into(), None, timeout).await.result?;
/// let entry = client.read("user:1".into(), None, timeout).await.result?;
/// assert_eq!(entry.values, ["Ada"]);
/// # Ok(())
/// # }
/// ```
pub struct Client<W: ClusterWorld> {
    world: W,
    node: NodeId,
    /// The in-process node and the client id and credential to use with it, if the network is bypassed.
    within: Option<(Node<W>, ClientId, Origin)>,
    /// The pool that chooses the node, if any.
    pool: Option<Pool<W>>,
    last_request: u64,
    /// Empty for the default keyspace.
    keyspace: String,
    /// `None` if session guarantees are disabled.
    session: Option<Session>,
    /// Added to the coordinator's timeout to allow for the round trip.
    patience: Duration,
    /// Schema warnings from the last reply.
    warnings: Vec<String>,
    /// The revision in which the last document was served.
    revision: u64,
    /// What writes state.
    options: WriteOptions,
    /// For the next write.
    idempotency_key: Option<Bytes>,
    pub(crate) last_expiries: LastExpiries,
}

impl<W: ClusterWorld> Client<W> {
    /// A client that sends its requests to `node`.
    pub fn new(world: W, node: NodeId) -> Self {
        Self {
            world,
            node,
            within: None,
            pool: None,
            last_request: 0,
            keyspace: String::new(),
            session: Some(Session::default()),
            patience: Duration::from_millis(500),
            warnings: Vec::new(),
            revision: 0,
            options: WriteOptions::default(),
            idempotency_key: None,
            last_expiries: LastExpiries::default(),
        }
    }

    /// Creates an in-process client of `node`, for API front ends. [`Client::ask_node`] has no effect on it.
    pub fn within(node: &Node<W>) -> Self {
        Self::within_as(node, Credential::Node)
    }

    /// Like [`Client::within`], with only the permissions of `credential`.
    pub fn within_as(node: &Node<W>, credential: Credential) -> Self {
        Self::within_for(node, credential.into())
    }

    /// Like [`Client::within_as`], with the address of the front end's client for the audit log.
    pub fn within_for(node: &Node<W>, origin: Origin) -> Self {
        let within = Some((node.clone(), node.new_client(), origin));
        Self { within, ..Self::new(node.world().clone(), node.id()) }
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
    /// keeps the key's expiry. Needs cluster version 3.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::client::Expiry;
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// client.set_expiry(Some(Expiry::After(Duration::from_secs(60))));
    /// client.put("session".into(), "open".into(), None, timeout).await.result?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn set_expiry(&mut self, expiry: Option<Expiry>) {
        self.options.expiry = expiry;
    }

    /// Lets this client's later writes leave the expiry of an existing value as it is. The expiry of [`Client::set_expiry`] then applies
    /// only when the key has no value. Needs a linearizable keyspace and cluster version 4.
    pub fn set_keeps_expiry(&mut self, keeps_expiry: bool) {
        self.options.keeps_expiry = keeps_expiry;
    }

    /// Sends the next requests to `node`.
    pub fn ask_node(&mut self, node: NodeId) {
        self.node = node;
    }

    /// Reads a key.
    pub async fn get(
        &mut self,
        key: Bytes,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Versioned> {
        let read = self.get_all(key, level, timeout).await;
        let versioned = |read: Values| Versioned { value: read.values.into_iter().next(), version: read.version };
        Completed { result: read.result.map(versioned), report: read.report }
    }

    /// Writes a value and returns its version. In a keyspace that keeps siblings, it adds a sibling to the existing values.
    pub async fn put(
        &mut self,
        key: Bytes,
        value: Bytes,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Stamp> {
        self.put_knowing(key, value, Bytes::new(), level, timeout).await
    }

    /// Writes a value that replaces the siblings covered by `context`. Concurrent values remain as siblings.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let cart = client.read("ann".into(), None, timeout).await.result?;
    /// let merged = cart.values.concat();
    /// client.put_knowing("ann".into(), merged.into(), cart.context, None, timeout).await.result?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn put_knowing(
        &mut self,
        key: Bytes,
        value: Bytes,
        context: Bytes,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Stamp> {
        if let Err(error) = limits::check_key(&key).and_then(|()| limits::check_value(&value)) {
            return Completed { result: Err(error.into()), report: None };
        }
        let level = level.into();
        if self.needs_proposal(self.options.keeps_expiry)
            && let Some(written) =
                Box::pin(self.write_by_proposal((key.clone(), Some(value.clone())), &context, level, timeout)).await
        {
            return written;
        }
        let (level, timeout_micros, keyspace) = self.common(level, timeout);
        let (token, known) = (self.token(&key), key.clone());
        let message = wire::ClientPut { key, value, level, timeout_micros, token, keyspace, context };
        self.call(Put { message, options: self.options }, timeout).await.map(|written| self.note_write(&known, written))
    }

    /// Deletes a key and returns the tombstone's version. It sends no causal context, so it removes no siblings.
    pub async fn delete(&mut self, key: Bytes, level: impl Into<Option<Level>>, timeout: Duration) -> Completed<Stamp> {
        self.delete_knowing(key, Bytes::new(), level, timeout).await
    }

    /// Deletes the siblings covered by `context`.
    pub async fn delete_knowing(
        &mut self,
        key: Bytes,
        context: Bytes,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Stamp> {
        if let Err(error) = limits::check_key(&key) {
            return Completed { result: Err(error.into()), report: None };
        }
        let level = level.into();
        if self.needs_proposal(false)
            && let Some(deleted) = Box::pin(self.write_by_proposal((key.clone(), None), &context, level, timeout)).await
        {
            return deleted;
        }
        let (level, timeout_micros, keyspace) = self.common(level, timeout);
        let (token, known) = (self.token(&key), key.clone());
        let delete = wire::ClientDelete { key, level, timeout_micros, token, keyspace, context };
        self.call(delete, timeout).await.map(|deleted| self.note_write(&known, deleted))
    }

    /// Returns the node's status as name-value pairs, in the order the node reports them.
    pub async fn status(&mut self, timeout: Duration) -> Result<Vec<(String, String)>, Failure> {
        self.facts(NodeStatus { probe_micros: 0 }, timeout).await
    }

    /// Like `status`, and also checks whether the node can write at the default consistency level. `can_write` is `yes` or `no`; if `no`,
    /// `cannot_write_reason` says why. The node waits up to `timeout` for the other replicas.
    pub async fn health(&mut self, timeout: Duration) -> Result<Vec<(String, String)>, Failure> {
        self.facts(NodeStatus { probe_micros: micros(timeout) }, timeout).await
    }

    async fn facts(&mut self, request: NodeStatus, timeout: Duration) -> Result<Vec<(String, String)>, Failure> {
        let facts = self.call(request, timeout).await.result?;
        Ok(facts.into_iter().map(|fact| (fact.name, fact.value)).collect())
    }

    /// Sends a read or change request to the metadata Raft group.
    pub async fn metadata(&mut self, request: &Request, timeout: Duration) -> Result<Answer, Failure> {
        self.administer(request.clone().into(), timeout).await
    }

    /// Like [`Client::metadata`], for the other packages of this workspace.
    #[doc(hidden)]
    pub async fn administer(&mut self, request: command::Request, timeout: Duration) -> Result<Answer, Failure> {
        self.call(Box::new(request), timeout).await.result
    }

    /// Starts a backup of the node with this number and returns the backup status. Number 0 only returns the status.
    pub async fn backup(&mut self, number: u32, timeout: Duration) -> Result<BackupState, Failure> {
        self.call(wire::ClientBackup { number }, timeout).await.result
    }

    /// Returns the node's repair status. With `begin`, first starts an unthrottled repair of all partitions that the node leads.
    pub async fn repair(&mut self, begin: bool, timeout: Duration) -> Result<RepairState, Failure> {
        self.call(wire::ClientRepair { begin }, timeout).await.result
    }

    /// Returns the node's hot keys and partitions.
    pub async fn hot(&mut self, timeout: Duration) -> Result<HotState, Failure> {
        self.call(wire::ClientHot {}, timeout).await.result
    }

    /// Takes the schema validation warnings for the last document written.
    pub fn take_warnings(&mut self) -> Vec<String> {
        std::mem::take(&mut self.warnings)
    }

    fn token(&self, key: &Bytes) -> Option<wire::Version> {
        self.session.as_ref()?.token(key).map(Into::into)
    }

    fn note(&mut self, key: &Bytes, version: Option<Stamp>) {
        if let Some(session) = &mut self.session {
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
    fn common(&self, level: impl Into<Option<Level>>, timeout: Duration) -> (u32, u64, String) {
        (level.into().map_or(Level::OF_KEYSPACE, Level::to_wire), micros(timeout), self.keyspace.clone())
    }

    /// Like [`Client::execute`], with the released result.
    async fn call<R: Rpc>(&mut self, request: R, timeout: Duration) -> Completed<R::Reply> {
        self.execute(request, timeout).await.into()
    }

    /// Sends one request and waits for its reply.
    async fn execute<R: Rpc>(&mut self, request: R, timeout: Duration) -> Reported<R::Reply> {
        self.exchange(R::KIND, request.into(), timeout).await.and_then(R::from_reply)
    }

    async fn exchange(&mut self, kind: api::Kind, request: api::Request, timeout: Duration) -> Reported<api::Reply> {
        self.last_request += 1;
        self.warnings.clear();
        self.last_expiries.clear();
        let clock = self.world.clock();
        let deadline = clock.sleep_until(clock.now() + timeout + self.patience);
        tokio::pin!(deadline);
        let mut asked = self.node;
        tokio::select! {
            biased;
            reply = self.reply(kind, request, micros(timeout), &mut asked) => return reply,
            () = &mut deadline => {}
        }
        Reported::new(Err(Error::unknown(ErrorCode::Timeout, format!("timed out waiting for {asked}"))), None)
    }

    async fn reply(
        &self,
        kind: api::Kind,
        request: api::Request,
        timeout_micros: u64,
        asked: &mut NodeId,
    ) -> Reported<api::Reply> {
        if let Some(pool) = &self.pool {
            return pool.execute(kind, request, timeout_micros, asked).await;
        }
        let number = self.last_request;
        if let Some((node, identity, origin)) = &self.within {
            return node.execute((*identity, number), origin, request, timeout_micros).await;
        }
        let request = request.encode(Encoding::Released, timeout_micros);
        let sent = Encoding::of(&request);
        self.world.network().send(Peer::Node(self.node), Message::Request(request).encode(Header::new(number, (0, 0))));
        loop {
            let (from, frame) = self.world.network().recv().await;
            let Ok((header, Message::Reply(reply))) = Message::decode(frame) else { continue };
            if from == Peer::Node(self.node) && header.request == number {
                return api::Reply::decode(kind, sent, reply);
            }
        }
    }
}

fn micros(timeout: Duration) -> u64 {
    u64::try_from(timeout.as_micros()).unwrap_or(u64::MAX).max(1)
}
