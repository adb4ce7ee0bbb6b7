//! Reads a whole keyspace page by page, as keys and values, and retries a page that fails.
//! A cell comes with its encoded key. A key with siblings comes once for each, the oldest first, so that an import restores their order.

use bytes::Bytes;
use stormglass_client::{BatchPut, Expiry, Row};
use stormglass_node::cells::{Resume, Rows, Selection};
use stormglass_node::outcome::Error;
use stormglass_server::formats::Model;

use super::nodes::{Backoff, Connection};
use crate::error::{Failed, not_read};

/// A scan limits the size of a page, but counts only the newest sibling of each key. The others may add a MiB.
const SIBLING_KEYS_PER_PAGE: usize = 128;

/// The writes that would restore some rows, and where the next page begins.
pub(super) struct Page {
    pub(super) rows: Vec<BatchPut>,
    pub(super) next: Option<Bytes>,
}

pub(super) struct Pages {
    connection: Connection,
    model: Model,
}

impl Pages {
    pub(super) fn new(connection: Connection, model: Model) -> Self {
        Self { connection, model }
    }

    /// `from` is empty, or the `next` of the previous page.
    pub(super) async fn read(&mut self, from: &[u8]) -> Result<Page, Failed> {
        let mut backoff = Backoff::new();
        loop {
            match self.attempt(Bytes::copy_from_slice(from)).await {
                Ok(page) => return Ok(page),
                Err(failure) => self.connection.recover(&mut backoff, failure, false).await.map_err(not_read)?,
            }
        }
    }

    async fn attempt(&self, from: Bytes) -> Result<Page, Error> {
        let Connection { client, nodes, .. } = &self.connection;
        let level = nodes.target.consistency;
        match self.model {
            Model::Values | Model::Documents => {
                let page = client.scan().from(from).level(level).page().await?;
                let row = |row: Row| BatchPut::new(row.key, row.value).with_expiry(row.expires.map(Expiry::At));
                Ok(Page { rows: page.rows.into_iter().map(row).collect(), next: page.next })
            }
            Model::Siblings => {
                let page = client.scan().from(from).level(level).page_size(SIBLING_KEYS_PER_PAGE).page().await?;
                let keys: Vec<Bytes> = page.rows.into_iter().map(|row| row.key).collect();
                let mut rows = Vec::new();
                for (key, read) in keys.iter().zip(client.get_batch(&keys).level(level).await?) {
                    rows.extend(read?.values.into_iter().rev().map(|value| BatchPut::new(key.clone(), value)));
                }
                Ok(Page { rows, next: page.next })
            }
            Model::Cells => {
                let resume =
                    Resume::of_bytes(&from).ok_or_else(|| Error::invalid_request("the checkpoint is malformed"))?;
                let selection = Selection::of(&Rows::Between(Bytes::new(), Bytes::new()), &[]).after(resume);
                let page = client.cells(selection).level(level).page().await?;
                let rows = page.cells.into_iter().map(|cell| BatchPut::cell(&cell.address, cell.value)).collect();
                Ok(Page { rows, next: page.next.map(|resume| resume.to_bytes()) })
            }
        }
    }
}
