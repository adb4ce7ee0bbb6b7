//! `stormglass cell`: timestamped cells in wide-column keyspaces.
//!
//! ```text
//!   cell put station-7 readings:temperature 21.4       ok VERSION
//!   cell get station-7 readings --latest 1             readings:temperature   2026-12-22T13:05:00.000000Z   21.4
//!   cell scan --prefix station- --column readings      the same, preceded by the row key
//! ```

use std::collections::BTreeMap;
use std::process::ExitCode;

use clap::{Args, Subcommand};
use serde_json::json;
use stormglass_client::Cell;
use stormglass_node::cells::{Address, Column, Resume, Rows, Selection};
use stormglass_node::limits::MAX_SCAN_ROWS;
use stormglass_node::outcome::ErrorCode;
use stormglass_node::wire::CellsCost;
use stormglass_node::world::NodeId;
use stormglass_server::parse::{
    CellFilter, column, column_of_cell, count, deletion, moment, narrowed, place, timestamp,
};
use stormglass_server::render::{cell_json, cells_cost_json, place_text, readable, time_text};

use super::keys::{warn, written};
use crate::arguments::Target;
use crate::connection::connect_checked;
use crate::error::{Failed, not_read};
use crate::output::{harmless, is_unread, print, say};
use crate::values::{row_text, typed_key};

/// Read and write cells of wide-column keyspaces.
#[derive(Debug, Subcommand)]
pub(crate) enum CellCommand {
    /// Write a timestamped value to a column of a row.
    Put(PutCell),
    /// Read the cells of a row, newest first within each column.
    Get(GetCells),
    /// Read the cells of a range of rows, in key order.
    Scan(ScanCells),
    /// Delete a row, a family, a column, or one cell.
    Delete(DeleteCells),
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass keyspace create metrics --kind wide --family readings:versions=100,age=7d\n  \
    stormglass cell put station-7 readings:temperature 21.4 --keyspace metrics\n  \
    stormglass cell put station-7 readings:temperature 20.9 --at 2026-12-22T12:00:00Z --keyspace metrics\n\n\
    A cell with the same row, column and timestamp is replaced. TIME is a timestamp (2026-12-22T14:00:00+02:00; UTC \
    without an offset), an age (5m means five minutes ago), microseconds since 1970, or a count since 1970 with its \
    unit (@1797940800s, @1797940800000ms).")]
pub(crate) struct PutCell {
    /// The row's key.
    #[arg(allow_negative_numbers = true)]
    row: String,
    /// FAMILY:QUALIFIER; the qualifier may be empty.
    #[arg(value_name = "COLUMN", value_parser = column_of_cell)]
    column: Column,
    /// The value: at most 4 MiB.
    #[arg(allow_hyphen_values = true)]
    value: String,
    /// The cell's timestamp [default: now, by this machine's clock].
    #[arg(long, value_name = "TIME", value_parser = timestamp)]
    at: Option<u64>,
    #[command(flatten)]
    target: Target,
}

/// Cell filters shared by `get` and `scan`.
#[derive(Debug, Args)]
struct Wanted {
    /// Only the newest N cells of each column.
    #[arg(long, value_name = "N", value_parser = count::<u32>)]
    latest: Option<u32>,
    /// Only cells at or after this time: a timestamp, an age such as 1h, or microseconds since 1970.
    #[arg(long, value_name = "TIME", value_parser = moment)]
    since: Option<u64>,
    /// Only cells before this time.
    #[arg(long, value_name = "TIME", value_parser = moment)]
    before: Option<u64>,
    /// Maximum number of cells. A reverse scan finishes the row at which it reaches this.
    #[arg(long, value_name = "N", default_value_t = 100, value_parser = count::<usize>)]
    limit: usize,
    /// Return all cells.
    #[arg(long, conflicts_with = "limit")]
    all: bool,
    /// Resume from the position printed by a read that reached its limit.
    #[arg(long, value_name = "PLACE", value_parser = place)]
    after: Option<Resume>,
    /// Show how many cells, blocks and bytes each replica read. So does --report.
    #[arg(long)]
    explain: bool,
}

impl Wanted {
    fn filter(&self, columns: Vec<Column>) -> CellFilter {
        let Self { latest, since, before, .. } = *self;
        CellFilter { columns, latest, since, before, reverse: false, after: self.after.clone() }
    }
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass cell get station-7 --keyspace metrics\n  \
    stormglass cell get station-7 readings:temperature --latest 3 --keyspace metrics\n  \
    stormglass cell get station-7 readings --since 1h --explain --keyspace metrics\n\n\
    Each line is one cell: column, time, value. Other families are not read.\n\n\
    Exit code 1: no cell matches.")]
pub(crate) struct GetCells {
    /// The row's key.
    #[arg(allow_negative_numbers = true)]
    row: String,
    /// FAMILY or FAMILY:QUALIFIER [default: all columns].
    #[arg(value_name = "COLUMN", value_parser = column)]
    columns: Vec<Column>,
    #[command(flatten)]
    wanted: Wanted,
    #[command(flatten)]
    target: Target,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass cell scan --prefix station- --column readings:temperature --latest 1 --keyspace metrics\n  \
    stormglass cell scan --from 2026-12-21 --until 2026-12-22 --keyspace events\n  \
    stormglass cell scan --reverse --limit 10 --keyspace events    # the last rows first\n\n\
    Each line is one cell: row, column, time, value. In a keyspace created with --split, a scan reads only the partitions \
    that overlap its range; otherwise every node scans its part of the range.")]
pub(crate) struct ScanCells {
    /// Start row, inclusive.
    #[arg(long, value_name = "ROW", default_value = "", allow_negative_numbers = true)]
    from: String,
    /// End row, exclusive; empty for no limit.
    #[arg(long, value_name = "ROW", default_value = "", allow_negative_numbers = true)]
    until: String,
    /// Only rows with this prefix.
    #[arg(long, value_name = "PREFIX", default_value = "", allow_negative_numbers = true)]
    prefix: String,
    /// FAMILY or FAMILY:QUALIFIER; can be repeated.
    #[arg(long = "column", value_name = "COLUMN", value_parser = column)]
    columns: Vec<Column>,
    /// Scan in descending row order.
    #[arg(long)]
    reverse: bool,
    #[command(flatten)]
    wanted: Wanted,
    #[command(flatten)]
    target: Target,
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    stormglass cell delete station-7 --keyspace metrics                          # the row\n  \
    stormglass cell delete station-7 readings --keyspace metrics                 # a family of it\n  \
    stormglass cell delete station-7 readings:temperature --keyspace metrics     # a column\n  \
    stormglass cell delete station-7 readings:temperature --at 2026-12-22T12:00:00Z --keyspace metrics\n\n\
    Cells written after the delete are kept, even if they have an older timestamp.")]
pub(crate) struct DeleteCells {
    /// The row's key.
    #[arg(allow_negative_numbers = true)]
    row: String,
    /// FAMILY or FAMILY:QUALIFIER [default: the whole row].
    #[arg(value_name = "COLUMN", value_parser = column)]
    column: Option<Column>,
    /// Delete only the cell with this timestamp.
    #[arg(long, value_name = "TIME", value_parser = timestamp, requires = "column")]
    at: Option<u64>,
    #[command(flatten)]
    target: Target,
}

pub(crate) async fn cell(command: CellCommand, json: bool) -> Result<ExitCode, Failed> {
    let target = match &command {
        CellCommand::Put(PutCell { target, .. }) | CellCommand::Get(GetCells { target, .. }) => target,
        CellCommand::Scan(ScanCells { target, .. }) | CellCommand::Delete(DeleteCells { target, .. }) => target,
    };
    if target.data.is_some() {
        return Err(Failed::new(
            ErrorCode::UnsupportedOperation,
            "cell commands need a running node and cannot be used with --data",
        ));
    }
    if target.keyspace.is_empty() {
        return Err(Failed::usage(
            "--keyspace is required; create a wide keyspace with `stormglass keyspace create --kind wide`",
        ));
    }
    match command {
        CellCommand::Put(put) => {
            let row = typed_key(&put.row, put.target.key_base64)?;
            let (client, keyspace) =
                connect_checked(&put.target, &|keyspace| keyspace.check_columns([&put.column]).map(drop)).await?;
            let Column { family, qualifier } = put.column;
            let now = client.timestamp();
            let qualifier = qualifier.unwrap_or_default();
            let timestamp = put.at.unwrap_or(now);
            let address = Address { row, family, qualifier, timestamp };
            let completed = client.put_cell(&address, put.value).level(put.target.consistency).detailed().await;
            if let Some(warning) = keyspace.expiry_warning(&address, now).filter(|_| completed.result.is_ok()) {
                warn(&warning, json);
            }
            written(completed, &address.row, &put.target, json)
        }
        CellCommand::Delete(delete) => {
            let row = typed_key(&delete.row, delete.target.key_base64)?;
            let deleted = deletion(row.clone(), delete.column.clone(), delete.at).map_err(Failed::usage)?;
            let (client, _) =
                connect_checked(&delete.target, &|keyspace| keyspace.check_columns(&delete.column).map(drop)).await?;
            let completed = client.delete_cells(&deleted).level(delete.target.consistency).detailed().await;
            written(completed, &row, &delete.target, json)
        }
        CellCommand::Get(get) => {
            let row = typed_key(&get.row, get.target.key_base64)?;
            let filter = get.wanted.filter(get.columns);
            let found = read(&Rows::One(row), filter, &get.wanted, &get.target, json).await?;
            if found == 0 && !json {
                return Err(Failed::negative(ErrorCode::NotFound, format!("no matching cells in row {}", get.row)));
            }
            Ok(if found == 0 { ExitCode::from(1) } else { ExitCode::SUCCESS })
        }
        CellCommand::Scan(scan) => {
            let typed = |text: &str| typed_key(text, scan.target.key_base64);
            let (from, until) = narrowed(typed(&scan.from)?, typed(&scan.until)?, &typed(&scan.prefix)?);
            let filter = CellFilter { reverse: scan.reverse, ..scan.wanted.filter(scan.columns) };
            read(&Rows::Between(from, until), filter, &scan.wanted, &scan.target, json).await?;
            Ok(ExitCode::SUCCESS)
        }
    }
}

/// Prints the selected cells and returns their count.
async fn read(rows: &Rows, filter: CellFilter, wanted: &Wanted, target: &Target, json: bool) -> Result<u64, Failed> {
    let selection = filter.selection(rows).map_err(Failed::usage)?;
    let is_scan = matches!(rows, Rows::Between(..));
    let (client, _) = connect_checked(target, &|keyspace| keyspace.check_columns(&filter.columns).map(drop)).await?;
    let mut left = if wanted.all { usize::MAX } else { wanted.limit };
    let mut count = 0;
    let mut next = filter.after;
    let mut costs = BTreeMap::new();
    loop {
        let limit = left.clamp(1, MAX_SCAN_ROWS) as u32;
        let page = Selection { limit, ..selection.clone() };
        let page = next.take().into_iter().fold(page, Selection::after);
        let page = client.cells(page).level(target.consistency).page().await.map_err(not_read)?;
        page.costs.iter().for_each(|cost| add(&mut costs, cost));
        for cell in &page.cells {
            print_cell(cell, is_scan, json);
            count += 1;
        }
        left = left.saturating_sub(page.cells.len());
        next = page.next;
        if next.is_none() || left == 0 || is_unread() {
            break;
        }
    }
    if let Some(place) = &next {
        let place = place_text(place);
        if json {
            say(&json!({ "more": true, "after": place }).to_string());
        } else {
            say(&format!("stormglass: limit reached, there may be more: continue with --after {place}, or use --all"));
        }
    }
    if wanted.explain || target.report {
        costs.values().for_each(|cost| tell(cost, json));
    }
    Ok(count)
}

fn add(costs: &mut BTreeMap<u32, CellsCost>, cost: &CellsCost) {
    costs.entry(cost.node).and_modify(|sum: &mut CellsCost| *sum = sum.and(*cost)).or_insert(*cost);
}

fn tell(cost: &CellsCost, json: bool) {
    if json {
        return say(&cells_cost_json(cost).to_string());
    }
    let CellsCost { node, looked_at, sent, skips, blocks, blocks_cached, bytes_read, tables } = cost;
    let node = NodeId(*node as u16);
    say(&format!(
        "{node} examined {looked_at} cells in {blocks} blocks of {tables} tables ({blocks_cached} blocks \
         cached, {bytes_read} bytes read from disk), with {skips} seeks, and returned {sent}"
    ));
}

fn print_cell(cell: &Cell, is_scan: bool, json: bool) {
    if json {
        return print(&cell_json(cell).to_string());
    }
    let Cell { address: Address { row, family, qualifier, timestamp }, value } = cell;
    let column = format!("{family}:{}\t{}", harmless(&readable(qualifier)), time_text(*timestamp));
    let row = if is_scan { row_text(row, b"") } else { String::new() };
    print(&format!("{row}{column}{}", row_text(b"", value)));
}
