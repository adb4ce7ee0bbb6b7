//! What the operations need from a node, for one request. Not a stable API.
//!
//! `node.rs` implements it with a client inside the node's process. The simulator wraps that, to inject faults.

mod node;

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use stormglass_node::access::Need;
pub use stormglass_node::client::Returned;
use stormglass_node::client::{Change, Cursor, Start};
use stormglass_node::metadata::TableDefinition;
use stormglass_node::tables::KeyAttribute;
use stormglass_node::versioning::Stamp;

pub use self::node::NodeStore;
use crate::Error;
pub use crate::table::Cut;

/// A call in progress.
pub type Pending<'a, T> = BoxFuture<'a, Result<T, Error>>;

/// An item with its version; `None` if the key has no item.
pub type Stored = Option<(Bytes, Stamp)>;

/// A key of a table.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Address {
    /// The table's name.
    pub table: String,
    /// The stored key.
    pub key: Bytes,
}

/// What becomes of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Effect {
    /// It gets this item.
    Put(Bytes),
    /// The same, and the item expires at once, which a stream tells from a deletion.
    Expire(Bytes),
    /// Its item is deleted.
    Delete,
    /// Nothing; only in a transaction.
    Keep,
    /// What its proposer makes of this encoded change; only in a transaction. A change that fails counts as outdated.
    Change(Bytes),
}

/// A write of one key.
#[derive(Debug, Clone)]
pub struct Write {
    /// The key.
    pub address: Address,
    /// What it does.
    pub effect: Effect,
    /// If set, it applies only if the key's item has this version, or with `None` if it has no item.
    pub expected: Option<Option<Stamp>>,
}

/// How a transaction has ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Transacted {
    /// It is applied.
    Committed,
    /// An earlier request with its token was.
    Replayed,
    /// Nothing is applied, because the keys at these places were not as expected.
    Outdated(Vec<usize>),
    /// Nothing is applied, because another transaction holds the keys at these places.
    Conflict(Vec<usize>),
}

/// A `ClientRequestToken`, and a digest of its request.
pub type Token = (Bytes, Bytes);

/// A range of a table or of an index.
#[derive(Debug, Clone)]
pub struct Range<'a> {
    /// The table's name.
    pub table: &'a str,
    /// The attributes of the index.
    pub index: Option<Vec<KeyAttribute>>,
    /// The first position.
    pub from: Bytes,
    /// Exclusive; empty for no end.
    pub until: Bytes,
    /// In an index, only the items whose keys are in this half-open range.
    pub keys: Option<(Bytes, Bytes)>,
    /// Whether it is read from its end.
    pub is_descending: bool,
    /// The most rows in a page.
    pub limit: usize,
    /// Whether each row is read linearizably.
    pub is_consistent: bool,
}

/// A page of a [`Range`]. It may be empty although more follow.
#[derive(Debug, Clone, Default)]
pub struct Page {
    /// Each item with its key and version.
    pub rows: Vec<(Bytes, Bytes, Stamp)>,
    /// The boundary to the next page.
    pub next: Option<Bytes>,
}

/// A node, as one request uses it. Every call ends by the request's deadline, and is authorized for its caller.
pub trait Store: Send + Sync {
    /// The node's wall clock.
    fn now_micros(&self) -> u64;
    /// The time that most nodes have reached, so that one fast clock expires nothing.
    fn agreed_micros(&self) -> BoxFuture<'_, u64>;
    /// Whether so much of the request's time has passed that it should answer with what it has.
    fn is_late(&self) -> bool;
    /// Waits.
    fn sleep(&self, time: Duration) -> BoxFuture<'_, ()>;
    /// For a request that may end without a call that needs this permission.
    fn authorize(&self, need: Need<'_>) -> Result<(), Error>;

    /// Waits until this node knows every change of tables that was made before.
    fn catch_up(&self) -> Pending<'_, ()>;
    /// As far as this node knows.
    fn table(&self, name: &str) -> Option<Arc<TableDefinition>>;
    /// Identifies a table's change feed, as far as this node knows. A restore or a recovery of the cluster rewinds its feeds, and so changes this.
    fn feed(&self, name: &str) -> Option<u32>;
    /// The tables that the caller may see, sorted. They include the archives of deleted ones.
    fn table_names(&self) -> Vec<String>;
    /// Creates a table or replaces its definition, and waits until this node knows. `false` if its definition has changed meanwhile.
    fn define<'a>(&'a self, name: &'a str, table: TableDefinition, has_feed: Option<bool>) -> Pending<'a, bool>;
    /// Drops a table, and waits until this node knows.
    fn drop_table<'a>(&'a self, name: &'a str) -> Pending<'a, ()>;
    /// The same, and moves its feed to an archive with this definition. `false` if the table's definition has changed meanwhile.
    fn archive_table<'a>(&'a self, name: &'a str, archive: TableDefinition) -> Pending<'a, bool>;
    /// The names in the node of the indexes that it is still building.
    fn unbuilt_indexes<'a>(&'a self, table: &'a str) -> Pending<'a, Vec<String>>;

    /// Reads a key.
    fn get<'a>(&'a self, address: &'a Address, is_consistent: bool) -> Pending<'a, Stored>;
    /// Reads keys at one moment.
    fn get_together<'a>(&'a self, addresses: &'a [Address]) -> Pending<'a, Vec<Option<Bytes>>>;
    /// Reads a page.
    fn page<'a>(&'a self, range: &'a Range<'a>) -> Pending<'a, Page>;
    /// Writes a key. If that is not as expected, returns what it has.
    fn write(&self, write: Write) -> Pending<'_, Result<(), Stored>>;
    /// Has the proposer of a key evaluate an encoded change, and returns the item that is asked for. If nothing is written, returns what
    /// the key has.
    fn change<'a>(
        &'a self,
        address: &'a Address,
        change: Bytes,
        returned: Returned,
    ) -> Pending<'a, Result<Option<Bytes>, Stored>>;
    /// Writes all keys or none.
    fn transact(&self, writes: Vec<Write>, token: Option<Token>) -> Pending<'_, Transacted>;

    /// Whether [`Store::change`] may be used. Otherwise the endpoint computes each item itself.
    fn evaluates_changes(&self) -> bool;
    /// A cut of a table's feed that has the changes that were committed before this call.
    fn cut_feed<'a>(&'a self, table: &'a str) -> Pending<'a, Cut>;
    /// The number of shards of every stream.
    fn shards(&self) -> usize;
    /// The next changes in one shard of a table's feed, and the cursor after them. Only a start after a cursor returns any.
    fn changes<'a>(
        &'a self,
        table: &'a str,
        shard: u16,
        start: Start,
        limit: usize,
    ) -> Pending<'a, (Vec<Change>, Cursor)>;
}
