//! Query and Scan.
//!
//! ```text
//!   a range of positions ─▶ pages of the store ─▶ up to `Limit` items or 1 MiB ─▶ the filter ─▶ the projection
//! ```

use std::collections::VecDeque;
use std::sync::Arc;

use serde_json::Value as Json;
use stormglass_node::limits::MAX_SCAN_ROWS;
use stormglass_node::tables::index_name;

use super::get::require_attributes;
use super::schema::in_java_order;
use super::{Call, object};
use crate::capacity::Capacity;
use crate::error::{Error, Result};
use crate::expression::{Condition, KeyCondition, Path, Projection, Scope, legacy};
use crate::request::{Constraints, Members};
use crate::store::Range;
use crate::table::{Bounds, Table, View};
use crate::value::{self, Dialect, Item, decode, item_json, read_key};

const PAGE_BYTES: usize = 1 << 20;
const SEGMENTS_MAX: i64 = 1_000_000;
const SELECTIONS: [&str; 4] = ["SPECIFIC_ATTRIBUTES", "COUNT", "ALL_ATTRIBUTES", "ALL_PROJECTED_ATTRIBUTES"];

/// What a query, a scan and a SELECT have in common.
#[derive(Default)]
pub(super) struct Search<'r> {
    pub(super) index: Option<&'r str>,
    pub(super) select: Option<&'r str>,
    pub(super) limit: usize,
    pub(super) is_consistent: bool,
    pub(super) is_descending: bool,
    pub(super) start: Option<Item>,
    pub(super) filter: Option<Condition>,
    pub(super) projection: Option<Projection>,
    /// In an index, the table's keys that it reads.
    pub(super) keys: Option<Bounds>,
}

/// Checks the constraints of the API model, and returns the table's name.
fn constrain<'r>(request: Members<'r>, is_scan: bool) -> Result<(&'r str, Capacity)> {
    let mut constraints = Constraints::default();
    let bounded = [("Limit", 1..=i64::MAX), ("Segment", 0..=SEGMENTS_MAX - 1), ("TotalSegments", 1..=SEGMENTS_MAX)];
    for (member, range) in bounded.into_iter().take(if is_scan { 3 } else { 1 }) {
        if let Some(rule) = request.integer(member)?.and_then(|value| Constraints::bound("value", value, range)) {
            constraints.violate_unquoted(member, rule);
        }
    }
    if request.table_name()? != Some("") {
        constraints.finish()?;
    }
    let name = constraints.item_table(request)?;
    let capacity = Capacity::asked(request, &mut constraints)?;
    for (member, path) in
        [("KeyConditions", "keyConditions"), ("QueryFilter", "queryFilter"), ("ScanFilter", "scanFilter")]
    {
        legacy::require_operators(request, member, path, &mut constraints)?;
    }
    require_attributes(request, &mut constraints)?;
    constraints.finish()?;
    constraints.one_of("select", request.text("Select")?, &SELECTIONS);
    constraints.finish().map(|()| (name, capacity))
}

/// `Select` must fit the projection and the index.
fn check_select(request: Members<'_>) -> Result<()> {
    let projection = ["AttributesToGet", "ProjectionExpression"].into_iter().find(|member| request.has(member));
    let problem = match (request.text("Select")?, projection) {
        (Some("SPECIFIC_ATTRIBUTES"), None) => {
            "Must specify the AttributesToGet or ProjectionExpression when choosing to get SPECIFIC_ATTRIBUTES"
                .to_string()
        }
        (Some("ALL_PROJECTED_ATTRIBUTES"), None) if !request.has("IndexName") => {
            "ALL_PROJECTED_ATTRIBUTES can be used only when Querying using an IndexName".to_string()
        }
        (None | Some("SPECIFIC_ATTRIBUTES"), _) | (_, None) => return Ok(()),
        (Some("COUNT"), Some(member)) => format!("Cannot specify the {member} when choosing to get only the Count"),
        (Some(select), Some(member)) => format!("Cannot specify the {member} when choosing to get {select}"),
    };
    Err(Error::constraints(&[problem]))
}

fn read_start(key: Members<'_>) -> Result<Item> {
    read_key(key, Dialect::Single).map_err(|error| {
        if error.message.starts_with("Supplied AttributeValue") {
            Error::invalid(format!("The provided starting key is invalid: {}", error.message))
        } else {
            error
        }
    })
}

impl<'r> Search<'r> {
    fn read(request: Members<'r>, scope: &mut Scope<'_>, legacy_filter: Option<Condition>) -> Result<Self> {
        let start = request.object("ExclusiveStartKey")?.map(read_start).transpose()?;
        let filter = scope.condition("FilterExpression")?.or(legacy_filter);
        check_select(request)?;
        Ok(Self {
            index: request.text("IndexName")?,
            select: request.text("Select")?,
            limit: request.integer("Limit")?.map_or(usize::MAX, |limit| limit as usize),
            is_consistent: request.flag("ConsistentRead")?.unwrap_or(false),
            is_descending: false,
            start,
            filter,
            projection: scope.projection()?,
            keys: None,
        })
    }

    pub(super) async fn table(&self, call: Call<'_>, name: &str) -> Result<Arc<Table>> {
        let table = call.table(name).await?;
        if self.index.is_none_or(|name| table.description.indexes.iter().any(|index| index.name == name)) {
            return Ok(table);
        }
        // The index may be new.
        call.store.catch_up().await?;
        call.table(name).await
    }

    pub(super) fn view<'t>(&self, table: &'t Table) -> Result<View<'t>> {
        let Some(name) = self.index else { return Ok(View { table, index: None }) };
        let index = table.description.indexes.iter().find(|index| index.name == name);
        if self.is_consistent && index.is_none_or(|index| !index.is_local) {
            return Err(Error::invalid("Consistent reads are not supported on global secondary indexes"));
        }
        let index =
            index.ok_or_else(|| Error::invalid(format!("The table does not have the specified index: {name}")))?;
        Ok(View { table, index: Some(index) })
    }

    fn filtered_paths(&self) -> Vec<&Path> {
        self.filter.as_ref().map(Condition::paths).unwrap_or_default()
    }

    fn check_scalar_keys(&self, view: View<'_>) -> Result<()> {
        for Path { attribute, .. } in self.filtered_paths().into_iter().filter(|path| !path.steps.is_empty()) {
            let kind = if view.table.description.key.has(attribute) { "Key" } else { "IndexKey" };
            if kind == "Key" || view.key().has(attribute) {
                return Err(Error::invalid(format!(
                    "Key attributes must be scalars; list random access '[]' and map lookup '.' are not allowed: {kind}: {attribute}"
                )));
            }
        }
        Ok(())
    }

    /// A global index cannot fetch attributes from its table.
    fn check_projected(&self, view: View<'_>) -> Result<()> {
        let Some(index) = view.index.filter(|index| !index.is_local) else { return Ok(()) };
        if self.select == Some("ALL_ATTRIBUTES") && index.included.is_some() {
            return Err(Error::parameter(format!(
                "Select type ALL_ATTRIBUTES is not supported for global secondary index {} because its projection type is not ALL",
                index.name
            )));
        }
        let wanted = self.projection.iter().flat_map(Projection::paths).map(|path| path.attribute.as_str());
        match in_java_order(wanted.filter(|name| !view.table.is_projected(index, name)), 16) {
            missing if missing.is_empty() => Ok(()),
            missing => {
                Err(Error::parameter(format!("Global secondary index {} does not project [{missing}]", index.name)))
            }
        }
    }

    /// Whether it reads a local index, and needs attributes that only the table has.
    fn fetches(&self, view: View<'_>) -> bool {
        let Some(index) = view.index.filter(|index| index.is_local && index.included.is_some()) else { return false };
        let mut paths = self.projection.iter().flat_map(Projection::paths).chain(self.filtered_paths());
        self.select == Some("ALL_ATTRIBUTES") || paths.any(|path| !view.table.is_projected(index, &path.attribute))
    }

    async fn run(&self, call: Call<'_>, view: View<'_>, bounds: Bounds, mut capacity: Capacity) -> Result<Json> {
        let found = self.collect(call, view, vec![bounds], &mut capacity).await?;
        Ok(object([
            ("Count", Some(found.count.into())),
            ("ScannedCount", Some(found.scanned.into())),
            ("Items", (self.select != Some("COUNT")).then(|| found.items.iter().map(item_json).collect())),
            ("LastEvaluatedKey", found.last_key.as_ref().map(item_json)),
            ("ConsumedCapacity", capacity.of_one()),
        ]))
    }

    /// Reads one response from these ranges, in their order.
    pub(super) async fn collect(
        &self,
        call: Call<'_>,
        view: View<'_>,
        ranges: Vec<Bounds>,
        capacity: &mut Capacity,
    ) -> Result<Found> {
        let mut ranges = VecDeque::from(ranges);
        self.check_projected(view)?;
        let mut found = Found { fetches: self.fetches(view), ..Found::default() };
        let mut last = None;
        // Deleted items fill pages too, so a small limit would need a request for every few of them.
        let mut page_rows_min = 1;
        let is_cut = 'pages: loop {
            ranges.retain(|bounds| !bounds.is_empty());
            let Some(bounds) = ranges.front_mut() else { break false };
            let range = Range {
                table: &view.table.name,
                index: view.index.map(|index| index.key.attributes().cloned().collect()),
                from: bounds.from.clone(),
                until: bounds.until.clone(),
                keys: self.keys.clone().map(|keys| (keys.from, keys.until)),
                is_descending: self.is_descending,
                limit: (self.limit - found.scanned).clamp(page_rows_min, MAX_SCAN_ROWS),
                is_consistent: self.is_consistent,
            };
            let page = match call.store.page(&range).await {
                Ok(page) => page,
                Err(error) if error.is_transient() && last.is_some() => break true,
                Err(error) => return Err(explain(call, view, &range, error).await),
            };
            if page.rows.is_empty() && page.next.is_some() {
                page_rows_min = (4 * range.limit).min(MAX_SCAN_ROWS);
            }
            for (_, stored, _) in page.rows {
                let item = last.insert(decode(&stored)?);
                if view.index.is_none_or(|index| index.key.covers(item)) {
                    found.add(self, view, item);
                }
                if found.scanned == self.limit || found.bytes.max(found.fetched_bytes) >= PAGE_BYTES {
                    break 'pages true;
                }
            }
            match page.next {
                None => drop(ranges.pop_front()),
                Some(_) if last.is_some() && call.store.is_late() => break true,
                Some(next) if self.is_descending => bounds.until = next,
                Some(next) => bounds.from = next,
            }
        };
        capacity.read(view.table, view.index, found.bytes, self.is_consistent);
        if found.fetches {
            capacity.read(view.table, None, found.fetched_bytes, self.is_consistent);
        }
        Ok(Found { last_key: last.filter(|_| is_cut).map(|last| view.place_of(last)), ..found })
    }
}

/// The items of a response so far.
#[derive(Default)]
pub(super) struct Found {
    fetches: bool,
    pub(super) items: Vec<Item>,
    /// Where the next response continues.
    pub(super) last_key: Option<Item>,
    count: usize,
    scanned: usize,
    bytes: usize,
    fetched_bytes: usize,
}

impl Found {
    fn add(&mut self, search: &Search<'_>, view: View<'_>, item: &Item) {
        let projected =
            view.index.filter(|index| index.included.is_some()).map(|index| view.table.project(index, item));
        let projected = projected.as_ref().unwrap_or(item);
        self.scanned += 1;
        self.bytes += value::size(projected);
        self.fetched_bytes += if self.fetches { value::size(item) } else { 0 };
        let visible = if self.fetches { item } else { projected };
        if search.filter.as_ref().is_none_or(|filter| filter.holds(visible)) {
            self.count += 1;
            match (search.select, &search.projection) {
                (Some("COUNT"), _) => {}
                (_, Some(projection)) => self.items.push(projection.apply(visible)),
                (Some("ALL_ATTRIBUTES"), None) => self.items.push(visible.clone()),
                _ => self.items.push(projected.clone()),
            }
        }
    }
}

/// The error for a page that could not be read.
async fn explain(call: Call<'_>, view: View<'_>, range: &Range<'_>, error: Error) -> Error {
    if let Some((index, key)) =
        view.index.zip(range.index.as_ref()).filter(|_| view.is_global() && error.is_transient())
        && call.store.unbuilt_indexes(range.table).await.is_ok_and(|unbuilt| unbuilt.contains(&index_name(key)))
    {
        return Error::invalid(format!("Cannot read from backfilling global secondary index: {}", index.name));
    }
    error
}

pub(super) async fn query(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let (name, capacity) = constrain(request, false)?;
    let legacy = ["AttributesToGet", "QueryFilter", "ConditionalOperator", "KeyConditions"];
    let expressions = ["ProjectionExpression", "FilterExpression", "KeyConditionExpression"];
    let mut scope = Scope::new(request, &legacy, &expressions, Dialect::Single)?;
    let is_descending = request.flag("ScanIndexForward")? == Some(false);
    let condition = scope.condition("KeyConditionExpression")?;
    let legacy_filter = legacy::filter(request, "QueryFilter")?;
    let legacy_condition = legacy::tests(request, "KeyConditions")?;
    let mut search = Search { is_descending, ..Search::read(request, &mut scope, legacy_filter)? };
    let condition = match condition {
        Some(condition) => KeyCondition::of_expression(condition),
        None => KeyCondition::of_legacy(legacy_condition),
    }?;
    if condition.0.is_empty() {
        return Err(Error::invalid(
            "Either the KeyConditions or KeyConditionExpression parameter must be specified in the request.",
        ));
    }
    scope.finish()?;
    let table = search.table(call, name).await?;
    let view = search.view(&table)?;
    let position = search.start.as_ref().map(|start| view.position(start)).transpose()?;
    let mut bounds = view.bounds(&condition)?;
    search.keys = view.local_keys(&condition);
    if let Some((start, position)) = search.start.as_ref().zip(position) {
        view.check_start(start, &condition)?;
        bounds.pass(position, is_descending);
    }
    let filtered = search.filtered_paths().into_iter().map(|path| &path.attribute);
    if let Some(attribute) = filtered.filter(|attribute| view.key().has(attribute)).min() {
        let filter = if request.has("QueryFilter") { "QueryFilter" } else { "Filter Expression" };
        return Err(Error::invalid(format!(
            "{filter} can only contain non-primary key attributes: Primary key attribute: {attribute}"
        )));
    }
    search.check_scalar_keys(view)?;
    search.run(call, view, bounds, capacity).await
}

pub(super) async fn scan(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let (name, capacity) = constrain(request, true)?;
    let legacy = ["AttributesToGet", "ScanFilter", "ConditionalOperator"];
    let mut scope = Scope::new(request, &legacy, &["ProjectionExpression", "FilterExpression"], Dialect::Single)?;
    let mut search = Search::read(request, &mut scope, legacy::filter(request, "ScanFilter")?)?;
    let segment = match (request.integer("Segment")?, request.integer("TotalSegments")?) {
        (None, None) => Ok(None),
        (Some(segment), Some(total)) if segment < total => Ok(Some((segment as u64, total as u64))),
        (Some(_), Some(_)) => Err("The Segment parameter is zero-based and must be less than parameter TotalSegments"),
        (Some(_), None) => Err("The TotalSegments parameter is required but was not present in the request when Segment parameter is present"),
        (None, Some(_)) => Err("The Segment parameter is required but was not present in the request when parameter TotalSegments is present"),
    }
    .map_err(Error::invalid)?;
    scope.finish()?;
    let table = search.table(call, name).await?;
    let view = search.view(&table)?;
    let keys = segment.map(|(segment, total)| View::segment(segment, total));
    let mut bounds = Bounds::default();
    match view.index {
        None => bounds = keys.unwrap_or_default(),
        Some(_) => search.keys = keys,
    }
    if let Some(start) = &search.start {
        view.check_types(start)?;
        bounds.pass(view.position(start)?, false);
        if let Some((segment, total)) =
            segment.filter(|&(segment, total)| view.index.is_none() && view.segment_of(start, total) != segment)
        {
            return Err(Error::invalid(format!(
                "The provided starting key is invalid: Invalid ExclusiveStartKey. Please use ExclusiveStartKey with correct Segment. \
                 TotalSegments: {total} Segment: {segment}"
            )));
        }
    }
    search.check_scalar_keys(view)?;
    search.run(call, view, bounds, capacity).await
}
