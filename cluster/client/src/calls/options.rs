//! The methods that several calls share.
//! They are macros and not traits, so that a program needs no import and each call documents its own options.

/// Defines groups of options for a type with the field `call`.
macro_rules! options {
    (timeout) => {
        /// How long the coordinator may take for each request, up to a minute. The client waits half a second longer for the reply.
        pub fn timeout(mut self, timeout: std::time::Duration) -> Self {
            self.call.timeout = timeout;
            self
        }
    };
    (level) => {
        /// The consistency level, instead of the keyspace's.
        pub fn level(mut self, level: impl Into<Option<stormglass_model::outcome::Level>>) -> Self {
            self.call.level = level.into();
            self
        }
    };
    (value) => {
        /// Lets the value expire after this time. Not for siblings or cells.
        pub fn ttl(self, ttl: std::time::Duration) -> Self {
            self.expiry(stormglass_model::versioning::Expiry::After(ttl))
        }

        /// When the value expires. By default a put never expires, and a patch or an increment keeps the key's expiry.
        pub fn expiry(mut self, expiry: impl Into<Option<stormglass_model::versioning::Expiry>>) -> Self {
            self.call.write.expiry = expiry.into();
            self
        }

        /// Lets an existing value keep its expiry, so that [`Self::ttl`] applies only to a new one. Needs a linearizable keyspace.
        pub fn keep_ttl(mut self, keeps_ttl: bool) -> Self {
            self.call.write.keeps_expiry = keeps_ttl;
            self
        }

        /// The schema version that the write is meant for. During a migration the node converts it.
        pub fn schema_version(mut self, version: impl Into<Option<u32>>) -> Self {
            self.call.write.schema_version = version.into();
            self
        }
    };
    (idempotency) => {
        /// For ten minutes, a repeat with this key of 1 to 255 bytes returns the first result. Needs a linearizable keyspace.
        pub fn idempotency_key(self, key: impl AsRef<[u8]>) -> Self {
            self.set_idempotency_key(Some(super::copy(key)))
        }

        /// Like [`Self::idempotency_key`], for a key that is optional.
        pub fn set_idempotency_key(mut self, key: Option<bytes::Bytes>) -> Self {
            self.call.idempotency_key = key;
            self
        }
    };
    ($first:ident, $($group:ident),+) => {
        options!($first);
        $(options!($group);)+
    };
}

/// Lets a call be awaited through its method `run`. The future is boxed here, so that it is compiled only in this crate.
macro_rules! awaitable {
    ($call:ident -> Detailed<$output:ty>) => {
        impl $call {
            /// Runs the call, and also returns its consistency report and the cause of a failed condition.
            #[inline(never)]
            pub fn detailed(self) -> stormglass_world::any::BoxFuture<'static, super::Detailed<$output>> {
                Box::pin(self.run())
            }
        }

        awaitable!($call -> $output, |call| async move { call.run().await.result });
    };
    ($call:ident -> $output:ty) => {
        awaitable!($call -> $output, |call| call.run());
    };
    ($call:ident -> $output:ty, |$name:ident| $future:expr) => {
        impl IntoFuture for $call {
            type Output = Result<$output, stormglass_model::outcome::Error>;
            type IntoFuture = stormglass_world::any::BoxFuture<'static, Self::Output>;

            #[inline(never)]
            fn into_future(self) -> Self::IntoFuture {
                let $name = self;
                Box::pin($future)
            }
        }
    };
}

pub(super) use {awaitable, options};
