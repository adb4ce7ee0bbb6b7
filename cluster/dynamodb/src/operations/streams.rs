//! DynamoDB Streams, on the table's change feed. A stream has one shard for each partition, and its shards end when it is disabled.
//! The streams of a deleted table are in its archive.
//!
//! ```text
//!   iterator          the stream's ARN | shard | when it was issued | the feed's cursor [| the time that it still seeks]
//!   sequence number   1 │ position (20) │ shard (5)
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::{Value as Json, json};
use stormglass_node::access::Need;
use stormglass_node::client::{Change, Cursor, Start};
use stormglass_node::metadata::TableDefinition;

use super::{Call, object};
use crate::error::{Error, ErrorKind, Result};
use crate::request::{Constraints, Members, stream_of_arn};
use crate::table::{REGION, Stream, Table, View};
use crate::value::{self, decode, item_json};

const ITERATOR_SECONDS: u64 = 15 * 60;
const SHARD_PREFIX: &str = "shardId-00000000000000000001-";
const ITERATOR_TYPES: [&str; 4] = ["AT_SEQUENCE_NUMBER", "LATEST", "AFTER_SEQUENCE_NUMBER", "TRIM_HORIZON"];

fn shard_id(shard: usize) -> String {
    format!("{SHARD_PREFIX}{shard:08x}")
}

fn sequence_number(shard: u16, position: u64) -> String {
    format!("1{position:020}{shard:05}")
}

fn position_in(cursor: &Cursor, shard: u16) -> u64 {
    cursor.positions.get(usize::from(shard)).copied().unwrap_or(0)
}

struct ShardIterator<'r> {
    arn: &'r str,
    shard: u16,
    issued_seconds: u64,
    cursor: Cursor,
    /// It skips records until it finds one of this time or later.
    sought_seconds: Option<u64>,
}

impl<'r> ShardIterator<'r> {
    fn parse(text: &'r str) -> Option<Self> {
        let mut parts = text.splitn(5, '|');
        Some(Self {
            arn: parts.next()?,
            shard: parts.next()?.parse().ok()?,
            issued_seconds: parts.next()?.parse().ok()?,
            cursor: parts.next()?.parse().ok()?,
            sought_seconds: parts.next().map(str::parse).transpose().ok()?,
        })
    }

    fn json(&self) -> Json {
        let Self { arn, shard, issued_seconds, cursor, sought_seconds } = self;
        let sought = sought_seconds.map(|seconds| format!("|{seconds}")).unwrap_or_default();
        format!("{arn}|{shard}|{issued_seconds}|{cursor}{sought}").into()
    }
}

fn created_seconds(change: &Change) -> u64 {
    change.version.wall_micros() / 1_000_000
}

/// The first whole second from the request's `Timestamp` on, because the times of records are rounded down.
fn read_timestamp(call: Call<'_>, request: Members<'_>) -> Result<u64> {
    let seconds = request.get("Timestamp").and_then(Json::as_f64);
    let seconds = seconds.ok_or_else(|| Error::parameter("Timestamp is required for this iterator type"))?;
    if seconds * 1e6 > call.store.now_micros() as f64 {
        return Err(Error::parameter("Timestamp must not be in the future"));
    }
    Ok(seconds.ceil() as u64)
}

fn listed<'t>(call: Call<'_>, table: &'t Table) -> impl Iterator<Item = &'t Stream> + use<'t> {
    let now_seconds = call.now_seconds();
    table.description.streams().filter(move |stream| !stream.has_expired(now_seconds))
}

fn no_shard() -> Error {
    Error::new(ErrorKind::ResourceNotFound, "Requested resource not found: Shard does not exist")
}

/// The archives of the deleted tables of this name.
fn archives(call: Call<'_>, name: &str) -> Result<Vec<Arc<Table>>> {
    let prefix = TableDefinition::archive_prefix(name);
    let mut archives = Vec::new();
    for archive in call.store.table_names().iter().filter(|archive| archive.starts_with(&prefix)) {
        archives.extend(call.known_table(archive)?.filter(|archive| archive.public_name() == name));
    }
    Ok(archives)
}

fn known_stream(call: Call<'_>, name: &str, label: &str) -> Result<Option<(Arc<Table>, Stream)>> {
    let stream_of = |table: Arc<Table>| {
        let stream = listed(call, &table).find(|stream| stream.label == label)?.clone();
        Some((table, stream))
    };
    match call.known_table(name)?.and_then(stream_of) {
        Some(found) => Ok(Some(found)),
        None => Ok(archives(call, name)?.into_iter().find_map(stream_of)),
    }
}

/// A stream, and the table or the archive that has it.
async fn find(call: Call<'_>, arn: &str) -> Result<(Arc<Table>, Stream)> {
    let (name, label) = stream_of_arn(arn).ok_or_else(|| Error::invalid("Invalid StreamArn"))?;
    call.store.authorize(Need::Describe(name))?;
    if let Some(found) = known_stream(call, name, label)? {
        return Ok(found);
    }
    call.store.catch_up().await?;
    known_stream(call, name, label)?.ok_or_else(|| Error::not_found(Some(format!("Stream: {arn}"))))
}

/// Changes of a shard, with their stream as it is known after they were read.
struct Page {
    table: Arc<Table>,
    stream: Stream,
    changes: Vec<Change>,
    next: Cursor,
}

async fn read(call: Call<'_>, arn: &str, shard: u16, start: Start, limit: usize) -> Result<Page> {
    loop {
        let (before, stream) = find(call, arn).await?;
        if !stream.is_in(before.feed) {
            return Err(no_shard());
        }
        let read = call.store.changes(&before.name, shard, start.clone(), limit).await;
        let may_be_outdated = match &read {
            // Another node may have ended the stream before this transaction, whose other records would then never be read.
            Ok((changes, _)) => stream.is_enabled && changes.iter().any(|change| change.transaction.is_some()),
            Err(error) => error.status() == 400 && !error.is_transient(),
        };
        if may_be_outdated {
            call.store.catch_up().await?;
        }
        let (table, stream) = find(call, arn).await?;
        // Otherwise the feed has moved to an archive meanwhile.
        if table.name == before.name {
            let (changes, next) = read?;
            let is_same_feed = table.feed == before.feed;
            return if is_same_feed { Ok(Page { table, stream, changes, next }) } else { Err(no_shard()) };
        }
    }
}

/// The table and the archives of this name, or else all.
async fn owners(call: Call<'_>, name: Option<&str>) -> Result<Vec<Arc<Table>>> {
    call.store.catch_up().await?;
    let Some(name) = name else {
        return call.store.table_names().iter().filter_map(|name| call.known_table(name).transpose()).collect();
    };
    call.store.authorize(Need::Describe(name))?;
    let table = call.known_table(name)?;
    let mut owners = archives(call, name)?;
    owners.extend(table);
    if owners.is_empty() { Err(Error::not_found(Some(format!("Table: {name}")))) } else { Ok(owners) }
}

pub(super) async fn list(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let mut constraints = Constraints::default();
    let limit = constraints.within("limit", request.integer("Limit")?, 1..=i64::MAX).unwrap_or(100).min(100) as usize;
    constraints.finish()?;
    let owners = owners(call, request.table_name()?).await?;
    let after = request.text("ExclusiveStartStreamArn")?;
    let after = after.map(|arn| stream_of_arn(arn).ok_or_else(|| Error::invalid("Invalid StreamArn"))).transpose()?;
    let mut arns = BTreeMap::new();
    for table in &owners {
        for stream in listed(call, table) {
            arns.insert((table.public_name(), stream.label.as_str()), table.stream_arn(stream));
        }
    }
    arns.retain(|name_and_label, _| Some(*name_and_label) > after);
    let last = arns.values().nth(limit - 1).filter(|_| arns.len() > limit).map(|arn| arn.as_str().into());
    let streams = arns.iter().take(limit);
    let streams =
        streams.map(|((name, label), arn)| json!({ "StreamArn": arn, "StreamLabel": label, "TableName": name }));
    Ok(object([("Streams", Some(streams.collect())), ("LastEvaluatedStreamArn", last)]))
}

pub(super) async fn describe(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let mut constraints = Constraints::default();
    let arn = constraints.required("streamArn", request.text("StreamArn")?).unwrap_or_default();
    let limit = constraints.within("limit", request.integer("Limit")?, 1..=i64::MAX).unwrap_or(100).min(100) as usize;
    let after = request.text("ExclusiveStartShardId")?;
    let mut parent = None;
    if let Some(filter) = request.object("ShardFilter")? {
        constraints.one_of("shardFilter.type", filter.text("Type")?, &["CHILD_SHARDS"]);
        parent = filter.text("ShardId")?;
    }
    for (path, id) in [("exclusiveStartShardId", after), ("shardFilter.shardId", parent)] {
        if let Some(id) = id {
            constraints.length(path, id, id.len(), 28..=65);
        }
    }
    constraints.finish()?;
    let (table, stream) = find(call, arn).await?;
    // No shard has children.
    let count = if stream.is_in(table.feed) && !request.has("ShardFilter") { call.store.shards() } else { 0 };
    let mut shards: Vec<_> = (0..count).filter(|shard| Some(shard_id(*shard).as_str()) > after).collect();
    let last = shards.get(limit - 1).filter(|_| shards.len() > limit).map(|last| shard_id(*last).into());
    shards.truncate(limit);
    let shard = |shard: usize| {
        let number = |position| Json::from(sequence_number(shard as u16, position));
        let range = object([
            ("StartingSequenceNumber", Some(number(0))),
            ("EndingSequenceNumber", stream.end(shard as u16).map(number)),
        ]);
        json!({ "ShardId": shard_id(shard), "SequenceNumberRange": range })
    };
    let status = match (stream.is_enabled, stream.is_ending()) {
        (true, _) => "ENABLED",
        (false, true) => "DISABLING",
        (false, false) => "DISABLED",
    };
    let description = object([
        ("StreamArn", Some(table.stream_arn(&stream).into())),
        ("StreamLabel", Some(stream.label.as_str().into())),
        ("StreamStatus", Some(status.into())),
        ("StreamViewType", Some(stream.view.as_str().into())),
        ("CreationRequestDateTime", Some(stream.created_seconds.into())),
        ("TableName", Some(table.public_name().into())),
        ("KeySchema", Some(table.description.key.json())),
        ("Shards", Some(shards.into_iter().map(shard).collect())),
        ("LastEvaluatedShardId", last),
    ]);
    Ok(json!({ "StreamDescription": description }))
}

pub(super) async fn shard_iterator(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let mut constraints = Constraints::default();
    let arn = constraints.required("streamArn", request.text("StreamArn")?).unwrap_or_default();
    let id = constraints.required("shardId", request.text("ShardId")?).unwrap_or_default();
    let kind = constraints.required("shardIteratorType", request.text("ShardIteratorType")?);
    constraints.one_of("shardIteratorType", kind.filter(|kind| *kind != "AT_TIMESTAMP"), &ITERATOR_TYPES);
    let kind = kind.unwrap_or_default();
    let sequence = request.text("SequenceNumber")?;
    if let Some(rule) = sequence.and_then(|sequence| Constraints::bound("length", sequence.len() as i64, 21..=40)) {
        constraints.violate_unquoted("sequenceNumber", rule);
    }
    constraints.finish()?;
    let (table, stream) = find(call, arn).await?;
    let shard = id.strip_prefix(SHARD_PREFIX).and_then(|number| u16::from_str_radix(number, 16).ok());
    let shard = shard.filter(|shard| stream.is_in(table.feed) && usize::from(*shard) < call.store.shards());
    let shard = shard.ok_or_else(no_shard)?;
    let position = match (kind.ends_with("SEQUENCE_NUMBER"), sequence) {
        (false, None) => None,
        (false, Some(_)) => return Err(Error::parameter("SequenceNumber should not be passed for this iterator type")),
        (true, None) => return Err(Error::parameter("SequenceNumber is required for this iterator type")),
        (true, Some(given)) => {
            let position = given
                .get(1..21)
                .and_then(|position| position.parse().ok())
                .filter(|position| sequence_number(shard, *position) == given);
            Some(position.ok_or_else(|| Error::invalid("Invalid SequenceNumber: it is not one of this shard"))?)
        }
    };
    let sought_seconds = (kind == "AT_TIMESTAMP").then(|| read_timestamp(call, request)).transpose()?;
    let start = if kind == "LATEST" { Start::Now } else { Start::Oldest };
    let mut cursor = read(call, arn, shard, start, 1).await?.next;
    let position = match position {
        // Position 0 has no record. It stands for the start of the shard, whatever has been trimmed.
        None | Some(0) => position_in(&cursor, shard),
        Some(position) => position.saturating_add((kind == "AFTER_SEQUENCE_NUMBER").into()),
    };
    cursor.seek(shard, position.max(stream.start(shard)));
    let iterator = ShardIterator { arn, shard, issued_seconds: call.now_seconds(), cursor, sought_seconds };
    Ok(json!({ "ShardIterator": iterator.json() }))
}

/// `None` for a write that has changed nothing.
fn record(table: &Table, stream: &Stream, change: &Change) -> Result<Option<Json>> {
    let [old, new] = [&change.old_value, &change.value].map(|image| image.as_deref().map(decode).transpose());
    let old = old?;
    let new = new?;
    let (name, any) = match (&old, &new) {
        (None, Some(item)) => ("INSERT", item),
        (Some(item), None) => ("REMOVE", item),
        (Some(item), Some(_)) if old != new => ("MODIFY", item),
        _ => return Ok(None),
    };
    let keys = View { table, index: None }.place_of(any.clone());
    let old = old.filter(|_| stream.view.contains("OLD"));
    let new = new.filter(|_| stream.view.contains("NEW"));
    let sequence = sequence_number(change.shard, change.sequence);
    let id = xxhash_rust::xxh3::xxh3_128(format!("{}{sequence}", table.stream_arn(stream)).as_bytes());
    let data = object([
        ("ApproximateCreationDateTime", Some(created_seconds(change).into())),
        ("SizeBytes", Some([&keys].into_iter().chain(&old).chain(&new).map(value::size).sum::<usize>().into())),
        ("Keys", Some(item_json(&keys))),
        ("OldImage", old.as_ref().map(item_json)),
        ("NewImage", new.as_ref().map(item_json)),
        ("SequenceNumber", Some(sequence.into())),
        ("StreamViewType", Some(stream.view.as_str().into())),
    ]);
    Ok(Some(object([
        ("eventID", Some(format!("{id:032x}").into())),
        ("eventName", Some(name.into())),
        ("eventVersion", Some("1.1".into())),
        ("eventSource", Some("aws:dynamodb".into())),
        ("awsRegion", Some(REGION.into())),
        ("dynamodb", Some(data)),
        (
            "userIdentity",
            change.is_expiry.then(|| json!({ "Type": "Service", "PrincipalId": "dynamodb.amazonaws.com" })),
        ),
    ])))
}

pub(super) async fn records(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let mut constraints = Constraints::default();
    let given = constraints.required("shardIterator", request.text("ShardIterator")?).unwrap_or_default();
    let limit = constraints.within("limit", request.integer("Limit")?, 1..=1_000).unwrap_or(1_000) as usize;
    constraints.finish()?;
    let mut iterator = ShardIterator::parse(given).ok_or_else(|| Error::invalid("Invalid ShardIterator"))?;
    if call.now_seconds().saturating_sub(iterator.issued_seconds) > ITERATOR_SECONDS {
        return Err(Error::new(
            ErrorKind::ExpiredIterator,
            "The shard iterator has expired: it is valid for 15 minutes",
        ));
    }
    iterator.issued_seconds = call.now_seconds();
    loop {
        let from = iterator.cursor.clone();
        let (records, continues) = advance(call, &mut iterator, limit).await?;
        let is_seeking = continues && iterator.sought_seconds.is_some() && iterator.cursor != from;
        if !is_seeking || call.store.is_late() {
            let next = continues.then(|| iterator.json());
            return Ok(object([("Records", Some(records.into())), ("NextShardIterator", next)]));
        }
    }
}

/// Moves an iterator past one page. Returns its records, and whether the shard may have more.
async fn advance(call: Call<'_>, iterator: &mut ShardIterator<'_>, limit: usize) -> Result<(Vec<Json>, bool)> {
    let ShardIterator { arn, shard, .. } = *iterator;
    let (table, before) = find(call, arn).await?;
    let from = position_in(&iterator.cursor, shard);
    let end = before.end(shard);
    if before.is_in(table.feed) && end.is_some_and(|end| from >= end) {
        return Ok((Vec::new(), false));
    }
    let page = read(call, arn, shard, Start::After(iterator.cursor.clone()), limit).await?;
    // The page counts only if the stream was enabled, or had ended, both before and after it was read.
    if page.stream.is_ending() || page.stream.end(shard) != end {
        return Ok((Vec::new(), true));
    }
    let mut records = Vec::new();
    for change in page.changes.iter().filter(|change| page.stream.has(shard, change.sequence)) {
        iterator.sought_seconds.take_if(|sought| created_seconds(change) >= *sought);
        if iterator.sought_seconds.is_none() {
            records.extend(record(&page.table, &page.stream, change)?);
        }
    }
    let until = position_in(&page.next, shard);
    iterator.cursor = page.next;
    // Everything before the end has been published, so a cursor that stands still has it all.
    Ok((records, end.is_none_or(|end| from < until && until < end)))
}
