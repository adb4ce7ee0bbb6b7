//! `stormglass cell`: timestamped cells in wide-column keyspaces.
//!
//! ```text
//!   cell put station-7 readings:temperature 21.4       ok VERSION
//!   cell get station-7 readings --latest 1             readings:temperature   2026-12-22T13:05:00.000000Z   21.4
//!   cell scan --prefix station- --column readings      the same, preceded by the row key
//! ```

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use clap::{Args, Subcommand, ValueEnum};
use serde_json::{Map, Value, json};
use stormglass_node::cells::{Address, Column, Deleted, Family, Layout, Resume, Rows, Selection, check_family_name};
use stormglass_node::client::Cell;
use stormglass_node::config::parse_duration;
use stormglass_node::limits::MAX_SCAN_ROWS;
use stormglass_node::metadata::Kind;
use stormglass_node::wire::CellsCost;
use stormglass_node::world::NodeId;

use crate::arguments::Target;
use crate::client_commands::{connect_to, written};
use crate::output::{Failed, harmless, is_unread, not_read, print, readable, say};
use crate::scan::narrowed;
use crate::values::{add_bytes, context, context_text, row_text, typed_key};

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
    A cell with the same row, column and timestamp is replaced. TIME is a timestamp (2026-12-22T12:00:00Z), an age (5m \
    means five minutes ago), or microseconds since 1970.")]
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
    #[arg(long, value_name = "TIME", value_parser = moment)]
    at: Option<u64>,
    #[command(flatten)]
    target: Target,
}

/// Cell filters shared by `get` and `scan`.
#[derive(Debug, Args)]
struct Wanted {
    /// Only the newest N cells of each column.
    #[arg(long, value_name = "N")]
    latest: Option<u32>,
    /// Only cells at or after this time: a timestamp, an age such as 1h, or microseconds since 1970.
    #[arg(long, value_name = "TIME", value_parser = moment)]
    since: Option<u64>,
    /// Only cells before this time.
    #[arg(long, value_name = "TIME", value_parser = moment)]
    before: Option<u64>,
    /// Maximum number of cells.
    #[arg(long, value_name = "N", default_value_t = 100)]
    limit: usize,
    /// Return all cells.
    #[arg(long, conflicts_with = "limit")]
    all: bool,
    /// Resume from the position printed by a read that reached its limit.
    #[arg(long, value_name = "PLACE", value_parser = place)]
    after: Option<Resume>,
    /// Show how many cells, blocks and bytes each replica read.
    #[arg(long)]
    explain: bool,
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
    #[arg(long, value_name = "TIME", value_parser = moment, requires = "column")]
    at: Option<u64>,
    #[command(flatten)]
    target: Target,
}

/// The keyspace kind, and the options for wide-column keyspaces.
#[derive(Debug, Args)]
pub(crate) struct OfWide {
    /// The data model [default: kv].
    #[arg(long, value_enum)]
    kind: Option<KindName>,
    /// A column family of a wide keyspace, with optional retention per column: readings, or readings:versions=3,age=7d. Can be repeated.
    #[arg(long = "family", value_name = "NAME[:versions=N,age=TIME]", value_parser = family)]
    families: Vec<(String, Family)>,
    /// Partition by row range, with a split at this row key. Can be repeated; cannot be changed after creation. Sequential row keys then
    /// all go to one partition, which `stormglass hot` shows.
    #[arg(long = "split", value_name = "ROW")]
    splits: Vec<String>,
}

/// The values of `--kind`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum KindName {
    /// Arbitrary bytes.
    Kv,
    /// JSON documents, which can be validated, patched and indexed. Defaults to `--conflict linearizable`.
    Document,
    /// Timestamped cells in rows and column families; see `stormglass cell`.
    Wide,
}

impl OfWide {
    /// The kind of a new keyspace; `None` for plain key-value.
    pub(crate) fn kind(&self) -> Result<Option<Kind>, Failed> {
        let Self { kind, splits, .. } = self;
        if *kind == Some(KindName::Wide) {
            let mut splits = splits.clone();
            splits.sort();
            return Ok(Some(Kind::Wide(Layout { families: self.families(), splits })));
        }
        if !self.families.is_empty() || !splits.is_empty() {
            return Err(Failed::usage("only a wide keyspace has families and split points: add --kind wide"));
        }
        Ok((*kind == Some(KindName::Document)).then_some(Kind::Document))
    }

    /// Refuses a kind or split points that differ from those of an existing keyspace.
    pub(crate) fn require_same(&self, existing: &Kind) -> Result<(), Failed> {
        let (kind, splits) = match existing {
            Kind::Wide(layout) => (KindName::Wide, &layout.splits[..]),
            Kind::Document => (KindName::Document, &[][..]),
            _ => (KindName::Kv, &[][..]),
        };
        let mut given = self.splits.clone();
        given.sort();
        if self.kind.is_some_and(|given| given != kind) || !(given.is_empty() || given == splits) {
            return Err(Failed::usage(
                "the kind and split points of a keyspace cannot be changed; create a new keyspace",
            ));
        }
        Ok(())
    }

    /// The column families and their retention rules.
    pub(crate) fn families(&self) -> BTreeMap<String, Family> {
        self.families.iter().cloned().collect()
    }
}

fn family(text: &str) -> Result<(String, Family), String> {
    let (name, keeps) = text.split_once(':').unwrap_or((text, ""));
    check_family_name(name).map_err(|error| error.to_string())?;
    let mut family = Family::default();
    for rule in keeps.split(',').filter(|rule| !rule.is_empty()) {
        match rule.split_once('=') {
            Some(("versions", count)) => {
                family.versions = Some(count.parse().map_err(|_| format!("`{count}` is no number of versions"))?);
            }
            Some(("age", age)) => {
                family.age_micros = Some(u64::try_from(parse_duration(age)?.as_micros()).unwrap_or(u64::MAX));
            }
            _ => return Err(format!("`{rule}` says nothing of what is kept: write versions=3 or age=7d")),
        }
    }
    Ok((name.to_string(), family))
}

/// FAMILY or FAMILY:QUALIFIER.
pub(crate) fn column(text: &str) -> Result<Column, String> {
    let (family, qualifier) = match text.split_once(':') {
        Some((family, qualifier)) => (family, Some(Bytes::from(qualifier.to_string()))),
        None => (text, None),
    };
    check_family_name(family).map_err(|error| error.to_string())?;
    Ok(Column { family: family.to_string(), qualifier })
}

/// Parses the column of a single cell, which needs a qualifier.
pub(crate) fn column_of_cell(text: &str) -> Result<Column, String> {
    column(text).and_then(|column| match column.qualifier {
        Some(_) => Ok(column),
        None => Err(format!("`{text}` is a family: write {text}:QUALIFIER, or {text}: for an empty one")),
    })
}

/// Parses microseconds since 1970, an RFC 3339 timestamp or an age into microseconds since 1970.
pub(crate) fn moment(text: &str) -> Result<u64, String> {
    if let Ok(micros) = text.parse() {
        return Ok(micros);
    }
    let since_1970 = |time: SystemTime| time.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
    let time = match parse_duration(text) {
        Ok(age) => since_1970(SystemTime::now()).saturating_sub(age),
        Err(_) => since_1970(humantime::parse_rfc3339_weak(text).map_err(|_| {
            format!("`{text}` is no time: write 2026-12-22T12:00:00Z, an age such as 5m, or microseconds since 1970")
        })?),
    };
    Ok(time.as_micros() as u64)
}

pub(crate) fn place(text: &str) -> Result<Resume, String> {
    let place = context(text).ok().and_then(|bytes| Resume::of_bytes(&bytes));
    place.ok_or_else(|| format!("`{text}` is no place at which a read has ended"))
}

/// Encodes the position of the next page for `--after`.
pub(crate) fn place_text(place: &Resume) -> String {
    context_text(&place.to_bytes())
}

fn time_text(micros: u64) -> String {
    // humantime cannot format dates after the year 9999.
    let time = SystemTime::UNIX_EPOCH.checked_add(Duration::from_micros(micros));
    match time.filter(|_| micros < 253_402_300_800_000_000) {
        Some(time) => humantime::format_rfc3339_micros(time).to_string(),
        None => micros.to_string(),
    }
}

pub(crate) async fn cell(command: CellCommand, json: bool) -> Result<ExitCode, Failed> {
    let target = match &command {
        CellCommand::Put(PutCell { target, .. }) | CellCommand::Get(GetCells { target, .. }) => target,
        CellCommand::Scan(ScanCells { target, .. }) | CellCommand::Delete(DeleteCells { target, .. }) => target,
    };
    if target.data.is_some() {
        return Err(Failed::usage("cells are kept by a cluster: leave --data out"));
    }
    if target.keyspace.is_empty() {
        return Err(Failed::usage(
            "name a wide keyspace with --keyspace; `stormglass keyspace create --kind wide` makes one",
        ));
    }
    match command {
        CellCommand::Put(put) => {
            let (row, Column { family, qualifier }) = (typed_key(&put.row, put.target.key_base64)?, put.column);
            let mut client = connect_to(&put.target).await?;
            let timestamp = put.at.unwrap_or_else(|| client.timestamp());
            let address = Address { row, family, qualifier: qualifier.unwrap_or_default(), timestamp };
            let level = put.target.consistency;
            let completed = client.put_cell(&address, Bytes::from(put.value), level, put.target.timeout).await;
            written(completed, &address.row, &put.target, json)
        }
        CellCommand::Delete(delete) => {
            let row = typed_key(&delete.row, delete.target.key_base64)?;
            let deleted = match (delete.column, delete.at) {
                (None, _) => Deleted::Row(row.clone()),
                (Some(Column { family, qualifier: None }), None) => Deleted::Family(row.clone(), family),
                (Some(Column { family, qualifier: Some(qualifier) }), None) => {
                    Deleted::Column(row.clone(), family, qualifier)
                }
                (Some(Column { family, qualifier }), Some(timestamp)) => {
                    let qualifier = qualifier.ok_or_else(|| Failed::usage("--at needs a column: FAMILY:QUALIFIER"))?;
                    Deleted::Cell(Address { row: row.clone(), family, qualifier, timestamp })
                }
            };
            let mut client = connect_to(&delete.target).await?;
            let completed = client.delete_cells(&deleted, delete.target.consistency, delete.target.timeout).await;
            written(completed, &row, &delete.target, json)
        }
        CellCommand::Get(get) => {
            let row = typed_key(&get.row, get.target.key_base64)?;
            let selection = Selection::of(&Rows::One(row), &get.columns);
            let found = read(selection, &get.wanted, &get.target, false, json).await?;
            if found == 0 && !json {
                return Err(Failed::check(format!("{} has no such cells", get.row)));
            }
            Ok(if found == 0 { ExitCode::from(1) } else { ExitCode::SUCCESS })
        }
        CellCommand::Scan(scan) => {
            let typed = |text: &str| typed_key(text, scan.target.key_base64);
            let (from, until) = narrowed(typed(&scan.from)?, typed(&scan.until)?, &typed(&scan.prefix)?);
            let selection = Selection::of(&Rows::Between(from, until), &scan.columns);
            let selection = Selection { backwards: scan.reverse, ..selection };
            read(selection, &scan.wanted, &scan.target, true, json).await?;
            Ok(ExitCode::SUCCESS)
        }
    }
}

/// Prints the selected cells and returns their count.
async fn read(
    selection: Selection,
    wanted: &Wanted,
    target: &Target,
    is_scan: bool,
    json: bool,
) -> Result<u64, Failed> {
    let Wanted { latest, since, before, limit, all, after, explain } = wanted;
    let (latest, since, before) = (latest.unwrap_or(0), since.unwrap_or(0), before.unwrap_or(0));
    let selection = Selection { latest, since, before, ..selection };
    let (mut left, mut count) = (if *all { usize::MAX } else { *limit }, 0);
    let (mut client, mut next, mut costs) = (connect_to(target).await?, after.clone(), BTreeMap::new());
    loop {
        let limit = left.clamp(1, MAX_SCAN_ROWS) as u32;
        let page = Selection { limit, ..selection.clone() };
        let page = next.take().into_iter().fold(page, Selection::after);
        let page = client.cells(&page, target.consistency, target.timeout).await.result.map_err(not_read)?;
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
            say(&format!(
                "stormglass: the limit was reached and there may be more: --after {place} goes on, --all lists everything"
            ));
        }
    }
    if *explain {
        costs.values().for_each(|cost| tell(cost, json));
    }
    Ok(count)
}

fn add(costs: &mut BTreeMap<u32, CellsCost>, cost: &CellsCost) {
    costs.entry(cost.node).and_modify(|sum: &mut CellsCost| *sum = sum.and(*cost)).or_insert(*cost);
}

fn tell(cost: &CellsCost, json: bool) {
    if json {
        return say(&cost_json(cost).to_string());
    }
    let CellsCost { node, looked_at, sent, skips, blocks, blocks_cached, bytes_read, tables } = cost;
    let node = NodeId(*node as u16);
    say(&format!(
        "{node} looked at {looked_at} cells in {blocks} blocks of {tables} tables ({blocks_cached} blocks were in its cache, {bytes_read} bytes came \
         from files), went on elsewhere {skips} times, and sent {sent}"
    ));
}

/// A replica's read cost as JSON.
pub(crate) fn cost_json(cost: &CellsCost) -> Value {
    json!({
        "node": NodeId(cost.node as u16).to_string(), "looked_at": cost.looked_at, "sent": cost.sent, "skips": cost.skips,
        "blocks": cost.blocks, "blocks_cached": cost.blocks_cached, "bytes_read": cost.bytes_read, "tables": cost.tables,
    })
}

/// A cell as JSON.
pub(crate) fn cell_json(cell: &Cell) -> Value {
    let Cell { address: Address { row, family, qualifier, timestamp }, value } = cell;
    let mut fields = Map::new();
    add_bytes(&mut fields, "row", row);
    fields.insert("family".to_string(), family.clone().into());
    add_bytes(&mut fields, "qualifier", qualifier);
    fields.insert("timestamp".to_string(), (*timestamp).into());
    fields.insert("time".to_string(), time_text(*timestamp).into());
    add_bytes(&mut fields, "value", value);
    Value::Object(fields)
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_family_says_what_it_keeps() {
        let kept = |text: &str| family(text).unwrap().1;
        assert_eq!(kept("f"), Family::default());
        assert_eq!(kept("f:versions=3,age=2s"), Family { versions: Some(3), age_micros: Some(2_000_000) });
        for wrong in ["", "a b", "f:versions", "f:versions=x", "f:age=soon", "f:size=3"] {
            assert!(family(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn a_moment_is_a_number_a_date_or_an_age() {
        assert_eq!(moment("17"), Ok(17));
        assert_eq!(moment("1970-01-01T00:00:02Z"), Ok(2_000_000));
        assert!(moment("1h").unwrap() > moment("2h").unwrap());
        assert!(moment("soon").is_err());
        assert_eq!(time_text(2_000_000), "1970-01-01T00:00:02.000000Z");
        assert_eq!(time_text(u64::MAX), u64::MAX.to_string());
    }
}
