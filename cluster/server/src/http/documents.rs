//! The document API: `/v1/documents/KEYSPACE/KEY` is a JSON document, and `PATCH` changes part of it.
//! `POST /v1/documents/KEYSPACE` stores a document under a generated key. `queries.rs` has the index queries.

use axum::http::header::{ETAG, LOCATION};
use axum::http::{HeaderName, Method, StatusCode};
use axum::response::IntoResponse;
use bytes::Bytes;
use stormglass_client::{Condition, Item, Requirement, Updated, Written};
use stormglass_node::documents::{DocumentError, Patch, check};

use super::conditions::Preconditions;
use super::endpoint::{Api, Endpoint, Media};
use super::headers::media_type;
use super::input::{Input, with_write_options};
use super::keys::{applied, change, read, write_as_read};
use super::parameters::{
    COMMON, CONDITIONS, IDEMPOTENCY_KEY, IF_MATCH, IN_KEYSPACE, KEEP_TTL, KEY, SCHEMA_VERSION, TTL,
};
use super::problem::Problem;
use super::response::{JSON, Reply, etag, header, json, segment, written};
use super::transactions::write_once;
use super::{Shared, schemas};
use crate::admin::Description;
use crate::render::patch_cost_json;

const OPERATIONS: &str = "application/json-patch+json";

const MERGE: &str = "application/merge-patch+json";

pub(super) fn routes(api: &mut Api) {
    api.tag = "documents";
    let of_all =
        |method, name, summary| Endpoint::new(method, "/v1/documents/{keyspace}", name, summary).takes(&[IN_KEYSPACE]);
    let of_one = |method, name, summary| {
        Endpoint::new(method, "/v1/documents/{keyspace}/{*key}", name, summary).takes(&[IN_KEYSPACE, KEY]).takes(COMMON)
    };
    let when_applied = || [Media::json::<schemas::Written>()];
    let write = |method, name, summary| {
        of_one(method, name, summary).takes(&[IDEMPOTENCY_KEY]).returns(200, "Applied.", when_applied())
    };
    api.add(
        of_one(Method::GET, "get_document", "Read a document as it was written")
            .takes(CONDITIONS)
            .returns(200, "The document, with its version in `ETag`.", [Media::any_json(), Media::bytes()])
            .returns(304, "The version in `If-None-Match` is current.", []),
        get,
    );
    api.add(
        write(Method::PUT, "put_document", "Write a document")
            .takes(CONDITIONS)
            .takes(&[SCHEMA_VERSION, TTL, KEEP_TTL])
            .body(Media::any_json()),
        put,
    );
    api.add(write(Method::DELETE, "delete_document", "Delete a document").takes(CONDITIONS), delete);
    api.add(
        write(
            Method::PATCH,
            "patch_document",
            "Change part of a document atomically; a merge patch creates a missing one",
        )
        .takes(&[IF_MATCH, SCHEMA_VERSION, TTL, KEEP_TTL])
        .body(Media::json::<schemas::JsonPatch>().named(OPERATIONS))
        .body(Media::json::<schemas::MergePatch>().named(MERGE)),
        patch,
    );
    api.add(
        of_all(Method::POST, "post_document", "Store a document under a generated key")
            .takes(COMMON)
            .takes(&[IDEMPOTENCY_KEY, SCHEMA_VERSION, TTL, KEEP_TTL])
            .body(Media::any_json())
            .returns(201, "Stored, at the path in `Location`.", when_applied()),
        post,
    );
}

async fn get(served: Shared, input: Input) -> Reply {
    served.checked_keyspace(&input, Description::check_documents).await?;
    read(&served, &input, Some(JSON)).await
}

async fn put(served: Shared, input: Input) -> Reply {
    check(&input.body).map_err(refused)?;
    served.checked_keyspace(&input, Description::check_documents).await?;
    change(&served, &input, Some(input.body.clone())).await
}

async fn delete(served: Shared, input: Input) -> Reply {
    served.checked_keyspace(&input, Description::check_documents).await?;
    change(&served, &input, None).await
}

async fn post(served: Shared, input: Input) -> Reply {
    check(&input.body).map_err(refused)?;
    let key = Bytes::from(served.new_identity());
    let created = |key: &Bytes, version, report, warnings| {
        let place = header(&format!("/v1/documents/{}/{}", segment(input.keyspace.as_bytes()), segment(key)));
        let fields = written(key, version, report, warnings);
        Ok((StatusCode::CREATED, [(LOCATION, place), (ETAG, etag(version))], json(fields)).into_response())
    };
    if input.idempotency_key.is_some() {
        let item = Item::put(&input.keyspace, key, input.body.clone()).when(Requirement::Absent).with_generated_key();
        let (version, item) = Box::pin(write_once(&served, &input, item, &Preconditions::of(&input.headers)?)).await?;
        return created(&item.key, version, None, item.warnings);
    }
    let write = with_write_options!(input.client(&served).write(key.clone(), Some(input.body.clone())), input);
    let (Written { version, warnings, .. }, report) = applied(write.if_absent().detailed().await, &input)?;
    created(&key, version, report, warnings)
}

async fn patch(served: Shared, input: Input) -> Reply {
    let patch = match media_type(&input.headers)?.as_str() {
        OPERATIONS => Patch::Operations(input.body.clone()),
        MERGE => Patch::Merge(input.body.clone()),
        other => {
            let why = format!("unsupported content type `{other}`: expected {OPERATIONS} or {MERGE}");
            let problem = Problem::bad_request(why).with_status(StatusCode::UNSUPPORTED_MEDIA_TYPE);
            return Err(problem.with_header(HeaderName::from_static("accept-patch"), &format!("{OPERATIONS}, {MERGE}")));
        }
    };
    let (key, preconditions) = (input.parameters.bytes("key"), Preconditions::of(&input.headers)?);
    served.checked_keyspace(&input, Description::check_documents).await?;
    let client = input.client(&served);
    let update = with_write_options!(client.patch(&key, patch.clone()), input);
    let patched = match preconditions.as_condition() {
        Some(Condition::Version(version)) => update.if_version(version).detailed().await,
        _ if preconditions.is_empty() => update.detailed().await,
        _ if input.idempotency_key.is_some() => {
            let item = Item::patch(&input.keyspace, key.clone(), patch.clone());
            let (version, item) = Box::pin(write_once(&served, &input, item, &preconditions)).await?;
            let mut fields = written(&key, version, None, item.warnings);
            fields.insert("cost".to_string(), patch_cost_json(&patch, &item.value.unwrap_or_default()));
            return Ok(([(ETAG, etag(version))], json(fields)).into_response());
        }
        _ => {
            // A JSON Patch never creates a document, so `*` need not hold it to one version.
            let needs_version = !(preconditions.is_existence() && matches!(patch, Patch::Operations(_)));
            let attempt = |version, left| match version {
                Some(version) if needs_version => update.clone().if_version(version).timeout(left).detailed(),
                _ => update.clone().timeout(left).detailed(),
            };
            write_as_read(&client, &key, &input, |current| preconditions.matches(current), attempt).await?
        }
    };
    let (Updated { version, value, warnings, .. }, report) = applied(patched, &input)?;
    let mut fields = written(&key, version, report, warnings);
    fields.insert("cost".to_string(), patch_cost_json(&patch, &value));
    Ok(([(ETAG, etag(version))], json(fields)).into_response())
}

pub(super) fn refused(error: DocumentError) -> Problem {
    let is_conflict = matches!(error, DocumentError::Conflict(_));
    let problem = Problem::from(crate::Error::from(error));
    // RFC 5789 asks for 409 when a patch does not apply; 412 is for conditional headers.
    if is_conflict { problem.with_status(StatusCode::CONFLICT) } else { problem }
}
