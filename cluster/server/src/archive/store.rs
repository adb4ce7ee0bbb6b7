//! The interface of an object store, and checked reads and writes on it.
//!
//! A name determines its object's content, so a request can be repeated, and no conditional or multipart write is needed.

use bytes::Bytes;
use stormglass_world::any::BoxFuture;
use xxhash_rust::xxh3::xxh3_128;

use super::error::Error;

/// How many objects one job transfers at a time.
pub(crate) const CONCURRENCY: usize = 4;

/// An entry of a listing.
#[derive(Debug, Clone)]
pub struct Object {
    /// The whole name.
    pub name: String,
    /// The size.
    pub bytes: u64,
}

/// An object store. Reads and listings show every request that has succeeded. A request that has failed may take effect at any time.
pub trait Store: Send + Sync {
    /// Creates or replaces an object atomically.
    fn put<'a>(&'a self, name: &'a str, content: Bytes) -> BoxFuture<'a, Result<(), Error>>;
    /// Reads an object; `None` if it does not exist.
    fn get<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<Option<Bytes>, Error>>;
    /// Lists the objects below a prefix that ends with `/`, in any order.
    fn list<'a>(&'a self, prefix: &'a str) -> BoxFuture<'a, Result<Vec<Object>, Error>>;
    /// Removes an object, if it exists.
    fn delete<'a>(&'a self, name: &'a str) -> BoxFuture<'a, Result<(), Error>>;
}

pub(crate) fn checksum(content: &[u8]) -> String {
    format!("{:032x}", xxh3_128(content))
}

pub(crate) async fn get_checked(store: &dyn Store, name: &str, expected: &str) -> Result<Bytes, Error> {
    let problem = match store.get(name).await? {
        Some(content) if checksum(&content) == expected => return Ok(content),
        Some(_) => "in the backup store does not match its checksum",
        None => "is missing from the backup store",
    };
    Err(Error::Damaged { name: name.to_string(), problem })
}

/// Writes an object unless it is there intact, and reads it back. Returns the bytes written.
pub(crate) async fn put_checked(store: &dyn Store, name: &str, content: Bytes, may_exist: bool) -> Result<u64, Error> {
    if may_exist && store.get(name).await?.is_some_and(|found| found == content) {
        return Ok(0);
    }
    let expected = checksum(&content);
    store.put(name, content).await?;
    Ok(get_checked(store, name, &expected).await?.len() as u64)
}
