//! Many reads or writes in one request.
//! A batch is not atomic: each item has its own result, and the call itself fails only if no item was sent.

use bytes::Bytes;
use stormglass_model::outcome::Error;

use super::options::{awaitable, options};
use super::{Call, copy};
use crate::client::Client;
use crate::requester::{BatchPut, Entry, Written};

impl Client {
    /// Reads up to 1,000 keys, and returns a result for each, in order. The reads are not a snapshot.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// for entry in client.get_batch(["user:1", "user:2"]).await? {
    ///     println!("{:?}", entry?.value());
    /// }
    /// # Ok(()) }
    /// ```
    pub fn get_batch(&self, keys: impl IntoIterator<Item: AsRef<[u8]>>) -> GetBatch {
        GetBatch { call: Call::new(self), keys: keys.into_iter().map(copy).collect() }
    }

    /// Writes or deletes up to 1,000 keys, and returns a result for each, in order. Check them all: a batch is not atomic.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// for written in client.write_batch([BatchPut::new("user:1", "Ada"), BatchPut::delete("user:2")]).await? {
    ///     written?;
    /// }
    /// # Ok(()) }
    /// ```
    pub fn write_batch(&self, items: impl IntoIterator<Item = BatchPut>) -> WriteBatch {
        WriteBatch { call: Call::new(self), items: items.into_iter().collect() }
    }
}

/// Several reads, from [`Client::get_batch`].
#[derive(Debug, Clone)]
#[must_use = "a call does nothing until it is awaited"]
pub struct GetBatch {
    call: Call,
    keys: Vec<Bytes>,
}

impl GetBatch {
    options!(level, timeout);

    async fn run(self) -> Result<Vec<Result<Entry, Error>>, Error> {
        self.call.requester().read_batch(&self.keys, self.call.level, self.call.timeout).await
    }
}

awaitable!(GetBatch -> Vec<Result<Entry, Error>>);

/// Several writes, from [`Client::write_batch`].
#[derive(Debug, Clone)]
#[must_use = "a call does nothing until it is awaited"]
pub struct WriteBatch {
    call: Call,
    items: Vec<BatchPut>,
}

impl WriteBatch {
    options!(level, timeout, value, idempotency);

    async fn run(self) -> Result<Vec<Result<Written, Error>>, Error> {
        let Self { call, items } = self;
        if items.iter().any(|item| item.is_delete && item.context.is_empty()) {
            call.client.check_delete_without_context(call.timeout).await?;
        }
        call.requester().put_batch(&items, call.level, call.timeout).await
    }
}

awaitable!(WriteBatch -> Vec<Result<Written, Error>>);
