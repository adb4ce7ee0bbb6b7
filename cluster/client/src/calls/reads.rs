//! Reads of one key.
//! `get` returns its value, and `entry` all that is known about it.

use bytes::Bytes;

use super::options::{awaitable, options};
use super::{Call, Detailed, copy};
use crate::client::Client;
use crate::requester::Entry;

impl Client {
    /// Reads the value of a key, or its newest sibling; `None` if it has none.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// let name: Option<Bytes> = client.get("user:1").await?;
    /// # Ok(()) }
    /// ```
    pub fn get(&self, key: impl AsRef<[u8]>) -> Get {
        Get { call: Call::new(self), key: copy(key) }
    }

    /// Reads a key with its version, expiry, siblings and causal context.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// let cart = client.entry("ann").await?;
    /// client.put("ann", cart.values.concat()).context(cart.context).await?;
    /// # Ok(()) }
    /// ```
    pub fn entry(&self, key: impl AsRef<[u8]>) -> GetEntry {
        GetEntry { call: Call::new(self), key: copy(key) }
    }
}

/// A read of a value, from [`Client::get`].
#[derive(Debug, Clone)]
#[must_use = "a call does nothing until it is awaited"]
pub struct Get {
    call: Call,
    key: Bytes,
}

impl Get {
    options!(level, timeout);

    async fn run(self) -> Detailed<Option<Bytes>> {
        let read = self.call.requester().read(self.key, self.call.level, self.call.timeout).await;
        Detailed::new(read.result.map(|entry| entry.values.into_iter().next()), read.report)
    }
}

awaitable!(Get -> Detailed<Option<Bytes>>);

/// A read of an [`Entry`], from [`Client::entry`].
#[derive(Debug, Clone)]
#[must_use = "a call does nothing until it is awaited"]
pub struct GetEntry {
    call: Call,
    key: Bytes,
}

impl GetEntry {
    options!(level, timeout);

    async fn run(self) -> Detailed<Entry> {
        let read = self.call.requester().read(self.key, self.call.level, self.call.timeout).await;
        Detailed::new(read.result, read.report)
    }
}

awaitable!(GetEntry -> Detailed<Entry>);
