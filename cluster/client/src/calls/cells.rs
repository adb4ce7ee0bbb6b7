//! The cells of a wide keyspace.
//! They are written one by one or in a batch, and read by row, family, column and time.

use bytes::Bytes;
use stormglass_model::cells::{Address, Deleted, Selection};
use stormglass_model::outcome::Error;
use stormglass_world::any::BoxFuture;

use super::options::{awaitable, options};
use super::writes::Put;
use super::{Call, Detailed, copy};
use crate::client::Client;
use crate::requester::{Cell, CellPage, Written};
use crate::stream::{Page, Stream};

impl Client {
    /// The time on this client's clock, as the timestamp of a cell.
    pub fn timestamp(&self) -> u64 {
        self.requester().timestamp()
    }

    /// Writes a cell, replacing any with the same address.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// let timestamp = client.timestamp();
    /// let address = cells::Address { row: "station-7".into(), family: "readings".into(), qualifier: "wind".into(), timestamp };
    /// client.put_cell(&address, "21.4").await?;
    /// # Ok(()) }
    /// ```
    pub fn put_cell(&self, address: &Address, value: impl AsRef<[u8]>) -> WriteCells {
        WriteCells { call: Call::new(self), key: address.key(), value: Some(copy(value)) }
    }

    /// Deletes a cell, or all that was written to a column, a family or a row so far.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// client.delete_cells(&cells::Deleted::Row("station-7".into())).await?;
    /// # Ok(()) }
    /// ```
    pub fn delete_cells(&self, deleted: &Deleted) -> WriteCells {
        WriteCells { call: Call::new(self), key: deleted.key(), value: None }
    }

    /// Reads cells by row, family and qualifier, the newest first. [`Selection::limit`] is the size of a page.
    ///
    /// ```no_run
    /// # use stormglass_client::*;
    /// # async fn example(client: Client) -> Result<(), Error> {
    /// let station: Vec<Cell> = client.cells(cells::Selection::of(&cells::Rows::One("station-7".into()), &[])).await?;
    /// # Ok(()) }
    /// ```
    pub fn cells(&self, selection: Selection) -> Cells {
        Cells { call: Call::new(self), selection }
    }
}

/// A write in a wide keyspace, from [`Client::put_cell`] or [`Client::delete_cells`].
#[derive(Debug, Clone)]
#[must_use = "a call does nothing until it is awaited"]
pub struct WriteCells {
    call: Call,
    key: Bytes,
    value: Option<Bytes>,
}

impl WriteCells {
    options!(level, timeout);

    async fn run(self) -> Detailed<Written> {
        if let Err(error) = self.call.client.check_write_of_cells(self.call.timeout).await {
            return Detailed::new(Err(error), None);
        }
        Put::new(self.call, self.key, self.value).send().await
    }
}

awaitable!(WriteCells -> Detailed<Written>);

/// A read of cells, from [`Client::cells`]. Awaiting it collects them all.
#[derive(Debug, Clone)]
#[must_use = "a call does nothing until it is awaited"]
pub struct Cells {
    call: Call,
    selection: Selection,
}

impl Cells {
    options!(level, timeout);

    /// The cells, one at a time. The stream ends after an error.
    pub fn stream(self) -> Stream<Cell> {
        Stream::new(self.next_page())
    }

    /// Reads one page, with its cost and the start of the next.
    #[inline(never)]
    pub fn page(self) -> BoxFuture<'static, Result<CellPage, Error>> {
        let Self { call, selection } = self;
        Box::pin(async move { call.requester().cells(&selection, call.level, call.timeout).await.result })
    }

    #[inline(never)]
    fn next_page(self) -> BoxFuture<'static, Page<Cell>> {
        Box::pin(async move {
            match self.clone().page().await {
                Ok(CellPage { cells, next, .. }) => {
                    let next = next.map(|resume| Self { selection: self.selection.after(resume), ..self }.next_page());
                    Page { items: Ok(cells), next }
                }
                Err(error) => Page { items: Err(error), next: None },
            }
        })
    }
}

awaitable!(Cells -> Vec<Cell>, |cells| cells.stream().into_vec());
