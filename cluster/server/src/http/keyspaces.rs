//! Keyspace administration: `/v1/keyspaces` does what `stormglass keyspace` does.
//!
//! A change is answered once this node has applied it, so the next request to the same node sees it.

use axum::http::header::LOCATION;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Response};
use serde::Deserialize;
use serde_json::{Value, json};
use stormglass_node::cells::Family as Retention;
use stormglass_node::metadata::{Command, Conflict, Kind, WriteOrder};
use tokio::time::{Instant, sleep};
use utoipa::ToSchema;

use super::access::Rule;
use super::endpoint::{Api, Endpoint, Media};
use super::input::Input;
use super::parameters::{IN_KEYSPACE, TIMEOUT};
use super::problem::Problem;
use super::response::{Reply, header, json, segment};
use super::{Shared, schemas};
use crate::Error;
use crate::admin::{Admin, AlterStep, Description, KeyspaceOptions, KindName, POLL};
use crate::parse::age_micros;

/// A new keyspace.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewKeyspace {
    /// 1 to 255 bytes, without a slash.
    #[schema(min_length = 1, pattern = "^[^/]+$")]
    name: String,
    /// The data model: `kv` (the default), `document` or `wide`.
    kind: Option<String>,
    /// The default is `lww`, or `linearizable` for documents.
    #[schema(value_type = Option<schemas::ConflictMode>)]
    conflict: Option<Conflict>,
    /// The replication factor. The default is the cluster's.
    #[schema(minimum = 1)]
    replication: Option<usize>,
    /// What orders last-write-wins writes that wait for a majority. `clock` saves a round trip, and loses writes if clocks differ.
    #[schema(value_type = Option<schemas::WriteOrder>)]
    order: Option<WriteOrder>,
    /// The default consistency level of writes.
    write: Option<String>,
    /// The default consistency level of reads.
    read: Option<String>,
    /// The column families of a wide keyspace.
    #[serde(default)]
    families: Vec<Family>,
    /// Partition a wide keyspace by row range, with splits at these row keys.
    #[serde(default)]
    splits: Vec<String>,
}

/// The settings to change. An omitted one keeps its value.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct KeyspaceChanges {
    /// The replication factor.
    #[schema(minimum = 1)]
    replication: Option<usize>,
    /// What orders last-write-wins writes that wait for a majority. `clock` saves a round trip, and loses writes if clocks differ.
    #[schema(value_type = Option<schemas::WriteOrder>)]
    order: Option<WriteOrder>,
    /// The default consistency level of writes.
    write: Option<String>,
    /// The default consistency level of reads.
    read: Option<String>,
    /// Column families to add, or whose retention to replace.
    #[serde(default)]
    families: Vec<Family>,
}

/// A column family with its retention.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Family {
    #[schema(pattern = "^[A-Za-z0-9_-]{1,64}$")]
    name: String,
    /// Keep this many of the newest cells of each column.
    #[schema(minimum = 1, maximum = 10000)]
    versions: Option<u32>,
    /// Keep the cells of this period, such as `7d`.
    age: Option<String>,
}

pub(super) fn routes(api: &mut Api) {
    api.tag = "keyspaces";
    let of_all = |method, name, summary| Endpoint::new(method, "/v1/keyspaces", name, summary).takes(&[TIMEOUT]);
    let all = [Media::json::<schemas::Keyspaces>()];
    api.add(of_all(Method::GET, "list_keyspaces", "List the named keyspaces").returns(200, "All of them.", all), list);
    api.add(
        of_all(Method::POST, "create_keyspace", "Create a keyspace").body(Media::json::<NewKeyspace>()).returns(
            201,
            "Created, at the path in `Location`.",
            [Media::json::<schemas::Committed>()],
        ),
        create,
    );
    let path = "/v1/keyspaces/{keyspace}";
    let one = [Media::json::<schemas::Keyspace>()];
    api.add(reading(path, "get_keyspace", "Show a keyspace's settings").returns(200, "Its settings.", one), get);
    let copying = "The data is being copied to its new replicas. Repeat the request until it returns 200.";
    api.add(
        changing(Method::PATCH, path, "alter_keyspace", "Change a keyspace's settings")
            .body(Media::json::<KeyspaceChanges>())
            .returns(202, copying, [Media::json::<schemas::Committed>()]),
        alter,
    );
    api.add(changing(Method::DELETE, path, "drop_keyspace", "Drop a keyspace and all its keys"), drop_keyspace);
    let summary = "Delete all keys, and keep the settings, indexes and schema";
    api.add(changing(Method::POST, "/v1/keyspaces/{keyspace}/truncate", "truncate_keyspace", summary), truncate);
}

/// An endpoint that reads a part of a keyspace's definition.
pub(super) fn reading(path: &'static str, name: &'static str, summary: &'static str) -> Endpoint {
    Endpoint::new(Method::GET, path, name, summary).takes(&[IN_KEYSPACE, TIMEOUT])
}

/// An endpoint that changes it.
pub(super) fn changing(method: Method, path: &'static str, name: &'static str, summary: &'static str) -> Endpoint {
    let endpoint = Endpoint::new(method, path, name, summary).open_to(Rule::Admin).takes(&[IN_KEYSPACE, TIMEOUT]);
    endpoint.returns(200, "Committed.", [Media::json::<schemas::Committed>()])
}

/// The response to a metadata change, once this node has applied it or the timeout has expired.
pub(super) async fn committed(admin: &mut Admin, input: &Input, entry: Result<u64, Error>) -> Reply {
    let entry = entry.map_err(Problem::of_change)?;
    let deadline = Instant::now() + input.timeout;
    while matches!(admin.has_applied(entry).await, Ok(false)) && Instant::now() < deadline {
        sleep(POLL).await;
    }
    Ok(json(json!({ "entry": entry })))
}

/// Commits one command.
pub(super) async fn commit(served: &Shared, input: &Input, command: Command) -> Reply {
    let mut admin = input.admin(served);
    let entry = admin.commit(command).await;
    committed(&mut admin, input, entry).await
}

/// Turns the response to a change into a 201 for the resource at `/v1/keyspaces/` and these segments.
pub(super) fn created(response: Response, segments: &[&str]) -> Response {
    let path: String = segments.iter().map(|name| format!("/{}", segment(name.as_bytes()))).collect();
    (StatusCode::CREATED, [(LOCATION, header(&format!("/v1/keyspaces{path}")))], response).into_response()
}

async fn list(served: Shared, input: Input) -> Reply {
    let keyspaces = input.admin(&served).keyspaces().await?;
    let keyspaces: Value = keyspaces.iter().map(|(name, keyspace)| keyspace_json(name, keyspace)).collect();
    Ok(json(json!({ "keyspaces": keyspaces })))
}

async fn get(served: Shared, input: Input) -> Reply {
    Ok(json(keyspace_json(&input.keyspace, &input.admin(&served).keyspace(&input.keyspace).await?)))
}

async fn create(served: Shared, input: Input) -> Reply {
    let NewKeyspace { name, kind, conflict, replication, order, write, read, families, splits } = input.json()?;
    let kind = kind.as_deref().map(kind_of).transpose()?;
    let families = retentions(families)?;
    let mut admin = input.admin(&served);
    let entry = admin
        .create(&name, &KeyspaceOptions { kind, replication, conflict, order, write, read, families, splits })
        .await;
    Ok(created(committed(&mut admin, &input, entry).await?, &[&name]))
}

async fn alter(served: Shared, input: Input) -> Reply {
    let KeyspaceChanges { replication, order, write, read, families } = input.json()?;
    let options =
        KeyspaceOptions { replication, order, write, read, families: retentions(families)?, ..Default::default() };
    let mut admin = input.admin(&served);
    let name = &input.keyspace;
    let deadline = Instant::now() + input.timeout;
    let mut entry = 0;
    for step in admin.plan_alter(name, &options).await? {
        let (command, replication) = match step {
            AlterStep::Commit(command) => ((*command), None),
            AlterStep::Replicate(replication) => {
                (Command::SetReplication { keyspace: name.clone(), replication }, Some(replication))
            }
        };
        entry = admin.commit(command).await.map_err(|error| Problem::of_change(error).after_entry(entry))?;
        while let Some(replication) = replication
            && !(admin.has_replication(name, replication, entry).await)
                .map_err(|error| Problem::from(error).after_entry(entry))?
        {
            if Instant::now() >= deadline {
                return Ok((StatusCode::ACCEPTED, json(json!({ "entry": entry }))).into_response());
            }
            sleep(POLL).await;
        }
    }
    committed(&mut admin, &input, Ok(entry)).await
}

async fn drop_keyspace(served: Shared, input: Input) -> Reply {
    commit(&served, &input, Command::DropKeyspace { name: input.keyspace.clone() }).await
}

async fn truncate(served: Shared, input: Input) -> Reply {
    let mut admin = input.admin(&served);
    let entry = admin.truncate(&input.keyspace).await;
    committed(&mut admin, &input, entry).await
}

fn kind_of(name: &str) -> Result<KindName, Problem> {
    KindName::all().find(|kind| kind.as_str() == name).ok_or_else(|| {
        let known = KindName::all().map(KindName::as_str).collect::<Vec<_>>().join(", ");
        Problem::bad_request(format!("unknown kind `{name}`: expected one of {known}"))
    })
}

fn retentions(families: Vec<Family>) -> Result<Vec<(String, Retention)>, Problem> {
    let retention = |Family { name, versions, age }| {
        let age_micros = age.as_deref().map(age_micros).transpose().map_err(Problem::bad_request)?;
        Ok((name, Retention { versions, age_micros }))
    };
    families.into_iter().map(retention).collect()
}

/// A keyspace in the form that creates it.
fn keyspace_json(name: &str, keyspace: &Description) -> Value {
    let settings = &keyspace.settings;
    let mut fields = json!({
        "name": name, "kind": keyspace.kind_name(), "conflict": settings.conflict, "replication": settings.replication,
        "order": settings.order, "write": settings.write, "read": settings.read,
    });
    if let Kind::Wide(layout) = &keyspace.kind {
        let family = |(name, retention): (&String, &Retention)| {
            let age = retention.age_micros.map(std::time::Duration::from_micros).map(humantime::format_duration);
            json!({ "name": name, "versions": retention.versions, "age": age.map(|age| age.to_string()) })
        };
        fields["families"] = layout.families.iter().map(family).collect();
        fields["splits"] = json!(layout.splits);
    }
    fields
}
