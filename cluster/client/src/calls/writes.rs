//! Puts and deletes of one key, with or without a condition.
//! A failed condition is an error, so that `?` cannot pass over a write that was not applied.

use bytes::Bytes;
use stormglass_model::outcome::Error;
use stormglass_model::versioning::Stamp;
use stormglass_protocol::api::Condition;

use super::options::{awaitable, options};
use super::{Call, Detailed, copy};
use crate::client::Client;
use crate::requester::{Changed, Written};

impl Client {
    /// Writes a value or a JSON document. In a keyspace with siblings, it replaces only those of its [context](Put::context).
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// let lease = client.put("leader", "ada").if_absent().ttl(std::time::Duration::from_secs(10)).await?;
    /// client.put("leader", "grace").if_version(lease.version).await?;
    /// # Ok(()) }
    /// ```
    pub fn put(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Put {
        self.write(copy(key), Some(copy(value)))
    }

    /// Deletes a key, whether or not it has a value. A keyspace with siblings needs a [context](Delete::context).
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// client.delete("leader").if_value("ada").await?;
    /// # Ok(()) }
    /// ```
    pub fn delete(&self, key: impl AsRef<[u8]>) -> Delete {
        Delete { call: Call::new(self), key: copy(key), conditions: Vec::new(), context: None }
    }

    /// [Puts](Self::put) a value, or with `None` [deletes](Self::delete) the key. It copies neither.
    pub fn write(&self, key: Bytes, value: Option<Bytes>) -> Put {
        Put::new(Call::new(self), key, value)
    }
}

macro_rules! conditions {
    () => {
        /// Fails with `condition_failed` unless this holds. A write takes one condition, and needs a linearizable keyspace for it.
        pub fn condition(mut self, condition: impl Into<Option<Condition>>) -> Self {
            self.conditions.extend(condition.into());
            self
        }

        /// The [condition](Self::condition) that the key has this version.
        pub fn if_version(self, version: Stamp) -> Self {
            self.condition(Condition::Version(version))
        }

        /// The [condition](Self::condition) that the key has this value.
        pub fn if_value(self, value: impl AsRef<[u8]>) -> Self {
            self.condition(Condition::Value(copy(value)))
        }

        /// Replaces the siblings that [`Client::entry`] returned with this causal context. Concurrent ones remain.
        pub fn context(mut self, context: Bytes) -> Self {
            self.context = Some(context);
            self
        }
    };
}

/// A write of a value, from [`Client::put`].
#[derive(Debug, Clone)]
#[must_use = "a call does nothing until it is awaited"]
pub struct Put {
    call: Call,
    key: Bytes,
    /// `None` deletes.
    value: Option<Bytes>,
    conditions: Vec<Condition>,
    context: Option<Bytes>,
}

impl Put {
    options!(level, timeout, value, idempotency);
    conditions!();

    /// The [condition](Self::condition) that the key has no value.
    pub fn if_absent(self) -> Self {
        self.condition(Condition::Absent)
    }

    pub(super) fn new(call: Call, key: Bytes, value: Option<Bytes>) -> Self {
        Self { call, key, value, conditions: Vec::new(), context: None }
    }

    /// Like [`Self::send`], but refuses a delete that would remove no sibling.
    async fn run(self) -> Detailed<Written> {
        if self.value.is_none()
            && self.context.is_none()
            && self.conditions.is_empty()
            && let Err(error) = self.call.client.check_delete_without_context(self.call.timeout).await
        {
            return Detailed::new(Err(error), None);
        }
        self.send().await
    }

    pub(super) async fn send(self) -> Detailed<Written> {
        let Self { call, key, value, mut conditions, context } = self;
        let Call { level, timeout, .. } = call;
        let context = context.unwrap_or_default();
        if conditions.len() + usize::from(!context.is_empty()) > 1 {
            let reason = "a write takes one condition or a causal context; for several conditions, use a transaction";
            return Detailed::new(Err(Error::invalid_request(reason)), None);
        }
        let mut requester = call.requester();
        let changed = match (conditions.pop(), value) {
            (None, Some(value)) => requester.put_knowing(key, value, context, level, timeout).await.map(Changed::Made),
            (None, None) => requester.delete_knowing(key, context, level, timeout).await.map(Changed::Made),
            (condition, value) => requester.put_or_delete_if(key, value, condition, level, timeout).await,
        };
        let result = match changed.result {
            Ok(Changed::Made(version)) => Ok(Written { version, warnings: requester.take_warnings() }),
            Ok(Changed::Differs(current)) => return Detailed::condition_failed(current, changed.report),
            Err(error) => Err(error),
        };
        Detailed::new(result, changed.report)
    }
}

awaitable!(Put -> Detailed<Written>);

/// A deletion, from [`Client::delete`].
#[derive(Debug, Clone)]
#[must_use = "a call does nothing until it is awaited"]
pub struct Delete {
    call: Call,
    key: Bytes,
    conditions: Vec<Condition>,
    context: Option<Bytes>,
}

impl Delete {
    options!(level, timeout, idempotency);
    conditions!();

    fn run(self) -> impl Future<Output = Detailed<Written>> {
        let Self { call, key, conditions, context } = self;
        Put { call, key, value: None, conditions, context }.run()
    }
}

awaitable!(Delete -> Detailed<Written>);
