//! The indexes, the schema and the migration of a document keyspace, below `/v1/keyspaces/KEYSPACE`.
//!
//! An index is built and a migration is backfilled in the background. A client polls `is_built` or `is_done`.

use axum::http::{Method, StatusCode};
use serde::Deserialize;
use serde_json::json;
use serde_json::value::RawValue;
use stormglass_node::access::Need;
use stormglass_node::documents::{IndexDefinition, Reshape};
use stormglass_node::metadata::{Command, KeyspaceSchema, MigrationStep};
use stormglass_node::outcome::ErrorCode;
use utoipa::ToSchema;

use super::endpoint::{Api, Endpoint, Media};
use super::input::Input;
use super::keyspaces::{changing, commit, committed, created, reading};
use super::parameters::{IN_KEYSPACE, Parameter, Shape, TIMEOUT};
use super::problem::Problem;
use super::response::{Reply, json};
use super::{Shared, schemas};
use crate::admin::{schema, unique_index_json};
use crate::render::migration_json;

const INDEX: Parameter = Parameter::path("index", "The index's name.");

/// The path of a field: `address.city`, or `/address/city` if a name contains dots. A compound index has a list of paths.
#[derive(Deserialize, ToSchema)]
#[serde(untagged, expecting = "`on` must be a path or a list of paths")]
enum IndexPaths {
    One(String),
    Several(Vec<String>),
}

/// A new index.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewIndex {
    /// 1 to 255 bytes, without a slash.
    #[schema(min_length = 1, pattern = "^[^/]+$")]
    name: String,
    on: IndexPaths,
    /// Also support ordered range queries.
    #[serde(default)]
    range: bool,
    /// Index each element of the arrays on the path.
    #[serde(default)]
    each: bool,
    /// No two documents may have the same value. Documents where it is missing or null are exempt.
    #[serde(default)]
    unique: bool,
}

/// A new migration.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewMigration {
    /// As for `stormglass keyspace migration begin`, such as `[{"move": {"from": "town", "to": "address.city"}}]`.
    #[schema(value_type = Vec<schemas::MigrationChange>, min_items = 1)]
    changes: Box<RawValue>,
}

pub(super) fn routes(api: &mut Api) {
    api.tag = "indexes";
    let path = "/v1/keyspaces/{keyspace}/indexes";
    let all = [Media::json::<schemas::Indexes>()];
    api.add(reading(path, "list_indexes", "List the indexes").returns(200, "All of them.", all), list_indexes);
    api.add(
        Endpoint::new(Method::POST, path, "create_index", "Create an index")
            .takes(&[IN_KEYSPACE, TIMEOUT])
            .body(Media::json::<NewIndex>())
            .returns(201, "Created. Poll `Location` until `is_built`.", [Media::json::<schemas::Committed>()]),
        create_index,
    );
    let path = "/v1/keyspaces/{keyspace}/indexes/{index}";
    let one = [Media::json::<schemas::Index>()];
    api.add(reading(path, "get_index", "Show an index").takes(&[INDEX]).returns(200, "Its state.", one), get_index);
    api.add(changing(Method::DELETE, path, "drop_index", "Drop an index").takes(&[INDEX]), drop_index);

    api.tag = "schemas";
    let path = "/v1/keyspaces/{keyspace}/schema";
    let one = [Media::json::<schemas::StoredSchema>()];
    api.add(reading(path, "get_schema", "Show the JSON Schema").returns(200, "The schema.", one), get_schema);
    api.add(
        changing(Method::PUT, path, "set_schema", "Validate future writes against a JSON Schema")
            .takes(&[Parameter::query(
                "refuse",
                "`false` stores invalid documents, with a warning. The default is `true`.",
            )
            .of(Shape::Switch)])
            .body(Media::any_json()),
        set_schema,
    );
    api.add(changing(Method::DELETE, path, "remove_schema", "Remove the JSON Schema"), remove_schema);

    api.tag = "migrations";
    let path = "/v1/keyspaces/{keyspace}/migration";
    let one = [Media::json::<schemas::Migration>()];
    api.add(
        reading(path, "get_migration", "Show the open migration").returns(200, "Its progress.", one),
        get_migration,
    );
    api.add(
        changing(Method::POST, path, "begin_migration", "Begin a migration").body(Media::json::<NewMigration>()),
        begin,
    );
    let step = |path, name, summary| changing(Method::POST, path, name, summary);
    api.add(
        step("/v1/keyspaces/{keyspace}/migration/pause", "pause_migration", "Pause the backfill"),
        |served, input| migrate(served, input, MigrationStep::Pause),
    );
    api.add(
        step("/v1/keyspaces/{keyspace}/migration/resume", "resume_migration", "Resume the backfill"),
        |served, input| migrate(served, input, MigrationStep::Resume),
    );
    api.add(
        step("/v1/keyspaces/{keyspace}/migration/undo", "undo_migration", "Reverse the migration"),
        |served, input| migrate(served, input, MigrationStep::Undo),
    );
    api.add(
        step("/v1/keyspaces/{keyspace}/migration/close", "close_migration", "Close a finished migration"),
        |served, input| migrate(served, input, MigrationStep::Close),
    );
}

async fn list_indexes(served: Shared, input: Input) -> Reply {
    let mut admin = input.admin(&served);
    let (states, away) = admin.indexes(&input.keyspace).await?;
    let mut indexes = Vec::new();
    for state in &states {
        indexes.push(unique_index_json(state, admin.uniqueness(&input.keyspace, &state.name).await?.as_ref()));
    }
    let away: Vec<String> = away.iter().map(ToString::to_string).collect();
    Ok(json(json!({ "indexes": indexes, "unreachable": away })))
}

async fn get_index(served: Shared, input: Input) -> Reply {
    let name = input.parameters.text("index")?.unwrap_or_default();
    let (indexes, _) = input.admin(&served).indexes(&input.keyspace).await?;
    let index = indexes.iter().find(|index| index.name == name).ok_or_else(|| {
        let reason = format!("keyspace `{}` has no index `{name}`", input.keyspace);
        Problem::new(ErrorCode::IndexNotFound, reason).with_status(StatusCode::NOT_FOUND)
    })?;
    Ok(json(unique_index_json(index, input.admin(&served).uniqueness(&input.keyspace, &name).await?.as_ref())))
}

async fn create_index(served: Shared, input: Input) -> Reply {
    let NewIndex { name, on, range, each, unique } = input.json()?;
    let paths = match on {
        IndexPaths::One(path) => vec![path],
        IndexPaths::Several(paths) => paths,
    };
    let on = IndexDefinition::new(&paths, range, each).map_err(Problem::bad_request)?;
    let mut admin = input.admin(&served);
    let entry = match unique {
        true => admin.create_unique_index(&input.keyspace, &name, on).await,
        false => admin.commit(Command::CreateIndex { keyspace: input.keyspace.clone(), name: name.clone(), on }).await,
    };
    Ok(created(committed(&mut admin, &input, entry).await?, &[&input.keyspace, "indexes", &name]))
}

async fn drop_index(served: Shared, input: Input) -> Reply {
    let name = input.parameters.text("index")?.unwrap_or_default();
    let dropped = commit(&served, &input, Command::DropIndex { keyspace: input.keyspace.clone(), name }).await;
    // Here the index is the resource, and not a parameter of a query.
    dropped.map_err(|problem| match problem.code() {
        ErrorCode::IndexNotFound => problem.with_status(StatusCode::NOT_FOUND),
        _ => problem,
    })
}

async fn get_schema(served: Shared, input: Input) -> Reply {
    let mut admin = input.admin(&served);
    let name = &input.keyspace;
    let Some(KeyspaceSchema { refuses, text, .. }) = admin.record(&format!("schema/{name}")).await? else {
        admin.keyspace(name).await?;
        return Err(Problem::new(ErrorCode::NotFound, format!("keyspace `{name}` has no schema")));
    };
    Ok(json(json!({ "refuses": refuses, "schema": text })))
}

async fn set_schema(served: Shared, input: Input) -> Reply {
    let refuses = input.parameters.parsed("refuse", crate::parse::boolean)?.unwrap_or(true);
    let schema = schema(input.body.to_vec(), refuses).map_err(Problem::bad_request)?;
    commit(&served, &input, Command::SetSchema { keyspace: input.keyspace.clone(), schema: Some(schema) }).await
}

async fn remove_schema(served: Shared, input: Input) -> Reply {
    commit(&served, &input, Command::SetSchema { keyspace: input.keyspace.clone(), schema: None }).await
}

async fn get_migration(served: Shared, input: Input) -> Reply {
    let none = || Problem::new(ErrorCode::NotFound, format!("keyspace `{}` has no open migration", input.keyspace));
    let (state, mut report) = input.admin(&served).migration(&input.keyspace).await?.ok_or_else(none)?;
    // The other nodes answered this node, which may see every key.
    if !input.identity.caller.as_ref().is_some_and(|caller| caller.may(Need::Read(&input.keyspace))) {
        report.iter_mut().for_each(|report| report.examples.clear());
    }
    Ok(json(migration_json(&state, report.as_ref())))
}

async fn begin(served: Shared, input: Input) -> Reply {
    let NewMigration { changes } = input.json()?;
    let changes = Reshape::read(changes.get()).map_err(Problem::bad_request)?;
    migrate(served, input, MigrationStep::Begin { changes }).await
}

async fn migrate(served: Shared, input: Input, step: MigrationStep) -> Reply {
    let mut admin = input.admin(&served);
    let entry = admin.migrate(&input.keyspace, step).await;
    committed(&mut admin, &input, entry).await
}
