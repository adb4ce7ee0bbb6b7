//! `POST /v1/batch/get` and `/v1/batch/put` read or write many keys or documents of one keyspace.
//! The status is 200 whenever the batch ran, and each item has its own outcome.

use axum::http::Method;
use bytes::Bytes;
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use stormglass_node::client::{BatchPut, Condition};
use stormglass_node::outcome::ErrorCode;
use utoipa::ToSchema;

use super::access::Rule;
use super::endpoint::{Api, Endpoint, Media};
use super::input::{Input, with_write_options};
use super::parameters::{CONSISTENCY, IDEMPOTENCY_KEY, JSON_VALUES, KEEP_TTL, KEYSPACE, SCHEMA_VERSION, TIMEOUT, TTL};
use super::problem::Problem;
use super::response::{Reply, json, json_text};
use super::{Shared, schemas};
use crate::parse::{self, one_of};
use crate::render::{batch_entry_text, batch_write_json, object_of_key};

/// Up to 1,000 keys.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct BatchGet {
    items: Vec<BatchKey>,
}

/// A key, in one of the two fields.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct BatchKey {
    key: Option<String>,
    key_base64: Option<String>,
}

/// Up to 1,000 writes. Those of one key run in order.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct BatchWrites {
    items: Vec<BatchWrite>,
}

/// A key, and one of `value`, `value_base64`, `document` and `delete`.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct BatchWrite {
    key: Option<String>,
    key_base64: Option<String>,
    value: Option<String>,
    value_base64: Option<String>,
    /// Stored as it is written here.
    #[schema(value_type = Option<Value>)]
    document: Option<Box<RawValue>>,
    /// Takes precedence over the parameter `ttl`.
    ttl: Option<String>,
    /// The causal context of a read of this key.
    context: Option<String>,
    /// Deletes the key.
    #[serde(default)]
    delete: bool,
    /// Only if the key has this version. Conditions need a linearizable keyspace.
    #[serde(default, deserialize_with = "not_null")]
    #[schema(nullable = false)]
    if_version: Option<String>,
    /// Only if the key has no value.
    #[serde(default)]
    if_absent: bool,
}

/// A read returns the version `null` for a missing key. Passed back, it must not make the write unconditional.
fn not_null<'de, D: serde::Deserializer<'de>>(input: D) -> Result<Option<String>, D::Error> {
    let refusal = || serde::de::Error::custom("`if_version` is null; for a key without a value, use `if_absent`");
    Option::deserialize(input)?.map(Some).ok_or_else(refusal)
}

pub(super) fn routes(api: &mut Api) {
    api.tag = "batches";
    let endpoint = |path, name, summary| {
        let endpoint = Endpoint::new(Method::POST, path, name, summary).takes(&[KEYSPACE, CONSISTENCY, TIMEOUT]);
        endpoint.returns(200, "An outcome for each item, in order.", [Media::json::<schemas::BatchOutcomes>()])
    };
    api.add(
        endpoint("/v1/batch/get", "get_batch", "Read many keys")
            .takes(&[JSON_VALUES])
            .open_to(Rule::Read)
            .body(Media::json::<BatchGet>()),
        get,
    );
    let writes =
        endpoint("/v1/batch/put", "put_batch", "Write or delete many keys, not atomically").open_to(Rule::Write);
    api.add(writes.takes(&[IDEMPOTENCY_KEY, TTL, KEEP_TTL, SCHEMA_VERSION]).body(Media::json::<BatchWrites>()), put);
}

async fn get(served: Shared, input: Input) -> Reply {
    let keys = each(input.json::<BatchGet>()?.items, |item| one_of("key", item.key, item.key_base64))?;
    served.checked_keyspace(&input, |_| Ok(())).await?;
    let reads = input.client(&served).get_batch(&keys).level(input.level).await;
    let reads = reads.map_err(|error| Problem::of_read(error, None))?;
    let items = keys.iter().zip(&reads).map(|(key, read)| batch_entry_text(key, read, input.wants_json_values));
    Ok(json_text(format!("{{\"items\":[{}]}}", Vec::from_iter(items).join(","))))
}

async fn put(served: Shared, input: Input) -> Reply {
    let puts = each(input.json::<BatchWrites>()?.items, BatchWrite::into_put)?;
    let lacks_context = puts.iter().any(|put| put.is_delete && put.context.is_empty());
    served
        .checked_keyspace(&input, |it| if lacks_context { it.check_delete_without_context() } else { Ok(()) })
        .await?;
    let written = with_write_options!(input.client(&served).write_batch(puts.clone()), input).await;
    let written = written.map_err(|failure| Problem::of(failure, None))?;
    if let Some(reused) =
        written.iter().find_map(|it| it.as_ref().err().filter(|it| it.code == ErrorCode::IdempotencyKeyReused))
    {
        return Err(Problem::of(reused.clone(), None));
    }
    let items = puts.iter().zip(&written).map(|(put, written)| batch_write_json(object_of_key(&put.key), written));
    Ok(json(json!({ "items": items.collect::<Value>() })))
}

impl BatchWrite {
    fn into_put(self) -> Result<BatchPut, String> {
        let value = match (self.document, self.value, self.value_base64) {
            (None, None, None) if self.delete && self.ttl.is_none() => Bytes::new(),
            _ if self.delete => return Err("`delete` cannot be combined with a value or `ttl`".to_string()),
            (Some(document), None, None) => document.get().to_string().into(),
            (Some(_), ..) => return Err("expected `document` or `value`, not both".to_string()),
            (None, None, None) => {
                return Err("expected `value`, `value_base64`, `delete` or a `document` that is not null".to_string());
            }
            (None, text, encoded) => one_of("value", text, encoded)?,
        };
        let context = self.context.as_deref().map(parse::context).transpose()?.unwrap_or_default();
        let condition = match (self.if_version, self.if_absent) {
            (Some(_), true) => return Err("expected `if_version` or `if_absent`, not both".to_string()),
            (Some(text), false) => {
                Some(Condition::Version(text.parse().map_err(|error| format!("`if_version`: {error}"))?))
            }
            (None, is_absent) => is_absent.then_some(Condition::Absent),
        };
        let key = one_of("key", self.key, self.key_base64)?;
        let put = if self.delete { BatchPut::delete(key) } else { BatchPut::new(key, value) };
        Ok(put
            .with_context(context)
            .with_condition(condition)
            .with_expiry(self.ttl.as_deref().map(parse::ttl).transpose()?))
    }
}

/// Converts all items, or names the first malformed one. Nothing runs in that case.
fn each<I, T>(items: Vec<I>, convert: impl Fn(I) -> Result<T, String>) -> Result<Vec<T>, Problem> {
    let convert = |(position, item)| convert(item).map_err(|reason| format!("items[{position}]: {reason}"));
    items.into_iter().enumerate().map(convert).collect::<Result<_, _>>().map_err(Problem::bad_request)
}
