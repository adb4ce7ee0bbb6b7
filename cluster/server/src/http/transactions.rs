//! `POST /v1/transactions` applies conditions and writes on up to 100 keys together, or reads them at one moment.
//! A cancellation is a 409 with the state and the reason of every item.

use axum::http::{Method, StatusCode};
use stormglass_node::client::{Item, ItemResult, Transaction, Versioned};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::versioning::Stamp;

use super::conditions::{Preconditions, differs};
use super::endpoint::{Api, Endpoint, Media};
use super::input::Input;
use super::parameters::{IDEMPOTENCY_KEY, JSON_VALUES, TIMEOUT};
use super::problem::Problem;
use super::response::{Reply, json_text};
use super::{Served, Shared, schemas};
use crate::parse::{self, NewTransaction};
use crate::render::{items_json, transacted_json};

pub(super) fn routes(api: &mut Api) {
    api.tag = "transactions";
    api.add(
        Endpoint::new(Method::POST, "/v1/transactions", "transact", "Check, read and write several keys atomically")
            .takes(&[IDEMPOTENCY_KEY, JSON_VALUES, TIMEOUT])
            .body(Media::json::<NewTransaction>())
            .returns(200, "Committed.", [Media::json::<schemas::Transacted>()]),
        transact,
    );
}

async fn transact(served: Shared, input: Input) -> Reply {
    let invalid = |reason| Problem::bad_request(format!("invalid body: {reason}"));
    let transaction = parse::transaction(input.body.to_vec()).map_err(invalid)?;
    let result =
        input.client(&served).transact(transaction).set_idempotency_key(input.idempotency_key.clone()).detailed().await;
    let result = result.map_err(|error| Problem::of(error, None))?;
    match result.cancellation() {
        Some(error) => Err(Problem::of(error, None).with_items(items_json(&result.items, input.wants_json_values))),
        None => Ok(json_text(transacted_json(&result, input.wants_json_values))),
    }
}

/// Runs a request's write as a transaction, so that every repeat with its idempotency key is the same request.
pub(super) async fn write_once(
    served: &Served,
    input: &Input,
    item: Item,
    preconditions: &Preconditions,
) -> Result<(Stamp, ItemResult), Problem> {
    let transaction = Transaction::new([preconditions.requirements().fold(input.with_options(item), Item::when)]);
    let result =
        input.client(served).transact(transaction).set_idempotency_key(input.idempotency_key.clone()).detailed().await;
    let malformed = || Problem::new(ErrorCode::Internal, "the reply is malformed");
    let mut item = result.map_err(|error| Problem::of(error, None))?.items.pop().ok_or_else(malformed)?;
    let Some(reason) = item.reason.take() else { return Ok((item.version.ok_or_else(malformed)?, item)) };
    let current = Versioned { value: item.value, version: item.version };
    Err(match reason.code {
        ErrorCode::ConditionFailed if preconditions.matches(&current) && preconditions.none_matches(&current) => {
            Problem::of(reason, None).with_status(StatusCode::CONFLICT)
        }
        ErrorCode::ConditionFailed => differs(&current, None),
        _ => Problem::of(reason, None),
    })
}
