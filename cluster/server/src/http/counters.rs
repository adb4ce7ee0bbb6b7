//! `POST /v1/counters/KEYSPACE/KEY` atomically adds to a number in a linearizable keyspace.
//! The number is the whole value, or a member of a JSON document.

use axum::http::Method;
use axum::http::header::ETAG;
use axum::response::IntoResponse;
use stormglass_node::client::Patched;
use stormglass_node::coordinator::Completed;
use stormglass_node::documents::Decimal;

use super::conditions::differs;
use super::documents::refused;
use super::endpoint::{Api, Endpoint, Media};
use super::input::Input;
use super::parameters::{
    COMMON, IDEMPOTENCY_KEY, IN_KEYSPACE, JSON_VALUES, KEEP_TTL, KEY, Parameter, SCHEMA_VERSION, Shape, TTL,
};
use super::problem::Problem;
use super::response::{Reply, etag, json_text, written};
use super::{Shared, schemas};
use crate::members::Dial;
use crate::render::{fields_json, readable};

const AMOUNT: &[Parameter] = &[
    Parameter::query("by", "The amount to add, such as `-2.50`. The default is 1.")
        .of(Shape::Pattern(r"^-?[0-9]{1,18}(\.[0-9]{1,18})?$")),
    Parameter::query("path", "The member of a JSON document, such as `stock.apples`. The default is the whole value."),
];

pub(super) fn routes<W: Dial>(api: &mut Api<W>) {
    api.tag = "counters";
    let summary = "Add to a number atomically; a missing one counts as 0";
    let endpoint = Endpoint::new(Method::POST, "/v1/counters/{keyspace}/{*key}", "increment", summary);
    let endpoint = endpoint
        .takes(&[IN_KEYSPACE, KEY, IDEMPOTENCY_KEY, SCHEMA_VERSION, TTL, KEEP_TTL, JSON_VALUES])
        .takes(AMOUNT)
        .takes(COMMON);
    api.add(endpoint.returns(200, "Applied.", [Media::json::<schemas::Written>()]), increment);
}

async fn increment<W: Dial>(served: Shared<W>, input: Input) -> Reply {
    let amount = |text: &str| text.parse::<Decimal>().map_err(|error| error.to_string());
    let key = input.parameters.bytes("key");
    let by = input.parameters.parsed("by", amount)?.unwrap_or(1.into());
    let path = input.parameters.text("path")?;
    if path.as_deref() == Some("") {
        return Err(Problem::bad_request("parameter `path` is empty; omit it to change the whole value"));
    }
    let (mut client, path) = (input.client(&served), path.unwrap_or_default());
    let Completed { result, report } = client.add(key.clone(), (&path, by), None, input.level, input.timeout).await;
    match result.map_err(|failure| Problem::of(failure, report.as_ref()))? {
        Patched::Made { version, document, .. } => {
            let mut fields = written(&key, version, report.filter(|_| input.wants_report), client.take_warnings());
            fields.insert("value".to_string(), readable(&document).into());
            Ok(([(ETAG, etag(version))], json_text(fields_json(fields, input.wants_json_values))).into_response())
        }
        Patched::Differs(current) => Err(differs(&current, None)),
        Patched::Refused(error) => Err(refused(error)),
    }
}
