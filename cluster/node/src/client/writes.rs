//! The writes of [`Client`]: keys, batches, conditions, patches, cells and transactions.
//! Each method passes its arguments to the requester.

use std::time::Duration;

use bytes::Bytes;

use super::{BatchPut, Changed, Client, Condition, Patched, Returned, Transacted, Transaction, Versioned, Written};
use crate::cells::{Address, Deleted};
use crate::documents::{Decimal, Patch};
use crate::outcome::{Completed, Error, Failure, Level};
use crate::versioning::Stamp;
use crate::world::ClusterWorld;

impl<W: ClusterWorld> Client<W> {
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
        self.requester.put_knowing(key, value, context, level.into(), timeout).await.into()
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
        self.requester.delete_knowing(key, context, level.into(), timeout).await.into()
    }

    /// Writes or deletes several keys, and returns an outcome for each item, in order. `timeout` covers the whole batch.
    ///
    /// Items with the same key run one after the other, in order, whatever the outcome of the earlier ones.
    ///
    /// # Errors
    ///
    /// The batch exceeds a [limit](crate::limits::MAX_BATCH_ITEMS), and nothing was sent.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::client::BatchPut;
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let items = [BatchPut::new("user:1", "Ada"), BatchPut::new("user:2", "Grace")];
    /// for outcome in client.put_batch(&items, None, timeout).await? {
    ///     println!("version {}", outcome?.version);
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn put_batch(
        &mut self,
        items: &[BatchPut],
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Result<Vec<Result<Written, Failure>>, Failure> {
        let outcomes = self.requester.put_batch(items, level.into(), timeout).await?;
        Ok(outcomes.into_iter().map(|outcome| outcome.map_err(Failure::from)).collect())
    }

    /// Writes a value if the condition holds, or unconditionally if there is none. The consistency level is at least quorum.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::client::{Changed, Condition};
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// match client.put_if("leader".into(), "ada".into(), Condition::Absent, None, timeout).await.result? {
    ///     Changed::Made(version) => println!("elected at {version}"),
    ///     Changed::Differs(current) => println!("{:?} leads", current.value),
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn put_if(
        &mut self,
        key: Bytes,
        value: Bytes,
        condition: impl Into<Option<Condition>>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Changed> {
        self.put_or_delete_if(key, Some(value), condition, level, timeout).await
    }

    /// Deletes a key if the condition holds.
    pub async fn delete_if(
        &mut self,
        key: Bytes,
        condition: impl Into<Option<Condition>>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Changed> {
        self.put_or_delete_if(key, None, condition, level, timeout).await
    }

    /// Conditionally writes `value`, or deletes the key if it is `None`.
    pub async fn put_or_delete_if(
        &mut self,
        key: Bytes,
        value: Option<Bytes>,
        condition: impl Into<Option<Condition>>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Changed> {
        self.requester.put_or_delete_if(key, value, condition.into(), level.into(), timeout).await.into()
    }

    /// Has the proposer of an item evaluate an encoded change. Returns the value that was asked for, or the item if nothing was written.
    #[doc(hidden)]
    pub async fn change_item(
        &mut self,
        key: Bytes,
        change: (Bytes, Returned),
        timeout: Duration,
    ) -> Result<Result<Option<Bytes>, Versioned>, Error> {
        self.requester.change_item(key, change, timeout).await.result
    }

    /// Applies a patch atomically. If `version` is given, the document must have that version.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::client::Patched;
    /// use cluster::documents::Patch;
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let patch = Patch::Merge(r#"{"city": "Oslo"}"#.into());
    /// if let Patched::Made { document, .. } = client.patch("ada".into(), &patch, None, None, timeout).await.result? {
    ///     println!("{document:?}");
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn patch(
        &mut self,
        key: Bytes,
        patch: &Patch,
        version: Option<Stamp>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Patched> {
        self.requester.patch(key, patch, version, level.into(), timeout).await.into()
    }

    /// Atomically adds `by` to the number at `path` in a JSON value, or to the whole value if `path` is empty. A missing key or member
    /// counts as 0. If `version` is given, the key must have that version.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// client.increment("ada".into(), ("visits", 1), None, None, timeout).await.result?;
    /// # Ok(())
    /// # }
    /// ```
    pub async fn increment(
        &mut self,
        key: Bytes,
        (path, by): (&str, i64),
        version: Option<Stamp>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Patched> {
        self.add(key, (path, by.into()), version, level, timeout).await
    }

    /// Like [`Client::increment`], with exact decimal arithmetic. An amount that is not a 64-bit integer needs cluster version 4.
    pub async fn add(
        &mut self,
        key: Bytes,
        (path, by): (&str, Decimal),
        version: Option<Stamp>,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Patched> {
        self.requester.add(key, (path, by), version, level.into(), timeout).await.into()
    }

    /// Writes a cell, replacing any with the same address, and returns its version.
    pub async fn put_cell(
        &mut self,
        address: &Address,
        value: Bytes,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Stamp> {
        self.put(address.key(), value, level, timeout).await
    }

    /// Deletes a cell, or all that was written to a column, a family or a row so far.
    pub async fn delete_cells(
        &mut self,
        deleted: &Deleted,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Stamp> {
        self.delete(deleted.key(), level, timeout).await
    }

    /// Runs a transaction, which is strictly serializable with all other operations on its keys. Needs cluster version 4. The items name
    /// their own keyspaces and options; those of this client do not apply.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::client::{Item, Requirement, Transaction};
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let checkout = Transaction::new([
    ///     Item::increment("stock", "apple", "count", -1).when(Requirement::Present),
    ///     Item::put("orders", "1042", r#"{"item": "apple"}"#).when(Requirement::Absent),
    /// ]);
    /// client.transact(&checkout.with_idempotency_key("checkout-1042"), timeout).await?.committed()?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// The transaction is invalid, or did not finish. A cancellation is no error.
    pub async fn transact(&mut self, transaction: &Transaction, timeout: Duration) -> Result<Transacted, Error> {
        self.requester.transact(transaction, timeout).await
    }
}
