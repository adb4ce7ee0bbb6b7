//! Patches and increments in linearizable keyspaces.
//! The node applies them to the current value, so concurrent ones do not conflict.

use bytes::Bytes;
use stormglass_model::documents::{Decimal, DocumentError, Modification, Patch};
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_model::versioning::Stamp;
use stormglass_protocol::api::Returned;
use stormglass_world::any::BoxFuture;

use super::options::{awaitable, options};
use super::{Call, Detailed, copy};
use crate::client::Client;
use crate::requester::{Patched, Versioned};

impl Client {
    /// Changes a JSON document atomically. A patch that does not fit the document fails with `condition_failed`.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// let document = client.patch("ada", Patch::Merge(r#"{"city": "Oslo"}"#.into())).await?.value;
    /// # Ok(()) }
    /// ```
    pub fn patch(&self, key: impl AsRef<[u8]>, patch: Patch) -> Update {
        Update { call: Call::new(self), key: copy(key), modification: Modification::Patch(patch), version: None }
    }

    /// Atomically adds to a value that is a JSON number. A missing key counts as 0.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// let visits = client.increment("visits", 1).await?.value;
    /// # Ok(()) }
    /// ```
    pub fn increment(&self, key: impl AsRef<[u8]>, by: impl Into<Decimal>) -> Update {
        self.increment_field(key, "", by)
    }

    /// Atomically adds to the number at `path` in a JSON document. A missing key or member counts as 0.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// client.increment_field("shop", "stock.apples", -3).idempotency_key("order-1042").await?;
    /// # Ok(()) }
    /// ```
    pub fn increment_field(&self, key: impl AsRef<[u8]>, path: &str, by: impl Into<Decimal>) -> Update {
        let modification = Modification::Increment { path: path.to_string(), by: by.into() };
        Update { call: Call::new(self), key: copy(key), modification, version: None }
    }

    /// Has the proposer of a DynamoDB item evaluate an encoded change. Returns the value that was asked for, or the item if nothing was
    /// written.
    #[inline(never)]
    pub fn change_item(
        &self,
        key: Bytes,
        change: Bytes,
        returned: Returned,
    ) -> BoxFuture<'_, Result<Result<Option<Bytes>, Versioned>, Error>> {
        Box::pin(async move { self.requester().change_item(key, (change, returned), self.timeout).await.result })
    }
}

/// An applied patch or increment.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Updated {
    /// The version written.
    pub version: Stamp,
    /// The key's whole new value.
    pub value: Bytes,
    /// Schema violations in a document that was written anyway.
    pub warnings: Vec<String>,
}

/// An atomic change of a value, from [`Client::patch`] or [`Client::increment`].
#[derive(Debug, Clone)]
#[must_use = "a call does nothing until it is awaited"]
pub struct Update {
    call: Call,
    key: Bytes,
    modification: Modification,
    version: Option<Stamp>,
}

impl Update {
    options!(level, timeout, value, idempotency);

    /// Fails with `condition_failed` unless the key has this version.
    pub fn if_version(self, version: Stamp) -> Self {
        Self { version: Some(version), ..self }
    }

    async fn run(self) -> Detailed<Updated> {
        let Self { call, key, modification, version } = self;
        let mut requester = call.requester();
        let patched = match &modification {
            Modification::Patch(patch) => requester.patch(key, patch, version, call.level, call.timeout).await,
            Modification::Increment { path, by } => {
                requester.add(key, (path, *by), version, call.level, call.timeout).await
            }
        };
        match patched.result {
            Ok(Patched::Made { version, document }) => {
                let updated = Updated { version, value: document, warnings: requester.take_warnings() };
                Detailed::new(Ok(updated), patched.report)
            }
            Ok(Patched::Differs(current)) => Detailed::condition_failed(current, patched.report),
            Ok(Patched::Refused(reason)) => {
                let error = Error::invalid(code_of(&reason), &reason);
                Detailed { inapplicable: Some(reason), ..Detailed::new(Err(error), patched.report) }
            }
            Err(error) => Detailed::new(Err(error), patched.report),
        }
    }
}

awaitable!(Update -> Detailed<Updated>);

fn code_of(error: &DocumentError) -> ErrorCode {
    match error {
        DocumentError::Malformed(_) => ErrorCode::InvalidDocument,
        DocumentError::Conflict(_) => ErrorCode::ConditionFailed,
        DocumentError::TooLarge(_) => ErrorCode::ValueTooLarge,
    }
}
