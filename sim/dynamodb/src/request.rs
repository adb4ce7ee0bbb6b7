//! An application's request, with what a plugin says about its caller in the header `X-Storm-Call`.
//! Signatures are not checked.

use std::collections::BTreeSet;
use std::time::Instant;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;

use crate::plan::is_actor;

/// Whose code has made a call.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Origin {
    /// It meets no fault, and is never held.
    Fixture,
    /// It meets no fault.
    Test,
    /// A library under test, on behalf of the test. The test has chosen the consistency, so it reads settled data.
    Library,
    #[default]
    Application,
}

/// A line of source code.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Site {
    pub(crate) file: String,
    pub(crate) line: u32,
    #[serde(default)]
    pub(crate) function: String,
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Caller {
    /// Replaces the access key.
    pub(crate) world: Option<String>,
    pub(crate) origin: Origin,
    pub(crate) site: Option<Site>,
    /// The thread or task, by a name that is the same in every run.
    pub(crate) actor: Option<String>,
    /// Whether other actors may be running.
    pub(crate) concurrent: bool,
    /// The application's clock, in seconds since 1970.
    pub(crate) now: Option<i64>,
    /// Whether the plugin simulates timeouts and skips the SDK's sleeps.
    pub(crate) skips_waits: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct Request {
    pub(crate) target: String,
    pub(crate) operation: String,
    pub(crate) body: Bytes,
    /// What AWS's SDKs send with every attempt of one call.
    pub(crate) invocation: Option<String>,
    pub(crate) user_agent: Option<String>,
    pub(crate) caller: Caller,
    pub(crate) arrival: Instant,
    /// Whether it is the plan's `delay`.
    pub(crate) is_delayed: bool,
}

impl Request {
    pub(crate) fn read(header: &dyn Fn(&str) -> Option<String>, body: Bytes) -> Result<Self, String> {
        let mut caller: Caller = serde_json::from_str(header("x-storm-call").as_deref().unwrap_or("{}"))
            .map_err(|error| format!("invalid X-Storm-Call: {error}"))?;
        if caller.actor.as_deref().is_some_and(|actor| !is_actor(actor)) {
            return Err("invalid X-Storm-Call: an actor has up to 200 digits and dots".to_string());
        }
        let access_key = || Some(header("authorization")?.split_once("Credential=")?.1.split('/').next()?.to_string());
        caller.world = caller.world.or_else(access_key);
        let target = header("x-amz-target").unwrap_or_default();
        let name = target.rsplit('.').next().unwrap_or_default();
        let operation = name.chars().filter(char::is_ascii_alphabetic).take(40).collect();
        Ok(Self {
            target,
            operation,
            body,
            invocation: header("amz-sdk-invocation-id"),
            user_agent: header("user-agent"),
            caller,
            arrival: Instant::now(),
            is_delayed: false,
        })
    }

    /// Null if the body is malformed, which the endpoint reports.
    pub(crate) fn json(&self) -> Json {
        serde_json::from_slice(&self.body).unwrap_or_default()
    }

    pub(crate) fn is_exposed(&self) -> bool {
        matches!(self.caller.origin, Origin::Library | Origin::Application)
    }

    /// Its actor, if the order of a plan applies to it.
    pub(crate) fn scheduled_actor(&self) -> Option<&String> {
        self.caller.actor.as_ref().filter(|_| self.caller.origin != Origin::Fixture)
    }
}

/// A digest of the keys in a request. It leaves out the names of tables and the other attributes, which often vary between runs.
pub(crate) fn key_digest(request: &Json, key_names: &BTreeSet<String>) -> u32 {
    let digest = |value: &Json| crc32fast::hash(value.to_string().as_bytes());
    let of_member = |(name, value): (&String, &Json)| match name.as_str() {
        "Key" | "Keys" | "KeyConditions" | "Segment" | "Parameters" => digest(value),
        "ExpressionAttributeValues" if request.get("KeyConditionExpression").is_some() => digest(value),
        "Item" => key_names.iter().filter_map(|name| value.get(name)).map(digest).fold(0, u32::wrapping_add),
        _ => key_digest(value, key_names),
    };
    match request {
        Json::Object(members) => members.iter().map(of_member).fold(0, u32::wrapping_add),
        Json::Array(elements) => {
            elements.iter().map(|element| key_digest(element, key_names)).fold(0, u32::wrapping_add)
        }
        _ => 0,
    }
}
