//! The cell API: `/v1/cells/KEYSPACE/ROW` is one row of a wide keyspace, and `/v1/cells/KEYSPACE` is all its rows.
//!
//! A read names its columns by repeating `column`, or in one list. A qualifier may contain commas, so in a list they are sent as `%2C`.
//! Many clients also encode the separators, which is why an encoded comma before the name of a family is read both ways.

use axum::http::Method;
use serde_json::{Value, json};
use stormglass_client::{Detailed, Written};
use stormglass_node::cells::{Address, Column, Rows, Selection};

use super::endpoint::{Api, Endpoint, Media};
use super::input::{Input, decoded};
use super::keys::applied;
use super::parameters::{COMMON, IN_KEYSPACE, LIMIT, Parameter, RANGE, Shape};
use super::problem::Problem;
use super::response::{Reply, json, written};
use super::{Served, Shared, schemas};
use crate::admin::Description;
use crate::parse::{CellFilter, column, column_of_cell, count, deletion, moment, place, timestamp};
use crate::render::{cell_json, cells_cost_json, place_text, token_text};

const ROW: Parameter = Parameter::path("row", "The row's key, percent-encoded.");

const AT: Parameter = Parameter::query(
    "at",
    "The cell's timestamp: RFC 3339, an age such as `5m`, microseconds since 1970, or a count such as `@1797940800000ms`.",
);

const FILTERS: &[Parameter] = &[
    Parameter::query("column", "FAMILY or FAMILY:QUALIFIER. The default is all columns.").of(Shape::Texts),
    Parameter::query("latest", "Only this many of the newest cells of each column.").of(Shape::Count(u32::MAX)),
    Parameter::query("since", "Only cells at or after this time, written as for `at`."),
    Parameter::query("before", "Only cells before this time."),
    Parameter::query("after", "The previous page's `after`."),
    LIMIT,
];

pub(super) fn routes(api: &mut Api) {
    api.tag = "cells";
    let of_row = |method, name, summary| {
        Endpoint::new(method, "/v1/cells/{keyspace}/{*row}", name, summary).takes(&[IN_KEYSPACE, ROW]).takes(COMMON)
    };
    let (page, applied) = (|| [Media::json::<schemas::CellPage>()], || [Media::json::<schemas::Written>()]);
    api.add(of_row(Method::GET, "get_cells", "Read a row").takes(FILTERS).returns(200, "One page.", page()), get);
    api.add(
        of_row(Method::PUT, "put_cell", "Write a cell")
            .takes(&[
                Parameter::query("column", "The cell's column, as FAMILY:QUALIFIER.")
                    .of(Shape::Pattern("^[A-Za-z0-9_-]{1,64}:"))
                    .required(),
                AT,
            ])
            .body(Media::bytes())
            .returns(200, "Applied.", applied()),
        put,
    );
    api.add(
        of_row(Method::DELETE, "delete_cells", "Delete a row, a family, a column or a cell")
            .takes(&[
                Parameter::query("column", "FAMILY or FAMILY:QUALIFIER. Without it the whole row is deleted.")
                    .of(Shape::Pattern("^[A-Za-z0-9_-]{1,64}(:|$)")),
                AT,
            ])
            .returns(200, "Applied.", applied()),
        delete,
    );
    api.add(
        Endpoint::new(Method::GET, "/v1/cells/{keyspace}", "scan_cells", "Read a range of rows")
            .takes(&[IN_KEYSPACE, Parameter::query("reverse", "Return the last row first.").of(Shape::Switch)])
            .takes(RANGE)
            .takes(FILTERS)
            .takes(COMMON)
            .returns(200, "One page.", page()),
        scan,
    );
}

async fn get(served: Shared, input: Input) -> Reply {
    read(&served, &input, &Rows::One(input.parameters.bytes("row"))).await
}

async fn scan(served: Shared, input: Input) -> Reply {
    let (from, until) = input.parameters.range();
    read(&served, &input, &Rows::Between(from, until)).await
}

async fn read(served: &Served, input: &Input, rows: &Rows) -> Reply {
    let parameters = &input.parameters;
    let listed = parameters.encoded("column").flat_map(|list| list.split(',')).map(decoded);
    let listed: Vec<String> = listed.collect::<Result<_, _>>().map_err(invalid_column)?;
    let readings: Vec<_> =
        listed.iter().map(|text| Readings::of(text)).collect::<Result<_, _>>().map_err(invalid_column)?;
    let mut filter = CellFilter {
        columns: Vec::new(),
        latest: parameters.parsed("latest", count)?,
        since: parameters.parsed("since", moment)?,
        before: parameters.parsed("before", moment)?,
        reverse: parameters.switch("reverse")?,
        // An empty position is the start, so that a loop can pass it for the first page.
        after: parameters.parsed("after", |text| (!text.is_empty()).then(|| place(text)).transpose())?.flatten(),
    };
    let limit = parameters.page_size()? as u32;
    let certain = || readings.iter().flat_map(|readings| &readings.certain);
    let keyspace = served.checked_keyspace(input, |keyspace| keyspace.check_columns(certain()).map(drop)).await?;
    let is_alone = parameters.encoded("column").count() == 1 && readings.len() == 1;
    let possible = readings.iter().filter(|readings| is_alone && readings.is_list_in(&keyspace));
    filter.columns = certain().chain(possible.flat_map(|readings| &readings.as_list)).cloned().collect();
    let selection = Selection { limit, ..filter.selection(rows).map_err(Problem::bad_request)? };
    let selection = filter.after.into_iter().fold(selection, Selection::after);
    let page = input.client(served).cells(selection).level(input.level).page().await;
    let page = page.map_err(|failure| Problem::of_read(failure, None))?;
    let cells: Value = page.cells.iter().map(cell_json).collect();
    let after = page.next.as_ref().map(|next| token_text(&next.to_bytes()));
    let mut fields = json!({ "cells": cells, "next": page.next.as_ref().map(place_text), "after": after });
    if input.wants_report {
        fields["costs"] = page.costs.iter().map(cells_cost_json).collect();
    }
    Ok(json(fields))
}

/// The columns that a text with commas can mean.
struct Readings {
    /// The text as one column; or as a list, if it is no column.
    certain: Vec<Column>,
    /// Empty if the text is no list.
    as_list: Vec<Column>,
}

impl Readings {
    fn of(text: &str) -> Result<Self, String> {
        let as_list = text.split(',').map(column).collect::<Result<Vec<_>, _>>();
        match column(text) {
            Ok(one) => Ok(Self { certain: vec![one], as_list: as_list.unwrap_or_default() }),
            Err(_) => Ok(Self { certain: as_list?, as_list: Vec::new() }),
        }
    }

    fn is_list_in(&self, keyspace: &Description) -> bool {
        self.as_list.len() > 1 && keyspace.check_columns(&self.as_list).is_ok()
    }
}

async fn put(served: Shared, input: Input) -> Reply {
    let (column, at) = (input.parameters.parsed("column", column_of_cell)?, input.parameters.parsed("at", timestamp)?);
    let keyspace = keyspace_of_write(&served, &input, column.as_ref()).await?;
    let Column { family, qualifier } = column.expect("the endpoint requires a column");
    let client = input.client(&served);
    let (row, qualifier, now) = (input.parameters.bytes("row"), qualifier.unwrap_or_default(), client.timestamp());
    let address = Address { row, family, qualifier, timestamp: at.unwrap_or(now) };
    let completed = client.put_cell(&address, &input.body).level(input.level).detailed().await;
    changed(&input, completed, keyspace.expiry_warning(&address, now))
}

async fn delete(served: Shared, input: Input) -> Reply {
    let (column, at) = (input.parameters.parsed("column", column)?, input.parameters.parsed("at", timestamp)?);
    let deleted = deletion(input.parameters.bytes("row"), column.clone(), at).map_err(Problem::bad_request)?;
    keyspace_of_write(&served, &input, column.as_ref()).await?;
    changed(&input, input.client(&served).delete_cells(&deleted).level(input.level).detailed().await, None)
}

/// The keyspace of a write, which must have the column's family. What a read would take as a list is refused.
async fn keyspace_of_write(served: &Served, input: &Input, column: Option<&Column>) -> Result<Description, Problem> {
    let keyspace = served.checked_keyspace(input, |keyspace| keyspace.check_columns(column).map(drop)).await?;
    let listed = input.parameters.encoded("column").find(|encoded| encoded.contains(','));
    let readings = listed.and_then(|encoded| Readings::of(&decoded(encoded).ok()?).ok());
    if readings.is_some_and(|readings| readings.is_list_in(&keyspace)) {
        return Err(invalid_column("a write takes one column; send a comma in its qualifier as %2C".to_string()));
    }
    Ok(keyspace)
}

fn invalid_column(reason: String) -> Problem {
    Problem::bad_request(format!("parameter `column`: {reason}"))
}

fn changed(input: &Input, write: Detailed<Written>, warning: Option<String>) -> Reply {
    let (Written { version, .. }, report) = applied(write, input)?;
    Ok(json(written(&input.parameters.bytes("row"), version, report, warning.into_iter().collect())))
}
