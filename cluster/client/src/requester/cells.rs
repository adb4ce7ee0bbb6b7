//! Cells of a wide keyspace: written one by one, read by row, family, column and time.
//!
//! ```text
//!   put_cell  station-7 readings:temperature@13:05 "21.4"        each cell is an ordinary key with an ordinary write
//!   cells     rows station-7, columns readings, latest 1   ─▶ a page of cells, and where the next one begins
//! ```

use std::time::Duration;

use bytes::Bytes;
use stormglass_model::cells::{Address, Resume, Selection};
use stormglass_model::outcome::{Error, Level, Reported};
use stormglass_protocol::wire::{CellsCost, ClientCells};
use stormglass_world::any::BoxFuture;
use stormglass_world::{Clock, World};

use super::{Requester, malformed};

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

impl Requester {
    /// The current time on this client's clock, as a cell timestamp.
    pub fn timestamp(&self) -> u64 {
        self.world.clock().wall().micros
    }

    /// Reads a page of cells.
    #[inline(never)]
    pub fn cells<'a>(
        &'a mut self,
        selection: &'a Selection,
        level: Option<Level>,
        timeout: Duration,
    ) -> BoxFuture<'a, Reported<CellPage>> {
        Box::pin(async move {
            if let Err(reason) = selection.check() {
                return Reported::new(Err(Error::invalid_request(reason)), None);
            }
            let (level, timeout_micros, keyspace) = self.common(level, timeout);
            let ask = ClientCells { selection: Some(selection.clone()), level, timeout_micros, keyspace };
            self.execute(Box::new(ask), timeout).await.and_then(|page| {
                let cell = |row: stormglass_protocol::wire::KeyValue| {
                    Ok(Cell { address: Address::of_key(&row.key).map_err(|_| malformed())?, value: row.value })
                };
                let cells = page.cells.into_iter().map(cell).collect::<Result<_, Error>>()?;
                Ok(CellPage { cells, next: page.next, costs: page.costs })
            })
        })
    }
}
