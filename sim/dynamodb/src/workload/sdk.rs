//! A client that retries as the AWS SDKs do: the same request, to any node, after a throttle, an error 5xx or no response.
//! It also keeps what the checks of a workload have found.

use std::fmt::Display;
use std::sync::Arc;

use engine::world::Rng;
use parking_lot::Mutex;
use serde_json::Value as Json;

use crate::endpoints::Endpoints;

const ATTEMPTS: u32 = 4;
const RETRIED: [&str; 3] =
    ["ProvisionedThroughputExceededException", "ServiceUnavailableException", "InternalServerError"];

/// How much was compared, and what was wrong.
pub(super) type Findings = Arc<Mutex<(u64, Vec<String>)>>;

pub(super) struct Sdk {
    pub(super) endpoints: Endpoints,
    pub(super) rng: Rng,
    pub(super) findings: Findings,
    /// The last call that has not succeeded, with its response.
    pub(super) last_failure: String,
}

/// How a call has ended.
pub(super) struct Answer {
    /// The last response; null if there was none.
    pub(super) body: Json,
    /// The type of its error; empty after a success.
    pub(super) error: String,
    /// The attempts that may have been applied without a response saying so.
    pub(super) in_doubt: u64,
}

impl Answer {
    pub(super) fn is_ok(&self) -> bool {
        self.error.is_empty()
    }
}

impl Sdk {
    pub(super) fn is_running(&self) -> bool {
        let stage = &self.endpoints.stage;
        stage.simulator.now_micros() < stage.end_micros && self.findings.lock().1.is_empty()
    }

    pub(super) async fn pause(&mut self, most_micros: u64) {
        self.endpoints.stage.simulator.sleep_micros(1 + self.rng.below(most_micros)).await;
    }

    pub(super) fn check(&self, holds: bool, problem: impl Display) {
        let mut findings = self.findings.lock();
        findings.0 += 1;
        findings.1.extend((!holds).then(|| format!("tables: {problem}")));
    }

    /// An error that is neither `expected` nor retried is wrong.
    pub(super) async fn call(&mut self, operation: &str, request: Json, expected: &[&str]) -> Answer {
        let mut answer = Answer { body: Json::Null, error: String::new(), in_doubt: 0 };
        for attempt in 0..ATTEMPTS {
            let sent = (format!("DynamoDB_20120810.{operation}"), request.to_string().into());
            let response = self.endpoints.send(self.rng.next_u64(), sent).await;
            answer.body = response.as_ref().and_then(|it| serde_json::from_slice(&it.body).ok()).unwrap_or_default();
            let kind = answer.body["__type"].as_str().and_then(|kind| kind.rsplit('#').next());
            answer.error =
                if response.is_none() { "InternalServerError" } else { kind.unwrap_or_default() }.to_string();
            answer.in_doubt += u64::from(answer.error == "InternalServerError");
            if !RETRIED.contains(&answer.error.as_str()) {
                let is_expected = answer.is_ok() || expected.contains(&answer.error.as_str());
                self.check(is_expected, format_args!("{operation} {request} is answered with {}", answer.body));
                break;
            }
            self.pause(25_000 << attempt).await;
        }
        if !answer.is_ok() {
            self.last_failure = format!("{operation} {request}: {}", answer.body);
        }
        answer
    }

    /// All pages of a query or a scan; `None` if one fails.
    pub(super) async fn items(&mut self, operation: &str, mut request: Json, expected: &[&str]) -> Option<Vec<Json>> {
        let mut items = Vec::new();
        loop {
            let page = Some(self.call(operation, request.clone(), expected).await).filter(Answer::is_ok)?.body;
            items.extend(page["Items"].as_array()?.iter().cloned());
            request["ExclusiveStartKey"] = page["LastEvaluatedKey"].clone();
            if request["ExclusiveStartKey"].is_null() {
                return Some(items);
            }
        }
    }
}

/// A numeric attribute; 0 if it is missing.
pub(super) fn number(item: &Json, name: &str) -> i64 {
    item[name]["N"].as_str().and_then(|text| text.parse().ok()).unwrap_or_default()
}
