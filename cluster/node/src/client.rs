//! The cluster client: one identity, one request in flight, and an explicit outcome for each request.
//!
//! ```text
//!   request 41 ──▶ node        reply 41 ──▶ Ok | NotApplied | Unknown        timeout ──▶ Unknown
//! ```
//!
//! A client of one node never retries. One of a [`Pool`] does when that is safe, which includes every write of one linearizable key.
//! Late replies to timed-out requests are dropped. A request without a consistency level uses the keyspace's default.
//!
//! These types wrap the requester of [`stormglass_client`], and give its results their released shapes.

mod admin;
mod backups;
mod expiries;
mod pool;
mod reads;
mod relay;
mod writes;

use std::marker::PhantomData;
use std::time::Duration;

use bytes::Bytes;
use stormglass_client::requester::Requester;
use stormglass_world::AnyClusterWorld;

use self::expiries::LastExpiries;
use crate::access::{Credential, Origin};
use crate::node::Node;
use crate::outcome::{Cause, ErrorCode};
use crate::versioning::Stamp;
use crate::wire::QueryCost;
use crate::world::{ClusterWorld, NodeId};

#[doc(hidden)]
pub use crate::api::Returned;
pub use crate::api::{Change, Condition, Cursor, MigrationReport, NotACursor, Requirement, Unconverted};
pub use crate::versioning::{Expiry, TransactionId};
pub use backups::{ClusterBackup, back_up_cluster};
pub use pool::Pool;
pub(crate) use relay::Relay;
#[doc(inline)]
pub use stormglass_client::requester::{
    BatchPut, BuildProgress, Cell, CellPage, Changed, Entry, Events, Item, ItemResult, Patched, Row, Rows, Search,
    Start, Transacted, Transaction, Versioned, Wanted, Watch, Written,
};

/// A page of a query.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Found {
    /// Keys and documents, in the order of the index.
    pub documents: Vec<(Bytes, Bytes)>,
    /// The cursor to pass to [`Client::query`] for the next page; `None` on the last page.
    pub next: Option<Bytes>,
    /// The cost of the page.
    pub cost: QueryCost,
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
/// New programs should use [`stormglass_client::Client`], which tasks can share. `cluster/docs/rust-client.md` is a guide.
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
    requester: Requester,
    last_expiries: LastExpiries,
    world: PhantomData<fn() -> W>,
}

impl<W: ClusterWorld> Client<W> {
    fn of(requester: Requester) -> Self {
        Self { requester, last_expiries: LastExpiries::default(), world: PhantomData }
    }

    /// The requester that this client wraps.
    #[doc(hidden)]
    pub fn requester(&mut self) -> &mut Requester {
        &mut self.requester
    }

    pub(crate) fn erased(self) -> Client<AnyClusterWorld> {
        Client::of(self.requester)
    }

    /// Takes the code and the cause of the last request that failed. A [`Failure`] has no field for the cause.
    #[doc(hidden)]
    pub fn take_last_error(&mut self) -> Option<(ErrorCode, Option<Cause>)> {
        self.requester.take_last_error()
    }

    /// A client that sends its requests to `node`.
    pub fn new(world: W, node: NodeId) -> Self {
        Self::of(Requester::new(AnyClusterWorld::new(world), node))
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
        Self::of(node.requester(origin))
    }

    /// How much longer than the coordinator's timeout to wait for its answer (500 ms unless set).
    pub fn with_patience(mut self, patience: Duration) -> Self {
        self.requester = self.requester.with_patience(patience);
        self
    }

    /// Disables session guarantees: a read below quorum may return an older version than this client has already read or written.
    /// By default the client tracks the versions of the last 10,000 keys.
    pub fn without_session(mut self) -> Self {
        self.requester = self.requester.without_session();
        self
    }

    /// Uses the named keyspace instead of the default keyspace.
    pub fn in_keyspace(mut self, name: impl Into<String>) -> Self {
        self.requester = self.requester.in_keyspace(name);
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
        self.requester.set_expiry(expiry);
    }

    /// Lets this client's later writes leave the expiry of an existing value as it is. The expiry of [`Client::set_expiry`] then applies
    /// only when the key has no value. Needs a linearizable keyspace and cluster version 4.
    pub fn set_keeps_expiry(&mut self, keeps_expiry: bool) {
        self.requester.set_keeps_expiry(keeps_expiry);
    }

    /// Sends the next requests to `node`.
    pub fn ask_node(&mut self, node: NodeId) {
        self.requester.ask_node(node);
    }

    /// Takes the schema validation warnings for the last document written.
    pub fn take_warnings(&mut self) -> Vec<String> {
        self.requester.take_warnings()
    }

    /// States the schema version in which this client's later puts, patches and increments are written, or stops doing so. During a
    /// migration the node converts them; a version that the keyspace does not accept is refused.
    pub fn set_schema_version(&mut self, version: Option<u32>) {
        self.requester.set_schema_version(version);
    }

    /// Gives the next write, batch of writes or transaction an idempotency key of 1 to 255 bytes. For ten minutes, a repeat with that key
    /// returns the first result. It needs a linearizable keyspace and cluster version 4, and costs as much as a transaction.
    pub fn set_idempotency_key(&mut self, key: Option<Bytes>) {
        self.requester.set_idempotency_key(key);
    }

    /// The current time on this client's clock, as a cell timestamp.
    pub fn timestamp(&self) -> u64 {
        self.requester.timestamp()
    }
}
