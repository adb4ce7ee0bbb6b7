//! Transactions on the keys of any linearizable keyspaces.
//! A cancellation is an error, unless the caller asks for the reason of each item.

use stormglass_model::outcome::Error;
use stormglass_world::any::BoxFuture;

use super::Call;
use super::options::{awaitable, options};
use crate::client::Client;
use crate::requester::{ItemResult, Transacted, Transaction};

impl Client {
    /// Applies up to 100 items together, or fails with `transaction_cancelled`. Each item has its own keyspace, level and expiry.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// let take = Item::increment("stock", "apple", "count", -1).when(Requirement::Present);
    /// client.transact([take, Item::put("orders", "1042", "{}")]).idempotency_key("checkout-1042").await?;
    /// # Ok(()) }
    /// ```
    pub fn transact(&self, transaction: impl Into<Transaction>) -> Transact {
        Transact { call: Call::new(self), transaction: transaction.into() }
    }
}

/// A transaction, from [`Client::transact`]. Awaiting it returns the state of each item's key.
#[derive(Debug, Clone)]
#[must_use = "a call does nothing until it is awaited"]
pub struct Transact {
    call: Call,
    transaction: Transaction,
}

impl Transact {
    options!(timeout, idempotency);

    /// Runs the call, and returns a cancellation as a result, with the reason of each item.
    #[inline(never)]
    pub fn detailed(self) -> BoxFuture<'static, Result<Transacted, Error>> {
        let Self { call, mut transaction } = self;
        if let Some(key) = call.idempotency_key {
            transaction = transaction.with_idempotency_key(key);
        }
        Box::pin(async move { call.client.requester().transact(&transaction, call.timeout).await })
    }

    async fn run(self) -> Result<Vec<ItemResult>, Error> {
        self.detailed().await?.committed()
    }
}

awaitable!(Transact -> Vec<ItemResult>);
