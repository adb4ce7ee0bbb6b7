//! Transactions and the events of change feeds as JSON.
//! A function that returns text keeps the notation of the documents in it.

use bytes::Bytes;
use serde_json::{Map, Value};
use stormglass_client::Event;
use stormglass_node::client::{Change, ItemResult, Transacted};

use super::{add_bytes, add_value, append_member, fields_json, object_of_key, row_fields, with_expiry, with_member};

/// The result of a transaction. See [`fields_json`] for `as_document`.
pub fn transacted_json(result: &Transacted, as_document: bool) -> String {
    let fields = [
        ("committed", Value::from(result.is_committed)),
        ("id", result.id.map(|id| id.to_string()).into()),
        ("replayed", result.is_replay.into()),
    ];
    let fields = fields.into_iter().map(|(name, value)| (name.to_string(), value)).collect();
    with_member(fields, "items", &items_json(&result.items, as_document))
}

/// The items of a transaction, as an array.
pub fn items_json(items: &[ItemResult], as_document: bool) -> String {
    let item = |item: &ItemResult| {
        let mut fields = with_expiry(object_of_key(&item.key), item.expires);
        fields.insert("keyspace".to_string(), item.keyspace.clone().into());
        // Null would say that a key which was not read has never been written.
        if item.version.is_some() || !item.is_value_omitted {
            fields.insert("version".to_string(), item.version.map(|version| version.to_string()).into());
        }
        fields.extend((!item.warnings.is_empty()).then(|| ("warnings".to_string(), item.warnings.clone().into())));
        if let Some(reason) = &item.reason {
            fields.insert("code".to_string(), reason.code.as_str().into());
            fields.insert("error".to_string(), reason.message.clone().into());
        }
        if !item.is_value_omitted {
            add_value(&mut fields, item.value.as_deref());
        }
        with_old(fields, item.old_value.as_ref(), as_document)
    };
    format!("[{}]", Vec::from_iter(items.iter().map(item)).join(","))
}

fn with_old(fields: Map<String, Value>, old: Option<&Bytes>, as_document: bool) -> String {
    let text = fields_json(fields, as_document);
    let Some(value) = old else { return text };
    let mut old = Map::new();
    add_bytes(&mut old, "value", value);
    append_member(&text, "old", &fields_json(old, as_document))
}

/// One event of a feed.
pub fn event_json(event: &Event, as_document: bool) -> String {
    let (mut fields, old) = match event {
        Event::Cursor(cursor) => (Map::from_iter([("cursor".to_string(), cursor.to_string().into())]), None),
        Event::Row(row) => {
            let mut fields = row_fields(row);
            add_bytes(&mut fields, "value", &row.value);
            (fields, None)
        }
        Event::Change(change) => (change_fields(change), change.old_value.as_ref()),
        _ => (Map::new(), None),
    };
    fields.insert("type".to_string(), event.name().into());
    with_old(fields, old, as_document)
}

fn change_fields(change: &Change) -> Map<String, Value> {
    let mut fields = with_expiry(object_of_key(&change.key), change.expires);
    fields.insert("version".to_string(), change.version.to_string().into());
    fields.insert("shard".to_string(), change.shard.into());
    fields.insert("sequence".to_string(), change.sequence.into());
    fields.extend(change.transaction.map(|id| ("transaction".to_string(), id.to_string().into())));
    fields.extend(change.transaction_changes.map(|count| ("transaction_changes".to_string(), count.into())));
    add_value(&mut fields, change.value.as_deref());
    fields
}
