//! One process's connection to an object store in memory, which outlives its crashes.
//!
//! Every call takes a random time before and after its effect, so a crash can fall between any two. With the setting `store_errors_percent`,
//! a call may fail at either moment, as when a reply is lost.

use std::fmt;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use futures::stream::{self, BoxStream};
use futures::{StreamExt as _, TryStreamExt as _};
use slatedb::object_store::memory::InMemory;
use slatedb::object_store::path::Path;
use slatedb::object_store::{
    CopyOptions, Error, GetOptions, GetResult, ListResult, MultipartUpload, ObjectMeta, ObjectStore,
    ObjectStoreExt as _, PutMultipartOptions, PutOptions, PutPayload, PutResult, Result,
};
use stormglass_harness::setting;
use stormglass_harness::world::Rng;
use stormglass_tokio::time::sleep;

#[derive(Debug, Clone)]
pub struct Connection {
    store: Arc<InMemory>,
    rng: Arc<Mutex<Rng>>,
}

impl Connection {
    pub fn new(store: Arc<InMemory>, rng: Rng) -> Self {
        Self { store, rng: Arc::new(Mutex::new(rng)) }
    }

    pub fn draw(&self, bound: u64) -> u64 {
        self.rng.lock().expect("a panic ends the run").below(bound)
    }

    /// The way of a request or of a reply.
    async fn travel(&self) -> Result<()> {
        sleep(Duration::from_millis(self.draw(1 + setting::<u64>("store_latency_ms")))).await;
        if self.draw(200) < setting("store_errors_percent") {
            return Err(Error::Generic { store: "simulated", source: "the connection was reset".into() });
        }
        Ok(())
    }

    async fn call<T>(&self, effect: impl Future<Output = Result<T>>) -> Result<T> {
        self.travel().await?;
        let result = effect.await;
        self.travel().await?;
        result
    }
}

impl fmt::Display for Connection {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("simulated")
    }
}

#[async_trait]
impl ObjectStore for Connection {
    async fn put_opts(&self, path: &Path, payload: PutPayload, options: PutOptions) -> Result<PutResult> {
        self.call(self.store.put_opts(path, payload, options)).await
    }

    async fn put_multipart_opts(&self, path: &Path, options: PutMultipartOptions) -> Result<Box<dyn MultipartUpload>> {
        self.call(self.store.put_multipart_opts(path, options)).await
    }

    async fn get_opts(&self, path: &Path, options: GetOptions) -> Result<GetResult> {
        self.call(self.store.get_opts(path, options)).await
    }

    fn delete_stream(&self, paths: BoxStream<'static, Result<Path>>) -> BoxStream<'static, Result<Path>> {
        let connection = self.clone();
        let delete = move |path: Path| {
            let connection = connection.clone();
            async move { connection.call(connection.store.delete(&path)).await.map(|()| path.clone()) }
        };
        paths.and_then(delete).boxed()
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        let connection = self.clone();
        let prefix = prefix.cloned();
        let listed = async move {
            let objects: Vec<_> =
                connection.call(async { connection.store.list(prefix.as_ref()).try_collect().await }).await?;
            Ok::<_, Error>(stream::iter(objects).map(Ok))
        };
        stream::once(listed).try_flatten().boxed()
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Result<ListResult> {
        self.call(self.store.list_with_delimiter(prefix)).await
    }

    async fn copy_opts(&self, from: &Path, to: &Path, options: CopyOptions) -> Result<()> {
        self.call(self.store.copy_opts(from, to, options)).await
    }
}
