//! Cells of a wide keyspace: written one by one, read by row, family, column and time.
//!
//! ```text
//!   put_cell  station-7 readings:temperature@13:05 "21.4"        each cell is an ordinary key with an ordinary write
//!   cells     rows station-7, columns readings, latest 1   ─▶ a page of cells, and where the next one begins
//! ```

use std::time::Duration;

use bytes::Bytes;
use engine::world::Clock;

use super::{Client, malformed};
use crate::cells::{Address, Deleted, Resume, Selection};
use crate::coordinator::{Completed, Failure, Level};
use crate::versioning::Stamp;
use crate::wire::{CellsCost, ClientCells};
use crate::world::ClusterWorld;

/// A cell with its value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cell {
    /// The cell's row, column and timestamp.
    pub address: Address,
    /// The cell's value.
    pub value: Bytes,
}

/// A page of cells.
#[derive(Debug, Clone, PartialEq)]
pub struct CellPage {
    /// Ordered by row, family and qualifier, then newest first. A reverse read returns the last row first.
    pub cells: Vec<Cell>,
    /// Where the next page begins, for [`Selection::after`]; `None` when this was the last. A page may be empty and have a next one.
    pub next: Option<Resume>,
    /// The read cost on each replica that responded.
    pub costs: Vec<CellsCost>,
}

impl<W: ClusterWorld> Client<W> {
    /// The current time on this client's clock, as a cell timestamp.
    pub fn timestamp(&self) -> u64 {
        self.world.clock().wall().micros
    }

    /// Writes a cell, replacing any with the same address, and returns its version.
    pub async fn put_cell(
        &mut self,
        address: &Address,
        value: Bytes,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Stamp> {
        self.put(address.key(), value, level, timeout).await
    }

    /// Deletes a cell, or all that was written to a column, a family or a row so far.
    pub async fn delete_cells(
        &mut self,
        deleted: &Deleted,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<Stamp> {
        self.delete(deleted.key(), level, timeout).await
    }

    /// Reads a page of cells.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::cells::{Rows, Selection};
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let station = Selection::of(&Rows::One("station-7".into()), &[]);
    /// for cell in client.cells(&station, None, timeout).await.result?.cells {
    ///     println!("{cell:?}");
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn cells(
        &mut self,
        selection: &Selection,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Completed<CellPage> {
        if let Err(reason) = selection.check() {
            return Completed { result: Err(Failure::bad_request(reason)), report: None };
        }
        let (level, timeout_micros, keyspace) = self.common(level, timeout);
        let ask = ClientCells { selection: Some(selection.clone()), level, timeout_micros, keyspace };
        self.call(Box::new(ask), timeout).await.and_then(|page| {
            let cell = |row: crate::wire::KeyValue| {
                Ok(Cell { address: Address::of_key(&row.key).map_err(|_| malformed())?, value: row.value })
            };
            let cells = page.cells.into_iter().map(cell).collect::<Result<_, Failure>>()?;
            Ok(CellPage { cells, next: page.next, costs: page.costs })
        })
    }
}
