//! The answer to an HTTP request, and how it is delivered.
//! The answers that faults replace or rewrite are built here.

use std::time::Duration;

use serde_json::{Value as Json, json};
use stormglass_dynamodb::{Endpoint, Error, ErrorKind, Response};

use crate::faults::FaultKind;

const THROUGHPUT_EXCEEDED: &str = "The level of configured provisioned throughput for the table was exceeded. \
                                   Consider increasing your provisioning level with the UpdateTable API.";

/// What the listener does with a reply.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Delivery {
    /// It sends it.
    Now,
    /// It waits first.
    After(Duration),
    /// It resets the connection instead.
    Reset,
}

/// An HTTP response.
#[derive(Debug, Clone)]
pub struct Reply {
    /// Its status.
    pub status: u16,
    /// Names and values.
    pub headers: Vec<(&'static str, String)>,
    /// JSON.
    pub body: Vec<u8>,
    /// When it is sent.
    pub delivery: Delivery,
}

impl From<Response> for Reply {
    fn from(response: Response) -> Self {
        Self { status: response.status, headers: response.headers.into(), body: response.body, delivery: Delivery::Now }
    }
}

pub(crate) fn throttled() -> Error {
    Error::new(ErrorKind::ProvisionedThroughputExceeded, THROUGHPUT_EXCEEDED)
}

impl Reply {
    /// An answer of the control API.
    pub(crate) fn control(result: Result<Json, String>) -> Self {
        let status = if result.is_ok() { 200 } else { 400 };
        let body = result.unwrap_or_else(|error| json!({ "error": error })).to_string().into();
        Self { status, headers: vec![("content-type", "application/json".into())], body, delivery: Delivery::Now }
    }

    pub(crate) fn error(kind: ErrorKind, message: &str) -> Self {
        Endpoint::default().refuse(Error::new(kind, message)).into()
    }

    /// The error with which a fault answers, if it has one.
    pub(crate) fn of_fault(kind: FaultKind, request: &Json, seed: u64) -> Option<Self> {
        Some(match kind {
            FaultKind::Throttling => Self::error(ErrorKind::ProvisionedThroughputExceeded, THROUGHPUT_EXCEEDED),
            FaultKind::Unavailable => Self::error(ErrorKind::ServiceUnavailable, "Service unavailable"),
            FaultKind::ServerError | FaultKind::LostResponse | FaultKind::LateWrite | FaultKind::ReorderedWrite => {
                Self::error(ErrorKind::InternalServerError, "Internal server error")
            }
            FaultKind::Conflict => {
                Self::cancelled(request, seed, "TransactionConflict", "Transaction is ongoing for the item")
            }
            FaultKind::Capacity => {
                let message = "Throughput exceeds the current capacity of your table or index.";
                Self::cancelled(request, seed, "ThrottlingError", message)
            }
            _ => return None,
        })
    }

    fn cancelled(request: &Json, seed: u64, code: &str, message: &str) -> Self {
        let actions = request["TransactItems"].as_array().or(request["TransactStatements"].as_array());
        let count = actions.map_or(1, Vec::len).max(1);
        let mut reasons = vec![json!({ "Code": "None" }); count];
        reasons[(seed % count as u64) as usize] = json!({ "Code": code, "Message": message });
        let codes: Vec<_> = reasons.iter().filter_map(|reason| reason["Code"].as_str()).collect();
        let codes = codes.join(", ");
        let summary =
            format!("Transaction cancelled, please refer cancellation reasons for specific reasons [{codes}]");
        let mut reply = Self::error(ErrorKind::TransactionCanceled, &summary);
        reply.rewrite(|body| body["CancellationReasons"] = reasons.into());
        reply
    }

    /// Changes the body, and its checksum with it.
    pub(crate) fn rewrite(&mut self, change: impl FnOnce(&mut Json)) {
        let mut body = serde_json::from_slice(&self.body).expect("the endpoint answers with JSON");
        change(&mut body);
        self.body = body.to_string().into();
        for (_, checksum) in self.headers.iter_mut().filter(|(name, _)| *name == "x-amz-crc32") {
            *checksum = crc32fast::hash(&self.body).to_string();
        }
    }
}
