//! Time to live. A hidden index orders the items by their time of expiry, and each node with an endpoint searches it now and then.
//!
//! As in DynamoDB, an expired item stays visible until it is deleted, and a time more than five years ago does not count.

use bytes::Bytes;
use futures_util::future::join_all;
use serde_json::{Value as Json, json};
use stormglass_node::tables;

use super::definition::change_table;
use super::describe::table_name;
use super::{Call, object};
use crate::error::{Error, Result};
use crate::request::{Constraints, Members};
use crate::store::{Address, Effect, Range, Write};
use crate::table::Description;
use crate::value::Number;

const AGE_SECONDS_MAX: u64 = 5 * 365 * 86_400;
const DELETED_AT_ONCE: usize = 50;

pub(super) async fn update(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let mut constraints = Constraints::default();
    let name = table_name(request)?;
    let mut attribute = "";
    let mut is_enabled = false;
    if let Some(given) = constraints.required("timeToLiveSpecification", request.object("TimeToLiveSpecification")?) {
        let path = "timeToLiveSpecification.attributeName";
        is_enabled = constraints.required("timeToLiveSpecification.enabled", given.flag("Enabled")?) == Some(true);
        if let Some(given) = constraints.required(path, given.text("AttributeName")?) {
            constraints.length(path, given, given.len(), 1..=255);
            attribute = given;
        }
    }
    constraints.finish()?;
    let change = |description: &mut Description| {
        let problem = match (description.time_to_live.as_deref(), is_enabled) {
            (Some(other), true) if other != attribute => {
                "TimeToLive is already enabled with a different attribute name"
            }
            (Some(other), false) if other != attribute => "TimeToLive is active on a different AttributeName",
            (Some(_), true) => "TimeToLive is already enabled",
            (None, false) => "TimeToLive is already disabled",
            _ => {
                description.time_to_live = is_enabled.then(|| attribute.to_string());
                return Ok(());
            }
        };
        Err(Error::invalid(problem))
    };
    change_table(call, name, change).await?;
    Ok(json!({ "TimeToLiveSpecification": { "AttributeName": attribute, "Enabled": is_enabled } }))
}

pub(super) async fn describe(call: Call<'_>, request: Members<'_>) -> Result<Json> {
    let attribute = call.latest_table(table_name(request)?).await?.description.time_to_live.clone();
    let status = if attribute.is_some() { "ENABLED" } else { "DISABLED" };
    let description = object([("TimeToLiveStatus", Some(status.into())), ("AttributeName", attribute.map(Json::from))]);
    Ok(json!({ "TimeToLiveDescription": description }))
}

/// Deletes one page of expired items, from the start or from a boundary on, and returns the next boundary.
pub(crate) async fn sweep_page(call: Call<'_>, name: &str, boundary: Option<Bytes>) -> Result<Option<Bytes>> {
    if call.known_table(name)?.is_none_or(|table| table.expiry_key().is_none()) {
        return Ok(None);
    }
    // A node that is behind must not delete after the time to live was disabled.
    let Some(attribute) = call.latest_table(name).await?.expiry_key() else { return Ok(None) };
    let at = |seconds: u64| tables::position(&tables::index_value(&[Number::from(seconds).bytes()]), &[]);
    let now = call.store.agreed_micros().await / 1_000_000;
    let range = Range {
        keys: None,
        table: name,
        index: Some(vec![attribute]),
        from: boundary.unwrap_or_else(|| at(now.saturating_sub(AGE_SECONDS_MAX))),
        until: at(now),
        is_descending: false,
        limit: DELETED_AT_ONCE,
        is_consistent: true,
    };
    let page = call.store.page(&range).await?;
    let mut pending = Vec::new();
    for (key, item, version) in page.rows {
        let address = Address { table: name.to_string(), key };
        pending.push(call.store.write(Write { address, effect: Effect::Expire(item), expected: Some(Some(version)) }));
    }
    join_all(pending).await.into_iter().try_for_each(|written| written.map(drop))?;
    Ok(page.next)
}
