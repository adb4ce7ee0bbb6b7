//! The document API: `/v1/documents/KEYSPACE/KEY` is a JSON document, and `PATCH` changes part of it.
//! `POST /v1/documents/KEYSPACE` stores a document under a generated key. `queries.rs` has the index queries.

use axum::http::header::{ETAG, LOCATION};
use axum::http::{HeaderName, Method, StatusCode};
use axum::response::IntoResponse;
use bytes::Bytes;
use stormglass_node::client::{Changed, Client, Condition, Item, Patched, Requirement};
use stormglass_node::coordinator::{Completed, Failure};
use stormglass_node::documents::{DocumentError, Patch, check};
use tokio::time::Instant;

use super::conditions::{Preconditions, differs};
use super::endpoint::{Api, Endpoint, Media};
use super::headers::media_type;
use super::input::Input;
use super::keys::{change, overtaken, read};
use super::parameters::{
    COMMON, CONDITIONS, IDEMPOTENCY_KEY, IF_MATCH, IN_KEYSPACE, KEEP_TTL, KEY, SCHEMA_VERSION, TTL,
};
use super::problem::Problem;
use super::response::{JSON, Reply, etag, header, json, segment, written};
use super::transactions::write_once;
use super::{Shared, schemas};
use crate::admin::Description;
use crate::members::Dial;
use crate::render::patch_cost_json;

const OPERATIONS: &str = "application/json-patch+json";

const MERGE: &str = "application/merge-patch+json";

pub(super) fn routes<W: Dial>(api: &mut Api<W>) {
    api.tag = "documents";
    let of_all =
        |method, name, summary| Endpoint::new(method, "/v1/documents/{keyspace}", name, summary).takes(&[IN_KEYSPACE]);
    let of_one = |method, name, summary| {
        Endpoint::new(method, "/v1/documents/{keyspace}/{*key}", name, summary).takes(&[IN_KEYSPACE, KEY]).takes(COMMON)
    };
    let applied = || [Media::json::<schemas::Written>()];
    let write = |method, name, summary| {
        of_one(method, name, summary).takes(&[IDEMPOTENCY_KEY]).returns(200, "Applied.", applied())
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
            .returns(201, "Stored, at the path in `Location`.", applied()),
        post,
    );
}

async fn get<W: Dial>(served: Shared<W>, input: Input) -> Reply {
    served.checked_keyspace(&input, Description::check_documents).await?;
    read(&served, &input, Some(JSON)).await
}

async fn put<W: Dial>(served: Shared<W>, input: Input) -> Reply {
    check(&input.body).map_err(refused)?;
    served.checked_keyspace(&input, Description::check_documents).await?;
    change(&served, &input, Some(input.body.clone())).await
}

async fn delete<W: Dial>(served: Shared<W>, input: Input) -> Reply {
    served.checked_keyspace(&input, Description::check_documents).await?;
    change(&served, &input, None).await
}

async fn post<W: Dial>(served: Shared<W>, input: Input) -> Reply {
    check(&input.body).map_err(refused)?;
    let (key, mut client) = (Bytes::from(served.new_identity()), input.client(&served));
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
    let Completed { result, report } =
        client.put_if(key.clone(), input.body.clone(), Condition::Absent, input.level, input.timeout).await;
    match result.map_err(|failure| Problem::of(failure, report.as_ref()))? {
        Changed::Made(version) => created(&key, version, report.filter(|_| input.wants_report), client.take_warnings()),
        Changed::Differs(current) => Err(differs(&current, None)),
    }
}

async fn patch<W: Dial>(served: Shared<W>, input: Input) -> Reply {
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
    let mut client = input.client(&served);
    let Completed { result, report } = match preconditions.as_condition() {
        Some(Condition::Version(version)) => {
            client.patch(key.clone(), &patch, Some(version), input.level, input.timeout).await
        }
        _ if preconditions.is_empty() => client.patch(key.clone(), &patch, None, input.level, input.timeout).await,
        _ if input.idempotency_key.is_some() => {
            let item = Item::patch(&input.keyspace, key.clone(), patch.clone());
            let (version, item) = Box::pin(write_once(&served, &input, item, &preconditions)).await?;
            let mut fields = written(&key, version, None, item.warnings);
            fields.insert("cost".to_string(), patch_cost_json(&patch, &item.value.unwrap_or_default(), 0));
            return Ok(([(ETAG, etag(version))], json(fields)).into_response());
        }
        _ => patch_as_read(&mut client, (&key, &patch), &preconditions, &input).await,
    };
    let patched = result.map_err(|failure| Problem::of(failure, report.as_ref()))?;
    let report = report.filter(|_| input.wants_report);
    match patched {
        Patched::Made { version, document, begun_again } => {
            let mut fields = written(&key, version, report, client.take_warnings());
            fields.insert("cost".to_string(), patch_cost_json(&patch, &document, begun_again));
            Ok(([(ETAG, etag(version))], json(fields)).into_response())
        }
        Patched::Differs(current) => Err(differs(&current, report.as_ref())),
        Patched::Refused(error) => Err(refused(error)),
    }
}

/// Reads a document, evaluates `If-Match`, and patches the version that was read.
async fn patch_as_read<W: Dial>(
    client: &mut Client<W>,
    (key, patch): (&Bytes, &Patch),
    preconditions: &Preconditions,
    input: &Input,
) -> Completed<Patched> {
    let started = Instant::now();
    let Completed { result, mut report } = client.get(key.clone(), input.level, input.timeout).await;
    let mut current = match result {
        Ok(current) => current,
        Err(failure) => return Completed { result: Err(Failure { unknown: false, ..failure }), report },
    };
    // A JSON Patch never creates a document, so `*` need not hold it to one version.
    let needs_version = !(preconditions.is_existence() && matches!(patch, Patch::Operations(_)));
    while preconditions.matches(&current) {
        let left = input.timeout.saturating_sub(started.elapsed());
        if left.is_zero() {
            return Completed { result: Err(overtaken()), report };
        }
        let patched =
            client.patch(key.clone(), patch, current.version.filter(|_| needs_version), input.level, left).await;
        match patched.result {
            Ok(Patched::Differs(other)) => (current, report) = (other, patched.report),
            _ => return patched,
        }
    }
    Completed { result: Ok(Patched::Differs(current)), report }
}

pub(super) fn refused(error: DocumentError) -> Problem {
    let is_conflict = matches!(error, DocumentError::Conflict(_));
    let problem = Problem::from(crate::Error::from(error));
    // RFC 5789 asks for 409 when a patch does not apply; 412 is for conditional headers.
    if is_conflict { problem.with_status(StatusCode::CONFLICT) } else { problem }
}
