//! A transaction as JSON: the body of `POST /v1/transactions`, and the input of `stormglass transact`.
//!
//! ```text
//!   {"items": [{"keyspace": "stock",  "key": "apple", "if": ["count>=1"], "increment": {"path": "count", "by": -1}},
//!              {"keyspace": "orders", "key": "1042",  "if_absent": true,  "document": {"item": "apple"}}]}
//! ```
//!
//! No field may be null. A read returns null for what is missing, and passed back it must not remove a condition or a write.

use bytes::Bytes;
use serde::{Deserialize, Deserializer};
use serde_json::value::RawValue;
use stormglass_node::client::{Item, Requirement, Transaction};
use stormglass_node::documents::{Decimal, Patch};
use stormglass_node::text;
use utoipa::ToSchema;

use super::{condition, one_of, ttl};

/// Up to 100 items, which are applied together or not at all.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct NewTransaction {
    #[schema(min_items = 1, max_items = 100)]
    items: Vec<TransactionItem>,
    /// Cancel with the reason `conflict` if another transaction holds a key, instead of waiting.
    #[serde(default)]
    no_wait: bool,
    /// Return the old and the new value of every write. It needs the read grant.
    #[serde(default)]
    return_values: bool,
    /// Return versions and reasons, but no values.
    #[serde(default)]
    no_values: bool,
}

/// A key, any conditions, and at most one of `value`, `value_base64`, `document`, `delete`, `patch`, `merge` and `increment`.
/// Without one of those, the key is read.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct TransactionItem {
    keyspace: String,
    #[schema(value_type = String)]
    #[serde(default)]
    key: Given<String>,
    #[schema(value_type = String)]
    #[serde(default)]
    key_base64: Given<String>,
    #[schema(value_type = String)]
    #[serde(default)]
    value: Given<String>,
    #[schema(value_type = String)]
    #[serde(default)]
    value_base64: Given<String>,
    /// Stored as it is written here.
    #[schema(value_type = Value)]
    #[serde(default)]
    document: Given<Box<RawValue>>,
    #[serde(default)]
    delete: bool,
    /// A JSON Patch (RFC 6902).
    #[schema(value_type = Vec<Value>)]
    #[serde(default)]
    patch: Given<Box<RawValue>>,
    /// A JSON Merge Patch (RFC 7396).
    #[schema(value_type = Value)]
    #[serde(default)]
    merge: Given<Box<RawValue>>,
    #[schema(value_type = Increment)]
    #[serde(default)]
    increment: Given<Increment>,
    /// Conditions on the fields of a document, such as `count>=1`.
    #[serde(default, rename = "if")]
    fields: Vec<String>,
    #[serde(default)]
    if_absent: bool,
    #[serde(default)]
    if_present: bool,
    #[schema(value_type = String)]
    #[serde(default)]
    if_version: Given<String>,
    #[schema(value_type = String)]
    #[serde(default)]
    if_value: Given<String>,
    #[schema(value_type = String)]
    #[serde(default)]
    if_value_base64: Given<String>,
    /// Such as `30m`, or `none`.
    #[schema(value_type = String)]
    #[serde(default)]
    ttl: Given<String>,
    #[serde(default)]
    keep_ttl: bool,
    #[schema(value_type = u32)]
    #[serde(default)]
    schema_version: Given<u32>,
}

/// Adds to a number; a missing one counts as 0.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Increment {
    /// A member of a JSON document. The default is the whole value.
    #[serde(default)]
    path: String,
    #[schema(value_type = f64)]
    by: Box<RawValue>,
}

/// A field that may be left out, but not be null.
struct Given<T>(Option<T>);

impl<T> Default for Given<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Given<T> {
    fn deserialize<D: Deserializer<'de>>(input: D) -> Result<Self, D::Error> {
        let refusal =
            || serde::de::Error::custom("a field is null; leave it out, or for a missing key use `if_absent`");
        Option::deserialize(input)?.map(|given| Self(Some(given))).ok_or_else(refusal)
    }
}

/// Parses a transaction. An error names the first malformed item.
pub fn transaction(bytes: Vec<u8>) -> Result<Transaction, String> {
    let json = text::decode(bytes)?;
    if !json.trim_start().starts_with('{') {
        return Err("expected a JSON object with `items`".to_string());
    }
    let NewTransaction { items, no_wait, return_values, no_values } =
        serde_json::from_str(&json).map_err(|it| it.to_string())?;
    let convert =
        |(position, item): (_, TransactionItem)| item.parse().map_err(|it| format!("items[{position}]: {it}"));
    let transaction = Transaction::new(items.into_iter().enumerate().map(convert).collect::<Result<Vec<_>, _>>()?);
    let transaction = if no_wait { transaction.without_waiting() } else { transaction };
    let transaction = if no_values { transaction.without_values() } else { transaction };
    Ok(if return_values { transaction.returning_values() } else { transaction })
}

impl TransactionItem {
    fn parse(mut self) -> Result<Item, String> {
        let item = self.operation()?.with_kept_expiry(self.keep_ttl).with_schema_version(self.schema_version.0);
        let item = item.with_expiry(self.ttl.0.as_deref().map(ttl).transpose()?);
        Ok(self.requirements()?.into_iter().fold(item, Item::when))
    }

    fn operation(&mut self) -> Result<Item, String> {
        let (keyspace, key) = (&self.keyspace, one_of("key", self.key.0.take(), self.key_base64.0.take())?);
        let text = |json: &RawValue| Bytes::from(json.get().to_string());
        let value = optional("value", self.value.0.take(), self.value_base64.0.take())?;
        let puts = [value, self.document.0.as_deref().map(text)].into_iter().flatten();
        let operations = self.patch.0.as_deref().map(text).map(Patch::Operations);
        let patches = [operations, self.merge.0.as_deref().map(text).map(Patch::Merge)].into_iter().flatten();
        let mut writes = Vec::from_iter(puts.map(|value| Item::put(keyspace, key.clone(), value)));
        writes.extend(patches.map(|patch| Item::patch(keyspace, key.clone(), patch)));
        writes.extend(self.delete.then(|| Item::delete(keyspace, key.clone())));
        if let Some(Increment { path, by }) = &self.increment.0 {
            let by = by.get().parse::<Decimal>().map_err(|error| format!("`by`: {error}"))?;
            writes.push(Item::increment(keyspace, key.clone(), path, by));
        }
        if writes.len() > 1 {
            return Err(
                "expected at most one of `value`, `document`, `delete`, `patch`, `merge` and `increment`".into()
            );
        }
        if self.delete && (self.ttl.0.is_some() || self.keep_ttl) {
            return Err("`delete` cannot be combined with a TTL".to_string());
        }
        Ok(writes.pop().unwrap_or_else(|| Item::get(keyspace, key)))
    }

    fn requirements(self) -> Result<Vec<Requirement>, String> {
        let version = self.if_version.0.map(|text| text.parse().map_err(|error| format!("`if_version`: {error}")));
        let mut all = Vec::from_iter(version.transpose()?.map(Requirement::Version));
        all.extend(optional("if_value", self.if_value.0, self.if_value_base64.0)?.map(Requirement::Value));
        all.extend(self.if_absent.then_some(Requirement::Absent));
        all.extend(self.if_present.then_some(Requirement::Present));
        for text in &self.fields {
            let (path, comparison, value) = condition(text).map_err(|reason| format!("`if`: {reason}"))?;
            all.push(Requirement::Field(path, comparison, value));
        }
        Ok(all)
    }
}

fn optional(name: &str, text: Option<String>, encoded: Option<String>) -> Result<Option<Bytes>, String> {
    (text.is_some() || encoded.is_some()).then(|| one_of(name, text, encoded)).transpose()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_item_that_could_mean_two_things_is_refused() {
        let parse =
            |fields: &str| transaction(format!(r#"{{"items": [{{"keyspace": "k", "key": "a"{fields}}}]}}"#).into());
        for fields in ["", r#", "increment": {"by": -0.25}, "if": ["a>=1"]"#, r#", "merge": {}, "ttl": "1s""#] {
            assert!(parse(fields).is_ok(), "{fields}");
        }
        for (fields, reason) in [
            (r#", "if_version": null"#, "is null"),
            (r#", "document": null"#, "is null"),
            (r#", "value": "", "delete": true"#, "at most one"),
            (r#", "increment": {"by": "1"}"#, "`by`"),
            (r#", "if": ["a"]"#, "`if`"),
            (r#", "key_base64": "YQ""#, "exactly one"),
            (r#", "if_exists": true"#, "unknown field"),
        ] {
            assert!(parse(fields).is_err_and(|error| error.contains(reason)), "{fields}");
        }
    }
}
