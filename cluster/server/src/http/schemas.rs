//! The schemas of JSON bodies in the OpenAPI document.
//!
//! `render.rs` builds these bodies for the command line too. The tests in `cluster/tests/http` validate every response against its schema.

#![expect(dead_code, reason = "these types only describe JSON")]

use std::collections::BTreeMap;

use serde_json::Value;
use utoipa::ToSchema;

use super::keyspaces::Family;

/// A failure (RFC 9457).
#[derive(ToSchema)]
pub(super) struct Problem {
    status: u16,
    title: String,
    /// The stable error code, such as `keyspace_not_found`. Later versions may add codes.
    code: String,
    detail: String,
    outcome: Outcome,
    /// The key's current version, after a failed condition or a deletion.
    version: Option<String>,
    /// The Raft log index of the last step that an alteration applied before it failed.
    entry: Option<u64>,
    report: Option<Report>,
    /// Every item of a cancelled transaction.
    items: Option<Vec<TransactionOutcome>>,
}

/// A committed transaction.
#[derive(ToSchema)]
pub(super) struct Transacted {
    committed: bool,
    /// What its changes carry in a feed. It may be null if nothing was written.
    id: Option<String>,
    /// Whether this is the stored result of an earlier request with the same `Idempotency-Key`.
    replayed: bool,
    items: Vec<TransactionOutcome>,
}

/// A key after a transaction.
#[derive(ToSchema)]
struct TransactionOutcome {
    keyspace: String,
    key: String,
    key_base64: Option<String>,
    version: Option<String>,
    /// Null if the key has none. A put or a delete has the field only with `return_values`.
    value: Option<String>,
    value_base64: Option<String>,
    /// The value, if it is JSON and the request has `json_values`.
    document: Option<Value>,
    old: Option<OldValue>,
    expires: Option<String>,
    warnings: Option<Vec<String>>,
    /// Why this item has cancelled the transaction, as a stable error code.
    code: Option<String>,
    error: Option<String>,
}

/// The value that a write has replaced.
#[derive(ToSchema)]
struct OldValue {
    value: Option<String>,
    value_base64: Option<String>,
    document: Option<Value>,
}

/// A keyspace's change feed.
#[derive(ToSchema)]
pub(super) struct Feed {
    retention: String,
    /// Its size limit.
    max_bytes: Option<u64>,
    /// Whether it covers the rows from before it.
    is_built: bool,
    rows_seen: u64,
    /// Why the build is waiting.
    obstacle: Option<String>,
}

#[derive(ToSchema)]
pub(super) struct ChangePage {
    changes: Vec<Change>,
    /// The cursor after this page.
    after: String,
    /// The path and query of the next page.
    next: String,
    /// Whether the reader now has all that was committed before this request.
    is_at_end: bool,
}

/// One committed change of a key.
#[derive(ToSchema)]
struct Change {
    /// `insert`, `update`, `delete` or `expire`.
    r#type: String,
    key: String,
    key_base64: Option<String>,
    version: String,
    shard: u16,
    /// It rises within the shard, with gaps.
    sequence: u64,
    value: Option<String>,
    value_base64: Option<String>,
    /// The value, if it is JSON and the request has `json_values`.
    document: Option<Value>,
    old: Option<OldValue>,
    expires: Option<String>,
    /// The id of the transaction that made it.
    transaction: Option<String>,
    /// How many changes that transaction has made in this keyspace.
    transaction_changes: Option<u32>,
}

#[derive(ToSchema)]
struct DuplicateKey {
    key: String,
    key_base64: Option<String>,
}

/// A node that can be stopped.
#[derive(ToSchema)]
pub(super) struct OkToStop {
    node: String,
    ok_to_stop: bool,
    /// Empty: a refusal is a problem document, with the reasons in `detail`.
    reasons: Vec<String>,
}

/// Whether a failed request may have changed something.
#[derive(ToSchema)]
#[schema(rename_all = "snake_case")]
enum Outcome {
    NotApplied,
    Unknown,
}

/// How the replicas responded.
#[derive(ToSchema)]
struct Report {
    level: String,
    required: u32,
    coordinator: String,
    took_micros: u64,
    answers: Vec<ReplicaAnswer>,
}

/// The response of one replica.
#[derive(ToSchema)]
struct ReplicaAnswer {
    node: String,
    /// `nothing`, `holds`, `applied`, `superseded` or `refused`.
    said: String,
    version: Option<String>,
    after_micros: Option<u64>,
    repaired: bool,
    reason: Option<String>,
}

/// An applied write. Here and elsewhere, bytes that are not UTF-8 have their exact value in the field `NAME_base64`.
#[derive(ToSchema)]
pub(super) struct Written {
    key: String,
    key_base64: Option<String>,
    version: String,
    /// Violations of a schema that only warns, or that a cell has already expired.
    warnings: Option<Vec<String>>,
    cost: Option<PatchCost>,
    /// The key's value after an increment.
    value: Option<String>,
    /// The value, if it is JSON and the request has `json_values`.
    document: Option<Value>,
    report: Option<Report>,
}

/// The cost of a patch.
#[derive(ToSchema)]
struct PatchCost {
    bytes_asked: u64,
    bytes_written: u64,
    /// Retries caused by concurrent writes.
    begun_again: u32,
}

/// A key's newest value, and all its siblings in a keyspace that keeps them.
#[derive(ToSchema)]
pub(super) struct KeyValues {
    key: String,
    key_base64: Option<String>,
    value: Option<String>,
    value_base64: Option<String>,
    /// The value, if it is JSON and the request has `json_values`.
    document: Option<Value>,
    version: String,
    /// The causal context for `Stormglass-Context`.
    context: Option<String>,
    siblings: Option<Vec<Sibling>>,
    /// When the value expires (RFC 3339), if it has a TTL.
    expires: Option<String>,
    report: Option<Report>,
}

#[derive(ToSchema)]
pub(super) struct BatchOutcomes {
    items: Vec<BatchOutcome>,
}

/// The outcome of one item of a batch.
#[derive(ToSchema)]
struct BatchOutcome {
    key: String,
    key_base64: Option<String>,
    /// `ok`, `not_read`, `not_applied` or `unknown`.
    outcome: String,
    /// The value read; null if the key has none.
    value: Option<String>,
    /// The value, if it is JSON and the request has `json_values`.
    document: Option<Value>,
    value_base64: Option<String>,
    version: Option<String>,
    context: Option<String>,
    siblings: Option<Vec<Sibling>>,
    /// When the value expires (RFC 3339), if it has a TTL.
    expires: Option<String>,
    warnings: Option<Vec<String>>,
    /// The stable error code of a failed item.
    code: Option<String>,
    error: Option<String>,
}

#[derive(ToSchema)]
struct Sibling {
    value: String,
    value_base64: Option<String>,
}

#[derive(ToSchema)]
pub(super) struct KeyPage {
    rows: Vec<KeyRow>,
    /// The parameter `after` of the next page; null on the last.
    #[schema(required)]
    after: Option<String>,
    /// The path and query of the next page; null on the last.
    #[schema(required)]
    next: Option<String>,
}

#[derive(ToSchema)]
struct KeyRow {
    key: String,
    key_base64: Option<String>,
    version: Option<String>,
    /// The value, if it is JSON and the request has `json_values`.
    document: Option<Value>,
    value: Option<String>,
    value_base64: Option<String>,
    /// When the value expires (RFC 3339), if it has a TTL.
    expires: Option<String>,
    /// How many concurrent values the key has beside this one, if any. A read of the key returns them all.
    other_siblings: Option<u64>,
}

#[derive(ToSchema)]
pub(super) struct DocumentPage {
    documents: Vec<FoundDocument>,
    /// The parameter `after` of the next page; null on the last.
    #[schema(required)]
    after: Option<String>,
    /// The documents that were read for this page, including those that a filter rejected.
    examined: u64,
    /// The number of matching documents, if the request asked for it.
    count: Option<u64>,
    /// The path and query of the next page; null on the last.
    #[schema(required)]
    next: Option<String>,
    cost: Option<Fields>,
}

#[derive(ToSchema)]
struct FoundDocument {
    key: String,
    key_base64: Option<String>,
    document: Value,
    version: Option<String>,
    /// When the value expires (RFC 3339), if it has a TTL.
    expires: Option<String>,
}

/// A JSON Patch (RFC 6902).
#[derive(ToSchema)]
pub(super) struct JsonPatch(Vec<PatchOperation>);

#[derive(ToSchema)]
struct PatchOperation {
    /// `add`, `remove`, `replace`, `move`, `copy` or `test`.
    op: String,
    /// A JSON Pointer.
    path: String,
    from: Option<String>,
    value: Option<Value>,
}

/// A JSON Merge Patch (RFC 7396). A field that is null is removed.
#[derive(ToSchema)]
pub(super) struct MergePatch(BTreeMap<String, Value>);

#[derive(ToSchema)]
pub(super) struct CellPage {
    cells: Vec<Cell>,
    /// The parameter `after` of the next page; null on the last.
    #[schema(required)]
    after: Option<String>,
    /// The same in standard base64.
    #[schema(required)]
    next: Option<String>,
    costs: Option<Vec<Fields>>,
}

#[derive(ToSchema)]
struct Cell {
    row: String,
    row_base64: Option<String>,
    family: String,
    qualifier: String,
    qualifier_base64: Option<String>,
    /// Microseconds since 1970.
    timestamp: u64,
    /// The timestamp in RFC 3339.
    time: String,
    value: String,
    value_base64: Option<String>,
}

/// A committed metadata change.
#[derive(ToSchema)]
pub(super) struct Committed {
    /// Its Raft log index.
    entry: u64,
}

/// How concurrent writes are resolved.
#[derive(ToSchema)]
#[schema(rename_all = "snake_case")]
pub(super) enum ConflictMode {
    Lww,
    Siblings,
    Linearizable,
}

/// What orders last-write-wins writes that wait for a majority.
#[derive(ToSchema)]
#[schema(rename_all = "snake_case")]
pub(super) enum WriteOrder {
    Quorum,
    Clock,
}

#[derive(ToSchema)]
pub(super) struct Keyspaces {
    keyspaces: Vec<Keyspace>,
}

#[derive(ToSchema)]
pub(super) struct Keyspace {
    name: String,
    kind: String,
    conflict: ConflictMode,
    order: WriteOrder,
    replication: u32,
    write: String,
    read: String,
    families: Option<Vec<Family>>,
    splits: Option<Vec<String>>,
}

#[derive(ToSchema)]
pub(super) struct Indexes {
    indexes: Vec<Index>,
    /// The nodes that did not answer, and are not included.
    unreachable: Vec<String>,
}

/// An index, with its progress and usage summed over the nodes that answer.
#[derive(ToSchema)]
pub(super) struct Index {
    name: String,
    on: String,
    range: bool,
    each: bool,
    unique: bool,
    is_built: bool,
    /// The documents that block the build of a unique index, and the first of them, each after the one that has its value.
    documents_duplicate: Option<u64>,
    duplicates: Option<Vec<Vec<DuplicateKey>>>,
    /// Why that build is waiting.
    obstacle: Option<String>,
    partitions_built: u32,
    partitions_to_build: u32,
    pages_read: u64,
    rows_written: u64,
    rows_written_bytes: u64,
    entries_written: u64,
    entries_written_bytes: u64,
    write_cost_increase_percent: Option<f64>,
}

#[derive(ToSchema)]
pub(super) struct StoredSchema {
    /// Whether invalid documents are rejected.
    refuses: bool,
    /// The text of the JSON Schema.
    schema: String,
}

/// One change, named by its only field: `move`, `wrap`, `unwrap`, `split` or `join`.
#[derive(ToSchema)]
pub(super) struct MigrationChange(BTreeMap<String, Value>);

#[derive(ToSchema)]
pub(super) struct Migration {
    /// The migration's number within the keyspace.
    step: u32,
    is_undone: bool,
    is_paused: bool,
    /// Whether the backfill has finished, so that the migration can be closed.
    is_done: bool,
    documents_seen: u64,
    documents_rewritten: u64,
    /// The version that reads return. This and the next three fields are absent while a node of an older build runs the backfill.
    schema_version: Option<u32>,
    /// The version that writers may also state.
    other_schema_version: Option<u32>,
    documents_unconverted: Option<u64>,
    /// The first hundred of them.
    unconverted: Option<Vec<Unconverted>>,
}

/// A document that stays as it is, because converting it would lose information.
#[derive(ToSchema)]
struct Unconverted {
    key: String,
    key_base64: Option<String>,
    reason: String,
}

/// Diagnostic fields, as the corresponding command prints them with `--json`.
#[derive(ToSchema)]
pub(super) struct Fields(BTreeMap<String, Value>);

#[derive(ToSchema)]
pub(super) struct Table(Vec<Fields>);
