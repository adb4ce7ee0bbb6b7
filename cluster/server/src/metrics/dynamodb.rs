//! Counts the requests to the DynamoDB endpoint.
//! Clients choose the name of an operation, so only a fixed list becomes labels.

use std::time::Duration;

use engine::latencies::Latencies;
use parking_lot::Mutex;
use stormglass_dynamodb::ErrorKind;

use super::{Metric, Values, counter, label};

const OPERATIONS: [&str; 15] = [
    "GetItem",
    "PutItem",
    "UpdateItem",
    "DeleteItem",
    "Query",
    "Scan",
    "BatchGetItem",
    "BatchWriteItem",
    "TransactGetItems",
    "TransactWriteItems",
    "ExecuteStatement",
    "BatchExecuteStatement",
    "ExecuteTransaction",
    "GetRecords",
    "other",
];

#[derive(Default)]
pub(crate) struct EndpointRequests([Operation; OPERATIONS.len()]);

#[derive(Default)]
struct Operation {
    latencies: Latencies,
    errors: Mutex<Vec<(ErrorKind, u64)>>,
}

impl EndpointRequests {
    /// `target` is the header `X-Amz-Target`.
    pub(crate) fn note(&self, target: &str, error: Option<ErrorKind>, took: Duration) {
        let name = target.rsplit('.').next();
        let position = OPERATIONS.iter().position(|known| Some(*known) == name);
        let operation = &self.0[position.unwrap_or(OPERATIONS.len() - 1)];
        operation.latencies.note(took.as_micros() as u64);
        let Some(error) = error else { return };
        let mut errors = operation.errors.lock();
        match errors.iter_mut().find(|(kind, _)| *kind == error) {
            Some((_, count)) => *count += 1,
            None => errors.push((error, 1)),
        }
    }

    pub(super) fn metrics(&self) -> [Metric; 2] {
        let mut histograms = Vec::new();
        let mut errors = Vec::new();
        for (name, operation) in OPERATIONS.into_iter().zip(&self.0) {
            let histogram = operation.latencies.histogram();
            if histogram.count > 0 {
                histograms.push((label("operation", name), histogram));
            }
            for (kind, count) in operation.errors.lock().iter() {
                errors.push(([label("operation", name), label("error", format!("{kind:?}"))].concat(), *count as f64));
            }
        }
        [
            Metric {
                name: "dynamodb_request_seconds".to_string(),
                help: "Latency of all requests to the DynamoDB endpoint, by operation; those on tables count as `other`.",
                values: Values::Histogram(histograms),
            },
            counter("dynamodb_errors", "Those that failed, by operation and type of error.", errors),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invented_operation_makes_no_series() {
        let requests = EndpointRequests::default();
        requests.note("DynamoDB_20120810.GetItem", None, Duration::ZERO);
        for target in ["DynamoDB_20120810.Invented", ""] {
            requests.note(target, Some(ErrorKind::UnknownOperation), Duration::ZERO);
        }
        let text = super::super::text(requests.metrics().into());
        assert!(text.contains("stormglass_dynamodb_request_seconds_count{operation=\"GetItem\"} 1\n"), "{text}");
        assert!(text.contains("_errors_total{operation=\"other\",error=\"UnknownOperation\"} 2.0\n"), "{text}");
    }
}
