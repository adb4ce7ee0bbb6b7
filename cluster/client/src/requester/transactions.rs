//! Transactions: conditions and writes on up to 100 keys of any linearizable keyspaces, applied together or not at all.
//!
//! ```text
//!   transact ─▶ Committed     every item, at one moment
//!            ─▶ Cancelled     nothing; each failed item has its reason
//!            ─▶ an error      not applied, or unknown: repeat it with the same idempotency key
//! ```

use std::num::NonZeroU64;
use std::time::Duration;

use bytes::Bytes;
use stormglass_model::documents::{Decimal, Modification, Patch};
use stormglass_model::limits::{self, MAX_BATCH_BYTES, MAX_TRANSACTION_BYTES, MAX_TRANSACTION_ITEMS};
use stormglass_model::outcome::{Error, ErrorCode, Level};
use stormglass_model::versioning::{Expiry, Stamp, TransactionId};
use stormglass_protocol::api::{
    ItemReply, RegisterCommand, RegisterOperation, RegisterRequest, Requirement, TransactRequest, malformed,
};
use stormglass_world::WallTime;
use stormglass_world::any::BoxFuture;

use super::Requester;
use super::reads::wall_time;

/// What a transaction does with one key.
#[derive(Debug, Clone)]
#[must_use]
pub struct Item(RegisterRequest);

impl Item {
    fn new(keyspace: impl Into<String>, key: impl Into<Bytes>, operation: RegisterOperation) -> Self {
        let command = RegisterCommand::new(key.into(), operation);
        Self(RegisterRequest { keyspace: keyspace.into(), level: Level::OF_KEYSPACE, command })
    }

    /// Reads a key. With [`Item::when`], it is a condition on a key that the transaction does not write.
    pub fn get(keyspace: impl Into<String>, key: impl Into<Bytes>) -> Self {
        Self::new(keyspace, key, RegisterOperation::Read)
    }

    /// Writes a value.
    pub fn put(keyspace: impl Into<String>, key: impl Into<Bytes>, value: impl Into<Bytes>) -> Self {
        Self::new(keyspace, key, RegisterOperation::Write(Some(value.into())))
    }

    /// Deletes a key.
    pub fn delete(keyspace: impl Into<String>, key: impl Into<Bytes>) -> Self {
        Self::new(keyspace, key, RegisterOperation::Write(None))
    }

    /// Patches a document.
    pub fn patch(keyspace: impl Into<String>, key: impl Into<Bytes>, patch: Patch) -> Self {
        Self::new(keyspace, key, RegisterOperation::Modify(Modification::Patch(patch)))
    }

    /// Adds to the number at `path`, or to the whole value if that is empty.
    pub fn increment(keyspace: impl Into<String>, key: impl Into<Bytes>, path: &str, by: impl Into<Decimal>) -> Self {
        let increment = Modification::Increment { path: path.to_string(), by: by.into() };
        Self::new(keyspace, key, RegisterOperation::Modify(increment))
    }

    /// Writes an item of a table by an encoded change. One that fails cancels the transaction, like a requirement.
    pub fn change_item(table: impl Into<String>, key: impl Into<Bytes>, change: Bytes) -> Self {
        Self::new(table, key, RegisterOperation::ChangeItem(change, stormglass_protocol::api::Returned::Nothing))
    }

    /// Cancels the transaction unless the key meets this requirement, and all earlier ones.
    pub fn when(mut self, requirement: Requirement) -> Self {
        self.0.command.requirements.push(requirement);
        self
    }

    /// The consistency level for this key, instead of the keyspace's.
    pub fn at_level(mut self, level: Option<Level>) -> Self {
        self.0.level = level.map_or(Level::OF_KEYSPACE, Level::to_wire);
        self
    }

    /// When the value expires. With `None`, a put never expires, and a patch or an increment keeps the key's expiry.
    pub fn with_expiry(mut self, expiry: Option<Expiry>) -> Self {
        self.0.command.options.expiry = expiry;
        self
    }

    /// Lets an existing value keep its expiry. [`Item::with_expiry`] then applies only if the key has no value.
    pub fn with_kept_expiry(mut self, keeps_expiry: bool) -> Self {
        self.0.command.options.keeps_expiry = keeps_expiry;
        self
    }

    /// The schema version in which the item is written. During a migration the node converts it.
    pub fn with_schema_version(mut self, version: Option<u32>) -> Self {
        self.0.command.options.schema_version = version;
        self
    }

    /// Declares that the key was drawn for this request. A repeat with its idempotency key may draw another, and is told the first.
    pub fn with_generated_key(mut self) -> Self {
        self.0.command.is_key_generated = true;
        self
    }
}

/// Items that are applied together.
#[derive(Debug, Clone)]
#[must_use]
pub struct Transaction(TransactRequest);

impl Transaction {
    /// No key may occur twice. A transaction of plain gets reads them at one moment.
    pub fn new(items: impl IntoIterator<Item = Item>) -> Self {
        Self(TransactRequest { items: items.into_iter().map(|item| item.0).collect(), ..TransactRequest::default() })
    }

    /// For ten minutes, a repeat with this key returns the first result instead of running again.
    pub fn with_idempotency_key(mut self, key: impl Into<Bytes>) -> Self {
        self.0.idempotency_key = Some(key.into());
        self
    }

    /// For a transaction that is computed from reads, and computed again when it is cancelled. A repeat with its idempotency key must have
    /// the same `purpose`, but may have other items. Only a commit is remembered, and a replay has no results for the items.
    pub fn for_purpose(mut self, purpose: impl Into<Bytes>) -> Self {
        self.0.purpose = Some(purpose.into());
        self
    }

    /// Cancels it with [`ErrorCode::Conflict`] if another transaction holds a key, instead of waiting.
    pub fn without_waiting(mut self) -> Self {
        self.0.never_waits = true;
        self
    }

    /// Returns the old and the new value of every write. It needs the read grant for all keys.
    pub fn returning_values(mut self) -> Self {
        self.0.returns_values = true;
        self
    }

    /// Returns versions and reasons, but no values, so that large documents do not exceed the limit of the reply.
    pub fn without_values(mut self) -> Self {
        self.0.omits_values = true;
        self
    }
}

impl From<Vec<Item>> for Transaction {
    fn from(items: Vec<Item>) -> Self {
        Self::new(items)
    }
}

impl<const N: usize> From<[Item; N]> for Transaction {
    fn from(items: [Item; N]) -> Self {
        Self::new(items)
    }
}

/// The result of a transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
#[must_use = "a transaction may have been cancelled"]
#[non_exhaustive]
pub struct Transacted {
    /// If not, it was cancelled, nothing was written, and at least one item has a reason.
    pub is_committed: bool,
    /// What its changes carry in a feed. `None` for a cancellation, and for a read that needed no record.
    pub id: Option<TransactionId>,
    /// Whether this is the stored result of an earlier request with the same idempotency key.
    pub is_replay: bool,
    /// In the order of the request.
    pub items: Vec<ItemResult>,
}

/// The state of one key after a transaction. All its keys had these states at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ItemResult {
    /// The key's keyspace.
    pub keyspace: String,
    /// The key.
    pub key: Bytes,
    /// A deletion has a version; a key that was never written has none.
    pub version: Option<Stamp>,
    /// `None` if the key has no value, or if that is omitted.
    pub value: Option<Bytes>,
    /// Whether `value` says nothing. A put or a delete returns it only on request, and a cancellation only up to 4 MiB in all.
    pub is_value_omitted: bool,
    /// The value that a write has replaced, with [`Transaction::returning_values`].
    pub old_value: Option<Bytes>,
    /// When the value expires.
    pub expires: Option<WallTime>,
    /// Violations of a schema that only warns.
    pub warnings: Vec<String>,
    /// Why this item has cancelled the transaction.
    pub reason: Option<Error>,
}

impl Transacted {
    /// The items of a committed transaction.
    ///
    /// # Errors
    ///
    /// [`ErrorCode::TransactionCancelled`], with the first reason as its message.
    pub fn committed(self) -> Result<Vec<ItemResult>, Error> {
        self.cancellation().map_or(Ok(self.items), Err)
    }

    /// The error that describes a cancellation; `None` after a commit.
    pub fn cancellation(&self) -> Option<Error> {
        let (position, reason) =
            self.items.iter().enumerate().find_map(|(at, item)| Some((at, item.reason.as_ref()?)))?;
        let message = format!("the transaction was cancelled by items[{position}]: {}", reason.message);
        Some(Error::invalid(ErrorCode::TransactionCancelled, message))
    }
}

impl Requester {
    /// Runs a transaction, which is strictly serializable with all other operations on its keys. The items name
    /// their own keyspaces and options; those of this client do not apply.
    #[inline(never)]
    pub fn transact<'a>(
        &'a mut self,
        transaction: &'a Transaction,
        timeout: Duration,
    ) -> BoxFuture<'a, Result<Transacted, Error>> {
        Box::pin(async move {
            let mut request = transaction.0.clone();
            request.idempotency_key = request.idempotency_key.or(self.idempotency_key.take());
            check_size(&request)?;
            let asked: Vec<_> =
                request.items.iter().map(|item| (item.keyspace.clone(), item.command.key.clone())).collect();
            let is_read = !request.is_write();
            let has_purpose = request.purpose.is_some();
            let reply = self.execute(request, timeout).await.result;
            let reply =
                reply.map_err(|error| if is_read { Error::not_applied(error.code, error.message) } else { error })?;
            if has_purpose && reply.is_replay {
                return Ok(Transacted { is_committed: true, id: reply.id, is_replay: true, items: Vec::new() });
            }
            if reply.items.len() != asked.len() {
                return Err(malformed());
            }
            let result = |((keyspace, key), item): ((String, Bytes), ItemReply)| ItemResult {
                keyspace,
                version: item.stamp(),
                reason: item.reason(),
                key: item.key.unwrap_or(key),
                value: item.value,
                is_value_omitted: item.is_value_omitted,
                old_value: item.old,
                expires: wall_time(NonZeroU64::new(item.expires_micros)),
                warnings: item.warnings,
            };
            let items = asked.into_iter().zip(reply.items).map(result).collect();
            Ok(Transacted { is_committed: reply.is_committed, id: reply.id, is_replay: reply.is_replay, items })
        })
    }

    /// Gives the next write, batch of writes or transaction an idempotency key of 1 to 255 bytes. For ten minutes, a repeat with that key
    /// returns the first result. It needs a linearizable keyspace, and costs as much as a transaction.
    pub fn set_idempotency_key(&mut self, key: Option<Bytes>) {
        self.idempotency_key = key;
    }
}

/// The node checks the exact limits. A request that fits no frame would only time out.
fn check_size(request: &TransactRequest) -> Result<(), Error> {
    if request.items.len() > MAX_TRANSACTION_ITEMS {
        return Err(Error::invalid_request(format!("a transaction has 1 to {MAX_TRANSACTION_ITEMS} items")));
    }
    request.items.iter().try_for_each(|item| limits::check_key(&item.command.key))?;
    if request.items.iter().map(|item| item.command.bytes()).sum::<usize>() > MAX_BATCH_BYTES {
        let reason = format!("the values of a transaction are limited to {MAX_TRANSACTION_BYTES} bytes in all");
        return Err(Error::invalid(ErrorCode::ValueTooLarge, reason));
    }
    Ok(())
}
