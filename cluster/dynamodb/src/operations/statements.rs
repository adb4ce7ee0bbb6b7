//! ExecuteStatement, BatchExecuteStatement and ExecuteTransaction. A statement runs as the operation on the right, and needs its grants.
//!
//! ```text
//!   SELECT   GetItem, Query or Scan               UPDATE   UpdateItem, if the item exists and matches
//!   INSERT   PutItem, if there is no item         DELETE   DeleteItem, if the item matches or is absent
//!   EXISTS   ConditionCheck
//! ```

use std::collections::BTreeSet;
use std::sync::Arc;

use futures_util::future::join_all;
use serde_json::{Value as Json, json};

use super::mutation::{Draft, Images, Mutation, Verb, wanted_image};
use super::transact::{read_together, read_token, write_together};
use super::write::check_on_failure;
use super::{Call, object, select};
use crate::capacity::Capacity;
use crate::error::{Error, ErrorKind, Result};
use crate::expression::{Condition, Path};
use crate::partiql::{Kind, Statement, parse, plan};
use crate::request::{self, Constraints, Members};
use crate::store::Address;
use crate::table::Table;
use crate::value::{self, Dialect, Item, Problem, item_json, read_value};

const STATEMENT_LENGTH_MAX: i64 = 8_192;
const TOKEN_LENGTH_MAX: i64 = 32_768;
const BATCH_MAX: i64 = 25;
const TRANSACTION_MAX: i64 = 100;

fn constrain(entry: Members<'_>, prefix: &str, constraints: &mut Constraints) -> Result<()> {
    let path = format!("{prefix}statement");
    if let Some(text) = constraints.required(&path, entry.text("Statement")?) {
        constraints.length(&path, format_args!("{text:.100}"), text.chars().count(), 1..=STATEMENT_LENGTH_MAX);
    }
    if let Some(parameters) = entry.get("Parameters") {
        constraints.length(&format!("{prefix}parameters"), "[]", request::list(parameters)?.len(), 1..=i64::MAX);
    }
    entry.flag("ConsistentRead")?;
    check_on_failure(entry, prefix, constraints)
}

fn constrain_all<'r>(
    entries: Option<Vec<Members<'r>>>,
    path: &str,
    most: i64,
    constraints: &mut Constraints,
) -> Result<Vec<Members<'r>>> {
    let Some(entries) = constraints.required(path, entries) else { return Ok(Vec::new()) };
    let shown = if entries.is_empty() { "[]".to_string() } else { format!("[{} statements]", entries.len()) };
    constraints.length(path, shown, entries.len(), 1..=most);
    for (place, entry) in (1..=most).zip(&entries) {
        constrain(*entry, &format!("{path}.{place}.member."), constraints)?;
    }
    Ok(entries)
}

fn read(entry: Members<'_>) -> Result<Statement> {
    let parameters = entry.get("Parameters").map(request::list).transpose()?.unwrap_or_default();
    let parameters = parameters.iter().map(|json| read_value(json, Dialect::Single).map_err(Problem::error));
    parse(entry.text("Statement")?.unwrap_or_default(), parameters.collect::<Result<_>>()?)
}

fn read_outside_transaction(entry: Members<'_>) -> Result<Statement> {
    let statement = read(entry)?;
    if matches!(statement.kind, Kind::Exists) {
        return Err(Error::invalid("EXISTS can only be used in ExecuteTransaction write requests."));
    }
    Ok(statement)
}

/// The key of a SELECT that must name one item.
fn selected_key(statement: &Statement, table: &Table, operation: &str) -> Result<Item> {
    plan::key(statement, table).ok_or_else(|| {
        Error::invalid(format!(
            "Select statements within {operation} must specify the primary key in the where clause."
        ))
    })
}

fn draft(entry: Members<'_>, statement: &Statement, table: &Table) -> Result<Draft> {
    let schema = &table.description.key;
    plan::check_key_types(statement, schema)?;
    let is_absent = Condition::Exists(Path::of(&schema.hash[0].name), false);
    let key = || {
        plan::key(statement, table)
            .ok_or_else(|| Error::invalid("Where clause does not contain a mandatory equality on all key attributes"))
    };
    // It tests the key too, and so fails for a missing item.
    let condition = statement.condition.clone();
    let mut draft = match &statement.kind {
        Kind::Insert(item) => {
            Draft { condition: Some(is_absent), is_insert: true, ..Draft::new(Verb::Put, item.clone()) }
        }
        Kind::Update(update) => Draft { condition, update: update.clone(), ..Draft::new(Verb::Update, key()?) },
        Kind::Delete if plan::conjuncts(statement).len() == schema.attributes().count() => {
            Draft::new(Verb::Delete, key()?)
        }
        Kind::Delete => Draft {
            condition: condition.map(|matches| Condition::Any(vec![is_absent, matches])),
            ..Draft::new(Verb::Delete, key()?)
        },
        Kind::Select | Kind::Exists => Draft { condition, ..Draft::new(Verb::Check, key()?) },
    };
    draft.returns_old_on_failure = entry.text("ReturnValuesOnConditionCheckFailure")? == Some("ALL_OLD");
    draft.check_size().map(|()| draft)
}

/// A statement about one item, outside a transaction.
enum Single {
    Read { table: Arc<Table>, key: Item, is_consistent: bool },
    Write(Box<Mutation>),
}

impl Single {
    async fn of(call: Call<'_>, entry: Members<'_>, statement: &Statement) -> Result<Self> {
        let table = call.table(&statement.table).await?;
        if statement.is_read() {
            let key = selected_key(statement, &table, "BatchExecuteStatement")?;
            return Ok(Self::Read { table, key, is_consistent: entry.flag("ConsistentRead")?.unwrap_or(false) });
        }
        Ok(Self::Write(Box::new(Mutation::new(draft(entry, statement, &table)?, table)?)))
    }

    fn address(&self) -> Option<Address> {
        match self {
            Self::Read { table, key, .. } => Some(Address { table: table.name.clone(), key: table.key(key).ok()? }),
            Self::Write(mutation) => Some(mutation.address.clone()),
        }
    }

    /// A read has only the old image.
    async fn run(&self, call: Call<'_>, statement: &Statement, capacity: &Capacity) -> Result<Images> {
        match self {
            Self::Read { table, key, is_consistent } => {
                Ok(Images { old: select::get(call, table, key, *is_consistent).await?, new: None })
            }
            Self::Write(mutation) => {
                mutation.apply(call, wanted_image(statement.returning.unwrap_or("NONE"), capacity.is_wanted())).await
            }
        }
    }

    /// Charges it, and returns the item of its response.
    fn finish(&self, statement: &Statement, images: Images, capacity: &mut Capacity) -> Option<Item> {
        match self {
            Self::Read { table, is_consistent, .. } => {
                capacity.read(table, None, images.old.as_ref().map_or(0, value::size), *is_consistent);
                statement.select(images.old)
            }
            Self::Write(mutation) => {
                capacity.write(&mutation.table, images.old.as_ref(), images.new.as_ref());
                images.returned(statement.returning?, &mutation.draft.update)
            }
        }
    }
}

pub(super) async fn execute(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let mut constraints = Constraints::default();
    constrain(request, "", &mut constraints)?;
    constraints.within("limit", request.integer("Limit")?, 1..=i64::MAX);
    if let Some(token) = request.text("NextToken")? {
        constraints.length("nextToken", format_args!("{token:.100}"), token.len(), 1..=TOKEN_LENGTH_MAX);
    }
    let mut capacity = Capacity::asked(request, &mut constraints)?;
    constraints.finish()?;
    let statement = read_outside_transaction(request)?;
    if statement.is_read() {
        return select::run(call, request, &statement, capacity).await;
    }
    if request.has("NextToken") {
        return Err(Error::invalid("NextToken does not match request"));
    }
    let single = Single::of(call, request, &statement).await?;
    let images = single.run(call, &statement, &capacity).await?;
    let items = single.finish(&statement, images, &mut capacity).iter().map(item_json).collect();
    Ok(object([("Items", Some(items)), ("ConsumedCapacity", capacity.of_one())]))
}

pub(super) async fn batch(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let mut constraints = Constraints::default();
    let entries = constrain_all(request.objects("Statements")?, "statements", BATCH_MAX, &mut constraints)?;
    let mut capacity = Capacity::asked(request, &mut constraints)?;
    constraints.finish()?;
    let mut responses = vec![json!({}); entries.len()];
    let mut kinds = BTreeSet::new();
    let mut valid = Vec::new();
    for (entry, response) in entries.into_iter().zip(&mut responses) {
        let prepared = async {
            let statement = read_outside_transaction(entry)?;
            kinds.insert(statement.is_read());
            let single = Single::of(call, entry, &statement).await;
            if !single.as_ref().is_err_and(|error| error.kind == ErrorKind::Validation) {
                response["TableName"] = statement.table.as_str().into();
            }
            single.map(|single| (statement, single))
        };
        match prepared.await {
            Ok((statement, single)) => valid.push((statement, single, response)),
            Err(error) => response["Error"] = error.into_reason(),
        }
    }
    if kinds.len() > 1 {
        return Err(Error::invalid("Read and write requests together in the same batch is not supported."));
    }
    let mut seen = BTreeSet::new();
    if !valid.iter().filter_map(|(_, single, _)| single.address()).all(|address| seen.insert(address)) {
        return Err(Error::invalid("Provided list of item keys contains duplicates"));
    }
    let mut pending = Vec::new();
    for (statement, single, _) in &valid {
        pending.push(single.run(call, statement, &capacity));
    }
    let results = join_all(pending).await;
    for ((statement, single, response), result) in valid.into_iter().zip(results) {
        if let (Single::Write(mutation), Err(error)) = (&single, &result)
            && matches!(error.kind, ErrorKind::ConditionalCheckFailed | ErrorKind::DuplicateItem)
        {
            // A failed condition is charged too, here with the least possible.
            capacity.write(&mutation.table, None, None);
        }
        match result.map(|images| single.finish(&statement, images, &mut capacity)) {
            Ok(Some(item)) => response["Item"] = item_json(&item),
            Ok(None) => {}
            Err(error) => response["Error"] = error.into_reason(),
        }
    }
    let has_succeeded = responses.iter().any(|response| response["Error"].is_null());
    Ok(object([
        ("Responses", Some(responses.into())),
        ("ConsumedCapacity", capacity.of_all().filter(|_| has_succeeded)),
    ]))
}

fn in_statement(place: usize, mut error: Error) -> Error {
    error.message = format!("Validation failed in TransactStatements[{place}]: {}", error.message);
    error
}

pub(super) async fn transaction(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let mut constraints = Constraints::default();
    let entries = request.objects("TransactStatements")?;
    let entries = constrain_all(entries, "transactStatements", TRANSACTION_MAX, &mut constraints)?;
    let token = read_token(request, "TransactStatements", &mut constraints)?;
    let mut capacity = Capacity::asked(request, &mut constraints)?;
    constraints.finish()?;
    let statements =
        entries.iter().enumerate().map(|(place, entry)| read(*entry).map_err(|error| in_statement(place, error)));
    let statements = statements.collect::<Result<Vec<_>>>()?;
    if let Some(place) = statements.iter().position(|statement| statement.returning.is_some()) {
        return Err(in_statement(place, Error::invalid("RETURNING clause is not supported in ExecuteTransaction.")));
    }
    let mut keys = Vec::new();
    let mut drafts = Vec::new();
    for (place, (entry, statement)) in entries.into_iter().zip(&statements).enumerate() {
        let table = call.table(&statement.table).await?;
        let placed = |error| in_statement(place, error);
        if statement.index.is_some() {
            return Err(placed(Error::invalid("Reads on indices are not supported within transactions.")));
        } else if statement.is_read() {
            keys.push((table.clone(), selected_key(statement, &table, "ExecuteTransaction").map_err(placed)?));
        } else {
            drafts.push((statement.table.as_str(), draft(entry, statement, &table).map_err(placed)?));
        }
    }
    let mut responses = Vec::new();
    if keys.is_empty() {
        write_together(call, drafts, token, &mut capacity).await?;
    } else if drafts.is_empty() {
        for (statement, item) in statements.iter().zip(read_together(call, &keys, &mut capacity).await?) {
            responses.push(object([("Item", statement.select(item).as_ref().map(item_json))]));
        }
    } else {
        return Err(Error::invalid(
            "ExecuteTransaction API does not support both read and write operations in the same request.",
        ));
    }
    Ok(object([("Responses", Some(responses.into())), ("ConsumedCapacity", capacity.of_all())]))
}
