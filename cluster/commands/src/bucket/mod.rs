//! An S3-compatible bucket as the store for backups.
//!
//! `object_store` speaks the protocol, signs and retries. `location.rs` configures it, and `transport.rs` carries its requests.

mod location;
mod transport;

use std::path::Path;
use std::time::Duration;

use bytes::Bytes;
use futures_util::TryStreamExt as _;
use object_store::aws::AmazonS3;
use object_store::prefix::PrefixStore;
use object_store::{ObjectStore as _, ObjectStoreExt as _, RetryConfig};
use stormglass_server::archive::{Error, Object, Store};
use stormglass_world::any::BoxFuture;

use self::location::Location;
use self::transport::Transport;
use crate::error::Failed;

pub(crate) struct Bucket(PrefixStore<AmazonS3>);

/// The argument as a URL, if it is one rather than a folder.
pub(crate) fn as_url(argument: &Path) -> Option<&str> {
    argument.to_str().filter(|text| text.contains("://"))
}

pub(crate) fn parse_cluster(text: &str) -> Result<u64, &'static str> {
    u64::from_str_radix(text, 16)
        .ok()
        .filter(|_| text.len() == 16)
        .ok_or("expected a cluster id of 16 hexadecimal digits")
}

impl Bucket {
    /// Sends no request.
    pub(crate) fn open(url: &str) -> Result<Self, Failed> {
        let environment = std::env::vars_os()
            .filter_map(|(name, value)| name.into_string().ok().zip(value.into_string().ok()))
            .filter(|(_, value)| !value.is_empty());
        let Location { builder, prefix, uses_tls } =
            Location::parse(url, &environment.collect()).map_err(Failed::usage)?;
        let transport = Transport::new(uses_tls).map_err(Failed::environment)?;
        let retry = RetryConfig { max_retries: 5, retry_timeout: Duration::from_secs(30), ..RetryConfig::default() };
        // Not every store has the request that deletes many objects.
        let builder = builder.with_http_connector(transport).with_retry(retry).with_disable_bulk_delete(true);
        Ok(Self(PrefixStore::new(builder.build().map_err(|error| Failed::usage(error.to_string()))?, prefix)))
    }
}

impl Store for Bucket {
    fn put<'a>(&'a self, name: &'a str, content: Bytes) -> BoxFuture<'a, Result<(), Error>> {
        Box::pin(async move { self.0.put(&name.into(), content.into()).await.map(drop).map_err(failed) })
    }

    fn get<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<Bytes>, Error>> {
        Box::pin(async move {
            match self.0.get(&name.into()).await {
                Err(object_store::Error::NotFound { .. }) => Ok(None),
                found => found.map_err(failed)?.bytes().await.map(Some).map_err(failed),
            }
        })
    }

    fn list<'a>(&'a self, prefix: &'a str) -> BoxFuture<'a, Result<Vec<Object>, Error>> {
        let objects =
            self.0.list(Some(&prefix.into())).map_ok(|found| Object { name: found.location.into(), bytes: found.size });
        Box::pin(objects.map_err(failed).try_collect())
    }

    fn delete<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<(), Error>> {
        Box::pin(async move {
            match self.0.delete(&name.into()).await {
                Err(object_store::Error::NotFound { .. }) => Ok(()),
                deleted => deleted.map_err(failed),
            }
        })
    }
}

/// The innermost cause says what to fix. Of S3's error document it keeps only the code: the rest can quote the request's credentials.
fn failed(error: object_store::Error) -> Error {
    let causes = std::iter::successors(Some(&error as &dyn std::error::Error), |error| error.source());
    let cause = causes.last().map(ToString::to_string).unwrap_or_default();
    let summary = cause.split('<').next().unwrap_or_default();
    let code = cause.split_once("<Code>").and_then(|(_, rest)| rest.split('<').next()).unwrap_or_default();
    Error::Store(format!("{summary:.300}{code:.100}"))
}
