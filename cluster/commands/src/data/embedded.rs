//! `get`, `put` and `delete` on a directory, without a server.
//! Each closes the engine cleanly, so the next command needs no recovery.

use std::path::Path;
use std::process::ExitCode;

use engine::world::real::RealWorld;
use engine::world::{Clock, WallTime, World};
use serde_json::Value;
use stormglass_node::client::Expiry;
use stormglass_node::embedded::Embedded;
use stormglass_node::outcome::ErrorCode;
use stormglass_server::render::object_of_key;

use super::arguments::{Delete, Get, Put};
use super::keys::{print_read, value_to_put};
use crate::arguments::engine::EngineArguments;
use crate::error::Failed;
use crate::output::print;
use crate::values::{checked_key, write_value};

async fn open(data: &Path, engine: &EngineArguments, create: bool) -> Result<Embedded, Failed> {
    Ok(Embedded::open(RealWorld::new(), data, engine.options(create)).await?)
}

pub(crate) async fn get(data: &Path, get: &Get, json: bool) -> Result<ExitCode, Failed> {
    let key = checked_key(&get.key, get.target.key_base64)?;
    let database = Embedded::open_for_reading(RealWorld::new(), data, get.target.engine.options(false)).await?;
    let value = database.get(&key).await?;
    database.close().await?;
    if json {
        return Ok(print_read(object_of_key(&key), value.as_deref()));
    }
    let value = value.ok_or_else(|| Failed::negative(ErrorCode::NotFound, format!("{} has no value", get.key)))?;
    write_value(&value)?;
    Ok(ExitCode::SUCCESS)
}

pub(crate) async fn put(data: &Path, put: &Put, json: bool) -> Result<ExitCode, Failed> {
    let key = checked_key(&put.key, put.target.key_base64)?;
    let value = value_to_put(put)?;
    stormglass_node::limits::check_value(&value)?;
    let database = open(data, &put.target.engine, true).await?;
    match put.ttl.ttl {
        Some(Expiry::After(ttl)) => {
            let now = RealWorld::new().clock().wall().micros;
            let micros = now.saturating_add(u64::try_from(ttl.as_micros()).unwrap_or(u64::MAX));
            database.put_until(&key, value, WallTime { micros }).await?;
        }
        _ => database.put(&key, value).await?,
    }
    database.close().await?;
    written(&key, json)
}

pub(crate) async fn delete(data: &Path, delete: &Delete, json: bool) -> Result<ExitCode, Failed> {
    let key = checked_key(&delete.key, delete.target.key_base64)?;
    let database = open(data, &delete.target.engine, false).await?;
    database.delete(&key).await?;
    database.close().await?;
    written(&key, json)
}

fn written(key: &[u8], json: bool) -> Result<ExitCode, Failed> {
    print(&if json { Value::Object(object_of_key(key)).to_string() } else { "ok".to_string() });
    Ok(ExitCode::SUCCESS)
}
