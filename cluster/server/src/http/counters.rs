//! `POST /v1/counters/KEYSPACE/KEY` atomically adds to a number in a linearizable keyspace.
//! The number is the whole value, or a member of a JSON document.

use axum::http::Method;
use axum::http::header::ETAG;
use axum::response::IntoResponse;
use stormglass_client::Updated;
use stormglass_node::documents::Decimal;

use super::endpoint::{Api, Endpoint, Media};
use super::input::{Input, with_write_options};
use super::keys::applied;
use super::parameters::{
    COMMON, IDEMPOTENCY_KEY, IN_KEYSPACE, JSON_VALUES, KEEP_TTL, KEY, Parameter, SCHEMA_VERSION, Shape, TTL,
};
use super::problem::Problem;
use super::response::{Reply, etag, json_text, written};
use super::{Shared, schemas};
use crate::render::{fields_json, readable};

const AMOUNT: &[Parameter] = &[
    Parameter::query("by", "The amount to add, such as `-2.50`. The default is 1.")
        .of(Shape::Pattern(r"^-?[0-9]{1,18}(\.[0-9]{1,18})?$")),
    Parameter::query("path", "The member of a JSON document, such as `stock.apples`. The default is the whole value."),
];

pub(super) fn routes(api: &mut Api) {
    api.tag = "counters";
    let summary = "Add to a number atomically; a missing one counts as 0";
    let endpoint = Endpoint::new(Method::POST, "/v1/counters/{keyspace}/{*key}", "increment", summary);
    let endpoint = endpoint
        .takes(&[IN_KEYSPACE, KEY, IDEMPOTENCY_KEY, SCHEMA_VERSION, TTL, KEEP_TTL, JSON_VALUES])
        .takes(AMOUNT)
        .takes(COMMON);
    api.add(endpoint.returns(200, "Applied.", [Media::json::<schemas::Written>()]), increment);
}

async fn increment(served: Shared, input: Input) -> Reply {
    let amount = |text: &str| text.parse::<Decimal>().map_err(|error| error.to_string());
    let key = input.parameters.bytes("key");
    let by = input.parameters.parsed("by", amount)?.unwrap_or(Decimal::from(1));
    let path = input.parameters.text("path")?;
    if path.as_deref() == Some("") {
        return Err(Problem::bad_request("parameter `path` is empty; omit it to change the whole value"));
    }
    let update = with_write_options!(input.client(&served).increment_field(&key, &path.unwrap_or_default(), by), input);
    let (Updated { version, value, warnings, .. }, report) = applied(update.detailed().await, &input)?;
    let mut fields = written(&key, version, report, warnings);
    fields.insert("value".to_string(), readable(&value).into());
    Ok(([(ETAG, etag(version))], json_text(fields_json(fields, input.wants_json_values))).into_response())
}
