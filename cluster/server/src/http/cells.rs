//! The cell API: `/v1/cells/KEYSPACE/ROW` is one row of a wide keyspace, and `/v1/cells/KEYSPACE` is all its rows.
//!
//! ```text
//!   GET     ?column=readings&latest=3&since=1h     200 {"cells": [{"family", "qualifier", "timestamp", "value"}, ...], "next", "costs"}
//!   PUT     ?column=readings:temperature&at=...    200 {"key", "version"}      the body is the value
//!   DELETE  ?column=readings                       200 the same                without a column the row
//!   GET     /v1/cells/KEYSPACE?from=a&reverse      200 cells of many rows
//! ```
//!
//! `column` accepts a comma-separated list.

use axum::body::Body;
use axum::extract::State;
use axum::http::{HeaderMap, Uri};
use axum::response::Response;
use bytes::Bytes;
use percent_encoding::percent_decode;
use serde_json::{Map, Value};
use stormglass_node::cells::{Address, Column, Deleted, Rows, Selection};
use stormglass_node::coordinator::Completed;
use stormglass_node::versioning::Stamp;
use stormglass_node::world::ClusterWorld;

use super::Shared;
use super::keys::{json, object_of_change, read_body};
use super::problem::Problem;
use super::query::Query;
use crate::parse::{column, column_of_cell, moment, narrowed, place};
use crate::render::{cell_json, cells_cost_json, place_text};

const PATH: &str = "/v1/cells/";

/// Query parameters accepted by reads.
const READ: [&str; 10] =
    ["column", "latest", "since", "before", "limit", "after", "from", "until", "prefix", "reverse"];

/// The keyspace and row of a path.
fn addressed(uri: &Uri, more: &[&str]) -> Result<(Query, Bytes), Problem> {
    let mut query = Query::of(uri, more)?;
    if !query.keyspace.is_empty() {
        return Err(Problem::bad_request(
            "the `keyspace` parameter is not allowed here: the keyspace is part of the path",
        ));
    }
    let rest = uri.path().strip_prefix(PATH).unwrap_or_default();
    let (keyspace, row) = rest.split_once('/').unwrap_or((rest, ""));
    let keyspace = percent_decode(keyspace.as_bytes()).decode_utf8();
    query.keyspace = keyspace.map_err(|_| Problem::bad_request("the keyspace name is not valid UTF-8"))?.into_owned();
    Ok((query, percent_decode(row.as_bytes()).collect::<Vec<u8>>().into()))
}

/// Parses an optional text parameter.
fn said<T>(query: &Query, name: &str, read: impl Fn(&str) -> Result<T, String>) -> Result<Option<T>, Problem> {
    let bytes = query.bytes(name);
    if bytes.is_empty() {
        return Ok(None);
    }
    let text = std::str::from_utf8(&bytes)
        .map_err(|_| Problem::bad_request(format!("parameter `{name}` is not valid UTF-8")))?;
    read(text).map(Some).map_err(Problem::bad_request)
}

pub(super) async fn get<W: ClusterWorld>(State(served): Shared<W>, uri: Uri) -> Result<Response, Problem> {
    let (query, row) = addressed(&uri, &READ)?;
    read(&served, &query, &Rows::One(row)).await
}

pub(super) async fn scan<W: ClusterWorld>(State(served): Shared<W>, uri: Uri) -> Result<Response, Problem> {
    let (query, _) = addressed(&uri, &READ)?;
    let (from, until) = narrowed(query.bytes("from"), query.bytes("until"), &query.bytes("prefix"));
    read(&served, &query, &Rows::Between(from, until)).await
}

async fn read<W: ClusterWorld>(served: &super::Served<W>, query: &Query, rows: &Rows) -> Result<Response, Problem> {
    let columns = |text: &str| text.split(',').map(column).collect::<Result<Vec<Column>, String>>();
    let columns = said(query, "column", columns)?.unwrap_or_default();
    let number = |name| query.number(name).map(|number| number.unwrap_or(0) as u32);
    let limit = query.number("limit")?.unwrap_or(100) as u32;
    let backwards = matches!(rows, Rows::Between(..)) && query.has("reverse");
    let selection = Selection {
        latest: number("latest")?,
        since: said(query, "since", moment)?.unwrap_or(0),
        before: said(query, "before", moment)?.unwrap_or(0),
        limit,
        backwards,
        ..Selection::of(rows, &columns)
    };
    let selection = said(query, "after", place)?.into_iter().fold(selection, Selection::after);
    let page = query.client(served).cells(&selection, query.level, query.timeout).await;
    let page = page.result.map_err(|failure| Problem::of_read(failure, None))?;
    let mut fields = Map::new();
    fields.insert("cells".to_string(), page.cells.iter().map(cell_json).collect());
    fields.insert("next".to_string(), page.next.as_ref().map(place_text).into());
    if query.wants_report {
        fields.insert("costs".to_string(), page.costs.iter().map(cells_cost_json).collect::<Value>());
    }
    Ok(json(fields))
}

pub(super) async fn put<W: ClusterWorld>(
    State(served): Shared<W>,
    uri: Uri,
    headers: HeaderMap,
    body: Body,
) -> Result<Response, Problem> {
    let (query, row) = addressed(&uri, &["column", "at"])?;
    let column = said(&query, "column", column_of_cell)?;
    let Column { family, qualifier } =
        column.ok_or_else(|| Problem::bad_request("missing parameter `column`: expected ?column=FAMILY:QUALIFIER"))?;
    let (value, _room) = read_body(&served, &headers, body, query.timeout).await?;
    let mut client = query.client(&served);
    let timestamp = said(&query, "at", moment)?.unwrap_or_else(|| client.timestamp());
    let address = Address { row: row.clone(), family, qualifier: qualifier.unwrap_or_default(), timestamp };
    changed(&query, &row, client.put_cell(&address, value, query.level, query.timeout).await)
}

pub(super) async fn delete<W: ClusterWorld>(State(served): Shared<W>, uri: Uri) -> Result<Response, Problem> {
    let (query, row) = addressed(&uri, &["column", "at"])?;
    let deleted = match (said(&query, "column", column)?, said(&query, "at", moment)?) {
        (None, None) => Deleted::Row(row.clone()),
        (Some(Column { family, qualifier: None }), None) => Deleted::Family(row.clone(), family),
        (Some(Column { family, qualifier: Some(qualifier) }), None) => Deleted::Column(row.clone(), family, qualifier),
        (Some(Column { family, qualifier: Some(qualifier) }), Some(timestamp)) => {
            Deleted::Cell(Address { row: row.clone(), family, qualifier, timestamp })
        }
        _ => return Err(Problem::bad_request("`at` needs a column: ?column=FAMILY:QUALIFIER")),
    };
    changed(&query, &row, query.client(&served).delete_cells(&deleted, query.level, query.timeout).await)
}

fn changed(query: &Query, row: &[u8], completed: Completed<Stamp>) -> Result<Response, Problem> {
    let Completed { result, report } = completed;
    let version = result.map_err(|failure| Problem::of(failure, report.as_ref()))?;
    Ok(json(object_of_change(row, version, report.filter(|_| query.wants_report))))
}
